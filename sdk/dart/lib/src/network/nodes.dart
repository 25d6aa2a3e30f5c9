import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../platform/platform.dart';
import '../support/async.dart';
import '../support/value_stream.dart';

typedef _Survey = ({String url, String lineage, Iterable<String> others});

/// The addresses of a cluster: those that the app has given, and those that nodes have named.
final class Nodes {
  Nodes(this.configured, this.platform) : _given = configured, url = configured.first;

  static const _mostLearned = 8;

  /// Has the app's addresses, also after the namespace has moved.
  final List<String> configured;
  final Platform platform;

  /// Only this address may get a token or a password.
  String url;
  String lineage = '';
  List<String> learned = [];

  /// Whether the next use of [url] needs a search first.
  bool isDoubtful = false;

  /// The number of running uploads. A ping can queue behind their bytes.
  int uploads = 0;

  /// The milliseconds by which the nodes' clock is ahead of the device's.
  int skew = 0;

  List<String> _given;
  final _failed = <String>{};
  String? _referred;

  /// The time of the nodes, which decides when tokens and messages expire.
  int get now => platform.now + skew;
  bool get isAtGivenAddress => _given.contains(url);

  void recordSuccess(String address) {
    url = address;
    isDoubtful = false;
    _referred = null;
    _failed.clear();
  }

  /// Lets the next search ask this address last.
  void recordFailure(String address) {
    _failed
      ..remove(address)
      ..add(address);
    isDoubtful |= address == url;
  }

  /// Lets the next search begin with the first of these addresses.
  void prefer(List<String> addresses) {
    if (addresses.isEmpty) return;
    _learn(addresses);
    _referred = addresses.first;
    _failed.remove(_referred);
    isDoubtful = true;
  }

  /// Throws unless a node with this lineage id may be used. Only a given address can bring another id.
  void accept(String address, String shown) {
    if (!_given.contains(address) && (shown.isEmpty || shown != lineage)) throw otherCluster;
    if (shown.isEmpty || shown == lineage) return;
    lineage = shown;
    learned = [];
  }

  /// Changes to the cluster to which the namespace has moved.
  bool followMove(String? address) {
    if (address == null || !_isPermitted(address)) return false;
    _given = [normalize(address)];
    learned = [];
    recordSuccess(_given.first);
    return true;
  }

  Future<void> searchIfDoubtful(CancelToken cancel) async {
    if (!isDoubtful) return;
    if (_candidates.length > 1) return search(cancel);
    url = _given.first;
  }

  /// Changes to the first node that responds, and learns the addresses that it names.
  Future<void> search(CancelToken cancel) async {
    final found = await _race(cancel, _survey);
    url = found.url;
    isDoubtful = false;
    _learn(found.others);
  }

  /// Returns an address whose node is not behind. It can be [url], if that leads to a load balancer.
  Future<String> findHealthy(CancelToken cancel) async {
    final found = await _race(cancel, (address, cancel) async {
      await _get(address, 'health?check=leader', cancel);
      final found = await _survey(address, cancel);
      return found.lineage == lineage ? found : throw otherCluster;
    });
    return found.url;
  }

  /// Returns the web addresses for WebSocket URLs that are separated by spaces, as in a server reference.
  static List<String> addressesIn(String reference) => [
    for (final match in RegExp(r'\bws(s?://\S+)/mqtt\b').allMatches(reference)) 'http${match[1]}',
  ];

  static String normalize(String address) => address.replaceFirst(RegExp(r'/+$'), '');

  /// A chat that began with TLS never uses an address without it.
  bool _isPermitted(String address) =>
      address.startsWith('https://') || [address, ..._given].every((each) => each.startsWith('http://'));

  /// Keeps the former addresses too, because a node that is cut off names no others.
  void _learn(Iterable<String> addresses) => learned = {...addresses, ...learned}.take(_mostLearned).toList();

  List<String> get _candidates {
    final usable = {..._given, ...learned.where(_isPermitted)};
    final untried = {?_referred, url, ...usable}.difference(_failed);
    return [...untried, ..._failed].where(usable.contains).toList();
  }

  /// Asks the candidates in order. Each has a second before the next one is asked too.
  Future<_Survey> _race(CancelToken outer, Future<_Survey> Function(String, CancelToken) ask) =>
      outer.nest((cancel) async {
        final (addresses, progress, errors) = (_candidates, Notifier(), <String, Object>{});
        _Survey? winner;
        Future<void> attempt(String address) async {
          try {
            final found = await ask(address, cancel);
            if (winner == null) accept(address, found.lineage);
            winner ??= found;
          } catch (error) {
            errors[address] = error;
          }
          progress.notify();
        }

        for (final address in addresses.takeWhile((_) => winner == null)) {
          attempt(address).ignore();
          await cancel.until(progress, () => winner != null || errors.containsKey(address), timeout: 1.seconds);
        }
        await cancel.until(progress, () => winner != null || errors.length == addresses.length, timeout: 20.seconds);
        if (winner case final found?) return found;
        final error = errors[_given.first];
        throw error is ChatException && error.isTemporary ? error : offline('no node was found at ${_given.first}');
      });

  Future<_Survey> _survey(String address, CancelToken cancel) async {
    final found = await _get(address, 'connect', cancel);
    final servers = field<List<Object?>>(found, 'servers') ?? (throw offline('$address is no Madang node'));
    final others = servers.expand((server) => addressesIn(field(server, 'ws') ?? ''));
    return (url: address, lineage: field<String>(found, 'lineage') ?? '', others: others);
  }

  Future<JsonObject> _get(String address, String path, CancelToken cancel) =>
      fetch((method: 'GET', url: '$address/api/v1/$path', headers: {}, body: null), cancel);

  /// Returns the body of a success. The page of a proxy or a captive portal never counts as the broker's refusal.
  Future<JsonObject> fetch(Request request, CancelToken cancel) async {
    cancel.throwIfCancelled();
    final (:status, :body, :retryAfter) = await platform.send(request, cancel);
    final json = tryDecode(body);
    if (status ~/ 100 == 2 && json is JsonObject) return json;
    final problem = tryRead(Problem.fromJson, json);
    if (problem != null && problem.code.isNotEmpty && problem.status == status) throw ChatException(problem);
    if (status == 413 && request.method == 'PUT') throw partTooLarge;
    final reason = 'a page with the status $status came instead';
    throw retryAfter == null ? offline(reason) : busy(reason, retryAfter);
  }
}
