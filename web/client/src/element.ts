// The entry @madang/chat/element. In a browser it defines <madang-chat> and loads its screens; on a server it does nothing.
import './screens/element.js'

export type {
  ChatElement,
  LinkTo,
  LiveOptions,
  MountLive,
  MountOwnedLive,
  MountScreens,
  OwnedLiveOptions,
  Part,
  ScreenListeners,
  ScreenOptions,
  Slot,
} from './embedding.js'
