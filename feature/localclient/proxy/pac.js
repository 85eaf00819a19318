// The functions that browsers offer to a proxy auto-configuration file, other than dnsResolve and
// myIpAddress.

function alert() {}
function isPlainHostName(host) { return !/[.:]/.test(host) }
function dnsDomainIs(host, domain) { return host.toLowerCase().endsWith(domain.toLowerCase()) }
function localHostOrDomainIs(host, name) { return host === name || name.startsWith(host + '.') }
function isResolvable(host) { return dnsResolve(host) !== null }
function dnsDomainLevels(host) { return host.split('.').length - 1 }
function convert_addr(address) { return address.split('.').reduce((sum, part) => (sum << 8) | part, 0) }

function isInNet(host, network, mask) {
  const address = host && dnsResolve(host)
  return !!address && ((convert_addr(address) ^ convert_addr(network)) & convert_addr(mask)) === 0
}

function shExpMatch(text, pattern) {
  return new RegExp('^' + pattern.replace(/[.+^${}()|[\]\\]/g, '\\$&').replace(/\*/g, '.*').replace(/\?/g, '.') + '$').test(text)
}

// The ranges take one bound or two, and then optionally "GMT". A range may wrap around.
var { weekdayRange, dateRange, timeRange } = (() => {
  const days = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT']
  const months = ['JAN', 'FEB', 'MAR', 'APR', 'MAY', 'JUN', 'JUL', 'AUG', 'SEP', 'OCT', 'NOV', 'DEC']
  // `measure` turns an argument into its value, the present value of the same unit, and their weight.
  const defineRange = (measure) => (...args) => {
    const now = new Date()
    const zone = args.at(-1) === 'GMT' && args.pop() ? 'UTC' : ''
    const half = Math.ceil(args.length / 2)
    const [first, last] = [args.slice(0, half), args.slice(-half)].map((bound) => bound.map((arg, i) => measure(arg, i, (unit) => now[`get${zone}${unit}`]())))
    const sum = (bound, side) => bound.reduce((total, parts) => total + parts[side] * parts[2], 0)
    const [from, to, present] = [sum(first, 0), sum(last, 0), sum(first, 1)]
    return args.length > 0 && (from <= to ? from <= present && present <= to : present >= from || present <= to)
  }
  return {
    weekdayRange: defineRange((day, _, get) => [days.indexOf(day), get('Day'), 1]),
    timeRange: defineRange((value, i, get) => [value, get(['Hours', 'Minutes', 'Seconds'][i]), 60 ** (2 - i)]),
    dateRange: defineRange((value, _, get) => {
      if (months.includes(value)) return [months.indexOf(value), get('Month'), 32]
      return value > 31 ? [value, get('FullYear'), 512] : [value, get('Date'), 1]
    }),
  }
})()
