import '../support/async.dart';
import '../support/value_stream.dart';
import 'nodes.dart';

/// Distinguishes a slow connection from a dead one (rule 7 of docs/build/clients.md).
final class Pulse {
  Pulse(this._nodes, this._cancel);

  static const _idleTime = Duration(seconds: 15);
  static const _longestRoundTrip = Duration(milliseconds: 2500);

  /// The slowest link that keeps its connection has 16 kbit/s.
  static const _timePerByte = Duration(microseconds: 500);

  /// The response to a larger request also measures the bandwidth.
  static const _smallRequest = 500;

  /// A start can wait in the node's queue, so its responses get more time.
  bool isStarting = true;

  /// Whether a new request has reached a node while the connection was silent.
  bool networkWorks = false;

  final Nodes _nodes;
  final CancelToken _cancel;
  final _changes = Notifier();
  Duration _heardAt = Duration.zero, _busySince = Duration.zero, _roundTrip = Duration.zero;
  Duration? _askedAt;
  int _pendingBytes = 0;
  bool _hasHeard = false;

  /// The time that the unanswered requests need on the slowest link.
  Duration get sendingTime => _timePerByte * _pendingBytes;

  /// Whether no request and no ping waits for an answer.
  bool get isIdle => _pendingBytes == 0 && _askedAt == null;

  Duration get _now => _nodes.platform.uptime;
  Duration get _patience => (_roundTrip * 4).atLeast(2.seconds);

  Duration get _pingTime {
    if (_pendingBytes == 0) return _heardAt + _idleTime;
    final responseTime = (_patience ~/ 2).atLeast(isStarting ? 4.seconds : Duration.zero);
    return _heardAt.atLeast(_busySince) + responseTime + sendingTime;
  }

  void recordBytes() {
    if (_askedAt case final asked?) {
      final sample = (_now - asked).atMost(_longestRoundTrip);
      _roundTrip = _roundTrip == Duration.zero ? sample : (_roundTrip * 3 + sample) ~/ 4;
    }
    _heardAt = _now;
    _askedAt = null;
    _hasHeard = true;
    _changes.notify();
  }

  /// Watches for the [response] to a request of so many [bytes].
  Future<T> expect<T>(Future<T> response, int bytes) {
    if (_pendingBytes == 0) {
      _busySince = _now;
      if (bytes < _smallRequest) _askedAt = _now;
    }
    _count(bytes);
    return response.whenComplete(() => _count(-bytes));
  }

  /// Causes a ping now, unless a request already tests the connection.
  void check() {
    if (_pendingBytes == 0) _heardAt = _now - _idleTime;
    _changes.notify();
  }

  /// Completes when the connection is dead.
  Future<void> watch(void Function() ping) async {
    // A busy node refuses only after 6 s, and an opening has more round trips than a search.
    var isAlive = await _hears(7.seconds, lastChance: 23.seconds, grace: (search) => search * 2);
    while (isAlive) {
      for (var due = _pingTime; due > _now; due = _pingTime) {
        await _cancel.until(_changes, () => _pingTime < due, timeout: due - _now);
      }
      _hasHeard = false;
      _askedAt = _now;
      ping();
      isAlive = await _hears(
        _patience,
        lastChance: (_nodes.uploads > 0 ? 60 : 10).seconds,
        grace: (_) => 500.milliseconds,
      );
    }
  }

  void _count(int bytes) {
    _pendingBytes += bytes;
    _changes.notify();
  }

  /// Waits for bytes, and then also searches for a node. [grace] turns the time of that search into a last wait.
  Future<bool> _hears(Duration time, {required Duration lastChance, required Duration Function(Duration) grace}) =>
      _cancel.nest((cancel) async {
        if (await cancel.until(_changes, () => _hasHeard, timeout: time)) return true;
        final began = _now;
        var hasFoundNode = false;
        _nodes.search(cancel).then((_) => hasFoundNode = true).whenComplete(_changes.notify).ignore();
        await cancel.until(_changes, () => _hasHeard || hasFoundNode, timeout: lastChance);
        if (hasFoundNode) await cancel.until(_changes, () => _hasHeard, timeout: grace(_now - began));
        networkWorks = hasFoundNode && !_hasHeard;
        return _hasHeard;
      });
}
