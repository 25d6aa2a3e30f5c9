import 'dart:async';
import 'dart:js_interop';

import '../api/chat_exception.dart';
import '../support/async.dart';
import 'mqtt.dart';
import 'platform.dart';

/// The network of a browser.
final class SystemPlatform extends Platform {
  @override
  Future<Response> send(Request request, CancelToken cancel) async {
    final controller = _AbortController();
    final options = _RequestInit(
      method: request.method,
      headers: request.headers.jsify(),
      body: request.body?.toJS,
      redirect: 'error',
      cache: 'no-store',
      signal: controller.signal,
    );
    try {
      final response = await cancel.race(_fetch(request.url, options).toDart.timeout(responseTime));
      final body = await cancel.race(response.text().toDart.timeout(_bodyTime));
      return (
        status: response.status,
        body: body.toDart,
        retryAfter: int.tryParse(response.headers.get('Retry-After') ?? ''),
      );
    } catch (error) {
      controller.abort();
      throw error is ChatException ? error : _unreachable;
    }
  }

  @override
  Future<Socket> connect(String node, CancelToken cancel) async {
    final socket = _Socket(_WebSocket('${node.replaceFirst('http', 'ws')}$mqttPath', 'mqtt'));
    try {
      await cancel.race(socket.opened.future);
      return socket;
    } on ChatException {
      await socket.close(flush: false);
      rethrow;
    }
  }
}

/// The slowest link carries the largest message in this time.
const _bodyTime = Duration(minutes: 3);

final _unreachable = offline('it is unreachable, or listeners.web.origins lacks the origin of this page');

final class _Socket implements Socket {
  _Socket(this._socket) {
    void end() {
      opened.reject(_unreachable);
      _messages.close();
    }

    _socket
      ..binaryType = 'arraybuffer'
      ..onopen = (() => opened.resolve(null)).toJS
      ..onmessage = ((_MessageEvent event) => _messages.add(event.data.toDart.asUint8List())).toJS
      ..onclose = end.toJS;
  }

  final opened = Completer<void>();
  final _WebSocket _socket;
  final _messages = StreamController<List<int>>();

  @override
  Stream<List<ServerPacket>> get packets => _messages.stream.map(PacketDecoder().decode);

  @override
  void send(ClientPacket packet) => _socket.send(packet.encode().toJS);

  /// A browser always sends the waiting bytes first.
  @override
  Future<void> close({required bool flush}) async => _socket.close();
}

@JS('fetch')
external JSPromise<_Response> _fetch(String url, _RequestInit options);

extension type _RequestInit._(JSObject _) implements JSObject {
  external factory _RequestInit({
    String method,
    JSAny? headers,
    JSAny? body,
    String redirect,
    String cache,
    JSObject signal,
  });
}

extension type _Response(JSObject _) implements JSObject {
  external int get status;
  external _Headers get headers;
  external JSPromise<JSString> text();
}

extension type _Headers(JSObject _) implements JSObject {
  external String? get(String name);
}

@JS('AbortController')
extension type _AbortController._(JSObject _) implements JSObject {
  external factory _AbortController();
  external JSObject get signal;
  external void abort();
}

@JS('WebSocket')
extension type _WebSocket._(JSObject _) implements JSObject {
  external factory _WebSocket(String url, String protocol);
  external String binaryType;
  external JSFunction? onopen, onmessage, onclose;
  external void send(JSUint8Array bytes);
  external void close();
}

extension type _MessageEvent(JSObject _) implements JSObject {
  external JSArrayBuffer get data;
}
