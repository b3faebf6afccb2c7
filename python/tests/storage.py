"""A storage whose files are in memory."""

import hashlib

from servers import reply

from dapple import NewFile


class Storage:
    """`fault` can replace a response: it gets the name and the content of the file."""

    def __init__(self, client, scope):
        self.client, self.scope, self.stored = client, scope, []
        self.url = self.rse = None
        self.fault = lambda name, content: None

    def store(self, name, content):
        pfn = f"{self.url}/{self.scope}/app/{len(self.stored)}"
        self.stored.append((name, content))
        return NewFile(name, len(content), pfn, md5=hashlib.md5(content).hexdigest())

    def add(self, files):
        self.client.register(self.scope, [self.store(*file) for file in files.items()], rse=self.rse)

    def respond(self, request):
        number = request.path.rpartition("/")[2]
        if not number.isdigit():
            return reply(404)
        name, content = self.stored[int(number)]
        return self.fault(name, content) or reply(200, body=content)


def on_disk(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
