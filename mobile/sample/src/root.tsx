import { LoginView, Madang, useSession, useTheme } from '@madang/react-native'
import { expoPhone } from '@madang/react-native/expo'
import { StatusBar, View } from 'react-native'
import { Messenger } from './messenger'

declare const process: { env: { EXPO_PUBLIC_MADANG_URL?: string } } // Metro puts in the value

const url = process.env.EXPO_PUBLIC_MADANG_URL ?? 'http://127.0.0.1:8080'
const phone = expoPhone({ url })

export function App() {
  return <Madang phone={phone} onProblem={console.warn}><Gate /></Madang>
}

/** Gate shows the messenger while a user is logged in, also without a network. */
function Gate() {
  const theme = useTheme()
  const { status } = useSession()
  return (
    <View style={{ flex: 1, backgroundColor: theme.background }}>
      <StatusBar barStyle={theme.isDark ? 'light-content' : 'dark-content'} />
      {status === 'logged-out' && <LoginView />}
      {status === 'logged-in' && <Messenger />}
    </View>
  )
}
