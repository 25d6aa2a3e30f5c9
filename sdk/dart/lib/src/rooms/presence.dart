import 'dart:async';

import '../api/generated.dart';
import '../api/json.dart';
import '../network/connection.dart';
import '../network/link.dart';

/// Says whether a user has a connected device.
typedef Presence = ({bool isOnline, DateTime? lastActive});

/// The users who have a room open, including you. `users` is null without a connection, or if the broker only counts.
typedef Occupancy = ({int count, List<OnlineUser>? users});

/// Applies the topics `presence` and `occupancy` of one room.
final class RoomPresence {
  int count = 0;
  List<OnlineUser>? _users;
  int _version = 0;

  Occupancy get value => (count: _users?.length ?? count, users: _users);

  void apply(JsonObject event) {
    final (version, user) = (field<int>(event, 'v') ?? 0, tryRead(OnlineUser.fromJson, event));
    if (event.containsKey('mode')) {
      _users = tryRead(listOf(OnlineUser.fromJson), event['online']);
      _version = version;
    } else if (_users case final users? when user != null && version > _version) {
      _users = [...users.where((other) => other.user != user.user), if (event['event'] != 'leave') user];
      _version = version;
    }
  }
}

/// Subscribes to the presence of each user whose stream has a listener.
final class PresenceWatcher {
  PresenceWatcher(this._connection);

  final Connection _connection;
  final _listeners = <String, Set<StreamSink<Presence?>>>{};
  final _known = <String, Presence?>{};

  Stream<Presence?> watch(String user) => Stream.multi((controller) {
    controller.add(_known[user]);
    if (_connection.cancel.isCancelled) return controller.close().ignore();
    final listeners = (_listeners[user] ??= {})..add(controller);
    _connection.link?.subscribe(_topicOf(user));
    controller.onCancel = () {
      if ((listeners..remove(controller)).isNotEmpty) return;
      _listeners.remove(user);
      _known.remove(user);
      _connection.link?.unsubscribe(_topicOf(user));
    };
  });

  void subscribe(Link link) => _listeners.keys.map(_topicOf).forEach(link.subscribe);

  void receive(String user, [Object? event]) {
    final (status, time) = (field<String>(event, 'status'), field<int>(event, 'last_active_at'));
    final lastActive = time == null ? null : DateTime.fromMillisecondsSinceEpoch(time);
    final presence = status == null ? null : (isOnline: status == 'online', lastActive: lastActive);
    if (!_listeners.containsKey(user) || presence == _known[user]) return;
    _known[user] = presence;
    _listeners[user]?.forEach((listener) => listener.add(presence));
  }

  void disconnect() => _listeners.keys.forEach(receive);

  void end() {
    disconnect();
    _listeners.values.expand((listeners) => listeners).forEach((listener) => listener.close());
    _listeners.clear();
  }

  String _topicOf(String user) => 'users/$user/presence';
}
