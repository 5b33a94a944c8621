"""django_keys.py DATABASE STEP - migrates and uses Django's own applications, for t/full/application_keys.pl."""

import sys
from pathlib import Path

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.db import IntegrityError, transaction


def use() -> None:
    """Creates and deletes users with groups and log entries, and prints the results."""
    users, groups, entries = (apps.get_model(name).objects for name in ("auth.User", "auth.Group", "admin.LogEntry"))
    staff = groups.create(name="staff")
    for user in users.bulk_create(users.model(username=f"user{number}") for number in range(4)):
        user.groups.add(staff)
        entries.create(user=user, action_flag=1)
    with transaction.atomic():
        entries.create(user_id=99, action_flag=1)
        users.create(id=99, username="created later")
    try:
        entries.create(user_id=100, action_flag=1)
    except IntegrityError as error:
        print(error)
    print(users.filter(username__lt="user2").delete()[0], staff.user_set.count(), staff.delete()[0])


def main() -> None:
    sys.path.append(str(Path(__file__).resolve().parents[2] / "clients" / "django"))
    settings.configure(DATABASES={"default": {"ENGINE": "htable_django", "NAME": sys.argv[1]}},
                       INSTALLED_APPS=[f"django.contrib.{name}" for name in ("admin", "auth", "contenttypes")])
    django.setup()
    if sys.argv[2] == "use":
        use()
    else:
        call_command("migrate", *sys.argv[3:], verbosity=0)


main()
