import 'dart:async';
import 'dart:collection';
import 'dart:convert';
import 'dart:math';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../platform/mqtt.dart';
import '../platform/platform.dart';
import '../support/async.dart';
import '../support/collections.dart';
import 'nodes.dart';
import 'pulse.dart';

/// A received PUBLISH. Its path has the levels of the topic after the namespace.
typedef Event = ({List<String> path, Object? json, bool isEmpty});

/// The response to a message is its seq, and that to a call is its reply.
typedef _Request = ({String topic, String payload, String? cid, Completer<Object?> response});

extension TemporaryError on Outcome {
  ChatException toException() {
    final text = reasonString ?? 'its reason code is 0x${reason.toRadixString(16).toUpperCase()}';
    return isBusy ? busy(text) : offline(text);
  }
}

/// One MQTT connection with a clean session, and the work that ends with it.
final class Link {
  Link(this.url, this._namespace, this._nodes);

  static const _mostInFlight = 1000;
  static const _longestHeader = 10;
  static const _longestIdleJitterMs = 15000;

  final String url;
  final cancel = CancelToken();
  late final pulse = Pulse(_nodes, cancel);
  void Function(Event)? onEvent;

  /// Has the addresses at which the chat should continue.
  List<String> referral = [];
  Outcome connack = Outcome();

  /// The node's `reconnect_jitter` if the node or the network closed the link while no answer was due; otherwise 0.
  Duration idleJitter = Duration.zero;

  final String _namespace;
  final Nodes _nodes;
  final _opened = Completer<Outcome>();
  final _closed = Completer<Object?>();
  final _filters = <String>{};
  final _queued = Queue<_Request>();
  final _inFlight = <int, _Request>{};
  final _replies = <int, Completer<Object?>>{};
  Socket? _socket;
  Timer? _keepAlive;
  int _lastPacketId = 0, _lastCallId = 0, _holds = 0;
  bool _closesWhenIdle = false;

  /// Whether a pause has found the link idle, and waits only for the work that [onClosing] has started.
  bool isClosing = false;
  void Function()? onClosing;

  bool get isClosed => cancel.isCancelled;

  /// Completes with the reason for the end, or with null after a planned one.
  Future<Object?> get closed => _closed.future;

  set closesWhenIdle(bool closes) {
    _closesWhenIdle = closes;
    isClosing = false;
    _closeIfIdle();
  }

  /// Returns a refusal too, although the node closes the connection right after it.
  Future<Outcome> open(String token) {
    run(() async {
      await pulse.watch(() => _send(Ping()));
      throw offline('the connection is silent');
    });
    run(() async {
      final socket = _socket = await _nodes.platform.connect(url, cancel);
      if (isClosed) return socket.close(flush: false);
      socket.packets.listen(_receive, onError: (Object error) => _lose(offline(error)), onDone: () => _lose(_ended));
      _send(Connect(randomId(), token));
    });
    return _opened.future;
  }

  void close([Object? reason]) {
    if (isClosed) return;
    final isPlanned = reason == null && _opened.isCompleted && connack.isSuccess;
    if (isPlanned) _send(Disconnect(Outcome()));
    final error = reason is ChatException && reason.isTemporary ? reason : _ended;
    _keepAlive?.cancel();
    _opened.reject(error);
    cancel.cancel(error);
    _closed.complete(_socket?.close(flush: isPlanned).then((_) => reason) ?? reason);
  }

  void _lose(ChatException reason) {
    final ms = int.tryParse(connack.user['reconnect_jitter'] ?? '', radix: 10) ?? 0;
    if (!isClosed && pulse.isIdle) idleJitter = ms.clamp(0, _longestIdleJitterMs).milliseconds;
    close(reason);
  }

  /// Starts work whose failure closes the connection, so that the next one starts afresh.
  void run(Future<void> Function() work) {
    if (!isClosed) work().then((_) {}, onError: (Object error) => close(error));
  }

  /// Makes a pause wait for [work].
  Future<T> hold<T>(Future<T> work) {
    _holds++;
    return work.whenComplete(() {
      _holds--;
      _closeIfIdle();
    });
  }

  /// Decides in a later event, so that the work after a response can take its hold first.
  void _closeIfIdle() {
    if (_closesWhenIdle) Timer.run(() => _closesWhenIdle && _holds == 0 ? _finish() : null);
  }

  void _finish() {
    if (isClosing) return close();
    isClosing = true;
    onClosing?.call();
    _closeIfIdle();
  }

  void subscribe(String filter, {String? since}) {
    final prefix = since == null ? '' : '\$since/$since/';
    if (_filters.add(filter)) _send(Subscribe(_nextPacketId(), '$prefix$_namespace/$filter', isOn: true));
  }

  void unsubscribe(String filter) {
    if (_filters.remove(filter)) _send(Subscribe(_nextPacketId(), '$_namespace/$filter', isOn: false));
  }

  /// Publishes at QoS 0.
  void notify(String topic, Object json) => _send(Publish('$_namespace/$topic', jsonEncode(json)));

  /// Publishes an entry at QoS 1, and returns its seq.
  Future<int> publish(String topic, String payload, String cid) async =>
      await _exchange((topic: '$_namespace/$topic', payload: payload, cid: cid, response: Completer())) as int? ?? 0;

  Future<T> call<T>(Call<T> call) async => call.readResult(await callForJson(call));

  Future<Object?> callForJson(Call<Object?> request) async {
    final id = ++_lastCallId;
    final payload = jsonEncode({'id': id, 'params': request.params});
    final reply = _replies[id] = Completer();
    // Until a later call has its reply, the missing one may be on a slow way.
    Future<void> giveUp() => call(Call.whoami()).then((_) => reply.reject(offline('the call has no reply')));
    final overdue = Timer(responseTime + pulse.sendingTime, () => run(giveUp));
    try {
      final json = await _exchange((
        topic: '$_namespace/me/rpc/${request.name}',
        payload: payload,
        cid: null,
        response: reply,
      ));
      if (json case {'error': final JsonObject problem}) throw ChatException(Problem.fromJson(problem));
      return field(json, 'result');
    } finally {
      overdue.cancel();
      _replies.remove(id);
    }
  }

  Future<Object?> _exchange(_Request request) {
    final size = utf8.encode(request.topic + request.payload).length;
    if (size + _longestHeader > connack.maximumPacketSize) {
      throw failure(ErrorCode.tooLarge, 413, 'This is too large for one packet; upload it as a file.');
    }
    _queued.add(request);
    _sendQueued();
    return hold(pulse.expect(cancel.race(request.response.future), size));
  }

  void _sendQueued() {
    while (_queued.isNotEmpty && _inFlight.length < min(connack.receiveMaximum, _mostInFlight)) {
      final id = _nextPacketId();
      final request = _inFlight[id] = _queued.removeFirst();
      _send(Publish(request.topic, request.payload, id: id));
    }
  }

  int _nextPacketId() {
    do {
      _lastPacketId = _lastPacketId % 0xFFFF + 1;
    } while (_inFlight.containsKey(_lastPacketId));
    return _lastPacketId;
  }

  void _send(ClientPacket packet) {
    if (isClosed) return;
    _socket?.send(packet);
    // The node also needs packets from a client that only receives.
    _keepAlive?.cancel();
    if (connack.keepAliveSeconds > 0) _keepAlive = Timer(connack.keepAliveSeconds.seconds ~/ 3, () => _send(Ping()));
  }

  void _receive(List<ServerPacket> packets) {
    pulse.recordBytes();
    try {
      packets.takeWhile((_) => !isClosed).forEach(_handlePacket);
    } catch (error) {
      close(error);
    }
  }

  void _handlePacket(ServerPacket packet) {
    switch (packet) {
      case Connack(:final outcome):
        _opened.resolve(connack = outcome);
      case Publish(:final id, :final topic, :final payload):
        if (id != null) _send(Puback(id, Outcome()));
        _handleEvent((path: topic.split('/').sublist(1), json: tryDecode(payload), isEmpty: payload.isEmpty));
      case Puback(:final id, :final outcome):
        final request = _inFlight.remove(id);
        if (!outcome.isSuccess) request?.response.reject(outcome.toException());
        if (request?.cid != null) request?.response.resolve(int.tryParse(outcome.user['seq'] ?? ''));
        _sendQueued();
      case Disconnect(:final outcome):
        if (outcome.isReferral) referral = Nodes.addressesIn(outcome.serverReference);
        _lose(outcome.toException());
    }
  }

  void _handleEvent(Event event) {
    final json = event.json;
    switch (event.path) {
      case ['me', 'reply']:
        _replies[field<int>(json, 'id')]?.resolve(json);
      case ['me', 'ack']:
        _requestOf(json)?.response.resolve(field<int>(json, 'seq'));
      case ['me', 'error'] when _requestOf(json) != null:
        _requestOf(json)?.response.reject(ChatException(Problem.fromJson(json)));
      default:
        onEvent?.call(event);
    }
  }

  /// Finds the request that an event explains. Such an event comes before the PUBACK.
  _Request? _requestOf(Object? event) => switch (event) {
    {'cid': final String cid} => _inFlight.values.where((request) => request.cid == cid).firstOrNull,
    {'mid': final int id, 'topic': final String topic} when _inFlight[id]?.topic == topic => _inFlight[id],
    _ => null,
  };
}

final _ended = offline('the connection has ended');
