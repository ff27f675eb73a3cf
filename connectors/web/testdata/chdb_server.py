"""chdb_server.py PORT DIRECTORY: ClickHouse's HTTP interface, as far as the sink uses it, before the engine of chDB."""
import http.server
import sys
import urllib.parse

from chdb import session

db = session.Session(sys.argv[2])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if len(body) < length:
            return
        settings = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        query = settings.pop("query", "")
        if settings:
            listed = ", ".join(f"{name} = '{value}'" for name, value in settings.items())
            query = query.replace(" FORMAT ", f" SETTINGS {listed} FORMAT ") + "\n"
        try:
            status, response = 200, db.query(query + body.decode(), "TSVRaw").bytes()
        except RuntimeError as error:
            status, response = 400, str(error).encode()
        self.send_response(status)
        self.end_headers()
        self.wfile.write(response)

    def log_message(self, *_):
        pass


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
