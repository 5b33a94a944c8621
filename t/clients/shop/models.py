"""models.py - customers and orders, in tables that Django does not manage."""

from django.core.exceptions import ValidationError
from django.core.validators import RegexValidator
from django.db import models
from django.urls import reverse


class Customer(models.Model):  # type: ignore[misc]
    """A customer, whose primary key is a code that users enter."""

    code = models.CharField(
        max_length=8,
        primary_key=True,
        validators=[RegexValidator("^[a-z0-9]+$")],
    )
    name = models.CharField(max_length=40)
    email = models.EmailField(null=True, blank=True)
    credit = models.DecimalField(max_digits=10, decimal_places=2, default=0)
    active = models.BooleanField(default=True)
    since = models.DateField(null=True, blank=True)

    class Meta:
        """Maps the model to an existing table."""

        managed = False
        db_table = "customer"
        ordering = ["code"]

    def __str__(self) -> str:
        return str(self.name)

    def get_absolute_url(self) -> str:
        """Returns the URL of the customer's page."""
        return str(reverse("detail", args=[self.code]))

    def clean(self) -> None:
        """Refuses credit for a customer who is not active."""
        if self.credit and self.credit > 0 and not self.active:
            raise ValidationError("Only active customers have credit.")


class Order(models.Model):  # type: ignore[misc]
    """An order, with a key from a sequence and a reference to its customer without a constraint."""

    id = models.BigAutoField(primary_key=True)
    customer = models.ForeignKey(
        Customer,
        on_delete=models.CASCADE,
        db_constraint=False,
        related_name="orders",
    )
    item = models.CharField(max_length=40)
    pieces = models.IntegerField(default=1)
    made = models.DateTimeField()

    class Meta:
        """Maps the model to an existing table."""

        managed = False
        db_table = "customer_order"
        ordering = ["id"]
