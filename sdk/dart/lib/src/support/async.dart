import 'dart:async';

import '../api/chat_exception.dart';
import 'value_stream.dart';

extension Durations on int {
  Duration get milliseconds => Duration(milliseconds: this);
  Duration get seconds => Duration(seconds: this);
}

extension Bounds on Duration {
  Duration atLeast(Duration other) => this < other ? other : this;
  Duration atMost(Duration other) => this > other ? other : this;
}

/// Ends the waits of a login, a connection or a request. A future cannot be cancelled, so each wait takes a token.
final class CancelToken {
  final _callbacks = <void Function()>{};
  ChatException? _reason;

  bool get isCancelled => _reason != null;

  void cancel([ChatException? reason]) {
    _reason ??= reason ?? offline('the request was cancelled');
    for (final callback in [..._callbacks]) {
      callback();
    }
  }

  void throwIfCancelled() {
    if (_reason case final reason?) throw reason;
  }

  /// Returns the result of [future], or throws as soon as the token is cancelled.
  Future<T> race<T>(Future<T> future) async {
    final cancelled = Completer<T>();
    void abort() => cancelled.reject(_reason!);
    _callbacks.add(abort);
    if (isCancelled) abort();
    try {
      return await Future.any([future, cancelled.future]);
    } finally {
      _callbacks.remove(abort);
      throwIfCancelled();
    }
  }

  /// Runs [body] with a token that ends with this one, and when [body] has returned.
  Future<T> nest<T>(Future<T> Function(CancelToken inner) body) async {
    throwIfCancelled();
    final inner = CancelToken();
    try {
      return await race(body(inner));
    } finally {
      inner.cancel(_reason);
    }
  }

  /// Checks a condition at each notification, and returns whether it has held within the [timeout].
  Future<bool> until(Notifier changes, bool Function() holds, {Duration? timeout}) async {
    final result = Completer<bool>();
    void check() => holds() ? result.resolve(true) : null;
    final timer = timeout == null ? null : Timer(timeout, () => result.resolve(false));
    changes.listeners.add(check);
    check();
    try {
      return await race(result.future);
    } finally {
      timer?.cancel();
      changes.listeners.remove(check);
    }
  }

  Future<void> sleep(Duration duration) => until(Notifier(), () => false, timeout: duration);
}

/// Only the first result counts.
extension FirstResult<T> on Completer<T> {
  void resolve(T value) => isCompleted ? null : complete(value);
  void reject(Object error) => isCompleted ? null : completeError(error);
}

extension Refusable<T> on Future<T> {
  /// Returns null instead of throwing a [ChatException].
  Future<T?> orNull() => then<T?>((value) => value).onError<ChatException>((_, _) => null);
}

/// Runs operations one after the other, in the order of the calls.
final class Lock {
  Future<void> _last = Future.value();
  int _users = 0;

  bool get isLocked => _users > 0;

  Future<T> run<T>(FutureOr<T> Function() operation) {
    _users++;
    final result = _last.then((_) => operation()).whenComplete(() => _users--);
    _last = result.then<void>((_) {}, onError: (_) {});
    return result;
  }
}
