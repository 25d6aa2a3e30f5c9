import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../platform/platform.dart';
import '../support/async.dart';
import '../support/value_stream.dart';
import 'backoff.dart';

/// Lets uploads wait until the node has a free slot for the user (`limits.uploads_per_user`).
final class UploadSlots {
  UploadSlots(this._platform, this._cancel);

  final Platform _platform;
  final CancelToken _cancel;
  final _changes = Notifier();
  bool _isRetrying = false;
  int _released = 0;

  /// Returns the result of [begin] once the node has accepted it. Refused uploads retry one at a time.
  Future<FileProgress> take(Future<FileProgress> Function() begin) async {
    final backoff = Backoff(_platform, 500.milliseconds, 8.seconds);
    var hasTurn = false;
    try {
      while (true) {
        final before = _released;
        try {
          return await begin();
        } on ChatException catch (error) {
          if (error.code != ErrorCode.rateLimited) rethrow;
          while (!hasTurn && _isRetrying) {
            await _cancel.until(_changes, () => !_isRetrying);
          }
          hasTurn = _isRetrying = true;
          // Another device may hold the slots, and only a retry shows that it has finished.
          await _cancel.until(_changes, () => _released != before, timeout: backoff.nextPause(error));
        }
      }
    } finally {
      if (hasTurn) _isRetrying = false;
      _changes.notify();
    }
  }

  void release() {
    _released++;
    _changes.notify();
  }
}
