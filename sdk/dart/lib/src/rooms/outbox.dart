import 'dart:collection';
import 'dart:convert';
import 'dart:math';
import 'dart:typed_data';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../network/upload.dart';
import '../storage/store.dart';
import '../support/async.dart';
import '../support/collections.dart';
import 'attachment.dart';
import 'message.dart';
import 'outbox_uploads.dart';
import 'unsent.dart';
import 'waiting_file.dart';

/// Stores each item before it sends it, and always sends the same bytes (rules 16 to 20 of docs/build/clients.md).
final class Outbox {
  Outbox(this._connection, this._storage, this.onChange);

  /// The broker remembers a cid for this time.
  static const _dedupeWindow = Duration(hours: 72);
  static const _mostFiles = 10;

  /// Max time for which a message waits for an earlier upload.
  static const _overtakeDelay = Duration(seconds: 10);

  /// Gets the room of a changed item, and its entry if the broker has stored that.
  final void Function(String room, Entry? stored) onChange;

  final Connection _connection;
  final Storage _storage;
  final _items = SplayTreeMap<int, Unsent>();
  final _sendingRooms = <String>{};

  /// The rooms of the messages whose files are being copied, by the number that their item will have.
  final _copying = <int, String>{};
  late final _uploads = OutboxUploads(this, _connection, _storage);
  Link? _link;
  int _connectedAt = 0;
  int _lastNumber = 0;

  Iterable<Unsent> get items => _items.values;
  int get waiting => items.where((item) => !item.isRefused).length;

  Iterable<Unsent> of(String room) => items.where((item) => item.entry.room == room);

  /// Also deletes the pieces of files that a kill has left without an item.
  Future<void> load(List<String> keys) async {
    for (final key in keys.where((key) => key.startsWith('outbox.'))) {
      if (tryRead(Unsent.fromJson, await _storage.load(key)) case final item?) _items[item.number] = item;
    }
    _lastNumber = _items.lastKey() ?? 0;
    final used = {for (final file in items.expand((item) => item.files)) ...file.keys};
    await _storage.deleteAll(keys.where((key) => key.startsWith(WaitingFile.keyPrefix) && !used.contains(key)));
  }

  void start(Link link) {
    _link = link;
    _connectedAt = _connection.platform.now;
    _sendingRooms.clear();
    link.onClosing = _startRooms;
    _startRooms();
  }

  void _startRooms() => items.map((item) => item.entry.room).toSet().forEach(startSending);

  Future<void> add(
    String room,
    Draft draft, {
    int? thread,
    int? target,
    int? number,
    List<WaitingFile> files = const [],
  }) async {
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
    final item = Unsent(number ?? ++_lastNumber, payload, entry, files);
    final saving = _storage.save(item.key, item);
    await (_link?.hold(saving) ?? saving);
    _items[item.number] = item;
    startSending(room);
    onChange(room, null);
  }

  /// Takes the message's place in the order before it copies the files, so that later messages wait for it.
  Future<void> addWithFiles(String room, Draft draft, List<Attachment> sources, {int? thread}) async {
    if (draft.files.length + sources.length > _mostFiles) {
      throw failure(ErrorCode.badPayload, 400, 'A message can have $_mostFiles files; send the others in another one.');
    }
    final files = [for (final source in sources) WaitingFile(source.name, source.size, original: source.original)];
    final number = ++_lastNumber;
    _copying[number] = room;
    try {
      for (final (index, file) in files.indexed) {
        await file.copy(sources[index], _storage);
      }
      await add(room, draft, thread: thread, number: number, files: files);
    } catch (_) {
      await _deletePieces(files).catchError(_connection.report);
      rethrow;
    } finally {
      _copying.remove(number);
      startSending(room);
    }
  }

  Future<Uint8List> read(WaitingFile file) =>
      readRange((start, end) => file.openRead(_storage, start, end), 0, file.size);

  Future<void> retry(List<Unsent> chosen) async {
    for (final item in chosen.where((item) => item.isRefused)) {
      // The node deletes a file that has had no message for 24 hours.
      if (item.error?.code case ErrorCode.notFound || ErrorCode.tooOld) {
        for (final file in item.files) {
          file.forgetUpload();
          item.needsUpload = true;
        }
      }
      item.entry = item.entry.copyWith(ts: _connection.platform.now);
      await setError(item, null);
      startSending(item.entry.room);
    }
  }

  /// Removes the items, unless one of them is on its way to the broker.
  Future<bool> discard(List<Unsent> chosen) async {
    if (chosen.isEmpty || chosen.any((item) => item.isInFlight)) return false;
    chosen.forEach(_uploads.abort);
    await Future.wait(chosen.map(_remove));
    startSending(chosen.first.entry.room);
    return true;
  }

  bool contains(Unsent item) => _items.containsKey(item.number);

  Future<void> save(Unsent item) async {
    if (contains(item)) await _storage.save(item.key, item);
  }

  Future<void> setError(Unsent item, ChatException? error) {
    item.error = error;
    onChange(item.entry.room, null);
    return save(item);
  }

  /// Throws if the broker may have forgotten the item's cid.
  void checkAge(Unsent item) {
    if (_connection.platform.now - item.entry.ts > _dedupeWindow.inMilliseconds) {
      throw failure(ErrorCode.tooOld, 400, 'The message has waited for 72 hours; check whether it has arrived.');
    }
  }

  void startSending(String room) {
    final link = _link;
    if (link == null) return;
    _uploads.start(room, link);
    if (!_sendingRooms.add(room)) return;
    link.run(() async {
      for (var item = _next(room, link); item != null; item = _next(room, link)) {
        if (await link.hold(_send(item, link)) case final pause?) await link.cancel.sleep(pause);
        link.cancel.throwIfCancelled();
      }
      _sendingRooms.remove(room);
    });
  }

  /// Returns the item to publish now. An upload is overtaken at once by a change of a stored message, and by a message
  /// without files after [_overtakeDelay] or at the end of a pause. Time without a connection does not count.
  Unsent? _next(String room, Link link) {
    final waiting = of(room).where((item) => !item.isRefused);
    final first = waiting.firstOrNull;
    if (first == null) return null;
    final followsCopy = _copying.entries.any((copy) => copy.value == room && copy.key < first.number);
    if (!first.needsUpload && !followsCopy) return first;
    final change = waiting.where((item) => item.entry.target != null).firstOrNull;
    final text = waiting.where((item) => item.files.isEmpty).firstOrNull;
    if (change != null || text == null) return change;
    final waited = _connection.platform.now - [first.entry.ts, text.entry.ts, _connectedAt].reduce(max);
    if (waited.milliseconds >= _overtakeDelay || link.isClosing) return text;
    link.run(() async {
      await link.cancel.sleep(_overtakeDelay - waited.milliseconds);
      startSending(room);
    });
    return null;
  }

  Future<void> _remove(Unsent item, [Entry? stored]) async {
    _items.remove(item.number);
    onChange(item.entry.room, stored);
    await _storage.delete(item.key);
    await _deletePieces(item.files);
  }

  Future<void> _deletePieces(List<WaitingFile> files) => _storage.deleteAll(files.expand((file) => file.keys));

  /// Returns the time for which the room must wait after a temporary refusal.
  Future<Duration?> _send(Unsent item, Link link) async {
    try {
      final seq = await _publish(item, link);
      await _remove(item, item.entry.copyWith(seq: seq, ts: _connection.nodes.now, files: () => item.allFiles));
      return null;
    } on ChatException catch (error) {
      final needsNewConnection = link.isClosed || error.problem.status == 401 || error.code == ErrorCode.moved;
      if (needsNewConnection) rethrow;
      await setError(item, error);
      return error.isTemporary ? error.retryDelay : null;
    }
  }

  Future<int> _publish(Unsent item, Link link) {
    final Entry(:room, :type, :cid) = item.entry;
    checkAge(item);
    item.isInFlight = true;
    return link.publish('rooms/$room/send/$type', item.payload, cid!).whenComplete(() => item.isInFlight = false);
  }
}
