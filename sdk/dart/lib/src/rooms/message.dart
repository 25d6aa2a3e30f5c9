import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../support/collections.dart';
import 'attachment.dart';
import 'room_event.dart';

enum Delivery {
  /// The outbox sends it by itself.
  waiting,

  /// It stays in the outbox until the user retries or discards it.
  refused,
  sent,
}

/// A message with its edits and reactions. It equals its former value as long as nothing in it changes.
final class Message {
  const Message(this.key, this.entry, {this.delivery = Delivery.sent, this.error, this.uploads = const []});

  /// Stays the same when the broker stores the user's message, so it suits a `ValueKey`.
  final String key;

  /// Has all fields that the broker has sent.
  final Entry entry;

  /// Also covers the user's edits, deletions and reactions to this message.
  final Delivery delivery;

  /// Says why the message was refused, or why it waits.
  final ChatException? error;

  /// The files of `sendFiles`, until the broker has stored the message.
  final List<PendingFile> uploads;

  /// It is null until the broker has stored the message.
  int? get seq => entry.seq > 0 ? entry.seq : null;
  Sender get sender => entry.from;
  DateTime get time => DateTime.fromMillisecondsSinceEpoch(entry.ts);

  /// It is null if the data has no text. The text of a stream grows.
  String? get text => field(entry.data, 'text');
  List<EntryFilesItem> get files => entry.files ?? const [];
  Map<String, int> get reactions => entry.reactions ?? const {};

  /// Has the counts of the thread that this message begins.
  EntryAnswers? get replies => entry.answers;
  bool get isEdited => entry.edited != null;
  bool get isDeleted => entry.deleted == true;
  bool get isStreaming => entry.open == true;

  /// Set for a system entry, which only a feed shows.
  RoomEvent? get event => entry.type == 'system' ? RoomEvent.fromJson(entry.data) : null;

  @override
  bool operator ==(Object other) =>
      other is Message &&
      key == other.key &&
      delivery == other.delivery &&
      listEquals(uploads, other.uploads) &&
      jsonEquals(error?.problem, other.error?.problem) &&
      jsonEquals(entry, other.entry);

  @override
  int get hashCode => Object.hash(key, entry.seq, delivery);

  @override
  String toString() => '${sender.user}: ${isDeleted ? '(deleted)' : text ?? '(${entry.type})'}';
}

/// A message to send, with the fields of the envelope in docs/reference/mqtt.md.
final class Draft {
  const Draft({
    this.text,
    this.type = 'text',
    this.data,
    this.files = const [],
    this.replyTo,
    this.mentions,
    this.timeToLive,
    this.meta,
    this.isSilent = false,
  });

  final String? text;
  final String type;

  /// Replaces [text] with any value that `jsonEncode` takes, for a [type] of your own.
  final Object? data;
  final List<UploadedFile> files;
  final int? replyTo;
  final List<String>? mentions;
  final Duration? timeToLive;
  final Map<String, Object?>? meta;
  final bool isSilent;
}

/// Returns the name if it can be one level of a topic.
String checkName(String name) => RegExp(r'^[\w.:@=|~-]{1,300}$').hasMatch(name)
    ? name
    : throw failure(
        ErrorCode.badPayload,
        400,
        '"$name" is not a valid id or type; use letters, digits and . _ : - (in user ids also @ | =)',
      );
