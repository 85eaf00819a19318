const colors = { sotto: '#1f6fb2', direct: '#9aa5ad' }
const [left, barWidth, rowHeight] = [250, 380, 34]

/** Returns an SVG with the frozen time of each link. A row has a title, and the medians by way. */
export function drawChart(rows) {
  const most = Math.max(10, ...rows.flatMap((row) => Object.values(row.medians)))
  const shapes = rows.flatMap(({ title, medians }, i) => {
    const y = 56 + i * rowHeight
    return [
      `<text x="${left - 8}" y="${y + 17}" text-anchor="end">${title}</text>`,
      ...Object.entries(medians).map(([way, value], j) => {
        const width = Math.max(1, Math.round(barWidth * value / most))
        return `<rect x="${left}" y="${y + 13 * j}" width="${width}" height="12" fill="${colors[way]}"/><text x="${left + width + 5}" y="${y + 13 * j + 11}" font-size="11">${value.toFixed(0)} %</text>`
      }),
    ]
  })
  const height = 64 + rows.length * rowHeight
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 690 ${height}" width="690" font-family="sans-serif" font-size="13" fill="#222">
<rect width="690" height="${height}" fill="#fff"/>
<text x="${left}" y="20" font-weight="bold">Time for which the video is frozen</text>
<rect x="${left}" y="31" width="12" height="12" fill="${colors.sotto}"/><text x="${left + 17}" y="42">Sotto</text>
<rect x="${left + 70}" y="31" width="12" height="12" fill="${colors.direct}"/><text x="${left + 87}" y="42">Direct call</text>
${shapes.join('\n')}
</svg>
`
}
