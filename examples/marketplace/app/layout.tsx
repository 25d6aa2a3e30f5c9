import { ChatProvider, UnreadBadge } from '@madang/chat/react'
import { Document, Navigation } from '@/lib/frame'
import { currentUser } from '@/lib/shop'

export default function Layout(props: LayoutProps<'/'>) {
  return <Document><Shop {...props} /></Document>
}

async function Shop({ children }: LayoutProps<'/'>) {
  const user = await currentUser()
  return (
    <ChatProvider ssr url={process.env.MADANG_URL} user={user?.id ?? null} login="/api/chat-token">
      <Navigation user={user} badge={<UnreadBadge />} />
      <main>{children}</main>
    </ChatProvider>
  )
}
