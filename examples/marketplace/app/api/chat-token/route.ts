import { createToken } from '@madang/chat/server'
import { withUser } from '@/lib/shop'

export const GET = withUser(user => Response.json(createToken({ secret: process.env.MADANG_SECRET, user: user.id })))
