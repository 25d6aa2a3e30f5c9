import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../storage/store.dart';
import '../support/async.dart';
import '../support/collections.dart';
import 'http.dart';
import 'issuer.dart';

const _guest = 'guest~';

/// One login of this device.
final class Grant {
  Grant(this.owner, this.device, this.token, this.addresses);

  factory Grant.fromJson(Object? json) => Grant(
    read(field(json, 'owner')),
    read(field(json, 'device')),
    Token.fromJson(field(json, 'token')),
    listOf(read<String>)(field(json, 'addresses')),
  );

  /// Has the form `namespace/name`, with the name as it was typed.
  final String owner;
  final String device;
  final Token token;

  /// Only these addresses get the tokens. Any server can show the lineage id, because that is public.
  final List<String> addresses;

  /// A guest has no token, and gets another id on each connection.
  bool get isGuest => owner.endsWith('/$_guest');

  bool replaces(Grant? other) => owner == other?.owner && device == other?.device;

  JsonObject toJson() => {'owner': owner, 'device': device, 'token': token, 'addresses': addresses};
}

/// The tokens of this device at one cluster (rules 1 to 4 of docs/build/clients.md).
final class Login {
  Login(this.http, this._secrets, this._issuer);

  /// A token that expires within these milliseconds is renewed before its use.
  static const _margin = 60000;
  static const _never = 8640000000000000;

  final Http http;
  final Storage _secrets;
  final Issuer _issuer;
  final _lock = Lock();
  String _device = '';
  Grant? _current;

  /// Has the logins whose logout has not reached the broker.
  List<Grant> _ended = [];
  bool _hasAskedIssuer = false;

  Grant? get current => _isUsable(_current) ? _current : null;
  List<String> get _addresses => http.nodes.configured;

  Future<void> load() async {
    final json = await _secrets.load('login');
    _device = field(json, 'device') ?? _newDevice();
    _current = tryRead(Grant.fromJson, field(json, 'current'));
    _ended = tryRead(listOf(Grant.fromJson), field(json, 'ended')) ?? [];
    if (current case final grant? when !_addresses.every(grant.addresses.contains)) await _update(grant, grant.token);
  }

  /// Returns a new login, which counts only after [keep]. Without [credentials] it asks the issuer.
  Future<Grant> create((String, String)? credentials, String? name, CancelToken cancel) => _lock.run(() async {
    // The broker may know two names as one user. The logout of one name must not end the other's login.
    final former = [..._ended, ?_current].where((old) => old.device == _device);
    final isTaken = credentials != null && former.any((old) => old.owner != _qualify(credentials.$1));
    final device = name ?? (isTaken ? _newDevice() : _device);
    final (owner, token) = switch (credentials) {
      null => await _identify(await _issuer.token(cancel, isForLogin: true), cancel),
      (final user, final password) => (
        _qualify(user),
        await _request('login', {'user': user, 'password': password, 'device': device}, cancel),
      ),
    };
    final grant = Grant(owner, device, token, _addresses);
    // The logout of an earlier login would also end this one.
    await _save(grant.replaces(_current) ? grant : _current, [..._ended]..removeWhere(grant.replaces));
    return grant;
  });

  /// Like [create], for a guest. It throws if the node admits no guests.
  Future<Grant> createGuest(CancelToken cancel) async {
    final caller = Whoami.fromJson(await http.request('/whoami', cancel));
    if (caller.user.isEmpty) throw offline('a page without a user came instead');
    return Grant('${caller.namespace}/$_guest', _device, const Token(expiresAt: _never), _addresses);
  }

  /// Makes a login the current one, and queues the logout of the former one.
  Future<void> keep(Grant? grant) => _lock.run(() async {
    final needsLogout = grant?.replaces(_current) != true && _current?.isGuest == false;
    if (grant != _current) await _save(grant, [..._ended, if (needsLogout) ?_current]);
  });

  /// Returns a valid token of the current login, other than one that the broker has [refused].
  ///
  /// The broker accepts a refresh token until its successor is used, and only a saved one is used.
  /// So the login survives a lost response, a failed save and a kill.
  Future<String> token(CancelToken cancel, {String? refused}) => _lock.run(() async {
    cancel.throwIfCancelled();
    final grant = current ?? (throw loggedOut);
    if (grant.isGuest) return '';
    final isIssued = grant.token.renewal == null;
    final mustAskIssuer = isIssued && _issuer.exists && !_hasAskedIssuer;
    if (_isFresh(grant.token) && grant.token.token != refused && !mustAskIssuer) return grant.token.token;
    await http.nodes.search(cancel); // A copy of the cluster would refuse the token, and so end the login.
    final (owner, next) = isIssued
        ? await _reissue(grant, cancel)
        : (grant.owner, await _renew(grant, cancel, rotate: true));
    // The user of the app may have changed. That user's token must not send the outbox.
    if (owner != grant.owner) {
      throw unauthenticated("The issuer's token is that of $owner, not of ${grant.owner}; log in again.");
    }
    await _update(grant, next);
    _hasAskedIssuer = true;
    return next.token;
  });

  /// Throws if the address leads to another cluster. The error is temporary while that one waits for a restore.
  Future<void> checkCluster(CancelToken cancel) async {
    if (http.isOutdated) await http.nodes.search(cancel);
    if (!http.isOutdated) return;
    try {
      if (current?.token.renewal case final renewal?) {
        await Http(http.nodes, http.nodes.lineage).request('/auth/renew', cancel, body: {'renewal': renewal});
      }
    } on ChatException catch (error) {
      if (error.isTemporary) rethrow;
    }
    throw unauthenticated('The address leads to another cluster; log in again.');
  }

  /// Sends the queued logouts. Those that fail for now wait for the next call.
  Future<void> sendLogouts(CancelToken cancel) async {
    if (_ended.any(_isUsable)) {
      await http.nodes.search(cancel).then((_) => _lock.run(() => _sendLogouts(cancel))).orNull();
    }
  }

  Future<void> _sendLogouts(CancelToken cancel) async {
    for (final grant in _ended.where(_isUsable)) {
      try {
        await _sendLogout(grant, cancel);
      } on ChatException catch (error) {
        if (error.isTemporary || error.isFault) return;
      }
      await _save(_current, [..._ended]..remove(grant));
    }
  }

  Future<void> _sendLogout(Grant grant, CancelToken cancel) async {
    final body = {if (grant.token.device == null) 'device': grant.device}; // An issuer's token names no device.
    try {
      await http.request('/auth/logout', cancel, body: body, token: grant.token.token);
    } on ChatException catch (error) {
      if (error.problem.status != 401 || grant.token.renewal == null) rethrow;
      await http.request('/auth/logout', cancel, body: body, token: (await _renew(grant, cancel)).token);
    }
  }

  String _newDevice() => 'Dart ${randomId()}';
  String _qualify(String user) => user.contains('/') ? user : 'chat/$user';
  bool _isUsable(Grant? grant) => grant != null && grant.addresses.any(_addresses.contains);
  bool _isFresh(Token token) => token.expiresAt > http.nodes.now + _margin;

  Future<Token> _renew(Grant grant, CancelToken cancel, {bool? rotate}) =>
      _request('renew', {'renewal': grant.token.renewal, 'rotate': ?rotate}, cancel);

  Future<Token> _request(String route, JsonObject body, CancelToken cancel) async {
    final token = Token.fromJson(await http.request('/auth/$route', cancel, body: body));
    return token.token.isEmpty ? throw offline('a page without a token came instead') : token;
  }

  Future<(String, Token)> _reissue(Grant grant, CancelToken cancel) async {
    final issued = await _issuer.token(cancel).onError<Object>((error, stack) async {
      // Only the refusal of the last token shows whether the login was revoked.
      try {
        await _identify(grant.token.token, cancel);
      } on ChatException catch (refusal) {
        if (refusal.problem.revoked == true) rethrow;
      }
      Error.throwWithStackTrace(error, stack);
    });
    return _identify(issued, cancel);
  }

  Future<(String, Token)> _identify(String token, CancelToken cancel) async {
    final caller = Whoami.fromJson(await http.request('/whoami', cancel, token: token));
    if (caller.user.isEmpty) throw offline('a page without a user came instead');
    return ('${caller.namespace}/${caller.user}', Token(token: token, expiresAt: caller.expiresAt ?? _never));
  }

  Future<void> _update(Grant grant, Token token) =>
      _save(Grant(grant.owner, grant.device, token, {...grant.addresses, ..._addresses}.toList()), _ended);

  Future<void> _save(Grant? current, List<Grant> ended) async {
    _device = current?.device ?? _device;
    await _secrets.save('login', {'device': _device, 'current': current, 'ended': ended});
    _current = current;
    _ended = ended;
  }
}
