"""Common mistakes get an error that names their cause."""

import pandas
import pytest
from fsspec import register_implementation
from servers import PASSWORD

import dapple
from dapple.fs import DappleFileSystem


def test_missing_url_is_an_invalid_request(app, scope, add_rse):
    with pytest.raises(dapple.InvalidRequest, match="PFN needed"):
        app.register(scope, [dapple.NewFile("a", 1)], rse=add_rse("https://store.example.org:443/data"))


@pytest.mark.parametrize("name, key", [(["a", "b"], "app_x"), ("a", ["app_x", "app_y"])])
def test_delete_meta_takes_no_list(name, key):
    with pytest.raises(TypeError, match="one name and one key"):
        dapple.Client(token="secret").delete_meta("lab", name, key)


@pytest.mark.parametrize("key, meant", [
    ("bytes>", "bytes.gt"), ("bytes >= ", "bytes.gte"), ("t<", "t.lt"), ("t<=", "t.lte"), ("t!=", "t.ne"), ("t==", "t"),
])
def test_key_of_a_condition_has_no_operator(key, meant):
    client = dapple.Client(token="secret")
    with pytest.raises(ValueError, match=f"write '{meant}'"):
        client.files("lab", where={key: 1})
    client.files("lab", where={key + ".in": [1], meant: 1})  # sends nothing before the first iteration


def test_mistakes_with_pandas(cluster, scope):
    register_implementation("dapple", DappleFileSystem, clobber=True)
    login = {"url": cluster.urls, "user": scope, "password": PASSWORD}
    with pytest.raises(OSError, match=r"read-only.*Client\.put"):
        pandas.DataFrame().to_csv(f"dapple://{scope}/a.csv", storage_options=login)
    with pytest.raises(ValueError, match="dapple://SCOPE/NAME"):
        pandas.read_csv(f"dapple://{scope}:a.csv", storage_options=login)
