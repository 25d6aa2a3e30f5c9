import '../api/generated.dart';
import '../api/json.dart';
import 'entry.dart';
import 'message.dart';
import 'message_list.dart';

/// A window of the history view `timeline`, which can lie anywhere in the room's log.
final class FeedList extends MessageList {
  FeedList() : super(null);

  static const windowSize = 500;

  /// Cursor of the next newer page; null if the window is at the present.
  int? newer;

  @override
  String get view => 'timeline';

  @override
  int get rowLimit => windowSize;

  @override
  bool admits(Entry entry) => newer == null && !_isReply(entry);

  /// The mark of a later edit would also cover the messages after the window.
  @override
  int readMarkFor(Message message, String me) => newer == null ? super.readMarkFor(message, me) : message.seq ?? 0;

  @override
  void addPage(Page page) {
    super.addPage(page);
    if (rows.length <= windowSize) return;
    rows.keys.skip(windowSize).toList().forEach(rows.remove);
    newer = rows.lastKey();
  }

  /// [prune] drops the oldest rows afterwards.
  void addNewerPage(Page page) {
    insertPage(page);
    newer = page.more ? page.next ?? rows.lastKey() : null;
  }

  /// Replaces the window with the page that follows [after], or with the newest page.
  void replace(Page page, {int? after}) {
    rows.clear();
    uncounted.clear();
    seen = page.head;
    newer = null;
    if (after == null) return addPage(page);
    addNewerPage(page);
    hasOlder = page.first > 0 && after >= page.first;
    older = hasOlder ? after + 1 : null;
  }

  /// Follows "Which entries count" in docs/features/threads.md. A thread before the window is assumed to exist.
  bool _isReply(Entry entry) {
    final seq = entry.thread;
    if (seq == null || field(entry.meta, 'in_room') == true) return false;
    final root = rows[seq]?.entry;
    return root == null ? seq < (older ?? 0) : root.isMessage && root.thread == null;
  }
}
