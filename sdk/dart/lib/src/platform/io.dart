import 'dart:async';
import 'dart:convert';
import 'dart:io' as io;

import '../api/chat_exception.dart';
import '../support/async.dart';
import '../support/collections.dart';
import 'mqtt.dart';
import 'platform.dart';

/// The network of `dart:io`. An app can set certificates and a proxy with `HttpOverrides`.
final class SystemPlatform extends Platform {
  @override
  Future<Response> send(Request request, CancelToken cancel) => _exchange(request, cancel, (response) async {
    final body = await const Utf8Decoder(allowMalformed: true).bind(response.timeout(responseTime)).join();
    return (status: response.statusCode, body: body, retryAfter: response.retryAfter);
  });

  /// Makes the handshake itself, because `WebSocket.connect` hides the Retry-After of a refusal, and the socket.
  @override
  Future<Socket> connect(String node, CancelToken cancel) {
    final headers = {
      'Connection': 'Upgrade',
      'Upgrade': 'websocket',
      'Sec-WebSocket-Version': '13',
      'Sec-WebSocket-Protocol': 'mqtt',
      'Sec-WebSocket-Key': base64Encode(randomId(16).codeUnits),
    };
    return _exchange((method: 'GET', url: '$node$mqttPath', headers: headers, body: null), cancel, (response) async {
      if (response.statusCode == io.HttpStatus.switchingProtocols) return _Socket(await response.detachSocket());
      final reason = 'the WebSocket was refused with the status ${response.statusCode}';
      throw response.retryAfter == null ? offline(reason) : busy(reason, response.retryAfter);
    });
  }

  /// Takes a new connection for each request, since an idle one may have died unnoticed.
  Future<T> _exchange<T>(Request request, CancelToken cancel, Future<T> Function(io.HttpClientResponse) read) async {
    final client = io.HttpClient();
    try {
      final sent = await cancel.race(client.openUrl(request.method, Uri.parse(request.url)).timeout(responseTime));
      sent.followRedirects = false;
      request.headers.forEach(sent.headers.set);
      if (request.body case final body?) {
        sent
          ..contentLength = body.length
          ..add(body);
      }
      return await cancel.race(sent.close().timeout(responseTime).then(read));
    } on ChatException {
      rethrow;
    } on Exception catch (error) {
      throw offline(error);
    } finally {
      client.close(force: true);
    }
  }
}

extension on io.HttpClientResponse {
  int? get retryAfter => int.tryParse(headers['Retry-After']?.first ?? '');
}

final class _Socket implements Socket {
  _Socket(this._tcp) : _socket = io.WebSocket.fromUpgradedSocket(_tcp, serverSide: false) {
    _tcp.done.ignore();
    _socket.done.ignore();
  }

  final io.Socket _tcp;
  final io.WebSocket _socket;

  @override
  Stream<List<ServerPacket>> get packets => _socket.cast<List<int>>().map(PacketDecoder().decode);

  @override
  void send(ClientPacket packet) {
    if (_socket.readyState == io.WebSocket.open) _socket.add(packet.encode());
  }

  @override
  Future<void> close({required bool flush}) async {
    try {
      if (flush) await _socket.close().timeout(2.seconds);
    } on Exception {
      // The connection ends either way.
    }
    _tcp.destroy();
  }
}
