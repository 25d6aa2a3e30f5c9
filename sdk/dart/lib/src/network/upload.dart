import 'dart:math';
import 'dart:typed_data';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../support/async.dart';
import 'backoff.dart';
import 'calls.dart';
import 'connection.dart';

const _stallTime = Duration(seconds: 30);

/// Throws unless [openRead] returns exactly the bytes of the range.
Future<Uint8List> readRange(Stream<List<int>> Function(int start, int end) openRead, int start, int end) async {
  final bytes = BytesBuilder();
  if (end > start) await openRead(start, end).timeout(_stallTime).forEach(bytes.add);
  if (bytes.length == end - start) return bytes.takeBytes();
  throw failure(
    ErrorCode.badPayload,
    400,
    'The file does not have the bytes $start to $end; check its size and openRead.',
  );
}

/// Sends one file in parts, and continues at the node's offset after a failure.
final class Upload {
  Upload(this._connection, this._cancel, this._room, this._size, this._openRead, this._onProgress);

  /// The slowest link carries the smallest part in 8 s.
  static const _smallestPart = 16 << 10, _largestPart = 1 << 20;

  /// An upload fails when a part of this size gets a 413.
  static const _leastRefusedPart = 1 << 10;
  static const _partTime = Duration(seconds: 5);
  static const _longestOutage = Duration(minutes: 10);

  /// After so many responses without a quorum, the node that has the parts counts as dead.
  static const _mostNodeFailures = 8;
  static const _mostRestarts = 2;

  final Connection _connection;
  final CancelToken _cancel;
  final String _room;
  final int _size;
  final Stream<List<int>> Function(int start, int end) _openRead;
  final void Function(double)? _onProgress;

  /// Max bytes of a part; each 413 lowers it.
  int _partLimit = _largestPart;

  Duration get _now => _connection.platform.uptime;

  /// Continues the upload with the id [unfinished] if the node still has it. [onBegin] gets the id of a new upload.
  Future<UploadedFile> run(
    String name, {
    required bool original,
    String? unfinished,
    Future<void> Function(String upload)? onBegin,
  }) async {
    final description = {'name': name, 'size': _size, if (original) 'original': true};
    for (var restarts = 0; ; restarts++) {
      final isResumed = unfinished != null && restarts == 0;
      final begun = isResumed
          ? FileProgress(upload: unfinished)
          : await _connection.uploadSlots.take(() => _put(description, Uint8List(0)));
      _connection.nodes.uploads++;
      try {
        if (!isResumed) await onBegin?.call(begun.upload);
        return await _sendParts(begun, firstPart: isResumed ? 0 : _smallestPart);
      } on ChatException catch (error) {
        final isLost = error.code == ErrorCode.notFound || error.code == ErrorCode.noQuorum;
        if (!isLost || restarts == _mostRestarts) rethrow;
      } finally {
        _connection.nodes.uploads--;
        _connection.uploadSlots.release();
      }
    }
  }

  Future<UploadedFile> _sendParts(FileProgress progress, {required int firstPart}) async {
    final backoff = Backoff(_connection.platform, 500.milliseconds, 8.seconds);
    var (advancedAt, nodeFailures, partSize) = (_now, 0, firstPart);
    while (progress.file == null) {
      final (began, offset) = (_now, progress.offset);
      final part = await readRange(_openRead, offset, min(offset + min(partSize, _partLimit), _size));
      try {
        progress = await _put({'upload': progress.upload, 'offset': offset}, part);
        final fitting = part.length * _partTime.inMilliseconds ~/ max((_now - began).inMilliseconds, 1);
        partSize = fitting.clamp(_smallestPart, _largestPart);
        if (progress.offset <= offset) continue;
        (advancedAt, nodeFailures) = (_now, 0);
        backoff.reset();
        _onProgress?.call(progress.offset / _size);
      } on ChatException catch (error) {
        if (error.problem.status == 413 && part.length > _leastRefusedPart) {
          _partLimit = part.length ~/ 2;
          continue;
        }
        if (error.code == ErrorCode.noQuorum) nodeFailures++;
        if (!_isRepeatable(error) || nodeFailures == _mostNodeFailures || began - advancedAt > _longestOutage) rethrow;
        partSize = 0; // An empty part asks how many bytes have arrived.
        await _cancel.sleep(backoff.nextPause(error));
      }
    }
    return progress.file!;
  }

  bool _isRepeatable(ChatException error) => switch (error.code) {
    ErrorCode.offline || ErrorCode.rateLimited || ErrorCode.noQuorum || ErrorCode.outcomeUnknown => true,
    // Only this text distinguishes a body that the network has cut from a damaged file.
    _ => error.problem.status == 408 || error.message.startsWith('The body is incomplete'),
  };

  Future<FileProgress> _put(JsonObject query, Uint8List part) => _cancel.nest((cancel) async {
    // The time that the token callback takes is no stall.
    final json = await _connection.authorized(cancel, (token) {
      final (http, path) = (_connection.login.http, '/rooms/$_room/uploads');
      final response = http.request(path, cancel, query: query, body: part, token: token);
      return response.timeout(_stallTime, onTimeout: () => throw offline('the upload has stalled'));
    });
    return json['upload'] is String
        ? FileProgress.fromJson(json)
        : throw offline('a page without an upload came instead');
  });
}
