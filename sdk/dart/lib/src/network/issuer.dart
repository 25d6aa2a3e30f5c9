import 'dart:async';

import '../api/chat_exception.dart';
import '../support/async.dart';
import '../support/value_stream.dart';

/// Returns a valid token of your own issuer, for the user who is logged in to your app.
typedef TokenProvider = Future<String> Function();

/// Calls the app's token callback, which may be slow or may never return.
final class Issuer {
  Issuer(this._callback);

  static const _roundTime = Duration(seconds: 30);
  static const _rounds = 4;

  final TokenProvider? _callback;
  final _progress = Notifier();

  /// Number of logins and logouts in progress.
  int _userChanges = 0;

  bool get exists => _callback != null;

  /// Runs a login or logout. A callback of other work then delays it for at most one round.
  Future<void> changeUser(Future<void> Function() change) {
    _userChanges++;
    _progress.notify();
    return change().whenComplete(() => _userChanges--);
  }

  /// Returns the first token that arrives. Each round calls the callback again, and earlier calls stay valid.
  ///
  /// A login calls it only once, because the callback may be showing a dialog.
  Future<String> token(CancelToken cancel, {bool isForLogin = false}) async {
    final callback = _callback ?? (throw unauthenticated('Log in with a password, or give the chat an issuer.'));
    String? token;
    AsyncError? failure;
    var running = 0;
    Future<void> ask() async {
      running++;
      try {
        final issued = await callback();
        token ??= issued;
      } catch (error, stack) {
        failure = AsyncError(error, stack);
      }
      running--;
      _progress.notify();
    }

    bool isOver() => token != null || running == 0;
    bool isInTheWay() => _userChanges > (isForLogin ? 1 : 0);
    for (var round = 0; round < _rounds; round++) {
      if (round == 0 || !isForLogin) unawaited(ask());
      await cancel.until(_progress, () => isOver() || (round > 0 && isInTheWay()), timeout: _roundTime);
      if (isOver() || isInTheWay()) break;
    }
    if (token case final issued?) return issued;
    if (failure case AsyncError(:final error, :final stackTrace)) Error.throwWithStackTrace(error, stackTrace);
    throw offline('the token callback has not returned');
  }
}
