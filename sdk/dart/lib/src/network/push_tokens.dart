import '../api/generated.dart';
import '../support/async.dart';
import 'calls.dart';
import 'connection.dart';

/// Gives the device's push tokens to the broker, once for each login and launch.
final class PushTokens {
  PushTokens(this._connection);

  final Connection _connection;
  final _wanted = <String, String>{}, _sent = <String, String>{};
  final _lock = Lock();

  /// Adds [tokens] by their providers, and sends all that the broker lacks.
  void send([Map<String, String> tokens = const {}]) {
    _wanted.addAll(tokens);
    final (link, device) = (_connection.link, _connection.login.current?.device);
    if (link == null || device == null || _connection.isGuest) return;
    Future<void> sendAll() async {
      for (final MapEntry(key: provider, value: token) in _wanted.entries.toList()) {
        if (_sent[provider] == token) continue;
        final call = Call.devicesPush(device: device, provider: provider, token: token);
        if (await _connection.callWithRetries(link, call, onRefusal: _connection.report) != null) {
          _sent[provider] = token;
        }
      }
    }

    link.run(() => _lock.run(sendAll));
  }
}
