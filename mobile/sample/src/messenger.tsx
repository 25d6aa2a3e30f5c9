// The navigation of the sample. The screens only call back, so React Navigation or Expo Router can replace this file.

import { AccountView, NewGroupView, PeopleList, RoomList, RoomView, useNotificationTap } from '@madang/react-native'
import { useEffect, useState } from 'react'
import { BackHandler, Platform, View } from 'react-native'
import { SafeAreaInsetsContext, useSafeAreaInsets } from 'react-native-safe-area-context'
import { TabBar, type Tab } from './tab-bar'

type Place = { tab: Tab } | { room: string } | 'new-group'

const home: Place = { tab: 'chats' }

export function Messenger() {
  const insets = useSafeAreaInsets()
  const [place, setPlace] = useState(home)
  const open = (room: string) => { setPlace({ room }) }
  const goHome = () => { setPlace(home) }
  useNotificationTap(open)

  useEffect(() => {
    if (place === home || Platform.OS !== 'android') return undefined
    const subscription = BackHandler.addEventListener('hardwareBackPress', () => {
      setPlace(home)
      return true
    })
    return () => { subscription.remove() }
  }, [place])

  if (place === 'new-group') return <NewGroupView onOpen={open} onBack={goHome} />
  if ('room' in place) return <RoomView room={place.room} onOpen={open} onBack={goHome} />
  return (
    <>
      {/* The tab bar covers the lower inset. */}
      <SafeAreaInsetsContext.Provider value={{ ...insets, bottom: 0 }}>
        <View style={{ flex: 1 }}>
          {place.tab === 'people' && <PeopleList onOpen={open} />}
          {place.tab === 'chats' && <RoomList onOpen={open} onNewGroup={() => { setPlace('new-group') }} />}
          {place.tab === 'account' && <AccountView />}
        </View>
      </SafeAreaInsetsContext.Provider>
      <TabBar chosen={place.tab} onChoose={tab => { setPlace(tab === 'chats' ? home : { tab }) }} />
    </>
  )
}
