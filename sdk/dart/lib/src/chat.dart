import 'dart:typed_data';

import 'api/chat_exception.dart';
import 'api/generated.dart';
import 'interfaces.dart';
import 'network/calls.dart';
import 'network/connection.dart';
import 'network/http.dart';
import 'network/issuer.dart';
import 'network/known_clusters.dart';
import 'network/login.dart';
import 'network/nodes.dart';
import 'platform/platform.dart';
import 'platform/system.dart';
import 'room.dart';
import 'rooms/account.dart';
import 'rooms/message.dart';
import 'rooms/presence.dart';
import 'rooms/room_row.dart';
import 'storage/store.dart';
import 'support/async.dart';
import 'support/value_stream.dart';

enum ChatStatus {
  loggedOut,
  paused,

  /// The chat tries to connect.
  offline,
  online,
}

/// Makes the platform of each new chat. Tests replace it.
Platform Function() createPlatform = SystemPlatform.new;

/// The chat of an app. Open one for the whole app, in its main isolate.
final class Chat implements ChatApi {
  Chat._(this._nodes, this._storage, this._secrets, this._savesMessages, this._issuer);

  /// Reads the stored login and rooms, and begins to connect. It needs no network.
  ///
  /// [url] is the web address of a node or its load balancer, and [otherUrls] are more addresses of that cluster.
  /// [secrets] keeps the tokens instead of [store]. [issuer] is for [logInWithIssuer].
  /// Without [savesMessages], the store gets no rooms and no received messages.
  static Future<Chat> open(
    Uri url, {
    required Store store,
    Store? secrets,
    List<Uri> otherUrls = const [],
    TokenProvider? issuer,
    bool savesMessages = true,
    bool paused = false,
  }) async {
    final addresses = [url, ...otherUrls].map((each) {
      if (each.isScheme('http') || each.isScheme('https')) return Nodes.normalize('$each');
      throw ArgumentError.value(each, 'url', 'must be an address such as https://chat.example.com');
    });
    final (nodes, lock) = (Nodes([...addresses], createPlatform()), Lock());
    final tokens = Storage(secrets ?? store, lock, 'secret.');
    final chat = Chat._(nodes, Storage(store, lock), tokens, savesMessages, Issuer(issuer));
    await chat._clusters.load();
    await chat._loadCluster();
    if (!paused) chat.resume();
    return chat;
  }

  final Nodes _nodes;
  final Storage _storage, _secrets;
  final bool _savesMessages;
  final Issuer _issuer;
  final _changes = Notifier();
  final _cancel = CancelToken();
  final _lock = Lock();
  final _pushTokens = <String, String>{};
  late final _clusters = KnownClusters(_storage, _nodes);
  late Login _login;
  late String _section;
  Account? _account;
  Object? _failure;
  bool _isPaused = true;

  @override
  late final ValueStream<ChatStatus> status = _changes.watch(() {
    if (_connection == null) return ChatStatus.loggedOut;
    if (_connection?.link != null) return ChatStatus.online;
    return _isPaused ? ChatStatus.paused : ChatStatus.offline;
  });

  /// Has the id of the user who is logged in.
  @override
  late final ValueStream<String?> user = _changes.watch(() => _connection?.user);

  /// Whether the login is that of [logInAsGuest].
  @override
  late final ValueStream<bool> isGuest = _changes.watch(() => _connection?.isGuest ?? false);

  /// Has the user's rooms, with the newest messages first.
  late final ValueStream<List<ListedRoom>> rooms = _changes.watch(() => _account?.rooms ?? const []);

  /// The rooms with their unsent messages: pinned rooms first, and then by the newest sent or unsent message.
  @override
  late final ValueStream<List<RoomRow>> roomList = _changes.watch(() => _account?.roomRows ?? const []);

  /// The number for the app's icon. It follows the user's notification setting of each room.
  @override
  late final ValueStream<int> badge = _changes.watch(() => _account?.badge ?? 0);

  /// Counts the waiting items of the outbox. [logOut] drops them, so ask the user first.
  @override
  late final ValueStream<int> unsentCount = _changes.watch(() => _account?.outbox.waiting ?? 0);

  /// Whether the chat waits because a busy node has turned it away. It tries again by itself.
  late final ValueStream<bool> isBusy = _changes.watch(() => _connection?.isBusy ?? false);

  /// Whether the connected node is behind its cluster, so that new messages may be missing.
  late final ValueStream<bool> isBehind = _changes.watch(() => _connection?.isBehind ?? false);

  /// Has the newest failure that no caller gets: of the connection, the login, the store or a push token.
  late final ValueStream<Object?> lastError = _changes.watch(() => _connection?.lastError ?? _failure);

  Connection? get _connection => _account?.connection;
  Account get _current => _account ?? (throw loggedOut);
  Storage get _data => _storage.section(_section);
  String get _guestSection => '$_section.guest';

  /// A guest's section lies within the user's, so a logout clears both.
  String _sectionOf(Grant? grant) => grant?.isGuest == true ? _guestSection : _section;
  Storage _dataOf(Grant? grant) => _storage.section(_sectionOf(grant));

  /// Logs in as `name` or `namespace/name`. The login survives restarts, and deletes the data of another user.
  @override
  Future<void> logIn(String user, String password, {String? device}) =>
      _logIn(() => _login.create((user, password), device, _cancel));

  /// Logs in as the user whose token the issuer returns.
  Future<void> logInWithIssuer({String? device}) => _logIn(() => _login.create(null, device, _cancel));

  /// Registers a user and logs in. The node's `auth.register` decides whether that needs a [registrationToken].
  Future<void> signUp(String user, String password, {String? name, String? registrationToken}) => _logIn(() async {
    final body = {'user': user, 'password': password, 'name': ?name, 'token': ?registrationToken};
    await _login.http.request('/users', _cancel, body: body);
    return _login.create((user, password), null, _cancel);
  });

  /// Reads public rooms without an account, until the next login.
  ///
  /// The data of the former user stays hidden in the store for that user's next login, unless you call [logOut].
  Future<void> logInAsGuest() => _logIn(() => _login.createGuest(_cancel));

  /// Deletes the user's data, and ends the login with its pushes. Without a network, a later [resume] ends them.
  @override
  Future<void> logOut() async {
    await _switchUser(_forgetUser);
    await _login.sendLogouts(_cancel);
  }

  /// Connects at once, or checks the open connection. Call it when the app is resumed, and when its network changes.
  void resume() {
    _isPaused = false;
    _connection?.setPaused(false);
    _account?.removeExpired();
    _reportFailureOf(_login.sendLogouts(_cancel));
  }

  /// Sends the outbox, saves and disconnects, so that pushes begin. It completes when that is done, or after 20 s.
  Future<void> pause() async {
    _isPaused = true;
    _connection?.setPaused(true);
    await _account?.save();
    await _connection?.untilPaused();
    await _account?.save();
  }

  /// Pauses, and ends all streams and timers. The login stays in the store.
  Future<void> close() async {
    await pause();
    _cancel.cancel();
    _changes.close();
    await _lock.run(_endAccount);
  }

  /// Registers a token for pushes, for this login and later ones. Call it at each launch. An empty token removes it.
  void setPushToken(String provider, String token) {
    _pushTokens[provider] = token;
    _account?.pushTokens.send(_pushTokens);
  }

  /// Opens a room with its saved messages. It needs no network.
  @override
  Future<Room> openRoom(String id) async => openRoomOf(_current, id);

  /// Opens the room with another user. Its first message creates it.
  @override
  Future<Room> openDirectRoom(String other) async =>
      openRoom('dm~${([_current.connection.user, other]..sort()).join('~')}');

  /// Follows a user while you listen. The value is null without a connection, or if you may not see the user.
  Stream<Presence?> presenceOf(String user) => _current.presence.watch(checkName(user));

  /// Sets the user's profile picture from a JPEG, PNG, GIF or WebP file. Null removes the picture.
  Future<void> setAvatar(Uint8List? picture) async {
    final connection = _current.connection;
    await connection.online(); // Only the node knows the user's id.
    final (path, method) = ('/users/${connection.user}/avatar', picture == null ? 'DELETE' : 'PUT');
    await connection.request(path, connection.cancel, body: picture, method: method);
  }

  /// Turns the `avatar` of a member, peer or sender into an absolute URL. It returns null unless that is a web address.
  @override
  Uri? avatarUrl(String? avatar) {
    if (avatar == null) return null;
    final url = Uri.tryParse(avatar.startsWith('/') ? _nodes.url + avatar : avatar);
    return url != null && (url.isScheme('http') || url.isScheme('https')) ? url : null;
  }

  /// Makes a call once, such as `Call.roomJoin(room: 'club')`. It waits up to 15 s for a connection.
  @override
  Future<T> call<T>(Call<T> call) async {
    final connection = _current.connection;
    return connection.callOnce(await connection.online(), call);
  }

  Future<void> _logIn(Future<Grant> Function() createGrant) => _switchUser(() async {
    await _nodes.search(_cancel);
    if (_login.http.isOutdated) {
      await _leaveAccount();
      await _loadCluster();
    }
    final grant = await createGrant();
    await _account?.save();
    _endAccount();
    if (!await _owns(grant)) {
      await (grant.isGuest ? _dataOf(grant).clear() : _deleteData());
      await _dataOf(grant).save('owner', grant.owner);
    }
    await _login.keep(grant);
    if (!grant.isGuest) await _storage.section(_guestSection).clear();
    await _startAccount();
    _reportFailureOf(_login.sendLogouts(_cancel));
  });

  /// Runs the changes of the user and of the cluster one after the other.
  Future<void> _switchUser(Future<void> Function() change) async {
    if (_cancel.isCancelled) throw StateError('The chat is closed; open a new one.');
    await _issuer.changeUser(() => _lock.run(change)).whenComplete(_changes.notify);
  }

  /// Loads the login and the data of the cluster at the address. The data of a former cluster stays in the store.
  Future<void> _loadCluster() async {
    final section = _clusters.section;
    final login = Login(Http(_nodes, _nodes.lineage), _secrets.section(section), _issuer);
    await _clusters.save();
    await login.load();
    _section = section;
    _login = login;
    await (await _dataOf(login.current).load('owner') == null ? _forgetUser() : _startAccount());
  }

  /// The broker's id of a user can differ from the name that was typed, so both count.
  Future<bool> _owns(Grant grant) async {
    final (owner, id) = (await _dataOf(grant).load('owner'), await _dataOf(grant).load('user'));
    return owner is String && [owner, if (id != null) '${owner.split('/').first}/$id'].contains(grant.owner);
  }

  Future<void> _startAccount() async {
    final grant = _login.current;
    if (grant == null || !await _owns(grant)) return;
    final ([namespace, ..., name], id) = (grant.owner.split('/'), await _dataOf(grant).load('user'));
    final connection = Connection(_login, namespace, id is String ? id : name, _changes);
    final account = Account(
      connection,
      _storage.section(_sectionOf(grant), connection.cancel),
      _clusters,
      savesMessages: _savesMessages,
    );
    await account.load();
    _account = account..pushTokens.send(_pushTokens);
    _failure = null;
    connection.setPaused(_isPaused);
    _reportFailureOf(connection.run(account).onError<ChatException>((error, _) => _endLogin(account, error)));
  }

  Future<void> _endLogin(Account account, ChatException error) async {
    if (_cancel.isCancelled) return;
    await _switchUser(() async {
      if (_account != account) return;
      _failure = error;
      // Any other refusal can come from a wrong clock or key, and must not delete the outbox.
      await (error.problem.revoked == true && !account.connection.isGuest ? _forgetUser() : _leaveAccount());
    });
  }

  /// Keeps the data. Somebody else may use the device from now on, so only a new login opens it again.
  Future<void> _leaveAccount() async {
    await _account?.save();
    _endAccount();
    await _login.keep(null);
  }

  Future<void> _forgetUser() async {
    _endAccount();
    await _deleteData();
    await _login.keep(null);
  }

  /// Deletes the owner first. After a kill, the next start finds none and deletes the rest.
  Future<void> _deleteData() async {
    if (_login.current?.isGuest == true) await _storage.section(_guestSection).delete('owner');
    await _data.delete('owner');
    await _data.clear();
  }

  void _endAccount() {
    _account?.end();
    _account = null;
  }

  void _reportFailureOf(Future<void> work) => work.catchError((Object error) {
    _failure = error;
    _changes.notify();
  });
}
