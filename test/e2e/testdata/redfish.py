"""Usage: redfish.py ADDRESS DIRECTORY

A Redfish service with as much of the API as fence_redfish uses. DIRECTORY holds cert.pem and key.pem. Each other file is a
system, and contains its PowerState; if it is empty, the property is missing. Requests are appended to the file "calls".
A reset changes only the file. SYSTEM.uuid, if it exists, contains the UUID of a system.
"""

import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

address, directory = sys.argv[1], Path(sys.argv[2])


def record(*words):
    with open(directory / "calls", "a") as calls:
        print("redfish", *words, file=calls)


class Handler(BaseHTTPRequestHandler):
    def system(self):
        return self.path.split("/")[4]  # /redfish/v1/Systems/NAME

    def do_GET(self):
        state = (directory / self.system()).read_text()
        body = {"Actions": {"#ComputerSystem.Reset": {"target": self.path + "/Actions/ComputerSystem.Reset"}}}
        if state:
            body["PowerState"] = state
        uuid = directory / (self.system() + ".uuid")
        if uuid.exists():
            body["UUID"] = uuid.read_text()
        record("identify" if self.headers["User-Agent"] == "gpcs" else "read", self.system(), state or "missing")
        self.respond(body)

    def do_POST(self):
        reset = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ResetType"]
        (directory / self.system()).write_text({"ForceOff": "Off", "On": "On"}[reset])
        record("switch", self.system(), reset)
        self.respond({})

    def respond(self, body):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(directory / "cert.pem", directory / "key.pem")
server = ThreadingHTTPServer((address, 443), Handler)
# Each thread does its own handshake. Otherwise a node that dies during one would block all other clients.
server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
record("ready")
server.serve_forever()
