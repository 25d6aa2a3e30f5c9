import 'dart:math';

import '../api/generated.dart';
import '../network/calls.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../storage/store.dart';
import 'entry.dart';
import 'room_list.dart';

/// A key without a thread stands for each thread of the room that mentions the user.
typedef _Key = (String room, int? thread);

/// Keeps the user's read marks in threads until the broker has them.
final class ThreadMarks {
  ThreadMarks(this._connection, this._storage, this._list);

  /// The broker counts no older mentions.
  static const _countedMentions = 100;

  final Connection _connection;
  final Storage _storage;
  final RoomList _list;
  final _unsent = <_Key, int>{}, _highest = <_Key, int>{};
  Link? _sendingOn;

  Future<void> load() async {
    if (await _storage.load('threads') case final List<Object?> saved) {
      for (final each in saved) {
        if (each case [final String room, final int? thread, final int seq]) mark(room, thread, seq);
      }
    }
  }

  Future<void> save() => _storage.update('threads', [
    for (final MapEntry(key: (room, thread), :value) in _unsent.entries) [room, thread, value],
  ]);

  /// Returns whether the mark has moved.
  bool mark(String room, int? thread, int seq) {
    if (seq <= (_highest[(room, thread)] ?? 0)) return false;
    _highest[(room, thread)] = _unsent[(room, thread)] = seq;
    send();
    return true;
  }

  /// Ends the mentions in threads, which the mark of the room leaves. It returns whether a mark has moved.
  bool markMentions(String room, int seq, Iterable<Entry> loaded) {
    _markThreads(loaded.where((entry) => entry.revision > (_list.rows[room]?.read ?? 0)), seq);
    return mark(room, null, seq);
  }

  /// Returns a row as it will be when the broker has the marks.
  ListedRoom withoutReadMentions(ListedRoom row) =>
      row.mentions != null && (_highest[(row.room, null)] ?? 0) >= row.head ? row.copyWith(mentions: () => null) : row;

  void send() {
    final link = _connection.link;
    if (link == null || link == _sendingOn || _unsent.isEmpty) return;
    _sendingOn = link;
    link.run(() async {
      while (_unsent.entries.any(_isDue)) {
        final MapEntry(:key, value: seq) = _unsent.entries.firstWhere(_isDue);
        await _send(link, key, seq);
        if (_unsent[key] == seq) _unsent.remove(key);
      }
      _sendingOn = null;
    });
  }

  void _markThreads(Iterable<Entry> mentions, int seq) {
    for (final entry in mentions) {
      if (entry.thread != null && entry.seq <= seq) mark(entry.room, entry.thread, min(entry.revision, seq));
    }
  }

  /// The search for mentions waits for the mark of the room, since that mark ends most of them.
  bool _isDue(MapEntry<_Key, int> mark) {
    final (room, thread) = mark.key;
    final row = _list.rows[room];
    return thread != null || row == null || mark.value <= (row.read ?? 0);
  }

  Future<void> _send(Link link, _Key key, int seq) async {
    final (room, thread) = key;
    if (_connection.isGuest) return;
    if (thread != null) {
      await _connection.callWithRetries(link, Call.threadsRead(room: room, thread: thread, seq: seq));
    } else if ((_list.rows[room]?.mentions ?? 0) > 0) {
      final search = Call.history(room: room, mention: _connection.user, before: seq + 1, limit: _countedMentions);
      _markThreads((await _connection.callWithRetries(link, search))?.messages ?? [], seq);
    }
  }
}
