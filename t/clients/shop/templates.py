"""templates.py - the templates of the shop's pages, short enough to compare their output."""

TEMPLATES = {
    "shop/customer_list.html": "{% for c in object_list %}"
    "{{ c.code }}={{ c.name }};{% endfor %}"
    "page {{ page_obj.number }} of {{ paginator.num_pages }}, "
    "{{ paginator.count }} in all",
    "shop/customer_detail.html": "{{ object.name }} {{ object.credit }} "
    "{{ object.since|date:'Y-m-d' }}:"
    "{% for o in object.orders.all %} {{ o.pieces }} {{ o.item }}{% endfor %}",
    "shop/customer_form.html": "<form method='post'>{{ form.as_p }}</form>",
    "shop/customer_confirm_delete.html": "Delete {{ object.name }}?",
}
