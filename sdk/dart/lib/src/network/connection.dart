import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../platform/mqtt.dart';
import '../platform/platform.dart';
import '../support/async.dart';
import '../support/value_stream.dart';
import 'backoff.dart';
import 'calls.dart';
import 'link.dart';
import 'list_sync.dart';
import 'login.dart';
import 'nodes.dart';
import 'upload_slots.dart';

abstract interface class ConnectionListener {
  bool get hasUnsent;

  /// Subscribes, and starts the outbox.
  ListSync onOpen(Link link);
  void onOnline(Link link, ListUpdate first);
  void onEvent(Event event);
  void onDisconnect();
}

/// Keeps one user connected (rules 2, 3 and 5 to 8 of docs/build/clients.md).
final class Connection {
  Connection(this.login, this._namespace, this.user, this.changes) : isGuest = login.current?.isGuest ?? false;

  /// An app that sends in a loop causes at most one attempt in this time.
  static const _hurriedPause = Duration(seconds: 5);
  static const _firstOpeningTime = Duration(seconds: 7);

  final Login login;
  final Notifier changes;
  final bool isGuest;

  /// Ends with the login.
  final cancel = CancelToken();
  late final uploadSlots = UploadSlots(platform, cancel);
  String user;

  /// Has the connection while the chat is online.
  Link? link;
  bool isBusy = false, isBehind = false, isPaused = true;
  Object? lastError;

  /// Why the newest connection lacks a subscription. It remains [lastError] when that connection goes online.
  ChatException? _filterError;

  final String _namespace;
  late final _backoff = Backoff(platform, 500.milliseconds, 30.seconds);
  late final _failoverBackoff = Backoff(platform, 3.seconds, 30.seconds);
  final _referrers = <String>{};
  Link? _newest;
  String _token = '';
  Duration _searchedAt = Duration.zero, _openingTime = _firstOpeningTime;
  bool _isHurried = false, _skipsPause = false, _isAttempting = false;

  /// The range of the pause after an idle chat has lost its connection; otherwise 0.
  Duration _idleJitter = Duration.zero;

  Nodes get nodes => login.http.nodes;
  Platform get platform => nodes.platform;

  void setPaused(bool pauses) {
    isPaused = pauses;
    _skipsPause = !pauses && link?.isClosed != false;
    link?.closesWhenIdle = pauses;
    if (!pauses) link?.pulse.check();
    changes.notify();
  }

  /// Shortens the back-off after an action of the user.
  void hurry() {
    _isHurried = link?.isClosed != false;
    changes.notify();
  }

  void report(Object error) {
    lastError = error;
    changes.notify();
  }

  void end() {
    _newest?.close();
    cancel.cancel(loggedOut);
  }

  Future<void> untilPaused() => cancel.until(changes, () => !isPaused || !_isAttempting, timeout: 20.seconds).orNull();

  /// Waits only a while for a connection, so that a screen can show the failure.
  Future<Link> online() async {
    hurry();
    await cancel.until(changes, () => link?.isClosed == false || isPaused, timeout: 15.seconds);
    return link ?? (throw offline(isPaused ? 'the chat is paused' : 'there is no connection'));
  }

  /// Connects again and again. It throws when the login has ended, or the address leads to another cluster.
  Future<void> run(ConnectionListener listener) async {
    while (true) {
      await cancel.until(changes, () => !isPaused);
      _isHurried = _skipsPause = false;
      _idleJitter = Duration.zero;
      try {
        await login.checkCluster(cancel);
        await _connect(listener);
      } catch (error) {
        if (error is ChatException && error.endsLogin) rethrow;
        await _backOff(error);
      }
    }
  }

  Future<void> _backOff(Object error) async {
    final pause = _backoff.nextPause(error, _idleJitter);
    isBusy = error is ChatException && error.retryAfter != null;
    report(error);
    if (isBusy) return cancel.sleep(pause);
    final shortest = _idleJitter > Duration.zero ? Duration.zero : pause.atMost(_hurriedPause);
    await cancel.until(changes, () => _skipsPause, timeout: shortest);
    if (pause > shortest) await cancel.until(changes, () => _skipsPause || _isHurried, timeout: pause - shortest);
  }

  /// Serves one connection, and completes after its planned end.
  Future<void> _connect(ConnectionListener listener) async {
    _isAttempting = true;
    try {
      final next = await cancel.nest((opening) => Future.any([_open(opening), _failAtResume(opening)]));
      next.onEvent = (event) {
        _handle(event, next);
        listener.onEvent(event);
      };
      next
        ..run(() => _start(next, listener))
        ..run(() => _leaveIfBehind(next));
      final reason = await next.closed;
      if (link != null && !listener.hasUnsent) _idleJitter = next.idleJitter;
      _recordEnd(next, reason);
    } finally {
      _newest?.close(offline('the attempt has ended'));
      nodes.prefer(_newest?.referral ?? []);
      link = _newest = null;
      isBehind = _isAttempting = false;
      listener.onDisconnect();
      changes.notify();
    }
  }

  Future<void> _start(Link next, ConnectionListener listener) async {
    _filterError = null;
    final (id, first) = await listener.onOpen(next).load();
    next.cancel.throwIfCancelled();
    user = id;
    link = next;
    lastError = _filterError;
    isBusy = _skipsPause = _isHurried = next.pulse.isStarting = false;
    _referrers.clear();
    listener.onOnline(next, first);
    next.closesWhenIdle = isPaused;
    changes.notify();
    next.run(() => _refreshAddresses(next.cancel));
  }

  void _recordEnd(Link ended, Object? reason) {
    if (link == null) {
      nodes.recordFailure(ended.url);
    } else {
      _skipsPause |= ended.pulse.networkWorks;
      nodes.isDoubtful = reason == null ? !nodes.isAtGivenAddress : !ended.pulse.networkWorks;
      // The SDK's own work would fail again, for example on a full disk.
      if (reason case null || ChatException(code: ErrorCode.offline)) _backoff.reset();
    }
    // Only the next CONNECT shows whether the login has ended.
    if (reason != null) throw reason is ChatException && reason.endsLogin ? offline(reason) : reason;
  }

  /// A resume ends a slow opening, which may wait on a network that has gone.
  Future<Link> _failAtResume(CancelToken opening) async {
    await opening.sleep(_openingTime);
    await opening.until(changes, () => _skipsPause);
    _openingTime *= 2; // Frequent resumes must not starve a slow link.
    nodes.recordFailure(nodes.url);
    throw offline('the network has changed');
  }

  Future<Link> _open(CancelToken opening, {String? refused}) async {
    final token = await login.token(opening, refused: refused);
    await nodes.searchIfDoubtful(opening);
    opening.throwIfCancelled();
    login.http.checkLineage();
    final next = _newest = Link(nodes.url, _namespace, nodes);
    try {
      final connack = await next.open(_token = token);
      if (connack.refusesLogin && refused == null) {
        next.close();
        return await _open(opening, refused: token);
      }
      if (!connack.isSuccess) throw _refusal(connack, next);
      nodes.accept(next.url, connack.user['lineage'] ?? '');
      login.http.checkLineage();
      if (int.tryParse(connack.user['time'] ?? '') case final time?) nodes.skew = time - platform.now;
      nodes.recordSuccess(next.url);
      _openingTime = _firstOpeningTime;
      return next;
    } on ChatException catch (error) {
      if (error.code != ErrorCode.suspended) nodes.recordFailure(next.url);
      rethrow;
    }
  }

  ChatException _refusal(Outcome connack, Link refused) {
    if (connack.refusesLogin) {
      return unauthenticated(connack.reasonString ?? 'The broker has refused the token; log in again.');
    }
    if (connack.user['code'] == 'suspended') return failure(ErrorCode.suspended, 503, connack.reasonString ?? '');
    final others = Nodes.addressesIn(connack.serverReference);
    if (connack.isMove) nodes.followMove(others.firstOrNull);
    if (connack.isReferral) {
      refused.referral = others;
      if (!_referrers.add(refused.url)) return busy('all nodes are full');
    }
    return connack.toException();
  }

  void _handle(Event event, Link open) {
    switch ((event.path, event.json)) {
      case (['me', 'node'], {'behind': final bool behind}):
        isBehind = behind;
        changes.notify();
      case (['me', 'error'], {'op': 'subscribe', 'code': 'limit', 'topic': final String topic}):
        // A refusal of me/changes loses nothing, because ListSync then follows the list in another way.
        if (!topic.endsWith('/me/changes')) report(_filterError = ChatException(Problem.fromJson(event.json)));
      case (['me', 'error'], {'code': 'token_expiring'}):
        open.run(() async {
          _token = await login.token(open.cancel, refused: _token);
          await callWithRetries(open, Call.authRenew(token: _token), onRefusal: open.close);
        });
    }
  }

  /// A search costs the node a handshake, so the first one waits until a crowd is in.
  Future<void> _refreshAddresses(CancelToken open) async {
    await open.sleep(60.seconds + platform.random(240.seconds));
    while (true) {
      await nodes.search(open).orNull();
      login.http.checkLineage();
      await open.sleep(const Duration(hours: 1));
    }
  }

  Future<void> _leaveIfBehind(Link open) async {
    while (true) {
      await open.cancel.until(changes, () => isBehind);
      // The back-off outlasts a connection, since a load balancer can lead to the same node again.
      if (platform.uptime - _searchedAt > 120.seconds) _failoverBackoff.reset();
      // In an outage of all nodes, the others fail their check a moment later.
      await open.cancel.sleep(2.seconds + _failoverBackoff.nextPause());
      _searchedAt = platform.uptime;
      final url = isBehind ? await nodes.findHealthy(open.cancel).orNull() : null;
      if (url == null || !await _canConnect(url, open.cancel)) continue;
      open.referral = [url];
      throw offline('the node is behind its cluster');
    }
  }

  /// Tries a second connection, since a healthy node may be full.
  Future<bool> _canConnect(String url, CancelToken open) async {
    final trial = Link(url, _namespace, nodes);
    final isAccepted = (await open.race(trial.open(_token)).orNull())?.isSuccess ?? false;
    trial.close();
    if (!isAccepted) nodes.recordFailure(url);
    return isAccepted;
  }
}
