"""Single pages of a query."""

import pytest

import dapple


@pytest.mark.parametrize("sort", [None, "-bytes"])
def test_another_client_continues_at_the_cursor(cluster, app, scope, sort):
    app.register(scope, [dapple.NewFile(f"f{i}", i, meta={"app_odd": i % 2}) for i in range(12)], rse="DISK")
    query = {"where": {"app_odd": 1}, "sort": sort, "prefix": "f"}
    first = app.page(scope, limit=3, after="", **query)
    rest, cursor = cluster.client(scope, cluster.urls[1]).page(scope, limit=3, after=first.cursor, **query)
    assert (len(first.files), len(rest), cursor) == (3, 3, None)
    assert first.files + rest == list(app.files(scope, **query))
    assert app.page(scope, prefix="g") == ([], None)


def test_mistakes(app, scope):
    for wrong in ({"limit": 0}, {"limit": 10_001}, {"after": "no cursor"}, {"cursor": "a"}):
        with pytest.raises(dapple.InvalidRequest):
            app.page(scope, **wrong)
    with pytest.raises(TypeError, match="use ls"):
        app.page(scope, delimiter="/")
    with pytest.raises(ValueError, match="md5=None"):
        app.page(scope, md5=None)
