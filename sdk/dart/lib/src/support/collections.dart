import 'dart:math';

extension Grouping<T> on Iterable<T> {
  Map<K, List<T>> groupBy<K>(K Function(T) keyOf) {
    final groups = <K, List<T>>{};
    for (final item in this) {
      (groups[keyOf(item)] ??= []).add(item);
    }
    return groups;
  }
}

extension Least on Iterable<int?> {
  int? get least => nonNulls.fold<int?>(null, (least, next) => min(least ?? next, next));
}

bool listEquals<T>(List<T> a, List<T>? b) => a.length == b?.length && a.indexed.every((item) => item.$2 == b![item.$1]);

final _random = Random.secure();

String randomId([int length = 22]) => List.generate(length, (_) => _random.nextInt(36).toRadixString(36)).join();
