import 'dart:math';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../network/calls.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../support/async.dart';
import 'entry.dart';
import 'message.dart';
import 'message_list.dart';
import 'receipts.dart';
import 'saved_messages.dart';

/// Keeps a list of messages current, from pages and live entries (rules 10 to 13 of docs/build/clients.md).
base class Timeline {
  Timeline(this.room, this.list, this.connection, this._onChange, [this._saved]);

  static const pageSize = 50;

  final String room;
  final MessageList list;
  final Connection connection;

  /// Has what the screens show. Its parts change together.
  ({List<Message> messages, bool isCurrent, ChatException? refusal}) shown = (
    messages: [],
    isCurrent: false,
    refusal: null,
  );
  ChatException? refusal;

  /// Whether `sync` cannot continue the list.
  bool needsPage = false;

  /// Whether live entries continue the list without a gap.
  bool isCurrent = false;
  bool isUpdating = false;

  final void Function(String room) _onChange;
  final _loading = Lock(), _restoring = Lock();
  final _held = <Entry>[];
  SavedMessages? _saved;
  int _generation = 0;
  bool _isCounting = false;
  Receipts _receipts = const Receipts.empty();

  /// Only a room's own timeline has receipts, which are saved with its messages.
  Receipts get receipts => _receipts;

  set receipts(Receipts next) {
    if (identical(next, _receipts)) return;
    _receipts = next;
    _onChange(room);
  }

  List<Message> messages(Iterable<Message> unsent) => list.messages(unsent, connection.user);

  /// Reads the saved messages at the first call.
  Future<void> restore() => _restoring.run(() async {
    if (await _saved?.load(room) case (final rows, final seen)) {
      list
        ..insert(rows)
        ..seen = seen;
    }
    if (await _saved?.loadReceipts(room) case final saved?) _receipts = saved;
    _saved = null;
  });

  void disconnect() {
    isCurrent = isUpdating = _isCounting = false;
    _generation++;
    _held.clear();
  }

  /// Catches up with the broker. A later update supersedes this one.
  void update({bool withPage = false, int newMessages = pageSize}) {
    isCurrent = false;
    needsPage |= withPage;
    final (link, started) = (connection.link, ++_generation);
    if (link == null) return;
    isUpdating = true;
    Future<void> catchUp() async {
      await restore();
      if (started != _generation) return;
      _held.clear(); // The response has them.
      list.doubtCounts((root) => root.answers?.unread != null); // Another device may have read them.
      final hasSynced = !needsPage && list.seen > 0 && await _sync(link);
      if (!hasSynced) await loadPage(link, min(list.rows.length + newMessages, pageSize));
      if (started != _generation) return;
      isCurrent = true;
      isUpdating = false;
      if (!hasSynced) needsPage = refusal != null;
    }

    link.run(() => holdingEntries(catchUp));
  }

  Future<void> loadOlder() async {
    final link = await connection.online();
    await holdingEntries(() async {
      while (list.hasOlder) {
        final before = list.older ?? list.rows.firstKey();
        final call = Call.history(room: room, before: before, limit: pageSize, thread: list.thread, view: list.view);
        final page = await connection.callOnce(link, call);
        list.addPage(page);
        if (list.view == null || page.messages.isNotEmpty) return; // A run of replies leaves a feed's page empty.
      }
    });
  }

  void receive(Entry entry) {
    _held.add(entry);
    _applyHeldEntries();
  }

  void setReactions(Map<String, Map<String, int>> totals) {
    totals.forEach((seq, counts) => list.change(int.tryParse(seq), (entry) => entry.withReactions(counts)));
    needsPage = true; // A sync would count these reactions again.
  }

  void annotate(Map<String, Object?> all) {
    all.forEach((seq, next) => list.change(int.tryParse(seq), (entry) => entry.withAnnotations(next)));
    needsPage = true; // A sync returns no annotations.
  }

  void markThread(int root, int read) {
    list.markThread(root, read);
    if (_loading.isLocked) list.uncounted.add(root); // A page that is on its way may lack the mark.
  }

  /// Loads the first messages of the threads whose counts are doubtful.
  void recount() {
    final link = connection.link;
    if (link == null || !isCurrent || _isCounting) return;
    _isCounting = true;
    link.run(() async {
      while (list.uncounted.isNotEmpty) {
        final seq = list.uncounted.first;
        await holdingEntries(() => _loadRoot(link, seq));
      }
      _isCounting = false;
    });
  }

  /// Holds back live entries during a call, since its response may lack them.
  Future<void> holdingEntries(Future<void> Function() load) => _loading.run(load).whenComplete(() {
    _applyHeldEntries();
    _onChange(room);
  });

  void _applyHeldEntries() {
    if (!isCurrent || _loading.isLocked) return;
    _held
      ..forEach(_apply)
      ..clear();
  }

  void _apply(Entry entry) => list.apply(entry, connection.user);

  /// Returns false after a gap or a refusal, or if a new page is cheaper.
  Future<bool> _sync(Link link) async {
    for (final start = list.seen; list.seen - start < MessageList.mostRows && !list.isFull;) {
      final call = Call.sync(rooms: {room: list.seen}, limit: MessageList.mostRows);
      final part = (await connection.callWithRetries(link, call))?.rooms.firstOrNull;
      if (part == null || part.gap != false) break;
      part.messages?.forEach(_apply);
      list.seen = max(list.seen, part.to ?? 0);
      if (part.live == true) return true;
    }
    return false;
  }

  /// Replaces the list with the newest page.
  Future<void> loadPage(Link link, int size) async {
    needsPage = true;
    list.uncounted.clear();
    final call = Call.history(room: room, limit: size, thread: list.thread);
    final page = await connection.callWithRetries(link, call, onRefusal: (error) => refusal = error);
    if (page != null) refusal = null;
    list
      ..rows.clear()
      ..seen = page?.head ?? 0
      ..addPage(page ?? const Page());
    if (list.thread case final root? when list.rows[root] == null) await _loadRoot(link, root);
  }

  Future<void> _loadRoot(Link link, int seq) async {
    bool isWanted() => list.rows.containsKey(seq) || seq == list.thread;
    list.uncounted.remove(seq);
    if (!isWanted()) return;
    try {
      final page = await connection.callWithRetries(link, Call.history(room: room, after: seq - 1, limit: 1));
      final root = page?.messages.where((entry) => entry.seq == seq).firstOrNull;
      if (root != null && isWanted()) list.insert([Row(root, page!.head)]);
    } on ChatException {
      list.uncounted.add(seq);
      rethrow;
    }
  }
}
