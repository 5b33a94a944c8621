#!/usr/bin/env python3
"""Serves a directory as S3 and as WebHDFS on loopback, with faults and delays that real servers cannot give.

usage: fake_storage.py DIRECTORY [CERTIFICATE KEY]

It prints its port, and ends when its standard input does.  It takes any bucket for the directory, checks
no credentials, and answers requests to a proxy itself.  Each line of standard input is answered by one line:

    fault KIND COUNT PATTERN    the next COUNT requests that match the regular expression get the fault
delay MS                    delays every response by MS milliseconds
    datanode URL                WebHDFS redirects to this server
    upstream HOST:PORT          requests are passed on to this server, so that they can be counted
page KEYS                   a page of an S3 listing has at most KEYS keys
    heal                        ends all faults
    log                         prints the requests since the last time, separated by tabs

In S3, a directory called "(empty)" stands for an empty part of a key.
"""

import json
import os
import re
import socket
import ssl
import sys
import threading
import time
from dataclasses import dataclass, field
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, parse_qsl, quote_plus, unquote, urlsplit

NAMENODE = '/webhdfs/v1'
DATANODE = '/datanode/v1'


@dataclass
class Fault:
    kind: str
    count: int
    pattern: str


@dataclass
class State:
    root: Path
    datanode: str = ''
    upstream: str = ''
    page: int = 1000
    delay: float = 0
    uploads: dict[Path, dict[int, bytes]] = field(default_factory=dict)
    faults: list[Fault] = field(default_factory=list)
    log: list[str] = field(default_factory=list)
    lock: threading.Lock = field(default_factory=threading.Lock)

    def take_fault(self, request: str) -> str:
        with self.lock:
            self.log.append(request)
            for fault in self.faults:
                if fault.count > 0 and re.search(fault.pattern, request):
                    fault.count -= 1
                    return fault.kind
        return ''


def hdfs_status(file: Path) -> dict[str, object]:
    about = file.stat()
    return {'pathSuffix': file.name, 'type': 'DIRECTORY' if file.is_dir() else 'FILE', 'length': about.st_size,
            'modificationTime': about.st_mtime_ns // 1000}


class Handler(BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True
    state: State
    fault = ''
    is_hdfs = False

    def log_message(self, format: str, *args: object) -> None:
        pass

    def reply(self, code: int, body: str = '', headers: dict[str, str] | None = None) -> None:
        if self.fault == 'lost':
            self.close_connection = True
            return
        self.send_response(code)
        for name, value in {'Content-Length': str(len(body.encode())), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def refuse(self, code: int, exception: str, s3_code: str, message: str) -> None:
        if self.is_hdfs:
            self.reply(code, json.dumps({'RemoteException': {'exception': exception, 'message': message}}))
        else:
            self.reply(code, f'<?xml version="1.0"?><Error><Code>{s3_code}</Code><Message>{message}</Message></Error>')

    def plays_fault(self) -> bool:
        """Injects the faults that need no file."""
        if self.fault == 'silent':
            self.rfile.read(1)
        elif self.fault == 'garbage':
            self.wfile.write(b'\x00\xffnot HTTP\r\n\r\n')
        elif self.fault == 'page':
            self.reply(200, '<html>Please log in.</html>')
        elif self.fault == 'standby':
            self.refuse(403, 'StandbyException', 'SlowDown', 'READ is not supported in state standby')
        elif self.fault == 'denied':
            self.refuse(403, 'AccessControlException', 'AccessDenied', 'Permission denied')
        elif self.fault == 'router':
            self.refuse(400, 'UnsupportedOperationException', '', 'op=LISTSTATUS_BATCH is not supported')
        elif self.fault == 'expired':
            self.refuse(400, 'InvalidToken', 'ExpiredToken', 'The provided token has expired.')
        elif self.fault == 'late':
            self.refuse(200, '', 'ServiceUnavailable', 'Please try again.')
        elif self.fault == 'echo':
            secrets = f'{self.headers["x-amz-security-token"]} {self.headers["Authorization"]}'
            self.refuse(400, 'SecurityException', 'InvalidToken', secrets)
        elif self.fault.isdigit():
            self.reply(int(self.fault))
        elif self.fault != 'reset':
            return False
        self.close_connection = True
        return True

    def send_bytes(self, file: Path, start: int, length: int) -> None:
        about = file.stat()
        if self.fault == 'whole':
            start, length = 0, about.st_size
        length = {'short': (length + 1) // 2, 'empty': 0}.get(self.fault, length)
        self.send_response(200 if self.is_hdfs or self.fault == 'whole' else 206)
        self.send_header('Content-Length', str(length))
        if not self.is_hdfs:
            self.send_header('Content-Range', f'bytes {start}-{start + length - 1}/{about.st_size}')
            self.send_header('ETag', f'"{about.st_ino}-{about.st_mtime_ns + (self.fault == "replaced")}"')
        self.end_headers()
        self.close_connection = self.is_hdfs or self.fault in ('cut', 'stall')
        with file.open('rb') as source:
            if self.fault.startswith('from='):
                source.seek(int(self.fault.removeprefix('from=')))
                self.wfile.write(source.read(length).ljust(length, b'\0'))
            elif self.fault == 'flip':
                source.seek(start)
                self.wfile.write(bytes(byte ^ (i % 997 == 500) for i, byte in enumerate(source.read(length))))
            elif sent := length // 2 if self.fault in ('cut', 'stall') else length:
                self.connection.sendfile(source, start, sent)
        if self.fault == 'stall':
            self.rfile.read(1)

    def serve_s3(self, file: Path) -> None:
        first, last = (int(number) for number in re.findall(r'\d+', self.headers['Range']))
        size = file.stat().st_size
        if first >= size:
            self.refuse(416, '', 'InvalidRange', 'The requested range is not satisfiable')
        else:
            self.send_bytes(file, first, min(last + 1, size) - first)

    def serve_hdfs(self, file: Path, path: str, query: str) -> None:
        parameters = {name: values[0] for name, values in parse_qs(query).items()}
        about = file.stat()
        offset = int(parameters.get('offset', 0))
        if parameters['op'] == 'GETFILESTATUS':
            size = about.st_size - (self.fault == 'open')
            self.reply(200, json.dumps({'FileStatus': {**hdfs_status(file), 'length': size}}))
        elif offset >= about.st_size > 0:
            self.refuse(403, 'IOException', '', f'Offset={offset} out of the range [0, {about.st_size})')
        elif path.startswith(NAMENODE) or self.fault == 'redirect':
            self.reply(307, headers={'Location': f'{self.state.datanode}{DATANODE}{path.split("/v1", 1)[1]}?{query}'})
        else:
            self.send_bytes(file, offset, min(int(parameters['length']), about.st_size - offset))

    def list_s3(self, query: dict[str, str]) -> None:
        prefix = query.get('prefix', '')
        after = query.get('continuation-token', query.get('start-after', ''))
        paths = {}
        for directory, _, names in os.walk(f'{self.state.root}/{prefix.partition("/")[0]}'.rstrip('/')):
            for path in (f'{directory}/{name}' for name in names):
                key = path.removeprefix(f'{self.state.root}/').replace('(empty)', '')
                end = key.find('/', len(prefix)) + 1 if 'delimiter' in query else 0
                if key.startswith(prefix):
                    paths[key[:end] or key] = '' if end else path
        keys = sorted(key for key in paths if key > after)
        if self.fault == 'unsorted':
            keys.sort(key=lambda key: key[::-1])
        page = keys[:self.state.page]
        body = f'<EncodingType>url</EncodingType><IsTruncated>{str(page != keys).lower()}</IsTruncated>'
        if page != keys:
            body += f'<NextContinuationToken>{page[-1]}</NextContinuationToken>'
        for key in page:
            if paths[key]:
                body += (f'<Contents><Key>{quote_plus(key)}</Key><Size>{os.path.getsize(paths[key])}</Size>'
                         '<LastModified>2020-01-01T00:00:00Z</LastModified></Contents>')
            else:
                body += f'<CommonPrefixes><Prefix>{quote_plus(key)}</Prefix></CommonPrefixes>'
        self.reply(200, f'<ListBucketResult>{body}</ListBucketResult>')

    def list_hdfs(self, directory: Path, operation: str) -> None:
        page = {'FileStatuses': {'FileStatus': [hdfs_status(file) for file in directory.iterdir()]}}
        self.reply(200, json.dumps({
            'GETFILESTATUS': {'FileStatus': hdfs_status(directory)},
            'LISTSTATUS': page,
            'LISTSTATUS_BATCH': {'DirectoryListing': {'partialListing': page, 'remainingEntries': 0}}}[operation]))

    def pass_on(self) -> None:
        connection = HTTPConnection(self.state.upstream)
        connection.request('GET', self.path, headers=dict(self.headers))
        response = connection.getresponse()
        headers = {name: value for name, value in response.getheaders() if name != 'Transfer-Encoding'}
        self.reply(response.status, response.read().decode(), headers)
        connection.close()

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        self.is_hdfs = url.path.startswith((NAMENODE, DATANODE))
        headers = [self.headers[name] or '' for name in ('Range', 'Authorization')]
        self.fault = self.state.take_fault(' '.join([self.path, *headers]))
        time.sleep(self.state.delay)
        if self.plays_fault():
            return
        file = self.state.root / unquote(url.path.replace('//', '/(empty)/').split('/', 3 if self.is_hdfs else 2)[-1])
        query = dict(parse_qsl(url.query))
        is_inside = '..' not in file.parts and file.is_relative_to(self.state.root)
        if self.state.upstream:
            self.pass_on()
        elif 'list-type' in query and not query.get('prefix', '').startswith('..'):
            self.list_s3(query)
        elif is_inside and self.is_hdfs and file.is_dir():
            self.list_hdfs(file, query['op'])
        elif not is_inside or not file.is_file():
            self.refuse(404, 'FileNotFoundException', 'NoSuchKey', 'File does not exist')
        elif self.is_hdfs:
            self.serve_hdfs(file, url.path, url.query)
        else:
            self.serve_s3(file)

    def change(self, file: Path, query: dict[str, list[str]], content: bytes) -> None:
        uploads, answer = self.state.uploads, '{"boolean": true}' if self.is_hdfs else ''
        if 'uploads' in query:
            uploads[file] = {}
            answer = '<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>'
        elif 'partNumber' in query:
            uploads[file][int(query['partNumber'][0])] = content
        elif self.command == 'POST':
            file.write_bytes(b''.join(uploads.pop(file).values()))
            answer = '<CompleteMultipartUploadResult></CompleteMultipartUploadResult>'
        elif query.get('op') == ['MKDIRS']:
            file.mkdir(exist_ok=True)
        elif self.command == 'PUT':
            file.write_bytes(content)
        elif file.is_dir():
            file.rmdir()
        else:
            file.unlink(missing_ok=True)
        self.reply(200, answer, {'ETag': '"1"'})

    def do_PUT(self) -> None:
        url = urlsplit(self.path)
        query = parse_qs(url.query, keep_blank_values=True)
        content = self.rfile.read(int(self.headers['Content-Length'] or 0))
        self.is_hdfs = url.path.startswith((NAMENODE, DATANODE))
        self.fault = self.state.take_fault(f'{self.command} {self.path} {self.headers["Authorization"]}')
        if self.plays_fault():
            return
        file = self.state.root / unquote(url.path.split('/', 3 if self.is_hdfs else 2)[-1])
        is_outside = '..' in file.parts or not file.is_relative_to(self.state.root)
        if is_outside or ('uploadId' in query and file not in self.state.uploads):
            self.refuse(404, 'FileNotFoundException', 'NoSuchUpload', 'It does not exist')
        elif url.path.startswith(NAMENODE) and query['op'] == ['CREATE']:
            self.reply(307, headers={'Location': self.state.datanode + self.path.replace(NAMENODE, DATANODE)})
        else:
            self.change(file, query, content)

    def do_POST(self) -> None:
        self.do_PUT()

    def do_DELETE(self) -> None:
        self.do_PUT()


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request: socket.socket | tuple[bytes, socket.socket], client_address: object) -> None:
        """Ignores socket errors, since clients close connections whenever they no longer need a response."""
        if not isinstance(sys.exc_info()[1], OSError):
            super().handle_error(request, ('127.0.0.1', 0))


def obey(state: State, words: list[str]) -> str:
    with state.lock:
        if words[0] == 'fault':
            state.faults.append(Fault(words[1], int(words[2]), words[3]))
        elif words[0] == 'delay':
            state.delay = float(words[1]) / 1000
        elif words[0] == 'datanode':
            state.datanode = words[1]
        elif words[0] == 'upstream':
            state.upstream = words[1]
        elif words[0] == 'page':
            state.page = int(words[1])
        elif words[0] == 'heal':
            state.faults.clear()
        else:
            log, state.log = state.log, []
            return '\t'.join(log)
    return ''


def main() -> None:
    server = Server(('127.0.0.1', 0), Handler)
    Handler.state = State(Path(sys.argv[1]).resolve(), f'http://127.0.0.1:{server.server_port}')
    if len(sys.argv) > 2:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(sys.argv[2], sys.argv[3])
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        Handler.state.datanode = f'https://127.0.0.1:{server.server_port}'
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(server.server_port, flush=True)
    for line in sys.stdin:
        print(obey(Handler.state, line.rstrip('\n').split(' ', 3)), flush=True)


if __name__ == '__main__':
    main()
