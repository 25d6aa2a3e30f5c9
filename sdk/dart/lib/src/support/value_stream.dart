import 'dart:async';

/// A stream with a current [value], such as the `initialData` of a `StreamBuilder`.
///
/// Each listener gets the current value first. A paused listener skips to the newest value.
final class ValueStream<T> extends Stream<T> {
  ValueStream._(this._notifier, this._read);

  final Notifier _notifier;
  final T Function() _read;

  T get value => _read();

  @override
  bool get isBroadcast => true;

  @override
  StreamSubscription<T> listen(
    void Function(T)? onData, {
    Function? onError,
    void Function()? onDone,
    bool? cancelOnError,
  }) => Stream<T>.multi(_serve).listen(onData, onError: onError, onDone: onDone, cancelOnError: cancelOnError);

  void _serve(MultiStreamController<T> controller) {
    var last = value;
    void update() {
      if (controller.isPaused || controller.isClosed) return;
      if (value case final next when next != last) controller.add(last = next);
      if (_notifier.isClosed) controller.close();
    }

    controller
      ..add(last)
      ..onResume = update
      ..onCancel = () => _notifier.listeners.remove(update);
    _notifier.listeners.add(update);
    update();
  }
}

/// A [ValueStream] whose value you set, for the fake of a chat, a room or a feed in a test.
final class MutableValueStream<T> extends ValueStream<T> {
  MutableValueStream(T initial) : _value = initial, super._(Notifier(), () => initial);

  T _value;

  @override
  T get value => _value;

  set value(T next) {
    _value = next;
    _notifier.notify();
  }
}

/// Announces that some state may have changed.
final class Notifier {
  final listeners = <void Function()>{};
  bool isClosed = false;

  /// Returns a stream of the results of [read]. It leaves out a result that equals the one before.
  ValueStream<T> watch<T>(T Function() read) => ValueStream._(this, read);

  /// Returns a stream of the [events] that closes with this notifier.
  Stream<T> untilClosed<T>(Stream<T> events) => Stream.multi(isBroadcast: true, (controller) {
    final subscription = events.listen((event) => isClosed ? null : controller.add(event));
    void check() => isClosed ? controller.close().ignore() : null;
    listeners.add(check);
    controller.onCancel = () {
      listeners.remove(check);
      return subscription.cancel();
    };
    check();
  });

  void notify() {
    for (final listener in [...listeners]) {
      listener();
    }
  }

  void close() {
    isClosed = true;
    notify();
  }
}
