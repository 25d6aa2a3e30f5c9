// Without a native side, the provider of safe areas never learns its size and renders no children.
jest.mock('react-native-safe-area-context', () => jest.requireActual<{ default: object }>('react-native-safe-area-context/jest/mock').default)
