// sdk/src/application.ts
var e = class extends Error {
	code;
	constructor(e, t) {
		super(t), this.name = "ServerError", this.code = e;
	}
}, t = 15e3, n = 300, r = 2048, i = (e) => new TextEncoder().encode(e), a = (e) => Uint8Array.from(atob(e), (e) => e.charCodeAt(0)), o = (e) => btoa(String.fromCharCode(...e)).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", ""), s = (e) => crypto.subtle.importKey("raw", e, {
	name: "HMAC",
	hash: "SHA-256"
}, !1, ["sign", "verify"]), c = ["a boolean", (e) => typeof e == "boolean"], l = (e, t) => [`a string of ${e} to ${t} bytes`, (n) => typeof n == "string" && n.length >= e && i(n).length <= t], u = (...e) => [e.join(" or "), (t) => e.includes(t)], [d, f] = u("microphone", "camera", "screen", "screen-audio"), p = {
	roomName: l(1, 256),
	encryption: u("off", "preferred", "required"),
	zeroTrust: c,
	guarded: c,
	lobby: c
}, m = {
	room: ["the ID that createRoom returns", (e) => typeof e == "string" && /^(\w{5}-){4}\w{6}$/.test(e)],
	subject: l(0, 128),
	name: ["a string of up to 64 characters", (e) => typeof e == "string" && [...e].length <= 64],
	metadata: l(0, 768),
	role: u("participant", "host", "captioner"),
	permissions: ["an object", (e) => typeof e == "object" && !!e],
	lifetimeSeconds: ["1 to 86400", (e) => Number.isInteger(e) && Number(e) >= 1 && Number(e) <= 86400]
}, h = {
	publish: [`a list of ${d}`, (e) => Array.isArray(e) && e.every(f)],
	subscribe: c,
	chat: c,
	readChat: c,
	data: c
}, g = {
	participant: l(1, 64),
	subject: l(1, 128)
};
function _(e, t) {
	for (let [n, r] of Object.entries(e)) {
		let e = Object.hasOwn(t, n) && t[n];
		if (!e) throw TypeError(`unknown option ${n}; the options are ${Object.keys(t).join(", ")}`);
		let [i, a] = e;
		if (r !== void 0 && !a(r)) throw TypeError(`option ${n}: want ${i}`);
	}
}
function v(e) {
	return _({ room: e ?? "" }, m), e;
}
var y = class {
	#e;
	#t;
	#n;
	constructor({ server: e, apiKey: t }) {
		let [, n, r] = /^\s*(ak_[^.]+)\.(\S+)\s*$/.exec(t) ?? [];
		if (!n || !r) throw TypeError("option apiKey: want ID.SECRET, as `sotto ctl application-keys create` prints it");
		this.#e = new URL(e), this.#t = n, this.#n = r;
	}
	async createRoom(t = {}) {
		_(t, p);
		let { room: n, roomName: r, url: i, hostToken: a } = await this.#r("POST", "/meetings", t);
		if (!n) throw new e("unavailable", "the server answered without a room");
		if (t.roomName && !r) throw new e("unsupported_version", "the server is too old for room names");
		return {
			room: n,
			url: i,
			hostToken: a
		};
	}
	async signToken(e) {
		_({
			...e,
			room: e.room ?? ""
		}, m), _(e.permissions ?? {}, h);
		let { subject: t, lifetimeSeconds: n = 300, ...a } = e, c = Date.now() / 1e3, l = [{
			alg: "HS256",
			typ: "JWT"
		}, {
			...a,
			sub: t,
			iss: this.#t,
			jti: crypto.randomUUID(),
			iat: c,
			exp: Math.floor(c) + n
		}].map((e) => o(i(JSON.stringify(e)))).join("."), u = await crypto.subtle.sign("HMAC", await s(i(this.#n)), i(l)), d = `${l}.${o(new Uint8Array(u))}`;
		if (d.length > r) throw TypeError(`the token exceeds ${r} bytes; shorten the name, subject or metadata`);
		return d;
	}
	async listParticipants(e) {
		return (await this.#r("GET", `/meetings/${v(e)}/participants`)).participants;
	}
	async muteParticipant(e, t) {
		return _(t, {
			...g,
			source: [d, f]
		}), (await this.#r("POST", `/meetings/${v(e)}/mute`, t)).participants;
	}
	async removeParticipant(e, t) {
		return _(t, g), (await this.#r("POST", `/meetings/${v(e)}/remove`, {
			...t,
			now: Date.now()
		})).participants;
	}
	async endMeeting(e) {
		await this.#r("POST", `/meetings/${v(e)}/end`);
	}
	async closeRoom(e) {
		await this.#r("DELETE", `/rooms/${v(e)}`);
	}
	async replaceLink(e) {
		return this.#r("POST", `/rooms/${v(e)}/replace-link`);
	}
	async setWebhook(e) {
		return this.#r("PUT", "/application/webhook", { url: e });
	}
	async getWebhook() {
		return this.#r("GET", "/application/webhook");
	}
	async deleteWebhook() {
		await this.#r("DELETE", "/application/webhook");
	}
	async #r(n, r, i) {
		let a = await fetch(new URL(`/api/v1${r}`, this.#e), {
			method: n,
			...i && { body: JSON.stringify(i) },
			signal: AbortSignal.timeout(t),
			headers: {
				authorization: `Bearer ${this.#t}.${this.#n}`,
				"content-type": "application/json"
			}
		}), o = await a.json().catch(() => null);
		if (o?.error) throw new e(o.error.code, [o.error.message, o.error.hint].filter(Boolean).join("; "));
		if (!o || !a.ok) throw new e("unavailable", `the server answered with status ${a.status} and no result`);
		return o;
	}
};
async function b(t, r, o) {
	let c = /^\s*whsec_([A-Za-z0-9+/]{32,}=*)\s*$/.exec(t)?.[1];
	if (!c) throw TypeError("the secret must be whsec_ followed by at least 24 bytes in base64");
	if (typeof o != "string" && !ArrayBuffer.isView(o)) throw TypeError("the body must be the unparsed text or bytes of the request");
	let l = (e) => String((typeof r.get == "function" ? r.get(e) : Object.entries(r).find(([t]) => t.toLowerCase() === e)?.[1]) ?? ""), [u, d] = [l("webhook-id"), l("webhook-timestamp")];
	if (!/^\d+$/.test(d) || Math.abs(Date.now() / 1e3 - Number(d)) > n) throw new e("unauthorized", "the webhook's timestamp is missing, or over five minutes from this machine's clock");
	let f = typeof o == "string" ? o : new TextDecoder().decode(o), p = await s(a(c));
	for (let [, e = ""] of l("webhook-signature").matchAll(/\bv1,([A-Za-z0-9+/]{43}=)/g)) if (await crypto.subtle.verify("HMAC", p, a(e), i(`${u}.${d}.${f}`))) return {
		data: {},
		...JSON.parse(f),
		id: u
	};
	throw new e("unauthorized", "no signature of the webhook matches the secret and the body");
}
export { y as Application, e as ServerError, b as verifyWebhook };
