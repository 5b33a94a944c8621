\i :demo
