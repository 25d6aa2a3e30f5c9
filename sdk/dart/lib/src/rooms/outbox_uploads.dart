import 'dart:typed_data';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../network/calls.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../network/upload.dart';
import '../storage/store.dart';
import '../support/async.dart';
import 'outbox.dart';
import 'unsent.dart';
import 'waiting_file.dart';

/// Uploads the files of the outbox while the chat is connected, one at a time in each room.
final class OutboxUploads {
  OutboxUploads(this._outbox, this._connection, this._storage);

  /// Max time for which uploads delay a pause.
  static const _pauseGrace = Duration(seconds: 5);

  /// Time until the next attempt after the store has failed.
  static const _storeRetryDelay = Duration(seconds: 30);

  final Outbox _outbox;
  final Connection _connection;
  final Storage _storage;
  final _running = <(String room, Link)>{};

  void start(String room, Link link) {
    Unsent? next() => _outbox.of(room).where((item) => item.needsUpload && !item.isRefused).firstOrNull;
    if (link.isClosed || next() == null || !_running.add((room, link))) return;
    Future<void> uploadAll(CancelToken running) async {
      link.hold(_untilGraceExpires(running)).ignore();
      try {
        for (var item = next(); item != null; item = next()) {
          if (await _attempt(item, running) case final pause?) await running.sleep(pause);
          _outbox.startSending(room);
        }
      } finally {
        _running.remove((room, link));
      }
    }

    link.run(() => link.cancel.nest(uploadAll));
  }

  /// Stops the uploads of an item, and frees their slots on the node. Without a network, the slots expire there.
  void abort(Unsent item) {
    item.uploading?.cancel();
    if (_connection.isPaused) return;
    for (final upload in item.files.map((file) => file.upload).nonNulls) {
      final (path, query) = ('/rooms/${item.entry.room}/uploads', {'upload': upload, 'cancel': true});
      _connection.request(path, _connection.cancel, query: query, body: Uint8List(0)).ignore();
    }
  }

  Future<void> _untilGraceExpires(CancelToken running) async {
    do {
      await running.until(_connection.changes, () => _connection.isPaused);
      await running.sleep(_pauseGrace);
    } while (!_connection.isPaused);
  }

  /// A full disk must not close the connection, because the next one would fail in the same way.
  Future<Duration?> _attempt(Unsent item, CancelToken running) async {
    try {
      return await _upload(item, running);
    } on ChatException {
      rethrow;
    } catch (error) {
      _connection.report(error);
      return _storeRetryDelay;
    }
  }

  /// Returns the time for which the room must wait after a temporary failure.
  Future<Duration?> _upload(Unsent item, CancelToken running) async {
    try {
      if (_connection.isGuest) throw failure(ErrorCode.guestReadOnly, 403, 'Guests cannot upload files; log in.');
      _outbox.checkAge(item);
      await running.nest((cancel) async {
        item.uploading = cancel;
        for (final file in item.files.where((file) => file.uploaded == null)) {
          await _uploadFile(item, file, cancel);
        }
      });
      await _outbox.setError(item, null);
      item.needsUpload = false;
      return null;
    } on ChatException catch (error) {
      if (running.isCancelled || error.problem.status == 401) rethrow;
      if (!_outbox.contains(item)) return null;
      await _outbox.setError(item, error.isFault ? offline(error) : error);
      return item.isRefused ? null : error.retryDelay;
    }
  }

  Future<void> _uploadFile(Unsent item, WaitingFile file, CancelToken cancel) async {
    final room = item.entry.room;
    void showProgress(double fraction) {
      file.progress = fraction;
      item.error = null;
      _outbox.onChange(room, null);
    }

    Future<void> saveId(String upload) {
      file.upload = upload;
      return _outbox.save(item);
    }

    Stream<List<int>> openRead(int start, int end) => file.openRead(_storage, start, end);
    final upload = Upload(_connection, cancel, room, file.size, openRead, showProgress);
    file
      ..uploaded = await upload.run(file.name, original: file.original, unfinished: file.upload, onBegin: saveId)
      ..upload = null;
    await _outbox.save(item);
  }
}
