import '../api/json.dart';
import '../storage/store.dart';
import '../support/collections.dart';
import 'nodes.dart';

/// Remembers which cluster each address leads to, so that the chat finds its data without a network.
final class KnownClusters {
  KnownClusters(this._storage, this._nodes);

  /// A smaller error of the device's clock, in milliseconds, is not worth a write.
  static const _skewTolerance = 5000;

  final Storage _storage;
  final Nodes _nodes;
  JsonObject _addresses = {};
  Map<String, String> _sections = {};
  int _skew = 0;

  /// The random prefix of the current lineage's keys. So a reinstalled app finds no old login in the Keychain.
  String get section => _sections[_nodes.lineage] ??= randomId(12);

  /// Gives the nodes what an earlier run has learned.
  Future<void> load() async {
    final json = await _storage.load('clusters');
    _addresses = field(json, 'addresses') ?? {};
    _sections = tryRead(mapOf(read<String>), field(json, 'sections')) ?? {};
    _nodes.skew = _skew = field(json, 'skew') ?? 0;
    final known = _nodes.configured.map((address) => _addresses[address]).nonNulls.firstOrNull;
    _nodes.lineage = field(known, 'lineage') ?? '';
    _nodes.learned = tryRead(listOf(read<String>), field(known, 'learned')) ?? [];
  }

  Future<void> save() {
    for (final address in _nodes.configured) {
      if (_nodes.lineage.isNotEmpty) _addresses[address] = {'lineage': _nodes.lineage, 'learned': _nodes.learned};
    }
    if ((_nodes.skew - _skew).abs() > _skewTolerance) _skew = _nodes.skew;
    return _storage.update('clusters', {'addresses': _addresses, 'sections': _sections, 'skew': _skew});
  }
}
