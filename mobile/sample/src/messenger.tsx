// The navigation of the sample. The screens only call back, so React Navigation or Expo Router can replace this file.

import { AccountView, Layer, NewGroupView, PeopleList, RoomList, RoomView, useNotificationTap } from '@madang/react-native'
import { useEffect, useMemo, useState } from 'react'
import { BackHandler, Platform, View } from 'react-native'
import { SafeAreaInsetsContext, useSafeAreaInsets } from 'react-native-safe-area-context'
import { TabBar, type Tab } from './tab-bar'

type Page = { room: string } | 'new-group'

export function Messenger() {
  const [tab, setTab] = useState<Tab>('chats')
  const [page, setPage] = useState<Page>()
  const open = (room: string) => { setPage({ room }) }
  const close = () => { setPage(undefined) }
  useNotificationTap(open, list => {
    close()
    setTab(list)
  })

  useEffect(() => {
    if ((!page && tab === 'chats') || Platform.OS !== 'android') return undefined
    const subscription = BackHandler.addEventListener('hardwareBackPress', () => {
      if (page) setPage(undefined)
      else setTab('chats')
      return true
    })
    return () => { subscription.remove() }
  }, [page, tab])

  // The tabs stay mounted below a page, so their lists keep their scroll position. Opening a page does not render them again.
  const tabs = useMemo(() => <Tabs tab={tab} onChoose={setTab} onPage={setPage} />, [tab])
  return (
    <>
      <Layer isCovered={page !== undefined}>{tabs}</Layer>
      {page && <Layer>{page === 'new-group' ? <NewGroupView onOpen={open} onBack={close} /> : <RoomView room={page.room} onOpen={open} onBack={close} />}</Layer>}
    </>
  )
}

function Tabs({ tab, onChoose, onPage }: { tab: Tab; onChoose: (tab: Tab) => void; onPage: (page: Page) => void }) {
  const insets = useSafeAreaInsets()
  const open = (room: string) => { onPage({ room }) }
  return (
    <>
      {/* The tab bar covers the lower inset. */}
      <SafeAreaInsetsContext.Provider value={{ ...insets, bottom: 0 }}>
        <View style={{ flex: 1 }}>
          {tab === 'people' && <PeopleList onOpen={open} />}
          {tab === 'chats' && <RoomList onOpen={open} onNewGroup={() => { onPage('new-group') }} />}
          {tab === 'account' && <AccountView />}
        </View>
      </SafeAreaInsetsContext.Provider>
      <TabBar chosen={tab} onChoose={onChoose} />
    </>
  )
}
