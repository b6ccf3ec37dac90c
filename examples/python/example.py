"""Synod from Python 3.9 or later, with the standard library alone.

    python3 example.py                        a tour: put, get, compare and set, watch, lock
    python3 example.py count KEY              adds 1 to the number in a key
    python3 example.py watch PREFIX REVISION  prints every change after that revision

Like the CLI, it reads SYNOD_ENDPOINTS, SYNOD_TOKEN_FILE and SYNOD_CACERT.
"""

import http.client
import itertools
import json
import logging
import math
import os
import pathlib
import re
import ssl
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

CACERT = os.environ.get("SYNOD_CACERT") or None
TOKEN_FILE = os.environ.get("SYNOD_TOKEN_FILE")
TLS = ssl.create_default_context(cafile=CACERT)
SILENCE_SECONDS = 3  # A replica that sends nothing for so long is left for the next one.
LOST = (OSError, http.client.HTTPException)


def url_of(endpoint):
    """Completes HOST and HOST:PORT. A token leaves this machine in plain text only with http://."""
    if "://" in endpoint:
        return endpoint.rstrip("/")
    port = "" if re.search(r":\d+$", endpoint) else ":7600"
    is_local = re.fullmatch(r"(localhost|127(\.\d+){3}|\[::1\])(:\d+)?", endpoint)
    return f"{'https' if CACERT or (TOKEN_FILE and not is_local) else 'http'}://{endpoint}{port}"


NAMES = os.environ.get("SYNOD_ENDPOINTS", "").replace(",", " ").split()
ENDPOINTS = itertools.cycle(map(url_of, NAMES or ["127.0.0.1:7600", "127.0.0.1:7610", "127.0.0.1:7620"]))
endpoint = next(ENDPOINTS)
token = ""


class Failed(Exception):
    """`code` is the code of the store's error. If `is_unknown`, the write may have happened."""

    def __init__(self, code, detail, is_unknown=False):
        super().__init__(f"{code}: {detail}" + ("; the write may have happened" if is_unknown else ""))
        self.code, self.is_unknown = code, is_unknown


def authorization():
    """Reads the token for each attempt, and keeps the last one while its file is being replaced."""
    global token
    try:
        token = TOKEN_FILE and (pathlib.Path(TOKEN_FILE).read_text("utf-8-sig").strip() or token)
    except OSError as error:
        if not token:
            raise Failed("token_file", error) from None
    return {"Authorization": f"Bearer {token}"} if token else {}


def move_on(why, pause):
    global endpoint
    logging.warning("%s: %s", endpoint, why)
    endpoint = next(ENDPOINTS)
    time.sleep(pause)


def request(method, path, body=None, headers=None, limit=30, stream=False):
    """Tries one replica after another for `limit` seconds. Returns the body and the headers."""
    # With `require-leader`, a replica that is cut off refuses requests instead of holding them.
    # With `progress`, a watch gets a bookmark every second, so silence means a fault.
    headers = {"Prefer": "require-leader, progress", **(headers or {})}
    if method != "GET":
        headers["Idempotency-Key"] = uuid.uuid4().hex  # The same for all attempts: one effect.
    until, is_unknown = time.monotonic() + limit, False
    for attempt in itertools.count(1):
        outgoing = urllib.request.Request(endpoint + path, body, headers | authorization(), method=method)
        pause = min(attempt / 10, 1)
        try:
            try:
                response = urllib.request.urlopen(outgoing, timeout=SILENCE_SECONDS, context=TLS)
                return response if stream else response.read(), response.headers
            except urllib.error.HTTPError as error:
                status, text, after = error.code, error.read(), error.headers.get("Retry-After", "")
            try:
                problem = json.loads(text)
            except ValueError:
                problem = {}  # It comes from a proxy.
            code, detail = problem.get("code", status), problem.get("detail", "refused")
            if status in (404, 409, 412):  # These are remembered, so they hold for all attempts.
                raise Failed(code, detail)
            is_unknown |= method != "GET" and status >= 500 and problem.get("attempt") != "not_applied"
            if status not in (408, 429, 502, 503, 504):
                raise Failed(code, detail, is_unknown)
            pause = max(pause, int(after) if after.isdigit() else 1)
        except LOST as error:
            code, detail, is_unknown = "no_answer", error, method != "GET"
        if time.monotonic() + pause > until:
            raise Failed(code, detail, is_unknown)
        move_on(detail, pause)


def path_of(key):
    return "/v1/kv/" + urllib.parse.quote(key, safe="")


def put(key, value, **headers):
    """Returns the revision of the write. `If_Match='"7"'` stands for the header `If-Match`."""
    sent = {name.replace("_", "-"): text for name, text in headers.items()}
    response, _ = request("PUT", path_of(key), value.encode(), {"Content-Type": "text/plain", **sent})
    return json.loads(response)["revision"]


def get(key):
    """Returns the value and its ETag. An absent key fails with the code `key_not_found`."""
    value, headers = request("GET", path_of(key))
    # A proxy that compresses the response marks the tag as weak, and a weak tag never matches.
    return value.decode(), headers["ETag"].replace("W/", "")


def update(key, change):
    """Compare and set: if somebody else was faster, reads again and retries."""
    while True:
        value, etag = get(key)
        try:
            return put(key, change(value), If_Match=etag)
        except Failed as failure:
            if failure.code != "condition_failed":
                raise


def watch(prefix, since):
    """Yields every change after the revision `since`, once and in order, in lists of whole revisions.

    If it would miss a change, it fails with the code `compacted`, `future_revision` or `reset`.
    Then list the keys, and watch from the revision of that list.
    Bytes that are not UTF-8 come as `key64`, or as a `value` whose `encoding` is base64.
    """
    source = None
    while True:
        query = urllib.parse.urlencode({"prefix": prefix, "since": since})
        stream, headers = request("GET", f"/v1/watch?{query}", limit=math.inf, stream=True)
        held, fields, why = [], {}, "the stream ended"
        try:
            for line in stream:
                if line != b"\n":  # Only an empty line shows that an event is complete.
                    name, _, text = line.partition(b": ")
                    fields[name] = text
                    continue
                event = json.loads(fields.get(b"data", "{}"))
                if "clusterId" in event:
                    current = (event["clusterId"], headers["Synod-Readable"])
                    source = source or current
                    if current != source:
                        raise Failed("reset", "the cluster or the token's rights changed: read the keys again")
                if event.get("event") == "reset":
                    raise Failed("reset", "the history is gone: read the keys again")
                if event.get("event") in ("put", "delete", "expire"):
                    held.append(event)
                # An id completes a revision. If the stream ends first, the next one repeats `held`.
                if b"id" in fields:
                    since = int(fields[b"id"])
                    if whole := [change for change in held if change["revision"] <= since]:
                        held = held[len(whole) :]
                        yield whole
                fields = {}
        except LOST as error:
            why = error
        finally:
            stream.close()
        move_on(why, 0.1)


def count(key):
    update(key, lambda value: str(int(value) + 1))
    print("compare and set:", get(key)[0])


def show(changes):
    for change in changes:
        print("watch:", change["event"], change.get("key") or change["key64"], change.get("value", ""))


def tour():
    first = put("example/greeting", "hello 世界")
    print("get:", get("example/greeting")[0])

    put("example/count", "1")
    count("example/count")

    for changes in watch("example/", first - 1):
        show(changes)
        if any(change.get("value") == "2" for change in changes):
            break

    # The lock lasts for 10 s. Renew it with a POST to /v1/locks/example/keepalive if you need longer.
    body = json.dumps({"ttl": "10s", "wait": "2s"}).encode()
    response, _ = request("POST", "/v1/locks/example", body, {"Content-Type": "application/json"})
    fence = f"example={json.loads(response)['fence']}"
    put("example/page", "written under the lock", Fence=fence)
    request("DELETE", "/v1/locks/example", headers={"Fence": fence})
    try:
        put("example/page", "too late", Fence=fence)
    except Failed as failure:
        print("fence:", failure.code)


if __name__ == "__main__":
    sys.stdout.reconfigure(encoding="utf-8", line_buffering=True)
    if len(sys.argv) == 1:
        tour()
    elif len(sys.argv) == 3 and sys.argv[1] == "count":
        count(sys.argv[2])
    elif len(sys.argv) == 4 and sys.argv[1] == "watch":
        for changes in watch(sys.argv[2], int(sys.argv[3])):
            show(changes)
    else:
        sys.exit(__doc__)
