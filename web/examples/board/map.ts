// The map has no tiles: the ways of the riders draw the streets.
import type { Order, Place } from './orders'
import { isLost, type Rider } from './riders'

const grid = 0.001 // degrees to which the edges are rounded, so that they rarely change
const margin = 16

export class TownMap {
  readonly #canvas: HTMLCanvasElement
  readonly #ways = document.createElement('canvas')
  #edges = { south: Infinity, north: -Infinity, west: Infinity, east: -Infinity }
  #wayColour = ''

  constructor(canvas: HTMLCanvasElement) { this.#canvas = canvas }

  /** moved draws the way of a rider since the last position. */
  moved({ before, ...rider }: Rider): void {
    this.#include(rider)
    const pen = this.#ways.getContext('2d')
    if (!pen || before.lat === rider.lat && before.lng === rider.lng) return
    const [fromX, fromY] = this.#pixel(before)
    const [toX, toY] = this.#pixel(rider)
    if (Math.hypot(toX - fromX, toY - fromY) > this.#ways.width / 25) return // a jump, not a way
    pen.strokeStyle = this.#wayColour
    pen.globalAlpha = 0.4
    pen.lineWidth = 3 * devicePixelRatio
    pen.lineCap = 'round'
    pen.beginPath()
    pen.moveTo(fromX, fromY)
    pen.lineTo(toX, toY)
    pen.stroke()
  }

  draw(riders: readonly Rider[], busy: ReadonlyMap<string, Order>, chosen: Order | undefined, chosenRider: string): void {
    const pen = this.#canvas.getContext('2d')
    if (!pen || !this.#canvas.clientWidth) return // another view covers the map
    this.#fit()
    pen.clearRect(0, 0, this.#canvas.width, this.#canvas.height)
    pen.drawImage(this.#ways, 0, 0)
    const groups = new Map<string, Rider[]>([['--lost', []], ['--free', []], ['--busy', []]])
    for (const rider of riders) groups.get(isLost(rider) ? '--lost' : busy.has(rider.id) ? '--busy' : '--free')?.push(rider)
    for (const [colour, group] of groups) {
      pen.fillStyle = this.#colour(colour)
      pen.beginPath()
      for (const rider of group) this.#dot(pen, rider, colour === '--busy' ? 4 : 3)
      pen.fill()
    }
    if (chosen) this.#drawOrder(pen, chosen, riders.find(({ id }) => id === chosen.rider))
    const rider = riders.find(({ id }) => id === chosenRider)
    if (rider) this.#drawChosen(pen, rider)
  }

  /** riderAt returns the rider next to a point of the page, if there is one. */
  riderAt(riders: readonly Rider[], x: number, y: number): Rider | undefined {
    const { left, top } = this.#canvas.getBoundingClientRect()
    let best: Rider | undefined
    let least = 14 * devicePixelRatio
    for (const rider of riders) {
      const [atX, atY] = this.#pixel(rider)
      const away = Math.hypot(atX - (x - left) * devicePixelRatio, atY - (y - top) * devicePixelRatio)
      if (away < least) [best, least] = [rider, away]
    }
    return best
  }

  #drawChosen(pen: CanvasRenderingContext2D, rider: Rider): void {
    const [x, y] = this.#pixel(rider)
    pen.strokeStyle = pen.fillStyle = this.#colour('--text')
    pen.lineWidth = 2 * devicePixelRatio
    pen.beginPath()
    this.#dot(pen, rider, 8)
    pen.stroke()
    pen.font = `600 ${13 * devicePixelRatio}px system-ui, sans-serif`
    pen.textAlign = x > this.#canvas.width - 80 * devicePixelRatio ? 'right' : 'left'
    pen.fillText(rider.id, x + (pen.textAlign === 'right' ? -13 : 13) * devicePixelRatio, y + 4 * devicePixelRatio)
  }

  #drawOrder(pen: CanvasRenderingContext2D, { from, to, step }: Order, rider: Rider | undefined): void {
    pen.strokeStyle = pen.fillStyle = this.#colour('--text')
    pen.lineWidth = 2 * devicePixelRatio
    pen.setLineDash([5 * devicePixelRatio, 5 * devicePixelRatio])
    pen.beginPath()
    const stops = step === 'on the way' && rider ? [rider, to] : rider && step === 'assigned' ? [rider, from, to] : [from, to]
    for (const stop of stops) pen.lineTo(...this.#pixel(stop))
    pen.stroke()
    pen.setLineDash([])
    pen.beginPath()
    this.#dot(pen, from, 6)
    pen.stroke()
    pen.beginPath()
    this.#dot(pen, to, 6)
    pen.fill()
  }

  #dot(pen: CanvasRenderingContext2D, place: Place, radius: number): void {
    const [x, y] = this.#pixel(place)
    pen.moveTo(x + radius * devicePixelRatio, y)
    pen.arc(x, y, radius * devicePixelRatio, 0, 2 * Math.PI)
  }

  // fit begins a new drawing when the size or the colours have changed.
  #fit(): void {
    const width = Math.round(this.#canvas.clientWidth * devicePixelRatio)
    const height = Math.round(this.#canvas.clientHeight * devicePixelRatio)
    const colour = this.#colour('--way')
    if (this.#canvas.width === width && this.#canvas.height === height && this.#wayColour === colour) return
    this.#wayColour = colour
    for (const canvas of [this.#canvas, this.#ways]) Object.assign(canvas, { width, height })
  }

  #include({ lat, lng }: Place): void {
    const { south, north, west, east } = this.#edges
    if (lat >= south && lat <= north && lng >= west && lng <= east) return
    this.#edges = {
      south: Math.min(south, Math.floor(lat / grid) * grid), north: Math.max(north, Math.ceil(lat / grid) * grid),
      west: Math.min(west, Math.floor(lng / grid) * grid), east: Math.max(east, Math.ceil(lng / grid) * grid),
    }
    this.#ways.width = this.#canvas.width // clears it
  }

  #pixel({ lat, lng }: Place): [number, number] {
    const { south, north, west, east } = this.#edges
    const { width, height } = this.#canvas
    const narrow = Math.cos((south + north) / 2 * Math.PI / 180)
    const space = margin * devicePixelRatio
    const scale = Math.min((width - 2 * space) / ((east - west) * narrow), (height - 2 * space) / (north - south))
    return [width / 2 + (lng - (west + east) / 2) * narrow * scale, height / 2 - (lat - (south + north) / 2) * scale]
  }

  #colour(name: string): string { return getComputedStyle(this.#canvas).getPropertyValue(name) }
}
