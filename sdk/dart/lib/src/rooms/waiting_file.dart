import 'dart:convert';
import 'dart:math';

import '../api/generated.dart';
import '../api/json.dart';
import '../network/upload.dart';
import '../storage/store.dart';
import '../support/collections.dart';
import 'attachment.dart';

/// A file of an unsent message. The store keeps its content in pieces until the broker has acknowledged the message.
final class WaitingFile {
  WaitingFile(this.name, this.size, {required this.original}) : _id = randomId(12);

  WaitingFile.fromJson(Object? json)
    : _id = read(field(json, 'id')),
      name = read(field(json, 'name')),
      size = read(field(json, 'size')),
      original = field<bool>(json, 'original') ?? false,
      upload = field(json, 'upload'),
      uploaded = optional(UploadedFile.fromJson, field(json, 'uploaded'));

  static const keyPrefix = 'piece.';
  static const _pieceSize = 256 << 10;

  final String name;
  final int size;
  final bool original;

  /// Id of the unfinished upload, which continues at the node's offset after an outage or a restart.
  String? upload;
  UploadedFile? uploaded;
  double progress = 0;

  final String _id;

  PendingFile get pending => (name: name, size: size, progress: uploaded == null ? progress : 1);
  List<String> get keys => [for (var start = 0; start < size; start += _pieceSize) _keyAt(start)];

  Future<void> copy(Attachment source, Storage storage) async {
    for (var start = 0; start < size; start += _pieceSize) {
      final piece = await readRange(source.openRead, start, min(start + _pieceSize, size));
      await storage.save(_keyAt(start), base64Encode(piece));
    }
  }

  /// Stops early at a missing or damaged piece.
  Stream<List<int>> openRead(Storage storage, int start, int end) async* {
    for (var offset = start - start % _pieceSize; offset < end; offset += _pieceSize) {
      final piece = tryRead((json) => base64Decode(read(json)), await storage.load(_keyAt(offset)));
      if (piece == null || piece.length != min(_pieceSize, size - offset)) return;
      yield piece.sublist(max(start - offset, 0), min(end - offset, piece.length));
    }
  }

  void forgetUpload() {
    upload = null;
    uploaded = null;
    progress = 0;
  }

  JsonObject toJson() => {
    'id': _id,
    'name': name,
    'size': size,
    if (original) 'original': true,
    'upload': ?upload,
    'uploaded': ?uploaded,
  };

  String _keyAt(int offset) => '$keyPrefix$_id.${offset ~/ _pieceSize}';
}
