"""site.py - the pages of the shop, its forms, and Django's admin for it."""

from django.contrib import admin
from django.urls import path, reverse_lazy
from django.views.generic import (
    CreateView,
    DeleteView,
    DetailView,
    ListView,
    UpdateView,
)

from shop.models import Customer, Order

FIELDS = ["name", "email", "credit", "active", "since"]


class CustomerList(ListView):  # type: ignore[misc]
    """Lists customers in pages of three, with a search by a prefix of the code."""

    paginate_by = 3

    def get_queryset(self) -> object:
        """Returns the customers whose code begins with the parameter "q", by default all."""
        return Customer.objects.filter(
            code__startswith=self.request.GET.get("q", "")
        )


class OrderInline(admin.TabularInline):  # type: ignore[misc]
    """The orders on the page of their customer."""

    model = Order
    extra = 0


@admin.register(Customer)
class CustomerAdmin(admin.ModelAdmin):  # type: ignore[misc]
    """The admin pages for customers, which use most features of admin lists."""

    list_display = ["code", "name", "credit", "active"]
    list_editable = ["credit"]
    list_filter = ["active"]
    search_fields = ["code", "name"]
    date_hierarchy = "since"
    list_per_page = 4
    inlines = [OrderInline]


HOME = reverse_lazy("list")
urlpatterns = [
    path("admin/", admin.site.urls),
    path("", CustomerList.as_view(), name="list"),
    path(
        "new",
        CreateView.as_view(model=Customer, fields=["code", *FIELDS]),
        name="create",
    ),
    path("<slug:pk>", DetailView.as_view(model=Customer), name="detail"),
    path(
        "<slug:pk>/edit",
        UpdateView.as_view(model=Customer, fields=FIELDS),
        name="update",
    ),
    path(
        "<slug:pk>/delete",
        DeleteView.as_view(model=Customer, success_url=HOME),
        name="delete",
    ),
]
