"""The cases of gRPC's interoperability list that need no cloud, with grpcio on both sides.

    grpc_interop.py serve PORT
    grpc_interop.py call PORT [CERTIFICATE]     prints a line for each case

A proxy never reads messages, so they are plain bytes here: the size of the answer, a colon, and a payload.
"""
import concurrent.futures
import queue
import sys
import time
from collections.abc import Callable, Iterator

import grpc

SERVICE = 'grpc.testing.TestService'
GZIP = grpc.Compression.Gzip
SIZES = [(31415, 27182), (9, 8), (2653, 1828), (58979, 45904)]
SPECIAL = '\t\ntest with whitespace\r\nand Unicode BMP \u263a and non-BMP \U0001f608\t\n'
METADATA = [('initial', 'a'), ('initial', 'b'), ('trailing-bin', b'\xab\xab'), ('trailing-bin', b'\x00')]


def message(answer: int, payload: int = 0) -> bytes:
    return b'%d:' % answer + bytes(payload)


LARGE = message(314159, 271828)


def duplex(requests: Iterator[bytes], call: grpc.ServicerContext) -> Iterator[bytes]:
    metadata = [(key, value) for key, value in call.invocation_metadata()]
    if ('compress', 'yes') in metadata:
        call.set_compression(GZIP)
    if initial := [pair for pair in metadata if pair[0] == 'initial']:
        call.send_initial_metadata(initial)
    call.set_trailing_metadata([pair for pair in metadata if pair[0] == 'trailing-bin'])
    for request in requests:
        sizes, _, payload = request.partition(b':')
        if sizes == b'fail':
            call.abort(grpc.StatusCode.UNKNOWN, payload.decode())
        yield from (bytes(int(size or 0)) for size in sizes.split(b','))


def serve(port: str) -> None:
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(16))
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(SERVICE, {
        'Unary': grpc.unary_unary_rpc_method_handler(lambda one, call: next(duplex(iter([one]), call))),
        'Output': grpc.unary_stream_rpc_method_handler(lambda one, call: duplex(iter([one]), call)),
        'Input': grpc.stream_unary_rpc_method_handler(lambda many, _: b'%d' % sum(map(len, many))),
        'Duplex': grpc.stream_stream_rpc_method_handler(duplex)})])
    server.add_insecure_port(f'127.0.0.1:{port}')
    server.start()
    server.wait_for_termination()


def connect() -> grpc.Channel:
    address = f'127.0.0.1:{sys.argv[2]}'
    options = [('grpc.enable_http_proxy', 0), ('grpc.use_local_subchannel_pool', 1)]
    if len(sys.argv) == 3:
        return grpc.insecure_channel(address, options)
    with open(sys.argv[3], 'rb') as file:
        roots = grpc.ssl_channel_credentials(file.read())
    return grpc.secure_channel(address, roots, [*options, ('grpc.ssl_target_name_override', 'shop.test')])


class Client:
    def __init__(self) -> None:
        self.channel = connect()
        self.unary = self.channel.unary_unary(f'/{SERVICE}/Unary')
        self.output = self.channel.unary_stream(f'/{SERVICE}/Output')
        self.input = self.channel.stream_unary(f'/{SERVICE}/Input')
        self.duplex = self.channel.stream_stream(f'/{SERVICE}/Duplex')

    def talk(self, rounds: int, cancel: bool = False, timeout: float = 60) -> object:
        outgoing: queue.Queue[bytes | None] = queue.Queue()
        call = self.duplex(iter(outgoing.get, None), timeout=timeout)
        sizes = []
        for answer, payload in SIZES[:rounds]:
            outgoing.put(message(answer, payload))
            sizes.append(len(next(call)))
        if cancel:
            call.cancel()
        if timeout < 1:
            call.code()
        outgoing.put(None)
        return sizes, list(call)

    def echo(self) -> object:
        stream = self.duplex(iter([LARGE]), metadata=METADATA)
        list(stream)
        return [[tuple(pair) for pair in (*call.initial_metadata(), *call.trailing_metadata()) if pair in METADATA]
                for call in (self.unary.with_call(LARGE, metadata=METADATA)[1], stream)]

    def after_pause(self) -> int:
        time.sleep(3)
        return len(self.unary(LARGE))

    def cases(self) -> dict[str, Callable[[], object]]:
        payloads, answers = [bytes(size) for _, size in SIZES], b','.join(b'%d' % size for size, _ in SIZES)
        compress = [('compress', 'yes')]
        return {
            'empty_unary': lambda: self.unary(b''),
            'large_unary': lambda: len(self.unary(LARGE)),
            'client_compressed_unary': lambda: len(self.unary(LARGE, compression=GZIP)),
            'server_compressed_unary': lambda: len(self.unary(LARGE, metadata=compress)),
            'client_streaming': lambda: self.input(iter(payloads)),
            'client_compressed_streaming': lambda: self.input(iter(payloads), compression=GZIP),
            'server_streaming': lambda: list(map(len, self.output(answers))),
            'server_compressed_streaming': lambda: list(map(len, self.output(answers, metadata=compress))),
            'ping_pong': lambda: self.talk(4),
            'empty_stream': lambda: self.talk(0),
            'custom_metadata': self.echo,
            'status_code_and_message': lambda: self.unary(b'fail:test status message'),
            'status_in_a_stream': lambda: list(self.duplex(iter([b'1:', b'fail:test status message']))),
            'special_status_message': lambda: self.unary(b'fail:' + SPECIAL.encode()),
            'unimplemented_method': lambda: self.channel.unary_unary(f'/{SERVICE}/Other')(b''),
            'unimplemented_service': lambda: self.channel.unary_unary('/grpc.testing.Other/Other')(b''),
            'cancel_after_begin': lambda: self.talk(0, cancel=True),
            'cancel_after_first_response': lambda: self.talk(1, cancel=True),
            'timeout_on_sleeping_server': lambda: self.talk(0, timeout=0.001),
            'concurrent_large_unary': lambda: {
                len(call.result()) for call in [self.unary.future(LARGE) for _ in range(1000)]},
            'rpc_soak': lambda: {len(self.unary(LARGE)) for _ in range(100)},
            'channel_soak': lambda: {len(Client().unary(LARGE)) for _ in range(10)},
            'long_lived_channel': self.after_pause,
        }


if sys.argv[1] == 'serve':
    serve(sys.argv[2])
for name, case in Client().cases().items():
    try:
        print(name, case())
    except grpc.RpcError as error:
        print(name, error.code().name, ascii(error.details()))
