import 'dart:convert';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../support/async.dart';
import 'message.dart';
import 'waiting_file.dart';

/// A message, or a change of one, that the broker has not acknowledged.
final class Unsent {
  Unsent(this.number, this._envelope, this.entry, this.files)
    : needsUpload = files.any((file) => file.uploaded == null);

  factory Unsent.fromJson(Object? json) => Unsent(
    read(field(json, 'number')),
    read(field(json, 'payload')),
    Entry.fromJson(field(json, 'entry')),
    [...?field<List<Object?>>(json, 'files')?.map(WaitingFile.fromJson)],
  )..error = optional((problem) => ChatException(Problem.fromJson(problem)), field(json, 'problem'));

  final int number;
  final List<WaitingFile> files;
  Entry entry;
  ChatException? error;
  bool isInFlight = false;

  /// True until the store has the ids of all [files].
  bool needsUpload;

  /// Aborts the running upload.
  CancelToken? uploading;

  /// The payload without the ids of [files].
  final String _envelope;

  String get key => 'outbox.$number';
  bool get isRefused => error?.isTemporary == false;

  Message get message => Message(
    'cid ${entry.cid}',
    entry,
    delivery: isRefused ? Delivery.refused : Delivery.waiting,
    error: error,
    uploads: [for (final file in files) file.pending],
  );

  /// The files of the draft, followed by the uploaded [files].
  List<EntryFilesItem> get allFiles => [
    ...?entry.files,
    for (final file in files.map((file) => file.uploaded).nonNulls) EntryFilesItem.fromJson(file.toJson()),
  ];

  /// Depends only on saved values, so that each attempt sends the same bytes.
  String get payload {
    if (files.isEmpty) return _envelope;
    final ids = [for (final file in allFiles) file.id];
    return jsonEncode({...read<JsonObject>(jsonDecode(_envelope)), 'files': ids});
  }

  JsonObject toJson() => {
    'number': number,
    'payload': _envelope,
    'entry': entry,
    'problem': ?error?.problem,
    if (files.isNotEmpty) 'files': files,
  };
}
