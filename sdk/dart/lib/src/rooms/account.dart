import 'dart:async';
import 'dart:math';

import '../api/generated.dart';
import '../api/json.dart';
import '../network/connection.dart';
import '../network/known_clusters.dart';
import '../network/link.dart';
import '../network/list_sync.dart';
import '../network/push_tokens.dart';
import '../storage/store.dart';
import '../support/async.dart';
import '../support/collections.dart';
import '../support/value_stream.dart';
import 'entry.dart';
import 'feed_timeline.dart';
import 'message_list.dart';
import 'outbox.dart';
import 'presence.dart';
import 'preview_cache.dart';
import 'previews.dart';
import 'room_list.dart';
import 'room_row.dart';
import 'room_state.dart';
import 'saved_messages.dart';
import 'thread_marks.dart';
import 'timeline.dart';

/// The rooms, the outbox and the saved messages of the user who is logged in.
final class Account implements ConnectionListener {
  Account(this.connection, this._storage, this._clusters, {required this.savesMessages});

  static const _savedRooms = 200, _savedMessages = 200, _savedBytes = 500000;
  static const _prefetchedRooms = 20, _leastPrefetched = 5;
  static const _reloadDelay = Duration(milliseconds: 300);
  static const _mostReloadJitter = 10000; // ms

  final Connection connection;
  final bool savesMessages;
  late final list = RoomList(connection, _storage);
  late final threadMarks = ThreadMarks(connection, _storage, list);
  late final outbox = Outbox(connection, _storage, _onOutboxChange);
  late final presence = PresenceWatcher(connection);
  late final pushTokens = PushTokens(connection);
  late final previews = Previews(connection, savesMessages ? _previewCache : null, onChange);
  List<ListedRoom> rooms = const [];

  final Storage _storage;
  final KnownClusters _clusters;
  late final _saved = SavedMessages(_storage);
  late final _previewCache = PreviewCache(_storage);
  final _saving = Lock();

  /// Has the timelines of open rooms, and those of other rooms until they are saved.
  final _timelines = <String, Timeline>{};
  final _opened = <String, RoomState>{};
  final _unsaved = <String>{}, _unshown = <String>{};

  /// Has the events that wait for the list of rooms.
  final _held = <(Event, ListUpdate?)>[];
  ListSync? _listSync;
  Timer? _saveTimer, _expiryTimer;
  List<RoomRow> _roomRows = const [];
  bool _areRowsOutdated = true;

  /// The nodes' time at the last [show].
  int _shownAt = 0;

  int get badge => badgeOf(rooms, _now);

  /// Is sorted only for an app that reads it.
  List<RoomRow> get roomRows {
    if (_areRowsOutdated) {
      final unsent = outbox.items.map((item) => item.message);
      final rows = roomRowsOf(rooms, unsent, me: connection.user, skew: connection.nodes.skew);
      if (!listEquals(rows, _roomRows)) _roomRows = rows;
      _areRowsOutdated = false;
    }
    return _roomRows;
  }

  bool get _hasEnded => connection.cancel.isCancelled;
  int get _now => connection.nodes.now;
  Iterable<Entry> get _openEntries =>
      _opened.values.expand((state) => state.timelines).expand((timeline) => timeline.list.entries);

  Future<void> load() async {
    final keys = await _storage.keys();
    await list.load(keys);
    await threadMarks.load();
    await outbox.load(keys);
    await _saved.open(keys);
    await _previewCache.load(keys);
    removeExpired();
  }

  void end() {
    connection.end();
    presence.end();
    _saveTimer?.cancel();
    _expiryTimer?.cancel();
    for (final state in _opened.values) {
      state.end();
    }
    _opened.clear();
    _timelines.clear();
  }

  Future<RoomState> open(String id, Notifier screen) async {
    final state = _opened[id] ??= RoomState(_timelineOf(id), connection, list, _showSoon);
    if (state.screens.isEmpty) _update(id, withPage: true);
    state.screens.add(screen);
    connection.hurry();
    try {
      await connection.cancel.race(state.timelines.first.restore());
    } catch (_) {
      close(state, screen);
      rethrow;
    }
    show(id);
    return state;
  }

  Timeline openThread(RoomState state, int root, Notifier screen) {
    final known = state.timelines.first.list.rows.values.where(
      (row) => row.entry.seq == root || row.entry.thread == root,
    );
    return _addTimeline(state, Timeline(state.id, MessageList(root)..insert(known), connection, onChange), screen);
  }

  FeedTimeline openFeed(RoomState state, FeedStart start, Notifier screen) =>
      _addTimeline(state, FeedTimeline(start, state.timelines.first, list, connection, onChange), screen);

  T _addTimeline<T extends Timeline>(RoomState state, T timeline, Notifier screen) {
    state
      ..timelines.add(timeline..update())
      ..screens.add(screen);
    show(state.id);
    return timeline;
  }

  void close(RoomState state, Notifier screen) {
    screen.close();
    if (!state.screens.remove(screen) || state.screens.isNotEmpty) return;
    _opened.remove(state.id);
    state.reloadTimer?.cancel();
    connection.link?.unsubscribe(state.filter);
    onChange(state.id);
  }

  Timeline _timelineOf(String room) =>
      _timelines[room] ??= Timeline(room, MessageList(null), connection, onChange, _saved);

  void _update(String room, {bool withPage = false}) =>
      _opened[room]?.update(withPage: withPage, memberCount: list.rows[room]?.members ?? 0);

  void _onOutboxChange(String room, Entry? stored) {
    if (stored != null) _opened[room]?.timelines.forEach((each) => each.list.acknowledge(stored, connection.user));
    onChange(room);
  }

  void onChange(String room) {
    _unsaved.add(room);
    _showSoon(room);
    saveSoon();
  }

  /// Shows all events of a burst at once.
  void _showSoon(String room) {
    if (_unshown.isEmpty) Timer.run(show);
    _unshown.add(room);
  }

  void show([String? room]) {
    if (_hasEnded) return;
    _shownAt = _now;
    for (final state in {..._unshown, ?room}.map((id) => _opened[id]).nonNulls) {
      state.timelines.forEach(_prune);
      state.show(outbox.of(state.id).map((item) => item.message));
    }
    _unshown.clear();
    list.removeExpiredPreviews(_now);
    final shown = List<ListedRoom>.unmodifiable(list.shown.map(threadMarks.withoutReadMentions));
    if (!listEquals(shown, rooms)) rooms = shown;
    _areRowsOutdated = true;
    connection.changes.notify();
    _scheduleExpiry();
  }

  /// A timer can stand still while the device sleeps, so a resume calls this too.
  void removeExpired() {
    _opened.keys.forEach(onChange);
    show();
    saveSoon();
  }

  void _prune(Timeline timeline) =>
      timeline.list.prune(now: _now, visibleFrom: list.rows[timeline.room]?.visibleFrom ?? 0);

  void _scheduleExpiry() {
    const longestTimer = Duration(days: 1); // A browser fires a timer of more than 24 days at once.
    final mutes = _opened.values
        .map((state) => state.details.muteExpiry)
        .followedBy(rooms.map((row) => row.notifyUntil));
    final next = [
      mutes.where((time) => !hasPassed(time, _shownAt)).least,
      _openEntries.map((entry) => entry.expiresAt).least,
      rooms.map((row) => row.last?.expiresAt).least,
      if (_saved.firstExpiry case final time? when time > _now) time,
    ].least;
    _expiryTimer?.cancel();
    if (next != null && !_hasEnded) {
      _expiryTimer = Timer(min(next - _now, longestTimer.inMilliseconds).milliseconds, removeExpired);
    }
  }

  void saveSoon() {
    if (!_hasEnded && _saveTimer?.isActive != true) _saveTimer = Timer(1.seconds, save);
  }

  Future<void> save() => _saving.run(() async {
    _saveTimer?.cancel();
    final expired = _saved.expiredRooms(_now);
    final changed = {..._unsaved.where(_timelines.containsKey), ...expired};
    _unsaved.clear();
    try {
      await _save(changed);
    } catch (error) {
      _unsaved.addAll(changed);
      connection.report(error);
    }
    for (final Timeline(:room, :isUpdating) in [..._timelines.values]) {
      if (isUpdating || _opened.containsKey(room) || _unsaved.contains(room)) continue;
      _timelines.remove(room);
      _saved.unload(room);
    }
  });

  Future<void> _save(Set<String> changed) async {
    final kept = {for (final row in list.newestFirst.take(savesMessages ? _savedRooms : 0)) row.room};
    await _saved.retain(kept);
    await _storage.update('user', connection.user);
    if (!connection.login.http.isOutdated) await _clusters.save();
    await list.save(withRows: savesMessages);
    await threadMarks.save();
    final savedFiles = <FileRef>{};
    for (final timeline in changed.intersection(kept).map(_timelineOf)) {
      await timeline.restore();
      _prune(timeline);
      final rows = timeline.list.newest(count: _savedMessages, bytes: _savedBytes);
      await _saved.save(timeline.room, rows, timeline.needsPage ? 0 : timeline.list.seen, timeline.receipts);
      savedFiles.addAll(rows.expand((row) => _filesOf(row.entry)));
    }
    final shownFiles = _openEntries.expand(_filesOf).toSet();
    await _previewCache.save(saved: savedFiles, unchanged: kept.difference(changed), shown: shownFiles);
    _scheduleExpiry();
  }

  Iterable<FileRef> _filesOf(Entry entry) => (entry.files ?? const []).map((file) => (entry.room, file.id));

  @override
  bool get hasUnsent => outbox.waiting > 0;

  @override
  ListSync onOpen(Link link) {
    ['me/#', for (final state in _opened.values) state.filter].forEach(link.subscribe);
    final listSync = _listSync = ListSync(link, list.token, isGuest: connection.isGuest);
    outbox.start(link);
    return listSync;
  }

  @override
  void onOnline(Link link, ListUpdate first) {
    final before = {...list.rows};
    list.apply(first, isFirst: true);
    threadMarks.send();
    pushTokens.send();
    presence.subscribe(link);
    _opened.keys.forEach(_update);
    for (final ListedRoom(:room, :head, :n) in list.newestFirst.take(savesMessages ? _prefetchedRooms : 0)) {
      if (_opened.containsKey(room) || _saved.seenIn(room) >= head) continue;
      // A room without saved messages gets only the new ones, so that a return stays cheap.
      final added = first.isWhole ? Timeline.pageSize : n - (before[room]?.n ?? 0);
      _timelineOf(room).update(newMessages: max(added, _leastPrefetched));
    }
    for (final (event, update) in _held) {
      _handle(event, update);
    }
    _held.clear();
    removeExpired();
  }

  @override
  void onEvent(Event event) {
    final update = _listSync?.receive(event);
    connection.link == null ? _held.add((event, update)) : _handle(event, update);
  }

  @override
  void onDisconnect() {
    _held.clear();
    presence.disconnect();
    for (final timeline in _timelines.values) {
      timeline.disconnect();
    }
    for (final state in _opened.values) {
      state.disconnect();
    }
  }

  void _handle(Event event, ListUpdate? update) {
    if (update != null) list.apply(update).forEach(_onRowChange);
    switch ((event.path, event.json)) {
      case (['users', final user, 'presence'], final json):
        presence.receive(user, json);
      case (['rooms', final String room, ...], _) || (['me', _], {'room': final String room}):
        _handleInRoom(event, room);
    }
    threadMarks.send();
  }

  void _handleInRoom(Event event, String room) {
    list.receive(event, room);
    _opened[room]?.receive(event);
    switch (event.path) {
      case ['me', 'rooms']:
        _onRowChange(room);
      case ['rooms', _, 'meta']:
        if (_opened[room] case final state?) _reloadIfRewritten(state, field(event.json, 'rewrites') ?? 0);
      case ['me', 'sync'] when field(event.json, 'gap') == true:
        _update(room, withPage: true);
      case ['me', 'read' || 'threads'] || [_, _, 'msg' || 'head' || 'tally', ...]:
        onChange(room);
    }
  }

  /// The deletion of a user changes messages without an entry. It takes several steps, and a crowd spreads by 1 ms per
  /// viewer.
  void _reloadIfRewritten(RoomState state, int rewrites) {
    final before = state.rewrites ?? rewrites;
    state.rewrites = rewrites;
    if (before == rewrites || state.reloadTimer?.isActive == true) return;
    final jitter = connection.platform.random(min(state.presence.count, _mostReloadJitter).milliseconds);
    state.reloadTimer = Timer(_reloadDelay + jitter, () => _update(state.id, withPage: true));
  }

  void _onRowChange(String room) {
    final hasOtherRights = list.rows[room] == null || _timelines[room]?.refusal != null;
    if (hasOtherRights) _update(room, withPage: true);
    onChange(room);
  }
}
