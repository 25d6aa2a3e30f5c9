// Runs the tests in simulated time. The SDK has no dependencies, so it does not use package:test.
import 'dart:io';

import 'backups.dart';
import 'codec.dart';
import 'contract.dart';
import 'feeds.dart';
import 'files.dart';
import 'issuer.dart';
import 'messenger_model.dart';
import 'network.dart';
import 'simulation.dart';
import 'store.dart';
import 'story.dart';

/// An argument selects the tests whose names contain it.
Future<void> main(List<String> arguments) async {
  for (final declare in [
    codecTests,
    contractTests,
    storyTests,
    networkTests,
    issuerTests,
    storeTests,
    backupTests,
    fileTests,
    feedTests,
    messengerModelTests,
  ]) {
    declare();
  }
  var (passed, failed) = (0, 0);
  for (final (name, body) in tests.where((test) => arguments.every(test.$1.contains))) {
    try {
      await simulate(body);
      passed++;
    } catch (error, stack) {
      failed++;
      print("FAILED $name\n$error\n$stack  repeat: dart sdk/dart/test/all.dart '$name'");
    }
  }
  print('$passed passed, $failed failed');
  exit(failed == 0 && passed > 0 ? 0 : 1);
}
