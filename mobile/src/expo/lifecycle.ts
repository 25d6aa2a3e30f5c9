import { addNetworkStateListener } from 'expo-network'
import { AppState } from 'react-native'
import type { Lifecycle } from '../phone'

export const lifecycle: Lifecycle = {
  isInForeground: () => AppState.currentState !== 'background',

  onForeground(listener) {
    let last = lifecycle.isInForeground()
    const subscription = AppState.addEventListener('change', state => {
      if (last === (state !== 'background')) return
      last = !last
      listener(last)
    })
    return () => { subscription.remove() }
  },

  onNetwork(listener) {
    let last = ''
    // Android also reports each change of the signal's strength.
    const subscription = addNetworkStateListener(({ type, isConnected, isInternetReachable }) => {
      const network = JSON.stringify([type, isConnected, isInternetReachable])
      if (network === last) return
      last = network
      if (isConnected) listener()
    })
    return () => { subscription.remove() }
  },
}
