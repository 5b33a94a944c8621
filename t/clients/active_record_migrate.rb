# active_record_migrate.rb - applies Active Record migrations to the database that its argument names, for
# t/full/orm_indexes.pl.
#
# Each line of input is the body of one migration, which gets a new session.  The response is "ok" or the error.
require "active_record"

$stdout.sync = true
ActiveRecord::Migration.verbose = false
$stdin.each_line.with_index(1) do |line, version|
  ActiveRecord::Base.establish_connection(adapter: "postgresql", database: ARGV[0])
  migration = Class.new(ActiveRecord::Migration[6.1]) do
    disable_ddl_transaction! if line.include?(":concurrently")
    define_method(:change) { instance_eval(line) }
  end
  ActiveRecord::Migrator.new(:up, [migration.new("Step#{version}", version)], ActiveRecord::SchemaMigration).migrate
  puts "ok"
rescue StandardError => e
  puts (e.cause || e).message.split.join(" ")
ensure
  ActiveRecord::Base.remove_connection
end
