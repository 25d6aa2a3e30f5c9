import 'dart:math';

import '../api/generated.dart';
import '../api/json.dart';
import '../network/calls.dart';
import '../network/connection.dart';
import '../network/link.dart';
import 'entry.dart';
import 'feed_list.dart';
import 'message.dart';
import 'message_list.dart';
import 'room_list.dart';
import 'timeline.dart';

/// The place at which a feed opens.
final class FeedStart {
  /// Opens at the message with this [seq], such as a search hit.
  const FeedStart.message(int this.seq) : _isUnread = false;
  const FeedStart._(this._isUnread) : seq = null;

  static const newest = FeedStart._(false);

  /// Opens at the newest messages if none is unread.
  static const firstUnread = FeedStart._(true);

  final int? seq;
  final bool _isUnread;
}

/// Loads the window of a feed, and moves it in both directions.
final class FeedTimeline extends Timeline {
  FeedTimeline(this._start, this._room, this._rooms, Connection connection, void Function(String room) onChange)
    : _read = _rooms.readMarkOf(_room.room),
      _ownMark = _rooms.ownMarkOf(_room.room),
      super(_room.room, FeedList(), connection, onChange);

  /// Number of entries before the start that the first page includes.
  static const _context = 20;

  int? firstUnread;

  /// The room's own timeline, whose messages stand in until the first page arrives.
  final Timeline _room;
  final RoomList _rooms;
  FeedStart _start;

  /// The read mark at opening; null if the user is no member.
  int? _read;

  /// This device's part of [_read].
  final int _ownMark;

  /// The room's head at the first page; null before that.
  int? _openedAt;
  bool _showsRoom = false;

  @override
  FeedList get list => super.list as FeedList;

  /// The seq that the first page must include; null for the newest page.
  int? get _target {
    final (read, last) = (_read, _rooms.rows[room]?.last?.seq ?? 0);
    return _start._isUnread && read != null && last > read ? read + 1 : _start.seq;
  }

  @override
  List<Message> messages(Iterable<Message> unsent) {
    if (_openedAt != null) {
      _findFirstUnread(list);
      return super.messages(unsent);
    }
    _showsRoom |= connection.link == null || refusal != null || _target == null;
    if (!_showsRoom) return const [];
    _findFirstUnread(_room.list);
    return [..._room.messages(unsent).where((message) => _isInTimeline(message.entry))];
  }

  Future<void> loadNewer() async {
    if (list.newer == null) return;
    final link = await connection.online();
    await holdingEntries(() async {
      while (list.newer != null) {
        final page = await connection.callOnce(link, _history(after: list.newer));
        list.addNewerPage(page);
        if (page.messages.isNotEmpty) return;
      }
    });
  }

  Future<void> jumpToNewest() async {
    _start = FeedStart.newest;
    if (list.newer == null && (_openedAt != null || connection.link == null)) return;
    final link = await connection.online();
    await holdingEntries(() async {
      if (list.newer != null) list.replace(await connection.callOnce(link, _history()));
    });
  }

  /// Loads the page at the start, or later the same window again.
  @override
  Future<void> loadPage(Link link, int size) async {
    needsPage = true;
    if (_openedAt == null) _refreshReadMark();
    final target = _openedAt == null ? _target : null;
    final from = target != null ? target - _context : (list.newer == null ? null : list.older ?? 1);
    final after = from == null ? null : max(from - 1, 0);
    final call = _history(after: after, limit: max(list.rows.length, Timeline.pageSize));
    final page = await connection.callWithRetries(link, call, onRefusal: (error) => refusal = error);
    list.replace(page ?? const Page(), after: after);
    if (page == null) return;
    refusal = null;
    if (target != null) await _reach(link, target);
    _openedAt ??= page.head;
  }

  /// A saved list lacks what the user has read on other devices. Marks that the open feed has set do not count.
  void _refreshReadMark() {
    final read = _rooms.readMarkOf(room);
    if (read == _read || (_read != null && _rooms.ownMarkOf(room) != _ownMark)) return;
    _read = read;
    firstUnread = null;
  }

  /// Continues a first page that large messages or events have filled before the start.
  Future<void> _reach(Link link, int target) async {
    while (list.newer != null && list.rows.length + Timeline.pageSize <= FeedList.windowSize) {
      _findFirstUnread(list);
      if (list.newer! >= (_start._isUnread ? firstUnread ?? double.infinity : target)) return;
      final page = await connection.callWithRetries(link, _history(after: list.newer));
      if (page == null) return;
      list.addNewerPage(page);
    }
  }

  /// Finds it only once [source] reaches back to the read mark.
  void _findFirstUnread(MessageList source) {
    final (read, oldest) = (_read, source.older ?? source.rows.firstKey());
    if (read == null || oldest == null || (source.hasOlder && oldest > read + 1)) return;
    bool isUnread(Entry entry) =>
        entry.isMessage && entry.from.user != connection.user && entry.deleted != true && entry.silent != true;
    final candidates = source.entries.where((entry) => entry.seq > read && entry.seq <= (_openedAt ?? entry.seq));
    firstUnread ??= candidates.where(isUnread).where(_isInTimeline).firstOrNull?.seq;
  }

  bool _isInTimeline(Entry entry) =>
      entry.thread == null || field(entry.meta, 'in_room') == true || list.rows.containsKey(entry.seq);

  Call<Page> _history({int? after, int limit = Timeline.pageSize}) =>
      Call.history(room: room, view: list.view, after: after, limit: limit);
}
