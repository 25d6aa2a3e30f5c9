import 'dart:typed_data';

/// A file to send with `sendFiles`.
final class Attachment {
  /// [openRead] returns a range of the file, as that method of `File` and `XFile` does.
  const Attachment(this.openRead, {required this.name, required this.size, this.original = false});

  Attachment.bytes(Uint8List bytes, {required String name, bool original = false})
    : this(
        (start, end) => Stream.value(Uint8List.sublistView(bytes, start, end)),
        name: name,
        size: bytes.length,
        original: original,
      );

  final Stream<List<int>> Function(int start, int end) openRead;
  final String name;

  /// Size in bytes.
  final int size;

  /// Keeps the metadata of a photo or video. Without it, the node refuses one whose location it cannot remove.
  final bool original;
}

/// A file of a message in the outbox. `progress` is the uploaded fraction, from 0 to 1.
typedef PendingFile = ({String name, int size, double progress});
