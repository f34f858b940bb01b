import json
import os
from urllib.parse import urljoin
from urllib.request import urlopen

NOTES = urljoin(os.environ["DEVCLUSTER_URL_WEB"], "/notes")


def test_a_note_is_stored():
    urlopen(NOTES, data=b"buy milk").close()
    with urlopen(NOTES) as response:
        assert json.load(response) == ["buy milk"]
