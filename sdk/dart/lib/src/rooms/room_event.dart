import '../api/json.dart';

/// What a system entry reports. The sender of its message has caused it.
final class RoomEvent {
  /// Reads the `data` of a system entry.
  const RoomEvent.fromJson(this._data);

  final Object? _data;

  /// For example `joined`, `left`, `invited`, `removed`, `muted`, `pinned` or `announced`. Newer nodes may add types.
  String get type => field(_data, 'event') ?? 'unknown';

  /// Id of the user whom the event concerns.
  String? get user => field(_data, 'user');

  /// Text of an announcement.
  String? get text => field(field(_data, 'announcement'), 'text');
  String? get reason => field(_data, 'reason');

  /// When a mute or a ban expires; null if it does not.
  DateTime? get until => switch (field<int>(_data, 'until')) {
    final time? when time > 0 => DateTime.fromMillisecondsSinceEpoch(time),
    _ => null,
  };

  /// New interval of the slow mode.
  int? get seconds => field(_data, 'seconds');

  /// Seq of the message that was pinned or unpinned.
  int? get target => field(_data, 'target');
}
