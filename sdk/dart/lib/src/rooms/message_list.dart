import 'dart:collection';
import 'dart:math';

import '../api/generated.dart';
import 'entry.dart';
import 'message.dart';

/// A run of the newest messages of a room or a thread, with none missing. It applies entries, and does no I/O.
base class MessageList {
  MessageList(this.thread);

  static const mostRows = 1000;
  static const _mostBytes = 8000000;

  /// Has the seq of the thread's first message, or null for the whole room.
  final int? thread;
  final rows = SplayTreeMap<int, Row>();

  /// Has the first messages of the threads whose counts only the broker knows.
  final uncounted = <int>{};

  /// The rows include all entries up to this seq.
  int seen = 0;

  /// Has the cursor of the next older page.
  int? older;
  bool hasOlder = true;

  /// Has the user's acknowledged items until their entries arrive.
  final _acknowledged = <Entry>[];
  int _rowLimit = mostRows, _byteLimit = _mostBytes;

  /// The view of the history from which the pages come; null for the default.
  String? get view => null;
  int get rowLimit => _rowLimit;
  Iterable<Entry> get entries => rows.values.map((row) => row.entry);
  bool get isFull => _bytes >= _byteLimit;
  int get _bytes => rows.values.fold(0, (sum, row) => sum + row.size);

  /// Whether a new message or event belongs at the end of the list.
  bool admits(Entry entry) => entry.type != 'system' && (thread == null || entry.thread == thread);

  Iterable<Entry> mentionsOf(String user) => entries.where((entry) => entry.mentions?.contains(user) ?? false);

  /// Returns the read mark for a seen message. That of the newest one includes later edits that mention the user.
  int readMarkFor(Message message, String me) {
    final seq = message.seq ?? rows.lastKey() ?? 0;
    final isNewest = entries.every((entry) => entry.seq <= seq || entry.deleted == true);
    return isNewest ? mentionsOf(me).map((entry) => entry.revision).fold(seq, max) : seq;
  }

  List<Row> newest({required int count, required int bytes}) {
    final all = [...rows.values];
    var start = all.length;
    while (start > max(all.length - count, 0) && bytes > 0) {
      bytes -= all[--start].size;
    }
    return all.sublist(start);
  }

  /// Returns the messages as they will be when the broker has stored the outbox.
  List<Message> messages(Iterable<Message> unsent, String me) {
    final cids = <String?>{null}; // A cid can repeat after the broker has forgotten it.
    String keyOf(Entry entry) => entry.from.user == me && cids.add(entry.cid) ? 'cid ${entry.cid}' : '${entry.seq}';
    final shown = [for (final entry in entries) Message(keyOf(entry), entry)];
    for (final own in [for (final entry in _acknowledged) Message('cid ${entry.cid}', entry), ...unsent]) {
      final index = own.entry.isMessage ? -1 : shown.lastIndexWhere((each) => each.entry.seq == own.entry.target);
      if (index >= 0) {
        final target = shown[index];
        final Message(:delivery, :error) = target.delivery == Delivery.refused ? target : own;
        shown[index] = Message(target.key, target.entry.changedBy(own.entry, me), delivery: delivery, error: error);
      } else if (own.entry.isMessage || own.delivery == Delivery.refused) {
        if (admits(own.entry) && cids.add(own.entry.cid)) shown.add(own);
      }
    }
    return shown;
  }

  void insert(Iterable<Row> added) => rows.addAll({
    for (final row in added)
      if (row.entry.isWellFormed) row.entry.seq: row,
  });

  /// Adds a page at the old end.
  void addPage(Page page) {
    insertPage(page);
    older = page.next;
    hasOlder = page.more;
  }

  /// The limits grow with the pages that the user asks for.
  void insertPage(Page page) {
    insert(page.messages.map((entry) => Row(entry, page.head)));
    _rowLimit = rows.length + mostRows;
    _byteLimit = _bytes + _mostBytes;
  }

  void prune({required int now, required int visibleFrom}) {
    _remove((entry) => entry.seq < visibleFrom || hasPassed(entry.expiresAt, now));
    _acknowledged.removeWhere((entry) => entry.seq <= seen);
    final kept = newest(count: rowLimit, bytes: _byteLimit);
    if (kept.length == rows.length) return;
    final first = older = kept.first.entry.seq;
    rows.keys.takeWhile((seq) => seq < first).where((seq) => seq != thread).toList().forEach(rows.remove);
    hasOlder = true;
  }

  void apply(Entry entry, String me) {
    if (entry.seq <= seen || !entry.isWellFormed) return;
    seen = entry.seq;
    _countInThread(entry, me);
    final isChange = !entry.isMessage && entry.type != 'system';
    if (isChange) return change(entry.target, (target) => target.changedBy(entry, me), cause: seen);
    if (entry.collapseKey case final key?) _remove((old) => old.collapseKey == key && old.from.user == entry.from.user);
    if (admits(entry)) rows[seen] ??= Row(entry, seen);
  }

  /// Applies an own reaction at once, since a large room sends only totals.
  void acknowledge(Entry entry, String me) => entry.type == 'reaction'
      ? change(entry.target, (target) => target.changedBy(entry, me))
      : _acknowledged.add(entry);

  void markThread(int root, int read) {
    if (rows[root]?.entry.answers case EntryAnswers(:final count, :final last) when read >= last.seq) {
      final counts = EntryAnswers(count: count, last: last, read: read);
      change(root, (entry) => entry.copyWith(answers: () => counts));
    } else {
      uncounted.add(root);
    }
  }

  void doubtCounts(bool Function(Entry) isDoubtful) =>
      uncounted.addAll(entries.where((entry) => entry.answers != null && isDoubtful(entry)).map((entry) => entry.seq));

  /// Changes a loaded message, unless its page already included the entry [cause].
  void change(int? seq, Entry Function(Entry) changed, {int? cause}) {
    if (rows[seq] case Row(:final entry, :final asOf) when cause == null || asOf < cause) {
      rows[entry.seq] = Row(changed(entry), asOf);
    }
  }

  void _remove(bool Function(Entry) hasGone) {
    for (final entry in [...entries.where(hasGone)]) {
      rows.remove(entry.seq);
      if (entry.thread case final root?) uncounted.add(root);
    }
  }

  /// Follows the rules of docs/features/threads.md.
  void _countInThread(Entry entry, String me) {
    if (entry case Entry(type: 'delete', :final target?)) {
      // A deletion does not name the thread of its target.
      if (rows[target] == null) doubtCounts((root) => root.seq < target);
      if (rows[target]?.entry.thread case final root?) uncounted.add(root);
    }
    if (rows[entry.thread]?.entry case Entry(thread: null, :final seq) when entry.isMessage) {
      change(seq, (root) => root.withReply(entry, me), cause: entry.seq);
      if (entry.collapseKey != null || entry.silent == true) uncounted.add(seq);
    }
  }
}
