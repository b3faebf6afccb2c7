"""The feed of a confined account."""

import pytest


@pytest.mark.parametrize("scope", ["--confined"], indirect=True)
def test_feed_tells_of_grants(cluster, scope, app):
    other = scope + "other"
    cluster.run(f"scope add {other}")
    feed = app.changes(other)
    for flag, value in (("", "true"), ("--revoke ", None)):
        cluster.run(f"account grant {flag}{scope} {other}")
        change = next(feed)
        assert (change.kind, change.scope, change.details["value"]) == ("account.changed", other, value)
    assert not list(app.changes(other, since=0, follow=False, kind="did"))
