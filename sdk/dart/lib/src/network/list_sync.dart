import 'dart:async';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../support/async.dart';
import 'link.dart';

/// The whole list of rooms, or its changes. The row of a room that has gone is null.
typedef ListUpdate = ({Map<String, ListedRoom?> rows, bool isWhole, String? token, int? total});

/// Gets the list of rooms for one connection: from `me/changes`, or else with calls (docs/features/rooms.md).
final class ListSync {
  ListSync(this._link, String? token, {required bool isGuest}) : _isGuest = isGuest {
    if (isGuest) return;
    _hasChanges ? _link.subscribe('me/changes', since: token ?? '0') : _link.subscribe('rooms/+/head');
  }

  final Link _link;

  /// A guest has no rooms, and may not call `home`.
  final bool _isGuest;

  /// Completes with null if the node refuses the subscription.
  final _first = Completer<ListUpdate?>();
  final _rows = <String, ListedRoom?>{};
  bool _isWhole = false;

  bool get _hasChanges => _link.connack.user['changes'] == 'on';

  /// Returns the id of the user, and the first update.
  Future<(String, ListUpdate)> load() async {
    if (_isGuest) {
      final guest = await _link.call(Call.whoami());
      return (guest.user, (rows: _rows, isWhole: true, token: null, total: null));
    }
    if (_hasChanges) {
      final home = await _link.call(Call.home(noRooms: true));
      if (await _link.cancel.race(_first.future) case final update?) return (home.user.user, update);
      _link.subscribe('rooms/+/head');
    }
    final home = await _link.call(Call.home());
    final rooms = [...home.rooms];
    for (var cursor = home.more ? home.next : null; cursor != null;) {
      final page = await _link.call(Call.roomsList(after: cursor, limit: 1000, sort: 'newest'));
      rooms.addAll(page.rooms);
      cursor = page.more ? page.next : null;
    }
    return (home.user.user, (rows: {for (final row in rooms) row.room: row}, isWhole: true, token: null, total: null));
  }

  /// Returns the update that an event completes, unless [load] returns that one.
  ListUpdate? receive(Event event) {
    switch ((event.path, event.json)) {
      case (['me', 'error'], {'topic': final String topic}) when topic.endsWith('/me/changes'):
        if (_first.isCompleted) throw offline('the node has ended the updates of the list of rooms');
        _first.complete(null);
      case (['me', 'changes'], final JsonObject json):
        final update = _add(json);
        if (update == null || _first.isCompleted) return update;
        _first.resolve(update);
    }
    return null;
  }

  ListUpdate? _add(JsonObject json) {
    if (json['reset'] == true) {
      _rows.clear();
      _isWhole = true;
    }
    for (final row in field<List<Object?>>(json, 'rooms') ?? <Object?>[]) {
      if (tryRead(ListedRoom.fromJson, row) case final listed?) {
        _rows[listed.room] = field(row, 'removed') == true ? null : listed;
      }
    }
    if (json['next'] case final String token) {
      final update = (rows: {..._rows}, isWhole: _isWhole, token: token, total: field<int>(json, 'total'));
      _rows.clear();
      _isWhole = false;
      return update;
    }
    return null;
  }
}
