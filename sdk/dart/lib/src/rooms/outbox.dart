import 'dart:collection';
import 'dart:convert';
import 'dart:math';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../storage/store.dart';
import '../support/collections.dart';
import 'message.dart';

/// A message, or a change of one, that the broker has not acknowledged.
final class Unsent {
  Unsent(this._number, this._payload, this.entry);

  factory Unsent.fromJson(Object? json) =>
      Unsent(read(field(json, 'number')), read(field(json, 'payload')), Entry.fromJson(field(json, 'entry')))
        ..error = optional((problem) => ChatException(Problem.fromJson(problem)), field(json, 'problem'));

  final int _number;
  final String _payload;
  Entry entry;
  ChatException? error;
  bool _isInFlight = false;

  bool get isRefused => error?.isTemporary == false;
  Message get message =>
      Message('cid ${entry.cid}', entry, delivery: isRefused ? Delivery.refused : Delivery.waiting, error: error);
  String get _key => 'outbox.$_number';

  JsonObject toJson() => {'number': _number, 'payload': _payload, 'entry': entry, 'problem': ?error?.problem};
}

/// Stores each item before it sends it, and always sends the same bytes (rules 16 to 20 of docs/build/clients.md).
final class Outbox {
  Outbox(this._connection, this._storage, this._onChange);

  /// The broker remembers a cid for this time.
  static const _dedupeWindow = Duration(hours: 72);

  final Connection _connection;
  final Storage _storage;

  /// Gets the room of a changed item, and its entry if the broker has stored that.
  final void Function(String room, Entry? stored) _onChange;
  final _items = SplayTreeMap<int, Unsent>();
  final _sendingRooms = <String>{};
  Link? _link;
  int _lastNumber = 0;

  int get waiting => _items.values.where((item) => !item.isRefused).length;

  Iterable<Unsent> of(String room) => _items.values.where((item) => item.entry.room == room);

  Future<void> load(List<String> keys) async {
    for (final key in keys.where((key) => key.startsWith('outbox.'))) {
      if (tryRead(Unsent.fromJson, await _storage.load(key)) case final item?) _items[item._number] = item;
    }
    _lastNumber = _items.lastKey() ?? 0;
  }

  void start(Link link) {
    _link = link;
    _sendingRooms.clear();
    _items.values.map((item) => item.entry.room).toSet().forEach(_startSending);
  }

  Future<void> add(String room, Draft draft, {int? thread, int? target}) async {
    final payload = jsonEncode({
      'cid': randomId(),
      'data': draft.data ?? {'text': ?draft.text},
      'target': ?target,
      'reply_to': ?draft.replyTo,
      'thread': ?thread,
      'mentions': ?draft.mentions,
      'meta': ?draft.meta,
      if (draft.timeToLive case final time?) 'ttl': max(time.inSeconds, 1),
      if (draft.files.isNotEmpty) 'files': [for (final file in draft.files) file.id],
      if (draft.isSilent) 'silent': true,
    });
    final entry = Entry.fromJson(jsonDecode(payload)).copyWith(
      room: room,
      type: checkName(draft.type),
      from: Sender(user: _connection.user),
      ts: _connection.platform.now,
      files: () => [for (final file in draft.files) EntryFilesItem.fromJson(file.toJson())],
    );
    final item = Unsent(++_lastNumber, payload, entry);
    final saving = _storage.save(item._key, item);
    await (_link?.hold(saving) ?? saving);
    _items[item._number] = item;
    _startSending(room);
    _onChange(room, null);
  }

  Future<void> retry(List<Unsent> chosen) async {
    for (final item in chosen.where((item) => item.isRefused)) {
      item.entry = item.entry.copyWith(ts: _connection.platform.now);
      await _setError(item, null);
      _startSending(item.entry.room);
    }
  }

  /// Removes the items, unless one of them is on its way to the broker.
  Future<bool> discard(List<Unsent> chosen) async {
    if (chosen.isEmpty || chosen.any((item) => item._isInFlight)) return false;
    await Future.wait(chosen.map(_remove));
    return true;
  }

  Future<void> _setError(Unsent item, ChatException? error) async {
    item.error = error;
    _onChange(item.entry.room, null);
    if (_items.containsKey(item._number)) await _storage.save(item._key, item);
  }

  Future<void> _remove(Unsent item, [Entry? stored]) {
    _items.remove(item._number);
    _onChange(item.entry.room, stored);
    return _storage.delete(item._key);
  }

  void _startSending(String room) {
    final link = _link;
    if (link == null || !_sendingRooms.add(room)) return;
    Unsent? next() => of(room).where((item) => !item.isRefused).firstOrNull;
    link.run(() async {
      for (var item = next(); item != null; item = next()) {
        if (await link.hold(_send(item, link)) case final pause?) await link.cancel.sleep(pause);
        link.cancel.throwIfCancelled();
      }
      _sendingRooms.remove(room);
    });
  }

  /// Returns the time for which the room must wait after a temporary refusal.
  Future<Duration?> _send(Unsent item, Link link) async {
    try {
      final seq = await _publish(item, link);
      await _remove(item, item.entry.copyWith(seq: seq, ts: _connection.nodes.now));
      return null;
    } on ChatException catch (error) {
      final needsNewConnection = link.isClosed || error.problem.status == 401 || error.code == ErrorCode.moved;
      if (needsNewConnection) rethrow;
      await _setError(item, error);
      return error.isTemporary ? error.retryDelay : null;
    }
  }

  Future<int> _publish(Unsent item, Link link) {
    final Entry(:room, :type, :ts, :cid) = item.entry;
    if (_connection.platform.now - ts > _dedupeWindow.inMilliseconds) {
      throw failure(ErrorCode.tooOld, 400, 'The message has waited for 72 hours; check whether it has arrived.');
    }
    item._isInFlight = true;
    return link.publish('rooms/$room/send/$type', item._payload, cid!).whenComplete(() => item._isInFlight = false);
  }
}
