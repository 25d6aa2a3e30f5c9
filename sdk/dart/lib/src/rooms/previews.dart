import 'dart:convert';
import 'dart:typed_data';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../support/async.dart';
import 'preview_cache.dart';

/// Downloads previews one at a time and in small parts, so that messages can pass on a slow link.
final class Previews {
  Previews(this._connection, this._cache, this._onCached);

  static const _partSize = 64 << 10;

  /// Max bytes of a picture that stands in for its missing preview.
  static const _smallPicture = 256 << 10;

  final Connection _connection;

  /// Null if the app saves no messages.
  final PreviewCache? _cache;
  final void Function(String room) _onCached;
  final _downloading = Lock();

  /// [file] is null unless a shown message has it. Such a file is not cached, because its deletion would go unnoticed.
  Future<Uint8List?> load(FileRef ref, EntryFilesItem? file) async {
    final isThumb = file == null || file.thumb == true;
    if (!isThumb && (!file.type.startsWith('image/') || file.size > _smallPicture)) return null;
    final cache = file == null ? null : _cache;
    if (await cache?.find(ref) case final cached?) return cached;
    final link = await _connection.online();
    return _downloading.run(() async {
      if (await cache?.find(ref) case final cached?) return cached;
      final bytes = await _download(link, ref, isThumb: isThumb);
      if (bytes == null || cache == null) return bytes;
      await cache.add(ref, bytes).catchError(_connection.report); // A full disk must not hide the picture.
      _onCached(ref.$1);
      return bytes;
    });
  }

  Future<Uint8List?> _download(Link link, FileRef ref, {required bool isThumb}) async {
    final ((room, id), bytes) = (ref, BytesBuilder());
    try {
      while (true) {
        final call = Call.filesGet(room: room, id: id, thumb: isThumb, offset: bytes.length, limit: _partSize);
        final part = await link.call(call);
        bytes.add(base64Decode(part.data));
        if (!part.more || part.data.isEmpty) return bytes.takeBytes();
      }
    } on ChatException catch (error) {
      if (error.code == ErrorCode.notFound) return null;
      rethrow;
    }
  }
}
