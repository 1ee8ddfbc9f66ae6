"""As much of S3 as restic uses, in memory and on loopback. Debian has no S3 server. Signatures are not checked."""
import hashlib
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit


def without_chunk_signatures(body):
    data = b""
    while body:
        header, _, rest = body.partition(b"\r\n")
        size = int(header.partition(b";")[0], 16)
        data, body = data + rest[:size], rest[size + 2:]
    return data


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Last-Modified", self.date_time_string())
        self.send_header("ETag", f'"{hashlib.md5(body).hexdigest()}"')
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def list_bucket(self, bucket, prefix):
        rows = "".join(f"<Contents><Key>{path.removeprefix(bucket)}</Key><Size>{len(data)}</Size></Contents>"
                       for path, data in sorted(self.server.objects.items()) if path.startswith(bucket + prefix))
        self.answer(200, f"<ListBucketResult>{rows}</ListBucketResult>".encode())

    def do_GET(self):
        url = urlsplit(self.path)
        query, data = parse_qs(url.query, keep_blank_values=True), self.server.objects.get(url.path)
        if "location" in query:
            self.answer(200, b"<LocationConstraint/>")
        elif url.path.endswith("/"):
            self.list_bucket(url.path, query.get("prefix", [""])[0])
        elif data is None:
            self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        elif "Range" in self.headers:
            first, last = self.headers["Range"].removeprefix("bytes=").split("-")
            self.answer(206, data[int(first):int(last or len(data)) + 1])
        else:
            self.answer(200, data)

    do_HEAD = do_GET

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        chunked = "X-Amz-Decoded-Content-Length" in self.headers
        self.server.objects[self.path] = without_chunk_signatures(body) if chunked else body
        self.answer(200)

    def do_DELETE(self):
        self.server.objects.pop(self.path, None)
        self.answer(204)


def serve(port, objects):
    """Serves {path: bytes} until the process ends."""
    server = ThreadingHTTPServer(("127.0.0.1", port), Handler)
    server.objects = objects
    threading.Thread(target=server.serve_forever, daemon=True).start()
