"""django_story.py - Django uses foreign tables as it uses local ones.

The pages, forms, admin and transactions of the application in t/clients/shop are used
with both.  Needs a sandbox; prints TAP.
"""

import datetime
import os
import re
from decimal import Decimal

import django
from django.conf import settings

import pairs
from shop.templates import TEMPLATES

DATABASE = "tap_django"

LOCAL = """
CREATE TABLE customer (
  code text COLLATE "C" PRIMARY KEY, name text, email text,
  credit numeric(10,2), active boolean, since date);
CREATE TABLE customer_order (
  id bigserial PRIMARY KEY, customer_id text COLLATE "C",
  item text, pieces int, made timestamptz);
"""

FOREIGN = """
CREATE FOREIGN TABLE customer (
  code text OPTIONS (column ':key') COLLATE "C" NOT NULL,
  name text, email text, credit numeric(10,2), active boolean,
  since date)
  SERVER hbase OPTIONS (
    table_name 'tap_django_customer', family 'a', row_marker 'a:_');
CREATE FOREIGN TABLE customer_order (
  id bigserial OPTIONS (column ':key', encoding 'binary'),
  customer_id text COLLATE "C", item text, pieces int, made timestamptz)
  SERVER hbase OPTIONS (
    table_name 'tap_django_order', family 'a', row_marker 'a:_');
"""


def configure() -> None:
    """Configures Django for the application "shop", with the templates of its module."""
    settings.configure(
        ALLOWED_HOSTS=["testserver"],
        DATABASES={
            "default": {
                "ENGINE": os.environ.get("TEST_DJANGO_ENGINE", "django.db.backends.postgresql"),
                "NAME": DATABASE,
                "OPTIONS": {},
            }
        },
        INSTALLED_APPS=[
            "django.contrib.admin",
            "django.contrib.auth",
            "django.contrib.contenttypes",
            "django.contrib.messages",
            "django.contrib.sessions",
            "shop",
        ],
        MIDDLEWARE=[
            "django.contrib.sessions.middleware.SessionMiddleware",
            "django.contrib.auth.middleware.AuthenticationMiddleware",
            "django.contrib.messages.middleware.MessageMiddleware",
        ],
        PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
        ROOT_URLCONF="shop.site",
        SECRET_KEY="for tests",
        TEMPLATES=[
            {
                "BACKEND": "django.template.backends.django.DjangoTemplates",
                "OPTIONS": {
                    "context_processors": [
                        "django.template.context_processors.request",
                        "django.contrib.auth.context_processors.auth",
                        "django.contrib.messages.context_processors.messages",
                    ],
                    "loaders": [
                        ("django.template.loaders.locmem.Loader", TEMPLATES),
                        "django.template.loaders.app_directories.Loader",
                    ],
                },
            }
        ],
        USE_TZ=True,
    )
    django.setup()


configure()

# These imports need the settings that configure() has made.
from django.contrib.admin.models import LogEntry  # noqa: E402
from django.contrib.auth.models import User  # noqa: E402
from django.core.management import call_command  # noqa: E402
from django.db import IntegrityError, connection, transaction  # noqa: E402
from django.db.models import Count, F, Q, Sum  # noqa: E402
from django.test import Client  # noqa: E402
from django.test.utils import setup_test_environment  # noqa: E402

from shop.models import Customer, Order  # noqa: E402

WHEN = datetime.datetime(2024, 5, 17, 12, 30, tzinfo=datetime.UTC)


def turn_to(kind: str) -> None:
    """Connects to the "local" or "hbase" tables, and resets them to the initial rows."""
    connection.close()
    connection.settings_dict["OPTIONS"]["options"] = pairs.search_path(kind)
    Order.objects.all().delete()
    Customer.objects.all().delete()
    with connection.cursor() as cursor:
        cursor.execute(
            "SELECT setval("
            "pg_get_serial_sequence('customer_order', 'id'), 1, false)"
        )
    Customer.objects.bulk_create(
        Customer(
            code=f"c{n}",
            name=f"Name {n}",
            credit=n * 10,
            since=datetime.date(2020 + n, 1, 1),
        )
        for n in range(1, 8)
    )
    Order.objects.create(customer_id="c1", item="book", pieces=2, made=WHEN)
    Order.objects.create(customer_id="c1", item="pen", made=WHEN)
    Order.objects.create(customer_id="c2", item="ink", made=WHEN)


def rows() -> object:
    """Returns the committed rows of both tables, read in a new connection."""
    connection.close()
    return list(Customer.objects.values_list()), list(
        Order.objects.values_list()
    )


def get(client: Client, url: str, status: int = 200) -> str:
    """Requests a page, checks its status, and returns its text."""
    response = client.get(url)
    assert response.status_code == status, (url, response.status_code)
    return str(response.content.decode())


def post(
    client: Client, url: str, data: dict[str, object], status: int = 302
) -> object:
    """Submits a form, and returns the target of its redirect, or its validation errors."""
    response = client.post(url, data)
    assert response.status_code == status, (
        url,
        response.status_code,
        response.content.decode()[:2000],
    )
    return (
        response["Location"]
        if status == 302
        else response.context["form"].errors.get_json_data()
    )


def pages() -> object:
    """Requests lists, a search, a page with related rows, and pages that do not exist."""
    client = Client()
    seen = [
        get(client, url)
        for url in ("/", "/?page=2", "/?page=last", "/?q=c3", "/c1")
    ]
    assert (
        "page 2 of 3, 7 in all" in seen[1]
        and seen[4] == "Name 1 10.00 2021-01-01: 2 book 1 pen"
    ), seen
    get(client, "/?page=9", 404)
    get(client, "/nobody", 404)
    return seen


def create() -> object:
    """Creates a row by a form, which first refuses bad fields and a duplicate key."""
    client = Client()
    fields: dict[str, object] = {
        "code": "new",
        "name": "New",
        "email": "",
        "credit": "1.50",
        "active": "on",
        "since": "2024-02-29",
    }
    refused = [
        post(client, "/new", {**fields, **wrong}, 200)
        for wrong in (
            {"code": "c1"},
            {"code": "no good"},
            {"name": ""},
            {"email": "nobody"},
            {"credit": "x"},
            {"active": ""},
        )
    ]
    assert all(refused) and "already exists" in str(refused[0]), refused
    return refused, post(client, "/new", fields), get(client, "/new"), rows()


def edit() -> object:
    """A form shows a row and changes it; an emptied field becomes NULL."""
    client = Client()
    shown = get(client, "/c2/edit")
    assert 'value="Name 2"' in shown
    refused = post(client, "/c2/edit", {"name": "x" * 41, "credit": "0"}, 200)
    return (
        shown,
        refused,
        post(client, "/c2/edit", {"name": "Changed", "credit": "0"}),
        rows(),
    )


def delete() -> object:
    """Deletes a customer, which also deletes the orders that refer to it."""
    client = Client()
    asked = get(client, "/c1/delete")
    went = post(client, "/c1/delete", {})
    assert not Order.objects.filter(customer_id="c1").exists()
    get(client, "/c1", 404)
    return asked, went, rows()


def admin() -> object:
    """The admin lists, searches, filters, adds, changes and deletes."""
    User.objects.all().delete()
    user = User.objects.create_superuser("admin", "", "secret")
    client = Client()
    client.force_login(user)
    home = "/admin/shop/customer/"
    counts = []
    for query in (
        "",
        "?q=Name+3",
        "?active__exact=1",
        "?p=1",
        "?o=-3",
        "?since__year=2023",
        "?all=",
    ):
        page = get(client, home + query)
        found = re.search(r"(\d+) customers?\b(?! selected)", page)
        counts.append(
            (
                query,
                found and found[1],
                re.findall(r"/admin/shop/customer/(\w+)/change/", page),
            )
        )
    inline: dict[str, object] = {
        "orders-TOTAL_FORMS": "1",
        "orders-INITIAL_FORMS": "0",
    }
    order = {
        "orders-0-item": "map",
        "orders-0-pieces": "3",
        "orders-0-made_0": "2024-05-17",
        "orders-0-made_1": "08:00",
    }
    fields = {
        "code": "adm",
        "name": "Admin",
        "credit": "5",
        "active": "on",
        "since": "2024-01-01",
    }
    post(client, home + "add/", {**fields, **inline, **order})
    made = Order.objects.get(customer_id="adm")
    assert get(client, home + "adm/change/").count("map") > 0
    inline = {
        "orders-TOTAL_FORMS": "1",
        "orders-INITIAL_FORMS": "1",
        "orders-0-id": made.pk,
        "orders-0-customer": "adm",
        "orders-0-DELETE": "on",
    }
    post(
        client,
        home + "adm/change/",
        {**fields, "name": "Root", **inline, **order},
    )
    post(
        client,
        home,
        {
            "action": "delete_selected",
            "_selected_action": ["c1", "c2"],
            "post": "yes",
        },
    )
    post(client, home + "c3/delete/", {"post": "yes"})
    history = list(
        LogEntry.objects.order_by("id").values_list("object_id", "action_flag")
    )
    LogEntry.objects.all().delete()
    assert (
        Customer.objects.get(pk="adm").name == "Root"
        and Customer.objects.count() == 5
    )
    return counts, history, rows()


def queries() -> object:
    """Returns the results of typical ORM queries."""
    customers = Customer.objects
    return [
        list(
            customers.annotate(n=Count("orders"), pieces=Sum("orders__pieces"))
            .order_by("code")
            .values_list("code", "n", "pieces")
        ),
        customers.aggregate(Sum("credit"), Count("email")),
        [
            order.customer.name
            for order in Order.objects.select_related("customer")
        ],
        [
            [order.item for order in customer.orders.all()]
            for customer in customers.prefetch_related("orders")
        ],
        list(
            customers.filter(
                Q(name__icontains="NAME 1") | Q(credit__gt=60),
                since__year__gte=2021,
            ).values_list("pk", flat=True)
        ),
        list(
            customers.exclude(orders__item="pen")
            .order_by("-credit")[1:4]
            .values_list("pk", flat=True)
        ),
        list(customers.dates("since", "year")),
        sorted(customers.in_bulk(["c1", "c5", "c9"])),
        [customer.pk for customer in customers.iterator(chunk_size=2)],
        list(
            customers.filter(
                pk__in=Order.objects.values("customer")
            ).values_list("pk", flat=True)
        ),
        customers.filter(email__isnull=True).count(),
    ]


def writes() -> object:
    """Runs bulk and conditional writes, and returns their results and the rows."""
    told: list[object] = []
    told.append(
        [
            made
            for _, made in (
                Customer.objects.get_or_create(
                    code=code, defaults={"name": "got"}
                )
                for code in ("c1", "c9")
            )
        ]
    )
    told.append(
        [
            made
            for _, made in (
                Customer.objects.update_or_create(
                    code=code, defaults={"name": "put"}
                )
                for code in ("c2", "c8")
            )
        ]
    )
    told.append(
        Customer.objects.filter(credit__gte=50).update(
            credit=F("credit") + Decimal("0.25"), active=False
        )
    )
    Customer.objects.bulk_create(
        [
            Customer(code="c1", name="ignored"),
            Customer(code="c0", name="zero"),
        ],
        ignore_conflicts=True,
    )
    Customer.objects.bulk_create(
        [
            Customer(code="c1", name="updated", credit=7),
            Customer(code="new", name="created", credit=8),
        ],
        update_conflicts=True,
        unique_fields=["code"],
        update_fields=["name", "credit"],
    )
    some = list(Customer.objects.filter(code__lt="c3"))
    for customer in some:
        customer.email = f"{customer.pk}@example.org"
    Customer.objects.bulk_update(some, ["email"])
    told.append(
        Order.objects.bulk_create(
            [Order(customer_id="c0", item=item, made=WHEN) for item in "ab"]
        )[1].pk
    )
    return told, rows()


def transactions() -> object:
    """Checks that an atomic block is rolled back as a whole, and that a savepoint undoes only its part."""
    told: list[object] = []
    try:
        with transaction.atomic():
            Customer.objects.filter(pk="c1").update(name="lost")
            told.append(Customer.objects.get(pk="c1").name)
            raise ValueError
    except ValueError:
        told.append(Customer.objects.get(pk="c1").name)
    with transaction.atomic():
        transaction.on_commit(lambda: told.append("committed"))
        locked = Customer.objects.select_for_update().get(pk="c2")
        try:
            with transaction.atomic():
                Customer.objects.filter(pk="c3").delete()
                Customer.objects.create(code="c1", name="taken")
        except IntegrityError as error:
            told.append(type(error.__cause__).__name__)
        locked.name = "kept"
        locked.save()
        mark = transaction.savepoint()
        locked.delete()
        transaction.savepoint_rollback(mark)
    assert told == ["lost", "Name 1", "UniqueViolation", "committed"], told
    assert (
        Customer.objects.get(pk="c2").name == "kept"
        and Customer.objects.count() == 7
    )
    return rows()


def main() -> int:
    """Runs all steps on local and on foreign tables, and returns the number of failures."""
    pairs.prepare(
        DATABASE, ["tap_django_customer", "tap_django_order"], LOCAL, FOREIGN
    )
    call_command("migrate", verbosity=0)
    setup_test_environment()
    return pairs.tell(
        [
            ("lists, pages and searches are as with local tables", pages),
            ("a form creates a row, and says what is wrong", create),
            ("a form changes a row", edit),
            ("deleting a row deletes what refers to it", delete),
            ("the admin lists, adds, changes and deletes", admin),
            ("queries of the ORM are answered the same", queries),
            ("bulk and conditional writes leave the same rows", writes),
            (
                "transactions and savepoints keep and undo the same",
                transactions,
            ),
        ],
        turn_to,
    )


if __name__ == "__main__":
    raise SystemExit(main())
