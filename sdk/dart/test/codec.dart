import 'package:madang/src/platform/mqtt.dart';

import 'simulation.dart';

final List<(List<int>, String?)> samples = [
  ([0x20, 20, 0, 0, 17, 0x21, 1, 0, 0x27, 0, 1, 0, 0, 0x2A, 0, 0x26, 0, 1, 0x61, 0, 1, 0x62], '0 256 65536 {a: b}'),
  ([0x90, 4, 0, 1, 0, 1], null),
  ([0x31, 7, 0, 1, 0x74, 0, 0xEB, 0xB0, 0xA9], 'null t 방'),
  ([0x32, 0x8A, 1, 0, 1, 0x74, 1, 2, 2, 1, 1, ...List.filled(130, 0x78)], '258 t ${'x' * 130}'),
  ([0x40, 2, 0, 7], '7 0'),
  ([0x40, 3, 0, 8, 0x87], '8 135'),
  ([0xD0, 0], null),
  ([0xE0, 6, 0x9C, 4, 0x1C, 0, 1, 0x73], '156 s'),
];

String describe(ServerPacket packet) => switch (packet) {
  Connack(outcome: final it) => '${it.reason} ${it.receiveMaximum} ${it.maximumPacketSize} ${it.user}',
  Publish() => '${packet.id} ${packet.topic} ${packet.payload}',
  Puback() => '${packet.id} ${packet.outcome.reason}',
  Disconnect(:final outcome) => '${outcome.reason} ${outcome.serverReference}',
};

bool isRefused(List<int> bytes) {
  try {
    PacketDecoder().decode(bytes);
    return false;
  } on FormatException {
    return true;
  }
}

void codecTests() {
  test('every split gives the same packets', () {
    final bytes = [for (final (bytes, _) in samples) ...bytes];
    void check(Iterable<List<int>> parts) =>
        expect([...parts.expand(PacketDecoder().decode).map(describe)], [for (final (_, want) in samples) ?want]);
    check(bytes.map((byte) => [byte]));
    for (var first = 0; first < bytes.length; first++) {
      for (var second = first; second < bytes.length; second++) {
        check([bytes.sublist(0, first), bytes.sublist(first, second), bytes.sublist(second)]);
      }
    }
  });

  test('damaged bytes throw only a FormatException', () {
    for (final (bytes, _) in samples) {
      for (var change = 0; change < bytes.length * 256; change++) {
        isRefused([...bytes]..[change ~/ 256] = change % 256);
      }
    }
    expect(isRefused([0x30, 0x80, 0x80, 0x80, 0x80]), true);
  });

  test('lengths at their limits', () {
    const lengths = {
      127: [0x7F],
      128: [0x80, 1],
      16383: [0xFF, 0x7F],
      16384: [0x80, 0x80, 1],
    };
    lengths.forEach((length, encoded) {
      final payload = 'x' * (length - 8);
      expect(Publish('방', payload, id: 258).encode(), [
        0x32,
        ...encoded,
        0,
        3,
        0xEB,
        0xB0,
        0xA9,
        1,
        2,
        0,
        ...payload.codeUnits,
      ]);
    });
  });
}
