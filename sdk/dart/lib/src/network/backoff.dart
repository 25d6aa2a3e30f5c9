import '../api/chat_exception.dart';
import '../platform/platform.dart';
import '../support/async.dart';

/// Spaces repeated attempts (rule 6 of docs/build/clients.md).
final class Backoff {
  Backoff(this._platform, this._first, this._longest) : _range = _first;

  final Platform _platform;
  final Duration _first, _longest;
  Duration _range;

  void reset() => _range = _first;

  /// Returns the time that a busy node has named, plus a random time whose range doubles with each call.
  Duration nextPause([Object? error, Duration idleJitter = Duration.zero]) {
    final named = ((error is ChatException ? error.problem.retryAfter : null) ?? 0).clamp(0, 300).seconds;
    final pause = named + _platform.random(_range.atLeast(named > Duration.zero ? named : idleJitter));
    _range = (_range * 2).atMost(_longest);
    return pause;
  }
}
