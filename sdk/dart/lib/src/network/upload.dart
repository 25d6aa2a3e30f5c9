import 'dart:math';
import 'dart:typed_data';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../support/async.dart';
import 'backoff.dart';
import 'calls.dart';
import 'connection.dart';

/// Sends one file in parts, and continues at the node's offset after a failure.
final class Upload {
  Upload(this._connection, this._room, this._size, this._openRead, this._onProgress);

  /// The slowest link carries the smallest part in 8 s.
  static const _smallestPart = 16 << 10, _largestPart = 1 << 20;

  /// An upload fails when a part of this size gets a 413.
  static const _leastRefusedPart = 1 << 10;
  static const _partTime = Duration(seconds: 5), _stallTime = Duration(seconds: 30);
  static const _longestOutage = Duration(minutes: 10);

  /// After so many responses without a quorum, the node that has the parts counts as dead.
  static const _mostNodeFailures = 8;
  static const _mostRestarts = 2;

  final Connection _connection;
  final String _room;
  final int _size;
  final Stream<List<int>> Function(int start, int end) _openRead;
  final void Function(double)? _onProgress;

  /// Max bytes of a part; each 413 lowers it.
  int _partLimit = _largestPart;

  Duration get _now => _connection.platform.uptime;

  Future<UploadedFile> run(String name) async {
    for (var restarts = 0; ; restarts++) {
      final begun = await _connection.uploadSlots.take(() => _put({'name': name, 'size': _size}, Uint8List(0)));
      _connection.nodes.uploads++;
      try {
        return await _sendParts(begun);
      } on ChatException catch (error) {
        final isLost = error.code == ErrorCode.notFound || error.code == ErrorCode.noQuorum;
        if (!isLost || restarts == _mostRestarts) rethrow;
      } finally {
        _connection.nodes.uploads--;
        _connection.uploadSlots.release();
      }
    }
  }

  Future<UploadedFile> _sendParts(FileProgress progress) async {
    final backoff = Backoff(_connection.platform, 500.milliseconds, 8.seconds);
    var (advancedAt, nodeFailures, partSize) = (_now, 0, _smallestPart);
    while (progress.file == null) {
      final (began, offset) = (_now, progress.offset);
      final part = await _read(offset, min(offset + min(partSize, _partLimit), _size));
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
        await _connection.cancel.sleep(backoff.nextPause(error));
      }
    }
    return progress.file!;
  }

  Future<Uint8List> _read(int start, int end) async {
    final bytes = BytesBuilder();
    if (end > start) await _openRead(start, end).timeout(_stallTime).forEach(bytes.add);
    if (bytes.length == end - start) return bytes.takeBytes();
    throw failure(ErrorCode.badPayload, 400, 'The file does not have $_size bytes; check its size and openRead.');
  }

  bool _isRepeatable(ChatException error) => switch (error.code) {
    ErrorCode.offline || ErrorCode.rateLimited || ErrorCode.noQuorum || ErrorCode.outcomeUnknown => true,
    // Only this text distinguishes a body that the network has cut from a damaged file.
    _ => error.problem.status == 408 || error.message.startsWith('The body is incomplete'),
  };

  Future<FileProgress> _put(JsonObject query, Uint8List part) => _connection.cancel.nest((cancel) async {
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
