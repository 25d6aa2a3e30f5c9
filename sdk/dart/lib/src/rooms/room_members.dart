import '../api/generated.dart';
import '../network/calls.dart';
import '../network/connection.dart';
import 'receipts.dart';
import 'timeline.dart';

/// Loads the first page of an open room's members, which also has their read marks.
final class RoomMembers {
  RoomMembers(this._timeline, this._connection);

  /// The events after which the page is outdated.
  static const events = {'joined', 'invited', 'left', 'removed', 'banned', 'role'};

  /// Min time between two calls in a large room, where users join all the time.
  static const _largeRoomInterval = Duration(seconds: 5);

  List<ListedMember> value = const [];

  final Timeline _timeline;
  final Connection _connection;
  bool _isLarge = false, _isWanted = false, _isOutdated = false, _isLoading = false;

  /// A large room has no receipts, so it loads its members only for an app that reads them.
  void want() {
    if (_isWanted) return;
    _isWanted = true;
    if (_isLarge) load();
  }

  void update(int count) {
    _isLarge = count > mostMembersWithReceipts;
    if (_isLarge) _timeline.receipts = _timeline.receipts.withMembers([]);
    load();
  }

  void disconnect() => _isLoading = false;

  void load() {
    _isOutdated = true;
    final link = _connection.link;
    if (link == null || _isLoading || _connection.isGuest) return;
    _isLoading = true;
    link.run(() async {
      while (_isOutdated && (_isWanted || !_isLarge)) {
        _isOutdated = false;
        final call = Call.members(room: _timeline.room, limit: mostMembersWithReceipts);
        final page = await _connection.callWithRetries(link, call) ?? const MembersPage();
        await _timeline.restore(); // The saved receipts must not replace these.
        _isLarge = page.total > mostMembersWithReceipts;
        value = page.members;
        _timeline.receipts = _timeline.receipts.withMembers(value.where((member) => member.user != _connection.user));
        if (_isLarge && _isWanted) await link.cancel.sleep(_largeRoomInterval);
      }
      _isLoading = false;
    });
  }
}
