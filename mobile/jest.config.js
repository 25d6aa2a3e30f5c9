const android = { ...require('jest-expo/android/jest-preset') }
delete android.watchPlugins

module.exports = {
  ...android,
  roots: ['<rootDir>/src', '<rootDir>/test'],
  testMatch: ['**/*.test.ts?(x)'],
  reporters: ['default', '<rootDir>/test/reporter.mjs'],
  testTimeout: 120_000,
  setupFiles: [...android.setupFiles, '<rootDir>/test/setup.ts'],
  transformIgnorePatterns: android.transformIgnorePatterns.map(pattern => pattern.replace('(.pnpm|', '(.pnpm|mqtt/dist|')),
  // @madang/chat is a link to web/client. From there, these modules would resolve to the copies in web/node_modules.
  modulePaths: ['<rootDir>/node_modules'],
  moduleNameMapper: {
    ...android.moduleNameMapper,
    '^react(/.*)?$': '<rootDir>/node_modules/react$1',
    '^mqtt$': '<rootDir>/node_modules/mqtt/dist/mqtt.esm.js',
  },
}
