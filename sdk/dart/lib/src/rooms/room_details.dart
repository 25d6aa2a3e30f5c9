import '../api/generated.dart';
import '../api/json.dart';
import '../network/calls.dart';
import '../network/connection.dart';
import '../support/collections.dart';
import 'entry.dart';
import 'room_event.dart';
import 'room_list.dart';

/// The settings of a room, and the user's own mute.
final class RoomDetails {
  const RoomDetails({
    this.name = '',
    this.pinned = const [],
    this.slowMode = 0,
    this.minLevel = 0,
    this.noRepeats = false,
    this.maxLength = 0,
    this.allowsFiles = true,
    this.isFrozen = false,
    this.isMuted = false,
    this.mutedUntil,
  });

  /// Empty for a direct room.
  final String name;

  /// Seqs of the pinned messages, the latest pin first.
  final List<int> pinned;

  /// Min seconds between two messages of a member; 0 means off.
  final int slowMode;

  /// Lowest user level that may write; 0 means no limit.
  final int minLevel;
  final bool noRepeats;

  /// Max code points of a text; 0 means no limit.
  final int maxLength;
  final bool allowsFiles;

  /// Whether only moderators can write.
  final bool isFrozen;

  /// Whether a moderator has forbidden the user to write.
  final bool isMuted;

  /// When the mute expires; null if it does not.
  final DateTime? mutedUntil;

  Object get _values => (name, slowMode, minLevel, noRepeats, maxLength, allowsFiles, isFrozen, isMuted, mutedUntil);

  @override
  bool operator ==(Object other) =>
      other is RoomDetails && _values == other._values && listEquals(pinned, other.pinned);

  @override
  int get hashCode => _values.hashCode;
}

/// `until` is in ms since 1970.
typedef _Mute = ({bool isOn, int? until});

/// Combines the topic `meta` with the room's row in the list. A user without a row learns of a mute from the room.
final class DetailsTracker {
  DetailsTracker(this._room, this._connection, this._rooms, this._onChange);

  /// Last value of the topic `meta`.
  JsonObject? meta;

  final String _room;
  final Connection _connection;
  final RoomList _rooms;
  final void Function(String room) _onChange;
  _Mute _visitorMute = (isOn: false, until: null);

  /// [_visitorMute] includes the entries up to this seq.
  int _muteSeq = 0;
  bool _isWanted = false;

  int? get muteExpiry => _mute.until;

  RoomDetails get value {
    final (settings, (:isOn, :until)) = (meta ?? _rooms.rows[_room]?.toJson(), _mute);
    final isMuted = isOn && !hasPassed(until, _connection.nodes.now);
    return RoomDetails(
      name: field(settings, 'name') ?? '',
      pinned: tryRead(listOf(read<int>), settings?['pinned']) ?? const [],
      slowMode: field(settings, 'slow_mode') ?? 0,
      minLevel: field(settings, 'min_level') ?? 0,
      noRepeats: field(settings, 'no_repeats') ?? false,
      maxLength: field(settings, 'max_length') ?? 0,
      allowsFiles: field(settings, 'no_files') != true,
      isFrozen: field(settings, 'frozen') ?? false,
      isMuted: isMuted,
      mutedUntil: isMuted && until != null ? DateTime.fromMillisecondsSinceEpoch(until) : null,
    );
  }

  _Mute get _mute => switch (_rooms.rows[_room]) {
    final row? => (isOn: row.muted == true, until: row.mutedUntil),
    null => _visitorMute,
  };

  /// The call of [update] is made only for an app that reads the details.
  void want() {
    if (_isWanted) return;
    _isWanted = true;
    update();
  }

  void update() {
    final link = _connection.link;
    if (link == null || !_isWanted || _connection.isGuest || _rooms.rows.containsKey(_room)) return;
    link.run(() async {
      final info = await _connection.callWithRetries(link, Call.roomGet(room: _room));
      if (info != null) _setMute((isOn: info.muted == true, until: info.mutedUntil), info.head);
    });
  }

  void receive(RoomEvent event, int seq) {
    if (event case RoomEvent(type: 'muted' || 'unmuted', :final user) when user == _connection.user) {
      _setMute((isOn: event.type == 'muted', until: event.until?.millisecondsSinceEpoch), seq);
    }
  }

  void _setMute(_Mute mute, int seq) {
    if (seq < _muteSeq) return;
    _visitorMute = mute;
    _muteSeq = seq;
    _onChange(_room);
  }
}
