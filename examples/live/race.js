// Draws a race of five marbles.
const colours = ['#ff6b6b', '#ffd24d', '#6bd68f', '#6bb5ff', '#d59bff']

/**
 * @param {HTMLCanvasElement} canvas
 * @param {number} ms the time since the start of the stream
 */
export function drawRace(canvas, ms) {
  const pen = canvas.getContext('2d')
  if (!pen) return
  const [x, y] = [canvas.width / 2, canvas.height / 2]
  pen.fillStyle = '#12281f'
  pen.fillRect(0, 0, canvas.width, canvas.height)
  colours.forEach((colour, lane) => {
    const [width, height] = [300 + 30 * lane, 105 + 30 * lane]
    const angle = ms / 2000 + Math.sin(ms / (3000 + 700 * lane) + 2 * lane) / 2
    pen.strokeStyle = '#2c4d3f'
    pen.lineWidth = 26
    pen.beginPath()
    pen.ellipse(x, y, width, height, 0, 0, 2 * Math.PI)
    pen.stroke()
    pen.fillStyle = colour
    pen.beginPath()
    pen.arc(x + width * Math.cos(angle), y + height * Math.sin(angle), 12, 0, 2 * Math.PI)
    pen.fill()
  })
  Object.assign(pen, { fillStyle: '#e6ece8', font: '600 56px system-ui', textAlign: 'center', textBaseline: 'middle' })
  pen.fillText(new Date(ms).toISOString().slice(11, 19), x, y)
}
