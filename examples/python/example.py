"""Synod from Python, with the standard library alone.

    python3 example.py http://127.0.0.1:7600 http://127.0.0.1:7610 http://127.0.0.1:7620
"""

import http.client
import json
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

ENDPOINTS = sys.argv[1:] or ["http://127.0.0.1:7600", "http://127.0.0.1:7610", "http://127.0.0.1:7620"]
LOST = (urllib.error.URLError, http.client.HTTPException, OSError)


class Refused(Exception):
    """The store returned an error. `code` says which, `outcome` whether a write may have happened."""

    def __init__(self, status, problem):
        super().__init__(problem.get("detail", f"status {status}"))
        self.status, self.code, self.outcome = status, problem.get("code"), problem.get("outcome")


def request(method, path, body=None, headers=None, limit=10):
    """Tries one replica after another until one responds.

    All attempts of a write have the same Idempotency-Key, so that it cannot take effect twice.
    """
    headers = dict(headers or {})
    if method != "GET":
        headers["Idempotency-Key"] = uuid.uuid4().hex
    until = time.monotonic() + limit
    while True:
        for _ in ENDPOINTS:
            outgoing = urllib.request.Request(ENDPOINTS[0] + path, body, headers, method=method)
            try:
                with urllib.request.urlopen(outgoing, timeout=3) as response:
                    return response.read(), response.headers
            except urllib.error.HTTPError as error:
                text = error.read()
                if error.code not in (408, 429, 502, 503, 504):
                    raise Refused(error.code, json.loads(text)) from None
            except LOST:
                pass  # It is down, or the response was lost.
            ENDPOINTS.append(ENDPOINTS.pop(0))
        if time.monotonic() > until:
            raise TimeoutError(f"no replica responded to {method} {path}; a write may have happened")
        time.sleep(0.1)


def path_of(key):
    return "/v1/kv/" + urllib.parse.quote(key, safe="")


def put(key, value, **headers):
    """`If_Match='"7"'` stands for the header `If-Match`."""
    sent = {name.replace("_", "-"): text for name, text in headers.items()}
    response, _ = request("PUT", path_of(key), value.encode(), {"Content-Type": "text/plain", **sent})
    return json.loads(response)


def get(key):
    """The value and its ETag, or None."""
    try:
        value, headers = request("GET", path_of(key))
        # A proxy that compresses the response marks the tag as weak, and a weak tag never matches.
        return value.decode(), headers["ETag"].replace("W/", "")
    except Refused as refusal:
        if refusal.code == "key_not_found":
            return None
        raise


def update(key, change):
    """Compare and set: if somebody else was faster, reads again and retries."""
    while True:
        value, etag = get(key)
        try:
            return put(key, change(value), If_Match=etag)
        except Refused as refusal:
            if refusal.code != "condition_failed":
                raise


def watch(prefix, since):
    """Every change after the revision `since`, once and in order, whichever replicas fail meanwhile."""
    given = set()  # Of the latest revision: if the stream breaks inside it, it is sent again.
    while True:
        query = urllib.parse.urlencode({"prefix": prefix, "since": since})
        try:
            # The server sends a heartbeat every 15 s.
            with urllib.request.urlopen(f"{ENDPOINTS[0]}/v1/watch?{query}", timeout=35) as stream:
                event = {}
                for line in stream:
                    name, _, text = line.decode().rstrip("\n").partition(": ")
                    if name:
                        event[name] = text
                        continue
                    if event.get("event") == "reset":
                        raise LookupError("the history is gone: read the keys again, and watch from there")
                    if event.get("event") in ("put", "delete", "expire"):
                        change = json.loads(event["data"])
                        place = (change["revision"], change["key"])
                        if place not in given:
                            given = {one for one in given if one[0] == place[0]} | {place}
                            yield change
                    since = event.get("id", since)  # Only the last event of a revision has an id.
                    event = {}
        except urllib.error.HTTPError as error:
            if error.code < 500:
                raise Refused(error.code, json.loads(error.read())) from None
        except LOST:
            pass
        ENDPOINTS.append(ENDPOINTS.pop(0))
        time.sleep(0.1)


def main():
    first = put("example/greeting", "hello 世界")
    print("get:", get("example/greeting")[0])

    put("example/count", "1")
    update("example/count", lambda value: str(int(value) + 1))
    print("compare and set:", get("example/count")[0])

    for change in watch("example/", first["revision"] - 1):
        print("watch:", change["event"], change["key"], change.get("value"))
        if change.get("value") == "2":
            break

    # The lock lasts for 10 s. Renew it with a POST to /v1/locks/example/keepalive if you need longer.
    body = json.dumps({"ttl": "10s", "wait": "2s"}).encode()
    response, _ = request("POST", "/v1/locks/example", body, {"Content-Type": "application/json"})
    fence = f"example={json.loads(response)['fence']}"
    put("example/page", "written under the lock", Fence=fence)
    request("DELETE", "/v1/locks/example", headers={"Fence": fence})
    try:
        put("example/page", "too late", Fence=fence)
    except Refused as refusal:
        print("fence:", refusal.code)


if __name__ == "__main__":
    main()
