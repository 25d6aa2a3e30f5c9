import { Conversation } from '@madang/chat/react'
import { openConversation, pay } from '@/lib/chat'
import { OrderSummary } from '@/lib/frame'

export default async function OrderPage({ params }: PageProps<'/orders/[id]'>) {
  const { id } = await params
  return (
    <>
      <OrderSummary id={id} pay={pay} />
      <Conversation className="chat" room={await openConversation(id)} empty="Any questions?" hide={['account']} />
    </>
  )
}
