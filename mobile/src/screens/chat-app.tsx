import { useChat, useContacts } from '@madang/chat/react'
import { useMemo, useState } from 'react'
import { Pressable, StatusBar, StyleSheet, View } from 'react-native'
import { SafeAreaInsetsContext, useSafeAreaInsets } from 'react-native-safe-area-context'
import { useNotificationTap, useSession } from '../session/context'
import { AccountView } from './account/account-view'
import { LoginView } from './account/login-view'
import { useAccountRights } from './account/rights'
import { LookProvider, useTexts, useTheme, type LookProps } from './look'
import { Badge, Icon, Label, layout, nativeLabel, type IconName } from './parts/basics'
import { useOverlay } from './parts/overlay'
import { Layer, Screen, useBackButton } from './parts/screen'
import { useStable } from './parts/stable'
import { NewGroupView } from './people/new-group'
import { PeopleList } from './people/people-list'
import { RoomList, type RoomListProps } from './room-list'
import { RoomView, type RoomViewProps } from './room/room-view'

export type ChatAppProps = LookProps & Pick<RoomListProps, 'renderRow'> & Pick<RoomViewProps, 'renderMessage' | 'memberTypes'>

/** ChatApp is a whole messenger: the login, three tabs, and a stack of rooms above them. */
export function ChatApp({ theme, texts, ...props }: ChatAppProps) {
  return <LookProvider theme={theme} texts={texts}><App {...props} /></LookProvider>
}

function App(props: ChatAppProps) {
  const theme = useTheme()
  const { status } = useSession()
  return (
    <View style={[layout.fill, { backgroundColor: theme.background }]}>
      <StatusBar barStyle={theme.isDark ? 'light-content' : 'dark-content'} />
      {status === 'logged-out' && <LoginView />}
      {status === 'logged-in' && <Screen><Stack {...props} /></Screen>}
    </View>
  )
}

type Tab = 'people' | 'chats' | 'account'
type Place = { room: string } | 'new-group'

function Stack({ renderRow, renderMessage, memberTypes }: ChatAppProps) {
  const { close } = useOverlay()
  const insets = useSafeAreaInsets()
  const aboveTabs = useMemo(() => ({ ...insets, bottom: 0 }), [insets])
  const [tab, setTab] = useState<Tab>('chats')
  const [stack, setStack] = useState<readonly Place[]>([])
  const top = stack.at(-1)
  const pop = () => { setStack(stack.slice(0, -1)) }
  const open = useStable((room: string) => {
    close()
    setTab('chats')
    setStack([{ room }])
  })
  const [listTaps, setListTaps] = useState(0) // a new list has no search or archive, which would hide the invitation or request
  useNotificationTap(open, list => {
    close()
    setTab(list)
    setStack([])
    setListTaps(count => count + 1)
  })
  useBackButton(top ? pop : tab === 'chats' ? undefined : () => { setTab('chats') })

  // The list of rooms stays mounted below the other pages, and does not render again with them.
  const rooms = useMemo(() => <RoomList onOpen={open} onNewGroup={() => { setStack(['new-group']) }} renderRow={renderRow} />, [open, renderRow])
  return (
    <>
      <Layer isCovered={top !== undefined}>
        <SafeAreaInsetsContext.Provider value={aboveTabs}>
          <View key={listTaps} style={layout.fill}>
            <Layer isCovered={tab !== 'chats'}>{rooms}</Layer>
            {tab === 'people' && <Layer><PeopleList onOpen={open} /></Layer>}
            {tab === 'account' && <Layer><AccountView /></Layer>}
          </View>
        </SafeAreaInsetsContext.Provider>
        <Tabs tab={tab} onChange={setTab} />
      </Layer>
      {top && (
        <Layer>
          {top === 'new-group'
            ? <NewGroupView onOpen={open} onBack={pop} />
            : <RoomView room={top.room} onBack={pop} onOpen={room => { setStack([...stack, { room }]) }} renderMessage={renderMessage} memberTypes={memberTypes} />}
        </Layer>
      )}
    </>
  )
}

function Tabs({ tab, onChange }: { tab: Tab; onChange: (tab: Tab) => void }) {
  const theme = useTheme()
  const t = useTexts()
  const { badge } = useChat()
  const requests = useContacts().items.filter(({ status }) => status === 'requested').length
  const { canRequestContacts } = useAccountRights()
  const tabs: [Tab, IconName, number][] = [['chats', 'bubble', badge], ['account', 'person', 0]]
  if (canRequestContacts || requests > 0) tabs.unshift(['people', 'people', requests])
  return (
    <View role="tablist" style={[styles.tabs, { paddingBottom: useSafeAreaInsets().bottom, borderColor: theme.line }]}>
      {tabs.map(([name, icon, count]) => {
        const color = name === tab ? theme.accent : theme.secondaryText
        const news = name === 'people' ? t.newRequests(count) : t.unread(count)
        return (
          <Pressable
            key={name} role="tab" aria-label={nativeLabel(count > 0 ? `${t[name]}, ${news}` : t[name])} aria-selected={name === tab}
            onPress={() => { onChange(name) }} style={styles.tab}
          >
            <Icon name={icon} size={26} color={color} />
            <Label kind="small" color={color} style={name === tab && styles.chosen}>{t[name]}</Label>
            {count > 0 && <View style={styles.badge}><Badge label={news}>{count}</Badge></View>}
          </Pressable>
        )
      })}
    </View>
  )
}

const styles = StyleSheet.create({
  tabs: { flexDirection: 'row', borderTopWidth: StyleSheet.hairlineWidth },
  tab: { flex: 1, minHeight: 56, alignItems: 'center', justifyContent: 'center' },
  chosen: { fontWeight: '700' },
  badge: { position: 'absolute', top: 2, left: '50%', marginLeft: 8 },
})
