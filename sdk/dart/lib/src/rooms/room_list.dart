import 'dart:math';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../network/list_sync.dart';
import '../storage/saved_list.dart';
import '../storage/store.dart';
import '../support/collections.dart';
import 'entry.dart';
import 'receipts.dart';

/// The user's rooms with their read marks (rules 9 and 21 of docs/build/clients.md).
final class RoomList {
  RoomList(this._connection, this._storage) : _saved = SavedList(_storage, 'list', ListedRoom.fromJson);

  static const _savedParts = 97;

  final rows = <String, ListedRoom>{};

  /// Has the sync token of `me/changes`. With a token, each row is as the broker has sent it.
  String? token;

  final Connection _connection;
  final Storage _storage;
  final SavedList<ListedRoom> _saved;
  final _read = <String, int>{}, _delivered = <String, int>{};
  List<ListedRoom>? _sorted;

  List<ListedRoom> get newestFirst => _sorted ??= [...rows.values]..sort(_compare);

  /// Has the rooms as they will be when the broker has all marks.
  Iterable<ListedRoom> get shown => newestFirst.map((row) {
    final mark = _read[row.room];
    if (mark == null) return row;
    final entriesAfterMark = max((row.last?.seq ?? 0) - mark, 0);
    return entriesAfterMark < (row.unread ?? 0) ? row.copyWith(unread: () => entriesAfterMark) : row;
  });

  Future<void> load(List<String> keys) async {
    _read.addAll(tryRead(mapOf(read<int>), await _storage.load('marks')) ?? {});
    await _saved.open(keys);
    if (await _saved.load() case final saved?) {
      saved.forEach(_put);
      token = field(_saved.header, 'token');
    }
  }

  Future<void> save({required bool withRows}) async {
    await _storage.update('marks', {..._read}..removeWhere((room, seq) => seq <= (rows[room]?.read ?? 0)));
    // A hashCode can change between runs.
    String partOf(ListedRoom row) => '${row.room.codeUnits.fold(0, (hash, unit) => (hash * 31 + unit) % _savedParts)}';
    await _saved.save(withRows ? newestFirst.groupBy(partOf) : {}, {if (withRows) 'token': token});
  }

  void removeExpiredPreviews(int now) => newestFirst
      .where((row) => hasPassed(row.last?.expiresAt, now))
      .map((row) => row.copyWith(last: () => null))
      .forEach(_put);

  /// The mark that this device has set; 0 if there is none.
  int ownMarkOf(String room) => _read[room] ?? 0;

  /// Includes a mark that the broker does not have yet. It is null for a room that is not listed.
  int? readMarkOf(String room) => rows.containsKey(room) ? max(rows[room]?.read ?? 0, ownMarkOf(room)) : null;

  /// Returns whether the mark has moved.
  bool markRead(String room, int seq) {
    if (seq <= (_read[room] ?? 0)) return false;
    _read[room] = seq;
    _sendReadMark(room);
    return true;
  }

  /// Returns the rooms that have changed or gone. The first update of a connection repeats the marks that may be lost.
  Set<String> apply(ListUpdate update, {bool isFirst = false}) {
    final changed = {...update.rows.keys, if (update.isWhole) ...rows.keys};
    final added = changed.where((room) => rows[room] == null).toList();
    changed.where((room) => update.rows[room] == null).forEach(_remove);
    update.rows.values.nonNulls.forEach(_put);
    if (!update.isWhole && (update.total ?? rows.length) != rows.length) {
      token = null; // The next connection gets the whole list.
      throw offline('the saved list of rooms is incomplete');
    }
    token = update.token;
    if (isFirst) _read.removeWhere((room, _) => rows[room] == null);
    (isFirst ? _read.keys : added).forEach(_sendReadMark);
    return changed..forEach(_sendDeliveredMark);
  }

  /// Applies the topics that stand in for `me/changes`.
  void receive(Event event, String room) {
    if (token != null) return;
    final (row, json) = (rows[room], event.json);
    switch ((event.path, json)) {
      case (['me', 'rooms'], {'removed': true}):
        _remove(room);
      case (['me', 'rooms'], _):
        if (tryRead(ListedRoom.fromJson, json) case final next?) _put(next);
        _sendDeliveredMark(room);
      case (['me', 'read'], {'seq': final int seq, 'unread': final int unread}) when row != null:
        if (seq >= (row.read ?? 0)) _put(row.copyWith(read: () => seq, unread: () => unread));
      case (['rooms', _, 'head'], {'n': final int count}) when row != null:
        if (tryRead(LastMessage.fromJson, json) case final head?) {
          _advance(row, head, count, field(json, 'silent') ?? 0);
        }
        _sendDeliveredMark(room);
      case (['rooms', _, 'msg', ...], _) when row != null:
        final entry = tryRead(Entry.fromJson, json);
        if (entry == null || !entry.isWellFormed || !entry.isMessage) return;
        entry.silent == true
            ? _put(row.copyWith(n: max(row.n, entry.n)))
            : _advance(row, _previewOf(entry), entry.n, 0);
    }
  }

  /// Estimates the unread messages. In a small room, the response to the mark corrects them.
  void _advance(ListedRoom row, LastMessage head, int count, int silent) {
    if (head.seq < row.head) return;
    final added = max(0, count - silent - row.n);
    final isUnread = head.from != null && head.from?.user != _connection.user && head.seq > (row.read ?? 0);
    final isDirect = row.kind == 'direct' || row.peer != null;
    // The head of an edit has the seq and the time of that entry.
    final last = added == 0 ? head.copyWith(seq: row.last?.seq, ts: row.last?.ts) : head;
    _put(
      row.copyWith(
        head: head.seq,
        n: max(count, row.n),
        last: () => head.from == null ? null : last,
        unread: () => (row.unread ?? 0) + (isUnread ? added : 0),
        hidden: () => added > 0 && isDirect ? null : row.hidden,
      ),
    );
  }

  void _put(ListedRoom row) {
    rows[row.room] = row;
    _sorted = null;
  }

  void _remove(String room) {
    rows.remove(room);
    _read.remove(room);
    _delivered.remove(room);
    _sorted = null;
  }

  void _sendReadMark(String room) {
    if ((rows[room], _read[room]) case (final row?, final seq?) when seq > (row.read ?? 0)) {
      _connection.link?.notify('rooms/$room/read', {'seq': seq});
    }
  }

  void _sendDeliveredMark(String room) {
    if (rows[room] case ListedRoom(unread: int() && > 0, members: <= mostMembersWithReceipts, :final last?)) {
      if (last.seq <= (_delivered[room] ?? 0)) return;
      _delivered[room] = last.seq;
      _connection.link?.notify('rooms/$room/read', {'delivered': last.seq});
    }
  }
}

int _compare(ListedRoom a, ListedRoom b) {
  final byTime = (b.last?.ts ?? 0).compareTo(a.last?.ts ?? 0);
  return byTime == 0 ? a.room.compareTo(b.room) : byTime;
}

LastMessage _previewOf(Entry entry) => LastMessage(
  seq: entry.seq,
  ts: entry.ts,
  type: entry.type,
  from: entry.from,
  text: field(entry.data, 'text'),
  file: entry.files?.firstOrNull?.type,
  expiresAt: entry.expiresAt,
);
