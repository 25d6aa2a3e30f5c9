// The system's picture picker. It needs no permission, because the app gets only the chosen pictures.

import type { Attachment } from '@madang/chat'
import { ImageManipulator, SaveFormat, type ImageResult } from 'expo-image-manipulator'
import { launchImageLibraryAsync } from 'expo-image-picker'
import type { Pictures } from '../phone'
import { dropOriginal, folder, takePicture } from './pictures-disk'

const longestSide = 2048 // pixels
const quality = 0.8

export function expoPictures(): Pictures {
  return { pick, ...folder && { folder } }
}

async function pick(limit: number): Promise<Attachment[]> {
  const { assets } = await launchImageLibraryAsync({
    mediaTypes: 'images', allowsMultipleSelection: limit > 1, selectionLimit: limit, orderedSelection: true,
  })
  const picked: Attachment[] = []
  try {
    for (const { uri, fileName } of assets?.slice(0, limit) ?? []) { // one at a time: a decoded photo can take 200 MB
      const jpeg = await convert(uri)
      const name = `${fileName?.replace(/\.[^.]*$/, '') || 'picture'}.jpg`
      picked.push({ data: await takePicture(jpeg.uri), name, width: jpeg.width, height: jpeg.height })
    }
  } finally {
    for (const { uri } of assets ?? []) dropOriginal(uri)
  }
  return picked
}

/** convert returns an upright JPEG without the metadata of the original. It measures the decoded picture, which is already turned. */
async function convert(uri: string): Promise<ImageResult> {
  const context = ImageManipulator.manipulate(uri)
  const held: { release(): void }[] = [context]
  try {
    let image = await context.renderAsync()
    held.push(image)
    const scale = longestSide / Math.max(image.width, image.height)
    if (scale < 1) {
      const scaled = (side: number) => Math.max(1, Math.round(side * scale))
      image = await context.resize({ width: scaled(image.width), height: scaled(image.height) }).renderAsync()
      held.push(image)
    }
    return await image.saveAsync({ format: SaveFormat.JPEG, compress: quality })
  } catch (cause) {
    throw new Error('This picture cannot be read. Choose another one.', { cause })
  } finally {
    for (const native of held) native.release()
  }
}
