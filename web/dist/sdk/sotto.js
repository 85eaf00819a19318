// \0rolldown/runtime.js
var ve = Object.defineProperty, e = (e, t) => {
	let n = Object.setPrototypeOf({}, null);
	for (var r in e) ve(n, r, {
		get: e[r],
		enumerable: !0
	});
	return t & 1 || ve(n, Symbol.toStringTag, { value: "Module" }), t & 2 ? n : Object.preventExtensions(n);
}, ye = /* @__PURE__ */ ((e) => typeof require < "u" ? require : typeof Proxy < "u" ? new Proxy(e, { get: (e, t) => (typeof require < "u" ? require : e)[t] }) : e)(function(e) {
	if (typeof require < "u") return require.apply(this, arguments);
	throw Error("Calling `require` for \"" + e + "\" in an environment that doesn't expose the `require` function. See https://rolldown.rs/in-depth/bundling-cjs#require-external-modules for more details.");
}), 
// src/lib/meeting/frame.ts
be = "sotto room 1", 
// sdk/src/element.ts
i = /^(https?:\/\/[^/]+)\/sdk\/v\d+\//.exec(import.meta.url ?? "")?.[1] ?? "", a = globalThis.HTMLElement ?? Object, o = "camera; microphone; display-capture; speaker-selection; autoplay; fullscreen; picture-in-picture; clipboard-write; screen-wake-lock", s = class extends a {
	static observedAttributes = ["server", "room"];
	token = this.token ?? null;
	glimpse = null;
	port = null;
	overrides = /* @__PURE__ */ new Map();
	get state() {
		return this.glimpse;
	}
	leave() {
		this.port?.postMessage({ type: "leave" });
	}
	microphone(e) {
		this.setDevice("microphone", e);
	}
	camera(e) {
		this.setDevice("camera", e);
	}
	connectedCallback() {
		this.load();
	}
	disconnectedCallback() {
		this.close();
	}
	attributeChangedCallback(e, t, n) {
		this.isConnected && t !== n && this.load();
	}
	load() {
		this.open(), queueMicrotask(() => this.open());
	}
	open() {
		let e = this.getAttribute("server") ?? i, t = this.getAttribute("room");
		if (!e || !t || !this.isConnected) return this.close();
		let n = new URL(`/embed/${encodeURIComponent(t)}`, e), r = n.searchParams;
		for (let [e, t] of [
			["name", "name"],
			["microphone", "microphone"],
			["camera", "camera"],
			["language", "lang"],
			["theme", "theme"]
		]) {
			let n = this.getAttribute(e);
			n !== null && r.set(t, n);
		}
		(this.getAttribute("join") ?? "false") !== "false" && r.set("autojoin", "1");
		for (let [e, t] of this.overrides) r.set(e, t);
		if (this.hasAttribute("encryption") && (n.hash = `e2ee=${this.getAttribute("encryption") === "zero-trust" ? "zero-trust" : "required"}`), this.shadowRoot?.querySelector("iframe")?.src === n.href) return;
		this.close();
		let a = document.createElement("iframe");
		a.src = n.href, a.allow = o, a.title = "Sotto", a.style.cssText = "display: block; width: 100%; height: 100%; border: 0", a.addEventListener("load", () => {
			let { port1: e, port2: t } = new MessageChannel();
			this.port = e, e.onmessage = ({ data: t }) => void this.handleMessage(t, e), a.contentWindow?.postMessage(be, n.origin, [t]);
		});
		let s = this.shadowRoot ?? this.attachShadow({ mode: "open" }), c = new CSSStyleSheet();
		c.replaceSync(":host { display: block; min-height: 20rem }"), s.adoptedStyleSheets = [c], s.replaceChildren(a);
	}
	close() {
		this.port?.close(), this.port = null, this.glimpse = null, this.shadowRoot?.replaceChildren();
	}
	setDevice(e, t) {
		if (this.glimpse) return this.port?.postMessage({
			type: e,
			on: t
		});
		this.overrides.set(e, t ? "on" : "off"), this.open();
	}
	async handleMessage(e, t) {
		if (e.type === "token") {
			let n = null;
			try {
				this.token && (n = await this.token());
			} catch (e) {
				n = "", reportError(e);
			}
			t.postMessage({
				type: "token",
				id: e.id,
				token: n
			});
			return;
		}
		let n = this.glimpse?.screen;
		this.glimpse = e.state, this.overrides.clear(), this.dispatchEvent(new Event("change")), n !== e.state.screen && (e.state.screen === "meeting" && this.dispatchEvent(new Event("joined")), e.state.screen === "over" && this.dispatchEvent(new Event("over")));
	}
};
for (let e of ["microphone", "camera"]) {
	let t = s.prototype[e];
	Object.defineProperty(s.prototype, e, {
		get: () => t,
		set(t) {
			typeof t == "function" ? Object.defineProperty(this, e, {
				value: t,
				writable: !0,
				configurable: !0
			}) : t === "off" || t === !1 ? this.setAttribute(e, "off") : this.removeAttribute(e);
		}
	});
}
globalThis.customElements && !customElements.get("sotto-room") && customElements.define("sotto-room", s);
// src/lib/api.ts
var c = [
	"e2ee-required",
	"e2ee-zero-trust",
	"link-replaced",
	"room-canceled",
	"room-suspended",
	"application-only",
	"application-token",
	"not-permitted"
], l = class extends Error {
	code;
	retryAfterMs;
	constructor(e, t = "", n = 0, r = "", i = "") {
		super(t || e), this.name = "Failure", this.code = e, this.retryAfterMs = n, r && (this.cause = r), i && (this.subject = i);
	}
	get detail() {
		return this.cause;
	}
	get problem() {
		let { code: e, cause: t, subject: n } = this;
		return t === "misdirected" && n ? `misdirected ${n}` : t && c.includes(t) ? t.replaceAll("-", "_") : e;
	}
};
function u({ code: e = "internal", message: t, detail: n, retryAfterMs: r, cause: i, subject: a }) {
	return new l(e, t ?? n, r, i, a);
}
function d(e) {
	return e instanceof l ? e : new l("internal", String(e));
}
var f = 1e4, p = () => Promise.resolve(null);
async function m(e, t, n, r) {
	if (r) return g(await h(e, t, n, { authorization: `Bearer ${r}` }));
	let i = [];
	for (;;) {
		let r = await p(e, t.split("?")[0], i.at(-1) ?? null), a = await h(e, t, n, r);
		if (a.headers.has("sotto-cut-off")) {
			let r = await h(e, t, n, null);
			if (r.status === 401) throw new l("site_cut_off");
			return g(r);
		}
		let o = a.headers.get("dpop-nonce") ?? "";
		if (a.status !== 401 || !r || i.some((e) => !e.nonce == !o)) return g(a);
		i.push({
			authorization: r.authorization ?? "",
			nonce: o
		});
	}
}
async function h(e, t, n, r) {
	let i = {
		"content-type": "application/json",
		...r
	};
	try {
		return await fetch(t, {
			method: e,
			headers: i,
			body: n ? JSON.stringify(n) : null,
			credentials: "omit",
			signal: AbortSignal.timeout(f)
		});
	} catch (e) {
		throw new l("network", String(e));
	}
}
async function g(e) {
	let t = await e.text().catch(() => ""), n = null;
	try {
		n = JSON.parse(t);
	} catch {}
	if (t.startsWith("BEGIN:VCALENDAR") && (n = t), e.ok && n !== null) return n;
	let r = n?.error, i = r?.retryAfterMs || Number(e.headers.get("retry-after")) * 1e3 || 0;
	throw r?.code ? u({
		...r,
		retryAfterMs: i
	}) : e.status === 401 ? new l("unauthorized") : e.status === 403 ? new l("forbidden") : e.status === 404 ? new l("not_found", "", 0, "no-route") : e.status === 429 ? new l("rate_limited", "", i) : new l(e.status >= 502 ? "network" : "internal", `status ${e.status}`, i);
}
// src/lib/account/bytes.ts
var _ = new TextEncoder();
function v(e) {
	return _.encode(e);
}
function y(...e) {
	let t = new Uint8Array(e.reduce((e, t) => e + t.length, 0)), n = 0;
	for (let r of e) t.set(r, n), n += r.length;
	return t;
}
function b(e, t) {
	let n = new Uint8Array(t);
	for (let r = t - 1; r >= 0; r--) n[r] = e % 256, e = Math.floor(e / 256);
	return n;
}
function x(e) {
	return y(b(e.length, 2), e);
}
function S(e, t) {
	let n = e.length ^ t.length;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ (t[r] ?? 0);
	return n === 0;
}
function C(e) {
	let t = "";
	for (let n = 0; n < e.length; n += 8192) t += Reflect.apply(String.fromCharCode, null, e.subarray(n, n + 8192));
	return t;
}
function w(e) {
	return E(e).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}
function T(e) {
	try {
		let t = atob(e.replaceAll("-", "+").replaceAll("_", "/")), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	} catch {
		throw k();
	}
}
function E(e) {
	return btoa(C(e));
}
function D(e) {
	return [...e].map((e) => e.toString(16).padStart(2, "0")).join("");
}
async function O(e) {
	return new Uint8Array(await crypto.subtle.digest("SHA-256", e));
}
var k = () => new l("sealed", "malformed message"), ee = class {
	bytes;
	at = 0;
	constructor(e) {
		this.bytes = e;
	}
	get left() {
		return this.bytes.length - this.at;
	}
	take(e) {
		if (e > this.left) throw k();
		return this.at += e, new Uint8Array(this.bytes.subarray(this.at - e, this.at));
	}
	integer(e) {
		let t = this.take(e).reduce((e, t) => e * 256 + t, 0);
		if (!Number.isSafeInteger(t)) throw k();
		return t;
	}
	bytes16() {
		return this.take(this.integer(2));
	}
	end() {
		if (this.left > 0) throw k();
	}
}, 
// src/lib/trace.ts
te = 400, ne = [];
function A(e, t) {
	ne.push(`${(performance.now() / 1e3).toFixed(3)} ${e}${t === void 0 ? "" : " " + String(t)}`), ne.length > te && ne.splice(0, ne.length - te);
}
// src/lib/e2ee/frames.ts
var re = (e, t) => !!e && e.participant === t?.participant && e.source === t.source, ie = (e, t) => (e - t | 0) > 0, 
// src/lib/e2ee/playout.ts
ae = 20, oe = 1e4, se = 1e3;
async function ce(e, t) {
	for (let n = performance.now();;) {
		let r = e?.getSynchronizationSources?.()[0]?.rtpTimestamp, i = performance.now() - n;
		if (r === void 0 ? i >= se : ie(r, t) || i >= oe) return;
		await new Promise((e) => setTimeout(e, ae));
	}
}
// src/lib/e2ee/sframe/worker.ts?worker&inline
var le = "(function(){function x(e){let t=new Uint8Array(e.reduce((e,t)=>e+t.length,0)),n=0;for(let r of e)t.set(r,n),n+=r.length;return t}function w(e,t){let n=new Uint8Array(t);for(let r=t-1;e>0&&r>=0;r--,e=Math.floor(e/256))n[r]=e%256;return n}function j(e){return Uint8Array.from(e.match(/../g)??[],e=>parseInt(e,16))}function r(e){let t=0;for(;e[4*t]===239;)t++;if(e[4*t]!==111||t>32)return null;let n=[],r=4*t+1;for(let i=0;i<t;i++){let t=e[4*i+1]<<16|e[4*i+2]<<8|e[4*i+3],a=r+(t&1023);if(a>e.length)return null;n.push({offset:t>>10,data:e.subarray(r,a)}),r=a}return{redundant:n,primary:e.subarray(r)}}function i({redundant:e,primary:t}){let n=e.filter(({data:e})=>e.length<=1023);return x([n.flatMap(({offset:e,data:t})=>{let n=e<<10|t.length;return[239,n>>16,n>>8&255,n&255]}),[111],...n.map(({data:e})=>e),t])}let a=[`opus`,`red`,`vp8`,`vp9`,`h264`,`av1`],o=e=>a.find(t=>t===e?.toLowerCase())??null;function s(e){return new Map(e.split(/^m=/m).slice(1).map(e=>{let t=e.split(/\\r?\\n/,1)[0].split(` `).slice(3).map(Number).flatMap(t=>{let n=o(RegExp(`^a=rtpmap:${t} (\\\\w+)/`,`m`).exec(e)?.[1]);return n&&(n!==`red`||e.startsWith(`audio`))?[{payloadType:t,codec:n}]:[]});return[/^a=mid:(\\S+)/m.exec(e)?.[1]??``,t]}))}let c=e=>e[3]===157&&e[4]===1&&e[5]===42;var l=class{direction;sendsVP8;constructor(e){this.direction=e}identify({data:e,type:t},{mimeType:n,payloadType:i},a){if(n){let e=n.toLowerCase()===`video/red`?null:o(n.split(`/`)[1]);return e===`opus`&&i===63?`red`:e}return i===void 0?t===`audio`?a.some(({codec:e})=>e===`red`)&&r(e)?`red`:`opus`:this.direction===`receive`?`unlabeled`:(t===`key`&&(this.sendsVP8=c(e)),a.find(({codec:e})=>this.sendsVP8===void 0||this.sendsVP8===(e===`vp8`))?.codec??null):a.find(e=>e.payloadType===i)?.codec??null}};let u=(e,t)=>!!e&&e.participant===t?.participant&&e.source===t.source,d=(e,t)=>(e-t|0)>0;function f(e,t){let n=p(e),r=p(t);return x([[(n?7+n:e)<<4|(r?7+r:t)],w(e,n),w(t,r)])}function p(e){if(e<8)return 0;let t=1;for(;e>=256**t;)t++;return t}function m(e){let t=e[0];if(t===void 0)return null;let n=1,r=t=>{if(t<8)return t;let r=0;for(let i=7;i<t;i++)r=r*256+(e[n++]??NaN);return r},i=r(t>>4),a=r(t&15);return Number.isSafeInteger(i)&&Number.isSafeInteger(a)?{kid:i,counter:a,length:n}:null}function h(e){let t=crypto.subtle.importKey(`raw`,e,`HKDF`,!1,[`deriveKey`,`deriveBits`]);return e.fill(0),t}var g=class e{kid;key;salt;constructor(e,t,n){this.kid=e,this.key=t,this.salt=n}static async derive(t,n){let r=e=>({name:`HKDF`,hash:`SHA-256`,salt:/* @__PURE__ */ new Uint8Array,info:x([new TextEncoder().encode(e),w(n,8),w(4,2)])}),[i,a]=await Promise.all([crypto.subtle.deriveKey(r(`SFrame 1.0 Secret key `),t,{name:`AES-GCM`,length:128},!1,[`encrypt`,`decrypt`]),crypto.subtle.deriveBits(r(`SFrame 1.0 Secret salt `),t,96)]);return new e(n,i,new Uint8Array(a))}async encrypt(e,t,n){let r=f(this.kid,e),i=await crypto.subtle.encrypt(this.buildParameters(e,r,t),this.key,n);return x([r,new Uint8Array(i)])}async decrypt(e,t,n){let r=this.buildParameters(e.counter,n.subarray(0,e.length),t);try{return new Uint8Array(await crypto.subtle.decrypt(r,this.key,n.subarray(e.length)))}catch{return null}}buildParameters(e,t,n){let r=w(e,12);for(let e=0;e<12;e++)r[e]^=this.salt[e];return{name:`AES-GCM`,iv:r,additionalData:x([t,n])}}};let _=4096;var v=class{highest=-1;seen=new Uint8Array(_);arrivals=[];isFresh(e){return e>this.highest||e>this.highest-4096&&!this.seen[e%4096]}accept(e,t){if(!this.isFresh(e))return!1;for(let t=Math.max(this.highest+1,e-_);t<e;t++)this.seen[t%_]=0;return this.highest=Math.max(this.highest,e),this.seen[e%_]=1,e>this.highest-512&&(this.arrivals[e%512]=t),!0}findArrival(e){return e>this.highest-512?this.arrivals[e%512]:void 0}};let y=[`microphone`,`camera`,`screen`,`screen-audio`];function b(e){let t=y[Math.floor(e/2**20)];return t===`camera`||t===`screen`}var e=class{sendMode=`nothing`;acceptsPlaintext=!1;epochs=/* @__PURE__ */ new Map;counters=/* @__PURE__ */ new Map;latest=-1;nextEpoch=null;addEpoch({epoch:e,baseKey:t,ownLeaf:n,senders:r}){e<=this.latest?t.fill(0):(this.latest=e,this.nextEpoch?.notify(),this.nextEpoch=null,this.epochs.set(e%256,{epoch:e,ownLeaf:n,senders:r,baseKey:h(t),contexts:/* @__PURE__ */ new Map}),setTimeout(()=>{for(let[t,n]of this.epochs)n.epoch<e&&this.epochs.delete(t)},1e4))}findContext(e){let t=this.epochs.get(e%256);if(!t)return null;let n=t.contexts.get(e);if(!n){let r=y[Math.floor(e/2**20)],i=t.senders.get(e>>8&4095);if(r===void 0||i===void 0)return null;let a=t.baseKey.then(t=>g.derive(t,e));n={origin:{participant:i,source:r},key:a,window:new v},t.contexts.set(e,n)}return n}async awaitContext(e){let t=e-this.latest&255;if(this.epochs.get(this.latest%256)?.ownLeaf!==-1||t===0||t>8)return null;if(!this.nextEpoch){let e;this.nextEpoch={added:new Promise(t=>{e=t}),notify:e},setTimeout(e,2e3)}return await this.nextEpoch.added,this.findContext(e)}async encrypt(e,t,n){let r=typeof this.sendMode==`number`?this.epochs.get(this.sendMode%256):void 0;if(!r||r.epoch!==this.sendMode||r.ownLeaf>4095)return null;let i=y.indexOf(e)<<20|r.ownLeaf<<8|r.epoch%256,a=this.findContext(i);if(!a)return null;let o=this.counters.get(i)??0;return this.counters.set(i,o+1),(await a.key).encrypt(o,t,n)}};function S(e){let t=[];for(let n=0;n<e.length;){let r=e[n++],i=e.subarray(n,r&4?++n:n),a=e.length-n;if(r&2){a=0;for(let t=0,r=!0;r;t++){let i=e[n++];if(i===void 0||t===4)return[];a|=(i&127)<<7*t,r=i>127}}if(a<0||n+a>e.length)return[];t.push({type:r>>3&15,extension:i,payload:e.subarray(n,n+a)}),n+=a}return t}function C({type:e,extension:t,payload:n}){let r=[e<<3|(t.length?4:0)|2,...t],i=n.length;for(;i>127;i>>=7)r.push(i&127|128);return r.push(i),[r,n]}let t={id:5,split(e){let t=S(e),n=t.at(-1);if(!n)return null;let r=t.find(e=>e.type===1);return{plaintext:e,wrap:e=>x([...r?C(r):[],...C({type:6,extension:n.extension,payload:e})])}},extract:e=>S(e).filter(e=>e.type===6).map(e=>({ciphertext:e.payload}))},T=[0,0,0,1];function E(e,t){for(let n=e.indexOf(1,t+2);n>=0;n=e.indexOf(1,n+1))if(e[n-1]===0&&e[n-2]===0)return n+1;return-1}function D(e){let t=[];for(let n=E(e,0);n>=0;){let r=E(e,n),i=r<0?e.length:r-3;for(;i>n&&e[i-1]===0;)i--;let a=e.subarray(n,i),o=(a[0]??0)&31;if(o===1||o===5)return{parameterSets:t,slice:a};(o===7||o===8)&&t.push(a),n=r}return null}function O(e){let t=0;for(let n=1;n<=4;n++)t=t<<8|(e[n]??0);let n=0;for(let e=0;e<3;e++){if(n>=32)return 0;n+=2*Math.clz32(t<<n)+1}let r=1+Math.ceil(n/8);return n>32||r>e.length?0:r}function k(e){let t=[],n=0;for(let r=e.indexOf(0);r>=0;r=e.indexOf(0,r+1))e[r+1]!==0||(e[r+2]??4)>3||(t.push(e.subarray(n,r+2),Uint8Array.of(3)),n=++r+1);return t.push(e.subarray(n)),t}function A(e){let t=[],n=0;for(let r=e.indexOf(3,2);r>=0;r=e.indexOf(3,r+1))e[r-1]===0&&e[r-2]===0&&(t.push(e.subarray(n,r)),n=r+1);return n===0?e:x([...t,e.subarray(n)])}function n(e){return{id:e,split:e=>({plaintext:e,wrap:e=>e}),extract:e=>[{ciphertext:e}]}}function M(e){let t=(e[0]??0)&1?1:10;return e.length<t?null:e.subarray(0,t)}let N={opus:n(1),vp8:{id:2,split(e){let t=M(e);return t&&{prefix:t,plaintext:e.subarray(t.length),wrap:e=>x([t,e])}},extract(e){let t=M(e);return t?[{prefix:t,ciphertext:e.subarray(t.length)}]:[]}},vp9:n(3),h264:{id:4,split(e){let t=D(e),n=t?O(t.slice):0;return!t||n===0?null:{plaintext:e,wrap:e=>x([...t.parameterSets.flatMap(e=>[T,e]),T,...k(x([t.slice.subarray(0,n),e,[128]]))])}},extract(e){let t=D(e);if(!t)return[];let n=A(t.slice),r=O(n);return r>0&&n.at(-1)===128?[{ciphertext:n.subarray(r,-1)}]:[]}},av1:t};function P(e,t){return x([[e.id],t??[]])}var F=class{request;interrupted=!1;requestedAt=-1/0;constructor(e){this.request=e}noteDropped(e){e.type!==`audio`&&(this.interrupted=!0)}checkDecodable(e){if(e.type!==`delta`&&(this.interrupted=!1),!this.interrupted)return!0;let t=performance.now();return t-this.requestedAt>=500&&(this.requestedAt=t,this.request()),!1}};let I={kind:`forged`},L={kind:`undecryptable`},R=()=>({decrypted:0,plaintext:0,forged:0,replayed:0,undecryptable:0}),z=0;var B=class{ring;mid;slot=z++;recovery;gate;counts=R();origin=null;originLead=0;keyFrameRepeatedAt=-1/0;constructor(e,t,n,r){this.ring=e,this.mid=t,this.gate=r,this.recovery=new F(n)}async process(e){if(e.data.length===0)return null;let t={slot:this.slot,rtpTimestamp:e.rtpTimestamp,time:performance.now()},n=await this.decryptFrame(e,t);if(n.kind===`repeat`)return this.classifyRepeat(e,t,n.first),null;let r=e.data;if(n.kind===`decrypted`){this.counts.decrypted++,this.voteForOrigin(n.origin),r=n.data;let t=await this.gate.admit(e,n.origin);if((!t||this.gate.needsKeyFrame(n.origin))&&this.recovery.noteDropped(e),!t)return null}else if(this.ring.acceptsPlaintext)this.counts.plaintext++;else return this.counts[n.kind]++,this.recovery.noteDropped(e),null;return this.recovery.checkDecodable(e)?(this.gate.notePassed(e,n.kind===`decrypted`?n.origin:null),r):null}takeReport(){if(Object.values(this.counts).every(e=>e===0))return null;let e={mid:this.mid,origin:this.origin,...this.counts};return this.counts=R(),this.origin=null,this.originLead=0,e}voteForOrigin(e){this.originLead===0&&(this.origin=e),this.originLead+=u(this.origin,e)?1:-1}classifyRepeat(e,t,n){if(n?.slot===t.slot&&n.rtpTimestamp===t.rtpTimestamp)return;this.recovery.noteDropped(e);let r=n!==void 0&&t.time-n.time<=2e3;r&&e.type===`key`&&(this.keyFrameRepeatedAt=t.time);let i=t.time-this.keyFrameRepeatedAt<=2e3;(!r||n.slot===t.slot&&!i)&&this.counts.replayed++}async decryptFrame({codec:e,data:t},n){return e===null?L:e===`red`?this.decryptRED(t,n):e===`unlabeled`?this.decryptUnlabeled(t,n):this.decryptUnits(N[e],N[e].extract(t),n)}async decryptUnlabeled(e,t){let n=L;for(let r of[N.vp8,N.vp9,N.av1,N.h264]){let i=r.extract(e),a=i[0]&&m(i[0].ciphertext);if(!a||!b(a.kid))continue;let o=await this.decryptUnits(r,i,t);if(o.kind===`decrypted`||o.kind===`repeat`)return o;o.kind===`forged`&&(n=o)}return n}async decryptUnits(e,t,n){let r=L;for(let i of t){let t=await this.decryptUnit(e,i,n);if(t.kind!==`decrypted`)return t;if(r.kind!==`decrypted`)r=t;else if(u(r.origin,t.origin))r={...t,data:x([r.data,t.data])};else return I}return r}async decryptRED(e,t){let n=r(e);if(!n)return L;let a=await this.decryptUnit(N.opus,{ciphertext:n.primary},t);if(a.kind!==`decrypted`)return a;let o=[];for(let{offset:e,data:r}of n.redundant){let n=m(r),i=n&&this.ring.findContext(n.kid);if(!i||!u(i.origin,a.origin)||!i.window.isFresh(n.counter))continue;let s=await this.decryptUnit(N.opus,{ciphertext:r},{...t,rtpTimestamp:t.rtpTimestamp-e>>>0});s.kind===`decrypted`?o.push({offset:e,data:s.data}):s.kind===`forged`&&this.counts.forged++}return{...a,data:i({redundant:o,primary:a.data})}}async decryptUnit(e,{ciphertext:t,prefix:n},r){let i=m(t),a=i&&(this.ring.findContext(i.kid)??await this.ring.awaitContext(i.kid));if(!a)return L;let o=await(await a.key).decrypt(i,P(e,n),t);return o?a.window.accept(i.counter,r)?{kind:`decrypted`,origin:a.origin,data:n?x([n,o]):o}:{kind:`repeat`,first:a.window.findArrival(i.counter)}:I}};async function V(){let e=new TextEncoder().encode(`IETF SFrame WG`),t=new TextEncoder().encode(`draft-ietf-sframe-enc`),n=j(`9901234567b7412c2513a1b66dbb48841bbaf17f598751176ad847681a69c6d0b091c07018ce4adb34eb`),r=await g.derive(await h(j(`000102030405060708090a0b0c0d0e0f`)),291),i=m(n);return i!==null&&(await r.encrypt(17767,e,t)).join()===n.join()&&(await r.decrypt(i,e,n))?.join()===t.join()&&await r.decrypt(i,t,n)===null}var H=class{ring;recovery;sentBlocks=[];sentPlaintext;paused=!1;resumedAt=null;malformed=0;constructor(e,t){this.ring=e,this.recovery=new F(t)}async process(e,t){if(e.data.length===0)return null;let n=this.ring.sendMode===`plaintext`;if(n&&this.awaitsKeyFrame(e))return null;this.paused=this.ring.sendMode===`nothing`,this.resumedAt=null,this.sentPlaintext===!n&&this.recovery.noteDropped(e),this.sentPlaintext=n;let r=n?e.data:await this.encryptFrame(e,t);return r?this.recovery.checkDecodable(e):this.recovery.noteDropped(e),r}takeFailure(){return this.malformed<50?!1:(this.malformed=0,!0)}awaitsKeyFrame(e){return!this.paused||this.recovery.checkDecodable(e)?!1:(this.resumedAt??=performance.now(),performance.now()-this.resumedAt<2e3)}async encryptFrame(e,t){return e.codec===null||e.codec===`unlabeled`?this.dropMalformed():e.codec===`red`?this.encryptRED(e,t):this.encryptWithLayout(N[e.codec],e.data,t)}dropMalformed(){return this.malformed++,null}async encryptWithLayout(e,t,n){let r=e.split(t);if(!r)return this.dropMalformed();this.malformed=0;let i=await this.ring.encrypt(n,P(e,r.prefix),r.plaintext);return i&&r.wrap(i)}async encryptRED({data:e,rtpTimestamp:t},n){let a=r(e);if(!a)return this.dropMalformed();if(a.primary.length===0)return null;let o=await this.encryptWithLayout(N.opus,a.primary,n);if(!o)return null;let s=a.redundant.flatMap(({offset:e})=>{let n=this.sentBlocks.findLast(n=>n.rtpTimestamp===t-e>>>0);return n?[{offset:e,data:n.data}]:[]});return this.sentBlocks.push({rtpTimestamp:t,data:o})>16&&this.sentBlocks.shift(),i({redundant:s,primary:o})}},U=class{announce;binding=0;owner=null;isAnnounced=!1;decoding=null;newestTimestamp;staleTimestamp;plaintextAudioTimestamp;wake;constructor(e){this.announce=e}resetDecoder(){this.decoding=null,this.newestTimestamp=this.staleTimestamp=void 0}bind(e,t){this.binding=e,this.owner=t,this.isAnnounced=!1,t!==`any`&&(this.newestTimestamp===void 0||u(t,this.decoding))&&this.announceOnce(t),this.wake?.()}async admit({type:e},t){let n=()=>this.owner===`any`||u(t,this.owner);return e===`key`&&!n()&&await new Promise(e=>{this.wake=()=>n()&&e(),setTimeout(e,1e3)}),e===`audio`||n()}needsKeyFrame(e){return this.newestTimestamp!==void 0&&!u(e,this.decoding)}notePassed({type:e,rtpTimestamp:t},n){e===`audio`?n||(this.plaintextAudioTimestamp=W(t,this.plaintextAudioTimestamp)):(u(n,this.decoding)||(this.staleTimestamp=this.newestTimestamp,this.owner===`any`&&(this.isAnnounced=!1)),this.decoding=n,this.newestTimestamp=W(t,this.newestTimestamp),this.announceOnce(this.owner===`any`?n:this.owner))}takePlaintextAudio(){let e=this.plaintextAudioTimestamp;return this.plaintextAudioTimestamp=void 0,e}announceOnce(e){!this.isAnnounced&&e&&(this.isAnnounced=!0,this.announce({binding:this.binding,origin:e,staleTimestamp:this.staleTimestamp}))}};let W=(e,t)=>t===void 0||d(e,t)?e:t,G=self,K=new e,q=/* @__PURE__ */ new Set,J=/* @__PURE__ */ new Map,Y=/* @__PURE__ */ new Map,X=/* @__PURE__ */ new Map;function Z(e){let t=Y.get(e)??new U(t=>G.postMessage({type:`videoStarted`,mid:e,...t}));return Y.set(e,t),t}function Q(e,t,n){let r=e.getMetadata(),i=new Uint8Array(e.data),a=`type`in e?e.type===`key`?`key`:`delta`:`audio`;return{data:i,codec:t.identify({data:i,type:a},r,X.get(n)??[]),type:a,rtpTimestamp:r.rtpTimestamp??e.timestamp}}async function $({options:e,readable:t,writable:n},r){let i=new l(`sender`in e?`send`:`receive`),a=t.getReader(),o=n.getWriter();for(;;){let t=(await a.read().catch(()=>null))?.value;if(!t)return;let n=await r(Q(t,i,e.mid));n&&(n.buffer!==t.data&&(t.data=n.buffer),o.write(t).catch(()=>void 0))}}async function ee(e){let{options:t}=e;if(!(`sender`in t)){Z(t.mid).resetDecoder();let n=new B(K,t.mid,()=>void e.sendKeyFrameRequest?.().catch(()=>void 0),Z(t.mid));q.add(n),await $(e,e=>n.process(e)),q.delete(n);return}let n=new H(K,()=>{let n=()=>G.postMessage({type:`keyFrameNeeded`,sender:t.sender});e.generateKeyFrame?e.generateKeyFrame().catch(n):n()});await $(e,async e=>{let r=J.get(t.sender)??t.source,i=await n.process(e,r);return n.takeFailure()&&G.postMessage({type:`unencryptable`,source:r}),i})}G.onrtctransform=({transformer:e})=>{ee(e).catch(e=>G.postMessage({type:`failed`,reason:String(e)})),G.postMessage({type:`attached`})},G.onmessage=({data:e})=>{switch(e.type){case`addEpoch`:K.addEpoch(e.keys);break;case`setSendMode`:K.sendMode=e.mode;break;case`acceptPlaintext`:K.acceptsPlaintext=e.accept;for(let[t,n]of e.accept?[]:Y){let e=n.takePlaintextAudio();e!==void 0&&G.postMessage({type:`plaintextEnded`,mid:t,rtpTimestamp:e})}break;case`bindSlot`:Z(e.mid).bind(e.binding,e.owner);break;case`setSource`:J.set(e.sender,e.source);break;case`setAnswer`:X=s(e.sdp);break;case`attachStreams`:G.onrtctransform({transformer:e});break;case`selfTest`:V().catch(()=>!1).then(e=>G.postMessage({type:`selfTested`,passed:e}))}G.postMessage({type:`done`})},setInterval(()=>{G.postMessage({type:`report`,slots:[...q].flatMap(e=>e.takeReport()??[])})},1e3)})();", ue = typeof self < "u" && self.Blob && new Blob(["(self.URL || self.webkitURL).revokeObjectURL(self.location.href);", le], { type: "text/javascript;charset=utf-8" });
function de(e) {
	let t;
	try {
		if (!(t = ue && (self.URL || self.webkitURL).createObjectURL(ue))) throw "";
		let n = new Worker(t, { name: e?.name });
		return n.addEventListener("error", () => {
			(self.URL || self.webkitURL).revokeObjectURL(t);
		}), n;
	} catch {
		return new Worker("data:text/javascript;charset=utf-8," + encodeURIComponent(le), { name: e?.name });
	}
}
// src/lib/e2ee/transform.ts
var fe = 1e4, pe = { encodedInsertableStreams: !0 };
function me(e) {
	return new ge(e);
}
async function he() {
	if (typeof RTCRtpScriptTransform != "function" && !("createEncodedStreams" in (globalThis.RTCRtpSender?.prototype ?? {}))) return !1;
	let e;
	try {
		e = new de();
	} catch {
		return !1;
	}
	let t, n = await new Promise((n) => {
		t = setTimeout(() => n(!0), fe), e.onerror = (e) => n(e instanceof ErrorEvent), e.onmessage = ({ data: e }) => {
			e.type === "selfTested" && n(e.passed);
		}, e.postMessage({ type: "selfTest" });
	});
	return clearTimeout(t), e.terminate(), n;
}
var ge = class {
	hooks;
	worker = new de();
	senders = [];
	receivers = /* @__PURE__ */ new Map();
	videoSlots = /* @__PURE__ */ new Map();
	pending = [];
	attaching = [];
	watchdog = setInterval(() => this.checkWorker(), 1e3);
	allAttached;
	plaintextPlayed;
	oldestOwed;
	silentSeconds = 0;
	bindings = 0;
	acceptsPlaintext = !1;
	closed = !1;
	constructor(e) {
		this.hooks = e, this.worker.onmessage = ({ data: e }) => this.handleEvent(e), this.worker.onerror = (e) => this.fail(e.message || "the frame worker did not start");
	}
	attachSender(e, t, n) {
		let r = this.senders.indexOf(e);
		r >= 0 ? this.sendCommand({
			type: "setSource",
			sender: r,
			source: n
		}) : (this.attachTransform(e, {
			mid: t,
			sender: this.senders.length,
			source: n
		}), this.senders.push(e));
	}
	attachReceiver(e, t) {
		this.receivers.get(t) !== e && (this.attachTransform(e, { mid: t }), this.receivers.set(t, e));
	}
	async confirmTransforms() {
		if (await this.allAttached, await this.sendCommand({ type: "ping" }), await this.sendCommand({ type: "ping" }), this.closed) throw Error("confirm transforms: the frame worker has ended");
	}
	setVideoOwners(e) {
		for (let t of /* @__PURE__ */ new Set([...this.videoSlots.keys(), ...e.keys()])) {
			let [n, r] = [this.videoSlots.get(t)?.owner ?? null, e.get(t) ?? null];
			(n === "any" || r === "any" ? n !== r : (n || r) && !re(n, r)) && this.bindSlot(t, r);
		}
	}
	findVideoOrigin(e) {
		return this.videoSlots.get(e)?.origin ?? null;
	}
	setAnswer(e) {
		return this.sendCommand({
			type: "setAnswer",
			sdp: e
		});
	}
	addEpoch({ epoch: e, baseKey: t, ownLeaf: n, senders: r }) {
		let i = new Uint8Array(t);
		return t.fill(0), this.closed && i.fill(0), this.sendCommand({
			type: "addEpoch",
			keys: {
				epoch: e,
				baseKey: i,
				ownLeaf: n,
				senders: r
			}
		}, [i.buffer]);
	}
	setSendMode(e) {
		return this.sendCommand({
			type: "setSendMode",
			mode: e
		});
	}
	async acceptPlaintext(e) {
		let t = this.sendCommand({
			type: "acceptPlaintext",
			accept: e
		});
		if (this.acceptsPlaintext && !e) for (let [e, { owner: t }] of this.videoSlots) this.bindSlot(e, t);
		this.acceptsPlaintext = e, await t, e || await this.plaintextPlayed;
	}
	close() {
		this.closed = !0, clearInterval(this.watchdog), this.worker.terminate();
		for (let e of [...this.pending.splice(0), ...this.attaching.splice(0)]) e();
	}
	bindSlot(e, t) {
		let n = ++this.bindings;
		this.hideVideo(e, n, t), this.sendCommand({
			type: "bindSlot",
			mid: e,
			binding: n,
			owner: t
		});
	}
	hideVideo(e, t, n) {
		let [r, i] = [this.findVideoOrigin(e), {
			binding: t,
			owner: n,
			origin: null
		}];
		return this.videoSlots.set(e, i), r && this.hooks.videoChanged?.(null), i;
	}
	async showVideo(e, { binding: t, origin: n, staleTimestamp: r }) {
		let i = this.videoSlots.get(e);
		if (i?.binding !== t) return;
		let a = this.hideVideo(e, t, i.owner);
		r !== void 0 && await ce(this.receivers.get(e), r), this.closed || this.videoSlots.get(e) !== a || (a.origin = n, this.hooks.videoChanged?.(n));
	}
	checkWorker() {
		this.pending.length === 0 && this.sendCommand({ type: "ping" });
		let e = this.attaching[0] ?? this.pending[0];
		this.silentSeconds = e === this.oldestOwed ? this.silentSeconds + 1 : 0, this.oldestOwed = e, this.silentSeconds >= 20 && this.fail("the frame worker does not answer");
	}
	attachTransform(e, t) {
		if (typeof RTCRtpScriptTransform == "function") e.transform = new RTCRtpScriptTransform(this.worker, t);
		else {
			let { readable: n, writable: r } = e.createEncodedStreams();
			this.sendCommand({
				type: "attachStreams",
				options: t,
				readable: n,
				writable: r
			}, [n, r]);
		}
		this.closed || (this.allAttached = new Promise((e) => this.attaching.push(e)));
	}
	sendCommand(e, t = []) {
		return this.closed ? Promise.resolve() : new Promise((n) => {
			this.worker.postMessage(e, t), this.pending.push(n);
		});
	}
	handleEvent(e) {
		this.closed || (e.type === "done" ? this.pending.shift()?.() : e.type === "attached" ? this.attaching.shift()?.() : e.type === "videoStarted" ? this.showVideo(e.mid, e) : e.type === "plaintextEnded" ? this.plaintextPlayed = Promise.all([this.plaintextPlayed, ce(this.receivers.get(e.mid), e.rtpTimestamp - 1)]) : e.type === "report" ? this.hooks.report(e.slots) : e.type === "unencryptable" ? this.hooks.unencryptable?.(e.source) : e.type === "failed" ? this.fail(e.reason) : e.type === "keyFrameNeeded" && _e(this.senders[e.sender]).catch(() => void 0));
	}
	fail(e) {
		if (!this.closed) {
			this.closed = !0;
			try {
				this.hooks.failed(e);
			} finally {
				this.close();
			}
		}
	}
};
async function _e(e) {
	let t = e.getParameters();
	await e.setParameters(t, { encodingOptions: t.encodings.map(() => ({ keyFrame: !0 })) });
}
// node_modules/ts-mls/dist/src/codec/tlsDecoder.js
function j(e, t) {
	return (n, r) => {
		let i = e(n, r);
		if (i !== void 0) {
			let [e, n] = i;
			return [t(e), n];
		}
	};
}
function M(e, t) {
	return (n, r) => {
		let i = [], a = 0;
		for (let t of e) {
			let e = t(n, r + a);
			if (!e) return;
			i.push(e[0]), a += e[1];
		}
		return [t(...i), a];
	};
}
function t(e, t) {
	return (n, r) => {
		let i = e(n, r);
		if (i !== void 0) {
			let [e, n] = i, r = t(e);
			return r === void 0 ? void 0 : [r, n];
		}
	};
}
function n(e, t) {
	return function(e, t, n) {
		return (r, i) => {
			let a = e(r, i);
			if (a !== void 0) {
				let [e, o] = a, s = t(e)(r, i + o);
				if (s !== void 0) {
					let [t, r] = s;
					return [n(e, t), o + r];
				}
			}
		};
	}(e, t, (e, t) => t);
}
function r(e, t) {
	return (n, r) => e(n, r) || t(n, r);
}
function xe(e) {
	return () => [e, 0];
}
// node_modules/ts-mls/dist/src/codec/tlsEncoder.js
function N(e) {
	return (t) => {
		let [n, r] = e(t), i = new ArrayBuffer(n);
		return r(0, i), new Uint8Array(i);
	};
}
function P(e, t) {
	return (n) => e(t(n));
}
function F(e, t) {
	return (n) => {
		let r = t(n), i = 0, a = (e, t) => {};
		for (let t = 0; t < e.length; t++) {
			let [n, o] = e[t](r[t]), s = a, c = i;
			a = (e, t) => {
				s(e, t), o(e + c, t);
			}, i += n;
		}
		return [i, a];
	};
}
function Se(e) {
	return (t) => F(e, (e) => e)(t);
}
var Ce = [0, () => {}], 
// node_modules/ts-mls/dist/src/mlsError.js
we = class extends Error {
	constructor(e) {
		super(e), this.name = "MlsError";
	}
}, I = class extends we {
	constructor(e) {
		super(e), this.name = "ValidationError";
	}
}, Te = class extends we {
	constructor(e) {
		super(e), this.name = "CodecError";
	}
}, Ee = class extends we {
	constructor(e) {
		super(e), this.name = "UsageError";
	}
}, et = class extends we {
	constructor(e) {
		super(e), this.name = "CryptoVerificationError";
	}
}, tt = class extends we {
	constructor(e) {
		super(e), this.name = "CryptoError";
	}
}, nt = class extends we {
	constructor(e) {
		super(`This error should never occur, if you see this please submit a bug report. Message: ${e}`), this.name = "InternalError";
	}
};
// node_modules/ts-mls/dist/src/util/byteArray.js
function rt(e) {
	if (e.buffer instanceof ArrayBuffer) return e.byteOffset === 0 && e.byteLength === e.buffer.byteLength ? e.buffer : e.buffer.slice(e.byteOffset, e.byteOffset + e.byteLength);
	{
		let t = new ArrayBuffer(e.byteLength);
		return new Uint8Array(t).set(e, 0), t;
	}
}
function it(e) {
	if (e.buffer instanceof ArrayBuffer) return e;
	let t = new ArrayBuffer(e.byteLength);
	return new Uint8Array(t).set(e, 0), t;
}
function at(e) {
	return globalThis.btoa(String.fromCharCode.apply(null, e));
}
function ot(e) {
	if (typeof Buffer < "u") return Uint8Array.from(Buffer.from(e, "base64"));
	{
		let t = globalThis.atob(e), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	}
}
function st(e) {
	crypto.getRandomValues(e);
	for (let t = 0; t < e.length; t++) e[t] ^= e[t];
}
// node_modules/ts-mls/dist/src/codec/number.js
var ct = (e) => [1, (t, n) => {
	new DataView(n).setUint8(t, e);
}], lt = (e, t) => {
	let n = e.at(t);
	return n === void 0 ? void 0 : [n, 1];
}, ut = (e) => [2, (t, n) => {
	new DataView(n).setUint16(t, e);
}], dt = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint16(t), 2];
	} catch {}
}, ft = (e) => [4, (t, n) => {
	new DataView(n).setUint32(t, e);
}], pt = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint32(t), 4];
	} catch {}
}, mt = (e) => [8, (t, n) => {
	new DataView(n).setBigUint64(t, e);
}], ht = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getBigUint64(t), 8];
	} catch {}
}, 
// node_modules/ts-mls/dist/src/codec/variableLength.js
L = (e) => {
	let [t, n] = gt(e.length);
	return [t + e.length, (r, i) => {
		n(r, i), new Uint8Array(i).set(e, r + t);
	}];
};
function gt(e) {
	if (e < 64) return [1, (t, n) => {
		new DataView(n).setUint8(t, e & 63);
	}];
	if (e < 16384) return [2, (t, n) => {
		let r = new DataView(n);
		r.setUint8(t, e >> 8 & 63 | 64), r.setUint8(t + 1, e & 255);
	}];
	if (e < 0x40000000) return [4, (t, n) => {
		let r = new DataView(n);
		r.setUint8(t, e >> 24 & 63 | 128), r.setUint8(t + 1, e >> 16 & 255), r.setUint8(t + 2, e >> 8 & 255), r.setUint8(t + 3, e & 255);
	}];
	throw new Te("Length too large to encode (max is 2^30 - 1)");
}
function _t(e, t = 0) {
	if (t >= e.length) throw new Te("Offset beyond buffer");
	let n = e[t], r = n >> 6;
	if (r === 0) return {
		length: n & 63,
		lengthFieldSize: 1
	};
	if (r === 1) {
		if (t + 2 > e.length) throw new Te("Incomplete 2-byte length");
		return {
			length: (n & 63) << 8 | e[t + 1],
			lengthFieldSize: 2
		};
	}
	if (r === 2) {
		if (t + 4 > e.length) throw new Te("Incomplete 4-byte length");
		return {
			length: (n & 63) << 24 | e[t + 1] << 16 | e[t + 2] << 8 | e[t + 3],
			lengthFieldSize: 4
		};
	}
	throw new Te("8-byte length not supported in this implementation");
}
var R = (e, t) => {
	if (t >= e.length) throw new Te("Offset beyond buffer");
	let { length: n, lengthFieldSize: r } = _t(e, t), i = r + n;
	if (t + i > e.length) throw new Te("Data length exceeds buffer");
	return [e.subarray(t + r, t + i), i];
};
function z(e) {
	return (t) => {
		let n = Array.from(t, (t) => e(t)), r = n.reduce((e, t) => e + t[0], 0), [i, a] = gt(r);
		return [i + r, (e, t) => {
			a(e, t), e += i;
			for (let r of n) r[1](e, t), e += r[0];
		}];
	};
}
function B(e) {
	return (t, n) => {
		let r = R(t, n);
		if (r === void 0) return;
		let [i, a] = r, o = 0, s = [];
		for (; o < i.length;) {
			let t = e(i, o);
			if (t === void 0) return;
			let [n, r] = t;
			s.push(n), o += r;
		}
		return [s, a];
	};
}
function vt(e, t) {
	return P(z(F([e, t], ([e, t]) => [e, t])), (e) => Object.entries(e).map(([e, t]) => [Number(e), t]));
}
function yt(e, t) {
	return j(B(M([e, t], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}
function bt(e) {
	return P(z(F([mt, e], ([e, t]) => [e, t])), (e) => Array.from(e.entries()));
}
// node_modules/ts-mls/dist/src/crypto/hash.js
function xt(e, t, n) {
	return n.digest(function(e, t) {
		let n = new TextEncoder().encode(e);
		return N(Se([L, L]))([n, t]);
	}(e, t));
}
// node_modules/ts-mls/dist/src/codec/optional.js
function St(e) {
	return (t) => {
		if (t) {
			let [n, r] = e(t);
			return [n + 1, (e, t) => {
				new DataView(t).setUint8(e, 1), r(e + 1, t);
			}];
		}
		return [1, (e, t) => {
			new DataView(t).setUint8(e, 0);
		}];
	};
}
function Ct(e) {
	return (t, n) => {
		if (lt(t, n)?.[0] == 1) {
			let r = e(t, n + 1);
			return r === void 0 ? void 0 : [r[0], r[1] + 1];
		}
		return [void 0, 1];
	};
}
// node_modules/ts-mls/dist/src/util/enumHelpers.js
function wt(e) {
	return (t) => Object.keys(e).find((n) => e[n] === t);
}
function Tt(e) {
	return (t) => {
		let n = wt(e)(t);
		return n === void 0 ? t.toString() : n;
	};
}
function Et(e) {
	return (t) => {
		let n = e[t];
		return n === void 0 ? Number(t) : n;
	};
}
// node_modules/ts-mls/dist/src/crypto/ciphersuite.js
var en = {
	MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519: 1,
	MLS_128_DHKEMP256_AES128GCM_SHA256_P256: 2,
	MLS_128_DHKEMX25519_CHACHA20POLY1305_SHA256_Ed25519: 3,
	MLS_256_DHKEMX448_AES256GCM_SHA512_Ed448: 4,
	MLS_256_DHKEMP521_AES256GCM_SHA512_P521: 5,
	MLS_256_DHKEMX448_CHACHA20POLY1305_SHA512_Ed448: 6,
	MLS_256_DHKEMP384_AES256GCM_SHA384_P384: 7,
	MLS_128_MLKEM512_AES128GCM_SHA256_Ed25519: 77,
	MLS_128_MLKEM512_CHACHA20POLY1305_SHA256_Ed25519: 78,
	MLS_256_MLKEM768_AES256GCM_SHA384_Ed25519: 79,
	MLS_256_MLKEM768_CHACHA20POLY1305_SHA384_Ed25519: 80,
	MLS_256_MLKEM1024_AES256GCM_SHA512_Ed25519: 81,
	MLS_256_MLKEM1024_CHACHA20POLY1305_SHA512_Ed25519: 82,
	MLS_256_XWING_AES256GCM_SHA512_Ed25519: 83,
	MLS_256_XWING_CHACHA20POLY1305_SHA512_Ed25519: 84,
	MLS_256_MLKEM1024_AES256GCM_SHA512_MLDSA87: 85,
	MLS_256_MLKEM1024_CHACHA20POLY1305_SHA512_MLDSA87: 86,
	MLS_256_XWING_AES256GCM_SHA512_MLDSA87: 87,
	MLS_256_XWING_CHACHA20POLY1305_SHA512_MLDSA87: 88
}, tn = P(ut, Et(en)), nn = t(dt, Tt(en)), 
// node_modules/ts-mls/dist/src/defaultExtensionType.js
rn = {
	application_id: 1,
	ratchet_tree: 2,
	required_capabilities: 3,
	external_pub: 4,
	external_senders: 5
}, an = P(ut, (e) => rn[e]), on = t(dt, wt(rn));
// node_modules/ts-mls/dist/src/util/constantTimeCompare.js
function sn(e, t) {
	if (e.length !== t.length) return !1;
	let n = 0;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ t[r];
	return n === 0;
}
// node_modules/ts-mls/dist/src/extension.js
var cn = (e) => typeof e == "number" ? ut(e) : an(e), ln = r(on, dt), un = F([cn, L], (e) => [e.extensionType, e.extensionData]), dn = M([ln, R], (e, t) => ({
	extensionType: e,
	extensionData: t
}));
function fn(e, t) {
	return e.filter((e) => !function(e) {
		return typeof e != "number";
	}(e.extensionType)).every((e) => {
		var n;
		return t.extensions.includes(typeof (n = e.extensionType) == "number" ? n : rn[n]);
	});
}
// node_modules/ts-mls/dist/src/crypto/signature.js
async function pn(e, t, n, r) {
	return r.sign(e, N(Se([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
async function mn(e, t, n, r, i) {
	return i.verify(e, N(Se([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), r);
}
// node_modules/ts-mls/dist/src/protocolVersion.js
var hn = { mls10: 1 }, gn = P(ut, (e) => hn[e]), _n = t(dt, wt(hn)), 
// node_modules/ts-mls/dist/src/credentialType.js
vn = {
	basic: 1,
	x509: 2
}, yn = P(ut, Et(vn)), bn = t(dt, Tt(vn)), 
// node_modules/ts-mls/dist/src/capabilities.js
xn = F([
	z(gn),
	z(tn),
	z(ut),
	z(ut),
	z(yn)
], (e) => [
	e.versions,
	e.ciphersuites,
	e.extensions,
	e.proposals,
	e.credentials
]), Sn = M([
	B(_n),
	B(nn),
	B(dt),
	B(dt),
	B(bn)
], (e, t, n, r, i) => ({
	versions: e,
	ciphersuites: t,
	extensions: n,
	proposals: r,
	credentials: i
})), 
// node_modules/ts-mls/dist/src/credential.js
Cn = F([yn, L], (e) => [e.credentialType, e.identity]), wn = F([yn, z(L)], (e) => [e.credentialType, e.certificates]), Tn = F([yn, L], (e) => [e.credentialType, e.data]), En = (e) => {
	switch (e.credentialType) {
		case "basic": return Cn(e);
		case "x509": return wn(e);
		default: return Tn(e);
	}
}, er = j(R, (e) => ({
	credentialType: "basic",
	identity: e
})), tr = j(B(R), (e) => ({
	credentialType: "x509",
	certificates: e
})), nr = n(bn, (e) => {
	switch (e) {
		case "basic": return er;
		case "x509": return tr;
	}
}), 
// node_modules/ts-mls/dist/src/leafNodeSource.js
rr = {
	key_package: 1,
	update: 2,
	commit: 3
}, ir = P(ct, (e) => rr[e]), ar = t(lt, wt(rr)), 
// node_modules/ts-mls/dist/src/lifetime.js
or = F([mt, mt], (e) => [e.notBefore, e.notAfter]), sr = M([ht, ht], (e, t) => ({
	notBefore: e,
	notAfter: t
})), cr = {
	notBefore: 0n,
	notAfter: 9223372036854775807n
}, 
// node_modules/ts-mls/dist/src/leafNode.js
lr = F([
	L,
	L,
	En,
	xn
], (e) => [
	e.hpkePublicKey,
	e.signaturePublicKey,
	e.credential,
	e.capabilities
]), ur = M([
	R,
	R,
	nr,
	Sn
], (e, t, n, r) => ({
	hpkePublicKey: e,
	signaturePublicKey: t,
	credential: n,
	capabilities: r
})), dr = F([
	ir,
	or,
	z(un)
], (e) => [
	"key_package",
	e.lifetime,
	e.extensions
]), fr = F([ir, z(un)], (e) => [e.leafNodeSource, e.extensions]), pr = F([
	ir,
	L,
	z(un)
], (e) => [
	e.leafNodeSource,
	e.parentHash,
	e.extensions
]), mr = (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return dr(e);
		case "update": return fr(e);
		case "commit": return pr(e);
	}
}, hr = M([sr, B(dn)], (e, t) => ({
	leafNodeSource: "key_package",
	lifetime: e,
	extensions: t
})), gr = j(B(dn), (e) => ({
	leafNodeSource: "update",
	extensions: e
})), _r = M([R, B(dn)], (e, t) => ({
	leafNodeSource: "commit",
	parentHash: e,
	extensions: t
})), vr = n(ar, (e) => {
	switch (e) {
		case "key_package": return hr;
		case "update": return gr;
		case "commit": return _r;
	}
}), yr = F([
	fr,
	L,
	ft
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), br = F([
	pr,
	L,
	ft
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), xr = F([lr, (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return dr(e);
		case "update": return yr(e);
		case "commit": return br(e);
	}
}], (e) => [e, e]), Sr = F([
	lr,
	mr,
	L
], (e) => [
	e,
	e,
	e.signature
]), Cr = M([
	ur,
	vr,
	R
], (e, t, n) => ({
	...e,
	...t,
	signature: n
})), wr = t(Cr, (e) => e.leafNodeSource === "key_package" ? e : void 0), Tr = t(Cr, (e) => e.leafNodeSource === "commit" ? e : void 0), Er = t(Cr, (e) => e.leafNodeSource === "update" ? e : void 0);
async function ei(e, t, n) {
	return {
		...e,
		signature: await pn(t, "LeafNodeTBS", N(xr)(e), n)
	};
}
async function ti(e, t, n) {
	return {
		...e,
		signature: await pn(t, "LeafNodeTBS", N(xr)(e), n)
	};
}
// node_modules/ts-mls/dist/src/keyPackage.js
var ni = F([
	gn,
	tn,
	L,
	Sr,
	z(un)
], (e) => [
	e.version,
	e.cipherSuite,
	e.initKey,
	e.leafNode,
	e.extensions
]), ri = M([
	_n,
	nn,
	R,
	wr,
	B(dn)
], (e, t, n, r, i) => ({
	version: e,
	cipherSuite: t,
	initKey: n,
	leafNode: r,
	extensions: i
})), ii = F([ni, L], (e) => [e, e.signature]), ai = M([ri, R], (e, t) => ({
	...e,
	signature: t
}));
async function oi(e, t, n) {
	return {
		...e,
		signature: await pn(t, "KeyPackageTBS", N(ni)(e), n)
	};
}
async function si(e, t) {
	return mn(e.leafNode.signaturePublicKey, "KeyPackageTBS", N(ni)(e), e.signature, t);
}
function ci(e, t) {
	return xt("MLS 1.0 KeyPackage Reference", N(ii)(e), t);
}
async function li(e, t, n, r, i, a, o) {
	let s = await a.hpke.generateKeyPair(), c = await a.hpke.generateKeyPair(), l = {
		initPrivateKey: await a.hpke.exportPrivateKey(s.privateKey),
		hpkePrivateKey: await a.hpke.exportPrivateKey(c.privateKey),
		signaturePrivateKey: i.signKey
	}, u = {
		leafNodeSource: "key_package",
		hpkePublicKey: await a.hpke.exportPublicKey(c.publicKey),
		signaturePublicKey: i.publicKey,
		extensions: o ?? [],
		credential: e,
		capabilities: t,
		lifetime: n
	};
	return {
		publicPackage: await oi({
			version: "mls10",
			cipherSuite: a.name,
			initKey: await a.hpke.exportPublicKey(s.publicKey),
			leafNode: await ti(u, i.signKey, a.signature),
			extensions: r
		}, i.signKey, a.signature),
		privatePackage: l
	};
}
// node_modules/ts-mls/dist/src/crypto/kdf.js
function ui(e, t, n, r, i) {
	return i.expand(e, N(Se([
		ut,
		L,
		L
	]))([
		r,
		new TextEncoder().encode(`MLS 1.0 ${t}`),
		n
	]), r);
}
async function V(e, t, n) {
	return ui(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n);
}
// node_modules/ts-mls/dist/src/presharedkey.js
var di = {
	external: 1,
	resumption: 2
}, fi = P(ct, (e) => di[e]), pi = t(lt, wt(di)), mi = {
	application: 1,
	reinit: 2,
	branch: 3
}, hi = P(ct, (e) => mi[e]), gi = t(lt, wt(mi)), _i = F([fi, L], (e) => [e.psktype, e.pskId]), vi = F([
	fi,
	hi,
	L,
	mt
], (e) => [
	e.psktype,
	e.usage,
	e.pskGroupId,
	e.pskEpoch
]), yi = M([
	gi,
	R,
	ht
], (e, t, n) => ({
	usage: e,
	pskGroupId: t,
	pskEpoch: n
})), bi = (e) => {
	switch (e.psktype) {
		case "external": return _i(e);
		case "resumption": return vi(e);
	}
}, xi = n(pi, (e) => {
	switch (e) {
		case "external": return j(R, (t) => ({
			psktype: e,
			pskId: t
		}));
		case "resumption": return j(yi, (t) => ({
			psktype: e,
			...t
		}));
	}
}), Si = F([bi, L], (e) => [e, e.pskNonce]), Ci = M([xi, R], (e, t) => ({
	...e,
	pskNonce: t
})), wi = F([
	Si,
	ut,
	ut
], (e) => [
	e.id,
	e.index,
	e.count
]);
async function Ti(e, t, n, r, i, a) {
	let o = new Uint8Array(a.kdf.size);
	return a.kdf.extract(await ui(await a.kdf.extract(o, n), "derived psk", N(wi)({
		id: t,
		index: r,
		count: i
	}), a.kdf.size, a.kdf), e);
}
// node_modules/ts-mls/dist/src/defaultProposalType.js
var Ei = {
	add: 1,
	update: 2,
	remove: 3,
	psk: 4,
	reinit: 5,
	external_init: 6,
	group_context_extensions: 7
}, ea = P(ut, (e) => Ei[e]), ta = t(dt, wt(Ei)), 
// node_modules/ts-mls/dist/src/proposal.js
na = P(ii, (e) => e.keyPackage), ra = j(ai, (e) => ({ keyPackage: e })), ia = P(Sr, (e) => e.leafNode), aa = j(Er, (e) => ({ leafNode: e })), oa = P(ft, (e) => e.removed), sa = j(pt, (e) => ({ removed: e })), ca = P(Si, (e) => e.preSharedKeyId), la = j(Ci, (e) => ({ preSharedKeyId: e })), ua = F([
	L,
	gn,
	tn,
	z(un)
], (e) => [
	e.groupId,
	e.version,
	e.cipherSuite,
	e.extensions
]), da = M([
	R,
	_n,
	nn,
	B(dn)
], (e, t, n, r) => ({
	groupId: e,
	version: t,
	cipherSuite: n,
	extensions: r
})), fa = P(L, (e) => e.kemOutput), pa = j(R, (e) => ({ kemOutput: e })), ma = P(z(un), (e) => e.extensions), ha = j(B(dn), (e) => ({ extensions: e })), ga = F([ea, na], (e) => [e.proposalType, e.add]), _a = F([ea, ia], (e) => [e.proposalType, e.update]), va = F([ea, oa], (e) => [e.proposalType, e.remove]), ya = F([ea, ca], (e) => [e.proposalType, e.psk]), ba = F([ea, ua], (e) => [e.proposalType, e.reinit]), xa = F([ea, fa], (e) => [e.proposalType, e.externalInit]), Sa = F([ea, ma], (e) => [e.proposalType, e.groupContextExtensions]), Ca = F([ut, L], (e) => [e.proposalType, e.proposalData]), wa = (e) => {
	switch (e.proposalType) {
		case "add": return ga(e);
		case "update": return _a(e);
		case "remove": return va(e);
		case "psk": return ya(e);
		case "reinit": return ba(e);
		case "external_init": return xa(e);
		case "group_context_extensions": return Sa(e);
		default: return Ca(e);
	}
}, Ta = j(ra, (e) => ({
	proposalType: "add",
	add: e
})), Ea = j(aa, (e) => ({
	proposalType: "update",
	update: e
})), eo = j(sa, (e) => ({
	proposalType: "remove",
	remove: e
})), to = j(la, (e) => ({
	proposalType: "psk",
	psk: e
})), no = j(da, (e) => ({
	proposalType: "reinit",
	reinit: e
})), ro = j(pa, (e) => ({
	proposalType: "external_init",
	externalInit: e
})), io = j(ha, (e) => ({
	proposalType: "group_context_extensions",
	groupContextExtensions: e
})), ao = r(n(ta, (e) => {
	switch (e) {
		case "add": return Ta;
		case "update": return Ea;
		case "remove": return eo;
		case "psk": return to;
		case "reinit": return no;
		case "external_init": return ro;
		case "group_context_extensions": return io;
	}
}), n(dt, (e) => function(e) {
	return j(R, (t) => ({
		proposalType: e,
		proposalData: t
	}));
}(e))), 
// node_modules/ts-mls/dist/src/proposalOrRefType.js
oo = {
	proposal: 1,
	reference: 2
}, so = P(ct, (e) => oo[e]), co = t(lt, wt(oo)), lo = F([so, wa], (e) => [e.proposalOrRefType, e.proposal]), uo = F([so, L], (e) => [e.proposalOrRefType, e.reference]), fo = (e) => {
	switch (e.proposalOrRefType) {
		case "proposal": return lo(e);
		case "reference": return uo(e);
	}
}, po = n(co, (e) => {
	switch (e) {
		case "proposal": return j(ao, (t) => ({
			proposalOrRefType: e,
			proposal: t
		}));
		case "reference": return j(R, (t) => ({
			proposalOrRefType: e,
			reference: t
		}));
	}
}), 
// node_modules/ts-mls/dist/src/crypto/hpke.js
mo = /* @__PURE__ */ new WeakMap();
function ho(e, t, n, r, i) {
	return mo.get(n)?.label !== t && mo.set(n, {
		label: t,
		info: N(Se([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n])
	}), i.seal(e, r, mo.get(n).info, /* @__PURE__ */ new Uint8Array());
}
function go(e, t, n, r, i, a) {
	return a.open(e, r, i, N(Se([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
// node_modules/ts-mls/dist/src/groupContext.js
var _o = F([
	gn,
	tn,
	L,
	mt,
	L,
	L,
	z(un)
], (e) => [
	e.version,
	e.cipherSuite,
	e.groupId,
	e.epoch,
	e.treeHash,
	e.confirmedTranscriptHash,
	e.extensions
]), vo = M([
	_n,
	nn,
	R,
	ht,
	R,
	R,
	B(dn)
], (e, t, n, r, i, a, o) => ({
	version: e,
	cipherSuite: t,
	groupId: n,
	epoch: r,
	treeHash: i,
	confirmedTranscriptHash: a,
	extensions: o
}));
async function yo(e, t, n, r) {
	let i = r === void 0 ? new Uint8Array(n.size) : r;
	return ui(await n.extract(t, i), "epoch", N(_o)(e), n.size, n);
}
async function bo(e, t, n, r) {
	return ui(await r.extract(t, n), "joiner", N(_o)(e), r.size, r);
}
// node_modules/ts-mls/dist/src/nodeType.js
var xo = {
	leaf: 1,
	parent: 2
}, So = P(ct, (e) => xo[e]), Co = t(lt, wt(xo)), 
// node_modules/ts-mls/dist/src/parentNode.js
wo = F([
	L,
	L,
	z(ft)
], (e) => [
	e.hpkePublicKey,
	e.parentHash,
	e.unmergedLeaves
]), To = M([
	R,
	R,
	B(pt)
], (e, t, n) => ({
	hpkePublicKey: e,
	parentHash: t,
	unmergedLeaves: n
}));
// node_modules/ts-mls/dist/src/treemath.js
function H(e) {
	return e;
}
function Eo(e) {
	return e;
}
function es(e) {
	if (!(e & 1)) return 0;
	let t = 0;
	for (; (e >> t & 1) == 1;) t++;
	return t;
}
function ts(e) {
	return e % 2 == 0;
}
function U(e) {
	return H(e * 2);
}
function ns(e) {
	return Eo(e / 2);
}
function rs(e) {
	return e == 0 ? 0 : (e - 1) / 2 + 1;
}
function is(e) {
	return H((1 << function(e) {
		if (e === 0) return 0;
		let t = 0;
		for (; e >> t > 0;) t++;
		return t - 1;
	}(e)) - 1);
}
function as(e) {
	return is(e === 0 ? 0 : 2 * (e - 1) + 1);
}
function os(e) {
	let t = es(e);
	if (t === 0) throw new nt("leaf node has no children");
	return H(e ^ 1 << t - 1);
}
function ss(e) {
	let t = es(e);
	if (t === 0) throw new nt("leaf node has no children");
	return H(e ^ 3 << t - 1);
}
function cs(e, t) {
	if (e === as(t)) throw new nt("root node has no parent");
	let n = es(e), r = e >> n + 1 & 1;
	return H((e | 1 << n) ^ r << n + 1);
}
function ls(e, t) {
	let n = as(t);
	if (e === n) return [];
	let r = [];
	for (; e !== n;) e = cs(e, t), r.push(e);
	return r;
}
function us(e, t) {
	if (e === as(t)) return [];
	let n = ls(e, t);
	return n.unshift(e), n.pop(), n.map((e) => function(e, t) {
		let n = cs(e, t);
		return e < n ? ss(n) : os(n);
	}(e, t));
}
function ds(e, t, n) {
	return ls(e, rs(n)).includes(t);
}
// node_modules/ts-mls/dist/src/ratchetTree.js
var fs = (e) => {
	switch (e.nodeType) {
		case "parent": return F([So, wo], (e) => [e.nodeType, e.parent])(e);
		case "leaf": return F([So, Sr], (e) => [e.nodeType, e.leaf])(e);
	}
}, ps = n(Co, (e) => {
	switch (e) {
		case "parent": return j(To, (t) => ({
			nodeType: e,
			parent: t
		}));
		case "leaf": return j(Cr, (t) => ({
			nodeType: e,
			leaf: t
		}));
	}
});
function ms(e) {
	switch (e.nodeType) {
		case "parent": return e.parent.hpkePublicKey;
		case "leaf": return e.leaf.hpkePublicKey;
	}
}
function hs(e) {
	if (e[e.length - 1] === void 0) throw new nt("The last node in the ratchet tree must be non-blank.");
	let t = function(e) {
		let t = 0;
		for (; (1 << t + 1) - 1 < e;) t++;
		return (1 << t + 1) - 1;
	}(e.length), n = e.slice();
	for (; n.length < t;) n.push(void 0);
	return n;
}
function gs(e) {
	let t = e.length - 1;
	for (; t >= 0 && e[t] === void 0;) t--;
	return e.slice(0, t + 1);
}
var _s = P(z(St(fs)), gs), vs = j(B(Ct(ps)), hs);
function ys(e) {
	let t = e.findIndex((e, t) => e === void 0 && ts(H(t)));
	if (!(t < 0)) return H(t);
}
function bs(e, t) {
	let n = ys(e);
	if (n === void 0) return function(e, t) {
		let n = H(e.length + 1);
		return [[
			...e,
			void 0,
			{
				nodeType: "leaf",
				leaf: t
			},
			...Array(e.length - 1)
		], n];
	}(e, t);
	let r = ns(n), i = ls(n, rs(e.length)), a = e.slice();
	for (let t of i) {
		let n = e[t];
		n !== void 0 && (a[t] = {
			nodeType: "parent",
			parent: {
				...n.parent,
				unmergedLeaves: [...n.parent.unmergedLeaves, r]
			}
		});
	}
	return a[n] = {
		nodeType: "leaf",
		leaf: t
	}, [a, n];
}
function xs(e) {
	return hs(gs(e));
}
function Ss(e, t) {
	let n = e[t];
	if (n === void 0) {
		if (ts(t)) return [];
		let n = os(t), r = ss(t), i = Ss(e, n), a = Ss(e, r);
		return [...i, ...a];
	}
	return ts(t) ? [t] : [t, ...(n.nodeType === "parent" ? n.parent.unmergedLeaves : []).map((e) => U(Eo(e)))];
}
function Cs(e, t) {
	let n = U(e), r = rs(t.length), i = us(n, r);
	return ls(n, r).reduce((e, n, r) => {
		let a = Ss(t, i[r]);
		return a.length === 0 ? e : [...e, {
			nodeIndex: n,
			resolution: a
		}];
	}, []);
}
function ws(e, t) {
	return function(e, t, n) {
		let r = as(rs(e.length)), i = U(t);
		for (; i != r;) {
			i = cs(i, rs(e.length));
			let t = e[i];
			if (t !== void 0) {
				if (t.nodeType === "leaf") throw new nt("Expected parent node");
				let e = n(i, t.parent);
				if (e !== void 0) return [e, i];
			}
		}
	}(e, ns(t), (e, t) => e)?.[0] ?? as(rs(e.length));
}
function Ts(e, t) {
	let n = e[U(t)];
	if (n === void 0 || n.nodeType === "parent") throw new I("Unable to find leafnode for leafIndex");
	return n.leaf.signaturePublicKey;
}
// node_modules/ts-mls/dist/src/treeHash.js
var Es = F([
	So,
	ft,
	St(Sr)
], (e) => [
	e.nodeType,
	e.leafIndex,
	e.leafNode
]), ec = F([
	So,
	St(wo),
	L,
	L
], (e) => [
	e.nodeType,
	e.parentNode,
	e.leftHash,
	e.rightHash
]);
async function tc(e, t) {
	return ic(e, is(e.length), t);
}
var nc = [];
async function rc(e, t, n, r) {
	let i = [r, ...Object.values(n)], a = nc[e];
	if (a?.inputs.every((e, t) => e === i[t])) return a.hash;
	let o = await r.digest(N(t)(n));
	return nc[e] = {
		inputs: i,
		hash: o
	}, o;
}
async function ic(e, t, n) {
	if (ts(t)) {
		let r = e[t];
		if (r?.nodeType === "parent") throw new nt("Somehow found parent node in leaf position");
		return await rc(t, Es, {
			nodeType: "leaf",
			leafIndex: ns(t),
			leafNode: r?.leaf
		}, n);
	}
	{
		let r = e[t];
		if (r?.nodeType === "leaf") throw new nt("Somehow found leaf node in parent position");
		let i = await ic(e, os(t), n), a = await ic(e, ss(t), n);
		return await rc(t, ec, {
			nodeType: "parent",
			parentNode: r?.parent,
			leftHash: i,
			rightHash: a
		}, n);
	}
}
// node_modules/ts-mls/dist/src/parentHash.js
var ac = F([
	L,
	L,
	L
], (e) => [
	e.encryptionKey,
	e.parentHash,
	e.originalSiblingTreeHash
]);
async function oc(e, t) {
	let n = e.reduce((e, t, n) => t !== void 0 && t.nodeType === "parent" ? [...e, n] : e, []);
	return n.length === 0 || function(e, t) {
		for (let n of e) if ((t[n] ?? 0) !== 1) return !1;
		return !0;
	}(n, await function(e, t) {
		return e.reduce(async (n, r, i) => {
			let a = H(i);
			if (!ts(a) || r === void 0 || sc(r) === void 0) return n;
			let o = await n, s = as(rs(e.length));
			for (; a !== s;) {
				let n = e[a];
				if (n === void 0) continue;
				let [r, i] = await cc(e, a, t);
				if (i === void 0) throw new nt("Reached root before completing parent hash coeverage");
				let s = sc(n);
				if (s !== void 0 && sn(r, s)) o[i] = (o[i] ?? 0) + 1;
				else break;
				a = i;
			}
			return o;
		}, Promise.resolve({}));
	}(e, t));
}
function sc(e) {
	if (e.nodeType === "parent") return e.parent.parentHash;
	if (e.leaf.leafNodeSource === "commit") return e.leaf.parentHash;
}
async function cc(e, t, n) {
	let r = as(rs(e.length));
	if (t === r) return [/* @__PURE__ */ new Uint8Array(), void 0];
	let i = ws(e, t), a = e[i];
	if (i === r && a === void 0) return [/* @__PURE__ */ new Uint8Array(), i];
	let o = t < i ? ss(i) : os(i);
	if (a === void 0 || a.nodeType === "leaf") throw new nt("Expected non-blank parent Node");
	let s = await ic(a.parent.unmergedLeaves.length === 0 ? e : function(e, t) {
		let n = e.slice(), r = new Set(t);
		function i(e) {
			return r.has(e);
		}
		for (let [t, r] of e.entries()) if (r !== void 0) {
			let e = H(t);
			ts(e) && i(ns(e)) ? n[t] = void 0 : r.nodeType === "parent" && r.parent.unmergedLeaves.some(i) && (n[t] = {
				...r,
				parent: {
					...r.parent,
					unmergedLeaves: r.parent.unmergedLeaves.filter((e) => !i(e))
				}
			});
		}
		return xs(n);
	}(e, a.parent.unmergedLeaves), o, n), c = {
		encryptionKey: a.parent.hpkePublicKey,
		parentHash: a.parent.parentHash,
		originalSiblingTreeHash: s
	};
	return [await n.digest(N(ac)(c)), i];
}
// node_modules/ts-mls/dist/src/hpkeCiphertext.js
var lc = F([L, L], (e) => [e.kemOutput, e.ciphertext]), uc = M([R, R], (e, t) => ({
	kemOutput: e,
	ciphertext: t
})), 
// node_modules/ts-mls/dist/src/updatePath.js
dc = F([L, z(lc)], (e) => [e.hpkePublicKey, e.encryptedPathSecret]), fc = M([R, B(uc)], (e, t) => ({
	hpkePublicKey: e,
	encryptedPathSecret: t
})), pc = F([Sr, z(dc)], (e) => [e.leafNode, e.nodes]), mc = M([Tr, B(fc)], (e, t) => ({
	leafNode: e,
	nodes: t
}));
async function hc(e, t, n, r, i, a = []) {
	let o = e[U(t)];
	if (o === void 0 || o.nodeType === "parent") throw new nt("Expected non-blank leaf node");
	let s = i.rng.randomBytes(i.kdf.size), c = await V(s, "node", i.kdf), l = await i.hpke.deriveKeyPair(c), u = Cs(t, e), d = e.slice();
	vc(d, t);
	let [f, p] = await _c(u, s, t, d, i, new Set(a)), m = await gc(u, p, i), h = await cc(m, U(t), i.hash), g = await ei({
		leafNodeSource: "commit",
		hpkePublicKey: await i.hpke.exportPublicKey(l.publicKey),
		extensions: o.leaf.extensions,
		capabilities: o.leaf.capabilities,
		credential: o.leaf.credential,
		signaturePublicKey: o.leaf.signaturePublicKey,
		parentHash: h[0],
		groupId: n.groupId,
		leafIndex: t
	}, r, i.signature);
	m[U(t)] = {
		nodeType: "leaf",
		leaf: g
	};
	let _ = await tc(m, i.hash), v = {
		...n,
		treeHash: _,
		epoch: n.epoch + 1n
	}, y = f.slice(0, f.length - 1).reverse();
	return [
		m,
		{
			leafNode: g,
			nodes: await Promise.all(y.map(function(e, t, n, r) {
				let i = N(_o)(n);
				return async (n) => ({
					hpkePublicKey: ms(t[n.nodeIndex]),
					encryptedPathSecret: await Promise.all(n.sendTo.map(async (t) => {
						let { ct: a, enc: o } = await ho(await r.hpke.importPublicKey(ms(e[t])), "UpdatePathNode", i, n.secret, r.hpke);
						return {
							ciphertext: a,
							kemOutput: o
						};
					}))
				});
			}(e, m, v, i)))
		},
		y,
		l.privateKey
	];
}
async function gc(e, t, n) {
	for (let r = e.length - 1; r >= 0; r--) {
		let { nodeIndex: i } = e[r], a = await cc(t, i, n.hash), o = t[i];
		if (o === void 0 || o.nodeType === "leaf") throw new nt("Expected non-blank parent node");
		t[i] = {
			nodeType: "parent",
			parent: {
				...o.parent,
				parentHash: a[0]
			}
		};
	}
	return t;
}
async function _c(e, t, n, r, i, a = /* @__PURE__ */ new Set()) {
	return await e.reduce(async (e, { nodeIndex: t, resolution: n }) => {
		let [r, o] = await e, s = await V(r[0].secret, "path", i.kdf), c = await V(s, "node", i.kdf), { publicKey: l } = await i.hpke.deriveKeyPair(c);
		return o[t] = {
			nodeType: "parent",
			parent: {
				hpkePublicKey: await i.hpke.exportPublicKey(l),
				parentHash: /* @__PURE__ */ new Uint8Array(),
				unmergedLeaves: []
			}
		}, [[{
			nodeIndex: t,
			secret: s,
			sendTo: a.size === 0 ? n : n.filter((e) => !a.has(e))
		}, ...r], o];
	}, Promise.resolve([[{
		secret: t,
		nodeIndex: U(n),
		sendTo: []
	}], r]));
}
function vc(e, t) {
	for (let n of ls(U(t), rs(e.length))) e[n] = void 0;
}
async function yc(e, t, n, r, i = !1) {
	if (!i) {
		let r = e[U(t)];
		if (r === void 0 || r.nodeType === "parent") throw new nt("Leaf node not defined or is parent");
		if (sn(r.leaf.hpkePublicKey, n.leafNode.hpkePublicKey)) throw new I("Public key in the LeafNode is the same as the committer's current leaf node");
	}
	if (n.nodes.some((t) => e.some((e) => e?.nodeType === "parent" && sn(e.parent.hpkePublicKey, t.hpkePublicKey)))) throw new I("Public keys in the UpdatePath may not appear in a node of the new ratchet tree");
	let a = e.slice();
	a[U(t)] = {
		nodeType: "leaf",
		leaf: n.leafNode
	};
	let o = function(e, t) {
		let n = U(e), r = ns(H(t.length)), i = us(n, r);
		return ls(n, r).filter((e, n) => Ss(t, i[n]).length !== 0);
	}(t, e).reverse();
	vc(a, t);
	let s = n.nodes.slice().reverse();
	if (s.length !== o.length) throw new I("Invalid length of UpdatePath");
	for (let [e, t] of o.entries()) {
		let n = await cc(a, t, r);
		a[t] = {
			nodeType: "parent",
			parent: {
				hpkePublicKey: s[e].hpkePublicKey,
				unmergedLeaves: [],
				parentHash: n[0]
			}
		};
	}
	if (!sn((await cc(a, U(t), r))[0], n.leafNode.parentHash)) throw new I("Parent hash did not match the UpdatePath");
	return a;
}
// node_modules/ts-mls/dist/src/commit.js
var bc = F([z(fo), St(pc)], (e) => [e.proposals, e.path]), xc = M([B(po), Ct(mc)], (e, t) => ({
	proposals: e,
	path: t
})), 
// node_modules/ts-mls/dist/src/contentType.js
Sc = {
	application: 1,
	proposal: 2,
	commit: 3
}, Cc = P(ct, (e) => Sc[e]), wc = t(lt, wt(Sc)), 
// node_modules/ts-mls/dist/src/wireformat.js
Tc = {
	mls_public_message: 1,
	mls_private_message: 2,
	mls_welcome: 3,
	mls_group_info: 4,
	mls_key_package: 5
}, Ec = (e) => P(ut, (e) => Tc[e])(e), el = t(dt, wt(Tc)), 
// node_modules/ts-mls/dist/src/sender.js
tl = {
	member: 1,
	external: 2,
	new_member_proposal: 3,
	new_member_commit: 4
}, nl = P(ct, (e) => tl[e]), rl = t(lt, wt(tl)), il = (e) => {
	switch (e.senderType) {
		case "member": return F([nl, ft], (e) => [e.senderType, e.leafIndex])(e);
		case "external": return F([nl, ft], (e) => [e.senderType, e.senderIndex])(e);
		case "new_member_proposal":
		case "new_member_commit": return nl(e.senderType);
	}
}, al = n(rl, (e) => {
	switch (e) {
		case "member": return j(pt, (t) => ({
			senderType: e,
			leafIndex: t
		}));
		case "external": return j(pt, (t) => ({
			senderType: e,
			senderIndex: t
		}));
		case "new_member_proposal":
		case "new_member_commit": return j(() => [void 0, 0], () => ({ senderType: e }));
	}
});
function ol(e) {
	return e.senderType === "member" ? e.leafIndex : void 0;
}
var 
// node_modules/ts-mls/dist/src/framedContent.js
sl = F([Cc, L], (e) => [e.contentType, e.applicationData]), cl = F([Cc, wa], (e) => [e.contentType, e.proposal]), ll = F([Cc, bc], (e) => [e.contentType, e.commit]), ul = (e) => {
	switch (e.contentType) {
		case "application": return sl(e);
		case "proposal": return cl(e);
		case "commit": return ll(e);
	}
}, dl = j(R, (e) => ({
	contentType: "application",
	applicationData: e
})), fl = j(ao, (e) => ({
	contentType: "proposal",
	proposal: e
})), pl = j(xc, (e) => ({
	contentType: "commit",
	commit: e
})), ml = n(wc, (e) => {
	switch (e) {
		case "application": return dl;
		case "proposal": return fl;
		case "commit": return pl;
	}
});
function hl(e, t, n) {
	return {
		protocolVersion: n.version,
		wireformat: t,
		content: e,
		senderType: e.sender.senderType,
		context: n
	};
}
var gl = F([
	L,
	mt,
	il,
	L,
	ul
], (e) => [
	e.groupId,
	e.epoch,
	e.sender,
	e.authenticatedData,
	e
]), _l = M([
	R,
	ht,
	al,
	R,
	ml
], (e, t, n, r, i) => ({
	groupId: e,
	epoch: t,
	sender: n,
	authenticatedData: r,
	...i
})), vl = F([
	gn,
	Ec,
	gl,
	(e) => {
		switch (e.senderType) {
			case "member":
			case "new_member_commit": return _o(e.context);
			case "external":
			case "new_member_proposal": return Ce;
		}
	}
], (e) => [
	e.protocolVersion,
	e.wireformat,
	e.content,
	e
]), yl = (e) => {
	switch (e.contentType) {
		case "commit": return bl(e);
		case "application":
		case "proposal": return Ce;
	}
}, bl = P(L, (e) => e.confirmationTag), xl = F([L, yl], (e) => [e.signature, e]), Sl = j(R, (e) => ({
	contentType: "commit",
	confirmationTag: e
}));
async function Cl(e, t, n, r, i, a) {
	return mn(e, "FramedContentTBS", N(vl)(hl(n, t, i)), r.signature, a);
}
function wl(e, t, n) {
	return n.mac(e, t);
}
async function Tl(e, t, n, r, i, a, o) {
	let s = {
		protocolVersion: e.version,
		wireformat: t,
		content: {
			contentType: "commit",
			commit: n,
			groupId: e.groupId,
			epoch: e.epoch,
			sender: r,
			authenticatedData: i
		},
		senderType: "member",
		context: e
	}, c = await pn(a, "FramedContentTBS", N(vl)(s), o);
	return {
		framedContent: s.content,
		signature: c
	};
}
// node_modules/ts-mls/dist/src/authenticatedContent.js
var El = F([
	Ec,
	gl,
	xl
], (e) => [
	e.wireformat,
	e.content,
	e.auth
]), eu = F([vl, xl], (e) => [e.contentTbs, e.auth]), 
// node_modules/ts-mls/dist/src/groupInfo.js
tu = F([
	_o,
	z(un),
	L,
	ft
], (e) => [
	e.groupContext,
	e.extensions,
	e.confirmationTag,
	e.signer
]), nu = M([
	vo,
	B(dn),
	R,
	pt
], (e, t, n, r) => ({
	groupContext: e,
	extensions: t,
	confirmationTag: n,
	signer: r
})), ru = F([tu, L], (e) => [e, e.signature]), iu = M([nu, R], (e, t) => ({
	...e,
	signature: t
}));
async function au(e, t, n) {
	let r = await pn(t, "GroupInfoTBS", N(tu)(e), n);
	return {
		...e,
		signature: r
	};
}
async function ou(e, t, n, r) {
	let i = await V(await yo(e.groupContext, t, r.kdf, n), "confirm", r.kdf);
	return r.hash.verifyMac(i, e.confirmationTag, e.groupContext.confirmedTranscriptHash);
}
async function su(e, t, n) {
	return V(await n.extract(e, t), "welcome", n);
}
async function cu(e, t, n, r, i) {
	return ui(await V(e, t, i.kdf), "exported", await i.hash.digest(n), r, i.kdf);
}
async function lu(e, t, n, r) {
	let i = await yo(n, e, r, t), a = await V(i, "encryption", r);
	return [await uu(i, r), a];
}
async function uu(e, t) {
	return {
		initSecret: await V(e, "init", t),
		senderDataSecret: await V(e, "sender data", t),
		exporterSecret: await V(e, "exporter", t),
		externalSecret: await V(e, "external", t),
		confirmationKey: await V(e, "confirm", t),
		membershipKey: await V(e, "membership", t),
		resumptionPsk: await V(e, "resumption", t),
		epochAuthenticator: await V(e, "authentication", t)
	};
}
async function du(e, t, n, r, i) {
	let a = await bo(n, e, t, i), o = await su(a, r, i), [s, c] = await lu(a, r, n, i);
	return {
		welcomeSecret: o,
		joinerSecret: a,
		encryptionSecret: c,
		keySchedule: s
	};
}
// node_modules/ts-mls/dist/src/secretTree.js
var fu = F([
	L,
	ft,
	vt(ft, L)
], (e) => [
	e.secret,
	e.generation,
	e.unusedGenerations
]), pu = M([
	R,
	pt,
	yt(pt, R)
], (e, t, n) => ({
	secret: e,
	generation: t,
	unusedGenerations: n
})), mu = F([fu, fu], (e) => [e.handshake, e.application]), hu = M([pu, pu], (e, t) => ({
	handshake: e,
	application: t
})), gu = z(mu), _u = B(hu);
function vu(e) {
	let t = Array(e.length * 2);
	for (let n of e) {
		t.push(n.application.secret), t.push(n.handshake.secret);
		for (let e of Object.values(n.application.unusedGenerations)) t.push(e);
		for (let e of Object.values(n.handshake.unusedGenerations)) t.push(e);
	}
	return t;
}
async function yu(e, t, n) {
	return await Promise.all([].map(async (e) => {
		let t = await bu(e, "application", n);
		return {
			handshake: await bu(e, "handshake", n),
			application: t
		};
	}));
}
async function bu(e, t, n) {
	return {
		secret: await ui(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n),
		generation: 0,
		unusedGenerations: {}
	};
}
// node_modules/ts-mls/dist/src/transcriptHash.js
var xu = F([
	Ec,
	gl,
	L
], (e) => [
	e.wireformat,
	e.content,
	e.signature
]), 
// node_modules/ts-mls/dist/src/groupSecrets.js
Su = F([
	L,
	St(L),
	z(Si)
], (e) => [
	e.joinerSecret,
	e.pathSecret,
	e.psks
]), Cu = M([
	R,
	Ct(R),
	B(Ci)
], (e, t, n) => ({
	joinerSecret: e,
	pathSecret: t,
	psks: n
})), 
// node_modules/ts-mls/dist/src/welcome.js
wu = F([L, lc], (e) => [e.newMember, e.encryptedGroupSecrets]), Tu = M([R, uc], (e, t) => ({
	newMember: e,
	encryptedGroupSecrets: t
})), Eu = F([
	tn,
	z(wu),
	L
], (e) => [
	e.cipherSuite,
	e.secrets,
	e.encryptedGroupInfo
]), ed = M([
	nn,
	B(Tu),
	R
], (e, t, n) => ({
	cipherSuite: e,
	secrets: t,
	encryptedGroupInfo: n
}));
function td(e, t) {
	return ui(e, "nonce", /* @__PURE__ */ new Uint8Array(), t.hpke.nonceLength, t.kdf);
}
function nd(e, t) {
	return ui(e, "key", /* @__PURE__ */ new Uint8Array(), t.hpke.keyLength, t.kdf);
}
async function rd(e, t, n) {
	let r = await nd(t, n), i = await td(t, n);
	return await n.hpke.encryptAead(r, i, void 0, N(ru)(e));
}
async function id(e, t, n, r) {
	let i = await su(t, n, r.kdf), a = await nd(i, r), o = await td(i, r);
	return iu(await r.hpke.decryptAead(a, o, void 0, e.encryptedGroupInfo), 0)?.[0];
}
async function ad(e, t, n, r) {
	let i = n.secrets.find((e) => sn(e.newMember, t));
	if (i === void 0) throw new I("No matching secret found");
	return Cu(await go(e, "Welcome", n.encryptedGroupInfo, i.encryptedGroupSecrets.kemOutput, i.encryptedGroupSecrets.ciphertext, r), 0)?.[0];
}
async function od(e, t, n, r) {
	let i = as(rs(e.length)), a = (await sd(e, t, n, r))[i];
	if (a === void 0) throw new nt("Could not find secret for root");
	return V(a, "path", r);
}
async function sd(e, t, n, r) {
	let i = as(rs(e.length)), a = t, o = { [t]: n };
	for (; a != i;) {
		let t = ws(e, a);
		o[t] = e[t] === void 0 ? o[a] : await V(o[a], "path", r), a = t;
	}
	return o;
}
vt(ft, L), yt(pt, R);
function cd(e, t) {
	return {
		...e,
		privateKeys: {
			...e.privateKeys,
			...t.privateKeys
		}
	};
}
async function ld(e, t, n) {
	let r = await Promise.all(Object.entries(e).map(async ([e, t]) => {
		let r = await V(t, "node", n.kdf), { privateKey: i } = await n.hpke.deriveKeyPair(r);
		return [Number(e), await n.hpke.exportPrivateKey(i)];
	}));
	return {
		leafIndex: t,
		privateKeys: Object.fromEntries(r)
	};
}
// node_modules/ts-mls/dist/src/unappliedProposals.js
var ud = F([wa, St(ft)], (e) => [e.proposal, e.senderLeafIndex]), dd = M([ao, Ct(pt)], (e, t) => ({
	proposal: e,
	senderLeafIndex: t
}));
(function(e) {
	return F([z(F([P(L, ot), e], ([e, t]) => [e, t]))], (e) => [Object.entries(e)]);
})(ud), function(e) {
	return j(B(M([j(R, at), e], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}(dd);
var 
// node_modules/ts-mls/dist/src/pskIndex.js
fd = { findPsk(e) {} };
async function pd(e, t, n, r) {
	return e.reduce(async (r, i, a) => {
		let [o, s] = await r, c = t.findPsk(i);
		if (c === void 0) throw new I("Could not find pskId referenced in proposal");
		return [await Ti(o, i, c, a, e.length, n), [...s, i]];
	}, Promise.resolve([r, []]));
}
var md = M([
	B(dt),
	B(dt),
	B(bn)
], (e, t, n) => ({
	extensionTypes: e,
	proposalTypes: t,
	credentialTypes: n
}));
// node_modules/ts-mls/dist/src/util/array.js
function hd(e, t) {
	if (e.length !== t.length) return !1;
	for (let n = 0; n < e.length; n++) if (e[n] !== t[n]) return !1;
	return !0;
}
// node_modules/ts-mls/dist/src/clientConfig.js
var gd = {
	keyRetentionConfig: {
		retainKeysForGenerations: 10,
		retainKeysForEpochs: 4,
		maximumForwardRatchetSteps: 200
	},
	lifetimeConfig: {
		maximumTotalLifetime: 2628000n,
		validateLifetimeOnReceive: !1
	},
	keyPackageEqualityConfig: {
		compareKeyPackages(e, t) {
			return hd(e.leafNode.signaturePublicKey, t.leafNode.signaturePublicKey);
		},
		compareKeyPackageToLeafNode(e, t) {
			return hd(e.leafNode.signaturePublicKey, t.signaturePublicKey);
		}
	},
	paddingConfig: {
		kind: "padUntilLength",
		padUntilLength: 256
	},
	authService: { async validateCredential(e, t) {
		return !0;
	} }
}, _d = M([R, nr], (e, t) => ({
	signaturePublicKey: e,
	credential: t
})), 
// node_modules/ts-mls/dist/src/epochReceiverData.js
vd = F([
	L,
	gu,
	_s,
	L,
	_o
], (e) => [
	e.resumptionPsk,
	e.secretTree,
	e.ratchetTree,
	e.senderDataSecret,
	e.groupContext
]), yd = M([
	R,
	_u,
	vs,
	R,
	vo
], (e, t, n, r, i) => ({
	resumptionPsk: e,
	secretTree: t,
	ratchetTree: n,
	senderDataSecret: r,
	groupContext: i
}));
bt(vd), function(e) {
	return j(B(M([ht, e], (e, t) => [e, t])), (e) => new Map(e));
}(yd), bt(vd);
var bd = {
	add: [],
	update: [],
	remove: [],
	psk: [],
	reinit: [],
	external_init: [],
	group_context_extensions: []
};
function xd(e) {
	return e.reduce((e, { proposal: t }) => [...e, ...t.groupContextExtensions.extensions], []);
}
async function Sd(e, t, n, r, i, a) {
	if (e.update.some((e) => e.senderLeafIndex !== void 0 && e.senderLeafIndex === t)) return new I("Commit cannot contain an update proposal sent by committer");
	if (e.remove.some((e) => e.proposal.remove.removed === t)) return new I("Commit cannot contain a remove proposal removing committer");
	if (e.update.some(({ senderLeafIndex: t }, n) => e.update.some(({ senderLeafIndex: e }, r) => t === e && n !== r) || e.remove.some((e) => e.proposal.remove.removed === t)) || e.remove.some((t, n) => e.remove.some((e, r) => e.proposal.remove.removed === t.proposal.remove.removed && n !== r) || e.update.some(({ senderLeafIndex: e }) => t.proposal.remove.removed === e))) return new I("Commit cannot contain multiple update and/or remove proposals that apply to the same leaf");
	if (e.add.some(({ proposal: t }, n) => e.add.some(({ proposal: e }, i) => r.compareKeyPackages(t.add.keyPackage, e.add.keyPackage) && n !== i))) return new I("Commit cannot contain multiple Add proposals that contain KeyPackages that represent the same client");
	if (e.add.some(({ proposal: t }) => a.some((n, i) => n !== void 0 && n.nodeType === "leaf" && r.compareKeyPackageToLeafNode(t.add.keyPackage, n.leaf) && e.remove.every((e) => e.proposal.remove.removed !== ns(H(i)))))) return new I("Commit cannot contain an Add proposal for someone already in the group");
	if (!e.add.every(({ proposal: e }) => fn(n.extensions, e.add.keyPackage.leafNode.capabilities))) return new I("Added leaf node that doesn't support extension in GroupContext");
	if (e.psk.some((t, n) => e.psk.some((e, r) => sn(N(Si)(t.proposal.psk.preSharedKeyId), N(Si)(e.proposal.psk.preSharedKeyId)) && n !== r))) return new I("Commit cannot contain PreSharedKey proposals that reference the same PreSharedKeyID");
	if (e.group_context_extensions.length > 1) return new I("Commit cannot contain multiple GroupContextExtensions proposals");
	let o = xd(e.group_context_extensions), s = o.find((e) => e.extensionType === "required_capabilities");
	if (s !== void 0) {
		let t = md(s.extensionData, 0);
		if (t === void 0) return new Te("Could not decode required_capabilities");
		if (!a.filter((e) => e !== void 0 && e.nodeType === "leaf").every((e) => wd(t[0], e.leaf.capabilities))) return new I("Not all members support required capabilities");
		if (!e.add.every((e) => wd(t[0], e.proposal.add.keyPackage.leafNode.capabilities))) return new I("Commit contains add proposals of member without required capabilities");
	}
	return await Cd(o, i);
}
async function Cd(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders");
	for (let e of n) {
		let n = _d(e.extensionData, 0);
		if (n === void 0) return new Te("Could not decode external_senders");
		if (!await t.validateCredential(n[0].credential, n[0].signaturePublicKey)) return new I("Could not validate external credential");
	}
}
function wd(e, t) {
	return e.credentialTypes.every((e) => t.credentials.includes(e)) && e.extensionTypes.every((e) => t.extensions.includes(e)) && e.proposalTypes.every((e) => t.proposals.includes(e));
}
async function Td(e, t, n, r, i, a) {
	let o = /* @__PURE__ */ new Set(), s = /* @__PURE__ */ new Set(), c = /* @__PURE__ */ new Set();
	for (let [i, l] of e.entries()) {
		let u = H(i);
		if (l?.nodeType === "leaf") {
			if (!ts(u)) return new I("Received Ratchet Tree is not structurally sound");
			let e = at(l.leaf.hpkePublicKey);
			if (o.has(e)) return new I("hpke keys not unique");
			o.add(e);
			let i = at(l.leaf.signaturePublicKey);
			if (s.has(i)) return new I("signature keys not unique");
			s.add(i), c.add(l.leaf.credential.credentialType);
			let d = l.leaf.leafNodeSource === "key_package" ? await nf(l.leaf, t, !1, n, r, a.signature) : await Ed(l.leaf, ns(u), t, r, a.signature);
			if (d !== void 0) return d;
		} else if (l?.nodeType === "parent") {
			if (ts(u)) return new I("Received Ratchet Tree is not structurally sound");
			let t = at(l.parent.hpkePublicKey);
			if (o.has(t)) return new I("hpke keys not unique");
			o.add(t);
			for (let t of l.parent.unmergedLeaves) {
				let n = Eo(t), r = ls(U(n), rs(e.length));
				if (e[U(n)]?.nodeType !== "leaf" || !r.includes(H(i))) return new I("Unmerged leaf did not represent a non-blank descendant leaf node");
				for (let n of r.slice(0, r.indexOf(H(i)))) {
					let r = e[n];
					if (r !== void 0) {
						if (r.nodeType !== "parent") return new nt("Expected parent node");
						if (!r.parent.unmergedLeaves.includes(t)) return new I("non-blank intermediate node must list leaf node in its unmerged_leaves");
					}
				}
			}
		}
	}
	for (let t of e) if (t?.nodeType === "leaf") {
		for (let e of c) if (!t.leaf.capabilities.credentials.includes(e)) return new I("LeafNode has credential that is not supported by member of the group");
	}
	if (!await oc(e, a.hash)) return new et("Unable to verify parent hash");
	if (!sn(i, await tc(e, a.hash))) return new I("Unable to verify tree hash");
}
async function Ed(e, t, n, r, i) {
	if (!await function(e, t, n, r) {
		return mn(e.signaturePublicKey, "LeafNodeTBS", N(xr)(function(e, t, n) {
			switch (e.leafNodeSource) {
				case "key_package": return {
					...e,
					leafNodeSource: e.leafNodeSource
				};
				case "update":
				case "commit": return {
					...e,
					leafNodeSource: e.leafNodeSource,
					groupId: t,
					leafIndex: n
				};
			}
		}(e, t, n)), e.signature, r);
	}(e, n.groupId, t, i)) return new et("Could not verify leaf node signature");
	let a = await tf(e, n, r);
	if (a !== void 0) return a;
}
function ef(e) {
	if (e !== void 0) throw e;
}
async function tf(e, t, n) {
	if (!await n.validateCredential(e.credential, e.signaturePublicKey)) return new I("Could not validate credential");
	let r = t.extensions.find((e) => e.extensionType === "required_capabilities");
	if (r !== void 0) {
		let t = md(r.extensionData, 0);
		if (t === void 0) return new Te("Could not decode required_capabilities");
		if (!wd(t[0], e.capabilities)) return new I("LeafNode does not support required capabilities");
	}
	if (!fn(e.extensions, e.capabilities)) return new I("LeafNode contains extension not listed in capabilities");
}
async function nf(e, t, n, r, i, a) {
	if (!await mn(e.signaturePublicKey, "LeafNodeTBS", N(xr)(e), e.signature, a)) return new et("Could not verify leaf node signature");
	if ((n || r.validateLifetimeOnReceive) && e.leafNodeSource === "key_package") {
		let t = BigInt(Math.floor(Date.now() / 1e3));
		if (e.lifetime.notBefore > t || e.lifetime.notAfter < t) return new I("Current time not within Lifetime");
	}
	let o = await tf(e, t, i);
	if (o !== void 0) return o;
}
async function rf(e, t, n) {
	let r = /* @__PURE__ */ new Set(), i = /* @__PURE__ */ new Set();
	for (let [a, o] of e.entries()) if (o?.nodeType === "leaf") {
		if (!o.leaf.capabilities.credentials.includes(t.credential.credentialType)) return new I("LeafNode has credential that is not supported by member of the group");
		let e = at(o.leaf.hpkePublicKey);
		if (r.has(e)) return new I("hpke keys not unique");
		r.add(e);
		let s = at(o.leaf.signaturePublicKey);
		if (i.has(s) && n !== ns(H(a))) return new I("signature keys not unique");
		i.add(s);
	} else if (o?.nodeType === "parent") {
		let e = at(o.parent.hpkePublicKey);
		if (r.has(e)) return new I("hpke keys not unique");
		r.add(e);
	}
}
async function af(e, t, n, r, i, a) {
	if (e.cipherSuite !== t.cipherSuite) return new I("Invalid CipherSuite");
	if (e.version !== t.version) return new I("Invalid mls version");
	let o = await nf(e.leafNode, t, n, r, i, a);
	if (o !== void 0) return o;
	if (!await si(e, a)) return new et("Invalid keypackage signature");
	if (sn(e.initKey, e.leafNode.hpkePublicKey)) return new I("Cannot have identicial init and encryption keys");
}
async function of(e, t, n, r, i, a) {
	let o = t.reduce((t, r) => {
		if (r.proposalOrRefType === "proposal") return [...t, {
			proposal: r.proposal,
			senderLeafIndex: n
		}];
		let i = e.unappliedProposals[at(r.reference)];
		if (i === void 0) throw new I("Could not find proposal with supplied reference");
		return [...t, i];
	}, []), s = o.reduce((e, t) => {
		if (typeof t.proposal.proposalType == "number") return e;
		let n = e[t.proposal.proposalType] ?? [];
		return {
			...e,
			[t.proposal.proposalType]: [...n, t]
		};
	}, bd), c = new Uint8Array(a.kdf.size);
	if (s.external_init.length > 0 || s.reinit.length > 0) throw new I("Unsupported proposal");
	{
		ef(await Sd(s, n, e.groupContext, e.clientConfig.keyPackageEqualityConfig, e.clientConfig.authService, e.ratchetTree));
		let t = xd(s.group_context_extensions), [l, u] = await df(e.ratchetTree, s, e.groupContext, i, e.clientConfig.authService, e.clientConfig.lifetimeConfig, a.signature), [d, f] = await pd(s.psk.map((e) => e.proposal.psk.preSharedKeyId), r, a, c), p = l[U(Eo(e.privatePath.leafIndex))] === void 0, m = o.length === 0 || Object.values(s.update).length > 0 || Object.values(s.remove).length > 0;
		return {
			tree: l,
			pskSecret: d,
			additionalResult: {
				kind: "memberCommit",
				addedLeafNodes: u,
				extensions: t
			},
			pskIds: f,
			needsUpdatePath: m,
			selfRemoved: p,
			allProposals: o
		};
	}
}
async function sf(e, t, n, r, i, a, o) {
	let s = await function(e, t, n) {
		let [r, i] = xu(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
		return o.set(e, 0), i(e.byteLength, a), n.digest(o);
	}(await function(e, t, n) {
		let [r, i] = L(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
		return o.set(e, 0), i(e.byteLength, a), n.digest(o);
	}(e.confirmedTranscriptHash, a, o), {
		wireformat: t,
		content: n,
		signature: r
	}, o);
	return {
		...e,
		epoch: e.epoch + 1n,
		treeHash: i,
		confirmedTranscriptHash: s
	};
}
async function cf(e, t, n, r, i, a, o, s = gd) {
	return (await lf(e, t, n, r, i, a, o, s))[0];
}
async function lf(e, t, n, r, i, a, o, s = gd) {
	let c = await ci(t, i.hash), l = await ad(await i.hpke.importPrivateKey(n.initPrivateKey), c, e, i.hpke);
	if (l === void 0) throw new Te("Could not decode group secrets");
	let u = new Uint8Array(i.kdf.size), [d, f] = await pd(l.psks, r, i, u), p = await id(e, l.joinerSecret, d, i);
	if (p === void 0) throw new Te("Could not decode group info");
	if (f.find((e) => e.psktype === "resumption") !== void 0) throw new I("No prior state passed for resumption");
	if (!fn(p.groupContext.extensions, t.leafNode.capabilities)) throw new Ee("client does not support every extension in the GroupContext");
	let m = function(e) {
		let t = e.extensions.find((e) => e.extensionType === "ratchet_tree");
		if (t !== void 0) {
			let e = vs(t.extensionData, 0);
			if (e === void 0) throw new Te("Could not decode RatchetTree");
			return e[0];
		}
	}(p) ?? a;
	if (m === void 0) throw new Ee("No RatchetTree passed and no ratchet_tree extension");
	let h = m[U(Eo(p.signer))];
	if (h === void 0) throw new I("Could not find signer leafNode");
	if (h.nodeType === "parent") throw new I("Expected non blank leaf node");
	if (!await s.authService.validateCredential(h.leaf.credential, h.leaf.signaturePublicKey)) throw new I("Could not validate credential");
	if (!await function(e, t, n) {
		return mn(t, "GroupInfoTBS", N(tu)(e), e.signature, n);
	}(p, h.leaf.signaturePublicKey, i.signature)) throw new et("Could not verify groupInfo signature");
	if (p.groupContext.cipherSuite !== t.cipherSuite) throw new I("cipher suite in the GroupInfo does not match the cipher_suite in the KeyPackage");
	ef(await Td(m, p.groupContext, s.lifetimeConfig, s.authService, p.groupContext.treeHash, i));
	let g = function(e, t) {
		let n = e.findIndex((e, n) => {
			if (ts(H(n)) && e !== void 0) {
				if (e.nodeType === "parent") throw new nt("Found parent node in leaf node position");
				return sn(e.leaf.hpkePublicKey, t.hpkePublicKey) && sn(N(Sr)(e.leaf), N(Sr)(t));
			}
			return !1;
		});
		return n === -1 ? void 0 : ns(H(n));
	}(m, t.leafNode);
	if (g === void 0) throw new I("Could not find own leaf when processing welcome");
	let _ = {
		leafIndex: g,
		privateKeys: { [U(g)]: n.hpkePrivateKey }
	}, v = function(e, t, n) {
		let r = Cs(n, e);
		for (let { nodeIndex: n } of r) if (ds(U(t), n, e.length)) return n;
		throw new I("Could not find common ancestor");
	}(m, g, Eo(p.signer)), y = l.pathSecret === void 0 ? _ : cd(await ld(await sd(m, v, l.pathSecret, i.kdf), g, i), _), [b, x] = await lu(l.joinerSecret, d, p.groupContext, i.kdf);
	if (!await ou(p, l.joinerSecret, d, i)) throw new et("Could not verify confirmation tag");
	let S = await yu(rs(m.length), x, i.kdf);
	return st(x), st(l.joinerSecret), [{
		groupContext: p.groupContext,
		ratchetTree: m,
		privatePath: y,
		signaturePrivateKey: n.signaturePrivateKey,
		confirmationTag: p.confirmationTag,
		unappliedProposals: {},
		keySchedule: b,
		secretTree: S,
		historicalReceiverData: /* @__PURE__ */ new Map(),
		groupActiveState: { kind: "active" },
		clientConfig: s
	}, p.extensions];
}
async function uf(e, t, n, r, i, a = gd) {
	let o = [{
		nodeType: "leaf",
		leaf: t.leafNode
	}], s = {
		leafIndex: 0,
		privateKeys: { 0: n.hpkePrivateKey }
	}, c = /* @__PURE__ */ new Uint8Array(), l = {
		version: "mls10",
		cipherSuite: i.name,
		epoch: 0n,
		treeHash: await tc(o, i.hash),
		groupId: e,
		extensions: r,
		confirmedTranscriptHash: c
	};
	ef(await Cd(r, a.authService));
	let u = i.rng.randomBytes(i.kdf.size), d = await uu(u, i.kdf), f = await wl(d.confirmationKey, c, i.hash), p = await yu(1, await V(u, "encryption", i.kdf), i.kdf);
	return st(u), {
		ratchetTree: o,
		keySchedule: d,
		secretTree: p,
		privatePath: s,
		signaturePrivateKey: n.signaturePrivateKey,
		unappliedProposals: {},
		historicalReceiverData: /* @__PURE__ */ new Map(),
		groupContext: l,
		confirmationTag: f,
		groupActiveState: { kind: "active" },
		clientConfig: a
	};
}
async function df(e, t, n, r, i, a, o) {
	let s = await t.update.reduce(async (t, { senderLeafIndex: r, proposal: a }) => {
		if (r === void 0) throw new nt("No sender index found for update proposal");
		return ef(await Ed(a.update.leafNode, r, n, i, o)), ef(await rf(e, a.update.leafNode, r)), function(e, t, n) {
			let r = U(n), i = ls(r, rs(e.length)), a = e.slice();
			for (let t of i) e[t] !== void 0 && (a[t] = void 0);
			return a[r] = {
				nodeType: "leaf",
				leaf: t
			}, a;
		}(await t, a.update.leafNode, Eo(r));
	}, Promise.resolve(e)), c = t.remove.reduce((t, { proposal: n }) => (ef(function(e, t) {
		if (t[U(Eo(e.removed))] === void 0) return new I("Tried to remove empty leaf node");
	}(n.remove, e)), function(e, t) {
		let n = U(t), r = ls(n, rs(e.length)), i = e.slice();
		for (let t of r) e[t] !== void 0 && (i[t] = void 0);
		return i[n] = void 0, xs(i);
	}(t, Eo(n.remove.removed))), s), l = t.add.map(({ proposal: e }) => e.add.keyPackage.leafNode);
	for (let t of new Map(l.map((e) => [e.credential.credentialType, e])).values()) ef(await rf(e, t));
	let [u, d] = await t.add.reduce(async (e, { proposal: t }) => {
		let [s, c] = await e;
		ef(await af(t.add.keyPackage, n, r, a, i, o));
		let [l, u] = bs(s, t.add.keyPackage.leafNode);
		return [l, [...c, [ns(u), t.add.keyPackage]]];
	}, Promise.resolve([c, []]));
	return [u, d];
}
async function ff(e, t, n, r) {
	let i = await xt("MLS 1.0 Proposal Reference", N(El)(t), r);
	return {
		...e,
		unappliedProposals: function(e, t, n, r) {
			let i = at(e);
			return {
				...t,
				[i]: {
					proposal: n,
					senderLeafIndex: r
				}
			};
		}(i, e.unappliedProposals, n, ol(t.content.sender))
	};
}
function pf(e) {
	let t = (
	// node_modules/ts-mls/dist/src/util/addToMap.js
	function(e, t, n) {
		let r = new Map(e);
		return r.set(t, n), r;
	})(e.historicalReceiverData, e.groupContext.epoch, {
		secretTree: e.secretTree,
		ratchetTree: e.ratchetTree,
		senderDataSecret: e.keySchedule.senderDataSecret,
		groupContext: e.groupContext,
		resumptionPsk: e.keySchedule.resumptionPsk
	});
	return [...t.keys()].length >= e.clientConfig.keyRetentionConfig.retainKeysForEpochs ? function(e, t) {
		let n = [...e.keys()].sort((e, t) => e < t ? -1 : 1), r = n.length - t, i = [], a = /* @__PURE__ */ new Map();
		for (let [t, o] of n.entries()) {
			let n = e.get(o);
			t < r ? i.push(...vu(n.secretTree)) : a.set(o, n);
		}
		return [new Map(n.slice(-t).map((t) => [t, e.get(t)])), []];
	}(t, e.clientConfig.keyRetentionConfig.retainKeysForEpochs) : [t, []];
}
var mf = F([
	gl,
	xl,
	(e) => {
		switch (e.senderType) {
			case "member": return L(e.membershipTag);
			case "external":
			case "new_member_proposal":
			case "new_member_commit": return Ce;
		}
	}
], (e) => [
	e.content,
	e.auth,
	e
]), hf = n(_l, (e) => M([function(e) {
	switch (e) {
		case "commit": return M([R, Sl], (e, t) => ({
			signature: e,
			...t
		}));
		case "application":
		case "proposal": return j(R, (t) => ({
			signature: t,
			contentType: e
		}));
	}
}(e.contentType), function(e) {
	switch (e) {
		case "member": return j(R, (t) => ({
			senderType: e,
			membershipTag: t
		}));
		case "external":
		case "new_member_proposal":
		case "new_member_commit": return xe({ senderType: e });
	}
}(e.sender.senderType)], (t, n) => ({
	...n,
	content: e,
	auth: t
})));
function gf(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders")[t];
	if (n !== void 0) {
		let e = _d(n.extensionData, 0);
		if (e === void 0) throw new Te("Could not decode ExternalSender");
		return e[0];
	}
}
// node_modules/ts-mls/dist/src/messageProtectionPublic.js
async function _f(e, t, n, r) {
	if (n.content.contentType === "application") throw new Ee("Can't make an application message public");
	if (n.content.sender.senderType == "member") {
		let i = await function(e, t, n) {
			return n.mac(e, N(eu)(t));
		}(e, {
			contentTbs: hl(n.content, "mls_public_message", t),
			auth: n.auth
		}, r.hash);
		return {
			content: n.content,
			auth: n.auth,
			senderType: "member",
			membershipTag: i
		};
	}
	return {
		content: n.content,
		auth: n.auth,
		senderType: n.content.sender.senderType
	};
}
async function vf(e, t, n, r, i, a) {
	if (r.content.contentType === "application") throw new Ee("Can't make an application message public");
	if (r.senderType === "member" && !await function(e, t, n, r) {
		return r.verifyMac(e, n, N(eu)(t));
	}(e, {
		contentTbs: hl(r.content, "mls_public_message", t),
		auth: r.auth
	}, r.membershipTag, i.hash)) throw new et("Could not verify membership");
	if (!await Cl(a === void 0 ? function(e, t, n) {
		switch (n.sender.senderType) {
			case "member": return Ts(e, Eo(n.sender.leafIndex));
			case "external": {
				let e = gf(t.extensions, n.sender.senderIndex);
				if (e === void 0) throw new I("Received external but no external_sender extension");
				return e.signaturePublicKey;
			}
			case "new_member_proposal":
				if (n.contentType !== "proposal") throw new I("Received new_member_proposal but contentType is not proposal");
				if (n.proposal.proposalType !== "add") throw new I("Received new_member_proposal but proposalType was not add");
				return n.proposal.add.keyPackage.leafNode.signaturePublicKey;
			case "new_member_commit":
				if (n.contentType !== "commit") throw new I("Received new_member_commit but contentType is not commit");
				if (n.commit.path === void 0) throw new I("Commit contains no update path");
				return n.commit.path.leafNode.signaturePublicKey;
		}
	}(n, t, r.content) : a, "mls_public_message", r.content, r.auth, t, i.signature)) throw new et("Signature invalid");
	return {
		wireformat: "mls_public_message",
		content: r.content,
		auth: r.auth
	};
}
// node_modules/ts-mls/dist/src/createCommit.js
var yf = () => {
	throw Error("mls: PrivateMessage is not supported");
};
async function bf(e, t) {
	let { state: n, pskIndex: r = function(e, t) {
		return { findPsk(n) {
			if (n.psktype === "external") return t[at(n.pskId)];
			if (e !== void 0 && sn(n.pskGroupId, e.groupContext.groupId)) return n.pskEpoch === e.groupContext.epoch ? e.keySchedule.resumptionPsk : e.historicalReceiverData.get(n.pskEpoch)?.resumptionPsk;
		} };
	}(n, {}), cipherSuite: i } = e, { wireAsPublicMessage: a = !1, extraProposals: o = [], ratchetTreeExtension: s = !1, authenticatedData: c = /* @__PURE__ */ new Uint8Array(), groupInfoExtensions: l = [] } = t ?? {};
	{
		let e = n;
		if (e.groupActiveState.kind === "suspendedPendingReinit") throw new Ee("Cannot send messages while Group is suspended pending reinit");
		if (e.groupActiveState.kind === "removedFromGroup") throw new Ee("Cannot send messages after being removed from group");
	}
	let u = a ? "mls_public_message" : "mls_private_message", d = function(e, t) {
		let n = Object.keys(e.unappliedProposals).map((e) => ({
			proposalOrRefType: "reference",
			reference: ot(e)
		})), r = t.map((e) => ({
			proposalOrRefType: "proposal",
			proposal: e
		}));
		return [...n, ...r];
	}(n, o), f = await of(n, d, Eo(n.privatePath.leafIndex), r, !0, i);
	if (f.additionalResult.kind === "externalCommit") throw new Ee("Cannot create externalCommit as a member");
	let p = f.additionalResult.kind === "reinit" ? f.additionalResult.reinit : void 0, m = f.additionalResult.kind === "memberCommit" ? f.additionalResult.addedLeafNodes.map(([e]) => U(e)) : [], [h, g, _, v] = f.needsUpdatePath ? await hc(f.tree, Eo(n.privatePath.leafIndex), n.groupContext, n.signaturePrivateKey, i, m) : [
		f.tree,
		void 0,
		[],
		void 0
	], y = f.additionalResult.kind === "memberCommit" && f.additionalResult.extensions.length > 0 ? f.additionalResult.extensions : n.groupContext.extensions, b = {
		...n.groupContext,
		extensions: y
	}, x = cd(v === void 0 ? n.privatePath : function(e, t) {
		return {
			...e,
			privateKeys: {
				...e.privateKeys,
				[U(Eo(e.leafIndex))]: t
			}
		};
	}(n.privatePath, await i.hpke.exportPrivateKey(v)), await ld(_.reduce((e, t) => ({
		...e,
		[t.nodeIndex]: t.secret
	}), {}), n.privatePath.leafIndex, i)), S = _.at(-1), C = S === void 0 ? g ? i.rng.randomBytes(i.kdf.size) : new Uint8Array(i.kdf.size) : await od(h, H(S.nodeIndex), S.secret, i.kdf), { signature: w, framedContent: T } = await Tl(n.groupContext, u, {
		proposals: d,
		path: g
	}, {
		senderType: "member",
		leafIndex: n.privatePath.leafIndex
	}, c, n.signaturePrivateKey, i.signature), E = await sf(b, u, T, w, await tc(h, i.hash), n.confirmationTag, i.hash), D = await du(n.keySchedule.initSecret, C, E, f.pskSecret, i.kdf), O = await wl(D.keySchedule.confirmationKey, E.confirmedTranscriptHash, i.hash), [k, ee, te] = await Tf(a, n, c, T, {
		contentType: T.contentType,
		signature: w,
		confirmationTag: O
	}, i), ne = await xf(s, E, O, n, h, i, D, f, _, l), A = f.selfRemoved ? { kind: "removedFromGroup" } : p === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: p
	}, [re, ie] = pf(n), ae = {
		groupContext: E,
		ratchetTree: h,
		secretTree: await yu(rs(h.length), D.encryptionSecret, i.kdf),
		keySchedule: D.keySchedule,
		privatePath: x,
		unappliedProposals: {},
		historicalReceiverData: re,
		confirmationTag: O,
		signaturePrivateKey: n.signaturePrivateKey,
		groupActiveState: A,
		clientConfig: n.clientConfig
	};
	return st(C), st(D.encryptionSecret), st(D.joinerSecret), {
		newState: ae,
		welcome: ne,
		commit: k,
		consumed: [
			...te,
			...ie,
			n.keySchedule.initSecret
		]
	};
}
async function xf(e, t, n, r, i, a, o, s, c, l) {
	let u = await rd(e ? await wf(t, n, r, i, l, a) : await Cf(t, n, r, l, a), o.welcomeSecret, a), d = s.additionalResult.kind === "memberCommit" ? await Promise.all(s.additionalResult.addedLeafNodes.map(([e, t]) => Sf(i, e, r, c, a, t, u, o, s))) : [];
	return d.length > 0 ? {
		cipherSuite: t.cipherSuite,
		secrets: d,
		encryptedGroupInfo: u
	} : void 0;
}
async function Sf(e, t, n, r, i, a, o, s, c) {
	let l = r.find((n) => ds(U(t), n.nodeIndex, e.length)), u = await function(e, t, n, r) {
		return ho(e, "Welcome", t, N(Su)(n), r);
	}(await i.hpke.importPublicKey(a.initKey), o, {
		joinerSecret: s.joinerSecret,
		pathSecret: l?.secret,
		psks: c.pskIds
	}, i.hpke);
	return {
		newMember: await ci(a, i.hash),
		encryptedGroupSecrets: {
			kemOutput: u.enc,
			ciphertext: u.ct
		}
	};
}
async function Cf(e, t, n, r, i) {
	return au({
		groupContext: e,
		extensions: r,
		confirmationTag: t,
		signer: n.privatePath.leafIndex
	}, n.signaturePrivateKey, i.signature);
}
async function wf(e, t, n, r, i, a) {
	let o = N(_s)(r);
	return await Cf(e, t, n, [...i, {
		extensionType: "ratchet_tree",
		extensionData: o
	}], a);
}
async function Tf(e, t, n, r, i, a) {
	let o = {
		wireformat: e ? "mls_public_message" : "mls_private_message",
		content: r,
		auth: i
	};
	if (e) return [
		{
			version: "mls10",
			wireformat: "mls_public_message",
			publicMessage: await _f(t.keySchedule.membershipKey, t.groupContext, o, a)
		},
		t.secretTree,
		[]
	];
	{
		let e = await yf(t.keySchedule.senderDataSecret, n, t.groupContext, t.secretTree, {
			...r,
			auth: i
		}, t.privatePath.leafIndex, t.clientConfig.paddingConfig, a);
		return [
			{
				version: "mls10",
				wireformat: "mls_private_message",
				privateMessage: e.privateMessage
			},
			e.tree,
			e.consumed
		];
	}
}
async function Ef(e, t, n, r, i, a, o) {
	let { nodeIndex: s, resolution: c, updateNode: l } = function(e, t, n, r) {
		let i = Cs(n, e);
		for (let [n, { nodeIndex: a, resolution: o }] of i.entries()) if (ds(U(t), a, e.length)) return {
			nodeIndex: a,
			resolution: o,
			updateNode: r.nodes[n]
		};
		throw new I("Could not find common ancestor");
	}(e, Eo(t.leafIndex), n, i);
	for (let [e, n] of ep(c, a).entries()) if (t.privateKeys[n] !== void 0) {
		let i = await o.hpke.importPrivateKey(t.privateKeys[n]), a = l.encryptedPathSecret[e];
		return {
			nodeIndex: s,
			pathSecret: await go(i, "UpdatePathNode", N(_o)(r), a.kemOutput, a.ciphertext, o.hpke)
		};
	}
	throw new nt("No overlap between provided private keys and update path");
}
function ep(e, t) {
	let n = new Set(t);
	return e.filter((e) => !n.has(e));
}
// node_modules/ts-mls/dist/src/privateMessage.js
var tp = F([
	L,
	mt,
	Cc,
	L,
	L,
	L
], (e) => [
	e.groupId,
	e.epoch,
	e.contentType,
	e.authenticatedData,
	e.encryptedSenderData,
	e.ciphertext
]), np = M([
	R,
	ht,
	wc,
	R,
	R,
	R
], (e, t, n, r, i, a) => ({
	groupId: e,
	epoch: t,
	contentType: n,
	authenticatedData: r,
	encryptedSenderData: i,
	ciphertext: a
})), 
// node_modules/ts-mls/dist/src/message.js
rp = F([Ec, mf], (e) => [e.wireformat, e.publicMessage]), ip = F([Ec, Eu], (e) => [e.wireformat, e.welcome]), ap = F([Ec, tp], (e) => [e.wireformat, e.privateMessage]), op = F([Ec, ru], (e) => [e.wireformat, e.groupInfo]), sp = F([Ec, ii], (e) => [e.wireformat, e.keyPackage]), cp = (e) => {
	switch (e.wireformat) {
		case "mls_public_message": return rp(e);
		case "mls_welcome": return ip(e);
		case "mls_private_message": return ap(e);
		case "mls_group_info": return op(e);
		case "mls_key_package": return sp(e);
	}
}, lp = n(el, (e) => {
	switch (e) {
		case "mls_public_message": return j(hf, (t) => ({
			wireformat: e,
			publicMessage: t
		}));
		case "mls_welcome": return j(ed, (t) => ({
			wireformat: e,
			welcome: t
		}));
		case "mls_private_message": return j(np, (t) => ({
			wireformat: e,
			privateMessage: t
		}));
		case "mls_group_info": return j(iu, (t) => ({
			wireformat: e,
			groupInfo: t
		}));
		case "mls_key_package": return j(ai, (t) => ({
			wireformat: e,
			keyPackage: t
		}));
	}
}), up = N(F([gn, cp], (e) => [e.version, e])), dp = M([_n, lp], (e, t) => ({
	...t,
	version: e
})), 
// node_modules/ts-mls/dist/src/incomingMessageAction.js
fp = () => "accept";
// node_modules/ts-mls/dist/src/processMessages.js
async function pp(e, t, n, r, i = fp) {
	if (t.content.epoch < e.groupContext.epoch) throw new I("Cannot process message, epoch too old");
	let a = await vf(e.keySchedule.membershipKey, e.groupContext, e.ratchetTree, t, r);
	if (a.content.contentType === "proposal") {
		let t = i({
			kind: "proposal",
			proposal: {
				proposal: a.content.proposal,
				senderLeafIndex: ol(a.content.sender)
			}
		});
		return t === "reject" ? {
			newState: e,
			actionTaken: t,
			consumed: []
		} : {
			newState: await ff(e, a, a.content.proposal, r.hash),
			actionTaken: t,
			consumed: []
		};
	}
	return mp(e, a, "mls_public_message", n, i, r);
}
async function mp(e, t, n, r, i, a) {
	if (t.content.epoch !== e.groupContext.epoch) throw new I("Could not validate epoch");
	let o = t.content.sender.senderType === "member" ? Eo(t.content.sender.leafIndex) : void 0, s = await of(e, t.content.commit.proposals, o, r, !1, a), c = i({
		kind: "commit",
		senderLeafIndex: o,
		proposals: s.allProposals
	});
	if (c === "reject") return {
		newState: e,
		actionTaken: c,
		consumed: []
	};
	if (t.content.commit.path !== void 0) {
		let n = o ?? (s.additionalResult.kind === "externalCommit" ? s.additionalResult.newMemberLeafIndex : void 0);
		if (n === void 0) throw new I("Cannot verify commit leaf node because no commiter leaf index found");
		ef(await Ed(t.content.commit.path.leafNode, n, e.groupContext, e.clientConfig.authService, a.signature)), ef(await rf(s.tree, t.content.commit.path.leafNode, n));
	}
	if (s.needsUpdatePath && t.content.commit.path === void 0) throw new I("Update path is required");
	if (s.selfRemoved) return {
		newState: {
			...e,
			ratchetTree: s.tree,
			unappliedProposals: {},
			groupActiveState: { kind: "removedFromGroup" }
		},
		actionTaken: c,
		consumed: []
	};
	let l = s.additionalResult.kind === "memberCommit" && s.additionalResult.extensions.length > 0 ? {
		...e.groupContext,
		extensions: s.additionalResult.extensions
	} : e.groupContext, [u, d, f] = await hp(t.content.commit.path, t.content.sender, s.tree, a, e, l, s.additionalResult.kind === "memberCommit" ? s.additionalResult.addedLeafNodes.map((e) => U(Eo(e[0]))) : [ys(s.tree) ?? H(s.tree.length + 1)], a.kdf), p = await tc(f, a.hash);
	if (t.auth.contentType !== "commit") throw new I("Received content as commit, but not auth");
	let m = await sf(l, n, t.content, t.auth.signature, p, e.confirmationTag, a.hash), h = s.additionalResult.kind === "externalCommit" ? s.additionalResult.externalInitSecret : e.keySchedule.initSecret, g = await du(h, d, m, s.pskSecret, a.kdf);
	if (!await function(e, t, n, r) {
		return r.verifyMac(e, t, n);
	}(g.keySchedule.confirmationKey, t.auth.confirmationTag, m.confirmedTranscriptHash, a.hash)) throw new et("Could not verify confirmation tag");
	let _ = await yu(rs(f.length), g.encryptionSecret, a.kdf), v = s.additionalResult.kind === "reinit" ? s.additionalResult.reinit : void 0, y = s.selfRemoved ? { kind: "removedFromGroup" } : v === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: v
	}, [b, x] = pf(e);
	st(d), st(g.joinerSecret), st(g.encryptionSecret);
	let S = [...x, h];
	return {
		newState: {
			...e,
			secretTree: _,
			ratchetTree: f,
			privatePath: u,
			groupContext: m,
			keySchedule: g.keySchedule,
			confirmationTag: t.auth.confirmationTag,
			historicalReceiverData: b,
			unappliedProposals: {},
			groupActiveState: y
		},
		actionTaken: c,
		consumed: S
	};
}
async function hp(e, t, n, r, i, a, o, s) {
	if (e === void 0) return [
		i.privatePath,
		new Uint8Array(s.size),
		n
	];
	if (t.senderType === "member") {
		let s = await yc(n, Eo(t.leafIndex), e, r.hash), [c, l] = await gp(s, i, Eo(t.leafIndex), {
			...a,
			treeHash: await tc(s, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			c,
			l,
			s
		];
	}
	{
		let [t, s] = bs(n, e.leafNode), c = ns(s), l = await yc(t, c, e, r.hash, !0), [u, d] = await gp(l, i, c, {
			...a,
			treeHash: await tc(l, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			u,
			d,
			l
		];
	}
}
async function gp(e, t, n, r, i, a, o) {
	let s = await Ef(e, t.privatePath, n, r, i, a, o), c = await sd(e, H(s.nodeIndex), s.pathSecret, o.kdf), l = cd(t.privatePath, await ld(c, t.privatePath.leafIndex, o)), u = c[as(rs(e.length))];
	if (u === void 0) throw new nt("Could not find secret for root");
	return [l, await V(u, "path", o.kdf)];
}
// node_modules/@hpke/common/esm/src/errors.js
var _p = class extends Error {
	constructor(e) {
		let t;
		t = e instanceof Error ? e.message : typeof e == "string" ? e : "", super(t), this.name = this.constructor.name;
	}
}, vp = class extends _p {}, yp = class extends _p {}, bp = class extends _p {}, xp = class extends _p {}, Sp = class extends _p {}, Cp = class extends _p {}, wp = class extends _p {}, Tp = class extends _p {}, Ep = class extends _p {}, em = class extends _p {}, tm = class extends _p {}, nm = function(e, t) {
	return new Proxy(e, {
		get(n, r, i) {
			return r in t ? t[r] : e[r];
		},
		set(n, r, i) {
			return r in t && delete t[r], e[r] = i, !0;
		},
		deleteProperty(n, r) {
			let i = !1;
			return r in t && (delete t[r], i = !0), r in e && (delete e[r], i = !0), i;
		},
		ownKeys(n) {
			let r = Reflect.ownKeys(e), i = Reflect.ownKeys(t), a = new Set(i);
			return [...r.filter((e) => !a.has(e)), ...i];
		},
		defineProperty(n, r, i) {
			return r in t && delete t[r], Reflect.defineProperty(e, r, i), !0;
		},
		getOwnPropertyDescriptor(n, r) {
			return r in t ? Reflect.getOwnPropertyDescriptor(t, r) : Reflect.getOwnPropertyDescriptor(e, r);
		},
		has(n, r) {
			return r in t || r in e;
		}
	});
}(globalThis, {});
// node_modules/@hpke/common/esm/src/algorithm.js
async function rm() {
	if (nm !== void 0 && globalThis.crypto !== void 0) return globalThis.crypto.subtle;
	try {
		let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
		return e.subtle;
	} catch (e) {
		throw new tm(e);
	}
}
var im = class {
	constructor() {
		Object.defineProperty(this, "_api", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		});
	}
	async _setup() {
		this._api === void 0 && (this._api = await rm());
	}
}, 
// node_modules/@hpke/common/esm/src/identifiers.js
am = {
	Base: 0,
	Psk: 1,
	Auth: 2,
	AuthPsk: 3
}, om = {
	NotAssigned: 0,
	DhkemP256HkdfSha256: 16,
	DhkemP384HkdfSha384: 17,
	DhkemP521HkdfSha512: 18,
	DhkemSecp256k1HkdfSha256: 19,
	DhkemX25519HkdfSha256: 32,
	DhkemX448HkdfSha512: 33,
	HybridkemX25519Kyber768: 48,
	MlKem512: 64,
	MlKem768: 65,
	MlKem1024: 66,
	XWing: 25722
}, sm = {
	Aes128Gcm: 1,
	Aes256Gcm: 2,
	Chacha20Poly1305: 3,
	ExportOnly: 65535
}, W = /* @__PURE__ */ new Uint8Array(), cm = 0n, lm = 1n, um = 2n, 
// node_modules/@hpke/common/esm/src/interfaces/kemInterface.js
dm = /* @__PURE__ */ new Uint8Array([
	75,
	69,
	77,
	0,
	0
]), 
// __vite-browser-external
fm = /* @__PURE__ */ ((e, t) => () => (t || (e((t = { exports: {} }).exports, t, t.exports), e = null), t.exports))(((e, t) => {
	t.exports = {};
})), 
// node_modules/@hpke/common/esm/src/utils/misc.js
pm = (e) => typeof e == "object" && !!e && typeof e.privateKey == "object" && typeof e.publicKey == "object";
function mm(e, t) {
	if (t <= 0) throw Error("i2Osp: too small size");
	if (e >= 256 ** t) throw Error("i2Osp: too large integer");
	let n = new Uint8Array(t);
	for (let r = 0; r < t && e; r++) n[t - (r + 1)] = e % 256, e = Math.floor(e / 256);
	return n;
}
function hm(...e) {
	let t = 0;
	for (let n of e) t += n.length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}
function gm(e) {
	let t = e.replace(/-/g, "+").replace(/_/g, "/"), n = atob(t), r = new Uint8Array(n.length);
	for (let e = 0; e < n.length; e++) r[e] = n.charCodeAt(e);
	return r;
}
var _m;
function vm() {
	if (_m) return _m;
	if (nm !== void 0 && globalThis.crypto !== void 0) return _m = globalThis.crypto;
	try {
		if (typeof ye == "function") {
			let { webcrypto: e } = fm();
			return _m = e;
		}
	} catch {}
	throw Error("crypto.getRandomValues must be defined");
}
async function ym() {
	try {
		return vm();
	} catch {
		try {
			let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
			return _m = e;
		} catch {
			throw Error("failed to load Crypto");
		}
	}
}
// node_modules/@hpke/common/esm/src/kdfs/hkdf.js
var bm = /* @__PURE__ */ new Uint8Array([
	72,
	80,
	75,
	69,
	45,
	118,
	49
]);
function xm(e) {
	return new Uint8Array(G(e));
}
function G(e) {
	return e instanceof ArrayBuffer ? e : ArrayBuffer.isView(e) ? new Uint8Array(e.buffer, e.byteOffset, e.byteLength).slice().buffer : new Uint8Array(e).slice().buffer;
}
var Sm = class extends im {
	constructor(e) {
		super(), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 1
		}), Object.defineProperty(this, "hashSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		}), Object.defineProperty(this, "_suiteId", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: W
		}), Object.defineProperty(this, "algHash", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: {
				name: "HMAC",
				hash: "SHA-256",
				length: 256
			}
		}), Object.defineProperty(this, "_fallbackExtract", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this._fallbackExtract = e;
	}
	init(e) {
		this._suiteId = e;
	}
	buildLabeledIkm(e, t) {
		return this._checkInit(), hm(bm, this._suiteId, e, t);
	}
	buildLabeledInfo(e, t, n) {
		return this._checkInit(), hm(new Uint8Array([n >> 8, n]), bm, this._suiteId, e, t);
	}
	async extract(e, t) {
		await this._setup();
		let n = e.byteLength === 0 ? new ArrayBuffer(this.hashSize) : G(e), r = G(t);
		if (n.byteLength !== this.hashSize && this._fallbackExtract !== void 0) return this._fallbackExtract(new Uint8Array(n), new Uint8Array(r)).buffer;
		let i = await this._api.importKey("raw", n, {
			name: this.algHash.name,
			hash: this.algHash.hash
		}, !1, ["sign"]);
		return await this._api.sign("HMAC", i, r);
	}
	async expand(e, t, n) {
		if (await this._setup(), n > 255 * this.hashSize) throw Error("Entropy limit reached");
		let r = G(e), i = await this._api.importKey("raw", r, this.algHash, !1, ["sign"]), a = new Uint8Array(n), o = W, s = xm(t);
		for (let e = 1, t = 0; t < a.length; e++) {
			let n = new Uint8Array(o.length + s.length + 1);
			n.set(o), n.set(s, o.length), n[n.length - 1] = e, o = new Uint8Array(await this._api.sign("HMAC", i, n));
			let r = o.subarray(0, Math.min(o.length, a.length - t));
			a.set(r, t), t += r.length;
		}
		return a.buffer;
	}
	async extractAndExpand(e, t, n, r) {
		await this._setup();
		let i = G(t), a = await this._api.importKey("raw", i, "HKDF", !1, ["deriveBits"]);
		return await this._api.deriveBits({
			name: "HKDF",
			hash: this.algHash.hash,
			salt: G(e),
			info: G(n)
		}, a, r * 8);
	}
	async labeledExtract(e, t, n) {
		return await this.extract(e, this.buildLabeledIkm(t, n));
	}
	async labeledExpand(e, t, n, r) {
		return await this.expand(e, this.buildLabeledInfo(t, n, r), r);
	}
	_checkInit() {
		if (this._suiteId === W) throw Error("Not initialized. Call init()");
	}
}, Cm = class extends Sm {
	constructor() {
		super(...arguments), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 1
		}), Object.defineProperty(this, "hashSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		}), Object.defineProperty(this, "algHash", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: {
				name: "HMAC",
				hash: "SHA-256",
				length: 256
			}
		});
	}
}, 
// node_modules/@hpke/common/esm/src/kems/dhkem.js
wm = /* @__PURE__ */ new Uint8Array([
	101,
	97,
	101,
	95,
	112,
	114,
	107
]), Tm = /* @__PURE__ */ new Uint8Array([
	115,
	104,
	97,
	114,
	101,
	100,
	95,
	115,
	101,
	99,
	114,
	101,
	116
]), Em = class {
	constructor(e, t, n) {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "secretSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		}), Object.defineProperty(this, "encSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		}), Object.defineProperty(this, "publicKeySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		}), Object.defineProperty(this, "privateKeySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		}), Object.defineProperty(this, "_prim", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_kdf", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this.id = e, this._prim = t, this._kdf = n;
		let r = new Uint8Array(dm);
		r.set(mm(this.id, 2), 3), this._kdf.init(r);
	}
	async serializePublicKey(e) {
		return await this._prim.serializePublicKey(e);
	}
	async deserializePublicKey(e) {
		return await this._prim.deserializePublicKey(G(e));
	}
	async serializePrivateKey(e) {
		return await this._prim.serializePrivateKey(e);
	}
	async deserializePrivateKey(e) {
		return await this._prim.deserializePrivateKey(G(e));
	}
	async importKey(e, t, n = !0) {
		return await this._prim.importKey(e, t, n);
	}
	async generateKeyPair() {
		return await this._prim.generateKeyPair();
	}
	async deriveKeyPair(e) {
		let t = G(e);
		if (t.byteLength > 8192) throw new vp("Too long ikm");
		return await this._prim.deriveKeyPair(t);
	}
	async encap(e) {
		let t;
		t = e.ekm === void 0 ? await this.generateKeyPair() : pm(e.ekm) ? e.ekm : await this.deriveKeyPair(e.ekm);
		let n = await this._prim.serializePublicKey(t.publicKey), r = await this._prim.serializePublicKey(e.recipientPublicKey), i = W, a = W, o = W;
		try {
			i = a = new Uint8Array(await this._prim.dh(t.privateKey, e.recipientPublicKey));
			let s = W;
			if (e.senderKey !== void 0) {
				let t = pm(e.senderKey) ? e.senderKey.privateKey : e.senderKey;
				o = new Uint8Array(await this._prim.dh(t, e.recipientPublicKey)), i = hm(a, o), a.fill(0), o.fill(0);
				let n = pm(e.senderKey) ? e.senderKey.publicKey : await this._prim.derivePublicKey(e.senderKey);
				s = new Uint8Array(await this._prim.serializePublicKey(n));
			}
			let c = hm(new Uint8Array(n), new Uint8Array(r), s);
			return {
				enc: n,
				sharedSecret: await this._generateSharedSecret(i, c)
			};
		} catch (e) {
			throw new xp(e);
		} finally {
			i.fill(0), a.fill(0), o.fill(0);
		}
	}
	async decap(e) {
		let t = G(e.enc), n = await this._prim.deserializePublicKey(t), r = pm(e.recipientKey) ? e.recipientKey.privateKey : e.recipientKey, i = pm(e.recipientKey) ? e.recipientKey.publicKey : await this._prim.derivePublicKey(e.recipientKey), a = await this._prim.serializePublicKey(i), o = W, s = W, c = W;
		try {
			o = s = new Uint8Array(await this._prim.dh(r, n));
			let i = W;
			e.senderPublicKey !== void 0 && (c = new Uint8Array(await this._prim.dh(r, e.senderPublicKey)), o = hm(s, c), s.fill(0), c.fill(0), i = new Uint8Array(await this._prim.serializePublicKey(e.senderPublicKey)));
			let l = hm(new Uint8Array(t), new Uint8Array(a), i);
			return await this._generateSharedSecret(o, l);
		} catch (e) {
			throw new Sp(e);
		} finally {
			o.fill(0), s.fill(0), c.fill(0);
		}
	}
	async _generateSharedSecret(e, t) {
		let n = this._kdf.buildLabeledIkm(wm, e);
		try {
			let e = this._kdf.buildLabeledInfo(Tm, t, this.secretSize);
			return await this._kdf.extractAndExpand(W, n, e, this.secretSize);
		} finally {
			n.fill(0);
		}
	}
}, 
// node_modules/@hpke/common/esm/src/interfaces/dhkemPrimitives.js
eh = ["deriveBits"], th = /* @__PURE__ */ new Uint8Array([
	100,
	107,
	112,
	95,
	112,
	114,
	107
]), nh = /* @__PURE__ */ new Uint8Array([115, 107]), 
// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/ecDhkemPrimitives.js
rh = /* @__PURE__ */ new Uint8Array([
	99,
	97,
	110,
	100,
	105,
	100,
	97,
	116,
	101
]), ih = {
	namedCurve: "P-256",
	size: 32,
	bitmask: 255,
	pkcs8AlgId: /* @__PURE__ */ new Uint8Array([
		48,
		65,
		2,
		1,
		0,
		48,
		19,
		6,
		7,
		42,
		134,
		72,
		206,
		61,
		2,
		1,
		6,
		8,
		42,
		134,
		72,
		206,
		61,
		3,
		1,
		7,
		4,
		39,
		48,
		37,
		2,
		1,
		1,
		4,
		32
	]),
	n: 115792089210356248762697446949407573529996955224135760342422259061068512044369n
}, ah = {
	namedCurve: "P-384",
	size: 48,
	bitmask: 255,
	pkcs8AlgId: /* @__PURE__ */ new Uint8Array([
		48,
		78,
		2,
		1,
		0,
		48,
		16,
		6,
		7,
		42,
		134,
		72,
		206,
		61,
		2,
		1,
		6,
		5,
		43,
		129,
		4,
		0,
		34,
		4,
		55,
		48,
		53,
		2,
		1,
		1,
		4,
		48
	]),
	n: 39402006196394479212279040100143613805079739270465446667946905279627659399113263569398956308152294913554433653942643n
}, oh = {
	namedCurve: "P-521",
	size: 66,
	bitmask: 1,
	pkcs8AlgId: /* @__PURE__ */ new Uint8Array([
		48,
		96,
		2,
		1,
		0,
		48,
		16,
		6,
		7,
		42,
		134,
		72,
		206,
		61,
		2,
		1,
		6,
		5,
		43,
		129,
		4,
		0,
		35,
		4,
		73,
		48,
		71,
		2,
		1,
		1,
		4,
		66
	]),
	n: 6864797660130609714981900799081393217269435300143305409394463459185543183397655394245057746333217197532963996371363321113864768612440380340372808892707005449n
};
function sh(e, t) {
	let n = new Uint8Array(t), r = e;
	for (let e = t - 1; e >= 0; e--) n[e] = Number(r & 255n), r >>= 8n;
	if (r !== 0n) throw Error("Invalid coordinate length");
	return n;
}
function ch(e, t) {
	for (let n = 0; n < e.length; n++) if (e[n] !== t[n]) return e[n] < t[n];
	return !1;
}
function lh(e) {
	let t = 0;
	for (let n = 0; n < e.length; n++) t |= e[n];
	return t === 0;
}
var uh = class extends im {
	constructor(e, t) {
		super(), Object.defineProperty(this, "_hkdf", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_curve", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_alg", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nPk", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nSk", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this._hkdf = t, this._curve = e, this._alg = {
			name: "ECDH",
			namedCurve: e.namedCurve
		}, this._nPk = 1 + e.size * 2, this._nSk = e.size;
	}
	async serializePublicKey(e) {
		await this._setup();
		try {
			return await this._api.exportKey("raw", e);
		} catch (e) {
			throw new yp(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !0);
		} catch (e) {
			throw new bp(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return gm(t.d).buffer;
		} catch (e) {
			throw new yp(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !1);
		} catch (e) {
			throw new bp(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new bp(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(this._alg, !0, eh);
		} catch (e) {
			throw new tm(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = G(e), n = await this._hkdf.labeledExtract(W, th, new Uint8Array(t)), r = sh(this._curve.n, this._nSk), i;
			for (let e = 0; i === void 0; e++) {
				if (e > 255) throw Error("Faild to derive a key pair");
				let t = new Uint8Array(await this._hkdf.labeledExpand(n, rh, mm(e, 1), this._nSk));
				t[0] &= this._curve.bitmask, !lh(t) && ch(t, r) && (i = await this._deserializePkcs8Key(t)), t.fill(0);
			}
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new em(e);
		}
	}
	async derivePublicKey(e) {
		await this._setup();
		let t = this._api;
		try {
			let n;
			try {
				n = await t.exportKey("jwk", e);
			} catch {
				n = await t.exportKey("jwk", await t.importKey("pkcs8", await t.exportKey("pkcs8", e), this._alg, !0, eh));
			}
			return delete n.d, delete n.key_ops, await t.importKey("jwk", n, this._alg, !0, []);
		} catch (e) {
			throw new bp(e);
		}
	}
	async dh(e, t) {
		try {
			return await this._setup(), await this._api.deriveBits({
				name: "ECDH",
				public: t
			}, e, this._nSk * 8);
		} catch (e) {
			throw new yp(e);
		}
	}
	async _importRawKey(e, t) {
		if (t && e.byteLength !== this._nPk) throw Error("Invalid public key for the ciphersuite");
		if (!t && e.byteLength !== this._nSk) throw Error("Invalid private key for the ciphersuite");
		return t ? await this._api.importKey("raw", e, this._alg, !0, []) : await this._deserializePkcs8Key(new Uint8Array(e));
	}
	async _importJWK(e, t) {
		if (e.crv === void 0 || e.crv !== this._alg.namedCurve) throw Error(`Invalid crv: ${e.crv}`);
		if (t) {
			if (e.d !== void 0) throw Error("Invalid key: `d` should not be set");
			return await this._api.importKey("jwk", e, this._alg, !0, []);
		}
		if (e.d === void 0) throw Error("Invalid key: `d` not found");
		return await this._api.importKey("jwk", e, this._alg, !0, eh);
	}
	async _deserializePkcs8Key(e) {
		let t = this._curve.pkcs8AlgId, n = new Uint8Array(t.length + e.length);
		n.set(t, 0), n.set(e, t.length);
		try {
			return await this._api.importKey("pkcs8", n, this._alg, !0, eh);
		} finally {
			n.fill(0);
		}
	}
}, dh = class extends uh {
	constructor(e, t) {
		super((
		// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/ec.js
		function(e) {
			switch (e) {
				case om.DhkemP256HkdfSha256: return ih;
				case om.DhkemP384HkdfSha384: return ah;
				case om.DhkemP521HkdfSha512: return oh;
				default: throw new tm(`Unsupported KEM ID for Ec: ${e}`);
			}
		})(e), t);
	}
}, 
// node_modules/@hpke/common/esm/src/xCryptoKey.js
fh = class {
	constructor(e, t, n, r = []) {
		Object.defineProperty(this, "key", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "type", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "extractable", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: !0
		}), Object.defineProperty(this, "algorithm", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "usages", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this.key = t, this.type = n, this.algorithm = { name: e }, this.usages = r, n === "public" && (this.usages = []);
	}
}, 
// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/xCurve.js
ph = class {
	constructor(e, t, n, r) {
		Object.defineProperty(this, "_algName", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_curve", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_hkdf", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nPk", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nSk", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this._algName = e, this._nPk = t, this._nSk = t, this._curve = n, this._hkdf = r;
	}
	serializePublicKey(e) {
		try {
			return Promise.resolve(e.key.buffer);
		} catch (e) {
			return Promise.reject(new yp(e));
		}
	}
	async deserializePublicKey(e) {
		try {
			return await this._importRawKey(G(e), !0);
		} catch (e) {
			throw new bp(e);
		}
	}
	serializePrivateKey(e) {
		try {
			return Promise.resolve(e.key.buffer);
		} catch (e) {
			return Promise.reject(new yp(e));
		}
	}
	async deserializePrivateKey(e) {
		try {
			return await this._importRawKey(G(e), !1);
		} catch (e) {
			throw new bp(e);
		}
	}
	async importKey(e, t, n) {
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new bp(e);
		}
	}
	async generateKeyPair() {
		try {
			let e;
			try {
				e = this._curve.utils.randomSecretKey();
			} catch {
				let t = await ym(), n = new Uint8Array(this._nSk);
				t.getRandomValues(n), e = n;
			}
			let t = new fh(this._algName, e, "private", eh), n = this._curve.getPublicKey(e);
			return {
				publicKey: new fh(this._algName, n, "public"),
				privateKey: t
			};
		} catch (e) {
			throw new tm(e);
		}
	}
	async deriveKeyPair(e) {
		try {
			let t = G(e), n = await this._hkdf.labeledExtract(W.buffer, th, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, nh, W, this._nSk), i = new fh(this._algName, new Uint8Array(r), "private", eh);
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new em(e);
		}
	}
	derivePublicKey(e) {
		try {
			let t = this._curve.getPublicKey(e.key);
			return Promise.resolve(new fh(this._algName, t, "public"));
		} catch (e) {
			return Promise.reject(new bp(e));
		}
	}
	dh(e, t) {
		try {
			return Promise.resolve(this._curve.getSharedSecret(e.key, t.key).buffer);
		} catch (e) {
			return Promise.reject(new yp(e));
		}
	}
	_importRawKey(e, t) {
		return new Promise((n, r) => {
			t && e.byteLength !== this._nPk && r(/* @__PURE__ */ Error("Invalid length of the key")), !t && e.byteLength !== this._nSk && r(/* @__PURE__ */ Error("Invalid length of the key")), n(new fh(this._algName, new Uint8Array(e), t ? "public" : "private", t ? [] : eh));
		});
	}
	_importJWK(e, t) {
		return new Promise((n, r) => {
			e.kty !== "OKP" && r(/* @__PURE__ */ Error(`Invalid kty: ${e.kty}`)), e.crv !== this._algName && r(/* @__PURE__ */ Error(`Invalid crv: ${e.crv}`)), t ? (e.d !== void 0 && r(/* @__PURE__ */ Error("Invalid key: `d` should not be set")), typeof e.x != "string" && r(/* @__PURE__ */ Error("Invalid key: `x` not found")), n(new fh(this._algName, gm(e.x), "public"))) : (typeof e.d != "string" && r(/* @__PURE__ */ Error("Invalid key: `d` not found")), n(new fh(this._algName, gm(e.d), "private", eh)));
		});
	}
}, 
// node_modules/@hpke/common/esm/src/interfaces/aeadEncryptionContext.js
mh = ["encrypt", "decrypt"];
function hh(e, t = "") {
	if (!Number.isSafeInteger(e) || e < 0) {
		let n = t && `"${t}" `;
		throw Error(`${n}expected integer >0, got ${e}`);
	}
}
function gh(e, t, n = "") {
	let r = e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array", i = e?.length, a = t !== void 0;
	if (!r || a && i !== t) {
		let o = n && `"${n}" `, s = a ? ` of length ${t}` : "", c = r ? `length=${i}` : `type=${typeof e}`;
		throw Error(o + "expected Uint8Array" + s + ", got " + c);
	}
	return e;
}
(/* @__PURE__ */ new Uint8Array((/* @__PURE__ */ new Uint32Array([287454020])).buffer))[0];
function _h(e) {
	gh(e);
	let t = cm;
	for (let n = e.length - 1; n >= 0; n--) t = t << 8n | BigInt(e[n]);
	return t;
}
function vh(e) {
	return typeof e == "bigint" && 0n <= e;
}
function yh(e, t, n, r) {
	if (!(vh(t) && vh(n) && vh(r) && n <= t && t < r)) throw Error("expected valid " + e + ": " + n + " <= n < " + r + ", got " + t);
}
function bh(e = 32) {
	return vm().getRandomValues(new Uint8Array(e));
}
// node_modules/@hpke/common/esm/src/curve/modular.js
function xh(e, t) {
	let n = e % t;
	return n >= 0n ? n : t + n;
}
function Sh(e, t, n) {
	let r = e;
	for (; t-- > cm;) r *= r, r %= n;
	return r;
}
// node_modules/@hpke/common/esm/src/curve/montgomery.js
function Ch(e, t) {
	return e + t - (t >> lm << lm);
}
// node_modules/@hpke/common/esm/src/curve/x25519.js
var wh = 1n, Th = 2n, Eh = 3n, eg = 5n, tg = 57896044618658097711785492504343953926634992332820282019728792003956564819949n;
function ng(e) {
	return e[0] &= 248, e[31] &= 127, e[31] |= 64, e;
}
var rg = /* @__PURE__ */ (() => {
	let e = tg;
	return function(e) {
		let { P: t, type: n, adjustScalarBytes: r, powPminus2: i, randomBytes: a } = function(e) {
			if (!e || typeof e != "object") throw Error("expected valid options object");
			for (let t of ["adjustScalarBytes", "powPminus2"]) {
				let n = typeof e[t];
				if (n !== "function") throw Error(`param "${t}" is invalid: expected function, got ${n}`);
			}
			return Object.freeze({ ...e });
		}(e), o = n === "x25519";
		if (!o && n !== "x448") throw Error("invalid type");
		let s = a || bh, c = o ? 255 : 448, l = function(e) {
			let t = 6n * e;
			return (n, r, i) => {
				let a = r + i, o = ((t + i - r) * n + r) % e;
				return {
					x_2: o,
					x_3: a - o
				};
			};
		}(t), u = o ? 32 : 56, d = o ? 9n : 5n, f = o ? 121665n : 39081n, p = o ? um ** 254n : um ** 447n, m = p + (o ? 8n * um ** 251n - lm : 4n * um ** 445n - lm) + lm, h = (e) => xh(e, t), g = _(d);
		function _(e) {
			return function(e, t) {
				hh(t);
				let n = BigInt(function(e) {
					if (typeof e == "bigint") {
						if (!vh(e)) throw Error("positive bigint expected, got " + e);
					} else hh(e);
					return e;
				}(e)), r = new Uint8Array(t);
				for (let e = 0; e < t; e++) r[e] = Number(n & 255n), n >>= 8n;
				if (n !== 0n) throw Error("number too large");
				return r;
			}(h(e), u);
		}
		let v = o ? (lm << 255n) - lm : cm;
		function y(e) {
			return _h(r(function(e) {
				return Uint8Array.from(e);
			}(gh(e, u, "scalar"))));
		}
		let b = new Set(o ? [
			cm,
			lm,
			t - lm,
			325606250916557431795983626356110631294008115727848805560023387167927233504n,
			39382357235489614581723060781553021112529911719440698176882885853963445705823n
		] : [
			cm,
			lm,
			t - lm
		]);
		function x(e, t) {
			let n = function(e) {
				gh(e, u, "uCoordinate");
				let t = _h(e);
				return o && (t &= v), h(t);
			}(t);
			if (b.has(n)) throw Error("invalid private or public key received");
			let r = w(n, y(e));
			if (r === 0n) throw Error("invalid private or public key received");
			return _(r);
		}
		let S = h(d);
		function C(e) {
			let t = w(S, y(e));
			if (t === 0n) throw Error("invalid private or public key received");
			return _(t);
		}
		function w(e, n) {
			yh("u", e, cm, t), yh("scalar", n, p, m);
			let r = lm, a = cm, o = e, s = lm, u = n ^ n >> lm;
			for (let n = c - 1; n >= 0; n--) {
				let i = Ch(t, u >> BigInt(n));
				({x_2: r, x_3: o} = l(i, r, o)), {x_2: a, x_3: s} = l(i, a, s);
				let c = r + a, d = h(c * c), p = r - a, m = h(p * p), g = d - m, _ = o + s, v = o - s, y = h(v * c), b = h(_ * p), x = y + b, S = y - b;
				o = h(x * x), s = h(e * h(S * S)), r = h(d * m), a = h(g * (d + f * g));
			}
			let d = Ch(t, n);
			({x_2: r, x_3: o} = l(d, r, o)), {x_2: a, x_3: s} = l(d, a, s);
			let g = i(a);
			return h(r * g);
		}
		let T = {
			secretKey: u,
			publicKey: u,
			seed: u
		}, E = (e) => (e === void 0 && (e = s(u)), gh(e, T.seed, "seed"), e);
		return Object.freeze({
			keygen: (
			// node_modules/@hpke/common/esm/src/curve/curve.js
			function(e, t) {
				return function(n) {
					let r = e(n);
					return {
						secretKey: r,
						publicKey: t(r)
					};
				};
			})(E, C),
			getSharedSecret: x,
			getPublicKey: C,
			scalarMult: x,
			scalarMultBase: C,
			utils: { randomSecretKey: E },
			GuBytes: g.slice(),
			lengths: T
		});
	}({
		P: e,
		type: "x25519",
		powPminus2: (t) => {
			let { pow_p_5_8: n, b2: r } = function(e) {
				let t = 10n, n = 80n, r = tg, i = e * e % r * e % r, a = Sh(Sh(i, Th, r) * i % r, wh, r) * e % r, o = Sh(a, eg, r) * a % r, s = Sh(o, t, r) * o % r, c = Sh(s, 20n, r) * s % r, l = Sh(c, 40n, r) * c % r;
				return {
					pow_p_5_8: Sh(Sh(Sh(Sh(l, n, r) * l % r, n, r) * l % r, t, r) * o % r, Th, r) * e % r,
					b2: i
				};
			}(t);
			return xh(Sh(n, Eh, e) * r, e);
		},
		adjustScalarBytes: ng
	});
})(), 
// src/lib/e2ee/x25519fallback.ts
ig = /* @__PURE__ */ e({
	createKem: () => ag,
	derivePublicKey: () => og
});
function ag() {
	let e = new Cm(), t = new Em(om.DhkemX25519HkdfSha256, new ph("X25519", 32, rg, e), e);
	return Object.assign(t, {
		secretSize: 32,
		encSize: 32,
		publicKeySize: 32,
		privateKeySize: 32
	});
}
var og = async (e) => rg.getPublicKey(e), 
// node_modules/@noble/ed25519/index.js
sg = Object.freeze, cg = 57896044618658097711785492504343953926634992332820282019728792003956564819949n, lg = 7237005577332262213973186563042994240857116359379907606001950938285454250989n, ug = 37095705934669439343138083508754565189542113879843219016388785533085940283555n, dg = 15112221349535400772501151409588531511454012693041857206046113283949847762202n, fg = 46316835694926478169428394003475163141307993866256225615783033603165251855960n, pg = cg - 1n, mg = sg({
	p: cg,
	n: lg,
	h: 8n,
	a: pg,
	d: ug,
	Gx: dg,
	Gy: fg
}), hg = 32, gg = (e) => e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array" && e.BYTES_PER_ELEMENT === 1, _g = (e, t, n = "") => {
	if (gg(e) && (t === void 0 || e.length === t)) return e;
	let r = gg(e), i = t === void 0 ? "" : ` of length ${t}`, a = r ? `length=${e.length}` : `type=${typeof e}`, o = (n ? `"${n}" ` : "") + "expected Uint8Array" + i + ", got " + a;
	throw r ? RangeError(o) : TypeError(o);
}, vg = (e, t = "", n) => Uint8Array.from(_g(e, n, t)), yg = (e, t) => e.toString(16).padStart(t, "0"), bg = /* @__PURE__ */ Array.from({ length: 256 }, (e, t) => yg(t, 2)), xg = (e) => {
	let t = [], n = "";
	for (let r of _g(e)) t.push(bg[r]), t.length === 4096 && (n += t.join(""), t.length = 0);
	return n + t.join("");
}, Sg = (e) => {
	let t = "hex invalid";
	if (typeof e != "string") throw TypeError(t);
	if (e.length % 2 || !/^[\da-f]*$/i.test(e)) throw RangeError(t);
	let n = new Uint8Array(e.length / 2);
	for (let t = 0, r = 0; t < n.length; t++, r += 2) {
		let i = e.charCodeAt(r), a = e.charCodeAt(r + 1);
		n[t] = ((i & 15) + (i >> 6) * 9) * 16 + (a & 15) + (a >> 6) * 9;
	}
	return n;
}, Cg = (...e) => {
	let t = 0;
	for (let n of e) t += _g(n).length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}, wg = (e = hg) => {
	if (typeof e != "number") throw TypeError("\"len\" expected number, got " + typeof e);
	if (!Number.isSafeInteger(e) || e < 0) throw RangeError("\"len\" expected non-negative safe integer, got " + e);
	let t = globalThis?.crypto;
	if (typeof t?.getRandomValues != "function") throw Error("crypto.getRandomValues must be defined, consider polyfill");
	return t.getRandomValues(new Uint8Array(e));
}, Tg = (e, t, n, r = "bad number: out of range") => {
	if (typeof e != "bigint") throw TypeError(r);
	if (t <= e && e < n) return e;
	throw RangeError(r);
}, Eg = (e, t) => {
	if (typeof e != "boolean") throw TypeError(`"${t}" expected boolean, got type=${typeof e}`);
	return e;
}, K = (e, t = cg) => {
	if (typeof e != "bigint" || typeof t != "bigint") throw TypeError("mod: expected bigint");
	return (e %= t) >= 0n ? e : t + e;
}, e_ = (1n << 255n) - 1n, q = (e) => {
	if (e < 0n) throw RangeError("negative coordinate");
	let t = (e >> 255n) * 19n + (e & e_);
	return (t = (t >> 255n) * 19n + (t & e_)) % cg;
}, t_ = (e) => K(e, lg), n_ = (e, t) => {
	if (e === 0n) throw Error("invert: expected non-zero number");
	if (t <= 1n) throw Error("invert: expected modulus > 1, got " + t);
	let n = K(e, t), r = t, i = 0n, a = 1n;
	for (; n !== 0n;) {
		let e = r / n, t = r - n * e, o = i - a * e;
		r = n, n = t, i = a, a = o;
	}
	if (r !== 1n) throw Error("invert: does not exist");
	return K(i, t);
}, r_ = (e) => {
	let t = t1[e];
	if (typeof t != "function") throw Error("hashes." + e + " not set");
	return t;
}, i_ = async (...e) => _g(await r_("sha512Async")(Cg(...e)), 64, "digest"), a_ = (e) => {
	if (e instanceof c_) return e;
	throw TypeError("Point expected");
}, o_ = 2n ** 256n, s_ = 2n * cg, c_ = class e {
	static BASE;
	static ZERO;
	X;
	Y;
	Z;
	T;
	constructor(e, t, n, r) {
		let i = o_;
		if (this.X = Tg(e, 0n, i), this.Y = Tg(t, 0n, i), this.Z = Tg(n, 1n, i), n === cg || n === s_) throw RangeError("bad point: projective Z is zero modulo p");
		this.T = Tg(r, 0n, i), sg(this);
	}
	static CURVE() {
		return mg;
	}
	static fromAffine(t) {
		return new e(t.x, t.y, 1n, q(t.x * t.y));
	}
	static fromBytes(t, n = !1) {
		let r = vg(t, "point", hg);
		Eg(n, "zip215");
		let i = r[31];
		r[31] = i & -129;
		let a = f_(r);
		n || Tg(a, 0n, cg);
		let o = q(a * a), { isValid: s, value: c } = g_(K(o - 1n), q(ug * o + 1n));
		if (!s) throw Error("bad point: y not sqrt");
		let l = !!(i & 128);
		if (!n && c === 0n && l) throw Error("bad point: x==0, isLastByteOdd");
		return l !== !!(c & 1n) && (c = K(-c)), new e(c, a, 1n, q(c * a));
	}
	static fromHex(t, n) {
		return e.fromBytes(Sg(t), n);
	}
	get x() {
		return this.toAffine().x;
	}
	get y() {
		return this.toAffine().y;
	}
	assertValidity() {
		let e = pg, t = ug, n = this;
		if (n.is0()) throw Error("bad point: ZERO");
		let { X: r, Y: i, Z: a, T: o } = n, s = q(r * r), c = q(i * i), l = q(a * a), u = q(l * l);
		if (q(l * (q(s * e) + c)) !== K(u + q(t * q(s * c)))) throw Error("bad point: equation left != right (1)");
		if (q(r * i) !== q(a * o)) throw Error("bad point: equation left != right (2)");
		return this;
	}
	equals(e) {
		let { X: t, Y: n, Z: r } = this, { X: i, Y: a, Z: o } = a_(e);
		return q(t * o) === q(i * r) && q(n * o) === q(a * r);
	}
	is0() {
		return this.equals(u_);
	}
	negate() {
		return new e(K(-this.X), this.Y, this.Z, K(-this.T));
	}
	double() {
		let { X: t, Y: n, Z: r } = this, i = pg, a = q(t * t), o = q(n * n), s = q(2n * r * r), c = q(i * a), l = K(t + n), u = K(q(l * l) - a - o), d = K(c + o), f = K(d - s), p = K(c - o), m = q(u * f), h = q(d * p), g = q(u * p), _ = q(f * d);
		return new e(m, h, _, g);
	}
	add(t) {
		let { X: n, Y: r, Z: i, T: a } = this, { X: o, Y: s, Z: c, T: l } = a_(t), u = pg, d = ug, f = q(n * o), p = q(r * s), m = q(q(a * d) * l), h = q(i * c), g = K(q(K(n + r) * K(o + s)) - f - p), _ = K(h - m), v = K(h + m), y = K(p - q(u * f)), b = q(g * _), x = q(v * y), S = q(g * y), C = q(_ * v);
		return new e(b, x, C, S);
	}
	subtract(e) {
		return this.add(a_(e).negate());
	}
	multiply(e, t = !0) {
		if (Eg(t, "safe"), !t && e === 0n || (Tg(e, 1n, lg), !t && this.is0())) return u_;
		if (e === 1n) return this;
		if (this.equals(l_)) return o1(e).p;
		let n = u_, r = l_, i = this;
		for (let a = 0; t ? a < 256 : e > 0n; a++) e & 1n ? n = n.add(i) : t && (r = r.add(i)), i = i.double(), e >>= 1n;
		return n;
	}
	multiplyUnsafe(e) {
		return this.multiply(e, !1);
	}
	toAffine() {
		let { X: e, Y: t, Z: n } = this;
		if (this.equals(u_)) return {
			x: 0n,
			y: 1n
		};
		let r = n_(n, cg);
		if (q(n * r) !== 1n) throw Error("invalid inverse");
		return {
			x: q(e * r),
			y: q(t * r)
		};
	}
	toBytes() {
		let { x: e, y: t } = this.toAffine(), n = d_(t);
		return n[31] |= e & 1n ? 128 : 0, n;
	}
	toHex() {
		return xg(this.toBytes());
	}
	clearCofactor() {
		return this.multiply(8n, !1);
	}
	isSmallOrder() {
		return this.clearCofactor().is0();
	}
	isTorsionFree() {
		return this.multiply(lg / 2n, !1).double().add(this).is0();
	}
}, l_ = new c_(dg, fg, 1n, K(dg * fg)), u_ = new c_(0n, 1n, 1n, 0n);
c_.BASE = l_, c_.ZERO = u_;
var d_ = (e) => Sg(yg(Tg(e, 0n, o_), 64)).reverse(), f_ = (e) => BigInt("0x" + xg(Uint8Array.from(_g(e)).reverse())), p_ = (e, t) => {
	let n = e;
	for (; t-- > 0;) n = q(n * n);
	return n;
}, m_ = (e) => {
	let t = q(q(e * e) * e), n = q(p_(q(p_(t, 2) * t), 1) * e), r = q(p_(n, 5) * n), i = q(p_(r, 10) * r), a = q(p_(i, 20) * i), o = q(p_(a, 40) * a);
	return q(p_(q(p_(q(p_(q(p_(o, 80) * o), 80) * o), 10) * r), 2) * e);
}, h_ = 19681161376707505956807079304988542015446066515923890162744021073123829784752n, g_ = (e, t) => {
	let n = q(t * q(t * t)), r = q(e * q(n * m_(q(e * q(q(n * n) * t))))), i = q(t * q(r * r)), a = r, o = q(r * h_), s = i === e, c = i === K(-e), l = i === K(-e * h_);
	return s && (r = a), (c || l) && (r = o), (K(r) & 1n) == 1n && (r = K(-r)), {
		isValid: s || c,
		value: r
	};
}, __ = (e) => t_(f_(e)), v_ = (e) => {
	let t = vg(e), n = t.slice(0, 32);
	n[0] &= 248, n[31] &= 127, n[31] |= 64;
	let r = t.slice(32), i = __(n), a = l_.multiply(i);
	return {
		head: n,
		prefix: r,
		scalar: i,
		point: a,
		pointBytes: a.toBytes()
	};
}, y_ = (e) => i_(_g(e, hg, "secretKey")).then(v_), b_ = async ({ input: e, finish: t }) => t(await i_(e)), x_ = (e, t, n) => {
	let { pointBytes: r, scalar: i } = e, a = __(t), o = l_.multiply(a).toBytes();
	return {
		input: Cg(o, r, n),
		finish: (e) => {
			let t = t_(a + __(e) * i);
			return _g(Cg(o, d_(t)), 64);
		}
	};
}, S_ = async (e, t) => {
	let n = vg(e, "message"), r = await y_(t);
	return b_(x_(r, await i_(r.prefix, n), n));
}, C_ = (e, t) => Object.prototype.hasOwnProperty.call(e, t), w_ = (e, t) => {
	if (C_(e, t)) return e[t];
	if (t in e) {
		for (let n = Object.getPrototypeOf(e); n !== null; n = Object.getPrototypeOf(n)) if (C_(n, t)) {
			if (n === Object.prototype) return;
			throw TypeError(`"${t}" option must be an own property`);
		}
	}
}, T_ = (e) => {
	if (typeof e != "object" || !e || Array.isArray(e) || ArrayBuffer.isView(e) || Object.prototype.toString.call(e) !== "[object Object]") throw TypeError("expected valid options object");
	let t = w_(e, "zip215");
	return t === void 0 || Eg(t, "zip215");
}, E_ = (e, t, n, r) => {
	e = vg(e, "signature", 64), t = _g(t, void 0, "message"), n = vg(n, "publicKey", hg);
	let i = T_(r), a = e.subarray(0, hg), o = f_(e.subarray(hg, 64)), s, c, l;
	try {
		s = c_.fromBytes(n, i), c = c_.fromBytes(a, i), l = l_.multiply(o, !1);
	} catch {
		return {
			input: Uint8Array.of(),
			finish: () => !1
		};
	}
	return {
		input: Cg(a, n, t),
		finish: (e) => {
			if (!i && s.isSmallOrder()) return !1;
			let t = __(e);
			return c.add(s.multiply(t, !1)).subtract(l).clearCofactor().is0();
		}
	};
}, e1 = async (e, t, n, r = {}) => b_(E_(e, t, n, r)), t1 = {
	sha512Async: async (e) => {
		let t = globalThis?.crypto?.subtle;
		if (!t) throw Error("crypto.subtle must be defined, consider polyfill");
		return new Uint8Array(await t.digest("SHA-512", Cg(e)));
	},
	sha512: void 0
}, n1 = async (e) => {
	let t = _g(e === void 0 ? wg() : e, hg, "seed");
	return {
		secretKey: t,
		publicKey: await ((e) => y_(e).then((e) => e.pointBytes))(t)
	};
}, r1 = () => {
	let e = [], t = l_, n;
	for (let r = 0; r < 33; r++) {
		n = t, e.push(n);
		for (let r = 1; r < 128; r++) n = n.add(t), e.push(n);
		t = n.double();
	}
	return e;
}, i1, a1 = (e, t) => {
	let n = t.negate();
	return e ? n : t;
}, o1 = (e) => {
	let t = i1 ??= r1(), n = u_, r = l_;
	for (let i = 0; i < 33; i++) {
		let a = Number(e & 255n);
		e >>= 8n, a > 128 && (a -= 256, e += 1n);
		let o = i * 128, s = o + Math.abs(a) - 1, c = i % 2 != 0, l = a < 0;
		a === 0 ? r = r.add(a1(c, t[o])) : n = n.add(a1(l, t[s]));
	}
	if (e !== 0n) throw Error("invalid wnaf");
	return {
		p: n,
		f: r
	};
}, 
// src/lib/ed25519fallback.ts
s1 = /* @__PURE__ */ e({ ed25519: () => c1 }), c1 = {
	async keygen() {
		let { publicKey: e, secretKey: t } = await n1();
		return {
			publicKey: e,
			signKey: t
		};
	},
	sign: (e, t) => S_(t, e),
	verify: (e, t, n) => e1(n, t, e, { zip215: !1 })
}, 
// src/lib/ed25519.ts
l1 = (e) => e, u1 = {
	async keygen() {
		let { publicKey: e, privateKey: t } = await crypto.subtle.generateKey("Ed25519", !0, ["sign", "verify"]);
		return {
			publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", e)),
			signKey: new Uint8Array(await crypto.subtle.exportKey("pkcs8", t))
		};
	},
	async sign(e, t) {
		let n = await crypto.subtle.importKey("pkcs8", l1(e), "Ed25519", !1, ["sign"]);
		return new Uint8Array(await crypto.subtle.sign("Ed25519", n, l1(t)));
	},
	async verify(e, t, n) {
		let r = await crypto.subtle.importKey("raw", l1(e), "Ed25519", !1, ["verify"]);
		return crypto.subtle.verify("Ed25519", r, l1(n), l1(t));
	}
}, d1 = Uint8Array.of(48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32, ...Array(32).keys()), f1;
async function p1() {
	let { publicKey: e, signKey: t } = await u1.keygen();
	return await u1.sign(d1, e), u1.verify(e, e, await u1.sign(t, e));
}
async function m1() {
	return await (f1 ??= p1().catch(() => !1)) ? u1 : (await s1).ed25519;
}
var h1 = async (...e) => (await m1()).verify(...e), 
// node_modules/@hpke/core/esm/src/aeads/aesGcm.js
g1 = class extends im {
	constructor(e) {
		super(), Object.defineProperty(this, "_rawKey", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_key", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this._rawKey = G(e);
	}
	async seal(e, t, n) {
		await this._setupKey();
		let r = {
			name: "AES-GCM",
			iv: G(e),
			additionalData: G(n)
		};
		return await this._api.encrypt(r, this._key, G(t));
	}
	async open(e, t, n) {
		await this._setupKey();
		let r = {
			name: "AES-GCM",
			iv: G(e),
			additionalData: G(n)
		};
		return await this._api.decrypt(r, this._key, G(t));
	}
	async _setupKey() {
		if (this._key !== void 0) return;
		await this._setup();
		let e = await this._importKey(this._rawKey);
		new Uint8Array(this._rawKey).fill(0), this._key = e;
	}
	async _importKey(e) {
		return await this._api.importKey("raw", e, { name: "AES-GCM" }, !0, mh);
	}
}, _1 = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: sm.Aes128Gcm
		}), Object.defineProperty(this, "keySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 16
		}), Object.defineProperty(this, "nonceSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 12
		}), Object.defineProperty(this, "tagSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 16
		});
	}
	createEncryptionContext(e) {
		return new g1(e);
	}
}, v1 = class extends _1 {
	constructor() {
		super(...arguments), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: sm.Aes256Gcm
		}), Object.defineProperty(this, "keySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		}), Object.defineProperty(this, "nonceSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 12
		}), Object.defineProperty(this, "tagSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 16
		});
	}
}, 
// node_modules/@hpke/core/esm/src/aeads/exportOnly.js
y1 = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: sm.ExportOnly
		}), Object.defineProperty(this, "keySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		}), Object.defineProperty(this, "nonceSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		}), Object.defineProperty(this, "tagSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 0
		});
	}
	createEncryptionContext(e) {
		throw new tm("Export only");
	}
};
// node_modules/@hpke/core/esm/src/utils/emitNotSupported.js
function b1() {
	return new Promise((e, t) => {
		t(new tm("Not supported"));
	});
}
// node_modules/@hpke/core/esm/src/exporterContext.js
var x1 = new Uint8Array([
	115,
	101,
	99
]), S1 = class {
	constructor(e, t, n) {
		Object.defineProperty(this, "_api", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "exporterSecret", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_kdf", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this._api = e, this._kdf = t, this.exporterSecret = n;
	}
	async seal(e, t) {
		return await b1();
	}
	async open(e, t) {
		return await b1();
	}
	async export(e, t) {
		let n = G(e);
		if (n.byteLength > 8192) throw new vp("Too long exporter context");
		try {
			return await this._kdf.labeledExpand(this.exporterSecret, x1, new Uint8Array(n), t);
		} catch (e) {
			throw new Cp(e);
		}
	}
}, C1 = class extends S1 {}, w1 = class extends S1 {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this.enc = r;
	}
}, 
// node_modules/@hpke/core/esm/src/encryptionContext.js
T1 = class extends S1 {
	constructor(e, t, n) {
		if (super(e, t, n.exporterSecret), Object.defineProperty(this, "_aead", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nK", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nN", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nT", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_ctx", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), n.key === void 0 || n.baseNonce === void 0 || n.seq === void 0) throw Error("Required parameters are missing");
		this._aead = n.aead, this._nK = this._aead.keySize, this._nN = this._aead.nonceSize, this._nT = this._aead.tagSize;
		let r = this._aead.createEncryptionContext(n.key);
		this._ctx = {
			key: r,
			baseNonce: n.baseNonce,
			seq: n.seq
		};
	}
	computeNonce(e) {
		let t = mm(e.seq, e.baseNonce.byteLength);
		return function(e, t) {
			if (e.byteLength !== t.byteLength) throw Error("xor: different length inputs");
			let n = new Uint8Array(e.byteLength);
			for (let r = 0; r < e.byteLength; r++) n[r] = e[r] ^ t[r];
			return n;
		}(e.baseNonce, t).buffer;
	}
	incrementSeq(e) {
		if (e.seq > 2 ** 53 - 1) throw new Ep("Message limit reached");
		e.seq += 1;
	}
}, 
// node_modules/@hpke/core/esm/src/mutex.js
E1 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, e0 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, t0, n0 = class {
	constructor() {
		t0.set(this, Promise.resolve());
	}
	async lock() {
		let e, t = new Promise((t) => {
			e = t;
		}), n = E1(this, t0, "f");
		return e0(this, t0, t, "f"), await n, e;
	}
};
t0 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/recipientContext.js
var r0 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, i0 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, a0, o0 = class extends T1 {
	constructor() {
		super(...arguments), a0.set(this, void 0);
	}
	async open(e, t = W.buffer) {
		i0(this, a0, r0(this, a0, "f") ?? new n0(), "f");
		let n = await r0(this, a0, "f").lock(), r;
		try {
			r = await this._ctx.key.open(this.computeNonce(this._ctx), G(e), G(t));
		} catch (e) {
			throw new Tp(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
a0 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/senderContext.js
var s0 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, c0 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, l0, u0 = class extends T1 {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), l0.set(this, void 0), this.enc = r;
	}
	async seal(e, t = W.buffer) {
		c0(this, l0, s0(this, l0, "f") ?? new n0(), "f");
		let n = await s0(this, l0, "f").lock(), r;
		try {
			r = await this._ctx.key.seal(this.computeNonce(this._ctx), G(e), G(t));
		} catch (e) {
			throw new wp(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
l0 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/cipherSuiteNative.js
var d0 = new Uint8Array([
	98,
	97,
	115,
	101,
	95,
	110,
	111,
	110,
	99,
	101
]), f0 = new Uint8Array([
	101,
	120,
	112
]), p0 = new Uint8Array([
	105,
	110,
	102,
	111,
	95,
	104,
	97,
	115,
	104
]), m0 = new Uint8Array([
	107,
	101,
	121
]), h0 = new Uint8Array([
	112,
	115,
	107,
	95,
	105,
	100,
	95,
	104,
	97,
	115,
	104
]), g0 = new Uint8Array([
	115,
	101,
	99,
	114,
	101,
	116
]), _0 = new Uint8Array([
	72,
	80,
	75,
	69,
	0,
	0,
	0,
	0,
	0,
	0
]), v0 = class extends im {
	constructor(e) {
		if (super(), Object.defineProperty(this, "_kem", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_kdf", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_aead", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_suiteId", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), typeof e.kem == "number") throw new vp("KemId cannot be used");
		if (this._kem = e.kem, typeof e.kdf == "number") throw new vp("KdfId cannot be used");
		if (this._kdf = e.kdf, typeof e.aead == "number") throw new vp("AeadId cannot be used");
		this._aead = e.aead, this._suiteId = new Uint8Array(_0), this._suiteId.set(mm(this._kem.id, 2), 4), this._suiteId.set(mm(this._kdf.id, 2), 6), this._suiteId.set(mm(this._aead.id, 2), 8), this._kdf.init(this._suiteId);
	}
	get kem() {
		return this._kem;
	}
	get kdf() {
		return this._kdf;
	}
	get aead() {
		return this._aead;
	}
	async createSenderContext(e) {
		this._validateInputLength(e), await this._setup();
		let t = await this._kem.encap(e), n;
		return n = e.psk === void 0 ? e.senderKey === void 0 ? am.Base : am.Auth : e.senderKey === void 0 ? am.Psk : am.AuthPsk, await this._keyScheduleS(n, t.sharedSecret, t.enc, e);
	}
	async createRecipientContext(e) {
		this._validateInputLength(e), await this._setup();
		let t = await this._kem.decap(e), n;
		return n = e.psk === void 0 ? e.senderPublicKey === void 0 ? am.Base : am.Auth : e.senderPublicKey === void 0 ? am.Psk : am.AuthPsk, await this._keyScheduleR(n, t, e);
	}
	async seal(e, t, n = W.buffer) {
		let r = await this.createSenderContext(e);
		return {
			ct: await r.seal(t, n),
			enc: r.enc
		};
	}
	async open(e, t, n = W.buffer) {
		return await (await this.createRecipientContext(e)).open(t, n);
	}
	async _keySchedule(e, t, n) {
		let r = n.psk === void 0 ? W : xm(n.psk.id), i = await this._kdf.labeledExtract(W, h0, r), a = n.info === void 0 ? W : xm(n.info), o = await this._kdf.labeledExtract(W, p0, a), s = new Uint8Array(1 + i.byteLength + o.byteLength);
		s.set(new Uint8Array([e]), 0), s.set(new Uint8Array(i), 1), s.set(new Uint8Array(o), 1 + i.byteLength);
		let c = n.psk === void 0 ? W : xm(n.psk.key), l = this._kdf.buildLabeledIkm(g0, c), u = this._kdf.buildLabeledInfo(f0, s, this._kdf.hashSize), d = await this._kdf.extractAndExpand(t, l, u, this._kdf.hashSize);
		if (this._aead.id === sm.ExportOnly) return {
			aead: this._aead,
			exporterSecret: d
		};
		let f = this._kdf.buildLabeledInfo(m0, s, this._aead.keySize), p = await this._kdf.extractAndExpand(t, l, f, this._aead.keySize), m = this._kdf.buildLabeledInfo(d0, s, this._aead.nonceSize), h = await this._kdf.extractAndExpand(t, l, m, this._aead.nonceSize);
		return {
			aead: this._aead,
			exporterSecret: d,
			key: p,
			baseNonce: new Uint8Array(h),
			seq: 0
		};
	}
	async _keyScheduleS(e, t, n, r) {
		let i = await this._keySchedule(e, t, r);
		return i.key === void 0 ? new w1(this._api, this._kdf, i.exporterSecret, n) : new u0(this._api, this._kdf, i, n);
	}
	async _keyScheduleR(e, t, n) {
		let r = await this._keySchedule(e, t, n);
		return r.key === void 0 ? new C1(this._api, this._kdf, r.exporterSecret) : new o0(this._api, this._kdf, r);
	}
	_validateInputLength(e) {
		if (e.info !== void 0 && e.info.byteLength > 268435456) throw new vp("Too long info");
		if (e.psk !== void 0) {
			if (e.psk.key.byteLength < 32) throw new vp("PSK must have at least 32 bytes");
			if (e.psk.key.byteLength > 8192) throw new vp("Too long psk.key");
			if (e.psk.id.byteLength > 8192) throw new vp("Too long psk.id");
		}
	}
}, 
// node_modules/@hpke/core/esm/src/kems/dhkemNative.js
y0 = class extends Em {
	constructor() {
		let e = new Cm(), t = new dh(om.DhkemP256HkdfSha256, e);
		super(om.DhkemP256HkdfSha256, t, e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: om.DhkemP256HkdfSha256
		}), Object.defineProperty(this, "secretSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		}), Object.defineProperty(this, "encSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 65
		}), Object.defineProperty(this, "publicKeySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 65
		}), Object.defineProperty(this, "privateKeySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		});
	}
}, 
// node_modules/@hpke/core/esm/src/native.js
b0 = class extends v0 {}, x0 = class extends y0 {}, S0 = class extends Cm {}, 
// node_modules/@hpke/core/esm/src/kems/dhkemPrimitives/x25519.js
C0 = "X25519", w0 = new Uint8Array([
	48,
	46,
	2,
	1,
	0,
	48,
	5,
	6,
	3,
	43,
	101,
	110,
	4,
	34,
	4,
	32
]), T0 = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Uint8Array(32);
	return e[0] = 9, e;
})(), E0 = class extends im {
	constructor(e) {
		super(), Object.defineProperty(this, "_hkdf", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_alg", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nPk", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nSk", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_nDh", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Object.defineProperty(this, "_pkcs8AlgId", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this._alg = { name: C0 }, this._hkdf = e, this._nPk = 32, this._nSk = 32, this._nDh = 32, this._pkcs8AlgId = w0;
	}
	async serializePublicKey(e) {
		await this._setup();
		try {
			return await this._api.exportKey("raw", e);
		} catch (e) {
			throw new yp(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !0);
		} catch (e) {
			throw new bp(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return gm(t.d).buffer;
		} catch (e) {
			throw new yp(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !1);
		} catch (e) {
			throw new bp(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new bp(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(C0, !0, eh);
		} catch (e) {
			throw new tm(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = G(e), n = await this._hkdf.labeledExtract(W, th, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, nh, W, this._nSk), i = new Uint8Array(r), a = await this._deserializePkcs8Key(i);
			return i.fill(0), {
				privateKey: a,
				publicKey: await this.derivePublicKey(a)
			};
		} catch (e) {
			throw new em(e);
		}
	}
	async derivePublicKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			return delete t.d, delete t.key_ops, await this._api.importKey("jwk", t, this._alg, !0, []);
		} catch {
			try {
				let t = await this._api.importKey("raw", T0.buffer, this._alg, !0, []), n = await this._api.deriveBits({
					name: C0,
					public: t
				}, e, this._nPk * 8);
				return await this._api.importKey("raw", n, this._alg, !0, []);
			} catch (e) {
				throw new bp(e);
			}
		}
	}
	async dh(e, t) {
		await this._setup();
		try {
			return await this._api.deriveBits({
				name: C0,
				public: t
			}, e, this._nDh * 8);
		} catch (e) {
			throw new yp(e);
		}
	}
	async _importRawKey(e, t) {
		if (t && e.byteLength !== this._nPk) throw Error("Invalid public key for the ciphersuite");
		if (!t && e.byteLength !== this._nSk) throw Error("Invalid private key for the ciphersuite");
		return t ? await this._api.importKey("raw", e, this._alg, !0, []) : await this._deserializePkcs8Key(new Uint8Array(e));
	}
	async _importJWK(e, t) {
		if (e.kty === void 0 || e.kty !== "OKP") throw Error(`Invalid kty: ${e.crv}`);
		if (e.crv === void 0 || e.crv !== C0) throw Error(`Invalid crv: ${e.crv}`);
		if (t) {
			if (e.d !== void 0) throw Error("Invalid key: `d` should not be set");
			return await this._api.importKey("jwk", e, this._alg, !0, []);
		}
		if (e.d === void 0) throw Error("Invalid key: `d` not found");
		return await this._api.importKey("jwk", e, this._alg, !0, eh);
	}
	async _deserializePkcs8Key(e) {
		let t = new Uint8Array(this._pkcs8AlgId.length + e.length);
		return t.set(this._pkcs8AlgId, 0), t.set(e, this._pkcs8AlgId.length), await this._api.importKey("pkcs8", t, this._alg, !0, eh);
	}
}, 
// node_modules/@hpke/core/esm/src/kems/dhkemX25519.js
ev = class extends Em {
	constructor() {
		let e = new Cm();
		super(om.DhkemX25519HkdfSha256, new E0(e), e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: om.DhkemX25519HkdfSha256
		}), Object.defineProperty(this, "secretSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		}), Object.defineProperty(this, "encSize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		}), Object.defineProperty(this, "publicKeySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		}), Object.defineProperty(this, "privateKeySize", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: 32
		});
	}
};
function tv(e, t) {
	return crypto.subtle.importKey("raw", it(e), {
		name: "HMAC",
		hash: { name: t }
	}, !1, ["sign", "verify"]);
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/rng.js
var nv = { randomBytes(e) {
	return crypto.getRandomValues(new Uint8Array(e));
} };
// node_modules/ts-mls/dist/src/crypto/implementation/hpke.js
async function rv(e, t, n) {
	return {
		async open(e, t, r, i, a) {
			try {
				let o = await n.open({
					recipientKey: e,
					enc: rt(t),
					info: rt(i)
				}, rt(r), a ? rt(a) : /* @__PURE__ */ new ArrayBuffer());
				return new Uint8Array(o);
			} catch (e) {
				throw new tt(`${e}`);
			}
		},
		async seal(e, t, r, i) {
			let a = await n.seal({
				recipientPublicKey: e,
				info: rt(r)
			}, rt(t), i ? rt(i) : /* @__PURE__ */ new ArrayBuffer());
			return {
				ct: new Uint8Array(a.ct),
				enc: new Uint8Array(a.enc)
			};
		},
		async exportSecret(e, t, r, i) {
			let a = await n.createSenderContext({
				recipientPublicKey: e,
				info: rt(i)
			});
			return {
				enc: new Uint8Array(a.enc),
				secret: new Uint8Array(await a.export(rt(t), r))
			};
		},
		async importSecret(e, t, r, i, a) {
			try {
				let o = await n.createRecipientContext({
					recipientKey: e,
					info: rt(a),
					enc: rt(r)
				});
				return new Uint8Array(await o.export(rt(t), i));
			} catch (e) {
				throw new tt(`${e}`);
			}
		},
		async importPrivateKey(t) {
			try {
				let r = e.kem === "DHKEM-P521-HKDF-SHA512" ? iv(t) : t;
				return await n.kem.deserializePrivateKey(rt(r));
			} catch (e) {
				throw new tt(`${e}`);
			}
		},
		async importPublicKey(e) {
			try {
				return await n.kem.deserializePublicKey(rt(e));
			} catch (e) {
				throw new tt(`${e}`);
			}
		},
		async exportPublicKey(e) {
			return new Uint8Array(await n.kem.serializePublicKey(e));
		},
		async exportPrivateKey(e) {
			return new Uint8Array(await n.kem.serializePrivateKey(e));
		},
		async encryptAead(e, n, r, i) {
			return t.encrypt(e, n, r || /* @__PURE__ */ new Uint8Array(), i);
		},
		async decryptAead(e, n, r, i) {
			try {
				return await t.decrypt(e, n, r || /* @__PURE__ */ new Uint8Array(), i);
			} catch (e) {
				throw new tt(`${e}`);
			}
		},
		async deriveKeyPair(e) {
			let t = await n.kem.deriveKeyPair(rt(e));
			return {
				privateKey: t.privateKey,
				publicKey: t.publicKey
			};
		},
		async generateKeyPair() {
			let e = await n.kem.generateKeyPair();
			return {
				privateKey: e.privateKey,
				publicKey: e.publicKey
			};
		},
		keyLength: n.aead.keySize,
		nonceLength: n.aead.nonceSize
	};
}
function iv(e) {
	let t = 66 - e.byteLength;
	return function(e, t) {
		let n = new Uint8Array(e.length + t.length);
		return n.set(e, 0), n.set(t, e.length), n;
	}(new Uint8Array(t), e);
}
// src/lib/e2ee/pacing.ts
var av = 10, ov = 8, sv = null;
async function cv() {
	sv && performance.now() >= sv.endsAt && await sv.ended, sv ??= {
		endsAt: performance.now() + av,
		ended: new Promise((e) => {
			let { port1: t, port2: n } = new MessageChannel(), r = () => {
				clearTimeout(i), t.onmessage = null, t.close(), sv = null, e();
			}, i = setTimeout(r, av);
			t.onmessage = r, n.postMessage(null);
		})
	};
}
function lv(e) {
	let t = Array.from({ length: ov }, () => Promise.resolve());
	return (...n) => {
		let r = t.shift().then(cv).then(() => e(...n));
		return t.push(r.catch(() => void 0)), r;
	};
}
// src/lib/e2ee/suite.ts
var uv = "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519", dv = (e) => e, fv = (e) => async (t, n, r, i) => {
	let a = await crypto.subtle.importKey("raw", dv(t), "AES-GCM", !1, [e]), o = {
		name: "AES-GCM",
		iv: dv(n),
		additionalData: dv(r)
	};
	return new Uint8Array(await crypto.subtle[e](o, a, dv(i)));
}, pv = {
	encrypt: fv("encrypt"),
	decrypt: fv("decrypt")
}, mv = y(v("HPKE-v1KEM"), b(32, 2)), hv = class extends S0 {
	hashes = /* @__PURE__ */ new WeakMap();
	labeledExtract(...e) {
		let [, t, n] = e, r = this.hashes.get(t) ?? /* @__PURE__ */ new WeakMap(), i = r.get(n.buffer) ?? super.labeledExtract(...e);
		return this.hashes.set(t, r.set(n.buffer, i)), i;
	}
}, gv = {
	createKem: () => new ev(),
	async derivePublicKey(e) {
		let t = new ev(), n = await t.deserializePublicKey(Uint8Array.from({ length: 32 }, (e, t) => t === 0 ? 9 : 0));
		return new Uint8Array(await crypto.subtle.deriveBits({
			name: "X25519",
			public: n
		}, await t.deserializePrivateKey(e), 256));
	}
}, _v;
async function vv() {
	let e = gv.createKem(), { privateKey: t, publicKey: n } = await e.generateKeyPair(), r = await gv.derivePublicKey(new Uint8Array(await e.serializePrivateKey(t)));
	return await e.deriveKeyPair(r), await e.deserializePrivateKey(r.map((e, t) => t)), r.join() === new Uint8Array(await e.serializePublicKey(n)).join();
}
async function yv() {
	return await (_v ??= vv().catch(() => !1)) ? gv : ig;
}
async function bv() {
	let [e, t] = await Promise.all([yv(), m1()]), n = function(e) {
		let t = /* @__PURE__ */ new WeakMap();
		return {
			...e,
			async deriveKeyPair(n) {
				let r = await e.deriveKeyPair(n), i = y(mv, v("dkp_prk"), n);
				return t.set(r.privateKey, await crypto.subtle.importKey("raw", i, "HKDF", !1, ["deriveBits"]).finally(() => i.fill(0))), r;
			},
			async exportPrivateKey(n) {
				let r = t.get(n);
				if (!r) return e.exportPrivateKey(n);
				let i = y(b(32, 2), mv, v("sk"));
				return new Uint8Array(await crypto.subtle.deriveBits({
					name: "HKDF",
					hash: "SHA-256",
					salt: /* @__PURE__ */ new Uint8Array(32),
					info: i
				}, r, 256));
			}
		};
	}(await rv({
		kem: "DHKEM-X25519-HKDF-SHA256",
		kdf: "HKDF-SHA256",
		aead: "AES128GCM"
	}, pv, new b0({
		kem: e.createKem(),
		kdf: new hv(),
		aead: new _1()
	}))), r = (
	// node_modules/ts-mls/dist/src/crypto/implementation/default/makeHashImpl.js
	function(e, t) {
		return {
			async digest(n) {
				let r = await e.digest(t, it(n));
				return new Uint8Array(r);
			},
			async mac(n, r) {
				let i = await e.sign("HMAC", await tv(n, t), it(r));
				return new Uint8Array(i);
			},
			async verifyMac(n, r, i) {
				return e.verify("HMAC", await tv(n, t), it(r), it(i));
			}
		};
	})(crypto.subtle, "SHA-256");
	return {
		name: uv,
		kdf: (
		// node_modules/ts-mls/dist/src/crypto/implementation/default/makeKdfImpl.js
		function(e) {
			return {
				async extract(t, n) {
					let r = await e.extract(rt(t), rt(n));
					return new Uint8Array(r);
				},
				async expand(t, n, r) {
					let i = await e.expand(rt(t), rt(n), r);
					return new Uint8Array(i);
				},
				size: e.hashSize
			};
		})(new S0()),
		hash: {
			...r,
			digest: lv(r.digest)
		},
		hpke: {
			...n,
			seal: lv(n.seal)
		},
		signature: {
			...t,
			verify: lv(t.verify)
		},
		rng: nv
	};
}
async function xv(e) {
	return (await yv()).derivePublicKey(e);
}
// src/lib/e2ee/tsmls.ts
var Sv = (e) => new Uint8Array(up(e));
function Cv(e, t) {
	let [n, r] = dp(e, 0) ?? [];
	if (n?.wireformat !== t || r !== e.length) throw Error(`mls: malformed ${t}`);
	return n;
}
function wv({ credential: e, capabilities: t, signaturePublicKey: n }) {
	if (e.credentialType !== "basic" || !t.credentials.includes("basic")) throw Error("mls: the credential is not basic");
	return {
		credential: e.identity,
		signatureKey: n
	};
}
function Tv(e) {
	e instanceof Uint8Array ? e.fill(0) : typeof e == "object" && e && Object.values(e).forEach(Tv);
}
var Ev = (e) => (e?.nodeType === "leaf" ? e.leaf : e?.parent)?.hpkePublicKey;
async function ey(e, t, n, r = null) {
	let i = Object.entries(e.privatePath.privateKeys), a = Object.fromEntries(i.filter(([t]) => e.ratchetTree[Number(t)]).map(([e, t]) => [e, t.slice()])), o = i.filter(([, e]) => !n.includes(e));
	try {
		for (let [t, n] of o) {
			let r = Ev(e.ratchetTree[Number(t)]);
			if (r && !S(await xv(n), r)) throw Error("mls: a path secret does not match the public key of its node");
		}
		return new ty({
			...e,
			privatePath: {
				...e.privatePath,
				privateKeys: a
			},
			historicalReceiverData: /* @__PURE__ */ new Map()
		}, t, r);
	} catch (t) {
		throw Tv([
			e.keySchedule,
			e.secretTree,
			a
		]), t;
	} finally {
		Tv(o);
	}
}
var ty = class {
	groupId;
	epoch;
	ownLeaf;
	committer;
	leaves;
	authenticator;
	state;
	suite;
	constructor(e, t, n) {
		this.state = e, this.suite = t, this.committer = n, this.groupId = e.groupContext.groupId, this.epoch = Number(e.groupContext.epoch), this.ownLeaf = e.privatePath.leafIndex, this.leaves = e.ratchetTree.flatMap((e, t) => e?.nodeType === "leaf" ? [{
			index: t / 2,
			...wv(e.leaf)
		}] : []);
		let r = e.ratchetTree.map(Ev).filter((e) => e !== void 0).map(C);
		if (new Set(r).size < r.length) throw Error("mls: two nodes have one encryption key");
		this.authenticator = e.keySchedule.epochAuthenticator.slice();
	}
	async exportSecret(e, t, n) {
		return await cu(this.state.keySchedule.exporterSecret, e, t, n, this.suite);
	}
	sign(e) {
		return this.suite.signature.sign(this.state.signaturePrivateKey, e);
	}
	async commit(e, t) {
		let n = [...e.map((e) => ({
			proposalType: "remove",
			remove: { removed: e }
		})), ...t.map((e) => ({
			proposalType: "add",
			add: { keyPackage: Cv(e, "mls_key_package").keyPackage }
		}))], { commit: r, welcome: i, newState: a } = await bf({
			state: this.state,
			cipherSuite: this.suite
		}, {
			extraProposals: n,
			wireAsPublicMessage: !0,
			ratchetTreeExtension: !0
		});
		return {
			commit: Sv(r),
			welcome: i ? Sv({
				version: "mls10",
				wireformat: "mls_welcome",
				welcome: i
			}) : null,
			next: await ey(a, this.suite, this.privateKeys)
		};
	}
	async process(e) {
		let { publicMessage: t } = Cv(e, "mls_public_message"), { content: n } = t;
		if (n.contentType !== "commit" || n.sender.senderType !== "member") throw Error("mls: not a commit of a member");
		if (Number(n.epoch) !== this.epoch || !S(n.groupId, this.groupId)) throw Error("mls: the commit is for another epoch");
		if (!n.commit.proposals.every((e) => e.proposalOrRefType === "proposal" && ["add", "remove"].includes(String(e.proposal.proposalType)))) throw Error("mls: the commit has a proposal other than Add and Remove");
		let { newState: r } = await pp(this.state, t, fd, this.suite);
		if (r.groupActiveState.kind !== "active") throw Error("mls: the commit removes this member");
		let { leafIndex: i } = n.sender, a = await ey(r, this.suite, this.privateKeys, i), [o, s] = [this, a].map((e) => e.leaves.find((e) => e.index === i));
		if (!o || !s || !S(o.credential, s.credential) || !S(o.signatureKey, s.signatureKey)) throw a.erase(), Error("mls: the committer changes its identity");
		return a;
	}
	erase() {
		Tv([
			this.state.keySchedule,
			this.state.secretTree,
			this.privateKeys
		]);
	}
	get privateKeys() {
		return Object.values(this.state.privatePath.privateKeys);
	}
};
async function ny(e, t) {
	if (e.cipherSuite !== "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519" || !await si(e, t.signature)) throw Error("mls: invalid KeyPackage");
	let n = /* @__PURE__ */ new Uint8Array();
	for (let r of [e.initKey, e.leafNode.hpkePublicKey]) await t.hpke.seal(await t.hpke.importPublicKey(r), n, n);
	return wv(e.leafNode);
}
async function ry(e, t, n) {
	let { publicPackage: r, privatePackage: i } = await li({
		credentialType: "basic",
		identity: await n(t.publicKey)
	}, {
		versions: ["mls10"],
		ciphersuites: [uv],
		extensions: [],
		proposals: [],
		credentials: ["basic"]
	}, cr, [], t, e), a = [i.initPrivateKey, i.hpkePrivateKey];
	return {
		keyPackage: Sv({
			version: "mls10",
			wireformat: "mls_key_package",
			keyPackage: r
		}),
		createGroup: async (t) => ey(await uf(t, r, i, [], e), e, a),
		join: async (t) => ey(await cf(Cv(t, "mls_welcome").welcome, r, i, fd, e), e, a),
		erase: () => Tv(a),
		renew: () => ry(e, t, n)
	};
}
async function iy() {
	let e = await bv();
	return {
		newApplicant: async (t) => ry(e, await e.signature.keygen(), t),
		inspect: async (t) => ny(Cv(t, "mls_key_package").keyPackage, e)
	};
}
// src/lib/e2ee/support.ts
var ay;
function oy() {
	return ay ??= sy().catch((e) => (A("e2ee unsupported", String(e)), ay = void 0, null));
}
async function sy() {
	let [e, t] = await Promise.all([(async () => {
		let e = await iy();
		return await e.inspect((await e.newApplicant(async () => v("self-test"))).keyPackage), e;
	})(), he()]);
	if (!t) throw Error("no encoded transforms");
	return {
		mls: e,
		createFrames: me
	};
}
// src/lib/account/name.ts
var cy = [
	[/Edg(A|iOS)?\//, "Edge"],
	[/OPR\//, "Opera"],
	[/Firefox\/|FxiOS\//, "Firefox"],
	[/Chrom(e|ium)\/|CriOS\//, "Chrome"],
	[/Safari\//, "Safari"]
], ly = [
	[/iPhone/, "iPhone"],
	[/iPad/, "iPad"],
	[/Android/, "Android"],
	[/CrOS/, "ChromeOS"],
	[/Windows/, "Windows"],
	[/Mac OS X/, "macOS"],
	[/Linux/, "Linux"]
], 
// src/lib/account/vaultrecords.ts
uy = [
	"session",
	"outbox",
	"cache",
	"callChats"
], dy = ["hosts", "questionKeys"], fy = ["flowKeys", "signIn"], 
// src/lib/account/encryptedvault.ts
py = (e) => e === "trust" || e === "lock" || e === "outbox", my = (e) => `encrypted ${e}`;
async function hy(e, t, n) {
	let r = [], i = JSON.stringify(t, (e, t) => t instanceof CryptoKey ? { $key: r.push(t) - 1 } : t instanceof Uint8Array || t instanceof ArrayBuffer ? { $bytes: w(new Uint8Array(t)) } : t), a = n ?? await crypto.subtle.generateKey({
		name: "AES-GCM",
		length: 256
	}, !1, ["encrypt", "decrypt"]), o = crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(12));
	return {
		key: n ? void 0 : a,
		iv: o,
		keys: r,
		data: await crypto.subtle.encrypt({
			name: "AES-GCM",
			iv: o,
			additionalData: v(e)
		}, a, v(i))
	};
}
async function gy(e, { iv: t, data: n, keys: r }, i) {
	if (!i) return;
	let a = new TextDecoder().decode(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: t,
		additionalData: v(e)
	}, i, n));
	return JSON.parse(a, (e, t) => typeof t?.$key == "number" ? r[t.$key] : typeof t?.$bytes == "string" ? T(t.$bytes) : t);
}
function _y(e, t) {
	let n = async (e) => uy.includes(e) ? t?.() : void 0;
	async function r(t) {
		let r = await n(t), i = await e.get(t);
		if (py(t) && !r) return i;
		i !== void 0 && await e.move(t, my(t), await hy(t, i, r)).catch(() => void 0);
		let a = await e.get(my(t));
		return a ? gy(t, a, a.key ?? r ?? await n(t)).catch(() => void 0) : i && e.get(t);
	}
	return {
		get: (e) => r(e),
		put: async (t, r) => {
			let i = await n(t);
			return py(t) && !i ? e.write(t, r, [my(t)]) : e.write(my(t), await hy(t, r, i), [t]);
		},
		delete: (t) => e.write(t, void 0, [t, my(t)])
	};
}
// src/lib/account/vault.ts
var vy = "account", yy = 1e4;
async function by(e = "sotto", t) {
	try {
		return wy(_y(Cy(await xy(e)), t));
	} catch {
		return Ty();
	}
}
function xy(e) {
	let t = indexedDB.open(e, 1);
	return t.onupgradeneeded = () => t.result.createObjectStore(vy), Sy(t);
}
function Sy(e) {
	return new Promise((t, n) => {
		setTimeout(n, yy, "timeout"), e.onsuccess = () => t(e.result), e.onerror = () => n(e.error);
	});
}
function Cy(e) {
	let t = Promise.resolve(e), n = 0, r = (r) => {
		if (Date.now() < n) return Promise.reject(new l("browser_storage", "timeout"));
		let i = t;
		return i.then(r).catch(() => (t === i && (t = i.then((e) => e.close(), () => void 0).then(() => xy(e.name))), t.then(r))).catch((e) => {
			throw e === "timeout" && (n = Date.now() + 3 * yy), new l("browser_storage", String(e));
		});
	}, i = (e) => r((t) => new Promise((n, r) => {
		let i = t.transaction(vy, "readwrite", { durability: "strict" });
		e(i.objectStore(vy)), setTimeout(r, yy, "timeout"), i.oncomplete = () => n(), i.onabort = () => r(i.error);
	}));
	return {
		get: (e) => r((t) => Sy(t.transaction(vy).objectStore(vy).get(e))),
		write: (e, t, n) => i((r) => {
			t !== void 0 && r.put(t, e);
			for (let e of n) r.delete(e);
		}),
		move: (e, t, n) => i((r) => {
			let [i, a] = [r.count(e), r.count(t)];
			a.onsuccess = () => {
				i.result > 0 && a.result === 0 && r.put(n, t), r.delete(e);
			};
		})
	};
}
function wy(e) {
	let t = Ty();
	return {
		get: async (n) => await t.get(n) ?? e.get(n),
		put: (n, r) => e.put(n, r).then(() => t.delete(n), () => t.put(n, r)),
		delete: async (n) => {
			await t.delete(n), await e.delete(n);
		}
	};
}
function Ty() {
	let e = {};
	return {
		get: async (t) => e[t],
		put: async (t, n) => {
			e[t] = n;
		},
		delete: async (t) => {
			delete e[t];
		}
	};
}
// src/lib/storage.ts
function Ey(e) {
	try {
		return e();
	} catch {}
}
Promise.resolve();
// src/lib/meeting/look.ts
var e2 = {
	layout: "auto",
	self: "auto",
	corner: 2
}, 
// src/lib/settings.ts
t2 = "sotto.";
function n2(e) {
	return Ey(() => localStorage.getItem(t2 + e)) ?? null;
}
function r2(e) {
	return Ey(() => sessionStorage.getItem(t2 + e)) ?? "";
}
function i2(e, t) {
	Ey(() => t === "" ? sessionStorage.removeItem(t2 + e) : sessionStorage.setItem(t2 + e, t));
}
var a2 = /* @__PURE__ */ new Map();
function o2(e) {
	return a2.get(e) ?? n2(e) ?? "";
}
function s2(e, t) {
	(function(e, t) {
		Ey(() => t === "" ? localStorage.removeItem(t2 + e) : localStorage.setItem(t2 + e, t));
	})(e, t), (n2(e) ?? "") === t ? a2.delete(e) : a2.set(e, t);
}
// src/lib/meeting/rotationfallback.ts
var c2 = /* @__PURE__ */ e({
	hasRotatedFrames: () => p2,
	rotateUpright: () => m2
}), l2 = globalThis, u2 = /* @__PURE__ */ new WeakSet(), d2 = (e) => new l2.MediaStreamTrackProcessor({
	track: e,
	maxBufferSize: 1
}).readable, f2 = (e) => !!e?.rotation;
async function p2(e) {
	if (!l2.MediaStreamTrackGenerator || e.readyState !== "live" || u2.has(e)) return !1;
	u2.add(e);
	let t = d2(e).getReader(), { value: n } = await t.read(), r = f2(n);
	return n?.close(), await t.cancel(), u2.delete(e), r;
}
function m2(e) {
	let t = new l2.MediaStreamTrackGenerator({ kind: "video" }), n = new OffscreenCanvas(1, 1), r = n.getContext("2d", { alpha: !1 });
	return d2(e.track).pipeThrough(new TransformStream({ transform: (e, t) => {
		if (!f2(e)) return t.enqueue(e);
		let { displayWidth: i, displayHeight: a, timestamp: o } = e;
		(n.width !== i || n.height !== a) && ([n.width, n.height] = [i, a]), r.drawImage(e, 0, 0), e.close(), t.enqueue(new VideoFrame(n, { timestamp: o }));
	} })).pipeTo(t.writable).catch(() => void 0), e.track.addEventListener("ended", () => t.dispatchEvent(new Event("ended"))), {
		track: t,
		stop() {
			t.stop(), e.stop?.();
		}
	};
}
// src/lib/meeting/interruption.ts
var h2 = 3e3, g2 = 1e3, 
// src/lib/meeting/platform.ts
_2 = (e) => e.test(globalThis.navigator?.userAgent ?? ""), v2 = () => _2(/Android/);
// src/lib/pageevents.ts
function y2(e) {
	for (let t of [
		"click",
		"touchend",
		"keydown"
	]) globalThis.addEventListener?.(t, e, { capture: !0 });
}
function b2(e, t) {
	globalThis.document?.addEventListener("visibilitychange", () => document.hidden || e(), { signal: t });
}
// src/lib/meeting/playback.ts
var x2 = 1e3, S2 = /* @__PURE__ */ new Map(), C2;
function w2(e, t) {
	S2.set(e, t), C2 ??= setInterval(() => document.hidden || E2(), x2), e4(e);
}
function T2(e) {
	S2.delete(e), S2.size > 0 || (clearInterval(C2), C2 = void 0);
}
function E2() {
	for (let e of S2.keys()) ("paused" in e ? e.paused && !e.controls && e !== document.pictureInPictureElement : e.state !== "running") && e4(e);
}
function e4(e) {
	("paused" in e ? e.play() : e.resume()).catch((t) => t.name === "NotAllowedError" && S2.get(e)?.());
}
y2(E2), b2(E2);
// src/lib/meeting/media.ts
var t4 = class extends Error {
	problem;
	constructor(e, t) {
		super(String(t)), this.name = "MediaFailure", this.problem = e;
	}
}, n4 = /* @__PURE__ */ new WeakSet(), r4 = class {
	unwatch = /* @__PURE__ */ new Map();
	opened = /* @__PURE__ */ new Map();
	opening = /* @__PURE__ */ new Map();
	ended;
	effects;
	closings = 0;
	hold;
	rotateUpright;
	nextScreen = null;
	onInterruption;
	onStall;
	constructor(e, t) {
		this.ended = e, this.effects = t;
	}
	track(e) {
		return this.opened.get(e)?.track ?? null;
	}
	device(e) {
		return this.opened.get(e)?.device.getSettings().deviceId ?? "";
	}
	isInterrupted(e) {
		return this.unwatch.has(e) && this.opened.get(e)?.device.muted === !0;
	}
	usesRearCamera() {
		return this.opened.get("camera")?.device.getSettings().facingMode === "environment";
	}
	async findOtherCamera() {
		let e = (await u4()).filter((e) => e.kind === "videoinput"), t = e.findIndex((e) => e.deviceId === this.device("camera")), n = this.usesRearCamera() ? "user" : "environment", r = e.find((e) => e.getCapabilities?.().facingMode?.includes(n)) ?? e[(t + 1) % e.length];
		return r && r !== e[t] ? r.deviceId : "";
	}
	async open(e, t = !1) {
		let n = this.begin(e);
		if (this.hold && await this.hold, n.aborted) return "";
		let { device: r, problem: i } = await this.acquireDevice(e, t, n);
		e === "camera" && await d4(r);
		let a = await this.applyEffects(e, r, n);
		return e === "camera" && this.rotateUpright && a.track.readyState === "live" && (a = {
			device: r,
			...this.rotateUpright(a)
		}), e === "camera" && (a.track.contentHint ||= "motion"), this.keep(e, a, n), !n.aborted && n4.has(r) && this.unwatch.set(e, function(e, t, n) {
			let [r, i] = [-1e400, 1e400], a, o = () => {
				clearTimeout(a), document.hidden ? i = Date.now() : r > i - h2 && matchMedia("(pointer: coarse)").matches && (a = setTimeout(() => e.muted && n(), g2));
			};
			return e.onmute = e.onunmute = () => {
				r = e.muted ? Date.now() : -1e400, t();
			}, globalThis.document?.addEventListener("visibilitychange", o), () => {
				clearTimeout(a), e.onmute = e.onunmute = null, globalThis.document?.removeEventListener("visibilitychange", o);
			};
		}(r, () => this.onInterruption?.(e), () => this.onStall?.(e))), n.aborted ? "" : i;
	}
	async checkRotation() {
		let e = this.track("camera");
		if (!e || this.rotateUpright) return;
		let { hasRotatedFrames: t, rotateUpright: n } = await c2;
		await t(e) && (this.rotateUpright = n, this.onStall?.("camera"));
	}
	holdUntil(e) {
		this.hold = e;
	}
	async openScreen() {
		let e = this.begin("screen"), t = this.nextScreen ? new MediaStream([this.nextScreen]) : await this.acquireScreen(), [n] = t.getVideoTracks(), [r] = t.getAudioTracks();
		if (!n) throw new t4("missing", "screen");
		n.contentHint ||= "detail", this.keep("screen", {
			track: n,
			device: n
		}, e), r && this.keep("screen-audio", {
			track: r,
			device: r
		}, e);
	}
	close(e) {
		let t = this.opened.get(e);
		this.opened.delete(e), this.unwatch.get(e)?.(), this.unwatch.delete(e), t && i4(t);
	}
	giveUp(e) {
		this.opening.get(e)?.abort();
	}
	closeAll() {
		this.closings++;
		for (let e of this.opening.keys()) this.giveUp(e);
		for (let e of [...this.opened.keys()]) this.close(e);
	}
	acquireScreen() {
		return o4(() => navigator.mediaDevices.getDisplayMedia({
			video: { frameRate: {
				ideal: 15,
				max: 30
			} },
			audio: { restrictOwnAudio: !0 }
		}));
	}
	async applyEffects(e, t, n) {
		let { effects: r } = this;
		return e === "camera" && r && o2("blur") === "on" ? this.awaitEffect(t, n, () => r.hideBackground(t, n)) : {
			track: t,
			device: t,
			...e === "microphone" && await r?.processMicrophone(t, n)
		};
	}
	async acquireDevice(e, t, n) {
		let r = this.device(e), i;
		(e === "microphone" && (v2() || _2(/iPhone|iPad/) || _2(/Macintosh/) && navigator.maxTouchPoints > 1) || t && r === o2(e) || this.isInterrupted(e)) && this.close(e);
		for (let t of /* @__PURE__ */ new Set([
			o2(e),
			r || o2(e),
			""
		])) try {
			return {
				device: await this.requestOrSwapDevice(e, t, n),
				problem: i?.problem ?? ""
			};
		} catch (e) {
			if (!(e instanceof t4) || n.aborted || e.problem !== "missing" && e.problem !== "busy" && (!r || t === r)) throw e;
			i?.problem !== "busy" && (i = e);
		}
		throw i;
	}
	async requestOrSwapDevice(e, t, n) {
		try {
			return await a4(e, t);
		} catch (r) {
			if (!(r instanceof t4) || r.problem !== "busy" || !this.opened.has(e) || n.aborted) throw r;
			return this.close(e), a4(e, t);
		}
	}
	begin(e) {
		let t = new AbortController();
		return this.opening.set(e, t), t.signal;
	}
	keep(e, t, n) {
		if (this.opening.delete(e), this.close(e), n.aborted) return i4(t);
		this.opened.set(e, t);
		let { width: r, height: i } = t.device.getSettings();
		A("opened", `${e} ${r ?? ""}x${i ?? ""}`), t.track.onended = () => {
			this.opened.get(e) === t && (this.close(e), this.opening.has(e) || this.ended(e));
		};
	}
	async awaitEffect(e, t, n) {
		let r = {
			track: e,
			device: e
		};
		if (t.aborted) return r;
		let i = n().then((t) => ({
			device: e,
			...t
		})), a = new Promise((n) => t.addEventListener("abort", () => {
			e.stop(), n(r);
		}));
		try {
			return await Promise.race([i, a]);
		} catch (t) {
			throw e.stop(), new t4("blur", t);
		}
	}
};
function i4({ track: e, device: t, stop: n }) {
	e.onended = null, n?.(), t.stop();
}
async function a4(e, t) {
	let n = t ? { deviceId: { exact: t } } : {}, r = e === "microphone" ? { audio: {
		...n,
		echoCancellation: !0,
		noiseSuppression: !0,
		autoGainControl: !0
	} } : { video: {
		...n,
		width: { ideal: 1280 },
		height: { ideal: 720 },
		frameRate: { ideal: 30 }
	} }, [i] = (await o4(() => navigator.mediaDevices.getUserMedia(r))).getTracks();
	if (!i) throw new t4("missing", e);
	return n4.add(i), i;
}
async function o4(e) {
	if (!window.isSecureContext) throw new t4("insecure", "no secure context");
	if (!navigator.mediaDevices) throw new t4("unsupported", "no capture API");
	try {
		return await e();
	} catch (e) {
		let t = e?.name ?? "";
		throw A("capture refused", t), t === "NotAllowedError" && /system/i.test(String(e)) ? new t4("system", e) : new t4(t === "NotAllowedError" || t === "SecurityError" ? "denied" : t === "NotFoundError" || t === "OverconstrainedError" ? "missing" : "busy", e);
	}
}
function s4() {
	return "userAgentData" in navigator || /Chrom/.test(navigator.userAgent) ? "chromium" : /Firefox/.test(navigator.userAgent) ? "firefox" : "safari";
}
function c4() {
	return "setSinkId" in HTMLMediaElement.prototype;
}
async function l4() {
	let e = {
		microphone: [],
		camera: [],
		speaker: []
	}, t = {
		audioinput: e.microphone,
		videoinput: e.camera,
		audiooutput: e.speaker
	};
	for (let e of await u4()) t[e.kind].push({
		id: e.deviceId,
		label: e.label
	});
	return e;
}
async function u4() {
	return (await navigator.mediaDevices?.enumerateDevices().catch(() => []) ?? []).filter((e) => e.deviceId);
}
async function d4(e) {
	let { width: t = 0, height: n = 0, resizeMode: r } = e.getSettings();
	if (r !== "crop-and-scale" || n > t) return;
	let { width: i, height: a } = e.getCapabilities();
	if ((a?.max ?? 0) <= (i?.max ?? 0)) return;
	let o = {
		...e.getConstraints(),
		width: { ideal: 720 },
		height: { ideal: 1280 }
	};
	await e.applyConstraints(o).catch((e) => A("camera stays cropped", String(e)));
}
// src/lib/meeting/permissions.ts
var f4 = {
	publish: [
		"microphone",
		"camera",
		"screen",
		"screen-audio"
	],
	subscribe: !0,
	chat: !0,
	readChat: !0,
	data: !0,
	dial: !0
};
function p4({ application: e }, t) {
	if (!e) return !0;
	let { publish: n, chat: r = !1, ...i } = e.permissions;
	return {
		chat: r,
		react: r,
		draw: r,
		poll: r,
		...i
	}[t] ?? !!n?.some((e) => e === t);
}
// src/lib/e2ee/format.ts
var m4 = v("sotto1"), h4 = {
	"": 0,
	required: 1,
	"zero-trust": 3
}, g4 = 4096, _4 = 64, v4 = 320, y4 = ["viewers"];
function b4({ room: e, pin: t, epochOffset: n }) {
	return y(m4, b(h4[t], 1), b(n, 4), crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(16)), v(e));
}
function x4(e) {
	let t = JSON.parse(new TextDecoder("utf-8", { fatal: !0 }).decode(e));
	if (typeof t != "object" || !t) throw Error("e2ee: not a JSON object");
	return t;
}
function S4(e) {
	return e.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, "").replace(/(\p{M}{8})\p{M}+/gu, "$1");
}
var C4 = (e) => [...S4(e).replace(/[\n\t]/g, " ")].slice(0, _4).join("");
function w4({ participant: e, name: t }, n = null) {
	let r = v(JSON.stringify({
		participant: e,
		name: t,
		features: y4,
		...n && { identity: n }
	}));
	return n && r.length > g4 ? w4({
		participant: e,
		name: t
	}) : r;
}
var T4 = /* @__PURE__ */ new WeakMap();
function E4(e) {
	let t = T4.get(e);
	if (t) return t;
	if (e.length > g4) throw Error("e2ee: the credential is too large");
	let n = x4(e), { participant: r, name: i } = n;
	if (typeof r != "string" || r === "" || typeof i != "string") throw Error("e2ee: malformed credential");
	let a = {
		member: {
			participant: r,
			name: C4(i)
		},
		fields: n
	};
	return T4.set(e, a), a;
}
var e3 = (e) => E4(e).member;
function t3({ credential: e }, t) {
	let { features: n } = E4(e).fields;
	return Array.isArray(n) && n.includes(t);
}
function n3({ credential: e, signatureKey: t }) {
	let { member: n, fields: { connector: r, admittedBy: i, admission: a, destination: o } } = E4(e);
	if (r === void 0) return n;
	if (typeof r != "string" || r === "" || typeof i != "string" || i === "") throw Error("e2ee: malformed credential");
	let s = (r === "telephone" || r === "captions" || r === "streaming" && o === void 0) && { admission: typeof a == "string" ? a : "" }, c = (r === "streaming" || r === "captions") && typeof o == "string" && { destination: S4(o).slice(0, v4) };
	return {
		...n,
		connector: {
			kind: r,
			admittedBy: i,
			key: btoa(String.fromCharCode(...t)),
			...s,
			...c
		}
	};
}
// src/lib/e2ee/status.ts
var r3 = [
	"",
	"required",
	"zero-trust"
], i3 = (e, t) => r3.indexOf(e) < r3.indexOf(t), a3 = (e, t) => i3(e, t) ? t : e;
function o3({ policy: e, zeroTrust: t }) {
	return e === "required" ? t ? "zero-trust" : "required" : "";
}
var s3 = {
	mode: "starting",
	policy: "preferred",
	pin: "",
	causes: [],
	epoch: 0,
	code: "",
	members: [],
	identityService: null,
	paused: !1,
	log: [],
	alarms: [],
	alarmCounts: {},
	keyHolders: []
}, c3 = ({ connector: e }) => e?.admission !== void 0 && e.kind === "telephone", l3 = ({ connector: e }) => e?.kind === "recorder", u3 = [
	"recorder",
	"telephone",
	"streaming",
	"captions",
	"viewers"
], d3 = (e) => u3.find((t) => t === e) ?? "unknown", f3 = ({ connector: e }) => e ? d3(e.kind) : null, p3 = ({ mode: e, policy: t }) => e === "encrypted" || e === "fallback" && t !== "off";
function m3(e, t) {
	if ("set" in t) {
		let n = {
			...e,
			...t.set,
			pin: a3(e.pin, t.set.pin ?? "")
		};
		return Object.keys(n).every((t) => n[t] === e[t]) ? e : n;
	}
	if ("log" in t) return t.log.length === 0 ? e : {
		...e,
		log: [...e.log, ...t.log].slice(-200)
	};
	let { alarm: n } = t, r = e.alarms.some(({ kind: e, name: t }) => e === n.kind && t === n.name);
	return {
		...e,
		alarms: r ? e.alarms : [...e.alarms, n].slice(-8),
		alarmCounts: {
			...e.alarmCounts,
			[n.kind]: (e.alarmCounts[n.kind] ?? 0) + 1
		}
	};
}
// src/lib/meeting/rows.ts
function h3(e) {
	return typeof e?.id == "string" && typeof e.name == "string" && Array.isArray(e.tracks) && e.tracks.every((e) => typeof e?.id == "string");
}
var g3 = (e) => Array.isArray(e) ? e.filter(h3) : [], _3 = /* @__PURE__ */ new WeakMap();
function v3(e, t) {
	return _3.has(e) || _3.set(e, new Map(e.map((e) => [e.id, e]).reverse())), _3.get(e)?.get(t);
}
var y3 = (...e) => e.map(C4).find((e) => e.replace(/[\p{Default_Ignorable_Code_Point}\p{Z}\p{C}\p{M}\u2800]/gu, "") !== "")?.trim() ?? "", b3 = /* @__PURE__ */ new WeakMap(), x3 = /* @__PURE__ */ new WeakMap();
function S3(e, t, n) {
	let r = x3.get(e);
	if (r?.hasBadges === n && r.row.entry === t) return r.row;
	let i = function(e, t, n) {
		let { participant: r, name: i, connector: a, presence: o } = e;
		return {
			id: r,
			name: y3(function(e, t) {
				return e?.identity?.state === "verified" ? e.identity.name : t;
			}(n ? e : void 0, t?.name ?? ""), i),
			kind: a ? d3(a.kind) : "person",
			presence: o,
			keyHolder: e,
			...t && { entry: t }
		};
	}(e, t, n);
	return x3.set(e, {
		hasBadges: n,
		row: i
	}), i;
}
var C3 = /* @__PURE__ */ new WeakMap();
function w3({ people: e, encryption: t }) {
	let { keyHolders: n } = t, r = p3(t), i = C3.get(e);
	if (i?.keyHolders === n && i.hasBadges === r) return i.rows;
	let a = new Map(e.map((e) => {
		var t, n;
		return [e.id, (t = b3.get(e) ?? (n = e.broadcast ? "viewers" : e.connector || e.telephone && "telephone", {
			id: e.id,
			name: y3(e.name),
			kind: n ? d3(n) : "person",
			presence: "here",
			entry: e
		}), b3.set(e, t), t)];
	}));
	for (let e of n) a.set(e.participant, S3(e, a.get(e.participant)?.entry, r));
	let o = [...a.values()];
	return C3.set(e, {
		keyHolders: n,
		hasBadges: r,
		rows: o
	}), o;
}
var T3 = ({ kind: e }) => e === "person" || e === "telephone";
function E3({ rules: e, people: t, me: n }, r) {
	return (
	// src/lib/meeting/rules.ts
	function(e, t, n) {
		return !(e?.rules?.[n] ?? (e?.role === "host" || (t[n] ?? !0)));
	})(v3(t, n), e, r);
}
// src/lib/meeting/screencodec.ts
var e6 = 4, t6 = () => r2("av1Test") === "passed", n6 = ({ people: e, recording: t }) => !t.active && e.every((e) => e.decodesAv1), 
// src/lib/meeting/publishing.ts
r6 = 5e3, i6 = class {
	onMicrophoneOpened;
	store;
	media;
	failed;
	fellBack;
	refused;
	codec;
	scalability;
	mode = "";
	forcedCodec = "";
	sharesAV1 = !1;
	microphoneReplacedAt = -1e400;
	session = null;
	ids = /* @__PURE__ */ new Map();
	told = /* @__PURE__ */ new Map();
	chains = /* @__PURE__ */ new Map();
	constructor(e, t, n) {
		this.store = e, this.media = t, this.codec = n.codec, this.scalability = n.scalability, this.failed = n.failed, this.fellBack = n.fellBack, this.refused = n.refused, t.onInterruption = (e) => void this.after(e, () => this.reportInterruption(e)), t.onStall = (e) => void this.reopen(e), e.subscribe((e) => {
			this.sharesAV1 && !n6(e) && (this.sharesAV1 = !1, this.after("screen", () => this.republish("screen")));
		});
	}
	async publications() {
		this.mode = await this.scalability;
		let e = this.store.get().own, t = [{
			source: "microphone",
			muted: !e.microphone.on
		}, {
			...this.video("camera"),
			muted: !e.camera.on
		}];
		return this.media.track("screen") && t.push(this.video("screen")), this.media.track("screen-audio") && t.push({
			source: "screen-audio",
			...e.screen.isAudioMuted && { muted: !0 }
		}), t.filter(({ source: e }) => p4(this.store.get(), e));
	}
	applyToken(e) {
		let t = function(e) {
			try {
				let t = atob((e.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/")), { iss: n, room: r, name: i, permissions: a } = JSON.parse(new TextDecoder().decode(Uint8Array.from(t, (e) => e.charCodeAt(0))));
				if (typeof n != "string" || !n.startsWith("ak_") || typeof r != "string") return null;
				let o = a ?? f4;
				return {
					room: r,
					name: typeof i == "string" ? i : "",
					permissions: {
						...o,
						publish: [...o.publish ?? []],
						readChat: !!(o.chat || o.readChat)
					}
				};
			} catch {
				return null;
			}
		}(e);
		(t || this.store.get().application) && this.store.dispatch({
			type: "application",
			claims: t
		});
		for (let e of [
			"microphone",
			"camera",
			"screen"
		]) p4(this.store.get(), e) || (this.set(e, !1), this.after(e, async () => this.media.close(e)));
	}
	attach(e, t, n) {
		this.session = e, this.ids.clear(), this.told.clear();
		for (let { source: e, track: t } of n) this.ids.set(e, t);
		for (let { source: e, muted: n } of t) this.told.set(e, n ?? !1);
		for (let e of [
			"microphone",
			"camera",
			"screen"
		]) this.settle(e);
	}
	detach() {
		this.session = null, this.ids.clear();
	}
	trackFor(e) {
		return this.media.track(e);
	}
	modeFor(e) {
		return e === "camera" && !this.forcedCodec ? this.mode : "";
	}
	restrictCodec(e) {
		let t = e.includes(this.codec || "vp8") ? "" : e[0] ?? "", n = t !== this.forcedCodec;
		this.forcedCodec = t;
		for (let e of ["camera", "screen"]) this.after(e, async () => {
			n ? await this.republish(e) : this.ids.has(e) && await this.session?.setTrack(e, this.media.track(e));
		});
	}
	async republish(e) {
		let t = this.ids.get(e);
		t && (this.ids.delete(e), await this.session?.unpublish([t]), await this.publish([{
			...this.video(e),
			muted: !this.store.get().own[e].on
		}]));
	}
	set(e, t) {
		return t && !p4(this.store.get(), e) ? Promise.resolve() : (this.own(e, t ? {
			on: t,
			problem: ""
		} : { on: t }), this.obey(e), e === "camera" && !t && this.media.giveUp(e), t && e !== "screen" && this.media.isInterrupted(e) && this.reopen(e), this.settle(e));
	}
	async selectDevice(e, t) {
		let n = o2(e);
		s2(e, t), await this.reopen(e, { revert: () => {
			o2(e) === t && s2(e, n);
		} });
	}
	reopen(e, t) {
		return this.after(e, async () => {
			this.media.track(e) && (await this.open(e, t) ? await this.session?.setTrack(e, this.media.track(e)) : await this.stop(e), await this.reportInterruption(e));
		});
	}
	async ended(e) {
		if (e === "screen-audio") {
			let t = this.ids.get(e);
			this.ids.delete(e), t && this.session?.unpublish([t]).catch(() => void 0), this.setScreenAudioMuted(!1);
			return;
		}
		let t = e === "microphone" && this.store.get().own.microphone.on && performance.now() - this.microphoneReplacedAt > r6;
		t && (this.microphoneReplacedAt = performance.now()), await this.set(e, t);
	}
	checkCamera() {
		this.media.checkRotation().catch((e) => A("camera", String(e)));
	}
	stopUnencryptable(e) {
		let t = e === "screen-audio" ? "screen" : e;
		this.store.get().own[t].on && (this.set(t, !1), this.own(t, { problem: "encryption" }), this.failed(t, "encryption"));
	}
	mutedByOther(e) {
		this.ids.get("screen-audio") === e && this.setScreenAudioMuted(!0);
		for (let t of [
			"microphone",
			"camera",
			"screen"
		]) if (this.ids.get(t) === e && this.store.get().own[t].on) return this.told.set(t, !0), this.set(t, !1), t;
		return "";
	}
	unmuteScreenAudio() {
		return this.after("screen", async () => {
			let e = this.ids.get("screen-audio");
			e && await this.session?.mute(e, !1).then(() => this.setScreenAudioMuted(!1), (e) => this.refused(d(e)));
		});
	}
	setScreenAudioMuted(e) {
		this.own("screen", { isAudioMuted: e }), this.obey("screen");
	}
	obey(e) {
		for (let t of e === "screen" ? ["screen", "screen-audio"] : [e]) {
			let n = this.media.track(t), { on: r, isAudioMuted: i } = this.store.get().own[e];
			n && (n.enabled = r && !(t === "screen-audio" && i));
		}
	}
	settle(e) {
		return this.after(e, async () => {
			let t = this.store.get().own[e].on;
			e === "screen" ? await (t ? this.startScreen() : this.stopScreen()) : await (t ? this.start(e) : this.stop(e));
		});
	}
	async start(e) {
		if (this.media.track(e)?.readyState !== "live" && !await this.open(e)) return;
		let t = this.media.track(e);
		t && this.store.get().own[e].on && (await this.session?.setTrack(e, t), await this.reportInterruption(e));
	}
	async reportInterruption(e) {
		let t = this.media.isInterrupted(e), n = this.store.get().own[e];
		t !== !!n.interrupted && this.own(e, { interrupted: t }), n.on && this.media.track(e) && await this.tell(e, t);
	}
	async stop(e) {
		this.obey(e), e === "microphone" || (await this.session?.setTrack(e, null), this.media.close(e)), await this.tell(e, !0);
	}
	async startScreen() {
		if (!this.media.track("screen") && !await this.open("screen") || !this.session || this.ids.has("screen")) return;
		this.sharesAV1 = !this.codec && t6() && navigator.hardwareConcurrency >= e6 && n6(this.store.get());
		let e = [this.video("screen")];
		this.media.track("screen-audio") && p4(this.store.get(), "screen-audio") && e.push({ source: "screen-audio" }), await this.publish(e), this.ids.has("screen") || (this.own("screen", { on: !1 }), await this.stopScreen());
	}
	async stopScreen() {
		this.media.close("screen"), this.media.close("screen-audio");
		let e = ["screen", "screen-audio"], t = e.flatMap((e) => this.ids.get(e) ?? []);
		for (let t of e) this.ids.delete(t);
		this.own("screen", {
			track: "",
			isAudioMuted: !1
		}), t.length > 0 && await this.session?.unpublish(t).catch((e) => A("unpublish", d(e).code));
	}
	async tell(e, t) {
		let n = this.session;
		if (!n) return;
		let r = this.ids.get(e);
		if (!r) t || await this.publish([e === "camera" ? this.video(e) : { source: e }]);
		else if (this.told.get(e) !== t) {
			this.told.set(e, t);
			try {
				await n.mute(r, t);
			} catch (r) {
				if (this.session !== n) return;
				this.told.delete(e), !t && d(r).code === "forbidden" && this.set(e, !1), this.refused(d(r));
			}
		}
	}
	async publish(e) {
		let t = this.session;
		if (!t) return;
		let n = [];
		try {
			({tracks: n} = await t.publish(e));
		} catch (e) {
			this.session === t && this.refused(d(e));
		}
		if (this.session === t) for (let { source: t, track: r } of n) this.ids.set(t, r), this.told.set(t, e.find((e) => e.source === t)?.muted ?? !1), t !== "screen-audio" && this.own(t, { track: r });
	}
	async open(e, t) {
		this.own(e, {
			busy: !0,
			problem: ""
		});
		try {
			if (e === "screen") await this.media.openScreen();
			else {
				let n = this.media.device(e), r = await this.media.open(e, t !== void 0);
				e === "microphone" && this.onMicrophoneOpened?.(), r && (t || r !== "missing") && (t?.revert(), this.fellBack(e, r, n !== "" && this.media.device(e) === n));
			}
			return this.own(e, { busy: !1 }), this.obey(e), this.media.track(e) !== null;
		} catch (t) {
			let n = t instanceof t4 ? t.problem : "busy";
			return this.own(e, {
				busy: !1,
				on: !1,
				problem: n
			}), this.failed(e, n), !1;
		}
	}
	video(e) {
		let t = {
			source: e,
			simulcast: !_2(/Version\/17\.[01]\b| OS 17_[01][_ ]/) && (e === "camera" ? !this.mode : !navigator.userAgent.includes("Firefox/"))
		}, n = this.forcedCodec || this.codec || (e === "screen" && this.sharesAV1 ? "av1" : "");
		return n && (t.codec = n), t;
	}
	own(e, t) {
		this.store.dispatch({
			type: "own",
			source: e,
			set: t
		});
	}
	after(e, t) {
		let { closings: n } = this.media, r = (this.chains.get(e) ?? Promise.resolve()).then(() => n === this.media.closings ? t() : void 0).catch((t) => A(e, String(t)));
		return this.chains.set(e, r), r;
	}
}, 
// src/lib/meeting/encodings.ts
a6 = /* @__PURE__ */ new WeakMap(), o6 = {
	width: 1280,
	height: 720
}, s6 = [
	[518400, 3],
	[129600, 2],
	[0, 1]
];
function c6(e, t, n) {
	for (let r = Math.round(e / n / 2); r > e / n / 2.2; r--) {
		let n = t * r / e;
		if (Math.abs(n - Math.round(n)) < .24) return e / r / 2;
	}
	return n;
}
function l6(e, t, n, r = t, i = 1e400, a = {}) {
	if (e === "screen") return function(e, t, n) {
		let r = {
			active: !0,
			scaleResolutionDownBy: 1,
			maxBitrate: Math.min(25e5, n)
		};
		if (e === 1) return [r];
		let i = n === 1e400;
		return Array.from({ length: e }, (e, n) => ({
			...r,
			active: n === 0 || n === 1 && i && t > 1,
			maxFramerate: 30,
			scalabilityMode: "L1T1",
			...n === 0 && i && {
				maxBitrate: 4e5,
				maxFramerate: 3
			}
		}));
	}(t, r, i);
	let { width: o, height: s } = n.width > 0 && n.height > 0 ? n : o6, c = Math.min(t, s6.find(([e]) => o * s >= e)[1]), l = Math.min(o, s);
	return Array.from({ length: t }, (e, t) => {
		var n;
		let u = 2 ** Math.max(0, c - 1 - t), d = (n = l / u) <= 150 ? 8e4 : n <= 200 ? 13e4 : n <= 300 ? 35e4 : n <= 400 ? 5e5 : n <= 600 ? 1e6 : n <= 800 ? 17e5 : 25e5, f = a.maxBitrate && t >= (a.fullLayers ?? 1) ? Math.min(d, Math.max(a.maxBitrate, .4 * d)) : d;
		return {
			active: t < Math.min(c, Math.max(r, 1)),
			scaleResolutionDownBy: f < .75 * d ? c6(o, s, 1.5 * u) : u,
			maxBitrate: Math.min(f, i),
			...t > 0 && { scalabilityMode: "L1T1" }
		};
	});
}
function u6({ width: e, height: t }, n) {
	let [r, i] = [Math.round(e), Math.round(t)];
	for (; i;) [r, i] = [i, r % i];
	let a = r / 16;
	return Number.isInteger(a) && a >= n ? a / Math.round(a / n) : n;
}
function d6({ width: e, height: t }, n) {
	let r = Math.min(n, Math.sqrt(e * t / 3686400));
	return r > 1 ? c6(e, t, r) : 1;
}
function f6(e, { rid: t, scaleResolutionDownBy: n = 1 }) {
	let { frameWidth: r, frameHeight: i, qualityLimitationReason: a } = [...e].find((e) => e.type === "outbound-rtp" && e.rid === t) ?? {};
	return a === "cpu" && r && i ? {
		width: r * n,
		height: i * n
	} : void 0;
}
// src/lib/meeting/roomsystems.ts
var p6 = [{
	width: 1920,
	height: 1080
}, {
	width: 1280,
	height: 720
}], m6 = 3e5, h6 = .75, g6 = 1e4;
async function _6(e, t) {
	a6.set(e, t?.bitrate ?? 1e400);
	let n = {
		...e.getConstraints(),
		width: t ? { max: t.width } : {},
		height: t ? { max: t.height } : {}
	};
	await e.applyConstraints(n).catch((e) => A("screen limit refused", String(e)));
}
// src/lib/e2ee/sendconsent.ts
var v6 = {
	pending: [],
	declined: !1,
	confirming: "",
	adding: null
}, y6 = 3e4, b6 = {
	topic: "plaintext",
	id: "",
	name: ""
}, x6 = ({ topic: e, id: t }) => `${e} ${t}`, S6 = class {
	store;
	asksUser;
	reasons = [];
	agreed = /* @__PURE__ */ new Set();
	expected = /* @__PURE__ */ new Map();
	agreedAtJoin = !1;
	answer = null;
	onDecline = () => {};
	listener = () => {};
	constructor(e, t) {
		this.store = e, this.asksUser = t;
	}
	get holds() {
		return this.listPending().length > 0;
	}
	get allowsPlaintext() {
		return this.agreed.has(x6(b6)) && !this.holds;
	}
	onChange(e) {
		this.listener = e;
	}
	require(e, t) {
		this.replaceReasons(e, t), this.publish();
	}
	requirePlaintext(e) {
		this.replaceReasons("plaintext", e ? [b6] : []);
		let t = e?.filter((e) => performance.now() < (this.expected.get(e) ?? 0)) ?? [];
		e && (this.agreedAtJoin || t.length > 0) && this.agreed.add(x6(b6));
		for (let e of t) this.expected.delete(e);
		this.agreedAtJoin = !1, this.publish();
	}
	setAgreedAtJoin(e) {
		this.agreedAtJoin = e;
	}
	agree(e) {
		let { adding: t } = this.store.get().consent, n = new Set([...this.reasons, ...t ? [t] : []].map(x6));
		for (let t of e.map(x6)) n.has(t) && this.agreed.add(t);
		t && this.hasAgreed(t) && this.endAsking(), this.publish();
	}
	hasAgreed(e) {
		return !this.asksUser || this.agreed.has(x6(e));
	}
	askToAdd(e, t) {
		this.onDecline = t, this.store.get().consent.adding || this.store.dispatch({
			type: "consent",
			set: { adding: e }
		});
	}
	declineAdding() {
		this.store.get().consent.adding && this.onDecline();
	}
	endAsking() {
		this.store.get().consent.adding && this.store.dispatch({
			type: "consent",
			set: { adding: null }
		});
	}
	setDeclined(e) {
		this.store.dispatch({
			type: "consent",
			set: { declined: e && this.holds }
		});
	}
	expectFallback(e, t = y6) {
		this.expected.set(e, performance.now() + t);
	}
	cancelFallback(e) {
		this.expected.delete(e);
	}
	async confirmFallback(e, t = y6, n = "") {
		return this.answerConfirmation(!1), !this.asksUser || this.agreed.has(x6(b6)) ? !0 : (this.store.dispatch({
			type: "consent",
			set: {
				confirming: e,
				reason: n
			}
		}), await new Promise((e) => {
			this.answer = e;
		}) ? (this.agree([b6]), this.expectFallback(e, t), !0) : !1);
	}
	answerConfirmation(e) {
		this.answer && (this.answer(e), this.answer = null, this.store.dispatch({
			type: "consent",
			set: { confirming: "" }
		}));
	}
	reset() {
		this.answerConfirmation(!1), this.endAsking(), this.reasons = [], this.agreed.clear(), this.expected.clear(), this.agreedAtJoin = !1, this.publish();
	}
	replaceReasons(e, t) {
		this.reasons = [...this.reasons.filter((t) => t.topic !== e), ...t.map(({ id: t, name: n }) => ({
			topic: e,
			id: t,
			name: n
		}))];
		let n = new Set(this.reasons.map(x6));
		if (n.has(x6(b6)) || this.agreed.delete(x6(b6)), !this.asksUser) for (let e of n) this.agreed.add(e);
	}
	listPending() {
		return this.reasons.filter((e) => !this.agreed.has(x6(e)));
	}
	publish() {
		let { consent: e } = this.store.get(), t = new Set(e.pending.map(x6)), n = this.listPending(), r = n.some((e) => !t.has(x6(e)));
		(r || n.length !== t.size) && this.store.dispatch({
			type: "consent",
			set: {
				pending: n,
				declined: e.declined && !r && n.length > 0
			}
		}), this.listener();
	}
}, 
// src/lib/account/hpke.ts
C6 = new v1(), w6 = new y1();
async function T6(e, t, n, r) {
	let { enc: i, secret: a } = await e.encapsulate(n), o = await tb(e, t, a, i).createSenderContext({
		recipientPublicKey: eb,
		info: r
	});
	return a.fill(0), {
		enc: i,
		context: nb(o)
	};
}
async function E6(e, t, n, r, i) {
	let a = await n.decapsulate(r), o = await tb(e, t, a, r).createRecipientContext({
		recipientKey: eb,
		enc: r,
		info: i
	});
	return a.fill(0), nb(o);
}
var eb = {};
function tb({ id: e }, t, n, r) {
	return new b0({
		kem: {
			id: e,
			encap: async () => ({
				sharedSecret: n.buffer,
				enc: r.buffer
			}),
			decap: async () => n.buffer
		},
		kdf: new S0(),
		aead: t
	});
}
function nb(e) {
	return {
		seal: async (t) => new Uint8Array(await e.seal(t)),
		open: async (t) => new Uint8Array(await e.open(t)),
		export: async (t, n) => new Uint8Array(await e.export(v(t), n))
	};
}
// node_modules/@noble/hashes/utils.js
function rb(e) {
	return e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array" && "BYTES_PER_ELEMENT" in e && e.BYTES_PER_ELEMENT === 1;
}
var ib = (e) => e ? `"${e}" ` : "";
function ab(e, t = "") {
	if (typeof e != "number") throw TypeError(ib(t) + "expected number, got " + typeof e);
	if (!Number.isSafeInteger(e) || e < 0) throw RangeError(ib(t) + "expected integer >= 0, got " + e);
	return e;
}
function ob(e, t, n = "") {
	if (rb(e) && (t === void 0 || e.length === t)) return e;
	t !== void 0 && ab(t, "length");
	let r = rb(e), i = t === void 0 ? "" : ` of length ${t}`, a = r ? `length=${e.length}` : `type=${typeof e}`, o = ib(n) + "expected Uint8Array" + i + ", got " + a;
	throw r ? RangeError(o) : TypeError(o);
}
function sb(e, t = !0) {
	if (t !== !0 && t !== !1) throw TypeError("\"checkFinished\" expected boolean, got type=" + typeof t);
	if (e.destroyed) throw Error("hash was destroyed");
	if (t && e.finished) throw Error("digest() was already called");
}
var cb = new Uint8Array(new Uint32Array([287454020]).buffer)[0] === 68;
function lb(e) {
	return e << 24 & 0xff000000 | e << 8 & 0xff0000 | e >>> 8 & 65280 | e >>> 24 & 255;
}
var ub = cb ? (e) => e : function(e) {
	for (let t = 0; t < e.length; t++) e[t] = lb(e[t]);
	return e;
};
function db(e, t, n, r = !1) {
	let i = Uint8Array.prototype, a = Object.getPrototypeOf, o = ArrayBuffer.isView, s = Object.prototype.hasOwnProperty, c = Object.getOwnPropertyDescriptor(a(i), Symbol.toStringTag).get;
	return Object.freeze(Object.assign((l, u) => r && u !== void 0 || !o(l) || a(l) !== i || c.call(l) !== "Uint8Array" || s.call(l, "length") || s.call(l, "buffer") || s.call(l, "byteOffset") || s.call(l, "byteLength") || l.length > t ? e(l, u) : n(l, l.length), e));
}
// node_modules/@noble/hashes/sha3.js
var fb = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Int32Array(48);
	for (let t = 0, n = 1; t < 24; t++) for (let r = 0; r < 7; r++) (n = (n << 1 ^ (n >> 7) * 113) & 255) & 2 && (r === 0 ? e[t] ^= 1 : e[t + 24] ^= 1 << (1 << r - 1) - 1);
	return e;
})(), J = (e, t) => e << t | e >>> 32 - t;
function pb(e, t, n = 24) {
	let r, i, a, o, s, c, l, u, d, f, p, m, h, g, _, v, y, b, x, S, C, w, T, E, D, O;
	i = e[0] ^ e[10] ^ e[20] ^ e[30] ^ e[40], a = e[1] ^ e[11] ^ e[21] ^ e[31] ^ e[41], o = e[2] ^ e[12] ^ e[22] ^ e[32] ^ e[42], s = e[3] ^ e[13] ^ e[23] ^ e[33] ^ e[43], c = e[4] ^ e[14] ^ e[24] ^ e[34] ^ e[44], l = e[5] ^ e[15] ^ e[25] ^ e[35] ^ e[45], u = e[6] ^ e[16] ^ e[26] ^ e[36] ^ e[46], d = e[7] ^ e[17] ^ e[27] ^ e[37] ^ e[47], f = e[8] ^ e[18] ^ e[28] ^ e[38] ^ e[48], p = e[9] ^ e[19] ^ e[29] ^ e[39] ^ e[49];
	let k = 24 - n;
	for (let n = k & -2; n < 24; n++) {
		if (n < k) t.set(e);
		else {
			let k = t;
			m = J(s, 1) ^ f, h = o ^ p, g = J(l, 1) ^ i, _ = c ^ a, v = J(d, 1) ^ o, y = u ^ s, b = J(p, 1) ^ c, x = f ^ l, S = J(a, 1) ^ u, C = i ^ d, w = e[0] ^ m, T = J(e[12] ^ g, 22), E = J(e[25] ^ y, 22), D = J(e[37] ^ x, 11), O = J(e[48] ^ S, 7), r = w ^ T & E ^ fb[n], k[0] = r, i = r, r = T ^ ~E & D, k[2] = r, o = r, r = ~E ^ (D | O), k[4] = r, c = r, r = D ^ O & w, k[6] = r, u = r, r = O ^ (w | T), k[8] = r, f = r, w = J(e[6] ^ b, 14), T = J(e[18] ^ S, 10), E = J(e[21] ^ h, 2), D = J(e[33] ^ _, 23), O = J(e[45] ^ y, 31), r = w ^ T & E, k[10] = r, i ^= r, r = T ^ (E | D), k[12] = r, o ^= r, r = E ^ (~D | O), k[14] = r, c ^= r, r = D ^ O & w, k[16] = r, u ^= r, r = O ^ (w | T), k[18] = r, f ^= r, w = J(e[3] ^ _, 1), T = J(e[14] ^ v, 3), E = J(e[27] ^ x, 13), D = J(e[38] ^ S, 4), O = J(e[40] ^ m, 9), r = w ^ T & E, k[20] = r, i ^= r, r = T ^ (E | D), k[22] = r, o ^= r, r = E ^ D & O, k[24] = r, c ^= r, r = D ^ (O | ~w), k[26] = r, u ^= r, r = O ^ (w | T), k[28] = r, f ^= r, w = J(e[9] ^ C, 14), T = J(e[10] ^ m, 18), E = J(e[22] ^ g, 5), D = J(e[35] ^ y, 8), O = J(e[46] ^ b, 28), r = w ^ (T | E), k[30] = r, i ^= r, r = T ^ E & ~D, k[32] = r, o ^= r, r = E ^ D & O, k[34] = r, c ^= r, r = D ^ (O | w), k[36] = r, u ^= r, r = O ^ w & T, k[38] = r, f ^= r, w = J(e[4] ^ v, 31), T = J(e[17] ^ x, 28), E = J(e[29] ^ C, 20), D = J(e[31] ^ h, 21), O = J(e[42] ^ g, 1), r = w ^ T & E, k[40] = r, i ^= r, r = T ^ (E | ~D), k[42] = r, o ^= r, r = E ^ (D | O), k[44] = r, c ^= r, r = D ^ O & w, k[46] = r, u ^= r, r = O ^ (w | T), k[48] = r, f ^= r, w = e[1] ^ h, T = J(e[13] ^ _, 22), E = J(e[24] ^ v, 21), D = J(e[36] ^ b, 10), O = J(e[49] ^ C, 7), r = w ^ T & E ^ fb[n + 24], k[1] = r, a = r, r = T ^ ~E & D, k[3] = r, s = r, r = ~E ^ (D | O), k[5] = r, l = r, r = D ^ O & w, k[7] = r, d = r, r = O ^ (w | T), k[9] = r, p = r, w = J(e[7] ^ x, 14), T = J(e[19] ^ C, 10), E = J(e[20] ^ m, 1), D = J(e[32] ^ g, 22), O = J(e[44] ^ v, 30), r = w ^ T & E, k[11] = r, a ^= r, r = T ^ (E | D), k[13] = r, s ^= r, r = E ^ (~D | O), k[15] = r, l ^= r, r = D ^ O & w, k[17] = r, d ^= r, r = O ^ (w | T), k[19] = r, p ^= r, w = e[2] ^ g, T = J(e[15] ^ y, 3), E = J(e[26] ^ b, 12), D = J(e[39] ^ C, 4), O = J(e[41] ^ h, 9), r = w ^ T & E, k[21] = r, a ^= r, r = T ^ (E | D), k[23] = r, s ^= r, r = E ^ D & O, k[25] = r, l ^= r, r = D ^ (O | ~w), k[27] = r, d ^= r, r = O ^ (w | T), k[29] = r, p ^= r, w = J(e[8] ^ S, 13), T = J(e[11] ^ h, 18), E = J(e[23] ^ _, 5), D = J(e[34] ^ v, 7), O = J(e[47] ^ x, 28), r = w ^ (T | E), k[31] = r, a ^= r, r = T ^ E & ~D, k[33] = r, s ^= r, r = E ^ D & O, k[35] = r, l ^= r, r = D ^ (O | w), k[37] = r, d ^= r, r = O ^ w & T, k[39] = r, p ^= r, w = J(e[5] ^ y, 31), T = J(e[16] ^ b, 27), E = J(e[28] ^ S, 19), D = J(e[30] ^ m, 20), O = J(e[43] ^ _, 1), r = w ^ T & E, k[41] = r, a ^= r, r = T ^ (E | ~D), k[43] = r, s ^= r, r = E ^ (D | O), k[45] = r, l ^= r, r = D ^ O & w, k[47] = r, d ^= r, r = O ^ (w | T), k[49] = r, p ^= r;
		}
		n++;
		{
			let k = e;
			m = J(s, 1) ^ f, h = o ^ p, g = J(l, 1) ^ i, _ = c ^ a, v = J(d, 1) ^ o, y = u ^ s, b = J(p, 1) ^ c, x = f ^ l, S = J(a, 1) ^ u, C = i ^ d, w = t[0] ^ m, T = J(t[12] ^ g, 22), E = J(t[25] ^ y, 22), D = J(t[37] ^ x, 11), O = J(t[48] ^ S, 7), r = w ^ T & E ^ fb[n], k[0] = r, i = r, r = T ^ ~E & D, k[2] = r, o = r, r = ~E ^ (D | O), k[4] = r, c = r, r = D ^ O & w, k[6] = r, u = r, r = O ^ (w | T), k[8] = r, f = r, w = J(t[6] ^ b, 14), T = J(t[18] ^ S, 10), E = J(t[21] ^ h, 2), D = J(t[33] ^ _, 23), O = J(t[45] ^ y, 31), r = w ^ T & E, k[10] = r, i ^= r, r = T ^ (E | D), k[12] = r, o ^= r, r = E ^ (~D | O), k[14] = r, c ^= r, r = D ^ O & w, k[16] = r, u ^= r, r = O ^ (w | T), k[18] = r, f ^= r, w = J(t[3] ^ _, 1), T = J(t[14] ^ v, 3), E = J(t[27] ^ x, 13), D = J(t[38] ^ S, 4), O = J(t[40] ^ m, 9), r = w ^ T & E, k[20] = r, i ^= r, r = T ^ (E | D), k[22] = r, o ^= r, r = E ^ D & O, k[24] = r, c ^= r, r = D ^ (O | ~w), k[26] = r, u ^= r, r = O ^ (w | T), k[28] = r, f ^= r, w = J(t[9] ^ C, 14), T = J(t[10] ^ m, 18), E = J(t[22] ^ g, 5), D = J(t[35] ^ y, 8), O = J(t[46] ^ b, 28), r = w ^ (T | E), k[30] = r, i ^= r, r = T ^ E & ~D, k[32] = r, o ^= r, r = E ^ D & O, k[34] = r, c ^= r, r = D ^ (O | w), k[36] = r, u ^= r, r = O ^ w & T, k[38] = r, f ^= r, w = J(t[4] ^ v, 31), T = J(t[17] ^ x, 28), E = J(t[29] ^ C, 20), D = J(t[31] ^ h, 21), O = J(t[42] ^ g, 1), r = w ^ T & E, k[40] = r, i ^= r, r = T ^ (E | ~D), k[42] = r, o ^= r, r = E ^ (D | O), k[44] = r, c ^= r, r = D ^ O & w, k[46] = r, u ^= r, r = O ^ (w | T), k[48] = r, f ^= r, w = t[1] ^ h, T = J(t[13] ^ _, 22), E = J(t[24] ^ v, 21), D = J(t[36] ^ b, 10), O = J(t[49] ^ C, 7), r = w ^ T & E ^ fb[n + 24], k[1] = r, a = r, r = T ^ ~E & D, k[3] = r, s = r, r = ~E ^ (D | O), k[5] = r, l = r, r = D ^ O & w, k[7] = r, d = r, r = O ^ (w | T), k[9] = r, p = r, w = J(t[7] ^ x, 14), T = J(t[19] ^ C, 10), E = J(t[20] ^ m, 1), D = J(t[32] ^ g, 22), O = J(t[44] ^ v, 30), r = w ^ T & E, k[11] = r, a ^= r, r = T ^ (E | D), k[13] = r, s ^= r, r = E ^ (~D | O), k[15] = r, l ^= r, r = D ^ O & w, k[17] = r, d ^= r, r = O ^ (w | T), k[19] = r, p ^= r, w = t[2] ^ g, T = J(t[15] ^ y, 3), E = J(t[26] ^ b, 12), D = J(t[39] ^ C, 4), O = J(t[41] ^ h, 9), r = w ^ T & E, k[21] = r, a ^= r, r = T ^ (E | D), k[23] = r, s ^= r, r = E ^ D & O, k[25] = r, l ^= r, r = D ^ (O | ~w), k[27] = r, d ^= r, r = O ^ (w | T), k[29] = r, p ^= r, w = J(t[8] ^ S, 13), T = J(t[11] ^ h, 18), E = J(t[23] ^ _, 5), D = J(t[34] ^ v, 7), O = J(t[47] ^ x, 28), r = w ^ (T | E), k[31] = r, a ^= r, r = T ^ E & ~D, k[33] = r, s ^= r, r = E ^ D & O, k[35] = r, l ^= r, r = D ^ (O | w), k[37] = r, d ^= r, r = O ^ w & T, k[39] = r, p ^= r, w = J(t[5] ^ y, 31), T = J(t[16] ^ b, 27), E = J(t[28] ^ S, 19), D = J(t[30] ^ m, 20), O = J(t[43] ^ _, 1), r = w ^ T & E, k[41] = r, a ^= r, r = T ^ (E | ~D), k[43] = r, s ^= r, r = E ^ (D | O), k[45] = r, l ^= r, r = D ^ O & w, k[47] = r, d ^= r, r = O ^ (w | T), k[49] = r, p ^= r;
		}
	}
}
function mb(e) {
	let t = (e ^ e >>> 1) & 572662306;
	return e ^= t ^ t << 1, t = (e ^ e >>> 2) & 0xc0c0c0c, e ^= t ^ t << 2, t = (e ^ e >>> 4) & 0xf000f0, e ^= t ^ t << 4, t = (e ^ e >>> 8) & 65280, e ^ t ^ t << 8;
}
function hb(e) {
	let t = (e ^ e >>> 8) & 65280;
	return e ^= t ^ t << 8, t = (e ^ e >>> 4) & 0xf000f0, e ^= t ^ t << 4, t = (e ^ e >>> 2) & 0xc0c0c0c, e ^= t ^ t << 2, t = (e ^ e >>> 1) & 572662306, e ^ t ^ t << 1;
}
function gb(e, t) {
	for (let n = 0; n < t; n += 2) {
		let t = mb(e[n]), r = mb(e[n + 1]);
		e[n] = t & 65535 | r << 16, e[n + 1] = t >>> 16 | r & 0xffff0000;
	}
}
function _b(e, t) {
	for (let n = 0; n < t; n += 2) {
		let t = e[n], r = e[n + 1];
		e[n] = hb(t & 65535 | r << 16), e[n + 1] = hb(t >>> 16 | r & 0xffff0000);
	}
}
function vb(e) {
	e[2] = ~e[2], e[3] = ~e[3], e[14] = ~e[14], e[15] = ~e[15], e[16] = ~e[16], e[17] = ~e[17], e[28] = ~e[28], e[29] = ~e[29], e[34] = ~e[34], e[35] = ~e[35], e[44] = ~e[44], e[45] = ~e[45];
}
var yb = /* @__PURE__ */ new Int32Array(50);
function bb() {
	for (let e = 0; e < 50; e++) yb[e] = 0;
}
function xb(e, t, n, r, i, a) {
	gb(e, 50), vb(e);
	for (let o = 0; o < r; o++, n += i) {
		for (let r = 0; r < i; r += 2) {
			let i = mb(t[n + r]), a = mb(t[n + r + 1]);
			e[r] ^= i & 65535 | a << 16, e[r + 1] ^= i >>> 16 | a & 0xffff0000;
		}
		pb(e, yb, a);
	}
	vb(e), _b(e, 50), bb();
}
function Sb(e, t, n, r, i, a, o, s) {
	for (let n = 0; n < t; n++) a[n] = e[n];
	a[t] ^= n;
	let c = (t >>> 3) + 1 << 1, l = t >= r - 8;
	l && (a[r - 1] ^= 128), ub(o), gb(s, c), l || (s[(r >>> 2) - 1] = -0x80000000), vb(s), pb(s, yb, 24), vb(s), _b(s, i + 7 >>> 3 << 1), ub(o), bb();
	let u = new Uint8Array(i);
	for (let e = 0; e < i; e++) u[e] = a[e];
	return u;
}
var Cb = class e {
	state;
	pos = 0;
	posOut = 0;
	finished = !1;
	state32;
	stateI32;
	destroyed = !1;
	blockLen;
	suffix;
	outputLen;
	canXOF = !1;
	constructor(e, t, n) {
		this.blockLen = e, this.suffix = t, this.outputLen = n;
		let r = /* @__PURE__ */ new ArrayBuffer(200);
		this.state = new Uint8Array(r), this.state32 = new Uint32Array(r), this.stateI32 = new Int32Array(r);
	}
	clone() {
		return this._cloneInto();
	}
	keccak() {
		let { state32: e } = this;
		ub(e), function(e, t) {
			gb(e, 50), vb(e), pb(e, yb, t), vb(e), _b(e, 50), bb();
		}(this.stateI32, 24), ub(e), this.posOut = 0, this.pos = 0;
	}
	update(e) {
		sb(this), ob(e);
		let { blockLen: t, state: n, stateI32: r } = this, i = e.length, a = t >>> 2, o = e.byteOffset % 4 == 0 && i >= t ? new Int32Array(e.buffer, e.byteOffset, Math.floor(e.byteLength / 4)) : void 0;
		for (let s = 0; s < i;) {
			if (o !== void 0 && this.pos === 0 && s % 4 == 0 && i - s >= t) {
				let e = Math.floor((i - s) / t);
				if (cb && e >= 2) {
					xb(r, o, s / 4, e, a, 24), s += e * t, this.posOut = 0;
					continue;
				}
				for (let e = 0, t = s / 4; e < a; e++) r[e] ^= o[t + e];
				s += t, this.keccak();
				continue;
			}
			let c = Math.min(t - this.pos, i - s);
			for (let t = 0; t < c; t++) n[this.pos++] ^= e[s++];
			this.pos === t && this.keccak();
		}
		return this;
	}
	digestInto(e) {
		sb(this), function(e, t) {
			ob(e, void 0, "output");
			let n = t.outputLen;
			if (!(e.length >= n)) throw RangeError("\"output\" expected length >= " + n);
		}(e, this), this.finished = !0;
		let { state: t, suffix: n, pos: r, blockLen: i, outputLen: a } = this;
		t[r] ^= n, t[i - 1] ^= 128, this.keccak();
		for (let n = 0; n < a; n++) e[n] = t[n];
		this.destroy();
	}
	digest() {
		sb(this);
		let e = new Uint8Array(this.outputLen);
		return this.digestInto(e), e;
	}
	destroy() {
		this.destroyed = !0, this.state.fill(0);
	}
	_cloneInto(t) {
		let { blockLen: n, suffix: r, outputLen: i } = this;
		return t ||= new e(n, r, i), t.blockLen = n, t.state32.set(this.state32), t.pos = this.pos, t.posOut = this.posOut, t.finished = this.finished, t.suffix = r, t.outputLen = i, t.destroyed = this.destroyed, t;
	}
}, wb = /* @__PURE__ */ ((e, t, n, r) => {
	let i = function(e, t) {
		return function(e, t, n) {
			let r = t(void 0);
			return e.outputLen = r.outputLen, e.blockLen = r.blockLen, e.canXOF = r.canXOF, e.create = (e) => t(e), n && Object.assign(e, n), Object.freeze(e);
		}((t, n) => {
			let r = e(n);
			try {
				return r.update(t).digest();
			} catch (e) {
				throw r.destroy(), e;
			}
		}, e, t);
	}(() => new Cb(t, e, n), r), a = /* @__PURE__ */ new ArrayBuffer(200), o = new Uint8Array(a), s = new Uint32Array(a), c = new Int32Array(a), l = !1;
	return db(i, 135, (r, i) => {
		let u = !l, d = u ? a : /* @__PURE__ */ new ArrayBuffer(200), f = u ? o : new Uint8Array(d), p = u ? s : new Uint32Array(d), m = u ? c : new Int32Array(d);
		u && (l = !0);
		try {
			return Sb(r, i, e, t, n, f, p, m);
		} finally {
			for (let e = 0; e < 50; e++) m[e] = 0;
			u && (l = !1);
		}
	});
})(6, 136, 32, { oid: Uint8Array.from([
	6,
	9,
	96,
	134,
	72,
	1,
	101,
	3,
	4,
	2,
	8
]) }), 
// src/lib/account/sha3.ts
Tb = /* @__PURE__ */ e({ sha3_256: () => wb }), 
// src/lib/account/kem.ts
{ subtle: Eb } = crypto, e8 = Eb, t8 = { name: "ML-KEM-768" }, n8 = "raw-public", r8 = async (e, t) => new Uint8Array(await Eb.deriveBits({
	name: "X25519",
	public: t
}, e, 256)), i8 = async (e, t = "raw") => new Uint8Array(await Eb.exportKey(t, e)), a8 = new x0(), o8 = {
	id: 16,
	async generate() {
		let e = await Eb.generateKey({
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, ["deriveBits"]);
		return function(e, t) {
			return {
				publicKey: t,
				async decapsulate(n) {
					let r = {
						privateKey: e,
						publicKey: await s8(t)
					};
					return new Uint8Array(await a8.decap({
						enc: n,
						recipientKey: r
					}).catch(() => {
						throw k();
					}));
				}
			};
		}(e.privateKey, await i8(e.publicKey));
	},
	async encapsulate(e) {
		let { enc: t, sharedSecret: n } = await a8.encap({ recipientPublicKey: await s8(e) });
		return {
			enc: new Uint8Array(t),
			secret: new Uint8Array(n)
		};
	}
}, s8 = (e) => a8.deserializePublicKey(e).catch(() => {
	throw k();
}), c8 = 1184, l8 = 1088, u8 = {
	id: 25722,
	async generate() {
		let [e, t] = await Promise.all([Eb.generateKey(t8, !1, ["encapsulateBits", "decapsulateBits"]), Eb.generateKey("X25519", !1, ["deriveBits"])]);
		return function(e, t, n) {
			return {
				publicKey: n,
				async decapsulate(r) {
					if (r.length !== 1120) throw k();
					let i = r.slice(l8), a = await Eb.importKey("raw", i, "X25519", !0, []), o = await e8.decapsulateBits("ML-KEM-768", e, r.slice(0, l8));
					return d8(new Uint8Array(o), await r8(t, a), i, n.slice(c8));
				}
			};
		}(e.privateKey, t.privateKey, y(await i8(e.publicKey, n8), await i8(t.publicKey)));
	},
	async encapsulate(e) {
		if (e.length !== 1216) throw k();
		let t = e.slice(c8), [n, r, i] = await Promise.all([
			Eb.importKey(n8, e.slice(0, c8), t8, !0, ["encapsulateBits"]).catch(() => {
				throw k();
			}),
			Eb.importKey("raw", t, "X25519", !0, []),
			Eb.generateKey("X25519", !1, ["deriveBits"])
		]), { sharedKey: a, ciphertext: o } = await e8.encapsulateBits("ML-KEM-768", n), s = await i8(i.publicKey), c = await d8(new Uint8Array(a), await r8(i.privateKey, r), s, t);
		return {
			enc: y(new Uint8Array(o), s),
			secret: c
		};
	}
};
async function d8(e, t, n, r) {
	let { sha3_256: i } = await Tb, a = y(e, t, n, r, v("\\.//^\\")), o = i(a);
	for (let n of [
		e,
		t,
		a
	]) n.fill(0);
	return o;
}
var f8, 
// src/lib/e2ee/connectorcert.ts
p8 = 2400, m8 = 5, h8 = 2 ** 40, g8 = 8192, _8 = 3e5, v8 = 864e5, y8 = [
	"recorder",
	"telephone",
	"streaming",
	"captions"
], b8 = (e, ...t) => y(v(`${e}\0`), ...t.map(x));
function x8(e) {
	let t = new ee(e), [n, r] = [t.bytes16(), t.bytes16()], i = Array.from({ length: t.integer(1) }, () => t.bytes16());
	t.end();
	let a = new ee(n), o = a.integer(1), s = () => String.fromCharCode(...a.take(a.integer(1) + 1)), [c, l, u] = [
		s(),
		s(),
		s()
	], [d, f, p] = [
		a.take(32),
		a.integer(8),
		a.integer(8)
	];
	a.end();
	let m = f < p && p < h8 && (p - f) * 1e3 <= v8;
	if (o !== 1 || !m || i.length > m8 || e.length > p8) throw Error("e2ee: malformed connector certificate");
	return {
		domain: c,
		type: l,
		account: u,
		key: d,
		from: f * 1e3,
		until: p * 1e3,
		chain: i,
		statement: n,
		signature: r
	};
}
async function S8(e, t) {
	try {
		let n = T(e), r = new ee(n), [i, a, o] = [
			x8(r.bytes16()),
			r.bytes16(),
			r.take(64)
		];
		if (r.end(), w(n) !== e || i.type !== t.kind || !y8.includes(t.kind) || a.length !== 65) return null;
		await crypto.subtle.importKey("raw", a, {
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, []);
		let s = b8("sotto connector 1 leaf", v(t.room), v(t.participant), t.signatureKey, a);
		return await h1(i.key, s, o) ? {
			subject: t,
			encryptionKey: a,
			certificate: i
		} : null;
	} catch {
		return null;
	}
}
async function C8({ certificate: e }, t, n, r, i) {
	let a = e.chain.length > 0;
	if (e.domain !== t.domain) return "invalid";
	let { statement: o, signature: s, from: c } = e;
	return await i({
		message: y(v("sotto kms 1 connector\0"), o),
		signature: s,
		chain: a ? e.chain : t.chain,
		at: c
	}, t) ? !(n >= e.from - _8) || !r && n > e.until + _8 ? "invalid" : n > e.until + v8 ? "uncertified" : "certified" : a ? "invalid" : "uncertified";
}
async function w8({ subject: e, encryptionKey: t }, n, r, i) {
	if (r.length > g8) throw new l("too_large");
	let a = b8(`sotto connector 1 ${i ? "" : "unsigned "}secret`, v(e.room), v(e.participant), v(n), t), o = y(a, r), s = i ? y(await i(o), r) : y(r);
	try {
		let { enc: e, context: n } = await T6(o8, C6, t, a);
		return y(e, await n.seal(s));
	} finally {
		for (let e of [o, s]) e.fill(0);
	}
}
// src/lib/wire.ts
var T8 = "sotto.v1", E8 = {
	frameBytes: 65536,
	chatBytes: 2048,
	nameChars: 64,
	publications: 8,
	tracksPerRequest: 64,
	viewPixels: 16384
}, 
// src/lib/e2ee/connectors.ts
ex = 3e4, tx = 12e4, nx = class {
	self;
	kind;
	requestedUntil = -1e400;
	admitted = null;
	constructor(e, t) {
		this.self = e, this.kind = t;
	}
	get isClaimed() {
		return this.admitted !== null;
	}
	grant(e, t = ex) {
		this.requestedUntil = e + t;
	}
	cancel() {
		this.requestedUntil = -1e400;
	}
	noteLeft(e, t = !1) {
		this.admitted?.participant === e && (this.admitted = null, t && this.grant(performance.now(), tx));
	}
	admit(e, t) {
		return e.connector?.admittedBy !== this.self || e.connector.kind !== this.kind ? !1 : this.admitted?.participant === e.participant ? this.admitted.connector?.key === e.connector.key : t > this.requestedUntil ? !1 : (this.cancel(), this.admitted = e, !0);
	}
}, 
// src/lib/e2ee/telephones.ts
rx = {
	admit: 6e4,
	dial: 18e4
}, ix = class {
	self;
	consents = /* @__PURE__ */ new Map();
	resumableUntil = /* @__PURE__ */ new Map();
	constructor(e) {
		this.self = e;
	}
	grant(e, t, n, r = "telephone") {
		if (this.consents.has(e)) return;
		let i = new nx(this.self, r);
		i.grant(t, n), this.consents.set(e, i);
	}
	cancel(e) {
		this.consents.get(e)?.isClaimed === !1 && this.consents.delete(e);
	}
	noteLeft(e) {
		for (let t of this.consents.values()) t.noteLeft(e);
	}
	noteEpoch(e, t) {
		for (let [e, n] of this.resumableUntil) this.resumableUntil.set(e, Math.min(n, t + rx.admit));
		for (let { connector: t } of e) t?.kind === "telephone" && t.admittedBy === this.self && this.resumableUntil.set(t.key, 1e400);
	}
	admit(e, t) {
		let { connector: n } = e;
		return this.consents.get(n?.admission ?? "")?.admit(e, t) ? !0 : n?.kind === "telephone" && n.admittedBy === this.self && t <= (this.resumableUntil.get(n.key) ?? -1e400);
	}
}, 
// src/lib/e2ee/plainsession.ts
ax = [
	"microphone",
	"camera",
	"screen",
	"screen-audio"
];
function ox(e) {
	let t = { ...e };
	return delete t.sealed, t;
}
var sx = class {
	cipher = {
		sealObject: () => this.maySend ? Promise.resolve("") : Promise.reject(new l("e2ee_consent")),
		openObject: async () => null,
		acceptsPlaintext: async () => !0
	};
	consent;
	send;
	constructor(e, t) {
		this.consent = e, this.send = t;
	}
	get maySend() {
		return this.consent.allowsPlaintext;
	}
	start(e) {
		let t = this.maySend;
		this.consent.onChange(() => {
			if (t !== this.maySend) {
				t = this.maySend;
				for (let t of ax) e(t).catch((e) => A(t, String(e)));
			}
		}), this.consent.requirePlaintext(["client"]), this.consent.require("uncertified", []);
	}
	async request(e, t) {
		if ([
			"chat",
			"chat.edit",
			"caption",
			"poll.create",
			"poll.vote",
			"whiteboard.write"
		].includes(e) && !this.maySend) throw new l("e2ee_consent");
		let n = await this.send(e, t);
		return e === "history" ? {
			...n,
			lines: n.lines.map(ox)
		} : n;
	}
	receive(e, t) {
		t(e.type === "chat" || e.type === "chatEdited" || e.type === "caption" ? ox(e) : e);
	}
}, 
// src/lib/meeting/state.ts
cx = {
	on: !1,
	busy: !1,
	problem: "",
	track: ""
}, lx = {
	unrecorded: [],
	recorderLost: !1,
	recordingLacksKey: !1
}, ux = {
	active: !1,
	since: 0,
	by: ""
}, dx = {
	lobby: !1,
	locked: !1
}, fx = {
	rooms: [],
	endsAt: 0
}, px = {
	microphone: [],
	camera: [],
	speaker: []
};
function mx(e, t, n = e2) {
	return {
		screen: "start",
		page: "mine",
		room: "",
		linkedRoom: "",
		name: e,
		busy: "",
		problem: "",
		needsOwner: !1,
		over: "left",
		devices: px,
		code: "",
		when: null,
		scheduled: null,
		planned: null,
		lobby: "",
		unencryptedWait: "",
		lobbyDisconnected: !1,
		retryInSeconds: 0,
		queuePosition: 0,
		me: "",
		role: "participant",
		people: [],
		slots: [],
		speaker: "",
		spoke: "",
		encryption: s3,
		consent: v6,
		application: null,
		recording: ux,
		...lx,
		canRecord: !1,
		recordingSpaceLow: !1,
		recordingBusy: !1,
		door: dx,
		rules: {},
		isAskedToUnmute: !1,
		guard: null,
		knocks: [],
		dialIn: {},
		mayDial: !1,
		calls: [],
		own: {
			microphone: cx,
			camera: cx,
			screen: cx
		},
		link: "joining",
		media: "connecting",
		receivers: 0,
		soundBlocked: !1,
		interruptedStream: "",
		breakouts: fx,
		breakout: "",
		reactions: [],
		captionsIn: "",
		captions: [],
		quality: {},
		pinned: "",
		look: n,
		panel: "",
		dialog: "",
		dialogSubject: "",
		confirming: "",
		chat: [],
		passages: [],
		mine: [],
		editing: "",
		draft: "",
		draftStatus: "",
		unread: 0,
		unreadFrom: "",
		notices: [],
		language: t
	};
}
var hx = (e) => !e.broadcast && (!e.connector || e.connector === "telephone"), 
// src/lib/e2ee/alarms.ts
gx = 3e4, _x = class {
	request;
	reportedAt = /* @__PURE__ */ new Map();
	constructor(e) {
		this.request = e;
	}
	report(e, t) {
		t - (this.reportedAt.get(e) ?? -1e400) < gx || (this.reportedAt.set(e, t), this.request("e2ee.alarm", { alarm: e }).catch(() => void 0));
	}
}, 
// src/lib/e2ee/chatkeys.ts
vx = 16, yx = 12, bx = 1024, xx = /* @__PURE__ */ new Uint8Array();
async function Sx(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(yx));
	return y(r, await pv.encrypt(e, r, t, n));
}
function Cx(e) {
	let t = [];
	for (let n = new ee(e); n.left > 0;) t.push([n.integer(4), n.take(vx)]);
	return t;
}
var wx = class {
	keys = /* @__PURE__ */ new Map();
	earlier = /* @__PURE__ */ new Map();
	restore(e, t) {
		let n = Cx(e);
		n.every(([e]) => e <= t) && (this.earlier = new Map(n));
	}
	serialize() {
		return y(...[...new Map([...this.earlier, ...this.keys])].slice(-1024).flatMap(([e, t]) => [b(e, 4), t]));
	}
	add(e, t) {
		if (this.keys.has(e) || this.keys.set(e, t), this.keys.size <= bx) return;
		let n = Math.min(...this.keys.keys());
		this.keys.get(n)?.fill(0), this.keys.delete(n);
	}
	async wrap(e) {
		let t = this.serialize(), n = await Sx(e, xx, t);
		return t.fill(0), w(n);
	}
	async unwrap(e, t, n) {
		let r = new ee(T(t)), i = await pv.decrypt(e, r.take(yx), xx, r.take(r.left));
		for (let [e, t] of Cx(i)) e < n && this.add(e, t);
		i.fill(0);
	}
	async seal(e, t, n) {
		let r = this.keys.get(e);
		if (!r) throw Error("e2ee: no chat key");
		let i = b(e, 4);
		return w(y(i, await Sx(r, y(i, v(t)), v(JSON.stringify(n)))));
	}
	async open(e, t) {
		let n = new ee(T(t)), r = n.integer(4), i = n.take(yx), a = this.keys.get(r) ?? this.earlier.get(r);
		return a ? {
			fields: x4(await pv.decrypt(a, i, y(b(r, 4), v(e)), n.take(n.left))),
			nonce: D(i)
		} : null;
	}
	erase() {
		for (let e of [this.keys, this.earlier]) {
			for (let t of e.values()) t.fill(0);
			e.clear();
		}
	}
}, 
// src/lib/e2ee/certifications.ts
Tx = 5e3, Ex = 6e4, e5 = 6e4, t5 = 1e3, n5 = 15e3, r5 = 3e4, i5 = 3e3, a5 = ({ connector: e }) => e !== void 0 && e.kind !== "viewers", o5 = ({ participant: e, connector: t }) => JSON.stringify([e, t?.key]), s5 = class {
	provider;
	room;
	changed;
	checks = /* @__PURE__ */ new Map();
	trustByServiceKey = /* @__PURE__ */ new Map();
	request = null;
	retryTimer;
	closed = !1;
	constructor(e, t, n) {
		this.provider = e, this.room = t, this.changed = n;
	}
	prefetch() {
		this.fetchTrust(performance.now() - r5, !1);
	}
	async verify(e, t) {
		await Promise.all(e.map((e) => this.startCheck(e, t)));
	}
	describe(e) {
		return !e.connector || !a5(e) ? e : {
			...e,
			connector: {
				...e.connector,
				certification: this.checks.get(o5(e))?.result ?? { state: "checking" }
			}
		};
	}
	findProof(e) {
		let t = this.checks.get(o5(e));
		return t?.result.state === "certified" ? t.proof : null;
	}
	isUnverified(e) {
		let t = this.checks.get(o5(e));
		return t?.result.state === "uncertified" && t.proof !== null;
	}
	retain(e) {
		let t = new Set(e.filter(a5).map(o5));
		for (let e of this.checks.keys()) t.has(e) || this.checks.delete(e);
	}
	close() {
		this.closed = !0, clearTimeout(this.retryTimer);
	}
	startCheck(e, t) {
		let n = n3(e);
		if (!n.connector || !a5(n)) return null;
		let r = this.checks.get(o5(n));
		if (r && (r.result.state === "invalid" || S(r.credential, e.credential))) return r.done;
		let i = {
			credential: e.credential,
			seenAt: performance.now(),
			wasPresent: t,
			proof: null,
			result: { state: "uncertified" },
			done: Promise.resolve()
		};
		this.checks.set(o5(n), i);
		let { kind: a } = n.connector, { certificate: o } = x4(e.credential);
		return typeof o != "string" || o === "" || !y8.includes(a) ? null : (i.result = r?.result ?? { state: "checking" }, i.done = S8(o, {
			kind: a,
			room: this.room,
			participant: n.participant,
			signatureKey: e.signatureKey
		}).then((e) => (i.proof = e, this.settle(i))), i.done);
	}
	async settle(e) {
		let { proof: t, seenAt: n, wasPresent: r, result: i } = e;
		if (!t) {
			e.result = { state: "invalid" };
			return;
		}
		let a = w(t.certificate.key), o = async (e) => {
			if (!e || !this.provider.verifyStatement) return null;
			let i = await C8(t, e, e.clockAtZero + n, r, this.provider.verifyStatement);
			i === "certified" && this.trustByServiceKey.set(a, e);
			let { basis: o, fingerprint: s } = e.service;
			return i === "certified" ? {
				state: i,
				organization: e.domain,
				account: t.certificate.account,
				basis: o,
				fingerprint: s
			} : { state: i };
		}, s = async (e) => o(await this.fetchTrust(e, t.certificate.chain.length === 0)), c = await o(this.trustByServiceKey.get(a));
		if (c?.state !== "certified" && (c = await s(n - e5)), c?.state !== "certified" && (c = await s(c ? n : n - n5) ?? c), !c && e.result !== i) return;
		e.result = c ?? { state: "uncertified" };
		let l = !c && performance.now() - n < r5 ? i5 : r5;
		e.result.state === "uncertified" && !this.closed && (this.retryTimer ??= setTimeout(() => void this.retry(), l));
	}
	async retry() {
		this.retryTimer = void 0, this.request = null, await this.settleUnverified();
	}
	async settleUnverified() {
		await Promise.all([...this.checks.values()].filter(({ proof: e, result: t }) => e && t.state === "uncertified").map((e) => this.settle(e))), this.changed();
	}
	fetchTrust(e, t) {
		if (this.request && this.request.at >= e && (this.request.withChain || !t)) return this.request.trust;
		let n = performance.now(), r = new Promise((e) => {
			let i = !1, a = setTimeout(() => {
				i = !0, e(null);
			}, Tx);
			Promise.resolve(this.provider.fetchKmsTrust?.(t)).then((r) => {
				let a = r ? {
					...r,
					clockAtZero: Date.now() + r.clockOffsetMs - performance.now()
				} : null;
				e(a), !a || !i || this.closed || performance.now() - n > Ex || (this.request = {
					at: n,
					withChain: t,
					trust: Promise.resolve(a)
				}, this.settleUnverified());
			}).catch((t) => {
				A("KMS roots unavailable", d(t).code), this.request?.trust === r && performance.now() - n < t5 && (this.request = null), e(null);
			}).finally(() => clearTimeout(a));
		});
		return this.request = {
			at: n,
			withChain: t,
			trust: r
		}, r;
	}
}, 
// src/lib/e2ee/connectorguard.ts
c5 = 6e4, l5 = 2e4, u5 = (e) => e.connector?.certification?.state, d5 = (e) => ({
	topic: "uncertified",
	id: f3(e) ?? "",
	name: e.name
}), f5 = class {
	certifications;
	self;
	hooks;
	waiting = /* @__PURE__ */ new Map();
	unverifiedSince = /* @__PURE__ */ new Map();
	declined = /* @__PURE__ */ new Set();
	forged = /* @__PURE__ */ new Set();
	requiredKinds = null;
	constructor(e, t, n) {
		this.self = t, this.hooks = n, this.certifications = new s5(n.identity, e, n.changed);
	}
	async mayAdd(e, t) {
		await this.certifications.verify([t], !1);
		let { participant: n, name: r } = e, i = u5(this.certifications.describe(e));
		if (i === "invalid" && this.hooks.alarm({
			kind: "certificate",
			name: r
		}), i === "invalid" || this.declined.has(n)) return this.stopWaiting(n), !1;
		if (i !== "uncertified" || this.hooks.sendConsent.hasAgreed(d5(e))) return this.stopWaiting(n), !0;
		if (this.certifications.isUnverified(e)) {
			let e = this.unverifiedSince.get(n) ?? performance.now();
			if (this.unverifiedSince.set(n, e), performance.now() - e < l5) return !1;
		}
		return this.waiting.has(n) || this.waiting.set(n, setTimeout(() => this.decline(n), c5)), this.hooks.sendConsent.askToAdd(d5(e), () => [...this.waiting.keys()].forEach((e) => this.decline(e))), !1;
	}
	isDeferred(e) {
		return this.waiting.has(e) || this.unverifiedSince.has(e);
	}
	stopWaiting(e) {
		this.unverifiedSince.delete(e), clearTimeout(this.waiting.get(e)), this.waiting.delete(e) && this.waiting.size === 0 && this.hooks.sendConsent.endAsking();
	}
	review(e) {
		let t = e.filter((e) => u5(e) === "invalid"), n = this.forged;
		this.forged = new Set(t.map((e) => e.participant));
		for (let { participant: e, name: r } of t) n.has(e) || this.hooks.alarm({
			kind: "certificate",
			name: r
		});
		let r = new Map(e.filter((e) => u5(e) === "uncertified").map(d5).map((e) => [e.id, e])), i = [...r.keys()].join();
		return i !== this.requiredKinds && (this.requiredKinds = i, this.hooks.sendConsent.require("uncertified", [...r.values()])), t.length > 0;
	}
	seal(e, t, n) {
		return this.hooks.withEpoch(async ({ members: r, mls: i }) => {
			let a = [...r.values()].find((t) => t.participant === e && t.connector?.admittedBy === this.self), o = a && this.certifications.findProof(a);
			if (!o) throw new l("connector_uncertified");
			return w8(o, t, n, (e) => i.sign(e));
		});
	}
	close() {
		this.certifications.close();
		for (let e of this.waiting.keys()) this.stopWaiting(e);
	}
	decline(e) {
		this.stopWaiting(e), this.declined.add(e), this.hooks.remove(e);
	}
}, 
// src/lib/e2ee/framewatch.ts
p5 = 10, m5 = 3, h5 = 10, g5 = 3, _5 = 60, v5 = 3, y5 = 30;
function b5({ slots: e, people: t }) {
	let n = new Set(e.map((e) => e.track));
	return t.flatMap(({ id: t, tracks: r, connected: i }) => r.filter(({ id: e }) => n.has(e)).flatMap(({ id: n, source: r }) => e.filter((e) => e.track === n).map(({ mid: e }) => ({
		mid: e,
		participant: t,
		source: r,
		connected: i
	}))));
}
var x5 = class {
	needsSignalingCheck = !1;
	history = [];
	undecryptable = [];
	suspicions = /* @__PURE__ */ new Map();
	mismatches = [];
	reportsSinceSuspect = 1e400;
	unansweredSeen = 0;
	unansweredWhileSuspect = 0;
	observe(e, t, n, r = 0) {
		let i = this.suspicions;
		this.suspicions = /* @__PURE__ */ new Map(), this.needsSignalingCheck = !1;
		let a = e.flatMap((e) => t(e.mid).map((t) => ({
			report: e,
			owner: t
		})));
		return this.history = [...this.history, a].slice(-30), this.ageMismatches(t, r, e.length > 0), a.flatMap((e) => {
			let { participant: t } = e.owner, r = this.history.map((t) => t.find((t) => t.report.mid === e.report.mid && re(t.owner, e.owner))), a = (e) => r.slice(-10).reduce((t, n) => t + (n?.report[e] ?? 0), 0), o = JSON.stringify([
				e.report.mid,
				t,
				e.owner.source
			]), s = i.get(o) ?? n, c = r.length === y5 && r.every((e) => e && S5(e));
			c && this.suspicions.set(o, s);
			let l = c && this.confirmSuspicion(n - s);
			return l && !this.undecryptable.some((t) => re(t, e.owner)) && this.undecryptable.push(e.owner), [
				["tampered", e.report.forged > 0 && a("forged") >= m5],
				["replayed", e.report.replayed > 0 && a("replayed") >= h5],
				["swapped", w5(e) && this.confirmMismatch(e, n)],
				["undecryptable", l]
			].filter(([, e]) => e).map(([e]) => ({
				kind: e,
				participant: t
			}));
		});
	}
	listDroppedSlots() {
		let [e = [], ...t] = this.history.slice(-2).map((e) => e.filter(C5).map((e) => e.report.mid));
		return e.filter((e) => t.length > 0 && t.every((t) => t.includes(e)));
	}
	takeRecovered() {
		let e = this.undecryptable;
		return this.undecryptable = e.filter((e) => !this.history.at(-1)?.some((t) => re(t.owner, e) && t.report.decrypted > 0)), e.map((e) => e.participant).filter((e) => !this.undecryptable.some((t) => t.participant === e));
	}
	confirmSuspicion(e) {
		return this.needsSignalingCheck ||= e < v5, e >= v5;
	}
	ageMismatches(e, t, n) {
		this.mismatches = this.mismatches.filter((t) => t.quietReports++ < p5 && e(t.mid).some((e) => re(e, t.owner))), ++this.reportsSinceSuspect > _5 && (this.unansweredWhileSuspect = 0), n && this.reportsSinceSuspect <= p5 && t > this.unansweredSeen && this.unansweredWhileSuspect++, this.unansweredSeen = t;
	}
	confirmMismatch({ report: { mid: e }, owner: t }, n) {
		let r = this.mismatches.find((n) => n.mid === e && re(n.owner, t));
		return r || this.mismatches.push(r = {
			mid: e,
			owner: t,
			reports: 0,
			quietReports: 0
		}), r.quietReports = 0, ++r.reports < g5 ? !1 : (this.reportsSinceSuspect = 0, r.since ??= n, this.confirmSuspicion(Math.max(n - r.since, this.unansweredWhileSuspect)));
	}
}, S5 = ({ report: e, owner: t }) => t.connected && e.undecryptable > 0 && e.decrypted + e.plaintext === 0, C5 = ({ report: e }) => e.undecryptable + e.forged > 0 && e.decrypted + e.plaintext === 0;
function w5({ report: { origin: e }, owner: t }) {
	return e !== null && !re(e, t);
}
// src/lib/account/device.ts
var { subtle: T5 } = crypto;
async function E5() {
	try {
		return await e7(await T5.generateKey("Ed25519", !1, ["sign", "verify"]));
	} catch {
		return e7(await T5.generateKey({
			name: "ECDSA",
			namedCurve: "P-256"
		}, !1, ["sign", "verify"]));
	}
}
async function e7({ privateKey: e, publicKey: t }) {
	let { x: n = "", y: r = "" } = await T5.exportKey("jwk", t);
	return {
		key: e,
		jwk: r ? {
			kty: "EC",
			crv: "P-256",
			x: n,
			y: r
		} : {
			kty: "OKP",
			crv: "Ed25519",
			x: n
		}
	};
}
async function t7({ key: e }, t) {
	return new Uint8Array(await T5.sign(e.algorithm.name === "ECDSA" ? {
		name: "ECDSA",
		hash: "SHA-256"
	} : "Ed25519", e, t));
}
async function n7(e, { method: t, url: n, token: r, nonce: i }, a = Date.now()) {
	let o = {
		jti: r7(),
		htm: t,
		htu: n.replace(/[?#].*$/, ""),
		iat: Math.floor(a / 1e3)
	};
	r && (o.ath = w(await O(v(r)))), i && (o.nonce = i);
	let s = [{
		typ: "dpop+jwt",
		alg: e.jwk.kty === "EC" ? "ES256" : "EdDSA",
		jwk: e.jwk
	}, o].map((e) => w(v(JSON.stringify(e)))).join(".");
	return `${s}.${w(await t7(e, v(s)))}`;
}
function r7() {
	return w(crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(18)));
}
async function i7(e) {
	let t = /-----BEGIN PRIVATE KEY-----([\s\w+/=]+)-----END/.exec(e)?.[1];
	if (!t) throw TypeError("the key must be in PKCS #8 and PEM");
	let n = Uint8Array.from(atob(t), (e) => e.charCodeAt(0)), r = await T5.importKey("pkcs8", n, "Ed25519", !0, ["sign"]).catch(() => T5.importKey("pkcs8", n, {
		name: "ECDSA",
		namedCurve: "P-256"
	}, !0, ["sign"]));
	return e7({
		privateKey: await T5.importKey("pkcs8", n, r.algorithm, !1, ["sign"]),
		publicKey: r
	});
}
// src/lib/account/attestation.ts
var { subtle: a7 } = crypto, o7 = ({ room: e, participant: t, signatureKey: n }) => y(v("sotto e2ee 1 leaf"), b(0, 1), x(v(e)), x(v(t)), x(n));
async function s7(e, t, n) {
	return {
		attestation: t,
		key: e.jwk,
		signature: w(await t7(e, o7(n)))
	};
}
async function c7(e, t, n) {
	try {
		let { attestation: r, key: i, signature: a } = e, o = await l7(r, n), s = u7(i);
		if (!o || o.jkt !== w(await O(v(JSON.stringify(s))))) return null;
		if (s.kty !== "EC") return await h1(T(s.x), o7(t), T(a)) ? o : null;
		let c = {
			name: "ECDSA",
			namedCurve: "P-256",
			hash: "SHA-256"
		}, l = await a7.importKey("jwk", s, c, !1, ["verify"]);
		return await a7.verify(c, l, T(a), o7(t)) ? o : null;
	} catch {
		return null;
	}
}
async function l7(e, t) {
	let [n, r = "", i = "", ...a] = e.split(".");
	if (n !== "sa1" || a.length > 0) return null;
	for (let e of t) if (await h1(e, v(`${n}.${r}`), T(i))) return JSON.parse(new TextDecoder().decode(T(r)));
	return null;
}
function u7(e) {
	return e.kty === "EC" ? {
		crv: "P-256",
		kty: "EC",
		x: e.x,
		y: e.y
	} : {
		crv: "Ed25519",
		kty: "OKP",
		x: e.x
	};
}
// src/lib/e2ee/identities.ts
var d7 = 6e4, f7 = 2e3, p7 = 6e4, m7 = 864e5, h7 = class {
	service = null;
	provider;
	room;
	changed;
	joinTimes = /* @__PURE__ */ new Map();
	sources = /* @__PURE__ */ new Set();
	checks = /* @__PURE__ */ new Map();
	pending = /* @__PURE__ */ new Set();
	issuer = null;
	running = !1;
	retryMs = f7;
	retryTimer;
	constructor(e, t, n) {
		this.provider = e, this.room = t, this.changed = n;
	}
	noteRoster(e) {
		this.noteJoins("roster", e);
	}
	noteLeaves(e) {
		let t = e.map((e) => ({
			...e,
			participant: e3(e.credential).participant
		}));
		this.noteJoins("group", t.map((e) => e.participant));
		let n = this.checks;
		this.checks = /* @__PURE__ */ new Map();
		for (let { participant: e, credential: r, signatureKey: i } of t) {
			let t = E4(r).fields.identity;
			if (t === void 0) continue;
			let a = n.get(e);
			a && S(a.leaf.signatureKey, i) && (a.credential === r || S(a.credential, r)) || (a = {
				leaf: {
					room: this.room,
					participant: e,
					signatureKey: i
				},
				credential: r,
				proof: t,
				seenAt: Date.now(),
				result: { state: "checking" }
			}, this.pending.add(a)), this.checks.set(e, a);
		}
		for (let e of this.pending) this.checks.get(e.leaf.participant) !== e && this.pending.delete(e);
		this.retryTimer === void 0 ? this.run() : this.markPendingUnverified();
	}
	describe(e) {
		let t = this.checks.get(e.participant)?.result;
		return t ? {
			...e,
			identity: t
		} : e;
	}
	close() {
		clearTimeout(this.retryTimer), this.pending.clear();
	}
	noteJoins(e, t) {
		let n = Date.now() - (this.sources.has(e) ? 0 : m7);
		this.sources.add(e);
		for (let e of t) this.joinTimes.has(e) || this.joinTimes.set(e, n);
	}
	async run() {
		if (!(this.running || this.pending.size === 0)) {
			this.running = !0;
			try {
				for (let e of this.pending) await cv(), e.result = await this.verify(e), this.pending.delete(e);
				this.retryMs = f7;
			} catch (e) {
				let { code: t } = d(e);
				A("identity service unavailable", t), this.service = t === "identity_changed" || t === "untrusted" ? "mismatch" : "unreachable", this.markPendingUnverified(), this.pending.size > 0 && this.scheduleRetry();
			}
			this.running = !1, this.changed();
		}
	}
	scheduleRetry() {
		this.retryTimer = setTimeout(() => {
			this.retryTimer = void 0, this.run();
		}, this.retryMs), this.retryMs = Math.min(2 * this.retryMs, p7);
	}
	markPendingUnverified() {
		for (let e of this.pending) e.result = { state: "unverified" };
	}
	async verify({ leaf: e, proof: t, seenAt: n }) {
		let r = await this.issuerSince(n - d7), i = await c7(t, e, r.keys);
		i ||= (r = await this.issuerSince(n), await c7(t, e, r.keys));
		let a = (this.joinTimes.get(e.participant) ?? n) + r.clockOffsetMs;
		return !i || !(a < i.exp * 1e3) ? { state: "unverified" } : {
			state: "verified",
			name: C4(i.name),
			email: i.email,
			organization: i.org,
			...i.sub && { account: `${i.sub}@${i.org}` }
		};
	}
	async issuerSince(e) {
		if (!this.issuer || this.issuer.requestedAt < e) {
			let e = Date.now();
			this.issuer = {
				...await this.provider.fetchIssuer(),
				requestedAt: e
			}, this.service = this.issuer.service;
		}
		return this.issuer;
	}
}, 
// src/lib/e2ee/keyholders.ts
g7 = class {
	epochs = [];
	beforeOff = /* @__PURE__ */ new Set();
	enter(e, t) {
		let n = this.epochs.at(-1)?.members ?? /* @__PURE__ */ new Map(), r = new Map([...t].map((e) => [e.participant, e]));
		return this.epochs.push({
			number: e,
			members: r
		}), {
			added: _7(r, n),
			removed: _7(n, r)
		};
	}
	invite(e) {
		let t = this.epochs.at(-1)?.members;
		if (!t) return [];
		let n = e.filter((e) => !t.has(e.participant));
		for (let e of n) t.set(e.participant, e);
		return n;
	}
	dropBefore(e) {
		this.epochs = this.epochs.filter((t, n) => t.number >= e || n === this.epochs.length - 1);
	}
	list() {
		let e = /* @__PURE__ */ new Map();
		for (let { members: t } of this.epochs) t.forEach((t, n) => e.set(n, t));
		return [...e.values()];
	}
	listShown(e) {
		let t = this.list();
		return e && t.every(({ participant: e }) => this.beforeOff.has(e)) ? [] : (this.beforeOff = new Set(e ? [] : t.map(({ participant: e }) => e)), t);
	}
}, _7 = (e, t) => [...e.values()].filter((e) => !t.has(e.participant)), v7 = (e, t) => e.name === t.name && e.identity === t.identity && e.presence === t.presence && (e.connector === t.connector || JSON.stringify(e.connector) === JSON.stringify(t.connector));
function y7(e, t) {
	let n, r = t.map((t, r) => {
		let i = e[r]?.participant === t.participant ? e[r] : (n ??= new Map(e.map((e) => [e.participant, e]))).get(t.participant);
		return i && v7(i, t) ? i : t;
	});
	return r.length === e.length && r.every((t, n) => t === e[n]) ? e : r;
}
function b7(e, t, n = !1) {
	let r = t.connector && !c3(t) && {
		connector: !0,
		connectorKind: t.connector.kind
	};
	return {
		at: Date.now(),
		kind: e,
		name: t.name,
		...n && { unlisted: n },
		...r
	};
}
// src/lib/e2ee/viewersecret.ts
var x7 = 32, S7 = v("sottovl2"), C7 = 32, w7 = 16, T7 = 12, E7 = 32768, e9 = (e) => /^vl_[\w-]{43}$/.test(e), t9 = (e) => crypto.subtle.importKey("raw", e, "AES-GCM", !1, ["encrypt", "decrypt"]).finally(() => e.fill(0));
async function n9(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(T7));
	return y(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: t
	}, e, n)));
}
async function r9(e, t, n) {
	return new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: n.slice(0, T7),
		additionalData: t
	}, e, n.slice(T7)));
}
var i9 = class e {
	token;
	id;
	wrappingKey;
	room;
	constructor(e, t, n, r) {
		this.room = e, this.token = t, this.id = n, this.wrappingKey = r;
	}
	static async parse(t, n) {
		let r = T(n);
		return r.length === 48 ? e.import("", r) : (await a9.parse(t, n)).access;
	}
	static async import(t, n) {
		let r = `vl1.${w(n.slice(0, C7))}`, i = `vl_${w(new Uint8Array(await crypto.subtle.digest("SHA-256", v(r))))}`;
		return new e(t, r, i, await t9(n.slice(C7)));
	}
	async wrap({ epoch: e, baseKey: t, senders: n }) {
		let r = E7 - 4 * n.size, i = y(t, ...[...n].sort(([e], [t]) => e - t).flatMap(([e, t]) => {
			r -= v(t).length;
			let n = v(r < 0 ? "" : t);
			return [
				b(e, 2),
				b(n.length, 2),
				n
			];
		}));
		t.fill(0);
		let a = await n9(this.wrappingKey, this.bindEpoch(e), i);
		return i.fill(0), w(y(b(e, 4), a));
	}
	async unwrap(e) {
		let t = o9(e), n = await r9(this.wrappingKey, this.bindEpoch(t), T(e).slice(4)), r = new ee(n), i = r.take(w7), a = /* @__PURE__ */ new Map();
		for (; r.left > 0;) a.set(r.integer(2), C4(new TextDecoder().decode(r.bytes16())));
		return n.fill(0), {
			epoch: t,
			baseKey: i,
			senders: a
		};
	}
	bindEpoch(e) {
		return y(b(e, 4), v(this.id), v(this.room));
	}
}, a9 = class e {
	text;
	access;
	keyV2;
	constructor(e, t, n) {
		this.text = e, this.access = t, this.keyV2 = n;
	}
	get id() {
		return this.access.id;
	}
	static generate(t, n = 2) {
		let r = crypto.getRandomValues(new Uint8Array(x7));
		return n === 2 && r.set(S7), e.parse(t, w(r));
	}
	static async parse(t, n) {
		let r = T(n);
		if (r.length !== x7 || w(r) !== n) throw Error("e2ee: the secret of the viewer link is incomplete");
		let i = await crypto.subtle.importKey("raw", r, "HKDF", !1, ["deriveBits"]), a = async (e, n) => new Uint8Array(await crypto.subtle.deriveBits({
			name: "HKDF",
			hash: "SHA-256",
			salt: v(t),
			info: v(e)
		}, i, 8 * n)), o = S7.every((e, t) => r[t] === e), s = y(await a("sotto viewer link 1 token", C7), await a(o ? "sotto viewer link 2 key" : "sotto viewer link 1 key", w7));
		return new e(n, await i9.import(o ? "" : t, s), o ? w(s) : "");
	}
	static async open(t, n, r) {
		return e.parse(t, w(await r9(await t9(n), /* @__PURE__ */ new Uint8Array(), T(r))));
	}
	async seal(e) {
		return w(await n9(await t9(e), /* @__PURE__ */ new Uint8Array(), T(this.text)));
	}
	formatPath(e) {
		let t = `r_${e.replaceAll("-", "").slice(0, 16)}`;
		return this.keyV2 ? `/watch/${t}#key=${this.keyV2}` : `/watch/${e}#key=${this.text}`;
	}
}, o9 = (e) => new ee(T(e)).integer(4), 
// src/lib/e2ee/viewerleaf.ts
s9 = ({ participant: e, connector: t }) => t?.kind === "viewers" || e9(e), c9 = (e) => t3(e, "viewers") || ["recorder", "viewers"].includes(n3(e).connector?.kind ?? "");
async function l9(e, t, n, r, i) {
	if (!i || n.link !== i) return { active: !1 };
	let a = t.leaves.map((e) => ({
		...e,
		member: n3(e)
	})), o = new Set(n.keep), s = a.filter(({ index: e, member: n }) => e === t.ownLeaf || o.has(n.participant));
	if (!s.every(c9)) return { active: !1 };
	let c = a.find(({ member: e }) => e.participant === i && s.some((t) => t.member.participant === e.connector?.admittedBy));
	if (c) return {
		active: !0,
		keptLeaf: c.index
	};
	let l = await e.newApplicant(async () => v(JSON.stringify({
		participant: i,
		name: "Viewers",
		connector: "viewers",
		admittedBy: r
	})));
	return l.erase(), {
		active: !0,
		added: {
			keyPackage: l.keyPackage,
			member: n3(await e.inspect(l.keyPackage))
		}
	};
}
// src/lib/e2ee/membership.ts
var u9 = 4096, d9 = class extends Error {
	kind;
	member;
	constructor(e, t, n = "") {
		super(t), this.member = n, this.kind = e;
	}
}, f9 = class {
	mls;
	room;
	self;
	hooks;
	signatureKeys = /* @__PURE__ */ new Map();
	sponsored = /* @__PURE__ */ new Map();
	lastApplicant = null;
	applicant = null;
	entered = null;
	pending = null;
	lastEpoch = 0;
	constructor(e, t, n, r) {
		this.mls = e, this.room = t, this.self = n, this.hooks = r;
	}
	get current() {
		return this.entered;
	}
	async apply() {
		return this.leave(), this.applicant = this.lastApplicant = await (this.lastApplicant?.renew() ?? this.mls.newApplicant(async (e) => w4(this.self, await this.hooks.prove(e)))), w(this.applicant.keyPackage);
	}
	async commit(e, t = "") {
		this.checkOrder(e.epoch);
		let n = e.create ? await this.applicant?.createGroup(b4({
			room: this.room,
			pin: this.hooks.pin(),
			epochOffset: e.epoch - 1
		})) : this.entered?.mls;
		if (!n || !e.create && e.epoch !== this.lastEpoch + 1) throw new d9("handshake", "the task does not fit the group");
		let r = h9(n), i = await l9(this.mls, n, e, this.self.participant, t);
		i.added && this.sponsored.set(t, i.added.member.connector?.key ?? "");
		let a = new Set(e.keep), o = [...r].filter(([e, t]) => !(s9(t) ? e === i.keptLeaf : e === n.ownLeaf || a.has(t.participant))).map(([e]) => e), s = new Set([...r].filter(([e]) => !o.includes(e)).map(([, e]) => e.participant)), c = (e) => n.commit(o, [...i.added ? [i.added.keyPackage] : [], ...e.map((e) => T(e.keyPackage))]), l = [];
		for (let t of e.add) !s.has(t.participant) && await this.isAcceptable(t, i.active) && (l = [...l, t], s.add(t.participant));
		let u = await c(l).catch(async () => ((await c([])).next.erase(), l = await p9([], l, c), c(l))).finally(() => e.create && n.erase());
		this.pending?.next.erase(), this.pending = u;
		let d = u.next.leaves.filter(({ index: e }) => !r.has(e) || o.includes(e));
		for (let e of d) this.signatureKeys.set(e3(e.credential).participant, e.signatureKey);
		return {
			...u,
			invited: d.map(n3),
			refused: e.add.filter((e) => !l.includes(e)).map((e) => e.participant)
		};
	}
	async applyCommit(e, t) {
		this.checkOrder(e);
		let { pending: n } = this;
		if (n && w(n.commit) === t) return this.pending = null, this.enter(e, n.next);
		if (!this.entered) throw new d9("handshake", "a commit arrived outside the group");
		return this.enter(e, await this.entered.mls.process(T(t)));
	}
	async applyWelcome(e, t) {
		if (this.checkOrder(e), !this.applicant) throw new d9("handshake", "a Welcome arrived without a KeyPackage");
		return this.enter(e, await this.applicant.join(T(t)));
	}
	leave() {
		this.entered?.mls.erase(), this.pending?.next.erase(), this.applicant?.erase(), this.applicant = this.entered = this.pending = null;
	}
	checkOrder(e) {
		if (e <= this.lastEpoch) throw new d9("rollback", `epoch ${e} does not follow epoch ${this.lastEpoch}`);
	}
	async isAcceptable({ participant: e, keyPackage: t }, n) {
		try {
			let r = await this.mls.inspect(T(t)), i = n3(r);
			return s9(i) || n && !c9(r) || (this.isImpostor(r) && this.hooks.refusedImpostor(i), i.participant !== e || this.isImpostor(r) || !await this.hooks.mayAdd(i, r)) ? !1 : (i.connector && this.sponsored.set(e, i.connector.key), !0);
		} catch {
			return !1;
		}
	}
	isImpostor({ credential: e, signatureKey: t }) {
		let { participant: n } = e3(e), r = this.signatureKeys.get(n);
		return r !== void 0 && !e9(n) && !S(r, t);
	}
	enter(e, t) {
		try {
			return this.checkAndEnter(e, t);
		} catch (e) {
			throw t.erase(), e;
		}
	}
	checkAndEnter(e, t) {
		let { room: n, pin: r, epochOffset: i } = function(e) {
			let t = new ee(e), n = t.take(m4.length), r = t.integer(1), i = Object.keys(h4).find((e) => h4[e] === r);
			if (!S(n, m4) || i === void 0) throw Error("e2ee: unknown kind of group");
			let a = t.integer(4);
			return t.take(16), {
				pin: i,
				epochOffset: a,
				room: new TextDecoder().decode(t.take(t.left))
			};
		}(t.groupId);
		if (i3(r, this.hooks.pin())) throw new d9("downgrade", "the group is weaker than the meeting requires");
		if (this.checkOrder(i + t.epoch), n !== this.room || r !== this.hooks.pin() || e !== i + t.epoch) throw new d9("handshake", "the group is of another room, policy or epoch");
		let a = t.leaves.find((e) => this.isImpostor(e));
		if (a) throw new d9("impostor", "a participant has another signature key", e3(a.credential).name);
		let o = {
			number: e,
			mls: t,
			members: h9(t)
		};
		if (m9(this.entered, o, r), !function(e) {
			let t = e.filter(s9);
			return t.length <= 1 && t.every(({ participant: t, connector: n }) => e9(t) && n?.kind === "viewers" && e.some((e) => e.participant === n.admittedBy && !e.connector));
		}([...o.members.values()])) throw new d9("connector", "the leaf of a viewer link is invalid");
		for (let { participant: e, connector: t } of o.members.values()) if (t?.admittedBy === this.self.participant && this.sponsored.get(e) !== t.key) throw new d9("connector", "a connector names this client, which did not add it");
		for (let e of t.leaves) this.signatureKeys.set(e3(e.credential).participant, e.signatureKey);
		return this.leave(), this.entered = o, this.lastEpoch = e, o;
	}
};
async function p9(e, t, n) {
	if (t.length <= 1) return e;
	let r = t.length >> 1;
	for (let i of [t.slice(0, r), t.slice(r)]) {
		let t = await n([...e, ...i]).catch(() => null);
		t?.next.erase(), e = t ? [...e, ...i] : await p9(e, i, n);
	}
	return e;
}
function m9(e, { mls: t, members: n }, r) {
	let i = t.committer === null ? void 0 : n.get(t.committer);
	for (let [t, { participant: a, connector: o }] of n) {
		if (!o) continue;
		if (r === "zero-trust") throw new d9("downgrade", "a Zero-Trust group has a connector");
		let n = e?.members.get(t), s = n?.participant !== a || n.connector?.key !== o.key;
		if (i && (i.connector || s && i.participant !== o.admittedBy)) throw new d9("connector", "a connector commits, or was added by another member than its host");
	}
}
function h9({ leaves: e }) {
	let t = new Map(e.map((e) => [e.index, n3(e)]));
	if (new Set([...t.values()].map((e) => e.participant)).size < t.size) throw new d9("hidden", "two leaves name one participant");
	if (e.some((e) => e.index >= u9)) throw new d9("handshake", "the group is too large");
	return t;
}
// src/lib/e2ee/messages.ts
var g9 = 4096, _9 = class {
	keys;
	hooks;
	nonces = /* @__PURE__ */ new Map();
	constructor(e, t) {
		this.keys = e, this.hooks = t;
	}
	sealChat(e, t) {
		return this.seal("chat", e, t);
	}
	sealCaption({ text: e, speaker: t = "", language: n, passage: r }, i) {
		return this.seal("caption", e, {
			from: i,
			speaker: t,
			language: n.toLowerCase(),
			passage: r
		});
	}
	async openChat(e, t) {
		if (!e.sealed) return await this.hooks.plaintextAllowed(t) ? e : null;
		let n = await this.open("chat", e.sealed, e.id, e.name, {
			from: e.from,
			line: e.edited ? e.id : void 0
		});
		return n && {
			...e,
			text: n.text,
			name: C4(String(n.name ?? ""))
		};
	}
	async openEdit(e, t) {
		if (!e.sealed) return await this.hooks.plaintextAllowed(!0) ? e : null;
		let n = t ? {
			from: t.from,
			line: e.id
		} : { line: e.id }, r = await this.open("chat", e.sealed, e.id, t?.name ?? "", n);
		return r && {
			...e,
			text: r.text
		};
	}
	async openCaption(e) {
		if (!e.sealed) return await this.hooks.plaintextAllowed(!0) ? e : null;
		let { from: t, speaker: n, language: r, passage: i } = e, a = await this.open("caption", e.sealed, null, "", {
			from: t,
			speaker: n,
			language: r,
			passage: i
		});
		return a && {
			...e,
			text: a.text
		};
	}
	async sealObject(e, t) {
		let n = await this.hooks.sendEpoch(e);
		return n === null ? "" : this.keys.seal(n, e, t);
	}
	async openObject(e, t) {
		return await this.hooks.keysSettled(), this.keys.open(e, t);
	}
	async requireFallback() {
		if (await this.hooks.sendEpoch() !== null) throw new l("forbidden", "the meeting is encrypted, and the request has plaintext");
	}
	acceptsPlaintext(e) {
		return this.hooks.plaintextAllowed(e);
	}
	async seal(e, t, n) {
		let r = await this.hooks.sendEpoch();
		if (r === null) return { text: t };
		if (v(t).length > E8.chatBytes) throw new l("too_large");
		if (S4(t) !== t || t.trim() === "") throw new l("bad_request", "the text is empty or has control characters");
		let i = {
			...n,
			text: t
		}, a = {
			text: "",
			sealed: await this.keys.seal(r, e, i)
		};
		return e === "caption" ? {
			...a,
			viewerSealed: await this.hooks.sealForViewers?.(r, i)
		} : a;
	}
	async open(e, t, n, r, i) {
		let a = await this.openObject(e, t).catch(() => "forged");
		if (a === null) return null;
		let o = a !== "forged" && a.fields.text;
		return a === "forged" || typeof o != "string" || Object.entries(i).some(([e, t]) => a.fields[e] !== t) ? (this.hooks.alarm({
			kind: "message",
			name: r
		}), null) : this.nonces.has(a.nonce) && this.nonces.get(a.nonce) !== n ? (this.hooks.alarm({
			kind: "replayed",
			name: r
		}), null) : (this.nonces.set(a.nonce, n ?? ""), this.nonces.size > g9 && this.nonces.delete(this.nonces.keys().next().value ?? ""), {
			...a.fields,
			text: S4(o.slice(0, E8.chatBytes))
		});
	}
}, 
// src/lib/e2ee/rosterwatch.ts
v9 = 15e3, y9 = 2e3, b9 = .25, x9 = 5e3, S9 = ({ connector: e }) => e?.kind !== "viewers", C9 = class {
	listed = /* @__PURE__ */ new Set();
	accounts = /* @__PURE__ */ new Map();
	services = /* @__PURE__ */ new Set();
	breakoutsOpen = !1;
	breakoutsSeenAt = -1e400;
	sendsNoCiphertext = !1;
	isBusy = !1;
	signaling = "current";
	chargedAt = 0;
	update(e, t, n) {
		this.chargeGrace(n);
		for (let t of e) (t.connector || t.broadcast) && this.services.add(t.id);
		this.listed = new Set(e.filter((e) => !e.broadcast).map((e) => e.id));
		for (let e of this.listed) this.accounts.set(e, {
			departed: !1,
			graceUsedMs: this.accounts.get(e)?.graceUsedMs ?? 0
		});
		this.breakoutsOpen = t;
	}
	noteDeparture(e, t) {
		this.chargeGrace(t);
		let n = this.accounts.get(e);
		n && (n.departed = !0);
	}
	noteMove(e) {
		this.breakoutsSeenAt = e;
	}
	noteSendMode(e, t) {
		this.chargeGrace(t), this.sendsNoCiphertext = e;
	}
	noteBusy(e, t) {
		this.chargeGrace(t), this.isBusy = e;
	}
	noteSignaling(e, t) {
		this.chargeGrace(t), this.signaling = e;
	}
	isOverdue(e) {
		let t = this.accounts.get(e.participant);
		return !!t && !this.listed.has(e.participant) && this.isCharged(t) && t.graceUsedMs > x9 && this.isExcused(e);
	}
	locate(e, t) {
		let { participant: n, connector: r } = e;
		if (!S9(e)) return "here";
		if (!r && this.services.has(n)) return "unlisted";
		if (this.listed.has(n)) return "here";
		this.chargeGrace(t), this.accounts.has(n) || this.accounts.set(n, {
			departed: !1,
			graceUsedMs: t - this.breakoutsSeenAt <= v9 ? 0 : 1e400
		});
		let { departed: i, graceUsedMs: a } = this.accounts.get(n);
		return a > v9 ? "unlisted" : i ? "leaving" : "elsewhere";
	}
	isExcused({ participant: e, connector: t }) {
		let n = this.accounts.get(e);
		return !n || !t && this.services.has(e) ? !1 : n.graceUsedMs - (n.stalledMs ?? 0) <= v9;
	}
	isCharged({ departed: e }) {
		return !this.sendsNoCiphertext && (e || !this.breakoutsOpen);
	}
	chargeGrace(e) {
		let t = e - this.chargedAt;
		if (this.breakoutsOpen && (this.breakoutsSeenAt = e), t <= 0) return;
		this.chargedAt = e;
		let n = this.signaling === "interrupted" ? 0 : this.isBusy || this.signaling === "late" ? b9 : 1;
		for (let [e, r] of this.accounts) this.listed.has(e) ? r.graceUsedMs = Math.max(0, Math.min(r.graceUsedMs, v9) - t) : this.isCharged(r) ? (r.graceUsedMs += t, r.stalledMs = (r.stalledMs ?? 0) + t - Math.min(t, y9) * n) : this.breakoutsOpen && !r.departed && r.graceUsedMs > v9 && r.graceUsedMs - (r.stalledMs ?? 0) <= v9 && (r.stalledMs = (r.stalledMs ?? 0) - (r.graceUsedMs - v9), r.graceUsedMs = v9);
	}
}, 
// src/lib/e2ee/signalingcheck.ts
w9 = 1e4, T9 = class {
	completed = 0;
	unanswered = 0;
	isRunning = !1;
	request;
	settle;
	constructor(e, t) {
		this.request = e, this.settle = t;
	}
	start() {
		this.isRunning || (this.isRunning = !0, new Promise((e) => {
			setTimeout(() => e(!1), w9), this.request("ping", {}).then(() => e(!0), () => void 0);
		}).then(async (e) => {
			await this.settle(), e || this.unanswered++, this.completed++, this.isRunning = !1;
		}).catch(() => void 0));
	}
}, 
// src/lib/e2ee/textchannel.ts
E9 = class {
	messages;
	send;
	state;
	inbox = Promise.resolve();
	outbox = Promise.resolve();
	constructor(e, t, n) {
		this.messages = e, this.send = t, this.state = n;
	}
	async request(e, t) {
		if (e === "history") return await this.openHistory(await this.send("history", {}));
		if ((e === "poll.create" || e === "poll.vote") && "text" in t && t.text && await this.messages.requireFallback(), e === "whiteboard.write" && t.entries.some((e) => e.text) && await this.messages.requireFallback(), e !== "chat" && e !== "chat.edit" && e !== "caption" && e !== "chat.delete") return this.send(e, t);
		let n = this.outbox.then(async () => ({ reply: this.send(e, {
			...t,
			...await this.seal({
				...t,
				type: e
			})
		}) }));
		this.outbox = n.catch(() => void 0);
		let r = await (await n).reply;
		return await this.inbox, r;
	}
	receive(e, t) {
		if (e.type !== "chat" && e.type !== "chatEdited" && e.type !== "chatDeleted" && e.type !== "caption") return t(e);
		let { breakout: n } = this.state();
		this.inbox = this.inbox.then(async () => {
			let r = await this.open(e);
			r && this.state().breakout === n && t(r);
		}).catch((e) => A("message dropped", String(e)));
	}
	async seal(e) {
		let { me: t, people: n, chat: r } = this.state();
		switch (e.type) {
			case "chat": return this.messages.sealChat(e.text, {
				from: t,
				name: n.find((e) => e.id === t)?.name ?? ""
			});
			case "chat.edit": {
				let t = r.find((t) => t.id === e.line);
				if (!t) throw new l("not_found");
				return this.messages.sealChat(e.text, {
					from: t.from,
					name: t.name,
					line: t.id
				});
			}
			case "caption": return this.messages.sealCaption(e, t);
			default: return {};
		}
	}
	async open(e) {
		switch (e.type) {
			case "chat": return this.messages.openChat(e, !0);
			case "chatEdited": return this.messages.openEdit(e, this.state().chat.find((t) => t.id === e.id));
			case "caption": return this.messages.openCaption(e);
			default: return e;
		}
	}
	async openHistory(e, t = !0) {
		let { inbox: n } = this, r = await Promise.all(e.lines.map((e) => this.messages.openChat(e, !1)));
		return t && n !== this.inbox ? this.openHistory(await this.send("history", {}), !1) : {
			...e,
			lines: r.filter((e) => e !== null)
		};
	}
}, 
// src/lib/e2ee/transitions.ts
eS = 5e3, tS = 1e3, nS = class {
	frames;
	consent;
	changed;
	firstEpoch = 1e400;
	lastEpoch = 0;
	sendEpoch = 0;
	sendsPlaintext = !1;
	acceptsPlaintext = !1;
	pendingRefusals = 0;
	paused = !1;
	closed = !1;
	drainTimer;
	switchTimers = /* @__PURE__ */ new Set();
	constructor(e, t, n) {
		this.frames = e, this.consent = t, this.changed = n;
	}
	get mode() {
		return this.acceptsPlaintext || this.sendsPlaintext || this.pendingRefusals > 0 ? "fallback" : this.hasSendKey ? "encrypted" : "starting";
	}
	get oldestSendEpoch() {
		return Math.max(this.firstEpoch, this.sendEpoch);
	}
	async follow({ phase: e, epoch: t, fallback: n }) {
		if (this.closed) return;
		let r = n.length > 0;
		r && (clearTimeout(this.drainTimer), this.drainTimer = void 0, this.acceptsPlaintext = !0, this.consent.requirePlaintext(n.map((e) => e.kind)), await this.frames.acceptPlaintext(!0)), this.sendsPlaintext && (this.sendEpoch = Math.max(this.sendEpoch, t)), e === "execute" && (this.sendsPlaintext = r, this.sendEpoch = Math.max(this.sendEpoch, t), !r && this.acceptsPlaintext && (this.drainTimer ??= setTimeout(() => void this.endPlaintext().then(this.changed), tS))), !r && !this.sendsPlaintext && this.consent.requirePlaintext(null), await this.applySendMode();
	}
	async endPlaintext() {
		clearTimeout(this.drainTimer), this.drainTimer = void 0;
		let e = +!!this.acceptsPlaintext;
		this.pendingRefusals += e, this.acceptsPlaintext = this.sendsPlaintext = !1, this.consent.requirePlaintext(null), await Promise.all([this.frames.acceptPlaintext(!1), this.applySendMode()]), this.pendingRefusals -= e;
	}
	entered(e) {
		(e !== this.lastEpoch + 1 || this.firstEpoch === 1e400) && (this.firstEpoch = e), this.lastEpoch = e;
		let t = setTimeout(() => {
			this.switchTimers.delete(t), this.sendEpoch >= e || (this.sendEpoch = e, this.mode === "encrypted" && this.consent.requirePlaintext(null), this.applySendMode().then(this.changed));
		}, eS);
		return this.switchTimers.add(t), this.applySendMode();
	}
	pause(e) {
		return this.paused = e, this.applySendMode();
	}
	applySendMode() {
		return this.frames.setSendMode(this.sendMode);
	}
	close() {
		this.closed = !0;
		for (let e of [this.drainTimer, ...this.switchTimers]) clearTimeout(e);
	}
	get hasSendKey() {
		return this.firstEpoch <= this.sendEpoch && this.sendEpoch <= this.lastEpoch;
	}
	get sendMode() {
		return this.sendsPlaintext ? this.consent.allowsPlaintext ? "plaintext" : "nothing" : this.hasSendKey && !this.paused && !this.consent.holds ? this.sendEpoch : "nothing";
	}
};
// src/lib/e2ee/viewercaptions.ts
async function rS(e) {
	let t = await crypto.subtle.importKey("raw", e, "HKDF", !1, ["deriveKey"]), n = {
		name: "HKDF",
		hash: "SHA-256",
		salt: /* @__PURE__ */ new Uint8Array(),
		info: v("sotto viewer caption 1")
	};
	return crypto.subtle.deriveKey(n, t, {
		name: "AES-GCM",
		length: 128
	}, !1, ["encrypt", "decrypt"]);
}
var iS = class {
	epochs = /* @__PURE__ */ new Map();
	async enter(e, t, n) {
		for (let t of this.epochs.keys()) t !== e - 1 && this.epochs.delete(t);
		let r = n.find(({ participant: e }) => e9(e))?.participant;
		r && this.epochs.set(e, {
			key: await rS(t),
			link: r,
			members: n
		});
	}
	async seal(e, t) {
		let n = this.epochs.get(e);
		if (!n) return;
		let r = n.members.find(({ participant: e }) => e === t.speaker)?.name ?? "", i = crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(12)), a = {
			name: "AES-GCM",
			iv: i,
			additionalData: ((e, t) => y(b(e, 4), v(`viewer caption${t}`)))(e, n.link)
		}, o = await crypto.subtle.encrypt(a, n.key, v(JSON.stringify({
			...t,
			name: r
		})));
		return w(y(b(e, 4), i, new Uint8Array(o)));
	}
	erase() {
		this.epochs.clear();
	}
}, 
// src/lib/e2ee/viewerlinks.ts
aS = 75e3, oS = /* @__PURE__ */ new Uint8Array(), sS = (e) => e.exportSecret("sotto viewer link 1", oS, 16), cS = (e) => [...e?.members.values() ?? []].find(s9)?.participant, lS = class {
	hooks;
	room;
	version;
	revoked = /* @__PURE__ */ new Set();
	secret = null;
	keepUntil = 0;
	endedId = "";
	isInterrupted = !1;
	isResumed = !1;
	creating = null;
	constructor({ room: e, limits: t }, n) {
		this.room = e, this.version = (t?.viewerLinkVersion ?? 1) >= 2 ? 2 : 1, this.hooks = n;
	}
	get heldId() {
		return Date.now() > this.keepUntil && (this.secret = null), this.secret?.id ?? "";
	}
	findAccess(e) {
		return this.secret?.id === e ? this.secret.access : null;
	}
	obtainPath(e) {
		return this.creating ??= this.findOrCreate(e).finally(() => this.creating = null);
	}
	async revoke(e = cS(this.hooks.currentEpoch()) ?? this.heldId) {
		if (!e) return;
		await this.hooks.request("viewerLink", {
			link: e,
			revoke: !0
		}), this.revoked.add(e), this.secret?.id === e && (this.secret = null);
		let t = () => this.hooks.currentEpoch() !== null && cS(this.hooks.currentEpoch()) !== e;
		if (await this.hooks.waitFor(t), !t()) throw new l("viewer_link_stays");
	}
	hasRevoked(e) {
		return this.revoked.has(e);
	}
	handle(e) {
		e.type === "left" && e9(e.participant) && (this.endedId = e.participant), e.type === "closing" && (this.isInterrupted = this.keepUntil === 1e400 && this.heldId !== this.endedId);
	}
	async wrapKeys(e, t) {
		let { secret: n } = this, r = t.leaves.map((e) => [e.index, n3(e)]);
		if (!n || !r.some(([, e]) => e.participant === n.id)) return {};
		let i = new Map(r.filter(([, e]) => !s9(e)).map(([e, { name: t }]) => [e, t]));
		return {
			viewerKey: await n.access.wrap({
				epoch: e,
				baseKey: await t.exportSecret("SFrame 1.0 Base Key", oS, 16),
				senders: i
			}),
			linkSecret: await n.seal(await sS(t))
		};
	}
	async enter(e, t, n = "") {
		let r = cS(e);
		if (r === void 0 || r !== this.secret?.id) {
			if (this.keepUntil === 1e400 && (this.keepUntil = t ? 0 : Date.now() + aS), r === void 0 || this.revoked.has(r)) return;
			let i = await a9.open(this.room, await sS(e.mls), n).catch(() => null);
			if (i?.id !== r) return this.hooks.alarm({
				kind: "key",
				name: ""
			});
			this.secret = i;
		}
		this.keepUntil = 1e400, this.isResumed = !1;
	}
	async restore(e) {
		try {
			let [t = "", n, r] = sessionStorage.getItem(this.storageKey)?.split(" ") ?? [];
			if (sessionStorage.removeItem(this.storageKey), !t || (this.secret = await a9.parse(this.room, t), this.keepUntil = Number(n) || 0, this.isResumed = e && r === "true" && this.heldId !== "", !this.isResumed)) return;
			this.keepUntil = Date.now() + aS, this.hooks.request("viewerLink", {
				link: this.heldId,
				restore: !0
			}).catch(() => this.isResumed = !1);
		} catch {}
	}
	close() {
		let { heldId: e, secret: t, storageKey: n } = this;
		if (this.secret = null, e && t) try {
			let e = `${t.text} ${Math.min(this.keepUntil, Date.now() + aS)} ${this.isInterrupted}`;
			sessionStorage.setItem(n, e), setTimeout(() => sessionStorage.getItem(n) === e && sessionStorage.removeItem(n), aS);
		} catch {}
	}
	get storageKey() {
		return `sotto.viewerLink.${this.room}`;
	}
	async findOrCreate(e) {
		let { hooks: t } = this, n = () => this.heldId !== "" && cS(t.currentEpoch()) === this.heldId;
		if (await t.waitFor(() => t.status().mode === "fallback" || t.currentEpoch() !== null), await t.waitFor(() => !this.isResumed || this.heldId === ""), cS(t.currentEpoch()) === void 0 && (this.checkGroup(), await this.requestLink(e), await t.waitFor(() => n() || t.currentEpoch()?.mls.leaves.every(c9) === !1)), n() && this.secret) return this.secret.formatPath(this.room);
		throw this.heldId && await this.revoke(this.heldId).catch(() => void 0), this.checkGroup(), new l("viewer_link_pending");
	}
	async requestLink(e) {
		let t = await (e && this.version === 2 ? e() : a9.generate(this.room, this.version));
		cS(this.hooks.currentEpoch()) === void 0 && (this.secret = t, this.keepUntil = Date.now() + aS, await this.hooks.request("viewerLink", { link: t.id }).catch((e) => {
			if (d(e).code !== "conflict" || this.hooks.status().mode === "fallback") throw this.secret === t && (this.secret = null), e;
		}));
	}
	checkGroup() {
		let { pin: e, mode: t } = this.hooks.status(), n = this.hooks.currentEpoch();
		if (e === "zero-trust") throw new l("viewer_link_zero_trust");
		if (t === "fallback") throw new l("viewer_link_unencrypted");
		if (!n) throw new l("viewer_link_pending");
		if (!n.mls.leaves.every(c9)) throw new l("viewer_link_outdated");
	}
}, 
// src/lib/e2ee/session.ts
uS = 6e4, dS = 15e3, fS = 5e3, pS = 1e3, mS = [
	"policy",
	"client",
	"whip",
	"whep",
	"recording",
	"telephone"
], hS = /* @__PURE__ */ new Uint8Array(), gS = (e) => e.exportSecret("sotto chat history 1", hS, 16), _S = class {
	frames;
	text;
	consent;
	streaming;
	telephones;
	connectors;
	viewerLinks;
	viewerCaptions = new iS();
	chatKeys = new wx();
	store;
	hooks;
	membership;
	transitions;
	identities;
	alarmReporter;
	rosterWatch = new C9();
	keyHolders = new g7();
	checkChangedRoster = function(e) {
		let t = 0;
		return () => {
			t++ > 0 || (queueMicrotask(() => {
				let n = t > 1;
				t = 0, n && e();
			}), e());
		};
	}(() => this.checkRoster());
	withholdsCiphertext = !1;
	isCatchingUp = !1;
	frameWatch = new x5();
	signalingCheck;
	stopFollowingSlots;
	rosterTimer;
	queue = Promise.resolve();
	state = null;
	lastEpoch = 0;
	waiting = [];
	hasStarted = !1;
	closed = !1;
	constructor(e, t, n, r) {
		let { room: i, participant: a, roster: o } = n;
		this.store = t, this.hooks = r, this.alarmReporter = new _x(r.request), this.consent = new nx(a, "recorder"), this.streaming = new nx(a, "streaming"), this.telephones = new ix(a), this.frames = e.createFrames({
			report: (e) => this.checkFrames(e),
			videoChanged: () => t.dispatch({ type: "receivers" }),
			unencryptable: r.unencryptable,
			failed: r.workerFailed
		}), this.signalingCheck = new T9(r.request, () => this.queue.then(() => this.frames.confirmTransforms())), this.transitions = new nS(this.frames, r.sendConsent, () => this.publish()), r.sendConsent.onChange(() => void this.transitions.applySendMode()), this.identities = new h7(r.identity, i, () => this.enqueue(async () => {})), this.connectors = new f5(i, a, {
			identity: r.identity,
			sendConsent: r.sendConsent,
			alarm: (e) => this.alarm(e),
			changed: () => this.enqueue(async () => {}),
			remove: (e) => this.send(r.request("moderate", {
				action: "remove",
				participant: e
			})),
			withEpoch: (e) => this.withEpoch(e)
		}), this.membership = new f9(e.mls, i, {
			participant: a,
			name: o.find((e) => e.id === a)?.name ?? ""
		}, {
			pin: () => this.pin,
			prove: (e) => r.identity.prove({
				room: i,
				participant: a,
				signatureKey: e
			}).catch(() => null),
			mayAdd: (e, t) => this.mayAdd(e, t),
			refusedImpostor: ({ name: e }) => this.alarm({
				kind: "impostor",
				name: e
			})
		}), this.viewerLinks = new lS(n, {
			request: r.request,
			currentEpoch: () => this.membership.current,
			status: () => t.get().encryption,
			waitFor: (e) => this.waitFor(e),
			alarm: (e) => this.alarm(e),
			withEpoch: (e) => this.withEpoch(e)
		});
		let s = new _9(this.chatKeys, {
			sendEpoch: (e) => this.chatEpoch(e === "whiteboard" && t.get().encryption.policy !== "off"),
			sealForViewers: async (e, n) => t.get().breakout ? void 0 : this.viewerCaptions.seal(e, n),
			keysSettled: () => this.waitFor(() => this.membership.current !== null),
			plaintextAllowed: async (e) => (await this.queue, this.pin === "" && (!e || this.transitions.mode === "fallback")),
			alarm: (e) => this.alarm(e)
		});
		this.text = new E9(s, r.request, () => t.get());
	}
	start(e) {
		this.rosterTimer = setInterval(() => {
			this.checkRoster(), this.checkSignaling();
		}, pS), this.followSlots(), this.noteRoster(), this.enqueue(() => this.follow(e));
		let { role: t, me: n, people: r } = this.store.get();
		this.enqueue(() => this.viewerLinks.restore(t === "host" && !r.some((e) => e.broadcast || e.role === "host" && e.id !== n && hx(e)))), this.enqueue(() => this.offerKeyPackage());
	}
	get started() {
		return this.hasStarted;
	}
	handle(e) {
		switch (this.viewerLinks.handle(e), e.type === "joined" && e.participant.connector && this.connectors.certifications.prefetch(), e.type) {
			case "call":
				e.state !== "ringing" && e.state !== "answered" && this.telephones.cancel(e.call);
				return;
			case "left": return this.queue = this.queue.then(() => {
				this.connectors.stopWaiting(e.participant);
				for (let t of [this.consent, this.telephones]) t.noteLeft(e.participant, e.replaced);
				this.streaming.noteLeft(e.participant);
			}), e.reason !== "moved" && this.rosterWatch.noteDeparture(e.participant, performance.now()), this.noteRoster();
			case "moved": return this.rosterWatch.noteMove(performance.now()), this.noteRoster();
			case "joined":
			case "updated":
			case "breakouts": return this.noteRoster();
			case "encryption": return this.enqueue(async () => {
				await this.follow(e.encryption), this.send(this.hooks.request("e2ee.ready", { step: e.encryption.step }));
			});
			case "e2eeTask": return this.enqueue(() => this.commit(e));
			case "e2eeCommit": return this.enqueue(() => this.advance(e.epoch, () => this.membership.applyCommit(e.epoch, e.commit), "", e.linkSecret));
			case "e2eeWelcome": return this.enqueue(() => this.advance(e.epoch, () => this.membership.applyWelcome(e.epoch, e.welcome), e.chatKeys, e.linkSecret));
			case "e2eeReset":
				if (e.reason !== "refused") return this.enqueue(() => this.offerKeyPackage());
				this.alarm({
					kind: "refused",
					name: ""
				}), setTimeout(() => this.enqueue(() => this.offerKeyPackage()), fS);
		}
	}
	exportKey(e) {
		return this.withEpoch(async (t) => {
			let { encryption: n, consent: r } = this.store.get();
			if (n.paused || this.isCatchingUp) throw new l("e2ee_no_key");
			if (r.pending.some(({ topic: e }) => e === "uncertified")) throw new l("e2ee_consent");
			return {
				epoch: t.number,
				key: await t.mls.exportSecret("sotto application 1", v(e), 32)
			};
		});
	}
	async withEpoch(e) {
		await this.waitFor(() => this.membership.current !== null);
		let t = this.queue.then(() => {
			let t = this.membership.current;
			if (!t) throw new l("e2ee_no_key");
			return e(t);
		});
		return this.queue = t.catch(() => void 0), t;
	}
	close() {
		this.closed = !0, clearInterval(this.rosterTimer), this.stopFollowingSlots?.(), this.transitions.close(), this.identities.close(), this.connectors.close(), this.viewerLinks.close(), this.frames.close();
		for (let e of this.waiting) e();
		this.queue.then(() => {
			this.membership.leave(), this.chatKeys.erase(), this.viewerCaptions.erase();
		});
	}
	get pin() {
		return this.store.get().encryption.pin;
	}
	get inFallback() {
		return this.pin === "" && (this.state?.fallback.length ?? 0) > 0;
	}
	enqueue(e) {
		this.queue = this.queue.then(() => (this.rosterWatch.noteBusy(!0, performance.now()), this.closed ? void 0 : e())).catch((e) => {
			A("e2ee failed", String(e)), this.alarm(e instanceof d9 ? {
				kind: e.kind,
				name: e.member
			} : {
				kind: "handshake",
				name: ""
			});
		}).then(() => {
			this.rosterWatch.noteBusy(!1, performance.now()), this.publish();
		});
	}
	send(e) {
		e.catch((e) => A("e2ee request refused", d(e).code));
	}
	async follow(e) {
		if (await this.raisePin(o3(e)), e.epoch < (this.state?.epoch ?? 0)) throw new d9("rollback", `the state names epoch ${e.epoch}`);
		(i3(o3(e), this.pin) || this.pin !== "" && e.fallback.length > 0) && this.alarm({
			kind: "downgrade",
			name: ""
		}), this.state = this.pin === "" ? {
			...e,
			fallback: vS(e)
		} : {
			...e,
			policy: "required",
			fallback: []
		}, this.inFallback && this.update({ set: {
			mode: "fallback",
			causes: this.state.fallback,
			policy: e.policy
		} });
		let t = this.transitions.follow(this.state);
		this.checkRoster(), await t;
	}
	async raisePin(e) {
		i3(this.pin, e) && (this.update({ set: { pin: e } }), await this.transitions.endPlaintext());
	}
	async mayAdd(e, t) {
		let n = performance.now(), r = null;
		return this.rosterWatch.locate(e, n) === "unlisted" ? r = "hidden" : e.connector && this.pin === "zero-trust" ? r = "downgrade" : e.connector && !(e.connector.admission === void 0 ? e.connector.kind === "streaming" ? this.streaming : this.consent : this.telephones).admit(e, n) && (r = "connector"), r && !(r === "hidden" && this.rosterWatch.isExcused(e)) && this.alarm({
			kind: r,
			name: e.name
		}), !r && (!e.connector || await this.connectors.mayAdd(e, t) && !this.closed);
	}
	async offerKeyPackage() {
		let e = await this.membership.apply(), t = this.viewerLinks.heldId;
		this.hooks.request("e2ee.key", {
			keyPackage: e,
			...t && { link: t }
		}).catch((e) => this.closed || this.hooks.failed(`e2ee.key: ${d(e).code}`));
	}
	async commit(e) {
		let { commit: t, welcome: n, next: r, refused: i, invited: a } = await this.membership.commit(e, this.viewerLinks.heldId);
		this.logChanges(this.keyHolders.invite(a), []);
		let o = i.filter((e) => this.connectors.isDeferred(e)), s = {
			commit: w(t),
			welcome: n ? w(n) : "",
			chatKeys: n && !e.omitChatKeys ? await this.chatKeys.wrap(await gS(r)) : ""
		}, c = await this.viewerLinks.wrapKeys(e.epoch, r);
		for (let t = !0; t;) {
			await cv();
			let n = { ...s }, r = uS - (c.viewerKey?.length ?? 0);
			for (let e of [
				"commit",
				"welcome",
				"chatKeys"
			]) [n[e], s[e]] = [s[e].slice(0, r), s[e].slice(r)], r -= n[e].length;
			t = Object.values(s).some((e) => e !== ""), this.send(this.hooks.request("e2ee.commit", {
				task: e.task,
				...n,
				...!t && c,
				refused: i,
				...o.length > 0 && { deferred: o },
				more: t
			}));
		}
	}
	async advance(e, t, n, r) {
		let i = this.membership.current !== null, a = await t().catch((t) => {
			throw t instanceof d9 && t.kind === "rollback" || this.send(this.hooks.request("e2ee.reset", { epoch: e })), t;
		}), { mls: o, members: s } = a;
		this.identities.noteLeaves(o.leaves);
		let c = this.connectors.certifications.verify(o.leaves, this.lastEpoch === 0);
		!i && this.store.get().encryption.log.length > 0 && this.update({ log: [{
			at: Date.now(),
			kind: "restarted",
			name: ""
		}] });
		let { added: l, removed: u } = this.keyHolders.enter(e, s.values());
		this.telephones.noteEpoch(s.values(), performance.now()), this.lastEpoch = e, this.logChanges(l, u), await c, this.connectors.certifications.retain(this.keyHolders.list()), this.checkRoster(), this.chatKeys.add(e, await o.exportSecret("sotto chat 1", hS, 16)), n && await this.chatKeys.unwrap(await gS(o), n, e).catch(() => this.alarm({
			kind: "message",
			name: ""
		})), await this.hooks.entered?.(a, (e) => this.alarm(e)), await this.viewerLinks.enter(a, i, r);
		let d = await o.exportSecret("SFrame 1.0 Base Key", hS, 16);
		await this.viewerCaptions.enter(e, d, [...s.values()]), await this.frames.addEpoch({
			epoch: e,
			ownLeaf: o.ownLeaf,
			baseKey: d,
			senders: new Map([...s].map(([e, t]) => [e, t.participant]))
		}), A("e2ee epoch", e), await this.transitions.entered(e);
	}
	logChanges(e, t) {
		let n = (e) => ["elsewhere", "unlisted"].includes(this.rosterWatch.locate(e, performance.now()));
		this.update({ log: [...t.map((e) => b7("removed", e)), ...e.map((e) => b7("added", e, n(e)))] }), this.checkRoster();
	}
	async chatEpoch(e) {
		await this.waitFor(() => this.inFallback || this.membership.current !== null);
		let { holds: t, allowsPlaintext: n } = this.hooks.sendConsent;
		if (t || this.inFallback && !n) throw new l("e2ee_consent");
		if (this.inFallback && !e) return null;
		this.checkRoster();
		let r = this.membership.current;
		if (!r || this.isCatchingUp || this.store.get().encryption.paused) throw new l("e2ee_no_key");
		return r.number;
	}
	async waitFor(e) {
		let t = performance.now() + dS;
		for (await this.queue; !e() && !this.closed && performance.now() < t; await this.queue) await new Promise((e) => {
			this.waiting.push(e), setTimeout(e, t - performance.now());
		});
	}
	noteRoster() {
		let { people: e, breakouts: t } = this.store.get();
		this.identities.noteRoster(e.map((e) => e.id)), this.rosterWatch.update(e, t.rooms.length > 0, performance.now()), this.checkChangedRoster();
	}
	checkRoster() {
		if (this.closed) return;
		let e = this.inFallback && this.state?.phase === "execute", t = e && !!this.state?.fallback.some((e) => e.kind === "policy"), n = performance.now();
		this.rosterWatch.noteSendMode(e || !this.membership.current && this.transitions.oldestSendEpoch > this.lastEpoch, n), this.keyHolders.dropBefore(this.transitions.oldestSendEpoch);
		let r = this.keyHolders.listShown(t).map((e) => ({
			...this.describe(e),
			presence: this.rosterWatch.locate(e, n)
		})), i = r.filter((e) => e.presence === "unlisted" && this.rosterWatch.isExcused(e));
		for (let e of i) e.presence = "leaving";
		this.isCatchingUp = !e && i.length > 0;
		let a = e ? [] : r.filter((e) => e.presence === "unlisted"), o = this.connectors.review(e ? [] : r) || a.length > 0, s = this.store.get().encryption, c = y7(s.keyHolders, r);
		(c !== s.keyHolders || o !== s.paused) && this.update({ set: {
			keyHolders: c,
			paused: o
		} });
		for (let { participant: e, name: t } of a) s.paused && s.keyHolders.some((t) => t.participant === e && t.presence === "unlisted") || this.alarm({
			kind: "hidden",
			name: t
		});
		a.length > 0 && !s.paused && this.send(this.hooks.request("e2ee.reset", { epoch: this.lastEpoch }));
		let l = o || this.isCatchingUp || e;
		this.withholdsCiphertext !== l && (this.withholdsCiphertext = l, this.transitions.pause(this.withholdsCiphertext));
	}
	checkSignaling() {
		let { link: e, encryption: t } = this.store.get();
		this.rosterWatch.noteSignaling(e === "open" ? this.signalingCheck.isRunning ? "late" : "current" : "interrupted", performance.now()), t.keyHolders.some((e) => this.rosterWatch.isOverdue(e)) && this.signalingCheck.start();
	}
	describe(e) {
		return this.connectors.certifications.describe(this.identities.describe(e));
	}
	followSlots() {
		let e = {};
		this.stopFollowingSlots = this.store.subscribe((t) => {
			if (t.slots === e.slots && t.people === e.people) return;
			e = t;
			let n = b5(t).filter(({ source: e }) => e === "camera" || e === "screen");
			this.frames.setVideoOwners(new Map(n.map((e) => [e.mid, e])));
		});
	}
	checkFrames(e) {
		let t = this.store.get(), { people: n, link: r } = t, i = b5(t), { completed: a, unanswered: o } = this.signalingCheck, s = this.frameWatch.observe(r === "open" ? e : [], (e) => i.filter((t) => t.mid === e), a, o);
		this.frameWatch.needsSignalingCheck && this.signalingCheck.start();
		let c = this.frameWatch.listDroppedSlots();
		this.closed || this.store.dispatch({
			type: "droppedSlots",
			mids: c
		});
		let l = (e) => n.find((t) => t.id === e)?.name ?? "";
		for (let e of this.frameWatch.takeRecovered().map(l)) this.update({ set: { alarms: this.store.get().encryption.alarms.filter((t) => t.kind !== "undecryptable" || t.name !== e) } });
		for (let { kind: e, participant: t } of s) this.alarm({
			kind: e,
			name: l(t)
		});
	}
	publish() {
		this.checkRoster();
		let e = this.membership.current, { mode: t } = this.transitions;
		this.update({ set: {
			mode: t,
			policy: this.state?.policy ?? "preferred",
			epoch: this.lastEpoch,
			...t !== "fallback" && { causes: s3.causes },
			code: e ? function(e) {
				let t = new ee(e);
				return Array.from({ length: 6 }, () => String(t.integer(5) % 1e5).padStart(5, "0")).join(" ");
			}(e.mls.authenticator) : "",
			members: y7(this.store.get().encryption.members, [...e?.members.values() ?? []].map((e) => this.describe(e))),
			identityService: this.identities.service
		} });
		for (let e of this.waiting.splice(0)) e();
		this.hasStarted || t === "starting" || this.closed || (this.hasStarted = !0, this.hooks.started());
	}
	alarm(e) {
		A("e2ee alarm", e.kind), this.update({ alarm: e }), this.closed || this.alarmReporter.report(e.kind, performance.now());
	}
	update(e) {
		this.closed || this.store.dispatch({
			type: "encryption",
			update: e
		});
	}
};
function vS({ fallback: e }) {
	return Array.from(e.slice(0, 16), (e) => ({
		kind: mS.find((t) => t === e?.kind) ?? "policy",
		name: typeof e?.name == "string" ? e.name : ""
	}));
}
// src/lib/meeting/breakouts.ts
function yS(e, { role: t, breakouts: n }) {
	let r = e.breakout !== "" && !n.assigned, i = t === "host" && e.breakouts.rooms.length > 0 && n.rooms.length === 0;
	return r || i ? {
		isDisplaced: r,
		haveRoomsClosed: i
	} : void 0;
}
var bS = (e) => Array.isArray(e) ? e.filter((e) => typeof e?.participant == "string" && typeof e.name == "string") : [];
function xS(e, { room: t, member: n, left: r }) {
	let i = (e, i) => {
		let a = bS(i), o = a.findIndex(({ participant: e }) => e === n?.participant), s = a.filter((e, t) => t !== o);
		return e === t && !r && s.splice(o < 0 ? s.length : o, 0, n), s;
	};
	return {
		...e,
		main: i("", e.main),
		rooms: e.rooms.map((e) => ({
			...e,
			members: i(e.id, e.members)
		}))
	};
}
// src/lib/meeting/packetwatch.ts
var SS = 250, CS = 750, wS = 3, TS = class {
	flow = 0;
	arrivedAt = -1e400;
	stopped = !1;
	counted = 0;
	get hasStopped() {
		return this.stopped;
	}
	update(e, t) {
		let n = t - this.arrivedAt >= CS;
		return e ? (this.flow = n ? 1 : this.flow + 1, this.arrivedAt = t, this.stopped = !1, !1) : !n || this.flow < wS ? !1 : (this.flow = 0, this.stopped = !0);
	}
	async hasReturned(e) {
		let t = this.counted;
		return await ES(e) > t || !this.stopped;
	}
	async watch(e, t) {
		let n = "";
		for (; e.signalingState !== "closed";) {
			let r = [n, this.counted];
			n = e.getReceivers().flatMap((e) => e.getSynchronizationSources?.()[0]?.rtpTimestamp ?? []).join(), this.counted = n === r[0] ? await ES(e) : NaN, this.update(n !== r[0] || this.counted > r[1], performance.now()) && t(), await new Promise((e) => setTimeout(e, SS));
		}
	}
};
async function ES(e) {
	let t = 0;
	return (await e.getStats().catch(() => void 0))?.forEach((e) => {
		e.type === "candidate-pair" && (t += (e.bytesReceived ?? 0) + (e.responsesReceived ?? 0));
	}), t;
}
// src/lib/meeting/phoneload.ts
var eC = 36e3, tC = 96e3, nC = 4, rC = 2, iC = 3, aC = (e) => e ? e.width * e.height : 0;
function oC({ people: e, me: t }) {
	return e.flatMap(({ id: e, tracks: n }) => e === t ? [] : n.filter(({ kind: e }) => e === "video").map((t) => ({
		...t,
		owner: e
	})));
}
var sC = .8;
function cC(e, t) {
	return e.some(({ id: e, qualityLimitationReason: n, totalEncodeTime: r = 0, timestamp: i = 0 }) => {
		if (n) return n === "cpu";
		let a = t.find((t) => t.id === e);
		return !!a?.totalEncodeTime && (r - a.totalEncodeTime) * 1e3 > sC * (i - a.timestamp);
	});
}
var lC = class {
	isLimited = !1;
	samples = 0;
	recoverySamples = 7.5;
	sampleCpu(e) {
		this.samples = e === this.isLimited ? 0 : this.samples + 1, this.samples < (e ? iC : this.recoverySamples) || (this.samples = 0, this.isLimited = e, e && (this.recoverySamples *= 2));
	}
	countLayers(e) {
		return (oC(e).filter(({ muted: e }) => !e).length > 1 ? 2 : 3) - Number(this.isLimited);
	}
	limitViews(e, t) {
		let n = oC(e), [r, i, ...a] = n.filter(({ id: e, muted: n }) => !n && t.get(e)?.width).map(({ id: e }) => t.get(e)).sort((e, t) => Number(t.pinned) - Number(e.pinned) || aC(t) - aC(e)), o = r?.pinned || aC(r) >= 2 * aC(i) ? r : void 0;
		for (let { id: r, source: i, owner: s } of n) {
			let n = t.get(r);
			if (!n?.width || i === "screen") continue;
			let c = !o && !this.isLimited && (a.length + 2 <= nC || s === e.spoke), l = n === o ? this.isLimited && !n.pinned ? tC : 1e400 : c ? tC : eC, u = Math.min(1, rC / devicePixelRatio, Math.sqrt(l / aC(n)));
			t.set(r, {
				...n,
				width: n.width * u,
				height: n.height * u
			});
		}
		return t;
	}
}, 
// src/lib/serveraddress.ts
uC = 1e3, dC = class {
	pc;
	moved;
	stopped = new AbortController();
	started = !1;
	current = "";
	constructor(e, t) {
		this.pc = e, this.moved = t;
	}
	start() {
		let e = this.pc.getReceivers()[0]?.transport;
		if (this.started || !e) return;
		this.started = !0;
		let t = e.iceTransport;
		if (!t || typeof t.getSelectedCandidatePair != "function" || t.onselectedcandidatepairchange === void 0) {
			this.poll();
			return;
		}
		let n = () => this.update(t.getSelectedCandidatePair()?.remote);
		t.addEventListener("selectedcandidatepairchange", n, { signal: this.stopped.signal }), n();
	}
	stop() {
		this.stopped.abort();
	}
	async poll() {
		for (; !this.stopped.signal.aborted;) {
			let e = await this.pc.getStats().catch(() => null), t = /* @__PURE__ */ new Map();
			e?.forEach((e, n) => t.set(n, e));
			let n = [...t.values()].find((e) => e.type === "candidate-pair" && e.selected);
			this.update(t.get(n?.remoteCandidateId ?? "")), await new Promise((e) => setTimeout(e, uC));
		}
	}
	update(e) {
		if (!e || this.stopped.signal.aborted) return;
		let t = this.current;
		this.current = `${e.address ?? ""}:${e.port ?? 0}`, t !== "" && t !== this.current && (A("server address changed", this.current), this.moved());
	}
}, 
// src/lib/meeting/uplink.ts
fC = 2e3, pC = 1e5, mC = .3, hC = 3, gC = 150, _C = 1e4, vC = 32e3, yC = class {
	congested = 0;
	hold = 30;
	remaining = 0;
	liftedBitrate;
	get maxBitrate() {
		return this.remaining > 0 ? _C : this.liftedBitrate;
	}
	update({ availableOutgoingBitrate: e = 1e400, currentRoundTripTime: t = 0 }) {
		this.remaining > 0 ? this.remaining = e > 2 * pC ? 0 : this.remaining - 1 : (this.congested = e < pC && t > mC ? this.congested + 1 : 0, this.congested < hC || (this.congested = 0, this.remaining = this.hold, this.liftedBitrate = vC, this.hold = Math.min(2 * this.hold, gC)));
	}
	async watch(e, t, n) {
		for (; e.signalingState !== "closed";) {
			let e = this.maxBitrate, r = [...(await t()?.getStats().catch(() => void 0))?.values() ?? []].find((e) => e.availableOutgoingBitrate !== void 0);
			this.update(r ?? {}), this.maxBitrate !== e && n(), await new Promise((e) => setTimeout(e, fC));
		}
	}
}, 
// src/lib/meeting/peer.ts
bC = 2e3, xC = class {
	pc;
	hooks;
	stream = new MediaStream();
	sections = /* @__PURE__ */ new Map();
	wanted = /* @__PURE__ */ new Map();
	serverAddress;
	audioLimit = new yC();
	reducedCamera;
	chain = Promise.resolve();
	end = () => {};
	ended = new Promise((e) => {
		this.end = e;
	});
	constructor(e, t) {
		this.hooks = t, this.pc = new RTCPeerConnection({
			iceServers: e,
			bundlePolicy: "max-bundle",
			rtcpMuxPolicy: "require",
			...t.frames && pe
		}), this.serverAddress = new dC(this.pc, () => t.serverMoved()), this.audioLimit.watch(this.pc, () => this.sender("microphone"), () => void this.after(() => this.limitAudio())), this.watchVideo(), this.pc.oniceconnectionstatechange = () => {
			this.pc.iceConnectionState === "connected" && this.serverAddress.start(), A("ice", this.pc.iceConnectionState), t.iceState(this.pc.iceConnectionState);
		}, this.pc.ontrack = ({ receiver: e, transceiver: n }) => t.frames?.attachReceiver(e, n.mid ?? ""), this.pc.onconnectionstatechange = () => {
			A("connection", this.pc.connectionState), this.pc.connectionState === "connected" && t.iceState("connected"), this.pc.getReceivers()[0]?.transport?.state === "failed" && t.failed();
		};
	}
	async answer(e) {
		let t = "";
		return await this.after(async () => {
			var n;
			e.iceServers && this.setIceServers(e.iceServers);
			let r = (n = e.sdp, s4() === "chromium" && !("rotation" in (globalThis.VideoFrame?.prototype ?? {})) ? n : n.split(/(?<=\n)(?=m=)/).map((e) => e.includes("\na=recvonly") ? e.replace(/a=extmap:\d+ urn:3gpp:video-orientation\r?\n/, "") : e).join("")), i = this.hooks.frames ? (
			// src/lib/e2ee/unsignaled.ts
			function(e, t) {
				if (navigator.userAgent.includes("Firefox/")) return e;
				let n = t.filter(({ currentDirection: e }) => e === "recvonly").map(({ mid: e }) => `a=mid:${e}`);
				return e.split(/(?<=\n)(?=m=)/).map((e) => {
					let [t = "", ...r] = e.split(/\r?\n/).filter((e) => /^a=mid/i.test(e));
					return n.includes(t) && r.length === 0 ? e : e.replace(/(?<=\n)a=ssrc[^\n]*\n?/gi, "");
				}).join("");
			})(r, this.pc.getTransceivers()) : r;
			await this.pc.setRemoteDescription({
				type: "offer",
				sdp: i
			});
			let a = /* @__PURE__ */ new Map();
			for (let { source: t, mid: n, track: r = "" } of e.sections) t && a.set(t, {
				mid: n,
				track: r
			});
			for (let [e, { mid: t }] of this.sections) {
				let n = a.get(e)?.mid === t ? void 0 : this.transceiver(t);
				n && (await n.sender.replaceTrack(null), n.direction = "inactive");
			}
			this.sections.clear();
			for (let [e, { mid: t }] of a) {
				let n = this.transceiver(t);
				n && this.hooks.frames?.attachSender(n.sender, t, e);
			}
			await this.hooks.frames?.confirmTransforms(), i !== r && await this.pc.setRemoteDescription({
				type: "offer",
				sdp: r
			});
			for (let [e, t] of a) {
				let n = this.transceiver(t.mid);
				n && (this.sections.set(e, t), await n.sender.replaceTrack(this.hooks.trackFor(e)), n.direction = "sendonly", n.sender.setStreams?.(this.stream), await this.tune(e));
			}
			let o = await this.pc.createAnswer();
			this.hooks.frames?.setAnswer(o.sdp ?? ""), await this.pc.setLocalDescription(o), this.hooks.changed(), t = this.pc.localDescription?.sdp ?? "";
		}), t;
	}
	setTrack(e, t) {
		return this.after(async () => {
			let n = this.sender(e);
			n && (await n.replaceTrack(t), await this.tune(e));
		});
	}
	demand(e) {
		return this.after(async () => {
			this.wanted.set(e.track, e);
			for (let [t, n] of this.sections) n.track === e.track && await this.tune(t);
		});
	}
	receiver(e) {
		let t = this.transceiver(e);
		return t?.currentDirection === "recvonly" || t?.currentDirection === "sendrecv" ? t.receiver.track : null;
	}
	close() {
		this.pc.oniceconnectionstatechange = null, this.pc.onconnectionstatechange = null, this.serverAddress.stop(), this.pc.close(), this.end();
	}
	setIceServers(e) {
		try {
			this.pc.setConfiguration({
				...this.pc.getConfiguration(),
				iceServers: e
			});
		} catch (e) {
			A("setConfiguration refused", String(e));
		}
	}
	transceiver(e) {
		return this.pc.getTransceivers().find((t) => t.mid === e);
	}
	sender(e) {
		let t = this.sections.get(e);
		return t && this.transceiver(t.mid)?.sender;
	}
	async limitAudio() {
		let e = this.sender("microphone"), t = e?.getParameters(), n = t?.encodings?.[0], { maxBitrate: r } = this.audioLimit;
		e && t && n && n.maxBitrate !== r && (A("audio limit", r ?? "none"), Object.assign(n, { maxBitrate: r }), await e.setParameters(t).catch((e) => A("setParameters refused", String(e))));
	}
	async watchVideo() {
		let e = [];
		for (let t = "", n = -1; this.pc.signalingState !== "closed";) {
			let r = this.sender("camera"), [i, a] = r?.track ? r.getParameters().encodings ?? [] : [], o = [...(i && await r?.getStats().catch(() => void 0))?.values() ?? []];
			this.reducedCamera = i && a && f6(o, i), this.hooks.sampledCpu?.(cC(o, e)), e = o;
			let s = i && this.pc.connectionState === "connected" ? o.reduce((e, t) => e + (t.framesEncoded ?? 0), 0) : -1;
			s >= 0 && s === n && this.hooks.cameraStalled?.(), n = s;
			let c = [r, this.sender("screen")].map((e) => e?.track?.getSettings() ?? {}).map(({ width: e, height: t }) => [e, t]), l = [
				this.reducedCamera?.height,
				this.hooks.countLayers?.(),
				c
			].join();
			if (t && l !== t) for (let e of ["camera", "screen"]) this.after(() => this.tune(e));
			t = l, await new Promise((e) => setTimeout(e, bC));
		}
	}
	async tune(e) {
		let t = this.sender(e);
		if (e === "microphone") return this.limitAudio();
		if (!t || e === "screen-audio") return;
		let n = t.getParameters(), r = n.encodings ?? [];
		if (r.length === 0) return;
		let { width: i = 0, height: a = 0 } = (e === "camera" ? this.reducedCamera : void 0) ?? t.track?.getSettings() ?? {}, o = {
			width: i,
			height: a
		}, s = e === "camera" && this.hooks.countLayers?.() || 3, c = this.wanted.get(this.sections.get(e)?.track ?? ""), l = r.length === 1 && s < 3 ? 3 : r.length, u = l6(e, l, o, Math.min(s, l > r.length ? l : c?.layers ?? l), a6.get(t.track), c);
		l > r.length && (u = u.filter(({ active: e }) => e).slice(-1));
		for (let t of u) e === "camera" && v2() && (t.scaleResolutionDownBy = u6(o, t.scaleResolutionDownBy)), e === "screen" && s4() === "safari" && (t.scaleResolutionDownBy = d6(o, devicePixelRatio));
		r.forEach((e, n) => Object.assign(e, u[n], t.track ? {} : { active: !1 }));
		let d = this.hooks.modeFor(e);
		d && r.length === 1 && Object.assign(r[0], { scalabilityMode: d }), e === "screen" && (n.degradationPreference = "maintain-resolution");
		try {
			await t.setParameters(n);
		} catch (e) {
			A("setParameters refused", String(e));
		}
	}
	after(e) {
		let t = this.chain.then(e);
		return this.chain = t.catch(() => void 0), Promise.race([t, this.ended]);
	}
}, 
// src/lib/meeting/recovery.ts
SC = 12e3, CC = 5e3, wC = 2e3, TC = 6, EC = class {
	hooks;
	connected = !1;
	wasConnected = !1;
	asking = !1;
	asks = 0;
	grantedAt = -1e400;
	serverState;
	timer;
	stopped = !1;
	constructor(e) {
		this.hooks = e;
	}
	ice(e) {
		if (!this.stopped) switch (e) {
			case "checking":
				this.wasConnected || this.later(SC);
				break;
			case "connected":
			case "completed":
				this.connected = this.wasConnected = !0, this.asks = 0, clearTimeout(this.timer), this.hooks.media("connected");
				break;
			case "disconnected":
			case "failed": this.lost();
		}
	}
	server(e) {
		!this.stopped && e === "failed" ? (this.stop(), this.hooks.rejoin()) : (this.serverState = e, e === "disconnected" && this.suspectPath(() => this.serverState === "disconnected"));
	}
	suspectPath(e) {
		this.wasConnected && this.askIf(e);
	}
	networkChanged() {
		!this.stopped && this.wasConnected && this.ask();
	}
	stop() {
		this.stopped = !0, clearTimeout(this.timer);
	}
	lost() {
		this.connected = !1, this.hooks.media(this.wasConnected ? "interrupted" : "blocked"), this.askIf(() => !this.connected);
	}
	askIf(e) {
		let t = this.grantedAt + wC - performance.now();
		t > 0 ? setTimeout(() => this.askIf(e), t) : e() && this.ask();
	}
	ask() {
		this.asking || this.stopped || (this.asking = !0, A("ask for ICE restart"), this.hooks.restart().then(() => {
			this.grantedAt = performance.now();
		}, () => void 0).finally(() => {
			this.asking = !1, this.connected || this.later(CC);
		}));
	}
	later(e) {
		clearTimeout(this.timer), this.stopped || (this.timer = setTimeout(() => {
			this.connected || this.stopped || (++this.asks > TC ? (this.stop(), this.hooks.rejoin()) : this.lost());
		}, e));
	}
}, 
// src/lib/meeting/roomhooks.ts
ew = {
	came() {},
	went() {},
	mutedByHost() {},
	wrote() {},
	back() {},
	recordingOver() {},
	raised() {},
	role() {}
}, 
// src/lib/meeting/earlysocket.ts
tw = [
	T8,
	"sotto.keepalive",
	"sotto.transfer"
], nw, 
// src/lib/meeting/retrypolicy.ts
rw = /* @__PURE__ */ new Map([
	[4001, "replaced"],
	[1008, "refused"],
	[4003, "removed"],
	[4004, "expired"],
	[1001, "expired"]
]), iw = 15e3, aw = [0, 100], ow = [
	300,
	1e3,
	2e3,
	4e3
], sw = 6, cw = 2, lw = 5e3, uw = /* @__PURE__ */ new Set([
	"network",
	"internal",
	"rate_limited",
	"too_many",
	"unavailable"
]), dw = /* @__PURE__ */ new Set([
	"bad_request",
	"unsupported_version",
	"unauthorized",
	"forbidden",
	"not_found",
	"unsupported_codec",
	"room_locked",
	"turned_away",
	"misdirected",
	"e2ee_unsupported",
	"e2ee_downgrade",
	"no_webrtc"
]);
function fw(e, t) {
	let n = ow[Math.min(e, ow.length - 1)] ?? 0;
	return Math.round(n * (.8 + .4 * t()));
}
function pw(e, t) {
	let n = aw[e];
	return n === void 0 ? fw(e - aw.length, t) : Math.round(n * (.5 + t()));
}
function mw(e) {
	return e.retryAfterMs > 0 || uw.has(e.code);
}
var hw = {
	briefRetries: 0,
	timeouts: 0,
	backoffs: 0,
	outageRetryMs: 0,
	isRestarting: !1
}, gw = ({ code: e, retryAfterMs: t }) => t > 0 && t < 1e3 && e !== "rate_limited", _w = ({ code: e, retryAfterMs: t }) => t >= 1e3 && [
	"unavailable",
	"too_many",
	"network"
].includes(e), vw = ({ cause: e }) => e === "database-unavailable";
function yw(e, t, n) {
	return {
		next: "retry",
		delayMs: Math.round(e * (1 + .2 * n())),
		countdown: t ? "database" : "overload"
	};
}
function bw(e, t, n) {
	let { mode: r, failure: i, wasWaiting: a, attemptMs: o } = e, s = {
		...t,
		outageRetryMs: 0
	};
	if (!a) {
		let e = r === "patient" && _w(i), a = e && vw(i) ? i.retryAfterMs : i.code === "network" ? t.outageRetryMs : 0;
		if (a > 0) return [yw(a, !0, n), {
			...s,
			outageRetryMs: a
		}];
		if (i.code === "lobby") return [{ next: "knock" }, s];
		let c = s.briefRetries > 0 && i.code === "network" && i.retryAfterMs === 0 && o <= lw;
		if ((gw(i) || c) && s.briefRetries < sw) {
			let e = s.briefRetries + 1;
			return [{
				next: "retry",
				delayMs: Math.max(i.retryAfterMs, pw(e, n))
			}, {
				...s,
				briefRetries: e
			}];
		}
		if (e) return [yw(i.retryAfterMs, !1, n), s];
		if (i.code === "network" && o > lw && s.timeouts < cw) return [{
			next: "retry",
			delayMs: 0
		}, {
			...s,
			timeouts: s.timeouts + 1
		}];
	}
	let c = xw(e);
	if (c) return [{
		next: "stop",
		outcome: c
	}, s];
	let l = s.isRestarting && !vw(i);
	return [_w(i) && !l ? yw(i.retryAfterMs, vw(i), n) : {
		next: "retry",
		delayMs: Math.max(i.retryAfterMs, fw(s.backoffs, n))
	}, {
		...hw,
		backoffs: s.backoffs + 1,
		isRestarting: l
	}];
}
function xw({ mode: e, failure: { code: t, cause: n, problem: r }, totalMs: i }) {
	if (e === "rejoin") {
		if (t === "room_closed" || t === "meeting_ended") return {
			over: "ended",
			code: n
		};
		if (t === "removed") return {
			over: "removed",
			code: n
		};
		if (n === "replaced") return { over: "replaced" };
		if (!dw.has(t) && n !== "application-token" && i <= 3e5) return null;
	}
	return {
		over: "failed",
		code: r
	};
}
// src/lib/meeting/heartbeat.ts
var Sw = 10, Cw = class {
	intervalMs = 1e4;
	roundTripMs = 0;
	hooks;
	received = 0;
	deadline = 0;
	failedProbes = 0;
	timer;
	constructor(e) {
		this.hooks = e;
	}
	start() {
		this.stop(), this.deadline = 0, this.timer = setTimeout(() => this.ping(this.intervalMs), this.intervalMs);
	}
	stop() {
		clearTimeout(this.timer);
	}
	noteFrame() {
		this.received++;
	}
	probe(e) {
		this.ping(Math.min(this.extendTimeout(e) * 2 ** this.failedProbes, this.intervalMs));
	}
	forgetDeadline() {
		this.deadline = 0;
	}
	extendTimeout(e) {
		return Math.max(e, Math.min(Sw * this.roundTripMs, iw));
	}
	ping(e) {
		let t = Date.now();
		this.deadline !== 0 && this.deadline <= t + e || this.hooks.sendPing(() => {
			this.roundTripMs = Date.now() - t, this.failedProbes = 0, this.start();
		}) && this.awaitFrame(e);
	}
	awaitFrame(e, t = 0) {
		let { received: n } = this;
		this.stop(), this.deadline = Date.now() + (t || e), this.timer = setTimeout(() => {
			if (this.received !== n) return this.awaitFrame(e);
			let r = this.hooks.getTransferMs();
			if (t === 0 && r > 0) return this.awaitFrame(e, r);
			this.failedProbes++, this.hooks.silent();
		}, t || e);
	}
}, 
// src/lib/meeting/keepalive.ts
ww = 200, Tw = 6, Ew = 2e4, eT = [
	150,
	300,
	1500,
	3500
], tT = 6e3, nT = class {
	seen = !1;
	intervalMs = 0;
	openMs = 1e400;
	hooks;
	doublings = 0;
	changedAt = 0;
	spare = null;
	keepsSocket;
	timer;
	constructor(e) {
		this.hooks = e;
	}
	addOpenTime(e) {
		this.openMs = Math.min(Math.max(0, e), this.openMs);
	}
	getOpenTimeout(e) {
		return Math.min((eT[e] ?? 1e400) + 2 * this.openMs, tT);
	}
	restart(e) {
		this.stop(), this.keepsSocket = void 0, this.intervalMs <= 0 || (this.seen = !0, this.doublings > 0 && Date.now() - this.changedAt > Ew && this.adjustTolerance(-1), this.timer = setTimeout(() => {
			this.timer = setTimeout(() => {
				A("keepalive overdue"), this.adjustTolerance(1), this.openSpare(0);
			}, ww * 2 ** this.doublings - ww / 2 + e);
		}, this.intervalMs + ww / 2));
	}
	expectFrame(e, t) {
		this.intervalMs > 0 || (this.keepsSocket = t, this.spare || (this.stop(), this.timer = setTimeout(() => this.openSpare(0), e)));
	}
	stop() {
		clearTimeout(this.timer), this.spare?.close(1e3), this.spare = null;
	}
	adjustTolerance(e) {
		this.doublings = Math.min(this.doublings + e, Tw), this.changedAt = Date.now();
	}
	openSpare(e) {
		this.stop();
		let t = this.hooks.open();
		this.spare = t, this.timer = setTimeout(() => this.openSpare(e + 1), this.getOpenTimeout(e)), t.addEventListener("open", () => void this.useSpare(t));
	}
	async useSpare(e) {
		if (this.spare !== e) return;
		clearTimeout(this.timer);
		let t = this.keepsSocket && await this.keepsSocket();
		if (this.spare === e) {
			if (t || e.readyState !== WebSocket.OPEN) return this.stop();
			this.spare = null, this.hooks.replace(e);
		}
	}
}, 
// src/lib/meeting/pendingrequests.ts
rT = 2e3, iT = class {
	byId = /* @__PURE__ */ new Map();
	onOverdue;
	nextId = 1;
	timer;
	constructor(e) {
		this.onOverdue = e;
	}
	get size() {
		return this.byId.size;
	}
	takeId() {
		return this.nextId++;
	}
	add(e) {
		let t = this.takeId();
		return this.byId.set(t, e), t;
	}
	listFrames() {
		return [...this.byId].map(([e, { body: t }]) => ({
			...t,
			id: e
		}));
	}
	settle(e, t) {
		let n = this.byId.get(e);
		this.byId.delete(e), t.type === "error" ? n?.reject(u(t.error ?? {})) : n?.resolve(t);
	}
	dropUnrepeatable() {
		for (let [e, { body: t }] of this.byId) t === null && this.byId.delete(e);
	}
	watch() {
		if (this.timer !== void 0) return;
		let e = [...this.byId].filter(([, { body: e }]) => e !== null).map(([e]) => e);
		e.length !== 0 && (this.timer = setTimeout(() => {
			this.timer = void 0, e.some((e) => this.byId.has(e)) && this.onOverdue(), this.watch();
		}, rT));
	}
	rejectAll() {
		clearTimeout(this.timer);
		let e = [...this.byId.values()];
		this.byId.clear();
		for (let t of e) t.reject(new l("session_gone"));
	}
}, 
// src/lib/meeting/transfer.ts
aT = 3e4, oT = 64, sT = 65536, cT = class {
	endsAt = 0;
	expect(e) {
		this.endsAt = Date.now() + Math.min(e, aT);
	}
	getRemainingMs(e) {
		return Math.max(this.endsAt - Date.now(), Math.min(e?.bufferedAmount ?? 0, sT) / oT);
	}
}, 
// src/lib/meeting/signaling.ts
lT = 6e3, uT = 3, dT = [1500, 3500], fT = 3e3, pT = 200, mT = 2e3, hT = 1e3, gT = 5e3, _T = 64, vT = [1012, 4005], yT = class {
	url;
	handler;
	random;
	state = "idle";
	socket = null;
	replaced = null;
	seat = null;
	lastSeq = 0;
	wasQueued = !1;
	spreadMs = 0;
	awaitingTurn = !1;
	droppedAt = 0;
	resumedAt = -1e400;
	attempt = 0;
	timeouts = 0;
	retryTimer;
	attemptTimer;
	pending = new iT(() => this.probe(mT));
	transfer = new cT();
	getTransferMs = () => this.transfer.getRemainingMs(this.socket);
	heartbeat = new Cw({
		sendPing: (e) => this.sendPing(e),
		getTransferMs: this.getTransferMs,
		silent: () => this.dropped(0)
	});
	keepalive = new nT({
		open: () => new WebSocket(this.url, tw),
		replace: (e) => this.dropped(0, e)
	});
	constructor(e, t, n = Math.random) {
		this.url = e, this.handler = t, this.random = n;
	}
	join(e, t = lT) {
		return new Promise((n, r) => {
			this.state = "joining";
			let i = (e) => {
				r(e), this.close();
			}, a = {
				...e,
				type: "join",
				version: 1
			}, o = this.pending.add({
				body: a,
				resolve: (e) => {
					this.seat = e, this.heartbeat.intervalMs = e.heartbeatMs || this.heartbeat.intervalMs, this.enter();
					try {
						this.handler.joined(e);
					} catch (e) {
						return r(e instanceof l ? e : new l("media", String(e))), this.leave();
					}
					n(e);
				},
				reject: i
			});
			this.connect(t, {
				opened: () => this.send({
					...a,
					id: o
				}),
				failed: (e) => i(new l("network", "", this.wasQueued || vT.includes(e) ? 100 : 0))
			});
		});
	}
	request(e, t) {
		return new Promise((n, r) => {
			if (this.state !== "open" && this.state !== "resuming") {
				r(new l("session_gone"));
				return;
			}
			if (this.pending.size >= _T) {
				r(new l("rate_limited"));
				return;
			}
			let i = {
				...t,
				type: e
			}, a = this.pending.add({
				body: i,
				resolve: n,
				reject: r
			});
			this.state === "open" && this.send({
				...i,
				id: a
			}), this.hurry(), this.pending.watch();
		});
	}
	nudge() {
		if (this.awaitingTurn) return this.hurry();
		this.state === "resuming" ? (clearTimeout(this.retryTimer), this.resume()) : this.probe();
	}
	probe(e = fT) {
		this.heartbeat.probe(e);
	}
	checkPath(e) {
		if (this.state !== "open") return;
		this.probe();
		let t = Math.min(this.heartbeat.roundTripMs, this.keepalive.openMs / uT);
		this.keepalive.expectFrame(pT + 2 * t + this.getTransferMs(), e && (async () => await e() ? (this.heartbeat.forgetDeadline(), this.probe(), !0) : !1));
	}
	drop() {
		this.state === "open" && this.dropped(0);
	}
	leave(e = !1) {
		this.socket?.readyState === WebSocket.OPEN && this.send({
			id: this.pending.takeId(),
			type: "leave",
			...e && { returning: e }
		}), this.close();
	}
	close() {
		this.state = "closed", this.detach(1e3), clearTimeout(this.retryTimer), this.pending.rejectAll();
	}
	connect(e, t, n) {
		n || this.detach(1e3);
		let r = this.state === "joining" ? function(e) {
			let t = nw;
			if (!(t?.socket.url !== e || t.socket.readyState > WebSocket.OPEN)) return nw = void 0, t;
		}(this.url) : void 0, i;
		try {
			i = n ?? r?.socket ?? new WebSocket(this.url, tw);
		} catch {
			t.failed(0);
			return;
		}
		this.socket = i;
		let a = (e, n) => {
			A("ws ended", `${e} ${n}`), this.detach(1e3), this.state === "open" ? this.dropped(n) : t.failed(n);
		}, o = (e) => {
			clearTimeout(this.attemptTimer), this.attemptTimer = setTimeout(() => {
				this.timeouts++, a("timeout", 0);
			}, e);
		}, s = () => {
			o(this.state === "joining" ? iw : this.heartbeat.extendTimeout(lT)), t.opened();
		};
		if (i.onmessage = (e) => {
			let t = this.receive(String(e.data), o);
			t === "" ? this.socket === i && this.state === "open" && this.keepalive.restart(Math.min(this.spreadMs, gT) * this.random() + this.getTransferMs()) : a(t, 0);
		}, i.onclose = (e) => a("closed", e.code), n) return s();
		let c = (e) => {
			this.keepalive.addOpenTime(e), this.heartbeat.roundTripMs = e / uT, s();
		};
		if (r && i.readyState === WebSocket.OPEN) return c(r.openMs);
		let l = r?.startedAt ?? Date.now();
		i.onopen = () => c(Date.now() - l), o(e);
	}
	getResumeOpenTimeout() {
		if (!this.keepalive.seen) return this.heartbeat.extendTimeout(dT[this.timeouts] ?? lT);
		let e = this.keepalive.getOpenTimeout(this.timeouts);
		return this.timeouts < aw.length ? e : this.heartbeat.extendTimeout(e);
	}
	closeReplaced() {
		this.replaced?.close(1e3), this.replaced = null;
	}
	detach(e, t = !1) {
		this.keepalive.stop(), this.keepalive.intervalMs = 0, this.transfer.expect(0), this.closeReplaced(), clearTimeout(this.attemptTimer), this.heartbeat.stop();
		let n = this.socket;
		this.socket = null, n && (n.onopen = n.onmessage = n.onclose = n.onerror = null, t ? this.replaced = n : n.close(e), this.pending.dropUnrepeatable());
	}
	enter() {
		clearTimeout(this.attemptTimer), this.closeReplaced(), this.state = "open", this.heartbeat.start();
	}
	dropped(e, t) {
		this.detach(1e3, !!t);
		let n = rw.get(e);
		if (n) return this.end(n);
		if (this.state = "resuming", this.droppedAt = Date.now(), this.timeouts = 0, this.droppedAt - this.resumedAt > hT && (this.attempt = 0), t) return this.handler.status("resuming"), this.resume(t);
		if (this.awaitingTurn = !0, this.spreadMs <= 0 || this.pending.size > 0) return this.hurry();
		this.retryTimer = setTimeout(() => this.hurry(), Math.min(this.spreadMs, gT) * (1 + 7 * this.random()) / 8);
	}
	hurry() {
		this.awaitingTurn && this.state === "resuming" && (this.awaitingTurn = !1, this.handler.status("resuming"), this.retryLater());
	}
	retryLater(e = 0) {
		let t = this.seat;
		if (!t || this.state !== "resuming") return;
		let n = Math.max(e, pw(this.attempt++, this.random));
		if (Date.now() + n - this.droppedAt > t.resumeWindowMs) return this.end("expired");
		clearTimeout(this.retryTimer), n === 0 ? this.resume() : this.retryTimer = setTimeout(() => this.resume(), n);
	}
	resume(e) {
		let t = this.seat;
		t && this.state === "resuming" && this.connect(this.getResumeOpenTimeout(), {
			opened: () => {
				let e = this.pending.add({
					body: null,
					resolve: (e) => {
						this.enter(), this.resumedAt = Date.now(), A("signaling resumed", `${this.lastSeq} to ${e.seq}`);
						for (let e of this.pending.listFrames()) this.send(e);
						this.handler.status("open"), this.handler.resumed?.(e);
					},
					reject: (e) => {
						A("resume refused", e.code), this.detach(1e3), e.code === "unavailable" && e.retryAfterMs > 0 && e.retryAfterMs < 1e3 && (this.attempt = Math.min(this.attempt, aw.length)), mw(e) ? this.retryLater(e.retryAfterMs) : this.end("expired");
					}
				});
				this.send({
					id: e,
					type: "resume",
					version: 1,
					session: t.session,
					resumeToken: t.resumeToken,
					lastSeq: this.lastSeq
				});
			},
			failed: (e) => {
				let t = rw.get(e);
				t ? this.end(t) : this.retryLater();
			}
		}, e);
	}
	end(e) {
		this.state !== "closed" && (this.close(), this.handler.lost(e));
	}
	receive(e, t) {
		let n;
		try {
			n = JSON.parse(e);
		} catch {
			return "not json";
		}
		if (n.type === "keepalive") return this.keepalive.intervalMs = Number(n.nextMs) || 0, "";
		if (this.heartbeat.noteFrame(), this.transfer.expect(Number(n.type === "transfer" && n.maxMs) || 0), n.type === "transfer") return this.state === "joining" && t(iw + this.getTransferMs()), "";
		if (n.re !== void 0) return this.pending.settle(n.re, n), "";
		if (n.type === "queued" && this.state === "joining") return this.wasQueued = !0, t(iw), this.handler.queued?.(n), "";
		if (n.seq === void 0 || this.state !== "open") return "unexpected frame";
		if (n.seq === 0 && (n.type === "whiteboard" || n.type === "reaction") && this.handler.event(n), n.seq <= this.lastSeq) return "";
		if (n.seq !== this.lastSeq + 1) return "gap";
		if (this.lastSeq = n.seq, n.type !== "roster") this.handler.event(n);
		else for (let e of n.changes) for (let [t, r] of Object.entries(e)) this.handler.event({
			...r,
			type: t,
			seq: n.seq
		});
		return "";
	}
	send(e) {
		this.socket?.send(JSON.stringify(e));
	}
	sendPing(e) {
		return this.state !== "open" || !this.socket ? !1 : (this.send({
			id: this.pending.add({
				body: null,
				resolve: (t) => {
					this.spreadMs = t.resumeSpreadMs ?? 0, e();
				},
				reject: e
			}),
			type: "ping",
			lastSeq: this.lastSeq
		}), !0);
	}
}, 
// src/lib/meeting/subscriptions.ts
bT = 1e3, xT = class {
	signaling;
	views;
	select;
	requested = /* @__PURE__ */ new Set();
	standing = null;
	constructor(e, t, n) {
		this.signaling = e, this.views = t, this.select = n;
	}
	update() {
		let e = this.select();
		if (!e) return;
		let t = e.wantsAll;
		t && !this.standing && this.startStanding(), !t && this.standing && this.endStanding(), t || this.requestTracks(new Set(e.wanted));
	}
	forgetTracks() {
		this.requested.clear();
	}
	confirmStanding(e) {
		!e && this.standing && (this.dropStanding(), this.update());
	}
	startStanding() {
		let e = this.standing = Symbol();
		this.signaling.request("subscribe", {
			tracks: [],
			standing: {
				audio: !0,
				video: !0,
				view: {
					width: 0,
					height: 0
				}
			}
		}).catch((t) => {
			this.standing === e && this.dropStanding(), this.retryAfter(t);
		}), this.views.setHiddenByDefault(!0);
	}
	dropStanding() {
		this.standing = null, this.requested.clear(), this.views.setHiddenByDefault(!1);
	}
	endStanding() {
		this.dropStanding(), this.signaling.request("subscribe", {
			tracks: [],
			standing: {}
		}).then(async () => {
			let e = this.select(), t = e?.present.filter((t) => !e.wanted.includes(t)) ?? [];
			for (let e of ST(t)) await this.signaling.request("unsubscribe", { tracks: e });
		}).catch((e) => {
			this.standing ??= Symbol(), this.retryAfter(e);
		});
	}
	requestTracks(e) {
		for (let t of this.requested) e.has(t) || this.requested.delete(t);
		for (let t of ST([...e].filter((e) => !this.requested.has(e)))) {
			for (let e of t) this.requested.add(e);
			this.signaling.request("subscribe", { tracks: t }).catch((e) => {
				for (let e of t) this.requested.delete(e);
				this.retryAfter(e);
			});
		}
	}
	retryAfter(e) {
		let { code: t, retryAfterMs: n } = d(e);
		A("subscribe failed", t), (t === "rate_limited" || t === "internal") && setTimeout(() => this.update(), n || bT);
	}
};
function ST(e) {
	let t = E8.tracksPerRequest;
	return Array.from({ length: Math.ceil(e.length / t) }, (n, r) => e.slice(r * t, (r + 1) * t));
}
// src/lib/meeting/vacancy.ts
var CT = 12e4;
function wT(e, { chatKeys: t, recorded: n, sponsors: r, recordingKey: i }) {
	let a = `vacancy.${e}`, o = [
		Date.now() + CT,
		w(t),
		n,
		r,
		...i ? [i.id, w(i.fileKey)] : []
	].join(" ");
	i2(a, o), setTimeout(() => r2(a) === o && i2(a, ""), CT);
}
// src/lib/meeting/views.ts
var TT = {
	width: 0,
	height: 0,
	pinned: !1
}, ET = 200, eE = 1e3, tE = 16, nE = class {
	send;
	wanted = /* @__PURE__ */ new Map();
	told = /* @__PURE__ */ new Map();
	timer;
	due = 1e400;
	sentAt = -1e400;
	isHiddenByDefault = !1;
	constructor(e) {
		this.send = e;
	}
	show(e) {
		this.wanted = e;
		for (let t of this.told.keys()) e.has(t) || this.told.delete(t);
		let t = this.changes();
		if (t.length === 0) return;
		let n = t.some((e) => e.width > 0 && this.findTold(e.track)?.width === 0);
		this.schedule(n ? this.sentAt + ET - performance.now() : ET);
	}
	setHiddenByDefault(e) {
		this.isHiddenByDefault = e, this.told.clear(), this.schedule(0);
	}
	close() {
		clearTimeout(this.timer), this.wanted = /* @__PURE__ */ new Map();
	}
	findTold(e) {
		return this.told.get(e) ?? (this.isHiddenByDefault ? rE(e, TT) : void 0);
	}
	changes() {
		let e = [];
		for (let [t, n] of this.wanted) {
			let r = rE(t, n), i = this.findTold(t);
			(i?.width !== r.width || i.height !== r.height || i.pinned !== r.pinned) && e.push(r);
		}
		return e;
	}
	schedule(e) {
		let t = performance.now() + Math.max(0, e);
		t >= this.due || (clearTimeout(this.timer), this.due = t, this.timer = setTimeout(() => this.flush(), Math.max(0, e)));
	}
	flush() {
		this.due = 1e400;
		let e = this.changes();
		e.length > 0 && (this.sentAt = performance.now());
		for (let t = 0; t < e.length; t += E8.tracksPerRequest) {
			let n = e.slice(t, t + E8.tracksPerRequest);
			for (let e of n) this.told.set(e.track, e);
			this.send(n).catch((e) => this.failed(n, d(e)));
		}
	}
	failed(e, t) {
		if (A("view failed", t.code), t.code !== "session_gone") {
			for (let t of e) this.told.get(t.track) === t && this.told.set(t.track, {
				...t,
				width: -1
			});
			this.schedule(t.retryAfterMs || eE);
		}
	}
};
function rE(e, { width: t, height: n, pinned: r }) {
	let i = (e) => Math.min(Math.ceil(e / tE) * tE, E8.viewPixels), a = {
		track: e,
		width: i(t),
		height: i(n)
	};
	return r && (a.pinned = !0), a;
}
var iE = 4e3, aE = 3, oE = 1500, sE = 500, cE = 600, lE = {
	replaced: { over: "replaced" },
	removed: { over: "removed" },
	refused: {
		over: "failed",
		code: "rate_limited"
	}
}, uE = class {
	signaling;
	peer = null;
	encryption = null;
	plain = null;
	recovery = null;
	context;
	attempt;
	capability;
	fields;
	packets = new TS();
	request = (e, t) => this.signaling.request(e, t);
	closing = new AbortController();
	views = null;
	subscriptions = null;
	resumeGrace;
	resumedRecording = !1;
	phoneLoad = function() {
		let { width: e = 1e400, height: t = 1e400 } = globalThis.screen ?? {};
		return Math.min(e, t) < 500 && (devicePixelRatio > 2 || matchMedia("(pointer: coarse)").matches);
	}() ? new lC() : null;
	constructor(e, t, n, r) {
		this.context = e, this.attempt = t, this.capability = n, this.fields = r;
		let i = (e) => {
			this.isOpen && this.handleEvent(e);
		};
		this.signaling = new yT(e.options.socket, {
			joined: (e) => this.start(e),
			queued: (t) => e.store.dispatch({
				type: "event",
				event: t
			}),
			event: (e) => (this.encryption?.text ?? this.plain)?.receive(e, i),
			status: (e) => this.showStatus(e),
			resumed: (e) => this.subscriptions?.confirmStanding(!!e.standing),
			lost: (e) => this.handleLoss(e)
		});
	}
	get isOpen() {
		return !this.closing.signal.aborted;
	}
	async open() {
		let { options: e } = this.context, { signal: t, isRejoin: n, openTimeoutMs: r } = this.attempt;
		t.addEventListener("abort", () => this.close(t.reason.departure), { signal: this.closing.signal });
		let i = [
			...y4,
			"call-resumption",
			"recording-resumption",
			"viewers-2",
			"viewer-captions",
			...t6() ? ["av1"] : []
		];
		try {
			await this.signaling.join({
				...this.fields,
				transientReactions: !0,
				batches: !0,
				queues: !0,
				data: e.data,
				client: e.client,
				callMember: e.findCallMember?.(),
				...n && { rejoin: !0 },
				...this.capability && {
					e2ee: 1,
					features: i
				}
			}, r);
		} catch (e) {
			throw this.close("leave"), d(e).cause === "e2ee-required" ? new l("e2ee_unsupported", d(e).message) : e;
		}
	}
	async requestRecording(e) {
		let t = this.encryption?.consent;
		t?.grant(performance.now());
		let n = await this.request("record.start", e).catch((e) => {
			throw t?.cancel(), e;
		});
		return n.declined && t?.cancel(), n;
	}
	reportViews() {
		let e = this.context.store.get(), t = function(e, t) {
			let n = /* @__PURE__ */ new Map();
			for (let r of e.people) if (r.id !== e.me) for (let e of r.tracks) e.kind === "video" && n.set(e.id, t.get(e.source === "screen" ? `${r.id}/screen` : r.id) ?? TT);
			return n;
		}(e, this.context.continuity.sizes);
		this.views?.show(this.phoneLoad?.limitViews(e, t) ?? t);
	}
	subscribe() {
		this.reportViews(), queueMicrotask(() => this.subscriptions?.update());
	}
	start(e) {
		let { store: t, publishing: n, hooks: r, sendConsent: i, continuity: a } = this.context, { request: o, signaling: s } = this;
		if (i3(o3(e.encryption), t.get().encryption.pin)) throw new l("e2ee_downgrade");
		A("joined", e.participant), a.joinsWithoutMedia++, this.views = new nE((e) => o("view", { views: e })), this.subscriptions = new xT(s, this.views, () => this.selectTracks());
		let c = this.encryption = this.capability && this.createEncryption(this.capability, e), u = this.plain = c ? null : new sx(i, o), f = (e) => !u || u.maySend ? e : null, p = this.createPeer(e, f);
		this.closing.signal.addEventListener("abort", (
		// src/lib/e2ee/withholding.ts
		function(e, t) {
			let n = !1, r, i = () => {
				let a = e.get().consent.pending.length > 0;
				a !== n && (n = a, t("withhold", { withheld: a }).catch((e) => {
					let { code: t, retryAfterMs: a } = d(e);
					A("withhold refused", t), t === "rate_limited" && (n = null, clearTimeout(r), r = setTimeout(i, a || 1e3));
				}));
			}, a = e.subscribe(i);
			return () => {
				a(), clearTimeout(r);
			};
		})(t, o)), this.context.keepPass(e.pass, e.room);
		let m = t.get(), h = function(e) {
			let t = `vacancy.${e}`, [n, r = "", i, a, o, s = ""] = r2(t).split(" ");
			i2(t, "");
			let c = Date.now() < Number(n);
			return {
				chatKeys: T(c ? r : ""),
				recorded: i === "true",
				sponsors: c && a === "true",
				recordingKey: c && o ? {
					id: o,
					fileKey: T(s)
				} : null
			};
		}(e.room);
		this.resumedRecording = h.sponsors && e.recording.active, a.recordingKey = this.resumedRecording ? h.recordingKey : null, e.roster.some((t) => t.role === "host" && t.id !== e.participant) || c?.chatKeys.restore(h.chatKeys, e.encryption.epoch), (h.recorded || m.screen === "meeting" && m.recording.active) && !e.recording?.active && r.recordingOver("interrupted", !1), t.dispatch({
			type: "joined",
			reply: e
		});
		let g = yS(m, t.get());
		if (g && t.dispatch({
			type: "breakoutLoss",
			loss: g
		}), g?.isDisplaced) for (let e of ["microphone", "screen"]) n.set(e, !1);
		c ? c.start(e.encryption) : t.dispatch({
			type: "encryption",
			update: { set: {
				mode: "unsupported",
				policy: e.encryption.policy
			} }
		}), u?.start((e) => p.setTrack(e, f(n.trackFor(e)))), n.attach({
			setTrack: (e, t) => p.setTrack(e, f(t)),
			mute: (e, t) => o("mute", {
				track: e,
				muted: t
			}),
			publish: (e) => o("publish", { publications: e }),
			unpublish: (e) => o("unpublish", { tracks: e })
		}, this.fields.publish, e.tracks), this.subscribe(), this.readHistory(), this.resumedRecording && this.requestRecording({ resume: !0 }).catch(() => {
			this.isOpen && (a.recordingKey = null);
		});
		let { captionsIn: _ } = t.get();
		_ && o("captions", { language: _ }).catch(() => void 0), this.attempt.accept();
	}
	createPeer(e, t) {
		let { store: n, publishing: r, continuity: i } = this.context, { signaling: a, packets: o } = this;
		this.recovery = new EC({
			restart: () => (a.checkPath(), a.request("restart", {})),
			rejoin: () => this.rejoinUnlessFutile(0, "media"),
			media: (e) => {
				!this.isOpen || e === "connected" && ["new", "connecting"].includes(s.pc.connectionState) || (e === "connected" && (i.joinsWithoutMedia = 0), n.dispatch({
					type: "media",
					media: e
				}));
			}
		});
		let s = this.peer = new xC(e.iceServers, {
			frames: this.encryption?.frames,
			trackFor: (e) => t(r.trackFor(e)),
			modeFor: (e) => r.modeFor(e),
			cameraStalled: () => r.checkCamera(),
			countLayers: () => this.phoneLoad?.countLayers(n.get()),
			sampledCpu: (e) => {
				this.phoneLoad?.sampleCpu(e), this.phoneLoad && this.isOpen && this.reportViews();
			},
			changed: () => {
				this.isOpen && (n.dispatch({ type: "receivers" }), this.playAudio());
			},
			iceState: (e) => this.recovery?.ice(e),
			serverMoved: () => a.probe(sE),
			failed: () => this.recovery?.server("failed")
		});
		return o.watch(s.pc, () => a.checkPath(() => o.hasReturned(s.pc))), s;
	}
	createEncryption(e, t) {
		let { store: n, publishing: r, options: i, sendConsent: a } = this.context;
		return new _S(e, n, t, {
			request: this.request,
			identity: i.identity,
			sendConsent: a,
			started: () => this.subscribe(),
			entered: i.observeEpochs?.(),
			unencryptable: (e) => r.stopUnencryptable(e),
			failed: (e) => {
				A("e2ee session failed", e), this.isOpen && this.context.rejoin(1e3);
			},
			workerFailed: (e) => {
				if (A("frame worker failed", e), this.isOpen) {
					this.rejoinUnlessFutile(1e3, "e2ee_worker");
					for (let e of [
						"microphone",
						"camera",
						"screen"
					]) r.stopUnencryptable(e);
				}
			}
		});
	}
	rejoinUnlessFutile(e, t) {
		this.isOpen && (this.context.continuity.joinsWithoutMedia < aE ? this.context.rejoin(e) : this.context.end({
			over: "failed",
			code: t
		}));
	}
	handleEvent(e) {
		let { store: t, hooks: n, continuity: r, eventListeners: i } = this.context, a = t.get();
		t.dispatch({
			type: "event",
			event: e
		}), this.encryption?.handle(e);
		for (let t of i) t(e);
		if (this.isOpen) {
			switch (function(e, t, n) {
				switch (t.type) {
					case "joined":
						hx(t.participant) && !t.resumed && !t.moved && e.came(t.participant.name);
						break;
					case "updated":
						t.participant.hand && t.participant.id !== n.me && !n.people.find((e) => e.id === t.participant.id)?.hand && e.raised(t.participant.name);
						break;
					case "left": {
						let r = n.people.find((e) => e.id === t.participant);
						r && hx(r) && t.reason !== "moved" && !t.resuming && !t.sentBack && e.went(r.name, t.reason === "removed");
						break;
					}
					case "breakoutMember":
						t.removed && t.room !== n.breakout && e.went(t.member.name, !0);
						break;
					case "role":
						t.role === n.role ? e.linksReset?.() : e.role(t.role);
						break;
					case "chat":
						t.from !== n.me && n.panel !== "chat" && e.wrote(t.name, t.text);
						break;
					case "recording": !t.recording.active && (n.recording.active || t.recording.ended === "failed") && e.recordingOver(t.recording.ended ?? "", !!t.starterRemoved);
				}
			}(n, e, a), e.type) {
				case "offer":
					r.counts.offers++, this.answerOffer(e);
					return;
				case "media": return A("media", e.state), this.recovery?.server(e.state);
				case "slots": return this.playAudio();
				case "demand":
					A("demand", `${e.track} ${e.layers} ${e.maxBitrate ?? ""}`), this.peer?.demand(e);
					return;
				case "trackMuted":
					e.participant === a.me && e.muted && e.by !== a.me && this.stopOwnTrack(e.track);
					return;
				case "reaction": {
					let e = t.get().reactions.at(-1)?.id ?? 0;
					setTimeout(() => t.dispatch({
						type: "reactionGone",
						id: e
					}), iE);
					return;
				}
				case "role": return this.context.keepPass(e.pass), this.signaling.probe();
				case "chat": return;
				case "recording":
					e.recording.active || ([r.recordingKey, this.resumedRecording] = [null, !1]);
					return;
				case "removed": return this.context.end({
					over: e.reason === "room_closed" || e.reason === "ended" ? "ended" : "removed",
					code: e.cause
				});
				case "closing": return this.context.rejoin(e.retryAfterMs + Math.random() * 500, !0);
				case "left":
					this.playAudio();
					break;
				case "trackRemoved":
					e.participant === a.me && this.stopOwnTrack(e.track), this.playAudio();
					break;
				case "moved": A("moved", e.room), this.subscriptions?.forgetTracks(), this.readHistory(), this.playAudio();
			}
			this.subscribe();
		}
	}
	readHistory() {
		let { store: e } = this.context;
		p4(e.get(), "readChat") && (this.encryption?.text ?? this.plain)?.request("history", {}).then(({ lines: t }) => this.isOpen && e.dispatch({
			type: "history",
			lines: t
		}), (e) => A("no history", d(e).code));
	}
	stopOwnTrack(e) {
		let t = this.context.publishing.mutedByOther(e);
		t && this.context.hooks.mutedByHost(t);
	}
	async answerOffer(e) {
		if (this.peer) {
			A("offer", e.number);
			try {
				await this.request("answer", {
					number: e.number,
					sdp: await this.peer.answer(e)
				}), A("answered", e.number);
			} catch (e) {
				if (!this.isOpen) return;
				let t = d(e);
				A("answer failed", `${t.code} ${t.message}`), t.code !== "stale_offer" && this.context.rejoin(1e3);
			}
		}
	}
	selectTracks() {
		if (!this.isOpen || this.encryption?.started === !1) return null;
		let { store: e, options: t } = this.context, n = e.get(), r = function(e) {
			return p4(e, "subscribe") ? e.people.filter((t) => t.id !== e.me).flatMap((e) => e.tracks.map((e) => e.id)) : [];
		}(n);
		return {
			present: r,
			wanted: t.selectTracks?.(n) ?? r,
			wantsAll: p4(n, "subscribe") && (t.wantsAllTracks?.() ?? !0)
		};
	}
	playAudio() {
		let { slots: e, people: t } = this.context.store.get(), n = new Set(t.flatMap((e) => e.tracks.filter((e) => e.kind === "audio").map((e) => e.id))), r = /* @__PURE__ */ new Map();
		for (let t of e) {
			let e = n.has(t.track) ? this.peer?.receiver(t.mid) : null;
			e && r.set(t.mid, e);
		}
		this.context.sinks.sync(r);
	}
	showStatus(e) {
		let { store: t, hooks: n, continuity: r } = this.context;
		clearTimeout(this.resumeGrace), e === "resuming" ? this.resumeGrace = setTimeout(() => t.dispatch({
			type: "link",
			link: "resuming"
		}), oE) : (r.counts.resumes++, setTimeout(() => this.recovery?.suspectPath(() => this.packets.hasStopped), cE), t.get().link === "resuming" && (t.dispatch({
			type: "link",
			link: "open"
		}), n.back()));
	}
	handleLoss(e) {
		A("session lost", e), e === "expired" ? this.context.rejoin(0) : this.context.end(lE[e]);
	}
	keepForReturn() {
		let { room: e, me: t, people: n, recording: r, encryption: i } = this.context.store.get();
		this.peer && !n.some((e) => e.id !== t && hx(e)) && wT(e, {
			chatKeys: this.encryption?.chatKeys.serialize() ?? /* @__PURE__ */ new Uint8Array(),
			recorded: r.active,
			recordingKey: this.context.continuity.recordingKey,
			sponsors: r.active && (this.resumedRecording || i.members.some((e) => l3(e) && e.connector?.admittedBy === t))
		});
	}
	close(e) {
		this.isOpen && (this.closing.abort(), e !== "leave" && this.keepForReturn(), e === "silent" ? this.signaling.close() : this.signaling.leave(e === "return"), clearTimeout(this.resumeGrace), this.recovery?.stop(), this.views?.close(), this.context.publishing.detach(), this.peer?.close(), this.encryption?.close(), this.peer = this.encryption = this.plain = this.recovery = this.views = this.subscriptions = null, this.context.sinks.sync(/* @__PURE__ */ new Map()));
	}
}, 
// src/lib/meeting/lobby.ts
dE = 1e4, fE = 4e3, pE = 100, mE = class {
	url;
	name;
	hooks;
	over;
	settle = {
		resolve() {},
		reject() {}
	};
	socket = null;
	timer;
	openTimer;
	ended = !1;
	tries = 0;
	heard = !0;
	unencrypted = "";
	resumeToken;
	constructor(e, t, n) {
		this.url = e, this.name = t, this.hooks = n, this.over = new Promise((e, t) => {
			this.settle = {
				resolve: e,
				reject: t
			};
		});
	}
	wait(e) {
		return e.addEventListener("abort", () => this.end(new l("interrupted"))), this.knock(), this.over;
	}
	skip() {
		this.end("");
	}
	async knock() {
		let e;
		try {
			e = await this.hooks.token();
		} catch (e) {
			return this.again(d(e));
		}
		if (this.ended) return;
		let t = new WebSocket(this.url, T8);
		this.socket = t, t.onopen = () => {
			clearTimeout(this.openTimer), t.send(JSON.stringify({
				id: 1,
				type: "knock",
				version: 1,
				token: e,
				name: this.name,
				resumeToken: this.resumeToken,
				e2ee: this.hooks.e2ee
			}));
		}, t.onmessage = (e) => this.receive(JSON.parse(String(e.data))), t.onclose = () => this.again(new l("network")), this.openTimer = setTimeout(() => this.again(new l("network")), Math.min(fE * 2 ** this.tries, iw)), this.heard = !0, this.beat(t, 2);
	}
	beat(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(() => {
			if (!this.heard) return this.again(new l("network"));
			this.heard = !1, e.readyState === WebSocket.OPEN && e.send(JSON.stringify({
				id: t,
				type: "ping"
			})), this.beat(e, t + 1);
		}, dE);
	}
	receive(e) {
		if (this.heard = !0, e.type === "error") return this.again(u(e.error));
		this.tries = 0, e.type === "knock.ok" && (this.resumeToken = e.resumeToken, this.unencrypted = e.mayJoin ? "host" : e.unencrypted ? "guest" : ""), e.type === "lobby" && (A("lobby", e.state), e.state === "waiting" ? this.hooks.waiting(e.hosted, this.unencrypted) : e.state === "admitted" ? this.end(e.pass ?? "") : this.end(new l(e.state === "closed" ? "room_closed" : e.state === "ended" ? "meeting_ended" : "turned_away")));
	}
	again(e) {
		if (!this.ended) {
			if (this.drop(), e.code === "conflict") return this.end("");
			if (!mw(e) || this.tries >= pE) return this.end(e);
			this.hooks.disconnected(), this.timer = setTimeout(() => void this.knock(), Math.max(e.retryAfterMs, pw(this.tries++, Math.random)));
		}
	}
	end(e) {
		this.ended || (this.ended = !0, this.drop(), e instanceof l ? this.settle.reject(e) : this.settle.resolve(e));
	}
	drop() {
		clearTimeout(this.openTimer), clearTimeout(this.timer);
		let e = this.socket;
		this.socket = null, e && (e.onopen = e.onmessage = e.onclose = null, e.close(1e3));
	}
};
// src/lib/signals.ts
function hE(e) {
	if (typeof AbortSignal.any == "function") return AbortSignal.any(e);
	let t = new AbortController();
	for (let n of e) n.aborted && t.abort(n.reason), n.addEventListener("abort", () => t.abort(n.reason), { signal: t.signal });
	return t.signal;
}
function gE(e, t) {
	return new Promise((n, r) => {
		let i = () => r(t.reason);
		t.aborted && i(), t.addEventListener("abort", i), e.then(n, r).finally(() => t.removeEventListener("abort", i));
	});
}
function _E(e, t) {
	let n;
	return gE(new Promise((t) => {
		n = setTimeout(t, e);
	}), t).finally(() => clearTimeout(n));
}
// src/lib/meeting/session.ts
var vE = class extends l {
	departure;
	constructor(e) {
		super("interrupted"), this.departure = e;
	}
}, yE = class {
	hooks;
	random;
	current = "idle";
	controller = new AbortController();
	constructor(e, t = Math.random) {
		this.hooks = e, this.random = t;
	}
	get phase() {
		return this.current;
	}
	async join(e) {
		let t = this.restart("joining", "leave");
		await this.connect(e, hw, t);
	}
	rejoin(e, t = !1) {
		if (this.current === "ending" && this.restart("ending", "leave"), this.current !== "joined") return;
		let n = this.restart("rejoining", t ? "silent" : "return");
		this.hooks.dispatch({
			type: "link",
			link: t ? "closing" : "rejoining"
		}), _E(e, n).then(() => this.connect("rejoin", {
			...hw,
			isRestarting: t
		}, n)).catch(() => void 0);
	}
	beginLeaving() {
		this.current === "joined" ? this.current = "ending" : this.current !== "ending" && this.leave();
	}
	leave(e = !1) {
		this.restart("idle", e ? "return" : "leave");
	}
	end(e) {
		this.current !== "idle" && this.current !== "ended" && (this.restart("ended", "leave"), this.hooks.ended(e));
	}
	restart(e, t) {
		let { controller: n, current: r } = this, { signal: i } = this.controller = new AbortController();
		return this.current = e, n.abort(new vE(t)), r === "waiting" && this.hooks.dispatch({
			type: "lobby",
			lobby: ""
		}), this.hideCountdown(), i;
	}
	async connect(e, t, n) {
		let r = Date.now(), i;
		for (let a = !1;;) {
			n.throwIfAborted();
			let o = Date.now();
			try {
				if (!a) return await this.attempt({
					signal: n,
					admission: i,
					isRejoin: e === "rejoin",
					openTimeoutMs: t.timeouts > 0 ? iw : void 0
				});
				i = await this.waitInLobby(n), a = !1;
			} catch (i) {
				n.throwIfAborted();
				let s = d(i);
				A(`${e} failed`, s.code);
				let [c, l] = bw({
					mode: e,
					failure: s,
					wasWaiting: a,
					attemptMs: Date.now() - o,
					totalMs: Date.now() - r
				}, t, this.random);
				t.isRestarting && !l.isRestarting && this.hooks.dispatch({
					type: "link",
					link: "rejoining"
				}), t = l, a = c.next === "knock";
				let u = t.outageRetryMs > 0;
				if (u || this.hideCountdown(), c.next === "stop") throw e === "rejoin" ? this.end(c.outcome) : this.leave(), i;
				if (c.next !== "retry") continue;
				c.countdown ? await this.countDown(c.delayMs, c.countdown === "database", u, n) : c.delayMs > 0 && await _E(c.delayMs, n);
			}
		}
	}
	attempt(e) {
		let { signal: t, isRejoin: n } = e;
		return new Promise((r, i) => {
			let a = () => {
				t.aborted || (this.current = "joined", r(), this.hideCountdown(), n && this.hooks.rejoined());
			};
			gE(this.hooks.connect({
				...e,
				accept: a
			}), t).catch(i);
		});
	}
	async waitInLobby(e) {
		let t = this.current;
		this.current = "waiting";
		try {
			return await gE(this.hooks.knock(e), e);
		} finally {
			e.aborted || (this.current = t, this.hooks.dispatch({
				type: "lobby",
				lobby: ""
			}));
		}
	}
	async countDown(e, t, n, r) {
		let i = Date.now() + e;
		for (let n = e; n > 0; n = i - Date.now()) this.hooks.dispatch({
			type: "retryIn",
			seconds: Math.ceil(n / 1e3),
			awaitsDatabase: t
		}), await _E(n % 1e3 || 1e3, r), r.throwIfAborted();
		n || this.hideCountdown();
	}
	hideCountdown() {
		this.hooks.dispatch({
			type: "retryIn",
			seconds: 0
		});
	}
}, 
// src/lib/meeting/room.ts
bE = class {
	sendConsent;
	eventListeners = /* @__PURE__ */ new Set();
	store;
	context;
	session;
	continuity = {
		recordingKey: null,
		sizes: /* @__PURE__ */ new Map(),
		joinsWithoutMedia: 0,
		counts: {
			offers: 0,
			resumes: 0,
			rejoins: 0
		}
	};
	connection = null;
	lobby = null;
	encrypts = !1;
	acceptsFallback = !1;
	lastPass = "";
	spellings = [];
	beforeRejoin = {
		hasAccount: !1,
		hasHand: !1,
		wasBlocked: !1
	};
	constructor(e, t, n, r, i) {
		this.store = e, t.onMicrophoneOpened = () => n.reopenOutput(), this.sendConsent = new S6(e, r.asksConsent), this.session = new yE({
			connect: (e) => this.connect(e),
			knock: (e) => this.knock(e),
			dispatch: (t) => e.dispatch(t),
			rejoined: () => this.restoreAfterRejoin(),
			ended: (e) => this.reportEnd(e)
		}), this.context = {
			store: e,
			publishing: t,
			sinks: n,
			options: r,
			hooks: i,
			sendConsent: this.sendConsent,
			continuity: this.continuity,
			eventListeners: this.eventListeners,
			keepPass: (e, t) => this.keepPass(e, t),
			rejoin: (e, t) => this.rejoin(e, t),
			end: (e) => this.session.end(e)
		};
	}
	get phase() {
		return this.session.phase;
	}
	get peer() {
		return this.connection?.peer ?? null;
	}
	get recordingKey() {
		return this.continuity.recordingKey;
	}
	set recordingKey(e) {
		this.continuity.recordingKey = e;
	}
	findVideo({ mid: e, participant: t, kind: n }) {
		let { encryption: r } = this, i = !r || re(r.frames.findVideoOrigin(e), {
			participant: t,
			source: n === "screen" ? "screen" : "camera"
		});
		return e && i ? this.peer?.receiver(e) ?? null : null;
	}
	get stats() {
		return { ...this.continuity.counts };
	}
	enter(e = !1) {
		return this.session.join(e ? "patient" : "join");
	}
	joinUnencrypted() {
		this.acceptsFallback = !0, this.sendConsent.setAgreedAtJoin(!0), this.lobby?.skip();
	}
	rejoin(e, t = !1) {
		let n = this.phase === "joined", { people: r, me: i, media: a } = this.store.get();
		if (this.session.rejoin(e, t), !n) return;
		let o = r.find((e) => e.id === i);
		this.beforeRejoin = {
			hasAccount: !!o?.domain,
			hasHand: !!o?.hand,
			wasBlocked: a === "blocked"
		}, a !== "blocked" && this.store.dispatch({
			type: "media",
			media: "connecting"
		});
	}
	beginLeaving() {
		this.session.beginLeaving();
	}
	leave(e = !1) {
		this.session.leave(e), this.forgetStay();
	}
	keepPass(e, t) {
		t && (this.spellings = [.../* @__PURE__ */ new Set([
			...this.spellings.includes(t) ? this.spellings : [],
			this.store.get().room,
			t
		])]), this.lastPass = e;
		for (let t of this.spellings) this.context.options.keep(t, e);
	}
	subscribe() {
		this.connection?.subscribe();
	}
	async end() {
		await this.request("end", {});
	}
	async ask(e, t) {
		let n = this.encryption?.text ?? this.connection?.plain;
		if (!n) throw new l("session_gone");
		if (e === "record.start") return await this.requireConnection().requestRecording(t);
		let r = this.encryption?.telephones, [i, a] = (
		// src/lib/meeting/admissions.ts
		function(e, t) {
			return e.type === "dial" ? [[[e.call, "telephone"]], rx.dial] : e.type === "captioner.start" ? [[[e.admission, "captions"]], rx.admit] : e.type !== "admit" || !e.connectors || e.refuse ? [[], 0] : [t.filter((t) => (t.telephone || t.connector) && e.knocks?.includes(t.knock)).map((e) => [e.knock, e.telephone ? "telephone" : "streaming"]), rx.admit];
		})({
			type: e,
			...t
		}, this.store.get().knocks);
		for (let [e, t] of i) r?.grant(e, performance.now(), a, t);
		try {
			return await n.request(e, t);
		} catch (e) {
			for (let [e] of i) r?.cancel(e);
			throw e;
		}
	}
	get cipher() {
		return this.encryption?.text.messages ?? this.connection?.plain?.cipher;
	}
	consentToStreaming(e) {
		e ? this.encryption?.streaming.grant(performance.now()) : this.encryption?.streaming.cancel();
	}
	async sealForConnector(e, t, n) {
		if (!this.encryption) throw new l("e2ee_no_key");
		return this.encryption.connectors.seal(e, t, n);
	}
	get viewerLinks() {
		if (!this.encryption) throw new l("viewer_link_unencrypted");
		return this.encryption.viewerLinks;
	}
	async exportKey(e) {
		if (!this.encryption) throw new l("e2ee_no_key");
		return this.encryption.exportKey(e);
	}
	async admit(e, t) {
		let n = this.store.get().knocks, r = !t && n.some((e) => e.telephone || e.connector), i = e.length === 0 ? n.map((e) => e.knock) : e;
		for (let e = 0; e < i.length; e += E8.tracksPerRequest) await this.ask("admit", {
			knocks: i.slice(e, e + E8.tracksPerRequest),
			refuse: t,
			...r && { connectors: r }
		});
	}
	async openBreakouts(e, t) {
		await this.request("breakout.open", {
			rooms: e,
			seconds: t
		});
	}
	async closeBreakouts(e) {
		await this.request("breakout.close", { seconds: e });
	}
	async move(e, t = "") {
		await this.request("breakout.move", {
			...e && { room: e },
			...t && { participant: t }
		});
	}
	async chat(e, t = !1) {
		await this.ask("chat", {
			text: e,
			everywhere: t,
			archivable: ((e) => e.encryption.pin !== "zero-trust" && !e.breakout && e.people.some((e) => e.archivesSince))(this.store.get())
		});
	}
	async editLine(e, t) {
		await this.ask("chat.edit", {
			line: e,
			text: t
		});
	}
	async deleteLine(e) {
		await this.ask("chat.delete", { line: e });
	}
	async raiseHand(e) {
		await this.request("hand", { raised: e });
	}
	async react(e) {
		await this.request("react", { emoji: e });
	}
	async rename(e) {
		await this.request("rename", { name: e });
	}
	async captions(e) {
		await this.request("captions", { language: e });
	}
	async moderate(e, t = "", n = "") {
		await this.request("moderate", {
			action: e,
			...t && { participant: t },
			...n && { track: n }
		});
	}
	async startRecording(e) {
		return (await this.requireConnection().requestRecording({ connectorOnly: e })).declined;
	}
	async sendFileKey(e, t, n) {
		if (!this.encryption) throw new l("e2ee_no_key");
		let r = await this.encryption.connectors.seal(e, ((e) => `recording file key ${e}`)(t), n);
		await this.request("record.key", {
			connector: e,
			recording: t,
			sealed: w(r)
		}), this.recordingKey = {
			id: t,
			fileKey: new Uint8Array(n)
		};
	}
	async stopRecording() {
		await this.request("record.stop", {});
	}
	async restart() {
		await this.request("restart", {});
	}
	showing(e) {
		this.continuity.sizes = e, this.connection?.reportViews();
	}
	checkConnection() {
		this.connection?.signaling.probe();
	}
	networkChanged() {
		this.connection?.signaling.nudge(), this.connection?.recovery?.networkChanged();
	}
	dropSocket() {
		this.connection?.signaling.drop();
	}
	get encryption() {
		return this.connection?.encryption ?? null;
	}
	requireConnection() {
		if (!this.connection) throw new l("session_gone");
		return this.connection;
	}
	request(e, t) {
		return this.requireConnection().signaling.request(e, t);
	}
	async connect(e) {
		if (!globalThis.RTCPeerConnection) throw new l("no_webrtc");
		let { options: t, publishing: n, hooks: r } = this.context, { signal: i, isRejoin: a, admission: o } = e, { room: s, name: c } = this.store.get(), u = await t.token(s, c), d = o ?? (t.pass(s) || (a ? this.lastPass : ""));
		if (i.throwIfAborted(), a && this.beforeRejoin.hasAccount && r.isRevoked?.()) throw new l("removed", "", 0, "signed-out");
		n.applyToken(u);
		let [f, p] = await Promise.all([n.publications(), oy()]);
		if (i.throwIfAborted(), !p && this.store.get().encryption.pin) throw new l("e2ee_unsupported");
		this.encrypts = !!p, this.connection = new uE(this.context, e, p, {
			token: u,
			name: c,
			publish: f,
			...d && { pass: d },
			...this.acceptsFallback && { unencrypted: !0 }
		}), await this.connection.open();
	}
	knock(e) {
		let { store: t, options: n } = this.context, { room: r, name: i } = t.get();
		return this.lobby = new mE(n.socket, i, {
			token: () => n.token(r, i),
			e2ee: this.encrypts ? 1 : void 0,
			waiting: (e, n) => t.dispatch({
				type: "lobby",
				lobby: e ? "hosted" : "waiting",
				unencrypted: n
			}),
			disconnected: () => t.dispatch({ type: "lobbyDisconnected" })
		}), this.lobby.wait(e);
	}
	restoreAfterRejoin() {
		this.continuity.counts.rejoins++, this.beforeRejoin.hasHand && this.raiseHand(!0).catch(() => void 0), this.beforeRejoin.wasBlocked || this.context.hooks.back();
	}
	reportEnd({ over: e, code: t }) {
		this.forgetStay(), this.store.dispatch(t ? {
			type: "over",
			over: e,
			code: t
		} : {
			type: "over",
			over: e
		}), e === "removed" && t && this.context.hooks.accessEnded?.();
	}
	forgetStay() {
		this.continuity.joinsWithoutMedia = 0, this.acceptsFallback = !1, this.sendConsent.reset();
	}
}, 
// src/lib/meeting/scalability.ts
xE = {
	vp9: ["L3T3_KEY", "L1T3"],
	av1: ["L3T3_KEY", "L1T3"]
};
async function SE(e, t) {
	for (let n of (t && xE[e]) ?? []) {
		let r = {
			contentType: `video/${e.toUpperCase()}`,
			width: 1280,
			height: 720,
			bitrate: 17e5,
			framerate: 30,
			scalabilityMode: n
		};
		try {
			if ((await t({
				type: "webrtc",
				video: r
			})).supported) return n;
		} catch {
			return "";
		}
	}
	return "";
}
// src/lib/calls.ts
var CE = ({ state: e }) => e === "dialing" || e === "ringing";
function wE(e, t, n) {
	return [...e.filter((e) => CE(e) || e.number !== n), {
		call: t,
		number: n,
		state: "dialing"
	}];
}
function TE(e, { call: t, state: n, cause: r = "" }) {
	return e.flatMap((e) => e.call !== t || !CE(e) ? [e] : n === "answered" || n === "canceled" ? [] : [{
		...e,
		state: n,
		cause: r
	}]);
}
// src/lib/meeting/reducer.ts
var EE = 4;
function eD(e, t) {
	switch (t.type) {
		case "start": return {
			...mx(e.name, e.language, e.look),
			needsOwner: e.needsOwner,
			devices: e.devices
		};
		case "preview": return {
			...mx(e.name, e.language, e.look),
			screen: "preview",
			room: t.room,
			linkedRoom: t.room,
			when: t.when ?? null,
			devices: e.devices,
			own: {
				...e.own,
				screen: cx
			},
			encryption: {
				...s3,
				pin: t.pin ?? ""
			}
		};
		case "application": return {
			...e,
			application: t.claims,
			name: t.claims?.name || e.name
		};
		case "code": return {
			...e,
			code: t.code
		};
		case "dialIn": return {
			...e,
			dialIn: t.dialIn
		};
		case "dialing": return {
			...e,
			calls: wE(e.calls, t.call, t.number)
		};
		case "callDismissed": return {
			...e,
			calls: e.calls.filter((e) => e.call !== t.call)
		};
		case "messages": return {
			...mx(e.name, e.language, e.look),
			screen: "messages",
			devices: e.devices,
			notices: e.notices
		};
		case "account": return {
			...mx(e.name, e.language),
			screen: "account",
			page: t.page,
			devices: e.devices
		};
		case "name": return {
			...e,
			name: e.application?.name || t.name,
			problem: ""
		};
		case "busy": return {
			...e,
			busy: t.busy,
			problem: t.busy ? "" : e.problem
		};
		case "problem": return {
			...e,
			busy: "",
			lobby: "",
			problem: t.code
		};
		case "needsOwner": return {
			...e,
			busy: "",
			needsOwner: !0
		};
		case "schedule": return t.room === e.room ? {
			...e,
			scheduled: t.plan,
			code: t.plan?.code ?? e.code
		} : e;
		case "hostTokens":
		case "shareOrigin":
		case "invitations": return { ...e };
		case "planned": return {
			...e,
			planned: t.plan
		};
		case "over": return {
			...mx(e.name, e.language, e.look),
			screen: "over",
			over: t.over,
			problem: t.code ?? "",
			room: e.room,
			linkedRoom: e.linkedRoom,
			devices: e.devices,
			own: {
				...e.own,
				screen: cx
			},
			needsOwner: e.needsOwner,
			encryption: {
				...s3,
				pin: e.encryption.pin
			}
		};
		case "devices": return {
			...e,
			devices: t.devices
		};
		case "own": return {
			...e,
			own: {
				...e.own,
				[t.source]: {
					...e.own[t.source],
					...t.set
				}
			}
		};
		case "joined": return iD(e, t.reply);
		case "event": return aD(e, t.event);
		case "encryption": {
			let n = m3(e.encryption, t.update);
			return n.mode === "encrypted" && e.encryption.mode !== "encrypted" ? {
				...rD(e),
				encryption: n
			} : n === e.encryption ? e : {
				...e,
				encryption: n
			};
		}
		case "consent": return {
			...e,
			consent: {
				...e.consent,
				...t.set
			}
		};
		case "lobby": return {
			...e,
			lobby: t.lobby,
			unencryptedWait: t.unencrypted ?? "",
			lobbyDisconnected: !1
		};
		case "lobbyDisconnected": return {
			...e,
			lobbyDisconnected: !0
		};
		case "retryIn": return e.retryInSeconds === t.seconds && !e.queuePosition ? e : {
			...e,
			queuePosition: 0,
			retryInSeconds: t.seconds,
			awaitsDatabase: t.awaitsDatabase ?? !1
		};
		case "link": return {
			...e,
			link: t.link
		};
		case "media": return e.media === t.media ? e : {
			...e,
			media: t.media
		};
		case "recordingLacksKey": return e.recordingLacksKey === t.lacks ? e : {
			...e,
			recordingLacksKey: t.lacks
		};
		case "recordingBusy": return {
			...e,
			recordingBusy: t.busy
		};
		case "breakoutLoss": return {
			...e,
			breakoutLoss: t.loss
		};
		case "receivers": return {
			...e,
			receivers: e.receivers + 1
		};
		case "sound": return e.soundBlocked === t.blocked ? e : {
			...e,
			soundBlocked: t.blocked
		};
		case "droppedSlots": return t.mids.join() === (e.droppedSlots ?? []).join() ? e : {
			...e,
			droppedSlots: t.mids
		};
		case "interruptedStream": return e.interruptedStream === t.destination ? e : {
			...e,
			interruptedStream: t.destination
		};
		case "pin": return {
			...e,
			pinned: e.pinned === t.key ? "" : t.key
		};
		case "look": return {
			...e,
			look: {
				...e.look,
				...t.set
			}
		};
		case "panel": return t.panel === "chat" && !p4(e, "readChat") ? e : t.panel === "chat" ? {
			...e,
			panel: t.panel,
			confirming: "",
			unread: 0,
			notices: e.notices.filter((e) => e.tone !== "chat")
		} : {
			...e,
			panel: t.panel,
			confirming: "",
			unreadFrom: e.panel === "chat" ? "" : e.unreadFrom
		};
		case "history": return {
			...e,
			chat: sD(e.chat, t.lines)
		};
		case "edit": return {
			...e,
			editing: t.line,
			draftStatus: "",
			draft: e.chat.find((e) => e.id === t.line)?.text ?? ""
		};
		case "reactionGone": return {
			...e,
			reactions: e.reactions.filter((e) => e.id !== t.id)
		};
		case "captionsIn": return {
			...e,
			captionsIn: t.language,
			captions: []
		};
		case "dialog": return {
			...e,
			dialog: t.dialog,
			dialogSubject: t.subject ?? "",
			planned: null,
			problem: ""
		};
		case "unmuteAnswered": return {
			...e,
			isAskedToUnmute: !1
		};
		case "confirm": return {
			...e,
			confirming: t.participant
		};
		case "draft": return {
			...e,
			draft: t.text,
			draftStatus: t.status ?? ""
		};
		case "notice": return {
			...e,
			notices: tD(e.notices, t.notice)
		};
		case "noticeGone": return {
			...e,
			notices: e.notices.filter((e) => e.id !== t.id)
		};
		case "language": return {
			...e,
			language: t.language
		};
	}
}
function tD(e, t) {
	if (e.some((e) => e.id === t.id)) return e.map((e) => e.id === t.id ? t : e);
	let n = e.length < EE ? void 0 : e.find((e) => e.tone !== "member") ?? (t.tone === "member" ? e[0] : void 0);
	return [...e.filter((e) => e !== n), t];
}
var nD = (e) => Array.isArray(e?.rooms) ? e : fx;
function rD(e) {
	return {
		...e,
		captions: e.captions.filter((e) => e.sealed),
		notices: e.notices.filter((e) => e.tone !== "chat")
	};
}
function iD(e, t) {
	let n = (e) => t.tracks.find((t) => t.source === e)?.track ?? "", r = {
		microphone: {
			...e.own.microphone,
			track: n("microphone")
		},
		camera: {
			...e.own.camera,
			track: n("camera")
		},
		screen: {
			...e.own.screen,
			track: n("screen")
		}
	};
	return {
		...e,
		screen: "meeting",
		busy: "",
		problem: "",
		lobby: "",
		link: "open",
		room: t.room,
		me: t.participant,
		role: t.role,
		people: g3(t.roster),
		slots: [],
		droppedSlots: [],
		speaker: "",
		spoke: "",
		quality: {},
		own: r,
		recording: t.recording ?? ux,
		...lx,
		canRecord: t.canRecord ?? !1,
		recordingSpaceLow: t.recordingSpaceLow ?? !1,
		hasWhiteboard: !!t.limits?.whiteboardBytes,
		recordingBusy: !1,
		door: t.door ?? dx,
		rules: t.rules ?? {},
		isAskedToUnmute: !1,
		guard: t.guard ?? null,
		knocks: t.knocks ?? [],
		breakouts: nD(t.breakouts),
		breakout: "",
		videoLimit: t.limits?.videos,
		mayDial: !!t.permissions?.dial,
		calls: [],
		reactions: [],
		captions: [],
		mine: [...e.mine, t.participant],
		encryption: {
			...s3,
			pin: e.encryption.pin,
			log: e.encryption.log,
			alarms: e.encryption.alarms,
			alarmCounts: e.encryption.alarmCounts
		}
	};
}
function aD(e, t) {
	switch (t.type) {
		case "joined": return h3(t.participant) ? lD({
			...e,
			people: [...e.people.filter((e) => e.id !== t.participant.id), t.participant]
		}, t.resumed ? void 0 : t.participant, !0, t.moved ?? !1) : e;
		case "updated": return h3(t.participant) ? {
			...e,
			people: e.people.map((e) => e.id === t.participant.id ? t.participant : e)
		} : e;
		case "left": return {
			...lD(e, t.resuming ? void 0 : e.people.find((e) => e.id === t.participant), !1, t.reason === "moved"),
			people: e.people.filter((e) => e.id !== t.participant),
			slots: e.slots.map((e) => e.participant === t.participant ? {
				...e,
				track: "",
				participant: ""
			} : e),
			speaker: e.speaker === t.participant ? "" : e.speaker,
			spoke: e.spoke === t.participant ? "" : e.spoke,
			confirming: e.confirming === t.participant ? "" : e.confirming
		};
		case "trackAdded": return typeof t.track?.id == "string" ? uD(e, t.participant, (e) => [...e.filter((e) => e.id !== t.track.id), t.track]) : e;
		case "trackRemoved": return {
			...uD(e, t.participant, (e) => e.filter((e) => e.id !== t.track)),
			slots: e.slots.map((e) => e.track === t.track ? {
				...e,
				track: "",
				participant: ""
			} : e)
		};
		case "trackMuted": return uD(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
			...e,
			muted: t.muted
		} : e));
		case "trackLive": return uD(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
			...e,
			live: !0
		} : e));
		case "slots": return {
			...e,
			slots: t.slots
		};
		case "quality": {
			let n = { ...e.quality };
			for (let { track: e, grade: r } of t.tracks) r === "good" ? delete n[e] : n[e] = r;
			return {
				...e,
				quality: n
			};
		}
		case "queued": return {
			...e,
			queuePosition: t.position
		};
		case "speaker": return {
			...e,
			speaker: t.participant,
			spoke: t.participant === e.me ? e.spoke : t.participant || e.spoke
		};
		case "recording": return {
			...e,
			recording: t.recording,
			unrecorded: [],
			recorderLost: !1
		};
		case "unrecorded": return {
			...e,
			unrecorded: t.tracks,
			recorderLost: t.connector ?? !1
		};
		case "canceled": return {
			...e,
			isCanceled: !0,
			knocks: []
		};
		case "guard": return {
			...e,
			guard: t.guard
		};
		case "rules": return {
			...e,
			rules: t.rules ?? {}
		};
		case "unmuteAsked": return {
			...e,
			isAskedToUnmute: !0
		};
		case "door": return {
			...e,
			door: t.door
		};
		case "call": return {
			...e,
			calls: TE(e.calls, t)
		};
		case "knocked": return {
			...e,
			knocks: [...e.knocks.filter((e) => e.knock !== t.knocker.knock), t.knocker]
		};
		case "knockOver": return {
			...e,
			knocks: e.knocks.filter((e) => e.knock !== t.knock)
		};
		case "chat": {
			if (e.chat.some((e) => e.id === t.id)) return e;
			let { type: n, ...r } = t, i = sD(e.chat, [r]);
			return e.panel === "chat" || t.from === e.me ? {
				...e,
				chat: i
			} : {
				...e,
				chat: i,
				unread: e.unread + 1,
				unreadFrom: e.unreadFrom || t.id
			};
		}
		case "chatEdited": return {
			...e,
			chat: e.chat.map((e) => e.id === t.id ? {
				...e,
				text: t.text,
				edited: t.edited,
				sealed: t.sealed
			} : e)
		};
		case "chatDeleted": {
			let n = e.chat[e.chat.findIndex((e) => e.id === t.id) + 1]?.id ?? "";
			return {
				...e.editing === t.id ? oD(e) : e,
				chat: e.chat.filter((e) => e.id !== t.id),
				unreadFrom: e.unreadFrom === t.id ? n : e.unreadFrom
			};
		}
		case "reaction": {
			let n = (e.reactions[e.reactions.length - 1]?.id ?? 0) + 1;
			return {
				...e,
				reactions: [...e.reactions, {
					id: n,
					participant: t.participant,
					emoji: t.emoji
				}].slice(-40)
			};
		}
		case "breakouts": {
			let n = nD(t.breakouts);
			return {
				...e,
				breakouts: n,
				breakoutLoss: e.breakoutLoss?.haveRoomsClosed && n.rooms.length > 0 ? void 0 : e.breakoutLoss
			};
		}
		case "breakoutMember": return {
			...e,
			breakouts: xS(e.breakouts, t)
		};
		case "moved": return {
			...oD(e),
			breakout: t.room,
			breakoutLoss: void 0,
			people: g3(t.roster),
			speaker: "",
			quality: {},
			pinned: "",
			confirming: "",
			reactions: [],
			captions: [],
			chat: [],
			passages: [],
			unread: 0,
			unreadFrom: ""
		};
		case "role": return {
			...e,
			role: t.role,
			knocks: t.role === "host" ? e.knocks : [],
			unrecorded: t.role === "host" ? e.unrecorded : [],
			recorderLost: t.role === "host" && e.recorderLost
		};
		case "caption": {
			let { type: n, ...r } = t, i = (e) => e.from === t.from && e.passage === t.passage && e.language === t.language, a = e.captions.some(i) ? e.captions.map((e) => i(e) ? r : e) : [...e.captions, r].slice(-6);
			return {
				...e,
				captions: a
			};
		}
		default: return e;
	}
}
function oD(e) {
	return e.editing ? {
		...e,
		editing: "",
		draft: "",
		draftStatus: ""
	} : e;
}
function sD(e, t) {
	return [...new Map([...e, ...t].map((e) => [e.id, e])).values()].sort((e, t) => cD(e.id) - cD(t.id)).slice(-500);
}
var cD = (e) => Number(e.slice(1));
function lD(e, t, n, r) {
	if (!t || !hx(t)) return e;
	let i = {
		id: t.id,
		name: t.name,
		came: n,
		moved: r,
		at: Date.now()
	};
	return {
		...e,
		passages: [...e.passages, i].slice(-100)
	};
}
function uD(e, t, n) {
	return {
		...e,
		people: e.people.map((e) => e.id === t ? {
			...e,
			tracks: n(e.tracks)
		} : e)
	};
}
// src/lib/delivery.ts
var dD = 5e3;
function fD(e) {
	return new Promise((t, n) => {
		let r = setTimeout(() => n(new l("timeout", "the queued messages were not delivered within 5 seconds")), dD);
		e.finally(() => clearTimeout(r)).then(t, n);
	});
}
// src/lib/meeting/wake.ts
var pD = {
	meeting: !1,
	call: !1
}, mD = !1, hD = null, gD = !1;
function _D(e, t = "meeting") {
	pD[t] !== e && (pD[t] = e, mD = pD.meeting || pD.call, vD());
}
async function vD() {
	gD || (mD ? hD || document.hidden || !("wakeLock" in navigator) || (gD = !0, hD = await navigator.wakeLock.request("screen").catch(() => null), gD = !1, hD?.addEventListener("release", () => {
		hD = null;
	}), mD || await vD()) : (await hD?.release().catch(() => void 0), hD = null));
}
b2(() => void vD()), y2(() => void vD());
// src/lib/captions/passages.ts
var yD = 330, bD = class {
	send;
	utterance = crypto.randomUUID();
	pieces = [];
	startTimes = [];
	sent = [];
	throttle;
	constructor(e) {
		this.send = e;
	}
	write(e, t) {
		this.pieces = function(e) {
			return (S4(e).replace(/\s+/g, " ").trim().match(/.{1,200}$|.{100,199}[ \u3001\u3002]|.{200}/gu) ?? []).map((e) => e.trim());
		}(e), this.startTimes = this.pieces.map((e, t) => this.startTimes[t] ?? performance.now()), t ? this.finish() : this.throttle === void 0 && this.sendInterim();
	}
	finish() {
		clearTimeout(this.throttle), this.pieces.forEach((e, t) => this.sendPiece(t, !0)), this.throttle = void 0, this.utterance = crypto.randomUUID(), [this.pieces, this.startTimes, this.sent] = [
			[],
			[],
			[]
		];
	}
	sendInterim() {
		let e = [...this.pieces.keys()].slice(-2).filter((e) => this.pieces[e] !== this.sent[e]);
		for (let t of e) this.sendPiece(t, !1);
		this.sent = this.pieces, this.throttle = e.length > 0 ? setTimeout(() => this.sendInterim(), yD) : void 0;
	}
	sendPiece(e, t) {
		this.send({
			passage: `${this.utterance}.${e}`,
			text: this.pieces[e],
			final: t,
			ageMs: Math.round(performance.now() - this.startTimes[e])
		});
	}
};
// src/lib/captions/recognizer.ts
function xD() {
	let { SpeechRecognition: e } = globalThis;
	return typeof e?.available == "function" && "processLocally" in e.prototype ? e : void 0;
}
async function SD(e) {
	return await xD()?.available({
		langs: [e],
		processLocally: !0
	}).catch(() => void 0) ?? "unavailable";
}
async function CD(e) {
	return await xD()?.install({
		langs: [e],
		processLocally: !0
	}).catch(() => !1) ?? !1;
}
function wD(e, t, n, r) {
	let i = xD();
	if (!i || n.aborted) return Promise.resolve("aborted");
	let a = Object.assign(new i(), {
		lang: t,
		continuous: !0,
		interimResults: !0,
		processLocally: !0
	});
	return new Promise((t) => {
		let i = (e) => {
			n.removeEventListener("abort", o), a.onresult = a.onerror = a.onend = null, a.abort(), t(e);
		}, o = () => i("");
		n.addEventListener("abort", o), a.onend = o, a.onerror = ({ error: e }) => i(e === "no-speech" ? "" : e), a.onresult = ({ resultIndex: e, results: t }) => {
			let n = "";
			for (let [i, a] of Array.from(t).entries()) a.isFinal ? i >= e && r(a[0]?.transcript ?? "", !0) : n += a[0]?.transcript ?? "";
			n && r(n, !1);
		};
		try {
			a.start(e);
		} catch {
			i("audio-capture");
		}
	});
}
// src/lib/captions/owncaptions.ts
var TD = 500, ED = 3, eO = 20, tO = 6e4, nO = /* @__PURE__ */ new Set([
	"rate_limited",
	"unavailable",
	"session_gone",
	"e2ee_no_key"
]), rO = (e) => new Promise((t) => setTimeout(t, e)), iO = ({ screen: e, link: t }) => e === "meeting" && (t === "open" || t === "resuming");
function aO({ own: e, consent: t, encryption: n, recording: r, people: i }) {
	return e.microphone.on && t.pending.length === 0 && !n.paused && n.mode !== "starting" && (r.active || i.some((e) => e.readsCaptions));
}
var oO = class {
	context;
	language;
	onFailure;
	unsubscribe = () => {};
	isStopped = !1;
	announcement = {
		sender: "",
		isAccepted: !1
	};
	current = null;
	constructor(e, t, n) {
		this.context = e, this.language = t, this.onFailure = n, SD(t).then((t) => {
			t !== "available" && this.fail(new l("speech_unavailable")), this.isStopped || (this.unsubscribe = e.store.subscribe(() => this.update()), this.update());
		});
	}
	stop() {
		this.isStopped || (this.isStopped = !0, this.unsubscribe(), this.current?.stop(), this.announcement.sender && this.context.room.ask("captions.own", {}).catch(() => void 0));
	}
	fail(e) {
		this.isStopped || (this.stop(), this.onFailure(e));
	}
	update() {
		if (this.isStopped) return;
		let e = this.context.store.get(), t = `${e.me} ${e.role}`;
		iO(e) && t !== this.announcement.sender && this.announce(t);
		let n = iO(e) && this.announcement.isAccepted && aO(e) ? this.context.publishing.trackFor("microphone") : null, r = `${e.me} ${e.breakout} ${e.recording.active}`;
		(this.current?.track !== n || this.current.scope !== r) && (this.current?.stop(), this.current = n && {
			track: n,
			scope: r,
			stop: this.startRecognition(n, e)
		});
	}
	async announce(e) {
		let t = this.announcement = {
			sender: e,
			isAccepted: !1
		};
		try {
			await this.repeatRequest(() => this.announcement === t, () => this.context.room.ask("captions.own", { language: this.language })), t.isAccepted = !0, this.update();
		} catch (e) {
			this.announcement === t && iO(this.context.store.get()) && this.fail(d(e));
		}
	}
	startRecognition(e, t) {
		let n = new AbortController(), r = new bD((e) => this.sendCaption(e, t));
		return this.keepRecognizing(e, r, n.signal), () => {
			n.abort(), r.finish();
		};
	}
	async keepRecognizing(e, t, n) {
		for (let r = 0; !n.aborted;) {
			let i = rO(TD << r), a = await wD(e, this.language, n, (e, n) => {
				r = 0, t.write(e, n);
			});
			if (t.finish(), (r = a ? r + 1 : 0) === ED) return this.fail(new l("speech_failed", a));
			await i;
		}
	}
	sendCaption(e, t) {
		let { store: n, room: r } = this.context, i = performance.now(), a = 0;
		this.repeatRequest(() => {
			let r = n.get();
			return r.screen === "meeting" && r.room === t.room && r.breakout === t.breakout && (e.final ? performance.now() - i < tO : a++ === 0);
		}, async () => {
			if (!this.announcement.isAccepted) throw new l("unavailable");
			let t = e.ageMs + Math.round(performance.now() - i);
			await r.ask("caption", {
				...e,
				ageMs: t,
				speaker: n.get().me,
				language: this.language
			});
		}).catch((e) => {
			let t = d(e);
			A("caption dropped", t.code), t.code === "forbidden" && t.cause !== "host-rule" && this.fail(t);
		});
	}
	async repeatRequest(e, t) {
		for (let n = 1; !this.isStopped && e(); n++) try {
			await t();
			return;
		} catch (e) {
			let { code: t, retryAfterMs: r } = d(e);
			if (n === eO || !nO.has(t)) throw e;
			await rO(Math.max(r, n * 1e3));
		}
	}
}, 
// sdk/src/captions.ts
sO = class {
	context;
	own = null;
	stops = 0;
	constructor(e) {
		this.context = e;
	}
	async subscribe(e = "*") {
		await this.context.room.ask("captions", { language: e }), this.context.store.dispatch({
			type: "captionsIn",
			language: e
		});
	}
	async start(e, t = (e) => reportError(e)) {
		this.stop();
		let { stops: n } = this;
		if (await SD(e) !== "available" && !await CD(e)) throw new l("speech_unavailable");
		n === this.stops && (this.own = new oO(this.context, e, t));
	}
	stop() {
		this.stops++, this.own?.stop(), this.own = null;
	}
}, 
// sdk/src/consent.ts
cO = "the client waits for consent, because the meeting is not end-to-end encrypted or has an uncertified connector; handle the event consent and call agree, or join with plaintext: true", lO = "this page cannot encrypt end to end; use a current browser, allow worker-src blob: in the content security policy, or join with plaintext: true", uO = "this page cannot encrypt end to end, so it waits until a host admits it without encryption; handle the event lobby to tell the user";
function dO(e) {
	throw e instanceof l && e.code === "e2ee_consent" ? new l(e.code, cO) : e;
}
// sdk/src/datacipher.ts
var fO = "sotto data 1", pO = "routed/", mO = 6e4, hO = 3e4, gO = 12, _O = 64, vO = new TextDecoder("utf-8", {
	fatal: !0,
	ignoreBOM: !0
}), yO = ({ mls: e, members: t }, n) => e.leaves.find(({ index: e }) => t.get(e)?.participant === n);
function bO({ mls: e }, { label: t, sender: n }, r) {
	return y(v(fO), e.authenticator, x(v(t)), x(v(n)), r);
}
async function xO(e) {
	let t = e ? (await O(v(e))).slice(0, 4) : /* @__PURE__ */ new Uint8Array(4);
	return e && (t[0] |= 128), t;
}
async function SO(e, t, n) {
	let r = n.take(gO), i = new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: r
	}, e.key, n.take(n.left))), [a, o] = [i.subarray(0, _O), i.subarray(_O)];
	if (!await h1(new Uint8Array(yO(e, t.sender)?.signatureKey ?? []), bO(e, t, o), a)) throw Error("invalid signature");
	let s = new ee(o), [c, l, u] = [
		s.integer(6),
		s.bytes16(),
		s.bytes16()
	];
	if (l.length > 128 || s.left > 6e4) throw Error("too large");
	if (t.label.startsWith("routed/", t.label.indexOf("/") + 1) && (await xO(vO.decode(u))).some((e, t) => e !== r[t])) throw Error("wrong route");
	return {
		sequence: c,
		topic: vO.decode(l),
		to: vO.decode(u),
		payload: s.take(s.left)
	};
}
var CO = class {
	epochs = /* @__PURE__ */ new Map();
	newest = 0;
	sequence = 0;
	async enter(e, t) {
		let n = await e.mls.exportSecret("sotto application 1", v(fO), 32), r = await crypto.subtle.importKey("raw", n, "AES-GCM", !1, ["encrypt", "decrypt"]);
		n.fill(0);
		let i = this.newest;
		setTimeout(() => this.epochs.delete(i), hO), this.epochs.set(e.number, {
			...e,
			key: r,
			alarm: t,
			received: /* @__PURE__ */ new Map()
		}), this.newest = e.number;
	}
	listMembers(e) {
		return new Set(Array.from(this.epochs.get(e)?.members.values() ?? [], ({ participant: e }) => e));
	}
	isEarly(e) {
		return e.length >= 4 && new ee(e).integer(4) > this.newest;
	}
	async seal(e, t, { topic: n, to: r, payload: i }) {
		let a = this.epochs.get(e);
		if (!a) throw new l("e2ee_no_key");
		if (r && !yO(a, r)) throw new l("not_found", "the recipient does not have the meeting's keys");
		let o = b(++this.sequence, 6), s = y(o, x(v(n)), x(v(r)), i), c = await a.mls.sign(bO(a, t, s)), u = y(await xO(r), b(a.mls.ownLeaf, 2), o);
		return y(b(e, 4), u, new Uint8Array(await crypto.subtle.encrypt({
			name: "AES-GCM",
			iv: u
		}, a.key, y(c, s))));
	}
	async open(e, t) {
		let n = new ee(t), r = n.left >= 4 && this.epochs.get(n.integer(4));
		if (!r) return null;
		let i = `${e.sender}/${e.label}`, a = await SO(r, e, n).catch(() => null);
		if (!a || a.sequence <= (r.received.get(i) ?? 0)) return r.alarm({
			kind: a ? "replayed" : "message",
			name: r.members.get(yO(r, e.sender)?.index ?? -1)?.name ?? ""
		}), null;
		let { sequence: o, ...s } = a;
		return r.received.set(i, o), s;
	}
}, 
// sdk/src/datastreams.ts
wO = 59e3, TO = 16, EO = 16 << 20, ek = 6e4;
async function* tk(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) {
			let t = typeof e.value == "string" ? v(e.value) : new Uint8Array(e.value);
			for (let e = 0; e < t.length; e += wO) yield t.subarray(e, e + wO);
		}
	} finally {
		t.cancel().catch(() => void 0);
	}
}
var nk = class {
	streams = /* @__PURE__ */ new Map();
	open(e, t) {
		let n = e + t, r = this.streams.has(n) || [...this.streams.values()].filter((t) => t.from === e).length >= TO;
		return new ReadableStream({
			start: (t) => {
				r ? t.error(new l("interrupted", "the sender has too many open streams")) : this.streams.set(n, {
					from: e,
					controller: t,
					nextIndex: 0,
					timer: this.startTimer(n)
				});
			},
			cancel: () => this.remove(n)
		}, new ByteLengthQueuingStrategy({ highWaterMark: EO }));
	}
	append(e, t, n, r) {
		let i = e + t, a = this.streams.get(i);
		if (a) {
			if (n !== a.nextIndex++) return this.fail(i, "a part of the stream is missing");
			if (r.length > (a.controller.desiredSize ?? 0)) return this.fail(i, "the stream is read too slowly");
			if (r.length === 0) return a.controller.close(), this.remove(i);
			a.controller.enqueue(r), clearTimeout(a.timer), a.timer = this.startTimer(i);
		}
	}
	endSender(e) {
		for (let [t, { from: n }] of this.streams) n === e && this.fail(t, "the sender has left");
	}
	startTimer(e) {
		return setTimeout(() => this.fail(e, "the stream was idle for a minute"), ek);
	}
	fail(e, t) {
		this.streams.get(e)?.controller.error(new l("interrupted", t)), this.remove(e);
	}
	remove(e) {
		clearTimeout(this.streams.get(e)?.timer), this.streams.delete(e);
	}
}, 
// sdk/src/data.ts
rk = 8, ik = new TextDecoder("utf-8", { ignoreBOM: !0 }), ak = () => crypto.getRandomValues(new Uint8Array(rk));
function ok(e) {
	let t = v(e);
	if (t.length === 0 || t.length > 128 || e.startsWith("sotto.")) throw new l("bad_request", "a topic has 1 to 128 bytes, and does not start with \"sotto.\"");
	return x(t);
}
function sk(e, t) {
	if (typeof e != "string" && !(e instanceof Uint8Array)) throw TypeError("the payload must be a string or a Uint8Array");
	let n = typeof e == "string" ? v(e) : new Uint8Array(e);
	if (n.length > t) throw new l("too_large", `the payload exceeds ${t} bytes`);
	return n;
}
function ck(e, t) {
	let [n] = Object.keys(t);
	if (n) throw TypeError(`unknown option ${n}`);
	if (typeof e != "string") throw TypeError("option to: want one participant ID");
}
function lk(e, t, n) {
	return e.set(t, n), () => {
		e.get(t) === n && e.delete(t);
	};
}
var uk = class {
	channels;
	listeners = /* @__PURE__ */ new Set();
	requestHandlers = /* @__PURE__ */ new Map();
	streamHandlers = /* @__PURE__ */ new Map();
	pending = /* @__PURE__ */ new Map();
	streams = new nk();
	constructor(e) {
		this.channels = e, e.endSender = (e) => this.streams.endSender(e), e.deliver = (t) => {
			try {
				this.dispatch(t);
			} catch {
				e.dropped++;
			}
		};
	}
	get dropped() {
		return this.channels.dropped;
	}
	async send(e, t, { to: n = "", lossy: r = !1, ...i } = {}) {
		ck(n, i), ok(e), await this.channels.send({
			topic: e,
			to: n,
			payload: sk(t, mO)
		}, r);
	}
	flush() {
		return this.channels.flush();
	}
	on(e, t) {
		let n = {
			topic: e,
			listener: t
		};
		return this.listeners.add(n), () => void this.listeners.delete(n);
	}
	async request(e, t, n = "", { timeoutMs: r = 15e3 } = {}) {
		if (!e) throw new l("bad_request", "a request needs a recipient");
		let i = ak(), a = y(i, ok(t), sk(n, wO)), o;
		try {
			return await new Promise((n, s) => {
				o = setTimeout(() => s(new l("timeout", `no answer to ${t}`)), r), this.pending.set(e + D(i), (e, r) => {
					e === "not_found" ? s(new l(e, `the recipient has no handler for ${t}`)) : e ? s(new l("internal", `the recipient's handler for ${t} failed`)) : n(r);
				}), this.channels.send({
					topic: "sotto.request",
					to: e,
					payload: a
				}).catch(s);
			});
		} finally {
			clearTimeout(o), this.pending.delete(e + D(i));
		}
	}
	onRequest(e, t) {
		return lk(this.requestHandlers, e, t);
	}
	async sendStream(e, t, { to: n = "", ...r } = {}) {
		ck(n, r);
		let i = ak(), a = (e, ...t) => this.channels.send({
			topic: `sotto.${e}`,
			to: n,
			payload: y(i, ...t)
		});
		await a("stream", ok(e), sk(t instanceof File ? t.name : "", wO));
		let { interruptions: o } = this.channels, s = 0;
		try {
			for await (let e of tk(t instanceof Blob ? t.stream() : t)) if (await a("chunk", b(s++, 4), e), this.channels.interruptions !== o) break;
			if (this.channels.interruptions !== o) throw new l("interrupted", "a failover or a rejoin interrupted the stream");
		} catch (e) {
			throw a("chunk", b(s + 1, 4)).catch(() => void 0), e;
		}
		await a("chunk", b(s, 4));
	}
	onStream(e, t) {
		return lk(this.streamHandlers, e, t);
	}
	dispatch(e) {
		let { topic: t, from: n, payload: r } = e;
		if (!t.startsWith("sotto.")) {
			for (let n of this.listeners) n.topic === t && queueMicrotask(() => n.listener(e));
			return;
		}
		let i = new ee(r), a = i.take(rk);
		if (t === "sotto.chunk") return this.streams.append(n, D(a), i.integer(4), i.take(i.left));
		let [o, s] = [ik.decode(i.bytes16()), ik.decode(i.take(i.left))];
		t === "sotto.response" && this.pending.get(n + D(a))?.(o, s), t === "sotto.request" && this.answerRequest(n, a, o, s);
		let c = t === "sotto.stream" && this.streamHandlers.get(o);
		if (!c) return;
		let l = this.streams.open(n, D(a));
		queueMicrotask(() => c({
			from: n,
			name: s,
			body: l
		}));
	}
	async answerRequest(e, t, n, r) {
		let i = this.requestHandlers.get(n), a = i ? "" : "not_found", o = /* @__PURE__ */ new Uint8Array();
		try {
			o = sk(await i?.(r, e) ?? "", wO);
		} catch (e) {
			a = "internal", reportError(e);
		}
		await this.channels.send({
			topic: "sotto.response",
			to: e,
			payload: y(t, x(v(a)), o)
		}).catch(() => void 0);
	}
}, 
// sdk/src/datachannels.ts
dk = {
	reliable: "sotto.reliable.1/",
	lossy: "sotto.lossy.1/"
}, fk = 262144, pk = 16 << 20, mk = 15e3, hk = 1e4, gk = 3e4, _k = 20;
function vk(e) {
	return new Promise((t) => {
		setTimeout(t, _k), e && (e.onbufferedamountlow = t);
	});
}
var yk = class {
	deliver = () => {};
	endSender = () => {};
	dropped = 0;
	interruptions = 0;
	store;
	room;
	isRequested;
	isAllowed = !1;
	sentAt = -1e400;
	mayHaveLost = !1;
	unsent = 0;
	cipher = null;
	channels = /* @__PURE__ */ new Map();
	replies = /* @__PURE__ */ new WeakMap();
	queues = /* @__PURE__ */ new Map();
	received = /* @__PURE__ */ new Map();
	constructor(e, t, n) {
		this.store = e, this.room = t, this.isRequested = n;
	}
	startSession() {
		let e = this.cipher = new CO();
		return (t, n) => e.enter(t, n);
	}
	handleAction(e) {
		if (e.type === "joined") this.isAllowed = e.reply.limits.dataBytes > 0, this.channels.clear(), this.received.clear(), this.interruptions++, this.noteLoss(), this.room.peer?.pc.addEventListener("datachannel", ({ channel: e }) => this.receive(e));
		else if (e.type === "over") this.cipher = null;
		else if (e.type === "event" && e.event.type === "dataClosed" && this.isRequested) {
			let { reason: t, label: n, restarted: r } = e.event, i = t === "moved" || t === "evicted";
			i && this.interruptions++, (i || n === this.channels.get(dk.reliable)?.label) && this.noteLoss(), i && !r && queueMicrotask(() => this.room.rejoin(0));
			for (let e of this.channels.values()) e.label === n && e.close();
		}
	}
	send(e, t = !1) {
		let n = t ? dk.lossy : dk.reliable, r = performance.now() + mk, i = t ? 0 : performance.now() + hk;
		return t || this.unsent++, this.enqueue(n, async () => {
			for (; !await this.trySend(n, e, performance.now() < i);) {
				if (performance.now() > r) throw new l("network", "the data channel was not writable within 15 seconds");
				await vk(this.channels.get(n));
			}
		}).finally(() => {
			t || this.unsent--;
		});
	}
	hasUndelivered() {
		return this.unsent > 0 || (this.channels.get(dk.reliable)?.bufferedAmount ?? 0) > 0 || performance.now() - this.sentAt < gk;
	}
	flush() {
		return this.enqueue(dk.reliable, async () => {
			let e = this.channels.get(dk.reliable), { peer: t } = this.room, n = e && this.sentAt > -1e400 ? await this.requestConfirmation(e) : "flushed";
			n !== "flushed" && this.retireChannel(e), n === "interrupted" && this.noteLoss();
			let { mayHaveLost: r } = this;
			if (this.mayHaveLost = n === "timeout", this.sentAt = -1e400, e && (!t || this.room.peer !== t)) throw new l("session_gone");
			if (r || n === "lost") throw new l("interrupted", "a failover, a lost connection or a slow receiver may have lost queued data");
			if (n === "timeout") throw new l("network", "the server did not take the queued data within 15 seconds");
		});
	}
	async requestConfirmation(e) {
		let { interruptions: t, room: { peer: n } } = this, r = performance.now(), i = () => !n || this.room.peer !== n || this.interruptions !== t || n.pc.sctp?.state === "closed", a = () => e.readyState === "open", o = async (e) => {
			for (; !e() && !i() && performance.now() - r < mk;) await vk();
		};
		if (await o(() => this.replies.has(e) || !a()), !a() || i()) return "interrupted";
		if (!this.replies.has(e)) return "timeout";
		this.replies.set(e, "pending"), e.send("flush"), await o(() => this.replies.get(e) === "flushed" || this.replies.get(e) === "lost" || !a());
		let s = this.replies.get(e);
		return s === "flushed" || s === "lost" ? s : a() && !i() ? "timeout" : "interrupted";
	}
	retireChannel(e) {
		e?.close(), this.channels.delete(dk.reliable);
	}
	noteLoss() {
		this.mayHaveLost ||= performance.now() - this.sentAt < gk;
	}
	enqueue(e, t) {
		let n = Promise.resolve(this.queues.get(e)).then(t);
		return this.queues.set(e, n.catch(() => void 0)), n;
	}
	hasJoiningRecipient(e, t, n) {
		let { people: r, encryption: i } = this.store.get(), a = new Set(n ? [n] : i.keyHolders.map(({ participant: e }) => e)), o = e.listMembers(t);
		return r.some(({ id: e, data: t }) => t && a.has(e) && !o.has(e));
	}
	async trySend(e, t, n) {
		let { screen: r, me: i, people: a, encryption: o } = this.store.get(), { cipher: s } = this;
		if (!this.isRequested) throw new l("bad_request", "data messages need the join option data: true");
		if (r !== "meeting") throw new l("session_gone");
		if (!this.isAllowed) throw new l("forbidden", "the token or the server's setting media.data does not allow data messages");
		if (a.find(({ id: e }) => e === i)?.data === "muted") throw new l("forbidden", "a host has muted your data messages");
		if (o.policy === "off") throw new l("e2ee_no_key", "data messages need keys; create the room with the encryption preferred or required, not off");
		if (!s) throw new l("e2ee_unsupported");
		let c = this.obtainChannel(e);
		if (c?.readyState !== "open" || c.bufferedAmount > fk) return !1;
		let { epoch: u, key: d } = await this.room.exportKey(fO).catch(dO);
		if (d.fill(0), this.store.get().consent.pending.length > 0) throw new l("e2ee_consent", cO);
		if (n && this.hasJoiningRecipient(s, u, t.to)) return !1;
		let f = await s.seal(u, {
			label: c.label,
			sender: i
		}, t);
		return c.readyState === "open" && (c.send(f), e === dk.reliable && (this.sentAt = performance.now()), !0);
	}
	obtainChannel(e) {
		let t = this.room.peer?.pc;
		if (t?.connectionState !== "connected") return;
		let n = this.channels.get(e);
		if (!n || n.readyState === "closed") {
			n = t.createDataChannel(e + pO + crypto.randomUUID(), e === dk.lossy ? { maxRetransmits: 0 } : {}), n.bufferedAmountLowThreshold = fk / 2;
			let r = n;
			n.onmessage = ({ data: e }) => this.replies.set(r, e), this.channels.set(e, n);
		}
		return n;
	}
	async detectDeparture(e, t) {
		let n = performance.now() + hk, r = () => this.store.get().people.some(({ id: t }) => t === e);
		for (; r() && performance.now() < n;) await vk();
		this.received.get(e) === t && (this.received.delete(e), r() || this.endSender(e));
	}
	receive(e) {
		let { cipher: t } = this, { label: n, protocol: r } = e;
		if (!t || !Object.values(dk).some((e) => n.startsWith(e))) return;
		let i = Promise.resolve(), a = 0, o = async (e, i) => {
			for (; t.isEarly(e) && performance.now() < i;) await vk();
			let o = await t.open({
				label: n,
				sender: r
			}, e);
			a -= e.length, o ? this.cipher === t && ["", this.store.get().me].includes(o.to) && this.deliver({
				...o,
				from: r,
				get text() {
					return new TextDecoder().decode(o.payload);
				}
			}) : this.dropped++;
		};
		n.startsWith(dk.reliable) && (this.received.set(r, e), e.onclose = () => void i.then(() => this.detectDeparture(r, e))), e.binaryType = "arraybuffer", e.onmessage = ({ data: e }) => {
			if (typeof e == "string" || a > pk) {
				this.dropped++;
				return;
			}
			a += e.byteLength;
			let t = performance.now() + mk;
			i = i.then(() => o(new Uint8Array(e), t)).catch(reportError);
		};
	}
}, 
// sdk/src/events.ts
bk = 1e3, xk = ({ link: e, media: t }) => ({
	signaling: e,
	media: t
});
function Sk({ consent: { pending: e, adding: t } }) {
	return t ? [...e, t] : e;
}
var Ck = class {
	listeners = /* @__PURE__ */ new Map();
	getState;
	constructor(e) {
		this.getState = e;
	}
	addListener(e, t) {
		let n = this.listeners.get(e) ?? /* @__PURE__ */ new Set();
		this.listeners.set(e, n.add(t));
		let r = Sk(this.getState());
		return e === "consent" && r.length > 0 && queueMicrotask(() => n.has(t) && t(r)), () => n.delete(t);
	}
	emit(e, t) {
		for (let n of this.listeners.get(e) ?? []) queueMicrotask(() => n(t));
	}
	emitChanges(e, t, n) {
		e.type === "event" && e.event.type !== "lobby" && e.event.type !== "roster" && this.emit(e.event.type, e.event), t.lobby !== n.lobby && this.emit("lobby", n.lobby), (t.link !== n.link || t.media !== n.media) && this.emit("connection", xk(n)), t.soundBlocked !== n.soundBlocked && this.emit("soundBlocked", n.soundBlocked), t.encryption.mode !== n.encryption.mode && n.screen === "meeting" && this.emit("encryptionMode", n.encryption);
		for (let e of n.encryption.alarms) t.encryption.alarms.includes(e) || this.emit("encryptionAlarm", e);
		if (e.type === "consent" && (t.consent.pending !== n.consent.pending || t.consent.adding !== n.consent.adding) && (this.emit("consent", Sk(n)), Sk(n).length > 0 && this.warnIfUnheard("consent", () => Sk(this.getState()).length > 0, cO)), t.encryption.keyHolders !== n.encryption.keyHolders) {
			let e = new Set(t.encryption.keyHolders.map((e) => e.participant));
			for (let t of n.encryption.keyHolders) !e.has(t.participant) && t.participant !== n.me && this.emit("keyHolder", t);
		}
	}
	warnIfUnheard(e, t, n) {
		setTimeout(() => {
			t() && !this.listeners.get(e)?.size && console.warn(`Sotto: ${n}`);
		}, bk);
	}
}, 
// src/lib/account/der.ts
Y = {
	boolean: 1,
	integer: 2,
	bits: 3,
	octets: 4,
	oid: 6,
	sequence: 48,
	utcTime: 23,
	time: 24,
	version: 160,
	extensions: 163,
	email: 129,
	dns: 130,
	uri: 134,
	address: 135,
	permitted: 160,
	excluded: 161
};
function wk(e) {
	let t = [];
	for (let n = 0; n < e.length;) {
		let r = n, i = e[n++], a = e[n++] ?? 128;
		if (a >= 128) {
			let t = a & 127;
			if (t < 1 || t > 3) throw k();
			for (a = 0; t > 0; t--) a = a * 256 + (e[n++] ?? 0);
		}
		if (n + a > e.length) throw k();
		t.push({
			tag: i,
			whole: e.slice(r, n + a),
			content: e.slice(n, n + a)
		}), n += a;
	}
	return t;
}
function X(e, t) {
	return wk(Tk(e, t));
}
function Tk(e, t) {
	if (e?.tag !== t) throw k();
	return e.content;
}
function Ek(e) {
	let t = [], n = 0;
	for (let r of Tk(e, Y.oid)) n = n * 128 + (r & 127), r < 128 && (t.length === 0 ? t.push(Math.min(2, Math.floor(n / 40)), n - 40 * Math.min(2, Math.floor(n / 40))) : t.push(n), n = 0);
	return t.join(".");
}
var eA = (e) => String.fromCharCode(...e);
function tA(e) {
	let t = eA(Tk(e, e?.tag === Y.time ? Y.time : Y.utcTime)), n = e?.tag === Y.time ? t : (Number(t.slice(0, 2)) < 50 ? "20" : "19") + t, r = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(n)?.slice(1).map(Number);
	if (!r) throw k();
	let [i = 0, a = 0, o, s, c, l] = r;
	return Date.UTC(i, a - 1, o, s, c, l);
}
function nA(e) {
	if (e.length === 0 || e[0] >= 128) throw k();
	return e.reduce((e, t) => e * 256 + t, 0);
}
// src/lib/account/constraints.ts
var rA = [
	Y.email,
	Y.dns,
	Y.uri,
	Y.address
];
function iA(e) {
	let t = eA(e.content).toLowerCase(), n = e.tag === Y.uri ? /^[a-z][a-z0-9+.-]*:\/\/(?:[^/?#]*@)?([\w.-]+)(?::\d*)?(?:[/?#]|$)/.exec(t)?.[1] : e.tag === Y.email ? /^.+@([^@]+)$/.exec(t)?.[1] : t, r = e.tag === Y.uri && /^[\d.]+$/.test(n ?? "");
	return n?.split(".").every((e) => /^[!-~]+$/.test(e)) && !r ? n : "";
}
function aA(e, { permitted: t, base: n }) {
	if (e.tag === Y.address) {
		let { length: t } = e.content;
		return n.content.length === 2 * t && e.content.every((e, r) => ((e ^ n.content[r]) & n.content[t + r]) === 0);
	}
	let r = iA(e), i = eA(n.content), a = i.lastIndexOf("@"), o = i.slice(e.tag === Y.email ? a + 1 : 0).toLowerCase();
	if (e.tag === Y.email && a >= 0) return r === o && eA(e.content).slice(0, -r.length) === i.slice(0, a + 1);
	let s = (e) => e.replace(/^[^.]*/, "");
	return !t && r.startsWith("*") && s(r) !== "" && s(r) === s(o) ? !0 : o === "" || r === o || r.endsWith(o.startsWith(".") ? o : `.${o}`);
}
var oA = "2.5.29.32.0", 
// src/lib/account/signature.ts
{ subtle: sA } = crypto, cA = 1024, lA = {
	"1.2.840.10045.3.1.7": "P-256",
	"1.3.132.0.34": "P-384",
	"1.3.132.0.35": "P-521"
}, uA = {
	"P-256": 32,
	"P-384": 48,
	"P-521": 66
}, dA = {
	"2.16.840.1.101.3.4.2.1": "SHA-256",
	"2.16.840.1.101.3.4.2.2": "SHA-384",
	"2.16.840.1.101.3.4.2.3": "SHA-512"
}, fA = {
	"SHA-256": 32,
	"SHA-384": 48,
	"SHA-512": 64
}, pA = {
	"1.2.840.10045.4.3.2": {
		name: "ECDSA",
		hash: "SHA-256"
	},
	"1.2.840.10045.4.3.3": {
		name: "ECDSA",
		hash: "SHA-384"
	},
	"1.2.840.10045.4.3.4": {
		name: "ECDSA",
		hash: "SHA-512"
	},
	"1.2.840.113549.1.1.11": {
		name: "RSASSA-PKCS1-v1_5",
		hash: "SHA-256"
	},
	"1.2.840.113549.1.1.12": {
		name: "RSASSA-PKCS1-v1_5",
		hash: "SHA-384"
	},
	"1.2.840.113549.1.1.13": {
		name: "RSASSA-PKCS1-v1_5",
		hash: "SHA-512"
	},
	"1.3.101.112": { name: "Ed25519" }
};
function mA(e) {
	let t = e.findIndex((e) => e !== 0);
	return t < 0 ? 0 : (e.length - t - 1) * 8 + 32 - Math.clz32(e[t]);
}
function hA(e, t) {
	let n = new Uint8Array(2 * t);
	return X(wk(e)[0], Y.sequence).forEach((e, r) => {
		let i = Tk(e, Y.integer), a = i.slice(+(i[0] === 0));
		if (r > 1 || a.length > t) throw k();
		n.set(a, (r + 1) * t - a.length);
	}), n;
}
async function gA({ spki: e, kind: t }, n, r, i) {
	let a = (t) => sA.importKey("spki", e, t, !1, ["verify"]);
	switch (n.name) {
		case "Ed25519": return t === "Ed25519" && e.length === 44 && h1(e.slice(12), r, i);
		case "ECDSA": return t !== "Ed25519" && t !== "RSA" && sA.verify(n, await a({
			name: "ECDSA",
			namedCurve: t
		}), hA(i, uA[t]), r);
		default: return t === "RSA" && sA.verify({
			name: n.name,
			saltLength: fA[n.hash]
		}, await a(n), i, r);
	}
}
// src/lib/account/certificate.ts
var _A = 100;
function vA(e, t, n) {
	switch (e) {
		case "2.5.29.15": {
			let e = Tk(t, Y.bits).slice(1);
			return n.signsCertificates = e.every((e) => e === 0) || !!(e[0] & 4), !0;
		}
		case "2.5.29.17": return n.altNames = X(t, Y.sequence).filter((e) => rA.includes(e.tag)), n.altNames.length > 0;
		case "2.5.29.19":
			for (let e of X(t, Y.sequence)) e.tag === Y.boolean ? n.isCA = e.content[0] !== 0 : n.maxPathLength = nA(Tk(e, Y.integer));
			return !0;
		case "2.5.29.30": {
			let e = X(t, Y.sequence).flatMap((e) => wk(e.content).map((t) => {
				let [n] = X(t, Y.sequence);
				if (!n || e.tag !== Y.permitted && e.tag !== Y.excluded) throw k();
				return {
					permitted: e.tag === Y.permitted,
					base: n
				};
			}));
			return n.subtrees = e, e.every((e) => rA.includes(e.base.tag));
		}
		case "2.5.29.31": return !0;
		case "2.5.29.32": return n.policies.asserted = X(t, Y.sequence).map((e) => Ek(X(e, Y.sequence)[0])), !0;
		case "2.5.29.33": return n.policies.mappings = X(t, Y.sequence).map((e) => {
			let [t, n] = X(e, Y.sequence);
			return {
				issuer: Ek(t),
				subject: Ek(n)
			};
		}), !0;
		case "2.5.29.36":
			for (let e of X(t, Y.sequence)) n.policies[e.tag === 128 ? "requireExplicit" : "inhibitMapping"] = nA(e.content);
			return !0;
		case "2.5.29.37": return n.allowsServerAuth = X(t, Y.sequence).some((e) => ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"].includes(Ek(e))), !0;
		case "2.5.29.54": return n.policies.inhibitAny = nA(Tk(t, Y.integer)), !0;
		default: return !1;
	}
}
function yA(e) {
	let t = wk(e), [n, r, i] = X(t[0], Y.sequence), a = X(n, Y.sequence), o = a[0]?.tag === Y.version ? nA(Tk(X(a.shift(), Y.version)[0], Y.integer)) + 1 : 1, [s, c, l, u, d, f, ...p] = a;
	if (t.length !== 1 || !n || o > 3 || !l || !d || !S(Tk(r, Y.sequence), Tk(c, Y.sequence))) throw k();
	nA(Tk(s, Y.integer));
	let [m, h] = X(u, Y.sequence), g = function(e) {
		let t = {
			altNames: [],
			subtrees: [],
			isCA: !1,
			maxPathLength: 1e400,
			signsCertificates: !0,
			allowsServerAuth: !0,
			understood: !0,
			policies: {
				asserted: [],
				mappings: [],
				requireExplicit: 1e400,
				inhibitMapping: 1e400,
				inhibitAny: 1e400
			}
		}, n = /* @__PURE__ */ new Set();
		for (let r of e ? X(X(e, Y.extensions)[0], Y.sequence) : []) {
			let [e, ...i] = X(r, Y.sequence), a = Ek(e);
			if (n.has(a)) throw k();
			n.add(a);
			let o = i[0]?.tag === Y.boolean && i[0].content[0] !== 0, s = Tk(i.at(-1), Y.octets), c = a.startsWith("2.5.29.") && vA(a, wk(s)[0], t);
			o && !c && (t.understood = !1);
		}
		return t;
	}(o === 3 ? p.find((e) => e.tag === Y.extensions) : void 0);
	return {
		...g,
		der: e,
		version: o,
		names: g.altNames.filter((e) => e.tag === Y.dns).map((e) => eA(e.content)),
		from: tA(m),
		until: tA(h),
		publicKey: function(e) {
			if (!e) throw k();
			let [t, n] = X(e, Y.sequence), [r, i] = X(t, Y.sequence), a;
			switch (Ek(r)) {
				case "1.2.840.10045.2.1":
					a = lA[Ek(i)];
					break;
				case "1.3.101.112":
					a = "Ed25519";
					break;
				case "1.2.840.113549.1.1.1": {
					let [e] = X(wk(Tk(n, Y.bits).slice(1))[0], Y.sequence);
					mA(Tk(e, Y.integer)) >= cA && (a = "RSA");
				}
			}
			return a ? {
				spki: e.whole,
				kind: a
			} : null;
		}(f),
		issuer: l.whole,
		subject: d.whole,
		selfIssued: S(l.whole, d.whole),
		signed: n.whole,
		scheme: function(e) {
			let [t, n] = X(e, Y.sequence);
			return Ek(t) === "1.2.840.113549.1.1.10" ? function(e) {
				let [t, n, r, i] = [
					160,
					161,
					162,
					163
				].map((t) => {
					let n = X(e, Y.sequence).find((e) => e.tag === t);
					return n && wk(n.content)[0];
				});
				if (!t || !n || !r || i) return null;
				let a = (e) => dA[Ek(X(e, Y.sequence)[0])], [o, s] = X(n, Y.sequence), c = a(t);
				return !c || Ek(o) !== "1.2.840.113549.1.1.8" || a(s) !== c ? null : nA(Tk(r, Y.integer)) === fA[c] ? {
					name: "RSA-PSS",
					hash: c
				} : null;
			}(n) : pA[Ek(t)] ?? null;
		}(r),
		signature: Tk(i, Y.bits).slice(1)
	};
}
var bA = {
	"P-256": {
		name: "ECDSA",
		hash: "SHA-256"
	},
	"P-384": {
		name: "ECDSA",
		hash: "SHA-384"
	},
	Ed25519: { name: "Ed25519" },
	RSA: {
		name: "RSA-PSS",
		hash: "SHA-256"
	}
};
async function xA({ publicKey: e }, t, n) {
	let r = e && bA[e.kind];
	return e && r ? gA(e, r, t, n) : !1;
}
function SA(e, t) {
	return e.understood && e.allowsServerAuth && t >= e.from && t <= e.until;
}
function CA(e, t, n) {
	return (t.isCA || n && t.version < 3) && t.signsCertificates && t.maxPathLength >= e.length - 1 && !e.some((e) => S(e.der, t.der)) && e.every((e) => e.altNames.every((e) => function(e, t) {
		let n = e.filter((e) => e.base.tag === t.tag);
		if (n.length === 0) return !0;
		let r = n.filter((e) => e.permitted);
		return t.tag !== Y.address && !iA(t) ? !1 : (r.length === 0 || r.some((e) => aA(t, e))) && !n.some((e) => !e.permitted && aA(t, e));
	}(t.subtrees, e))) && (!n || function(e) {
		let [t, n, r] = [
			1e400,
			1e400,
			1e400
		], i = [oA];
		for (let a = e.length - 1; a >= 0; a--) {
			let { policies: o, selfIssued: s } = e[a], c = o.asserted.filter((e) => e !== oA && (i.includes(e) || i.includes(oA)));
			if (o.asserted.includes(oA) && (r > 0 || a > 0 && s) && c.push(...i), a === 0) return c.length > 0 || t > 1 && o.requireExplicit > 0;
			if (t <= 0 && c.length === 0 || o.mappings.some((e) => e.issuer === oA || e.subject === oA)) return !1;
			let l = o.mappings.filter((e) => n > 0 && (c.includes(e.issuer) || c.includes(oA)));
			i = [.../* @__PURE__ */ new Set([...c.filter((e) => !o.mappings.some((t) => t.issuer === e)), ...l.map((e) => e.subject)])];
			let u = +!s;
			t = Math.min(t - u, o.requireExplicit), n = Math.min(n - u, o.inhibitMapping), r = Math.min(r - u, o.inhibitAny);
		}
		return !0;
	}(e));
}
async function wA(e, t, n) {
	let [r, ...i] = e.map(yA);
	if (!r || !SA(r, n)) return null;
	if (t.some((e) => S(e, r.der))) return r;
	let a = t.flatMap((e) => {
		try {
			return [yA(e)];
		} catch {
			return [];
		}
	}), o = [...a, ...i].filter((e) => SA(e, n)), s = 0, c = async (e) => {
		let { issuer: t, scheme: n, signed: r, signature: i } = e.at(-1);
		for (let l of o) {
			let o = a.includes(l);
			if (!(!n || !l.publicKey || !S(l.subject, t) || ++s > _A || !CA(e, l, o)) && await gA(l.publicKey, n, r, i).catch(() => !1) && (o || await c([...e, l]))) return !0;
		}
		return !1;
	};
	return await c([r]) ? r : null;
}
// src/lib/account/channel.ts
var { subtle: TA } = crypto, EA = {
	identify: 1,
	identity: 2,
	open: 3,
	accept: 4,
	data: 5,
	reset: 6
}, ej = {
	unknown: 1,
	identity: 2,
	version: 3,
	refused: 4,
	expired: 5,
	busy: 6
}, tj = 1, nj = 204800, rj = 7948800, ij = 16, aj = 25, oj = 16, sj = (e, t) => v(`sotto ${e} 1 ${t}`), cj = b(0, 1);
async function lj(e, t, n) {
	let r = new ee(t);
	if (r.integer(1) !== EA.identity) throw k();
	let i = r.bytes16(), a = r.integer(1);
	if (a < 1 || a > 5) throw k();
	let o = Array.from({ length: a }, () => r.bytes16()), s = r.bytes16();
	r.end();
	let c = await wA(o, e.roots, n);
	if (!c?.names.includes(e.domain)) throw new l("untrusted", "certificate not trusted for the domain");
	if (!await xA(c, y(sj(e.service, "identity"), cj, i), s)) throw new l("untrusted", "invalid identity signature");
	let u = new ee(i);
	if (u.integer(1) !== tj) throw k();
	let d = String.fromCharCode(...u.take(u.integer(1) + 1)), [f, p] = [u.integer(8), u.integer(8)], m = /* @__PURE__ */ new Map();
	for (let e = u.integer(1); e > 0; e--) {
		let e = u.integer(2);
		if (m.has(e)) throw k();
		m.set(e, u.bytes16());
	}
	if (u.end(), d !== e.domain) throw new l("untrusted", "identity is for a different domain");
	if (n < f * 1e3 || n >= p * 1e3 || p - f > rj) throw new l("stale", "identity out of date");
	return {
		service: e.service,
		domain: d,
		hash: await O(i),
		until: p * 1e3,
		keys: m,
		chain: o
	};
}
async function uj(e) {
	if (e.keys.has(1) && await (f8 ??= u8.generate().then(() => !0, () => !1))) return {
		suite: 1,
		kem: u8
	};
	if (e.keys.has(2)) return {
		suite: 2,
		kem: o8
	};
	throw new l("untrusted", "no common cipher suite");
}
async function dj(e, t, n) {
	let r = await n.generate(), i = y(b(EA.open, 1), b(tj, 1), b(t, 2), e.hash), { enc: a, context: o } = await T6(n, C6, e.keys.get(t), y(sj(e.service, "open"), cj, i)), s = y(i, x(a), x(await o.seal(r.publicKey))), c = await o.export(`sotto ${e.service} 1 static`, 32);
	return {
		frame: s,
		finish: (t) => fj(e.service, n, r, c, s, t)
	};
}
async function fj(e, t, n, r, i, a) {
	let o = new ee(a);
	if (o.integer(1) !== EA.accept) throw k();
	let s = o.take(ij), c = o.bytes16(), u = o.take(32);
	o.end();
	let d = await pj(e, r, await (await E6(t, w6, n, c, y(sj(e, "accept"), cj, await O(i), s))).export(`sotto ${e} 1 ephemeral`, 32), i, a.slice(0, -32));
	if (!S(u, d.confirm)) throw new l("untrusted", "key confirmation failed");
	return new mj(e, s, d.binding, d.toService, d.toClient);
}
async function pj(e, t, n, r, i) {
	let a = [r, i].flatMap((e) => [b(e.length, 4), e]), o = await O(y(sj(e, "transcript"), cj, ...a)), s = await TA.importKey("raw", n, "HKDF", !1, ["deriveBits"]), c = async (n, r) => new Uint8Array(await TA.deriveBits({
		name: "HKDF",
		hash: "SHA-256",
		salt: t,
		info: y(sj(e, n), cj, o)
	}, s, 8 * r)), l = async (e) => {
		let t = await c(`${e} key`, 32), n = await TA.importKey("raw", t, "AES-GCM", !1, ["encrypt", "decrypt"]);
		return t.fill(0), {
			key: n,
			iv: await c(`${e} iv`, 12)
		};
	}, u = {
		confirm: await c("confirm", 32),
		binding: await c("binding", 32),
		toService: await l("to kms"),
		toClient: await l("to client")
	};
	for (let e of [t, n]) e.fill(0);
	return u;
}
var mj = class {
	id;
	binding;
	service;
	out;
	in;
	sent = 0;
	came = 0;
	constructor(e, t, n, r, i) {
		this.service = e, this.id = t, this.binding = n, this.out = r, this.in = i;
	}
	async seal(e) {
		let t = y(b(EA.data, 1), this.id, b(this.sent++, 8));
		if (t.length + e.length + oj > nj) throw new l("too_large");
		return y(t, new Uint8Array(await TA.encrypt(this.parameters(1, this.out, t), this.out.key, e)));
	}
	async open(e) {
		let t = e.slice(0, aj);
		if (!S(t, y(b(EA.data, 1), this.id, b(this.came++, 8)))) throw k();
		try {
			return new Uint8Array(await TA.decrypt(this.parameters(2, this.in, t), this.in.key, e.slice(aj)));
		} catch {
			throw k();
		}
	}
	parameters(e, t, n) {
		let r = t.iv.slice();
		return n.slice(-8).forEach((e, t) => {
			r[t + 4] ^= e;
		}), {
			name: "AES-GCM",
			iv: r,
			additionalData: y(sj(this.service, "frame"), cj, b(e, 1), n)
		};
	}
}, 
// src/lib/account/line.ts
hj = 2e4, gj = 6e4, _j = 33e5, vj = class extends l {
	reason;
	constructor(e) {
		super(e === ej.busy ? "busy" : e === ej.version ? "unsupported_version" : "interrupted", `reset ${e}`), this.reason = e;
	}
}, yj = class {
	socket;
	queue = [];
	wake = () => {};
	ended = !1;
	constructor(e) {
		this.socket = e, e.binaryType = "arraybuffer", e.onmessage = ({ data: e }) => {
			e instanceof ArrayBuffer ? this.queue.push(new Uint8Array(e)) : this.ended = !0, this.wake();
		}, e.onclose = () => {
			this.ended = !0, this.wake();
		};
	}
	opened() {
		return new Promise((e, t) => {
			this.socket.onopen = () => e(), this.wake = () => t(new l("network"));
		});
	}
	async receive() {
		for (; this.queue.length === 0;) {
			if (this.ended) throw new l("interrupted");
			await new Promise((e) => {
				this.wake = e;
			});
		}
		return this.queue.shift();
	}
	async expect(e) {
		let t = await this.receive();
		if (t[0] === EA.reset) throw new vj(t[t.length - 1] ?? 0);
		if (t[0] !== e) throw new l("sealed", "unexpected frame type");
		return t;
	}
	send(e) {
		if (this.ended) throw new l("interrupted");
		this.socket.send(e);
	}
	close() {
		this.socket.close();
	}
}, bj = class {
	session;
	since = Date.now();
	received = 0;
	frames;
	id;
	waiting = /* @__PURE__ */ new Map();
	sending = Promise.resolve();
	over = null;
	idle;
	constructor(e, t, n) {
		this.frames = e, this.session = t, this.id = n, this.read();
	}
	get usable() {
		return !this.over && Date.now() - this.since < _j;
	}
	ask(e) {
		return new Promise((t, n) => {
			if (this.over) return n(this.over);
			this.waiting.set(String(e[this.id]), {
				resolve: t,
				reject: n
			}), clearTimeout(this.idle), this.sending = this.sending.then(async () => this.frames.send(await this.session.seal(function(e) {
				let t = v(e), n = new Uint8Array(Math.ceil(t.length / 256) * 256).fill(32);
				return n.set(t), n;
			}(JSON.stringify(e))))).catch((e) => this.end(e instanceof l ? e : new l("interrupted", String(e))));
		});
	}
	end(e) {
		this.over ??= e, clearTimeout(this.idle), this.frames.close();
		for (let { reject: t } of this.waiting.values()) t(e);
		this.waiting.clear();
	}
	async read() {
		try {
			for (;;) {
				let e = await this.session.open(await this.frames.expect(EA.data)), t = JSON.parse(new TextDecoder().decode(e)), n = String(t[this.id]);
				this.received++, this.waiting.get(n)?.resolve(t), this.waiting.delete(n), this.waiting.size > 0 || (clearTimeout(this.idle), this.idle = setTimeout(() => this.end(new l("interrupted", "idle")), gj));
			}
		} catch (e) {
			this.end(e instanceof l ? e : new l("sealed", String(e)));
		}
	}
}, xj = class {
	way;
	peer = null;
	line = null;
	pending = 0;
	keepsAlive = !0;
	constructor(e) {
		this.way = e;
	}
	async ask(e, t) {
		this.pending++;
		try {
			return await this.sendRequest(e, t);
		} finally {
			--this.pending === 0 && !this.keepsAlive && this.close();
		}
	}
	disableKeepAlive() {
		this.keepsAlive = !1, this.pending === 0 && this.close();
	}
	async sendRequest(e, t) {
		let n = Date.now() + hj;
		for (let r = 0;; r++) {
			let i = await Cj(n, this.open()), a = i.received;
			try {
				return await Cj(n, i.ask(typeof e == "function" ? await e() : e));
			} catch (e) {
				if (e instanceof l && e.code === "network" && i.received === a && i.end(new l("interrupted", "no response")), !t || r > 0 || !(e instanceof l) || e.code !== "interrupted") throw e;
			}
		}
	}
	close() {
		this.line?.then((e) => e.end(new l("interrupted", "closed")), () => {}), this.line = null;
	}
	async open() {
		let e = this.line;
		return e && (await e.catch(() => null))?.usable ? e : (this.line === e && (this.line = this.connect()), this.line);
	}
	async connect() {
		for (let e = 0;; e++) try {
			return await this.handshake();
		} catch (t) {
			if (!(t instanceof vj) || t.reason !== ej.identity || e > 0) throw t;
			this.peer = null;
		}
	}
	async verifyPeer(e) {
		let { way: t } = this;
		try {
			return await lj(t.trust, e, Date.now());
		} catch (n) {
			if (!t.fetchRoots || !(n instanceof l) || n.code !== "untrusted") throw n;
			return t.trust = {
				...t.trust,
				roots: await t.fetchRoots()
			}, lj(t.trust, e, Date.now());
		}
	}
	async handshake() {
		let { url: e, protocol: t, greet: n, id: r, connect: i = (e, t) => new WebSocket(e, t) } = this.way, a = i(e, t);
		try {
			let e = new yj(a);
			await Cj(Date.now() + hj, e.opened()), (!this.peer || Date.now() >= this.peer.until) && (e.send(new Uint8Array([EA.identify])), this.peer = await this.verifyPeer(await e.expect(EA.identity)));
			let { suite: t, kem: i } = await uj(this.peer), o = await dj(this.peer, t, i);
			e.send(o.frame);
			let s = new bj(e, await o.finish(await e.expect(EA.accept)), r);
			return await n?.(s), s;
		} catch (e) {
			throw a.close(), e;
		}
	}
};
async function Sj(e, t, n = (e, t) => new WebSocket(e, t)) {
	let r = new yj(n(e, t));
	try {
		return await Cj(Date.now() + hj, r.opened().then(() => (r.send(new Uint8Array([EA.identify])), r.expect(EA.identity))));
	} finally {
		r.close();
	}
}
async function Cj(e, t) {
	let n, r = new Promise((t, r) => {
		n = setTimeout(() => r(new l("network", "request timed out", 0, "timed-out")), Math.max(0, e - Date.now()));
	});
	try {
		return await Promise.race([t, r]);
	} finally {
		clearTimeout(n);
	}
}
// src/lib/account/identity.ts
function wj(e) {
	return e.startsWith("b_");
}
var Tj = class extends l {}, Ej = class extends l {}, eM = 6e4, tM = 1500, nM = class {
	domain;
	asking;
	nonce = "";
	constructor(e, t, n) {
		this.domain = e.domain, this.asking = new xj({
			url: `${t.replace(/^http/, "ws")}/identity/${e.domain}`,
			protocol: "sotto.identity.v1",
			id: "id",
			trust: {
				service: "identity",
				...e
			},
			...n ? { connect: n } : {}
		});
	}
	async request(e, t, n = {}) {
		for (let r = Date.now() + eM;;) try {
			return await this.attemptRequest(e, t, n);
		} catch (e) {
			if (!(e instanceof Ej) || Date.now() >= r) throw e;
			await new Promise((e) => setTimeout(e, tM * (1 + Math.random())));
		}
	}
	async attemptRequest(e, t, n) {
		let { status: r, headers: i, body: a } = await this.send(e, t, n), o = i["dpop-nonce"];
		if (o && (this.nonce = o), r < 400) return a;
		let { code: s } = a ?? {};
		if (s === "use_dpop_nonce" && o && n.device) {
			let r = await this.send(e, t, n);
			if (r.status < 400) return r.body;
			throw rM(r);
		}
		throw rM({
			status: r,
			headers: i,
			body: a
		});
	}
	close() {
		this.asking.close();
	}
	disableKeepAlive() {
		this.asking.disableKeepAlive();
	}
	async send(e, t, { body: n, device: r, token: i, version: a, onResponse: o, once: s = !1 }) {
		let c = {};
		i && (c.authorization = `DPoP ${i}`), a && (c["if-match"] = a), i && e === "POST" && (c["idempotency-key"] = r7());
		let l = await this.asking.ask(async () => {
			let a = r && await n7(r, {
				method: e,
				url: `identity://${this.domain}${t}`,
				...i ? { token: i } : {},
				...this.nonce ? { nonce: this.nonce } : {}
			});
			return {
				id: r7(),
				method: e,
				path: t,
				headers: {
					...c,
					...a ? { dpop: a } : {}
				},
				...n ? { body: n } : {}
			};
		}, !s), u = l.headers ?? {};
		return o?.(u, l.body), {
			status: Number(l.status),
			headers: u,
			body: l.body
		};
	}
};
function rM({ headers: e, body: t }) {
	let { type: n, code: r = "internal", detail: i = "", cause: a, subject: o } = t ?? {};
	return n === "/problems/device-unmanaged" ? new Tj(r, i) : n === "/problems/password-queue" ? new Ej(r, i) : new l(n === "/problems/sso-address-subject" ? "sso_address_subject" : r, i, 1e3 * (Number(e["retry-after"]) || 0), a, o);
}
// src/lib/account/issuer.ts
var iM = 16, aM = ({ domain: e, roots: t }) => Promise.all(t.map(async (t) => w((await O(y(v(e), b(0, 1), t))).subarray(0, iM))));
async function oM(e) {
	return (await aM(e)).join(".");
}
function sM(e) {
	return cM(e, async (e, t) => t);
}
async function cM({ known: e, pinned: t, expected: n, origin: r, connect: i }, a) {
	let o = t ? "account" : n ? "fingerprint" : "server", s = o === "fingerprint" ? await lM(e, n) : e, c = new nM(s, r, i);
	try {
		let [, e = ""] = (await c.request("GET", "/v1/issuer")).split("."), { at: t, keys: n } = JSON.parse(new TextDecoder().decode(T(e))), r = Date.parse(t) - Date.now();
		return await a(c, {
			service: {
				domain: s.domain,
				fingerprint: await oM(s),
				basis: o
			},
			keys: n.map(T),
			clockOffsetMs: r
		});
	} finally {
		c.close();
	}
}
async function lM(e, t) {
	let n = await aM(e), r = e.roots.filter((e, r) => t.split(".").includes(n[r]));
	if (r.length === 0) throw new l("identity_changed", "the identity service does not have the expected fingerprint");
	return {
		domain: e.domain,
		roots: r
	};
}
// src/lib/account/trust.ts
async function uM(e) {
	let t = await dM(e);
	if (t?.pin === "differs") throw new l("identity_changed");
	return t?.service ?? null;
}
async function dM(e) {
	let t;
	try {
		t = await e("/api/v1/identity", {
			credentials: "omit",
			cache: "no-store",
			signal: AbortSignal.timeout(1e4)
		});
	} catch (e) {
		throw new l("network", String(e));
	}
	if (t.status === 404) return null;
	if (!t.ok) throw new l("network", `status ${t.status}`);
	return fM(pM(await t.json().catch(() => null)), t.headers.get("sotto-identity-pins"));
}
async function fM(e, t) {
	if (!t || t === "none") return {
		service: e,
		pin: t ? "unset" : "absent",
		pinned: []
	};
	let [, ...n] = await hM(e), r = e.roots.filter((r, i) => t.split(" ").includes(`${e.domain}/${n[i]}`)), i = t.split(/[ /]/);
	return r.length > 0 ? {
		service: {
			...e,
			roots: r
		},
		pin: "matches",
		pinned: i
	} : {
		service: e,
		pin: "differs",
		pinned: i
	};
}
function pM(e) {
	let { domain: t, roots: n } = e ?? {};
	if (typeof t != "string" || !Array.isArray(n) || n.length === 0) throw new l("internal", "no identity");
	return {
		domain: t,
		roots: n.map((e) => T(String(e)))
	};
}
function mM(e, t) {
	return e.domain === t.domain && e.roots.some((e) => t.roots.some((t) => S(e, t)));
}
async function hM({ domain: e, roots: t }) {
	return [e, ...await Promise.all(t.map(async (e) => gM(await O(e))))];
}
function gM(e) {
	return D(e).toUpperCase().replace(/..(?=.)/g, "$&:");
}
// src/lib/account/kmstrust.ts
async function _M(e, t) {
	let n = await cM(e, async (e, { service: t, clockOffsetMs: n }) => {
		let r = `connector@${t.domain}.bot.invalid`, { kms: i } = await e.request("GET", `/v1/bootstrap?email=${encodeURIComponent(r)}`);
		if (!i) throw new l("no_keys");
		return {
			...pM(i),
			service: t,
			clockOffsetMs: n,
			chain: []
		};
	});
	if (!t) return n;
	try {
		let t = await Sj(`${e.origin.replace(/^http/, "ws")}/kms/${n.domain}`, "sotto.kms.v1", e.connect);
		return {
			...n,
			chain: (await lj({
				service: "kms",
				domain: n.domain,
				roots: n.roots
			}, t, Date.now() + n.clockOffsetMs)).chain ?? []
		};
	} catch {
		return n;
	}
}
// src/lib/account/signedstatement.ts
async function vM({ message: e, signature: t, chain: n, at: r }, { domain: i, roots: a }) {
	try {
		let o = await wA(n, a, r);
		return o !== null && o.names.includes(i) && await xA(o, e, t);
	} catch {
		return !1;
	}
}
function yM(e, t) {
	if (!(e instanceof MediaStreamTrack) || e.kind !== t || e.readyState !== "live") throw TypeError(`want a live ${t} MediaStreamTrack`);
}
function bM(e, t = e) {
	if (e.readyState === "ended") throw new t4("missing", "the track has ended");
	let n = e.clone();
	n.enabled = !0;
	let r = setInterval(() => {
		[
			n,
			e,
			t
		].every(({ readyState: e }) => e === "live") || (clearInterval(r), n.stop(), n.dispatchEvent(new Event("ended")));
	}, 100);
	return n;
}
var xM = class extends r4 {
	supplied = /* @__PURE__ */ new Map();
	processors = /* @__PURE__ */ new Map();
	async open(e, t = !1) {
		try {
			return await super.open(e, t);
		} catch (t) {
			throw this.processors.has(e) && this.close(e), t;
		}
	}
	async acquireDevice(e, t, n) {
		let r = this.supplied.get(e)?.[0];
		return r ? {
			device: bM(r),
			problem: ""
		} : super.acquireDevice(e, t, n);
	}
	async acquireScreen() {
		let e = this.supplied.get("screen")?.filter(({ kind: e, readyState: t, enabled: n }) => e === "video" || t === "live" && n);
		return e ? new MediaStream(e.map((e) => bM(e))) : super.acquireScreen();
	}
	async applyEffects(e, t, n) {
		let r = this.processors.get(e);
		if (!r) return {
			track: t,
			device: t
		};
		let i = new AbortController();
		return n.addEventListener("abort", () => i.abort()), this.awaitEffect(t, n, async () => {
			try {
				let e = await r(t, i.signal);
				yM(e, t.kind);
				let n = bM(e, t);
				return i.signal.addEventListener("abort", () => n.stop()), {
					track: n,
					stop: () => i.abort()
				};
			} catch (e) {
				throw i.abort(), n.aborted || reportError(e), e;
			}
		}).catch((e) => {
			throw new t4("processor", e);
		});
	}
};
// sdk/src/origin.ts
function SM(e) {
	return (t) => {
		throw !(t instanceof l) || t.code !== "network" || t.retryAfterMs > 0 || !globalThis.location ? t : new l("network", `cannot connect to ${e}: check that its setting server.embedders lists "${location.origin}", that it is reachable, and that this browser trusts its certificate`);
	};
}
// src/lib/meeting/picture.ts
var CM = class {
	video;
	live;
	shown = "";
	constructor(e, t) {
		this.video = e, this.live = t, e.muted = !0, e.autoplay = !0, e.playsInline = !0;
	}
	show(e, t) {
		let n = e && t ? `${e} ${t.id}` : "";
		if (n === this.shown || (this.shown = n, this.live(!1), wM(this.video, null), !n)) return;
		wM(this.video, t);
		let r = () => this.shown === n && this.live(!0);
		"requestVideoFrameCallback" in this.video ? this.video.requestVideoFrameCallback(r) : this.video.addEventListener("playing", r, { once: !0 });
	}
};
function wM(e, t) {
	(e.srcObject instanceof MediaStream ? e.srcObject.getVideoTracks()[0] ?? null : null) !== t && (e.srcObject = t ? new MediaStream([t]) : null, t ? w2(e) : T2(e));
}
// src/lib/meeting/sizes.ts
var TM = class {
	changed;
	tiles = /* @__PURE__ */ new Map();
	keys = /* @__PURE__ */ new Map();
	resized = new ResizeObserver((e) => this.measured(e));
	moved = new IntersectionObserver((e) => this.met(e));
	turned = () => this.tell();
	covered = !1;
	other = {
		key: "",
		width: 0,
		height: 0
	};
	constructor(e) {
		this.changed = e, document.addEventListener("visibilitychange", this.turned);
	}
	watch(e, t, n, r) {
		let i = this.tiles.get(e);
		if (i?.element === t) {
			if (i.pinned === r) return;
			i.pinned = r, this.tell();
		} else {
			i && this.forget(e), n.addEventListener("resize", this.turned), this.tiles.set(e, {
				element: t,
				video: n,
				width: 0,
				height: 0,
				inside: !0,
				pinned: r
			}), this.keys.set(t, e);
			try {
				this.resized.observe(t, { box: "device-pixel-content-box" });
			} catch {
				this.resized.observe(t);
			}
			this.moved.observe(t);
		}
	}
	cover(e) {
		this.covered !== e && (this.covered = e, this.tell());
	}
	aside(e, t, n) {
		let { other: r } = this;
		(r.key !== e || r.width !== t || r.height !== n) && (this.other = {
			key: e,
			width: t,
			height: n
		}, this.tell());
	}
	forget(e) {
		let t = this.tiles.get(e);
		t && (this.tiles.delete(e), this.keys.delete(t.element), t.video.removeEventListener("resize", this.turned), this.resized.unobserve(t.element), this.moved.unobserve(t.element), this.tell());
	}
	close() {
		document.removeEventListener("visibilitychange", this.turned), this.resized.disconnect(), this.moved.disconnect(), this.tiles.clear(), this.tell();
	}
	measured(e) {
		for (let { target: t, devicePixelContentBoxSize: n, contentRect: r } of e) {
			let e = this.tile(t);
			if (!e) continue;
			let [i] = n ?? [];
			e.width = i?.inlineSize ?? r.width * devicePixelRatio, e.height = i?.blockSize ?? r.height * devicePixelRatio;
		}
		this.tell();
	}
	met(e) {
		for (let { target: t, isIntersecting: n } of e) {
			let e = this.tile(t);
			e && (e.inside = n);
		}
		this.tell();
	}
	tile(e) {
		return this.tiles.get(this.keys.get(e) ?? "");
	}
	tell() {
		let e = /* @__PURE__ */ new Map();
		for (let [t, n] of this.tiles) {
			let { video: r, inside: i, pinned: a } = n, { width: o, height: s } = EM(n), c = document.pictureInPictureElement === r || i && !this.covered && document.visibilityState === "visible", l = this.other.key === t ? this.other : {
				width: 0,
				height: 0
			};
			e.set(t, {
				width: Math.max(c ? o : 0, l.width),
				height: Math.max(c ? s : 0, l.height),
				pinned: a
			});
		}
		this.changed(e);
	}
};
function EM({ video: e, width: t, height: n }) {
	let { videoWidth: r, videoHeight: i } = e;
	return !r || !i || getComputedStyle(e).objectFit !== "cover" ? {
		width: t,
		height: n
	} : {
		width: Math.max(t, Math.round(n * r / i)),
		height: Math.max(n, Math.round(t * i / r))
	};
}
// src/lib/meeting/tiles.ts
function eN(e, ...t) {
	let n = t.map((t) => e.quality[t?.id ?? ""]);
	return n.find((e) => e === "poor") ?? n.find((e) => e === "fair") ?? "good";
}
function tN(e) {
	let t = new Map(e.slots.filter(({ track: e }) => e).map(({ track: e, mid: t }) => [e, t])), n = (e) => t.get(e) ?? "", r = [], i = [];
	for (let t of w3(e).filter(({ kind: e, presence: t }) => e !== "viewers" && t !== "elsewhere")) {
		let a = t.entry ?? {
			id: t.id,
			name: t.name,
			role: "participant",
			tracks: [],
			connected: !0
		}, o = a.id === e.me, s = (e) => a.tracks.find((t) => t.source === e), c = s("camera"), l = s("screen"), u = s("microphone"), d = o ? e.consent.pending.length > 0 : !!a.withheld, f = {
			participant: a.id,
			name: t.name,
			self: o,
			host: a.role === "host",
			connected: a.connected || o,
			hand: !!a.hand,
			...t.kind !== "person" && !T3(t) && { connector: t.kind },
			...t.kind === "telephone" && { telephone: !0 }
		};
		l && !l.muted && !o && r.push({
			...f,
			key: `${a.id}/screen`,
			kind: "screen",
			mid: n(l.id),
			video: l.id,
			muted: !1,
			speaking: !1,
			spoke: !1,
			pinned: e.pinned === `${a.id}/screen`,
			spotlight: !1,
			quality: d ? "good" : eN(e, l)
		});
		let p = o ? e.own.camera.on && !e.own.camera.busy : c !== void 0 && !c.muted, m = o ? !e.own.microphone.on || !!e.own.microphone.interrupted : u?.muted ?? !0, h = {
			...f,
			key: a.id,
			kind: "person",
			mid: p && !o ? n(c?.id ?? "") : "",
			video: p ? c?.id || "own" : "",
			muted: m,
			speaking: !m && e.speaker === a.id,
			spoke: e.spoke === a.id,
			pinned: !o && e.pinned === a.id,
			spotlight: a.spotlight ?? !1,
			quality: d ? "good" : eN(e, u, c)
		};
		o ? i.unshift(h) : i.push(h);
	}
	return [...r, ...i];
}
// sdk/src/pictures.ts
var nN = (e, t) => t === "screen" ? `${e}/screen` : e, rN = class {
	store;
	room;
	media;
	shown = /* @__PURE__ */ new Map();
	sizes = null;
	constructor(e, t, n) {
		this.store = e, this.room = t, this.media = n;
	}
	start() {
		this.sizes = new TM((e) => this.room.showing(e));
	}
	stop() {
		for (let e of this.shown.values()) e.show("", null);
		this.shown.clear(), this.sizes?.close(), this.sizes = null;
	}
	attach(e, t, n) {
		let r = nN(t, n), i = new CM(e, (t) => {
			e.style.visibility = t ? "" : "hidden";
		});
		return e.style.visibility = "hidden", this.shown.get(r)?.show("", null), this.shown.set(r, i), t !== this.store.get().me && this.sizes?.watch(r, e, e, !1), this.draw(), () => {
			i.show("", null), this.shown.get(r) === i && (this.shown.delete(r), this.sizes?.forget(r));
		};
	}
	findTrack(e, t) {
		return this.findVideo(tN(this.store.get()), nN(e, t))?.track ?? null;
	}
	draw() {
		let e = tN(this.store.get());
		for (let [t, n] of this.shown) {
			let r = this.findVideo(e, t);
			n.show(r?.of ?? "", r?.track ?? null);
		}
	}
	findVideo(e, t) {
		let n = e.find((e) => e.key === t);
		return n?.video ? {
			of: n.video,
			track: n.self ? this.media.track("camera") : this.room.findVideo(n)
		} : null;
	}
}, 
// src/lib/meeting/attenuator.ts
iN, aN = /* @__PURE__ */ new Set(), oN = class {
	stream;
	level;
	source;
	gain;
	constructor(e) {
		w2(iN ??= new AudioContext()), aN.add(this);
		let t = iN.createMediaStreamDestination();
		this.source = iN.createMediaStreamSource(new MediaStream([e])), this.gain = iN.createGain(), this.source.connect(this.gain).connect(t), this.stream = t.stream, this.level = this.gain.gain;
	}
	close() {
		this.source.disconnect(), this.gain.disconnect(), aN.delete(this), aN.size > 0 || !iN || (T2(iN), iN.close(), iN = void 0);
	}
}, 
// src/lib/meeting/speakerpool.ts
sN = 8, cN = [], lN = /* @__PURE__ */ new Set(), uN = () => cN.shift() ?? document.createElement("audio");
function dN(e) {
	if (s4() === "safari" && c4()) {
		for (; e && cN.length < sN;) cN.push(document.createElement("audio"));
		for (let t of [...lN, ...cN]) t.sinkId !== e && t.setSinkId(e).catch(() => void 0);
	}
}
y2(() => dN(o2("speaker")));
// src/lib/meeting/audio.ts
var fN = [
	523.25,
	659.25,
	783.99
], pN = 1400, mN = class {
	findVolume = () => 1;
	holder;
	sinks = /* @__PURE__ */ new Map();
	tracks = /* @__PURE__ */ new WeakMap();
	attenuators = /* @__PURE__ */ new Map();
	blocked;
	muted = !1;
	silence;
	constructor(e, t) {
		this.holder = e, this.blocked = t;
	}
	sync(e) {
		for (let [t, n] of this.sinks) e.has(t) || (this.tracks.delete(n), this.removeAttenuator(n), lN.delete(n), T2(n), n.srcObject = null, n.remove(), this.sinks.delete(t));
		for (let [t, n] of e) {
			let e = this.sinks.get(t) ?? this.add(t);
			this.tracks.get(e) !== n && this.attachTrack(e, n);
		}
		this.applyVolumes();
	}
	resume() {
		this.blocked(!1), E2();
	}
	playSilence(e) {
		if (e && !this.silence && s4() === "safari" && globalThis.AudioContext) {
			let e = new AudioContext();
			this.silence = [e, Object.assign(document.createElement("audio"), { srcObject: e.createMediaStreamDestination().stream })];
			for (let e of this.silence) w2(e);
		} else !e && this.silence && (this.silence.forEach(T2), this.silence[0].close(), this.silence[1].srcObject = null, this.silence = void 0);
	}
	reopenOutput() {
		if (v2()) for (let e of this.sinks.values()) e.srcObject = null, this.attachTrack(e, this.tracks.get(e));
	}
	mute(e) {
		this.muted = e, this.applyVolumes();
	}
	applyVolumes() {
		for (let e of this.sinks.values()) this.applyVolume(e);
	}
	async selectSpeaker(e) {
		dN(e), c4() && await document.createElement("audio").setSinkId(e), s2("speaker", e), await Promise.all([...this.sinks.values()].map((e) => gN(e)));
	}
	async updateSpeaker() {
		let e = (await l4()).speaker.some((e) => e.id === o2("speaker"));
		await Promise.all([...this.sinks.values()].map((t) => gN(t, e)));
	}
	async chime(e = fN) {
		let t = new AudioContext(), n = t.createMediaStreamDestination(), r = uN();
		await gN(r);
		let i = t.currentTime + .05;
		e.forEach((e, r) => {
			let a = t.createOscillator(), o = t.createGain(), s = i + r * .18;
			a.frequency.value = e, o.gain.setValueAtTime(0, s), o.gain.linearRampToValueAtTime(.22, s + .02), o.gain.exponentialRampToValueAtTime(.001, s + .9), a.connect(o).connect(n), a.start(s), a.stop(s + .9);
		}), r.srcObject = n.stream, await r.play().catch(() => void 0), await new Promise((e) => setTimeout(e, pN)), r.srcObject = null, await t.close();
	}
	add(e) {
		let t = uN();
		return lN.add(t), t.onplaying = () => [...this.sinks.values()].some(({ paused: e }) => e) || this.blocked(!1), t.autoplay = !0, t.dataset.mid = e, this.holder.append(t), this.sinks.set(e, t), t;
	}
	async attachTrack(e, t) {
		this.tracks.set(e, t), await gN(e), this.tracks.get(e) === t && (this.removeAttenuator(e), e.srcObject = new MediaStream([t]), this.applyVolume(e), this.play(e));
	}
	applyVolume(e) {
		let t = this.findVolume(e.dataset.mid ?? ""), n = this.tracks.get(e);
		e.muted = this.muted || t === 0, e.volume = t;
		let r = this.attenuators.get(e);
		!r && t > 0 && t < 1 && n && e.srcObject && function(e) {
			try {
				return e.matches(":volume-locked");
			} catch {
				return !1;
			}
		}(e) && (this.attenuators.set(e, r = new oN(n)), e.srcObject = r.stream, this.play(e)), r && (r.level.value = t);
	}
	removeAttenuator(e) {
		this.attenuators.get(e)?.close(), this.attenuators.delete(e);
	}
	play(e) {
		w2(e, () => this.blocked(!0));
	}
}, hN = /* @__PURE__ */ new WeakMap();
async function gN(e, t = !0) {
	if (!c4()) return;
	let n = Promise.resolve(hN.get(e)).then(() => {
		let n = t ? o2("speaker") : "";
		return n === e.sinkId ? void 0 : e.setSinkId(n);
	}).catch(() => void 0);
	hN.set(e, n), await n, hN.get(e) !== n && await hN.get(e);
}
// sdk/src/playback.ts
var _N = (e, t) => `${e}/${t}`, vN = class extends mN {
	volumes = /* @__PURE__ */ new Map();
	constructor(e, t) {
		super(e, (e) => t.dispatch({
			type: "sound",
			blocked: e
		})), this.findVolume = (e) => {
			let { slots: n, people: r } = t.get(), { participant: i = "", track: a } = n.find((t) => t.mid === e) ?? {}, o = v3(r, i)?.tracks.find(({ id: e }) => e === a)?.source;
			return (o && this.volumes.get(_N(i, o))) ?? 1;
		};
	}
}, 
// sdk/src/recording.ts
yN = 6e4, bN = 2e3, xN = /* @__PURE__ */ new Set([
	"bad_request",
	"forbidden",
	"not_found",
	"connector_uncertified"
]), SN = {
	off: "the server has no recording connector; it needs the program sotto with recording.enabled",
	unapproved: "the recording connector has not been approved; see `sotto kms approve`",
	unencrypted: "the meeting is not end-to-end encrypted"
}, CN = class {
	store;
	room;
	attempt = null;
	constructor(e, t) {
		this.store = e, this.room = t, e.subscribe(() => this.followRecorder());
	}
	async start(e) {
		let t = function(e) {
			let [, t, n] = /^rk_([0-9a-f-]{36})\.([\w-]{43})$/.exec(e) ?? [];
			if (!t || !n) throw TypeError("the key must be one from createRecordingKey of the server entry");
			return {
				id: t,
				fileKey: Uint8Array.from(atob(n.replaceAll("-", "+").replaceAll("_", "/")), (e) => e.charCodeAt(0))
			};
		}(e);
		if (this.attempt) throw new l("conflict", "this client is already recording");
		let n;
		await new Promise((e, r) => {
			let i = this.attempt = {
				...t,
				connector: "",
				hasKey: !1,
				hasStarted: !1,
				resolve: e,
				reject: r
			};
			n = setTimeout(() => this.abandon(i, new l("unavailable", "the recording did not start within a minute")), yN), this.room.startRecording(!0).then((e) => {
				e && this.finish(i, new l("unavailable", SN[e] ?? "the recording connector does not respond"));
			}, (e) => this.finish(i, e));
		}).finally(() => clearTimeout(n));
	}
	async stop() {
		let e = this.attempt;
		await this.room.stopRecording(), e && this.finish(e, new l("interrupted", "the recording was stopped"));
	}
	followRecorder() {
		let { me: e, screen: t, encryption: n, recording: r } = this.store.get(), i = t === "meeting" && r.active ? this.room.recordingKey : null;
		i && (this.attempt ??= {
			id: i.id,
			fileKey: new Uint8Array(i.fileKey),
			connector: "",
			hasKey: !1,
			hasStarted: !0,
			resolve() {},
			reject() {}
		});
		let { attempt: a } = this;
		if (!a) return;
		if (t !== "meeting" || a.hasStarted && !r.active) return this.finish(a, new l("interrupted", "the recording has ended"));
		a.hasStarted = r.active, a.hasStarted && a.hasKey && a.resolve();
		let o = n.members.find((t) => l3(t) && t.connector?.admittedBy === e)?.participant ?? "";
		o !== a.connector && (a.connector = o, o && this.deliverKey(a, o));
	}
	async deliverKey(e, t) {
		for (; this.attempt === e && e.connector === t;) try {
			return await this.room.sendFileKey(t, e.id, e.fileKey), e.hasKey = !0, this.followRecorder();
		} catch (t) {
			if (xN.has(d(t).code)) return this.abandon(e, t);
			await new Promise((e) => setTimeout(e, bN));
		}
	}
	abandon(e, t) {
		this.attempt === e && this.room.stopRecording().catch(() => void 0), this.finish(e, t);
	}
	finish(e, t) {
		this.attempt === e && (this.attempt = this.room.recordingKey = null), e.fileKey.fill(0), e.reject(t);
	}
}, 
// sdk/src/telephones.ts
wN = 13e4, TN = {
	canceled: "the call was canceled",
	busy: "the line is busy",
	"no-answer": "nobody answered the call",
	declined: "the call was declined",
	"invalid-number": "the number is not valid",
	"not-allowed": "the dial-out policy does not allow this number",
	limit: "a limit on calls has been reached",
	"no-route": "the server has no trunk for this number",
	failed: "the call has failed",
	unconfirmed: "the callee did not press 1 to join"
}, EN = {
	blocked: "a fraud rule or the operator has blocked this call",
	disabled: "the dial-out policy allows no outgoing calls",
	"country-denied": "the dial-out policy does not allow calls to this country",
	premium: "the dial-out policy does not allow premium-rate numbers",
	"digits-denied": "the dial-out policy does not allow digits after a comma",
	encryption: "the call could not be encrypted",
	"concurrent-limit": "too many calls are in progress",
	"daily-limit": "a daily limit on calls has been reached"
}, eP = class {
	store;
	room;
	pending = /* @__PURE__ */ new Map();
	constructor(e, t) {
		this.store = e, this.room = t;
	}
	async dial(e, { onRinging: t, signal: n }) {
		if (n?.aborted) throw new l("canceled", TN.canceled);
		let r = crypto.randomUUID().replaceAll("-", ""), { me: i } = this.store.get(), a = [() => this.pending.delete(r)];
		await new Promise((o, s) => {
			this.pending.set(r, ({ state: e, cause: n }) => {
				e === "answered" ? o() : e === "ringing" ? t && queueMicrotask(t) : s(new l(e, EN[n ?? ""] ?? TN[e] ?? TN.failed, 0, n));
			});
			let c = this.room.ask("dial", {
				call: r,
				number: e
			});
			c.catch(s);
			let u = () => void c.then(() => this.room.ask("dial.cancel", { call: r })).catch(s);
			n?.addEventListener("abort", u);
			let d = setTimeout(() => {
				u(), s(new l("no-answer", TN["no-answer"]));
			}, wN);
			a.push(() => n?.removeEventListener("abort", u), () => clearTimeout(d), this.store.subscribe((e) => {
				(e.me !== i || e.screen !== "meeting") && s(new l("interrupted", "the session that placed the call has ended"));
			}));
		}).finally(() => a.forEach((e) => e()));
	}
	async admitCaller(e) {
		if (!this.store.get().knocks.some((t) => t.knock === e && t.telephone)) throw new l("not_found", "no telephone waits with this knock ID");
		await this.room.ask("admit", {
			knocks: [e],
			connectors: !0
		});
	}
	handleAction(e) {
		e.type === "event" && e.event.type === "call" && this.pending.get(e.event.call)?.(e.event);
	}
}, 
// sdk/src/tracks.ts
tP = [
	"microphone",
	"camera",
	"screen"
], nP = 1e3;
function rP(e, t = [...tP, "screen-audio"]) {
	if (!t.includes(e)) throw TypeError(`source ${e}: want one of ${t.join(", ")}`);
}
var iP = class {
	parts;
	subscriptions = /* @__PURE__ */ new Map();
	subscribing = Promise.resolve();
	constructor(e) {
		this.parts = e;
	}
	async publish(e, t, n) {
		let { store: r, media: i, publishing: a } = this.parts;
		rP(e, n ? ["screen"] : tP), yM(t, e === "microphone" ? "audio" : "video"), n && yM(n, "audio");
		for (let t of n ? [e, "screen-audio"] : [e]) if (!p4(r.get(), t)) throw new l("forbidden", `the token does not allow the source ${t}`);
		if (E3(r.get(), e)) throw new l("forbidden", `a host does not allow the source ${e}`);
		let o = n ? [t, n] : [t];
		if (i.supplied.set(e, o), this.closeSource(e), this.followTracks(e, t, o), e !== "screen" && t.enabled || await a.set(e, !1), t.enabled && (i.supplied.get(e) === o && await a.set(e, !0), !r.get().own[e].on)) throw new l("interrupted", `the source ${e} was turned off or refused`);
	}
	async unpublish(e) {
		rP(e, tP), this.parts.media.supplied.delete(e), this.closeSource(e), await this.parts.publishing.set(e, !1);
	}
	async setProcessor(e, t) {
		rP(e, ["microphone", "camera"]), t ? this.parts.media.processors.set(e, t) : this.parts.media.processors.delete(e), await this.parts.publishing.reopen(e);
	}
	async setSubscribed(e, t, n) {
		let { store: r, room: i } = this.parts;
		if (rP(t), n && !p4(r.get(), "subscribe")) throw new l("forbidden", "the token does not allow subscribing");
		let a = this.subscribing.then(async () => {
			this.subscriptions.set(_N(e, t), n), i.subscribe();
			let r = this.findTrackId(e, t);
			!n && r && i.peer && await i.ask("unsubscribe", { tracks: [r] });
		});
		this.subscribing = a.catch(() => void 0), await a;
	}
	setVolume(e, t, n) {
		if (rP(t, ["microphone", "screen-audio"]), !(n >= 0 && n <= 1)) throw RangeError("the volume must be from 0 to 1");
		this.parts.playback.volumes.set(_N(e, t), n), this.parts.playback.applyVolumes();
	}
	async measure(e, t) {
		rP(t);
		let n = this.findCarrier(e, t);
		if (!n) return null;
		let r = await n.getStats(), i = function(e, t) {
			if ([...t.values()].some((e) => e.type === "media-source" && "audioLevel" in e) || !("replaceTrack" in e) || e.track?.kind !== "audio") return null;
			let n = new AudioContext(), r = new AnalyserNode(n, { fftSize: 8192 }), i = n.createMediaStreamSource(new MediaStream([e.track]));
			return i.connect(r), () => {
				let e = new Float32Array(r.fftSize);
				return r.getFloatTimeDomainData(e), i.disconnect(), n.close(), Math.min(1, e.reduce((e, t) => Math.max(e, Math.abs(t)), 0));
			};
		}(n, r);
		await new Promise((e) => setTimeout(e, nP));
		let a = i?.(), o = n === this.findCarrier(e, t) ? (
		// sdk/src/trackstats.ts
		function(e, t) {
			let n = (...e) => [...t.values()].filter(({ type: t }) => e.includes(t)), r = (e, t) => Math.max(0, ...e.map((e) => Number(e[t] ?? 0))), i = (t, n) => {
				let r = e.get(t.id);
				return r && Math.max(0, Number(t[n]) - Number(r[n])) * 1e3 / (t.timestamp - r.timestamp) || 0;
			}, a = n("inbound-rtp", "outbound-rtp").filter((e) => e.active !== !1);
			if (!a[0]) return null;
			let o = (e) => a.reduce((t, n) => t + i(n, e), 0), s = n("remote-inbound-rtp");
			return {
				codec: t.get(String(a[0].codecId))?.mimeType.split("/")[1]?.toLowerCase() ?? "",
				bitrate: Math.round(8 * (o("bytesReceived") + o("bytesSent"))),
				packetLoss: o("packetsLost") / (o("packetsLost") + o("packetsReceived")) || r(s, "fractionLost"),
				jitterMs: 1e3 * r([...a, ...s], "jitter"),
				roundTripMs: 1e3 * r(n("candidate-pair").filter((e) => e.nominated), "currentRoundTripTime"),
				width: r(a, "frameWidth"),
				height: r(a, "frameHeight"),
				framesPerSecond: Math.max(...a.map((e) => i(e, "framesDecoded") + i(e, "framesEncoded"))),
				audioLevel: r(n("inbound-rtp", "media-source"), "audioLevel")
			};
		})(r, await n.getStats()) : null;
		return o && {
			...o,
			audioLevel: a ?? o.audioLevel
		};
	}
	listSubscribed(e) {
		let t = p4(e, "subscribe") ? e.people.filter(({ id: t }) => t !== e.me) : [], n = (e, t) => this.subscriptions.get(_N(e, t)) ?? this.parts.autoSubscribe;
		return t.flatMap(({ id: e, tracks: t }) => t.filter(({ source: t }) => n(e, t))).map(({ id: e }) => e);
	}
	wantsAll() {
		return this.parts.autoSubscribe && [...this.subscriptions.values()].every((e) => e);
	}
	handleEnded(e) {
		return e !== "screen-audio" && this.parts.media.supplied.has(e) ? this.unpublish(e) : this.parts.publishing.ended(e);
	}
	reset() {
		for (let e of this.parts.media.supplied.keys()) this.unpublish(e);
		this.subscriptions.clear(), this.parts.playback.volumes.clear();
	}
	followTracks(e, t, n) {
		let { store: r, media: i, publishing: a } = this.parts, { enabled: o } = t, s = setInterval(() => {
			if (i.supplied.get(e) !== n) return clearInterval(s);
			if (t.readyState === "ended") return void this.unpublish(e);
			t.enabled !== o && a.set(e, t.enabled), o = t.enabled;
			let [c, l] = [n[1], i.track("screen-audio")];
			c && l && (l.enabled = c.enabled && r.get().own.screen.on);
		}, 100);
	}
	closeSource(e) {
		this.parts.media.giveUp(e), this.parts.media.close(e), e === "screen" && this.parts.media.close("screen-audio");
	}
	findTrackId(e, t) {
		return this.parts.store.get().people.find(({ id: t }) => t === e)?.tracks.find((e) => e.source === t)?.id;
	}
	findCarrier(e, t) {
		let { store: n, room: r, media: i } = this.parts;
		if (e === n.get().me) return r.peer?.pc.getSenders().find(({ track: e }) => e && e === i.track(t));
		let a = this.findTrackId(e, t), o = n.get().slots.find(({ track: e }) => e === a);
		return r.peer?.pc.getTransceivers().find(({ mid: e }) => e === o?.mid)?.receiver;
	}
}, 
// sdk/src/meeting.ts
aP = class {
	tracks;
	data;
	captions;
	channels;
	store;
	media;
	publishing;
	sinks;
	stay;
	speakers = document.createElement("div");
	life = new AbortController();
	joining = null;
	leaving = null;
	queuedJoins = new AbortController();
	events = new Ck(() => this.store.get());
	pictures;
	wished;
	server;
	allowsPlaintext;
	recorder;
	telephones;
	pass;
	constructor({ server: e, token: t, name: n = "", microphone: r = !1, camera: i = !1, data: a = !1, autoSubscribe: o = !0, codec: s = "", encryption: c, plaintext: u = !1, identityFingerprint: d = "", rejoinToken: f = "" }) {
		this.pass = f, this.wished = {
			microphone: r,
			camera: i
		}, this.server = e, this.allowsPlaintext = u;
		let { get: p, subscribe: m, dispatch: h } = (
		// src/lib/store.ts
		function(e, t) {
			let n = e, r = e, i = !1, a = /* @__PURE__ */ new Set(), o = () => {
				if (i = !1, n !== r) {
					r = n;
					for (let e of [...a]) try {
						e(n);
					} catch (e) {
						reportError(e);
					}
				}
			};
			return {
				get: () => n,
				dispatch(e) {
					n = t(n, e), i || n === r || (i = !0, queueMicrotask(o));
				},
				subscribe(e) {
					return a.add(e), () => a.delete(e);
				}
			};
		})(mx(n, "en"), eD);
		this.store = {
			get: p,
			subscribe: m,
			dispatch: (e) => this.act(e, h)
		}, h({
			type: "encryption",
			update: { set: { pin: c ?? "" } }
		}), this.media = new xM((e) => void this.tracks.handleEnded(e));
		let g = navigator.mediaCapabilities;
		this.publishing = new i6(this.store, this.media, {
			codec: s,
			scalability: SE(s, g?.encodingInfo.bind(g)),
			failed: (e, t) => this.events.emit("problem", {
				source: e,
				problem: t
			}),
			fellBack: (e, t) => this.events.emit("problem", {
				source: e,
				problem: t
			}),
			refused: (e) => reportError(e)
		}), function(e, t) {
			let n, r = "", i, a = ({ codecs: e, screen: n }) => {
				let r = t.trackFor("screen");
				r && _6(r, n), t.restrictCodec(e);
			}, o = (e) => {
				if (e.people === n) return;
				n = e.people;
				let o = n.some((e) => e.video?.codecs) && function(e, t) {
					let n = e.flatMap(({ video: e }) => Array.isArray(e?.codecs) ? [{
						maxPixels: 0,
						maxBitrate: 0,
						...e,
						codecs: e.codecs
					}] : []), r = (e) => n.filter((t) => t.codecs.includes(e)).length, i = ["vp8", "h264"].filter((e) => t.includes(e)), a = Math.max(1, ...i.map(r)), o = i.filter((e) => r(e) === a), s = n.filter((e) => e.maxBitrate >= m6 && p6.some((t) => t.width * t.height <= e.maxPixels)), c = p6.find(({ width: e, height: t }) => s.every((n) => e * t <= n.maxPixels));
					return !c || s.length === 0 || o.length === 0 ? { codecs: o } : {
						codecs: o,
						screen: {
							...c,
							bitrate: Math.round(h6 * Math.min(...s.map((e) => e.maxBitrate)))
						}
					};
				}(n, RTCRtpSender.getCapabilities("video")?.codecs.map(({ mimeType: e }) => e.toLowerCase().replace("video/", "")) ?? []), s = o ? JSON.stringify([o, t.trackFor("screen")?.id]) : "";
				s !== r && (r = s, clearTimeout(i), o ? a(o) : i = setTimeout(() => a({ codecs: [] }), g6));
			};
			e.subscribe(o), o(e.get());
		}(this.store, this.publishing), this.speakers.hidden = !0, this.sinks = new vN(this.speakers, this.store), this.stay = new bE(this.store, this.publishing, this.sinks, {
			socket: (
			// src/lib/meeting/entry.ts
			function(e) {
				let t = new URL("/ws", e);
				return t.protocol = t.protocol.replace("http", "ws"), t.href;
			})(e),
			client: "sdk/1",
			asksConsent: !u,
			identity: (
			// sdk/src/identity.ts
			function(e, t) {
				let { origin: n } = new URL(e), r = async () => {
					let e = await uM((e, t) => fetch(n + String(e), t));
					if (!e) throw new l("no_accounts");
					return {
						known: e,
						pinned: !1,
						expected: t,
						origin: n
					};
				};
				return {
					prove: async () => null,
					fetchIssuer: async () => sM(await r()),
					fetchKmsTrust: async (e) => _M(await r(), e),
					verifyStatement: vM
				};
			})(e, d),
			token: async () => typeof t == "function" ? t() : t,
			pass: () => this.pass,
			keep: (e, t) => {
				t !== this.pass && this.events.emit("rejoinToken", this.pass = t);
			},
			selectTracks: (e) => this.tracks.listSubscribed(e),
			wantsAllTracks: () => this.tracks.wantsAll(),
			...a && {
				data: a,
				observeEpochs: () => this.channels.startSession()
			}
		}, {
			...ew,
			recordingOver: (e) => this.events.emit("recordingEnded", { reason: e || "stopped" })
		}), this.pictures = new rN(this.store, this.stay, this.media), this.tracks = new iP({
			store: this.store,
			room: this.stay,
			media: this.media,
			publishing: this.publishing,
			playback: this.sinks,
			autoSubscribe: o
		}), this.captions = new sO({
			store: this.store,
			room: this.stay,
			publishing: this.publishing
		}), this.recorder = new CN(this.store, this.stay), this.telephones = new eP(this.store, this.stay), this.channels = new yk(this.store, this.stay, a), this.data = new uk(this.channels), m((e) => {
			this.pictures.draw(), _D(e.screen === "meeting"), this.events.emit("change", this);
		});
	}
	join() {
		let { signal: e } = this.queuedJoins;
		return this.leaving ? this.leaving.then(() => e.aborted ? Promise.reject(new l("interrupted")) : this.join()) : this.joining ??= this.enter();
	}
	async enter() {
		this.pictures.start(), this.life = new AbortController();
		let { signal: e } = this.life;
		b2(() => this.stay.checkConnection(), e), addEventListener("online", () => this.stay.networkChanged(), { signal: e }), addEventListener("pagehide", () => {
			this.stay.leave(!0), this.disconnect();
		}, { signal: e }), navigator.mediaDevices?.addEventListener("devicechange", () => void this.sinks.updateSpeaker(), { signal: e }), document.body.append(this.speakers), this.sinks.playSilence(!0), e.addEventListener("abort", () => this.sinks.playSilence(!1)), this.publishing.applyToken("");
		for (let e of ["microphone", "camera"]) this.wished[e] && this.set(e, !0);
		try {
			let t = !this.allowsPlaintext && !!globalThis.RTCPeerConnection && !await oy();
			if (e.aborted) throw new l("interrupted");
			if (t) throw new l("e2ee_unsupported", lO);
			await this.stay.enter().catch(SM(this.server));
		} catch (t) {
			throw e.aborted || this.store.dispatch({
				type: "over",
				over: "failed",
				code: d(t).code
			}), t;
		}
	}
	leave() {
		if (this.queuedJoins.abort(), this.queuedJoins = new AbortController(), !this.joining) return this.releaseDevices();
		if (!this.leaving && !this.channels.hasUndelivered()) return this.disconnect();
		this.releaseDevices(), this.captions.stop(), this.speakers.remove(), this.stay.beginLeaving(), this.leaving ??= this.deliverAndDisconnect();
	}
	releaseDevices() {
		for (let e of [
			"microphone",
			"camera",
			"screen"
		]) (this.media.track(e) || this.own[e].busy) && this.tracks.unpublish(e);
		this.media.closeAll();
	}
	async deliverAndDisconnect() {
		let { signal: e } = this.life;
		await fD(this.channels.flush()).catch((e) => console.warn("Sotto: data messages may be lost, because the meeting was left", e)), this.leaving = null, e.aborted || this.disconnect();
	}
	disconnect() {
		this.stay.leave(), this.store.dispatch({
			type: "over",
			over: "left"
		});
	}
	async handOverAndLeave(e) {
		await this.stay.moderate("make-host", e), this.leave();
	}
	endMeeting() {
		return this.stay.end();
	}
	startRecording(e) {
		return this.recorder.start(e);
	}
	stopRecording() {
		return this.recorder.stop();
	}
	dial(e, t = {}) {
		return this.telephones.dial(e, t);
	}
	admitCaller(e) {
		return this.telephones.admitCaller(e);
	}
	on(e, t) {
		return this.events.addListener(e, t);
	}
	get me() {
		return this.store.get().me;
	}
	get room() {
		return this.store.get().room;
	}
	get permissions() {
		return this.store.get().application?.permissions ?? null;
	}
	get mayDial() {
		return this.role === "host" && this.store.get().mayDial;
	}
	get rules() {
		return this.store.get().rules;
	}
	get isRecorded() {
		return this.store.get().recording.active;
	}
	get rejoinToken() {
		return this.pass;
	}
	get role() {
		return this.store.get().role;
	}
	get participants() {
		return w3(this.store.get());
	}
	get people() {
		return this.store.get().people.filter(hx);
	}
	get knocks() {
		return this.store.get().knocks;
	}
	get speaker() {
		return this.store.get().speaker;
	}
	get chat() {
		return this.store.get().chat;
	}
	get stats() {
		return this.stay.stats;
	}
	get connection() {
		return xk(this.store.get());
	}
	get encryption() {
		return this.store.get().encryption;
	}
	get pendingConsent() {
		return Sk(this.store.get());
	}
	get own() {
		return this.store.get().own;
	}
	may(e) {
		return function(e, t) {
			return p4(e, t) && !E3(e, t);
		}(this.store.get(), e);
	}
	set(e, t) {
		return t && !this.may(e) ? Promise.reject(new l("forbidden", `the token or a host does not allow the source ${e}`)) : this.publishing.set(e, t);
	}
	devices() {
		return l4();
	}
	async use(e, { id: t }) {
		e === "speaker" ? await this.sinks.selectSpeaker(t).catch((e) => reportError(e)) : await this.publishing.selectDevice(e, t);
	}
	show(e, t, n = "camera") {
		return this.pictures.attach(e, t, n);
	}
	track(e, t = "camera") {
		return this.pictures.findTrack(e, t);
	}
	agree(e) {
		this.stay.sendConsent.agree(e);
	}
	soundOn() {
		this.sinks.resume();
	}
	async say(e) {
		await this.ask("chat", { text: e });
	}
	ask(e, t) {
		return this.stay.ask(e, t).catch(dO);
	}
	exportKey(e) {
		return this.stay.exportKey(e).catch(dO);
	}
	async viewerLink() {
		return new URL(this.server, location.href).origin + await this.stay.viewerLinks.obtainPath();
	}
	async revokeViewerLink() {
		await this.stay.viewerLinks.revoke();
	}
	act(e, t) {
		let n = this.store.get();
		t(e);
		let r = this.store.get();
		this.channels.handleAction(e), this.telephones.handleAction(e), this.events.emitChanges(e, n, r), this.allowsPlaintext && r.lobby && r.unencryptedWait !== n.unencryptedWait && (r.unencryptedWait === "host" && this.stay.joinUnencrypted(), r.unencryptedWait === "guest" && this.events.warnIfUnheard("lobby", () => this.store.get().lobby !== "", uO)), e.type === "over" && this.end(r);
	}
	end({ over: e, problem: t }) {
		this.tracks.reset(), this.captions.stop(), this.media.closeAll(), this.pictures.stop(), this.joining = null, this.life.abort(), this.speakers.remove(), this.events.emit("over", {
			over: e,
			code: t
		});
	}
};
for (let [e, { prototype: t }] of Object.entries({
	Meeting: aP,
	Tracks: iP,
	DataExchange: uk,
	Captions: sO
})) Object.defineProperty(t, Symbol.toStringTag, { value: e });
// sdk/src/join.ts
async function oP(e) {
	let t = new aP(e);
	return await t.join(), t;
}
// sdk/src/links.ts
async function sP({ server: e, room: t, hostToken: n }) {
	return (await function(e, t, n) {
		return m("POST", e, t, n);
	}(new URL(`/api/v1/meetings/${encodeURIComponent(t)}/reset-links`, e).href, { hostToken: n }).catch(SM(e))).hostToken;
}
// src/lib/account/accountstate.ts
var cP = {
	service: "unknown",
	user: null,
	device: "",
	fingerprint: "",
	ended: "",
	changed: null
}, 
// src/lib/account/enrollment.ts
lP = 18e5, uP = class {
	last = {
		subject: "",
		at: 0
	};
	async enrollKey(e, t, n = "", r) {
		let i = n + t.jwk.x;
		!n || i === this.last.subject && Date.now() - this.last.at < lP || (await e.request("PUT", "/v1/session/enrollment", {
			body: { token: n },
			device: t
		}).catch((e) => {
			if ([
				"network",
				"interrupted",
				"busy"
			].includes(d(e).code)) throw e;
			d(e).code === "forbidden" && r?.(n);
		}), this.last = {
			subject: i,
			at: Date.now()
		});
	}
};
function dP(e, t, n = globalThis) {
	for (let r of [
		"pointerdown",
		"keydown",
		"wheel"
	]) n.addEventListener(r, e, {
		passive: !0,
		capture: !0,
		...t ? { signal: t } : {}
	});
}
// src/lib/account/keybatch.ts
var fP = 100, pP = 20, mP = class {
	prefix;
	sendMany;
	collecting = null;
	active = 0;
	constructor(e, t) {
		this.prefix = e, this.sendMany = t;
	}
	async request(e, t) {
		let n = e.startsWith(this.prefix) && /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(e.slice(this.prefix.length));
		try {
			return (this.active++ > 0 && n ? await this.joinBatch(e) : null)?.get(e) ?? await t();
		} finally {
			this.active--;
		}
	}
	joinBatch(e) {
		if (!this.collecting || this.collecting.uris.length === fP) {
			let e = [];
			this.collecting = {
				uris: e,
				results: this.sendBatch(e)
			};
		}
		return this.collecting.uris.push(e), this.collecting.results;
	}
	async sendBatch(e) {
		return await new Promise((e) => setTimeout(e, pP)), this.collecting?.uris === e && (this.collecting = null), this.sendMany(e);
	}
}, 
// src/lib/account/kms.ts
hP = {
	400: "bad_request",
	401: "unauthorized",
	403: "forbidden",
	404: "not_found",
	409: "conflict",
	428: "unconfirmed",
	429: "busy",
	499: "interrupted",
	503: "busy"
}, gP = class {
	caller;
	asking;
	fetchKey;
	markDirect;
	shown = "";
	refused = "";
	constructor(e, t, n, r, i) {
		this.caller = n, this.markDirect = function(e, t) {
			let n = `kms://${e}/resources/`, r = (e) => e.slice(n.length).replaceAll("-", ""), i = new mP(n, async (e) => {
				let { resourceIds: n = "" } = await t("/resources", {
					mark: "direct",
					resourceIds: w(Uint8Array.from(e.map(r).join("").match(/../g) ?? [], (e) => parseInt(e, 16)))
				}), i = new Set(D(T(String(n))).match(/.{32}/g));
				return new Map(e.filter((e) => i.has(r(e))).map((e) => [e, !0]));
			});
			return (e) => i.request(e, () => t(e, { mark: "direct" }));
		}(e.domain, (e, t) => this.ask("update", e, t)), this.fetchKey = function(e, t) {
			let n = new mP(`kms://${e}/keys/`, async (e) => {
				let n = (await t("/keys", { keyUris: e })).keys;
				return new Map(n?.map((e) => [e.uri, e]));
			});
			return (e) => n.request(e, async () => (await t(e)).key);
		}(e.domain, (e, t) => this.ask("retrieve", e, t)), this.asking = new xj({
			url: `${t.replace(/^http/, "ws")}/kms/${e.domain}`,
			protocol: "sotto.kms.v1",
			id: "requestId",
			trust: {
				service: "kms",
				...e
			},
			fetchRoots: i,
			greet: (e) => this.greet(e),
			...r ? { connect: r } : {}
		});
	}
	async createKeys(e, t) {
		return xP(await this.ask("create", "/keys", {
			count: e,
			...t ? { resourceUri: t } : {}
		}));
	}
	async key(e) {
		return SP((await this.ask("retrieve", e)).key);
	}
	async derivationKey(e) {
		let { jwk: t, resourceUri: n = "", ...r } = await this.fetchKey(e), i = T(t.k ?? ""), a = await crypto.subtle.importKey("raw", i, "HKDF", !1, ["deriveKey"]);
		return i.fill(0), {
			resourceUri: n,
			key: a,
			origin: r
		};
	}
	async bindKey(e, t) {
		return SP((await this.ask("update", e, { resourceUri: t })).key);
	}
	async createResource(e) {
		let t = await this.ask("create", "/resources", { ...e });
		return this.whole(t).catch(() => ({
			...vP(t),
			more: !0
		}));
	}
	async resource(e) {
		return this.whole(await this.ask("retrieve", e));
	}
	async queryMembers(e, { after: t, ...n }) {
		let r = await this.ask("retrieve", `${e}/members`, t ? {
			...n,
			after: t
		} : n);
		return {
			...vP(r),
			changes: r.changes ?? []
		};
	}
	async followGroup(e, t) {
		await this.ask("update", `${e}/group`, t ? { groupId: t } : {});
	}
	async resourceKeys(e, t = {}) {
		return xP(await this.ask("retrieve", `${e}/keys`, t));
	}
	async authorize(e, t, n) {
		return (await this.ask("create", "/authorizations", {
			resourceUri: e,
			authIds: t,
			...n ? { role: n } : {}
		})).authorizations;
	}
	async deauthorize(e) {
		return String((await this.ask("delete", e)).currentKeyUri);
	}
	async demoteModerator(e) {
		await this.ask("update", e, { role: "participant" });
	}
	async certifyRoles(e, t) {
		return String((await this.ask("retrieve", `${e}/roles`, { challenge: t })).ticket);
	}
	async markResource(e, t) {
		await (t === "direct" ? this.markDirect(e) : this.ask("update", e, { mark: t }));
	}
	async readTitle(e, t) {
		return String((await this.ask("retrieve", `${e}/title`, { title: t })).title ?? "");
	}
	async joinResource(e, t, n) {
		return String((await this.ask("create", `${e}/tickets`, {
			title: t,
			challenge: n
		})).ticket);
	}
	async checkLost(e) {
		await this.ask("retrieve", `${e}/recovery`);
	}
	async recreateResource(e, t) {
		await this.ask("create", `${e}/recovery`, t);
	}
	async listChanges(e, t) {
		return (await this.ask("retrieve", `${e}/changes`, t > 0 ? { after: t } : {})).changes ?? [];
	}
	async listSources(e, t) {
		return await this.ask("retrieve", `${e}/sources`, t ? { source: { mail: t } } : {});
	}
	async changeSource(e, t, n) {
		await this.ask(e, `${t}/sources`, { source: n });
	}
	async runCommand(e) {
		await this.ask("update", "/ping");
		let t = await this.asking.ask({
			requestId: r7(),
			method: "create",
			uri: "/commands",
			command: e
		}, !1), [, n, r] = /^([a-z_]+): (.*)$/s.exec(String(t.reason ?? "")) ?? [];
		if (n) throw new l(n, r);
		return String(_P(t).output);
	}
	close() {
		this.asking.close();
	}
	disableKeepAlive() {
		this.asking.disableKeepAlive();
	}
	async whole(e) {
		let t = vP(e), n = [...t.authorizations];
		for (let { more: r } = e; r && n.length > 0;) {
			let e = await this.ask("retrieve", t.uri, { afterUri: n.at(-1).uri }), i = vP(e).authorizations;
			if (n.push(...i), n.length > yP) throw new l("internal", `more than ${yP} users`);
			r = e.more && i.length > 0;
		}
		return {
			...t,
			authorizations: n
		};
	}
	async ask(e, t, n = {}) {
		let r = await this.caller.token();
		return this.shown && this.shown !== r && (await this.send({
			method: "update",
			uri: "/session",
			client: {
				clientId: this.caller.id,
				credential: { bearer: r }
			}
		}).catch(() => this.asking.close()), this.shown = r), this.send({
			method: e,
			uri: t,
			...n
		});
	}
	async send(e) {
		let t = {
			requestId: r7(),
			...e
		}, n = await this.reach(t);
		return n.status === 499 ? (this.asking.close(), _P(await this.reach(t))) : _P(n);
	}
	async reach(e) {
		let { refused: t } = this;
		try {
			return await this.asking.ask(e, !0);
		} catch (n) {
			if (t || !this.refused) throw n;
			return this.asking.ask(e, !0);
		}
	}
	async greet(e) {
		let { id: t, device: n, token: r } = this.caller, i = await r(this.refused), a = w(await function(e, t) {
			return t7(e, y(v("sotto kms 1 client"), b(0, 1), t));
		}(n, e.session.binding)), o = await e.ask({
			requestId: r7(),
			method: "create",
			uri: "/session",
			client: {
				clientId: t,
				credential: {
					bearer: i,
					jwk: n.jwk,
					signature: a
				}
			}
		});
		this.refused = o.status === 401 ? i : "", _P(o), this.shown = i;
	}
};
function _P(e) {
	let t = Number(e.status);
	if (t < 400) return e;
	let n = String(e.reason ?? ""), [r = "", i] = /^(daily_limit|unknown_account|account_gone|bot_owner): /.exec(n) ?? [];
	throw new l(i ?? hP[t] ?? "internal", n.slice(r.length));
}
var vP = (e) => ({
	...bP,
	...e.resource
}), yP = 5e4, bP = {
	keyUris: [],
	authorizations: []
}, xP = (e) => Promise.all((e.keys ?? []).map(SP));
async function SP(e) {
	let { jwk: t, ...n } = e;
	return {
		...n,
		key: t ? await crypto.subtle.importKey("jwk", t, "AES-GCM", !1, ["encrypt", "decrypt"]) : null
	};
}
// src/lib/account/pending.ts
var CP = class {
	host;
	device = null;
	reserved = null;
	withheld = null;
	constructor(e) {
		this.host = e;
	}
	get deviceName() {
		return this.host.deviceName;
	}
	async reserveKey() {
		return this.reserved ??= await E5(), this.reserved;
	}
	async start() {
		this.withheld = null, this.device = this.reserved ?? await E5();
	}
	storeKey(e) {
		let { vault: t } = this.host;
		return this.host.alone(async () => t.put("flowKeys", [...await t.get("flowKeys") ?? [], {
			flow: e,
			device: this.device
		}].slice(-20)));
	}
	async loadKey(e) {
		let { vault: t } = this.host;
		this.device = (await t.get("flowKeys"))?.find((t) => t.flow === e)?.device ?? await t.get("signIn") ?? null;
	}
	async post(e, t, n = !1) {
		if (!this.device) throw new l("flow_expired");
		return this.host.request("POST", e, {
			body: t,
			device: this.device,
			once: n
		});
	}
	async step(e, t, n = !0) {
		let { session: r, ...i } = await this.post(e, t, n);
		return this.withheld = r ?? null, i.recoveryCodes || await this.finish(), i;
	}
	async finish() {
		let { withheld: e, device: t } = this;
		if (e && t) {
			this.withheld = this.device = this.reserved = null;
			for (let e of fy) await this.host.vault.delete(e);
			await this.host.openSession(e, t);
		}
	}
}, 
// src/lib/account/wipe.ts
wP = "/v1/session/wipe", TP = class {
	host;
	running = Promise.resolve();
	constructor(e) {
		this.host = e;
	}
	async retireKey() {
		let e = await this.host.vault.get("session");
		if (!e) return;
		let t = (await this.listRetiredKeys()).filter(({ device: t }) => t.jwk.x !== e.device.jwk.x);
		await this.host.vault.put("retiredKeys", [...t, {
			user: e.grant.user.id,
			device: e.device
		}].slice(-100));
	}
	check() {
		return this.running = this.running.then(async () => {
			await this.isPending() && await this.wipe();
		}).catch(() => void 0), this.running;
	}
	async listRetiredKeys() {
		return await this.host.vault.get("retiredKeys") ?? [];
	}
	async isPending() {
		let e = new Map((await this.listRetiredKeys()).map(({ user: e, device: t }) => [e, t])), t = [(await this.host.vault.get("session"))?.device, ...[...e.values()].slice(-5)];
		for (let e of t) if (e && (await this.host.request("GET", wP, { device: e })).pending) return !0;
		return !1;
	}
	async wipe() {
		let { vault: e } = this.host;
		await this.host.erase();
		for (let t of [...fy, ...dy]) await e.delete(t);
		for (let { device: e } of await this.listRetiredKeys()) await this.host.request("PUT", wP, { device: e });
		await e.delete("retiredKeys"), this.host.finish();
	}
}, 
// src/lib/account/agent.ts
EP = 1e4, eF = 2e3, tF = 6e5, nF = 1500, rF = 6e4, iF = /^\/api\/v1\/(?!messaging\/(?!phone))/, aF = class {
	pendingSignIn;
	confirmationHost;
	with;
	state = cP;
	known = null;
	doubted = null;
	chosen = null;
	identity = null;
	kept = null;
	kms = null;
	timer;
	checked = 0;
	refreshDueSince = 0;
	isStopped = !1;
	lastActivity = 0;
	renewalWaiters = [];
	wipe;
	enrollment = new uP();
	learning = null;
	constructor(e) {
		this.with = e, this.wipe = new TP({
			vault: e.vault,
			request: (e, t, n) => this.request(e, t, n),
			erase: async () => {
				await this.leave("revoked"), await e.eraseSiteData?.();
			},
			finish: () => e.wiped?.()
		}), this.confirmationHost = {
			vault: e.vault,
			request: (e, t, n) => this.request(e, t, n),
			keys: () => this.keys(),
			connectKms: (e, t) => this.connectKms(e, t)
		}, this.pendingSignIn = new CP({
			vault: e.vault,
			deviceName: e.deviceName,
			alone: (t) => e.alone(t),
			request: (e, t, n) => this.request(e, t, n),
			openSession: (e, t) => this.begin(e, t)
		});
	}
	async start() {
		this.known = await this.with.vault.get("trust") ?? null, await this.reload(), this.show({ restored: !0 }), this.look(1e3), this.wipe.check();
	}
	stop() {
		this.isStopped = !0, clearTimeout(this.timer), this.identity?.disableKeepAlive(), this.kms?.then((e) => e.disableKeepAlive(), () => {});
	}
	async reload() {
		await this.loadFingerprint(), this.take(await this.with.vault.get("session") ?? null);
	}
	async organisation(e) {
		return this.request("GET", `/v1/bootstrap?email=${encodeURIComponent(e)}`);
	}
	async signIn(e, t) {
		let n = await E5(), r = {
			email: e,
			password: t,
			deviceName: this.with.deviceName
		};
		await this.begin(await this.request("POST", "/v1/session", {
			body: r,
			device: n
		}), n);
	}
	async signInWithKey(e, t) {
		await this.begin(await this.request("POST", "/v1/session/key", {
			body: { id: e },
			device: t
		}), t);
	}
	async signUp({ code: e, ...t }) {
		let n = await E5(), r = {
			...t,
			...e ? { code: e } : {},
			deviceName: this.with.deviceName
		};
		try {
			await this.begin(await this.request("POST", "/v1/accounts", {
				body: r,
				device: n,
				once: !0
			}), n);
		} catch (e) {
			if (d(e).code !== "interrupted") throw e;
			await this.signIn(t.email, t.password);
		}
	}
	async signOut() {
		await this.leave("");
	}
	async endUnmanagedSession() {
		await this.end("unmanaged");
	}
	async signOutEverywhere() {
		await this.authorized("DELETE", "/v1/devices").catch((e) => {
			if (d(e).code !== "unauthorized") throw e;
		}), await this.end("");
	}
	async devices() {
		return (await this.authorized("GET", "/v1/devices")).devices;
	}
	async signOutDevice(e) {
		await this.authorized("DELETE", `/v1/devices/${encodeURIComponent(e)}`);
	}
	async accountName() {
		if (!this.kept) throw new l("unauthorized");
		return `${this.kept.grant.user.id}@${this.kept.grant.domain}`;
	}
	async findPeople(e, t = 20, n = 0) {
		return (await this.authorized("GET", `/v1/directory?limit=${t}&offset=${n}&search=${encodeURIComponent(e)}`)).entries ?? [];
	}
	async lookUpPeople(e) {
		return (await this.authorized("POST", "/v1/directory/lookup", { ids: e })).entries ?? [];
	}
	async callIdentity(e, t, n) {
		return this.authorized(e, t, n);
	}
	async callIdentityVersioned(e, t, n, r) {
		let i = "", a;
		return await this.authorized(e, t, n, {
			version: r,
			onResponse: (e, t) => {
				[i = "", a] = [e.etag, t];
			}
		}).catch((e) => {
			throw e instanceof l && (e.message = [e.message, ...function(e) {
				let { errors: t, hint: n } = e ?? {};
				return [...(t ?? []).map(({ location: e = "", message: t = "" }) => `${e.replace(/^body\./, "")}: ${t}`), ...n ? [n] : []];
			}(a)].join("\n")), e;
		}), {
			document: a,
			version: i
		};
	}
	async rename(e) {
		await this.authorized("PUT", "/v1/me", { name: e }), await this.fresh(this.kept?.grant.cloudToken);
	}
	async changePassword(e, t) {
		await this.authorized("PUT", "/v1/me/password", {
			password: e,
			newPassword: t
		});
	}
	async resetPassword(e, t, n) {
		await this.request("PUT", "/v1/password", {
			body: {
				email: e,
				code: t,
				newPassword: n
			},
			device: await this.pendingSignIn.reserveKey(),
			once: !0
		});
	}
	async invite(e, t = []) {
		let { code: n } = await this.authorized("POST", "/v1/invitations", {
			email: e,
			...t.length > 0 ? { roles: t } : {}
		}), { domain: r, roots: i } = await this.learn(), a = (await oF(i)).join(".");
		return `/sign-up#${new URLSearchParams({
			email: e,
			code: n,
			domain: r,
			root: a
		}).toString()}`;
	}
	async invited(e, t) {
		let n = await this.learn();
		if (this.state.changed || n === this.chosen) return;
		let r = e.split("."), i = await oF(n.roots), a = n.roots.filter((e, t) => r.includes(i[t]));
		a.length === 0 || t && t !== n.domain ? await this.doubt([...t ? [t] : [], ...r.map((e) => gM(T(e)))], n) : a.length < n.roots.length && this.trust({
			domain: n.domain,
			roots: a
		});
	}
	async authorization(e, t, n = null) {
		if (!this.kept) return null;
		let r = n && !n.nonce ? n.authorization.replace("DPoP ", "") : "", { grant: i, device: a } = await (iF.test(t) ? r ? this.refreshTokens(r) : this.refreshIfReachable() : this.fresh(r)), o = (this.with.appliance ?? this.with.origin) + t;
		return {
			authorization: `DPoP ${i.cloudToken}`,
			dpop: await n7(a, {
				method: e,
				url: o,
				token: i.cloudToken,
				...n?.nonce ? { nonce: n.nonce } : {}
			})
		};
	}
	async proveLeaf(e) {
		let { kept: t } = this;
		return !t?.grant.attestation || Date.now() > t.renewAt + tF ? null : s7(t.device, t.grant.attestation, e);
	}
	async fetchIssuer(e) {
		return sM(await this.describeIssuerSource(e));
	}
	async fetchKmsTrust(e, t = !0) {
		return _M(await this.describeIssuerSource(e), t);
	}
	verifyStatement = vM;
	async describeIssuerSource(e) {
		let t = await this.with.vault.get("trust"), { origin: n, connect: r } = this.with;
		return {
			known: t ?? await this.learn(),
			pinned: t !== void 0,
			expected: e,
			origin: n,
			connect: r
		};
	}
	async check() {
		if (!(Date.now() - this.checked < EP)) {
			if (!this.kept) return this.wipe.check();
			this.checked = Date.now(), await this.checkDevicePolicy().catch(() => {});
		}
	}
	async checkDevicePolicy() {
		if (!this.kept) return;
		let { lockSeconds: e, unmanaged: t } = await this.authorized("GET", "/v1/me/device-policy");
		(e !== this.state.lockSeconds || t !== "allow" != !!this.state.restricted) && await this.fresh(this.kept?.grant.cloudToken);
	}
	async enroll() {
		this.kept && (await this.enrollKey(this.kept.device), this.kept?.grant.restricted && await this.fresh(this.kept.grant.cloudToken));
	}
	async enrollKey(e) {
		await this.enrollment.enrollKey(this.confirmationHost, e, await this.with.readEnrollmentToken?.(), this.with.forgetToken);
	}
	async active() {
		let e = Date.now();
		if (!(!this.kept?.grant.idleSeconds || e - this.lastActivity < eF)) {
			if (e >= this.findIdleDeadline(this.kept)) return this.leave("idle");
			this.lastActivity = e, this.plan(), await this.with.alone(async () => {
				let t = await this.with.vault.get("session");
				t && t.seen < e && await this.keep({
					...t,
					seen: e
				});
			});
		}
	}
	async trustChanged() {
		let e = this.doubted ?? (this.state.unverifiedService ? this.known : null);
		e && (await this.end(""), this.trust(e), this.chosen = e, this.doubted = null, await this.with.vault.put("trust", e), await this.loadFingerprint(), this.show({
			changed: null,
			unverifiedService: null
		}));
	}
	async keys() {
		return this.kms ??= this.openKms().catch((e) => {
			throw this.kms = null, e;
		}), this.kms;
	}
	async openKms() {
		let { grant: e, device: t } = await this.fresh();
		return this.connectKms(e.user.email, {
			id: e.device.id,
			device: t,
			token: async (e = "") => {
				let t = (await this.fresh()).grant;
				return (t.kmsToken === e ? await this.fresh(t.cloudToken) : { grant: t }).grant.kmsToken;
			}
		});
	}
	async connectKms(e, t) {
		let n = async () => {
			let { kms: t } = await this.organisation(e);
			if (!t) throw new l("no_keys");
			return pM(t);
		}, r = new gP(await n(), this.with.origin, t, this.with.connect, async () => (await n()).roots);
		return this.isStopped && r.disableKeepAlive(), r;
	}
	look(e) {
		this.learn().catch((t) => {
			d(t).code !== "no_accounts" && !this.isStopped && setTimeout(() => this.look(Math.min(2 * e, 6e4)), e);
		});
	}
	learn() {
		return this.known && this.state.service === "there" ? Promise.resolve(this.known) : (this.learning ??= this.ask().finally(() => {
			this.learning = null;
		}), this.learning);
	}
	async ask() {
		let e = await dM(this.with.fetch);
		if (!e) throw this.show({ service: "none" }), new l("no_accounts");
		let { service: t, pin: n, pinned: r } = e;
		if (n === "differs") throw this.show({
			service: "there",
			changed: {
				known: r,
				offered: await hM(t),
				isPinned: !0
			}
		}), new l("identity_changed");
		let i = await this.with.vault.get("trust");
		this.known || this.trust(i ?? t), n === "matches" && i && mM(i, t) && (this.trust(t), await this.with.vault.put("trust", t)), n === "unset" && !i && this.show({ unverifiedService: await hM(this.known) });
		let a = this.known;
		return mM(a, t) || await this.doubt(await hM(a), t), this.show({ service: "there" }), a;
	}
	async doubt(e, t) {
		let n = {
			known: e,
			offered: await hM(t)
		};
		this.doubted = t, this.show({ changed: n });
	}
	trust(e) {
		this.known = e, this.identity?.close(), this.identity = null;
	}
	async request(e, t, n = {}) {
		e === "POST" && n.device && !n.token && await this.enrollKey(n.device);
		let r = await this.learn();
		if (this.state.changed || this.state.unverifiedService) throw new l("identity_changed");
		return this.identity ??= new nM(r, this.with.origin, this.with.connect), this.identity.request(e, t, n);
	}
	async authorized(e, t, n, r) {
		let i = ({ grant: i, device: a }) => this.request(e, t, {
			...r,
			device: a,
			token: i.cloudToken,
			...n ? { body: n } : {}
		}), a = await this.fresh();
		try {
			return await i(a);
		} catch (e) {
			if (d(e).code !== "unauthorized") throw e;
			return i(await this.fresh(a.grant.cloudToken));
		}
	}
	async refreshIfReachable() {
		let e = nF - (this.refreshDueSince && Date.now() - this.refreshDueSince);
		if (e > 0) {
			let t;
			await Promise.race([this.refreshTokens().catch(() => void 0), new Promise((n) => {
				t = setTimeout(n, e);
			})]), clearTimeout(t);
		}
		if (!this.kept) throw new l("unauthorized");
		return this.kept;
	}
	async finishRenewal() {
		await this.refreshTokens(this.kept?.grant.cloudToken, !0);
	}
	async fresh(e = "") {
		for (;;) try {
			return await this.refreshTokens(e);
		} catch (e) {
			if (d(e).code !== "sso_renewal") throw e;
			this.kept?.providerRetryAt && await new Promise((e) => this.renewalWaiters.push(e));
		}
	}
	async refreshTokens(e = "", t = !1) {
		let n = (t) => t && Date.now() < t.renewAt && t.grant.cloudToken !== e;
		return n(this.kept) ? this.kept : (this.refreshDueSince ||= Date.now(), this.with.alone(async () => {
			let e = await this.with.vault.get("session");
			if (!e) throw this.take(null), new l("unauthorized");
			if (n(e)) return this.take(e), e;
			if (!t && Date.now() < (e.providerRetryAt ?? 0)) throw this.take(e), new l("sso_renewal");
			try {
				return await this.keep(await this.renewed(e));
			} catch (t) {
				throw d(t).code === "sso_renewal" && await this.keep({
					...e,
					providerDueAt: 0,
					providerRetryAt: Date.now() + rF
				}), ["unauthorized", "sign_in_failed"].includes(d(t).code) && (await this.end(t instanceof Tj ? "unmanaged" : Date.now() >= this.findIdleDeadline(e) ? "idle" : "revoked"), this.wipe.check()), t;
			}
		}));
	}
	async leave(e) {
		let { kept: t } = this;
		if (await this.end(e), !t) return;
		let n = ({ device: e, grant: t }) => this.request("DELETE", "/v1/session", {
			device: e,
			token: t.cloudToken
		});
		await n(t).catch(async (e) => {
			d(e).code === "unauthorized" && await n(await this.renewed(t));
		}).catch(async (e) => {
			d(e).code === "sso_renewal" && await this.request("DELETE", `/v1/session/locks/${t.grant.device.id}`, { device: t.device });
		}).catch(() => {});
	}
	async renewed({ grant: e, device: t, seen: n }) {
		if (wj(e.user.id)) return sF(await this.request("POST", "/v1/session/key", {
			body: { id: e.user.id },
			device: t
		}), t, n);
		let r = e.idleSeconds ? Math.max(n, this.lastActivity) : Date.now(), i = Math.floor((Date.now() - r) / 1e3), a = `/v1/session/refresh${i > 0 ? `?idleSeconds=${i}` : ""}`;
		return sF(await this.request("POST", a, {
			body: { refreshToken: e.refreshToken },
			device: t
		}), t, r);
	}
	async begin(e, t) {
		await this.with.vault.put("trust", this.known), await this.loadFingerprint(), await this.with.vault.delete("lock"), await this.keep(sF(e, t, Date.now()));
	}
	async keep(e) {
		return await this.with.vault.put("session", e), this.take(e), this.with.tell(), e;
	}
	async end(e) {
		if (await this.wipe.retireKey(), await this.with.vault.get("session")) for (let e of dy) await this.with.vault.delete(e);
		await this.with.vault.delete("session");
		for (let e of ["outbox", "callChats"]) await this.with.vault.delete(e);
		await this.with.eraseCache?.(), await this.with.vault.delete("lock"), this.take(null, e), this.with.tell();
	}
	take(e, t = e ? "" : this.state.ended) {
		if (e?.grant.device.id !== this.kept?.grant.device.id && (this.kms?.then((e) => e.close(), () => {}), this.kms = null), e?.renewAt !== this.kept?.renewAt && (this.refreshDueSince = 0), this.kept = e, this.state = {
			...this.state,
			lockSeconds: e ? e.grant.lockSeconds ?? 0 : void 0,
			restricted: e?.grant.restricted,
			providerDueAt: e?.providerDueAt
		}, !e?.providerRetryAt) for (let e of this.renewalWaiters.splice(0)) e();
		this.show({
			user: e?.grant.user ?? null,
			device: e?.grant.device.id ?? "",
			ended: t,
			disabledFeatures: e?.grant.disabledFeatures ?? []
		}), this.plan();
	}
	findIdleDeadline({ grant: e, seen: t }) {
		return e.idleSeconds ? Math.max(t, this.lastActivity) + 1e3 * e.idleSeconds : 1e400;
	}
	plan() {
		clearTimeout(this.timer);
		let { kept: e } = this, t = e ? this.findIdleDeadline(e) : 1e400, n = t - ((e) => Math.min(6e4, 1e3 * e / 3))(e?.grant.idleSeconds ?? 0), r = Date.now() >= n;
		if (r !== (this.state.idleWarning ?? !1) && this.show({ idleWarning: r }), !e || this.isStopped) return;
		let i = Math.max(e.renewAt, e.providerRetryAt ?? 0);
		this.timer = setTimeout(() => {
			if (Date.now() >= t) return void this.leave("idle");
			if (Date.now() < i) return this.plan();
			this.timer = setTimeout(() => this.plan(), EP), this.refreshTokens().catch(() => void 0);
		}, Math.max(0, Math.min(i, r ? t : n) - Date.now()));
	}
	async loadFingerprint() {
		let e = await this.with.vault.get("trust");
		e && this.state.unverifiedService && (this.trust(e), this.show({ unverifiedService: null })), this.state = {
			...this.state,
			fingerprint: e ? await oM(e) : ""
		};
	}
	show(e) {
		this.state = {
			...this.state,
			...e
		}, this.with.changed(this.state);
	}
}, oF = (e) => Promise.all(e.map(async (e) => w(await O(e))));
function sF(e, t, n) {
	return {
		grant: e,
		device: t,
		seen: n,
		renewAt: Date.now() + 800 * e.expiresIn,
		providerDueAt: e.providerExpiresIn && Date.now() + 1e3 * e.providerExpiresIn
	};
}
// src/lib/account/confirmationservice.ts
async function cF(e, t, n = {}) {
	return JSON.parse(await e.runCommand({
		name: t,
		bearer: "-",
		input: JSON.stringify(n)
	}));
}
var lF = class {
	host;
	triedCode = "";
	constructor(e) {
		this.host = e;
	}
	async readOwn() {
		let e = await this.host.vault.get("session");
		if (!e || !function(e) {
			return new TextDecoder().decode(T(e.split(".")[1] ?? "")).includes("\"unc\":");
		}(e.grant.kmsToken)) return null;
		let { code: t, cause: n = "", address: r = "" } = await cF(await this.host.keys(), "get-sign-in");
		if (!t) return null;
		if (t !== this.triedCode) {
			let e = await this.confirm(t).then(() => "", (e) => d(e).code);
			if (!e) return null;
			e === "wrong_code" && (this.triedCode = t);
		}
		return {
			code: t,
			cause: n,
			address: r
		};
	}
	findWaiting() {
		return this.useConfirmer(() => Promise.resolve());
	}
	async confirm(e) {
		let t = e.normalize("NFKC").replace(/[^a-z0-9]/gi, "");
		if (!await this.useConfirmer((e) => cF(e, "confirm-own-sign-in", { code: t }))) throw new l("wrong_code");
	}
	async useConfirmer(e) {
		for (let t of await this.listDevices()) {
			let n = await this.host.request("POST", "/v1/session/confirmation", { device: t }).catch((e) => {
				if (d(e).code !== "not_found") throw e;
			});
			if (!n) continue;
			let r = await this.host.connectKms(n.email, {
				id: "confirm",
				device: t,
				token: () => Promise.resolve(n.kmsToken)
			});
			try {
				if ((await cF(r, "get-sign-in")).waiting === 0) continue;
				return await e(r), n.email;
			} finally {
				r.close();
			}
		}
		return "";
	}
	async listDevices() {
		let e = await this.host.vault.get("session");
		return [...(await this.host.vault.get("retiredKeys") ?? []).filter(({ user: t }) => !e || t === e.grant.user.id), ...e ? [e] : []].slice(-3).reverse().map(({ device: e }) => e);
	}
}, 
// src/lib/account/signinservice.ts
uF = class {
	pending;
	constructor(e) {
		this.pending = e;
	}
	async submitPassword(e, t) {
		return await this.pending.start(), this.pending.step("/v1/sign-in/password", {
			email: e,
			password: t,
			deviceName: this.pending.deviceName
		}, !1);
	}
	callResetRequests(e) {
		return this.pending.host.request(e ? "POST" : "GET", "/v1/password/requests", e ? { body: e } : {});
	}
	async signInWithCode(e, t, n) {
		let { secondFactor: r } = await this.submitPassword(e, t);
		if (r?.enroll) throw new l("second_factor_required");
		r && await this.submitFactor({
			flow: r.flow,
			code: await n()
		});
	}
	async beginPasswordless(e) {
		return await this.pending.start(), this.pending.post("/v1/sign-in/passkey", {
			origin: e,
			deviceName: this.pending.deviceName
		});
	}
	beginPasskey(e, t) {
		return this.pending.post("/v1/sign-in/passkey", {
			flow: e,
			origin: t
		});
	}
	beginTotp(e) {
		return this.pending.post("/v1/sign-in/totp", { flow: e });
	}
	submitFactor(e) {
		return this.pending.step("/v1/sign-in/factor", e);
	}
	finish() {
		return this.pending.finish();
	}
}, 
// src/lib/messaging/wire.ts
dF = "/api/v1/messaging", fF = 65536, pF = 1e4, mF = 1e3, hF = (e) => /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(e), gF = (e) => e.slice(e.lastIndexOf("@") + 1), _F = ({ domain: e, id: t }) => `kms://${e}/resources/${t}`, vF = (e, t) => e.includes(t) || e.includes("all@mention.invalid"), 
// src/lib/messaging/activity.ts
yF = 3e3, bF = 5e3, xF = (e, t) => `${e}/${t}`, SF = class {
	socket;
	changed;
	states = /* @__PURE__ */ new Map();
	typists = /* @__PURE__ */ new Map();
	announced = {
		key: "",
		at: 0
	};
	watch = {
		type: "watch",
		accounts: [],
		details: !1
	};
	constructor(e, t) {
		this.socket = e, this.changed = t, this.setAway(!1);
	}
	announceTyping(e, t = 0) {
		let n = {
			key: xF(e, t),
			at: Date.now()
		};
		n.key === this.announced.key && n.at - this.announced.at < yF || (this.announced = n, this.socket.send({
			type: "typing",
			space: e,
			thread: t
		}));
	}
	listTyping(e, t = 0) {
		return [...this.typists.get(xF(e, t))?.keys() ?? []];
	}
	setAway(e) {
		this.socket.sendStanding({
			type: "presence",
			state: e ? "away" : "active"
		});
	}
	followPresence(e) {
		let t = new Set([...new Set(e)].slice(0, 200));
		for (let e of this.states.keys()) t.has(e) || this.states.delete(e);
		this.watch = {
			...this.watch,
			accounts: [...t].sort()
		}, this.socket.sendStanding(this.watch);
	}
	getPresence(e) {
		return this.states.get(e)?.state;
	}
	setPresence(e, t) {
		this.socket.sendStanding({
			type: "presence",
			state: e ? "away" : "active",
			activity: t
		});
	}
	followDetails() {
		this.watch = {
			...this.watch,
			details: !0
		}, this.socket.sendStanding(this.watch);
	}
	refreshDetails() {
		this.watch.details && this.socket.send(this.watch);
	}
	isInMeeting(e) {
		return this.states.get(e)?.activity === "meeting";
	}
	notePresence(e, t, n = "") {
		this.states.set(e, {
			state: t,
			activity: n
		}), this.changed();
	}
	noteTyping(e, t, n, r) {
		let i = xF(e, t), a = this.typists.get(i) ?? /* @__PURE__ */ new Map();
		clearTimeout(a.get(n)), r ? a.set(n, setTimeout(() => this.noteTyping(e, t, n, !1), bF)) : a.delete(n), a.size > 0 ? this.typists.set(i, a) : this.typists.delete(i), this.changed();
	}
	reset() {
		this.states.clear();
	}
}, 
// src/lib/namesakes.ts
CF = /[\p{Default_Ignorable_Code_Point}\s\u2800\u{1d159}]/gu, wF = new Map(Object.entries({
	a: "АаΑαɑ",
	b: "ВвΒ",
	c: "Сс",
	d: "ԁ",
	e: "ЕеΕ",
	g: "ɡ",
	h: "НнһΗ",
	j: "Јј",
	k: "КкΚκ",
	l: "1IiıІіӀӏΙι|",
	m: "МмΜ",
	n: "Ν",
	o: "0ОоΟο",
	p: "РрΡρ",
	s: "Ѕѕ",
	t: "ТтΤ",
	v: "ν",
	x: "ХхΧ",
	y: "УуΥ",
	z: "Ζ"
}).flatMap(([e, t]) => [...t].map((t) => [t, e])));
function TF(e) {
	return [...e.normalize("NFKD").replace(CF, "").replace(/[\u0300-\u036f\p{P}]/gu, "")].map((e) => wF.get(e) ?? e).join("").toLowerCase();
}
var EF = class {
	bearers = /* @__PURE__ */ new Map();
	add(e, t) {
		let n = TF(t);
		this.bearers.set(n, (this.bearers.get(n) ?? /* @__PURE__ */ new Set()).add(e));
	}
	isAmbiguous(e) {
		return (this.bearers.get(TF(e))?.size ?? 0) > 1 || function(e) {
			let t = /\p{sc=Latin}/u.test(e) && /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}]/u.test(e), n = /[\u115f\u1160\u2800\u3164\uffa0\u{1d159}]| {2}|(?:^|[\p{sc=Latin} ])\p{Default_Ignorable_Code_Point}/u.test(e);
			return t || n || /@\S+\.\S/.test(e.normalize("NFKC")) || !TF(e);
		}(e);
	}
}, 
// src/lib/messaging/transport.ts
eI = 3e4, tI = 1e3, nI = 4e3, rI = 6, iI = /* @__PURE__ */ new Set([
	"network",
	"interrupted",
	"busy",
	"rate_limited",
	"unavailable",
	"internal",
	"browser_storage",
	"stale_epoch",
	"use_dpop_nonce"
]), Z = (e, t) => d(e).code === t, aI = (e) => iI.has(d(e).code);
function oI(e) {
	return Math.min(200 * 2 ** e, nI) * (.5 + Math.random() / 2);
}
async function Q(e) {
	for (let t = 0;; t++) try {
		return await e();
	} catch (e) {
		if (!aI(e) || t + 1 === rI) throw e;
		await new Promise((e) => setTimeout(e, oI(t)));
	}
}
var sI = class {
	backend;
	nonce = "";
	onOverdue;
	constructor(e) {
		this.backend = e;
	}
	watchRequest(e) {
		let t = setTimeout(() => this.onOverdue?.(), tI);
		return e.finally(() => clearTimeout(t));
	}
	call(e, t, n) {
		return Q(() => this.attempt(e, t, n));
	}
	async attempt(e, t, n) {
		let r = await this.watchRequest(this.fetch(e, t, n ? {
			body: JSON.stringify(n),
			headers: { "content-type": "application/json" }
		} : {}));
		try {
			return r.status === 204 ? void 0 : await r.json();
		} catch (e) {
			throw new l("network", String(e));
		}
	}
	async fetch(e, t, n, r = null) {
		let i = await this.authorize(e, t, r), a = await fetch(this.backend.origin + dF + t, {
			signal: AbortSignal.timeout(eI),
			...n,
			method: e,
			credentials: "omit",
			headers: {
				...n.headers,
				...i
			}
		}).catch((e) => {
			throw new l("network", String(e));
		});
		if (a.ok) return a;
		if (a.status === 401 && !r) return this.fetch(e, t, n, {
			authorization: i.authorization,
			nonce: a.headers.get("dpop-nonce") ?? ""
		});
		a.status === 401 && (this.nonce = "");
		let o = await a.json().catch(() => null);
		throw u({
			code: a.status === 404 ? "no_messaging" : a.status === 413 ? "too_large" : "network",
			detail: `status ${a.status}`,
			...o
		});
	}
	async authorize(e, t, n) {
		n && (this.nonce = n.nonce);
		let r = await this.backend.agent.authorization(e, dF + t, n ?? (this.nonce ? {
			authorization: "",
			nonce: this.nonce
		} : null));
		if (!r) throw new l("unauthorized");
		return {
			authorization: r.authorization ?? "",
			dpop: r.dpop ?? ""
		};
	}
}, 
// src/lib/messaging/xmpp.ts
cI = "@xmpp.invalid", lI = 256, uI = (e) => e.endsWith(cI);
function dI(e) {
	let t = e.normalize("NFKC").trim().toLowerCase().replace(/^xmpp:|\.?(\/.*)?$/g, "");
	if (!/^[^\s\p{C}"&':<>@]+@[\p{L}\p{M}\d-]+(\.[\p{L}\p{M}\d-]+)*$/u.test(t)) return "";
	let n = `x_${encodeURIComponent(t).replace(/[!()*~]/g, (e) => `%${e.charCodeAt(0).toString(16)}`).toLowerCase().replaceAll("%", ":")}${cI}`;
	return n.length > lI ? "" : n;
}
function fI(e) {
	try {
		let t = decodeURIComponent(e.slice(2, -13).replaceAll(":", "%"));
		return uI(e) && dI(t) === e ? t : "";
	} catch {
		return "";
	}
}
// src/lib/messaging/directory.ts
var pI = 200, mI = 320, hI = 16, gI = 5e3, _I = class {
	revision = 0;
	services;
	suffix;
	cache = /* @__PURE__ */ new Map();
	restored = /* @__PURE__ */ new Map();
	requested = /* @__PURE__ */ new Set();
	expired = /* @__PURE__ */ new Set();
	namesakes = new EF();
	withSharedName = /* @__PURE__ */ new Set();
	batch = [];
	constructor(e) {
		this.services = e, this.suffix = `@${gF(e.backend.account)}`;
	}
	async find(e) {
		return this.remember(await Q(() => this.services.backend.agent.findPeople(e)));
	}
	async findMany(e, t) {
		return this.remember(await this.services.backend.agent.findPeople(e, 100, t));
	}
	async lookUp(...e) {
		let t = e.filter((e) => e.length <= mI && !uI(e)).map((e) => e.endsWith(this.suffix) ? e.slice(0, -this.suffix.length) : e), n = e.filter(fI).map((e) => ({
			account: e,
			name: fI(e),
			email: ""
		}));
		for (let e of n) this.cache.set(e.account, e);
		for (let e = 0; e < t.length; e += pI) n.push(...this.remember(await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + pI)))));
		for (let t of e) this.cache.has(t) || this.cache.set(t, null);
		return this.services.changed(), n;
	}
	get(e) {
		return (this.expired.delete(e) || !this.cache.has(e) && !this.requested.has(e)) && (this.requested.add(e), this.batch.push(e) === 1 && queueMicrotask(() => this.lookUpBatch())), (this.cache.has(e) ? this.cache : this.restored).get(e);
	}
	expire(e) {
		for (let t of e ? [e] : this.cache.keys()) (this.cache.has(t) || this.requested.has(t)) && this.expired.add(t);
		this.expired.size > 0 && this.services.changed();
	}
	getFormerName(e) {
		return this.get(e) === null && e.endsWith(this.suffix) ? this.restored.get(e)?.name ?? "" : "";
	}
	isAmbiguous({ account: e, name: t }) {
		return this.withSharedName.has(e) || this.namesakes.isAmbiguous(t);
	}
	isCached(e) {
		return this.cache.has(e);
	}
	listCached() {
		return [...new Map([...this.restored, ...this.cache]).values()].filter((e) => e !== null);
	}
	restore(e) {
		this.restored = new Map(e.map((e) => [e.account, e]));
		for (let { account: t, name: n } of e) this.namesakes.add(t, n);
	}
	async findRemoved(e) {
		let t = e.filter((e) => e.endsWith(this.suffix)).map((e) => e.slice(0, -this.suffix.length)), n = new Set(t);
		for (let e = 0; e < t.length; e += pI) {
			let r = await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + pI)));
			for (let e of r) e.removed || n.delete(e.id);
		}
		return [...n].map((e) => e + this.suffix);
	}
	lookUpBatch() {
		let { batch: e } = this;
		this.batch = [];
		let t = [.../* @__PURE__ */ new Set([this.suffix.slice(1), ...e.map(gF)])].slice(0, hI), n = (e) => t.indexOf(gF(e));
		for (let t of new Set(e.map(n))) {
			let r = e.filter((e) => n(e) === t);
			this.lookUp(...r).catch(() => setTimeout(() => {
				for (let e of r) this.requested.delete(e), this.cache.has(e) && this.expired.add(e);
				this.services.changed();
			}, gI));
		}
	}
	remember(e) {
		let t = e.map(({ id: e, name: t, email: n, domain: r, organization: i }) => r ? {
			account: `${e}@${r}`,
			name: t,
			email: n,
			organization: i ?? r
		} : {
			account: e + this.suffix,
			name: t,
			email: n
		});
		this.revision++;
		for (let [n, r] of t.entries()) this.cache.set(r.account, r), this.namesakes.add(r.account, r.name), e[n]?.sharedName && this.withSharedName.add(r.account);
		return t;
	}
}, 
// src/lib/messaging/attachment.ts
vI = 2 ** 31, yI = 4 << 20, bI = 12, xI = 255, SI = (e) => Math.max(1, Math.ceil(e / yI));
function CI(e) {
	let [t, n] = [16, 32].map((e) => crypto.getRandomValues(new Uint8Array(e)));
	return {
		id: D(t),
		key: btoa(String.fromCharCode(...n)),
		size: e
	};
}
function wI(e = []) {
	return e.flatMap(({ id: e, preview: t }) => t ? [e, t.id] : [e]);
}
function TI(e) {
	let t = [...e.replace(/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}/\\]/gu, "_").trim()], n = t.length > xI ? [
		...t.slice(0, 234),
		"…",
		...t.slice(-20)
	] : t;
	return n.every((e) => e === ".") ? "file" : n.join("");
}
var EI = (e) => typeof e == "object" && e ? e : {}, eL = (e, t, n) => typeof e == "number" && Number.isInteger(e) && e >= t && e <= n;
function tL(e) {
	let { id: t, key: n, size: r } = EI(e);
	return typeof t == "string" && /^[0-9a-f]{32}$/.test(t) && typeof n == "string" && /^[A-Za-z0-9+/]{43}=$/.test(n) && eL(r, 0, vI) ? {
		id: t,
		key: n,
		size: r
	} : null;
}
function nL({ id: e, size: t }, n) {
	return y(...["sotto messaging 1 file", e].map(v).flatMap((e) => [b(e.length, 4), e]), b(t, 8), b(n, 8));
}
var rL = ({ key: e }, t) => crypto.subtle.importKey("raw", T(e), "AES-GCM", !1, [t]);
async function iL(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(bI));
	return y(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: nL(e, t)
	}, await rL(e, "encrypt"), n)));
}
async function aL(e, t, n) {
	let r = {
		name: "AES-GCM",
		iv: n.subarray(0, bI),
		additionalData: nL(e, t)
	}, i = await crypto.subtle.decrypt(r, await rL(e, "decrypt"), n.subarray(bI)).catch(() => null);
	if (i?.byteLength !== Math.min(4194304, e.size - t * 4194304)) throw new l("file_damaged", `chunk ${t} fails authentication`);
	return new Uint8Array(i);
}
// src/lib/messaging/envelope.ts
var oL = "sotto messaging 1", sL = 128, cL = 12, lL = 16, uL = 64;
function dL({ purpose: e, resource: t, key: n, sender: r, message: i = "", thread: a = 0, revision: o = 0 }) {
	return y(...[
		oL,
		e,
		t,
		n,
		r,
		i
	].map(v).flatMap((e) => [b(e.length, 4), e]), b(a, 8), b(o, 8));
}
function fL(e) {
	let t = {
		name: "HKDF",
		hash: "SHA-256",
		salt: /* @__PURE__ */ new Uint8Array(),
		info: v(`${oL} content`)
	};
	return crypto.subtle.deriveKey(t, e, {
		name: "AES-GCM",
		length: 256
	}, !1, ["encrypt", "decrypt"]);
}
async function pL(e) {
	let t = {
		name: "HKDF",
		hash: "SHA-256",
		salt: /* @__PURE__ */ new Uint8Array(),
		info: v("sotto agenda 1")
	}, n = await crypto.subtle.deriveKey(t, e, {
		name: "AES-GCM",
		length: 256
	}, !0, ["encrypt"]);
	return crypto.subtle.importKey("raw", await crypto.subtle.exportKey("raw", n), "HKDF", !1, ["deriveKey"]);
}
function mL(e) {
	let t = v(JSON.stringify(e)), n = new Uint8Array(Math.ceil(t.length / sL) * sL).fill(32);
	return n.set(t), n;
}
async function hL(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(cL)), i = await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: dL(t)
	}, e, mL(n));
	return btoa(Array.from(y(r, new Uint8Array(i)), (e) => String.fromCharCode(e)).join(""));
}
function gL(e) {
	let t = new TextDecoder("utf-8", { ignoreBOM: !0 }).decode(e), n;
	try {
		n = JSON.parse(t);
	} catch {
		return null;
	}
	let r = 0;
	for (let e of t.replace(/"(?:[^"\\]|\\.)*"/g, "")) {
		if ("[{".includes(e) && ++r > uL) return null;
		"]}".includes(e) && r--;
	}
	return typeof n == "object" && !Array.isArray(n) ? n : null;
}
async function _L(e, t, n) {
	try {
		let r = T(n), i = {
			name: "AES-GCM",
			iv: r.subarray(0, cL),
			additionalData: dL(t)
		};
		return gL(await crypto.subtle.decrypt(i, e, r.subarray(cL)));
	} catch {
		return null;
	}
}
// src/lib/messaging/quote.ts
var vL = (e) => Number.isSafeInteger(e) && Number(e) >= 0;
function yL({ sender: e, thread: t, sequence: n }, r, i) {
	return `> ↩ <@${e}> ${i}/messages/${r}?${t ? `thread=${t}&` : ""}message=${n}`;
}
// src/lib/messaging/source.ts
var bL = 80, xL = 320, SL = (e = "") => /^src_[a-z2-7]{16}(@|$)/.test(e);
function CL({ sender: e, purpose: t, thread: n, revision: r }, { userId: i }) {
	return SL(i) ? e === i && t === "message" && !n && !r : !SL(e);
}
function wL(e, { userId: t, clientId: n = "" }) {
	if (!e || !SL(t)) return e;
	let { text: r, username: i, files: a } = e, o = n.endsWith(" "), s = typeof i == "string" && i ? { username: Array.from(i).slice(0, o ? xL : bL).join("") } : {};
	return {
		text: r,
		...o && { files: a },
		webhook: {
			name: n.trimEnd(),
			...s,
			...o && { mail: o }
		}
	};
}
// src/lib/messaging/message.ts
var TL = 32, EL = (e) => Array.isArray(e) ? e.filter((e) => typeof e == "string") : [];
function eR(e) {
	if (function(e) {
		return cL + mL(e).length + lL;
	}(e) > 65536) throw new l("too_large", `a message has at most ${fF} bytes of ciphertext`);
	if ((e.files?.length ?? 0) > 10) throw new l("too_large", "a message has at most 10 files");
	if ((e.mentions?.length ?? 0) > 100) throw new l("too_large", "a message has at most 100 mentions", 0, "too-many-mentions");
}
function tR(e) {
	return {
		purpose: "reactions",
		message: `${e.sender}/${e.id}`
	};
}
async function nR(e, t, n, { sender: r, content: i }) {
	let a = EL((await e.open({
		...tR(n),
		resource: t,
		sender: r
	}, i))?.emoji);
	return [...new Set(a)].filter((e) => e && e.length <= TL);
}
async function rR(e, t, n) {
	let { sequence: r, version: i, id: a, kind: o, sender: s, thread: c = 0, replies: l = 0, revision: u = 0 } = n, [d, f] = await Promise.all([n.content ? e.open({
		purpose: "message",
		resource: t,
		sender: s,
		message: a,
		thread: c,
		revision: u
	}, n.content) : null, Promise.all((n.reactions ?? []).map(async (r) => ({
		account: r.sender,
		emoji: await nR(e, t, n, r)
	})))]), p = /* @__PURE__ */ new Map();
	for (let { account: e, emoji: t } of f) for (let n of t) p.set(n, [...p.get(n) ?? [], e]);
	let m = function(e) {
		var t;
		let { text: n = "", mentions: r, meeting: i } = e ?? {};
		if (!e || typeof n != "string") return null;
		let a = (
		// src/lib/messaging/callcontent.ts
		function(e) {
			let { kind: t, lines: n, parts: r, id: i, key: a } = e ?? {};
			return t === "card" ? { kind: t } : t === "chat" && Array.isArray(n) ? {
				kind: t,
				lines: n.filter((e) => typeof e == "string")
			} : t === "transcript" && typeof r == "number" ? {
				kind: t,
				parts: r
			} : t !== "recording" || typeof i != "string" || typeof a != "string" ? null : (a === "" ? /^\d{8}T\d{6}Z-[a-z2-7]{16}$/.test(i) : hF(i) && /^[\w-]{43}$/.test(a)) ? {
				kind: t,
				id: i,
				key: a
			} : null;
		})(e.call), o = (t = e.files, (Array.isArray(t) ? t : []).slice(0, 10).flatMap((e) => {
			let { name: t, type: n, preview: r } = EI(e), [i, a] = [tL(e), function(e) {
				let [t, { width: n, height: r }] = [tL(e), EI(e)];
				return t && t.size <= 524288 && eL(n, 1, 1024) && eL(r, 1, 1024) ? {
					...t,
					width: n,
					height: r
				} : null;
			}(r)];
			return !i || typeof t != "string" ? [] : [{
				...i,
				name: TI(t),
				...typeof n == "string" && n ? { type: n } : {},
				...a ? { preview: a } : {}
			}];
		})), s = function(e) {
			let { sequence: t, thread: n = 0, sender: r, id: i } = e ?? {};
			return vL(t) && vL(n) && n < t && typeof r == "string" && typeof i == "string" ? {
				sequence: t,
				thread: n,
				sender: r,
				id: i
			} : void 0;
		}(e.quote), c = function(e) {
			let { condition: t, detail: n } = e ?? {};
			return typeof t == "string" && typeof n == "string" ? {
				condition: t,
				detail: n
			} : void 0;
		}(e.undelivered);
		return {
			text: n,
			mentions: EL(r),
			...a && { call: a },
			...s && { quote: s },
			...c && { undelivered: c },
			...e.whiteboard === !0 && { whiteboard: !0 },
			...o.length > 0 ? { files: o } : {},
			...typeof i == "string" && i ? { meeting: i } : {}
		};
	}(d), h = !!n.deletedBy;
	return {
		sequence: r,
		version: i,
		id: a,
		kind: o,
		sender: s,
		thread: c,
		replies: l,
		revision: u,
		accounts: n.accounts ?? [],
		content: m,
		reactions: p,
		deleted: h,
		...n.deletedByRule ? { deletedByRule: !0 } : {},
		...n.omitted ? { omitted: n.omitted } : {},
		...n.reactionsVersion ? { reactionsVersion: n.reactionsVersion } : {},
		created: new Date(n.created),
		unreadable: o === "text" && !h && !m,
		...d && SL(s) && { webhook: d.webhook }
	};
}
function iR(e) {
	if (e && !e.trim()) throw new l("bad_request", "a title cannot consist of white space");
}
// src/lib/messaging/reactions.ts
var aR = 16, oR = class {
	services;
	path;
	resource;
	copies = /* @__PURE__ */ new Map();
	constructor(e, t, n) {
		this.services = e, this.path = t, this.resource = n;
	}
	isLoaded({ sequence: e, reactionsVersion: t }) {
		return !t || this.copies.get(e)?.isLoaded === !0;
	}
	select(e) {
		let t = e.reactionsVersion ? this.copies.get(e.sequence) : void 0;
		return t ? cR(t, e.reactions) : e.reactions;
	}
	async load(e) {
		e.reactionsVersion && await this.enqueue(this.obtainCopy(e));
	}
	async complete(e) {
		if (!e.reactionsVersion) return e;
		let t = this.obtainCopy(e);
		return await this.enqueue(t).catch(sR), {
			...e,
			reactions: cR(t, e.reactions)
		};
	}
	async apply(e, t) {
		let n = this.copies.get(e);
		if (!n) return;
		let { version: r, previous: i } = t, a = n.message.version === i ? {
			...n.message,
			version: r,
			reactionsVersion: r
		} : void 0;
		return a && (n.message = a), await this.enqueue(n, t).catch(sR), a && {
			...a,
			reactions: cR(n, a.reactions)
		};
	}
	discard(e = 0, t = 1e400) {
		for (let n of this.copies.keys()) n >= e && n <= t && this.copies.delete(n);
	}
	obtainCopy(e) {
		let { sequence: t, version: n, reactionsVersion: r = 0 } = e, i = this.copies.get(t) ?? {
			message: e,
			version: 0,
			wanted: 0,
			isLoaded: !1,
			emoji: /* @__PURE__ */ new Map(),
			queue: Promise.resolve()
		};
		n > i.message.version && (i.message = e), r <= i.version && (i.version = Math.max(i.version, n)), i.wanted = Math.max(i.wanted, r), this.copies.delete(t), this.copies.set(t, i);
		let [a = 0] = this.copies.keys();
		return this.copies.size > aR && !this.services.backend.defersReactions && this.copies.delete(a), i;
	}
	enqueue(e, t) {
		let n = e.queue.then(async () => {
			if (t && t.version > e.version && (e.wanted = Math.max(e.wanted, t.version), t.previous <= e.version)) return this.applyPage(e, {
				changes: [t],
				version: t.version,
				more: !1
			});
			for (let t = e.version < e.wanted; t;) {
				let n = await this.services.transport.call("GET", `${this.path}/messages/${e.message.sequence}/reactions?after=${e.version}`);
				t = n.more && n.version > e.version, await this.applyPage(e, n);
			}
		});
		return e.queue = n.catch(() => void 0), n;
	}
	async applyPage(e, { changes: t, version: n, more: r }) {
		let i = await Q(() => Promise.all(t.map(async ({ sender: t, content: n }) => ({
			sender: t,
			emoji: n ? await nR(this.services.backend.keyring, this.resource, e.message, {
				sender: t,
				content: n
			}) : []
		}))));
		for (let { sender: t, emoji: n } of i) e.emoji.set(t, n);
		e.version = Math.max(e.version, n), e.isLoaded ||= !r, e.merged = void 0, this.services.changed();
	}
};
function sR(e) {
	if (!Z(e, "not_found")) throw e;
}
function cR(e, t) {
	if (e.merged?.carried === t) return e.merged.all;
	let n = new Map([...t].map(([e, t]) => [e, [...t]])), r = new Set([...t.values()].flat());
	for (let [t, i] of e.emoji) if (!r.has(t)) for (let e of i) n.has(e) || n.set(e, []), n.get(e)?.push(t);
	return e.merged = {
		carried: t,
		all: n
	}, n;
}
// src/lib/messaging/zip.ts
var lR = 65535, uR = 0xffffffff, dR = 20, fR = 45, pR = 8, mR = 2056, hR;
function gR(e, t) {
	let n = hR ??= Int32Array.from({ length: 256 }, (e, t) => {
		for (let e = 0; e < 8; e++) t = t >>> 1 ^ (t & 1 ? 0xedb88320 : 0);
		return t;
	}), r = ~e;
	for (let e = 0; e < t.length; e++) r = r >>> 8 ^ n[(r ^ t[e]) & 255];
	return ~r >>> 0;
}
var $ = (e, ...t) => Uint8Array.from(t.flatMap((t) => Array.from({ length: e }, (e, n) => Math.floor(t / 256 ** n) % 256)));
function _R(e) {
	let t = e[Symbol.asyncIterator]();
	return new ReadableStream({
		async pull(e) {
			let n = await t.next();
			n.done ? e.close() : e.enqueue(n.value);
		},
		cancel: () => void t.return?.().catch(() => void 0)
	}, { highWaterMark: 0 });
}
async function* vR(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) yield e.value;
	} finally {
		t.cancel().catch(() => void 0);
	}
}
async function* yR(e, t) {
	let n = $(2, mR, pR, t.getHours() << 11 | t.getMinutes() << 5 | t.getSeconds() >> 1, Math.max(0, t.getFullYear() - 1980) << 9 | t.getMonth() + 1 << 5 | t.getDate()), r = [], i = 0;
	for await (let t of e) {
		let e = v(t.name), a = y($(4, 67324752), $(2, dR), n, $(4, 0, 0, 0), $(2, e.length, 0), e);
		yield a;
		let [o, s, c] = [
			0,
			0,
			0
		], u = async function* () {
			for await (let e of t.content) o = gR(o, e), s += e.length, e.length > 0 && (yield e);
		};
		for await (let e of vR(_R(u()).pipeThrough(new CompressionStream("deflate-raw")))) c += e.length, yield e;
		if (Math.max(s, c) >= uR) throw new l("too_large", "an entry of the archive exceeds 4 GiB");
		let d = $(4, 0x8074b50, o, c, s);
		yield d;
		let f = i >= uR ? y($(2, 1, 8), $(8, i)) : /* @__PURE__ */ new Uint8Array(), p = f.length > 0 ? fR : dR;
		r.push(y($(4, 33639248), $(2, p, p), n, $(4, o, c, s), $(2, e.length, f.length, 0, 0, 0), $(4, 0, Math.min(i, uR)), e, f)), i += a.length + c + d.length;
	}
	yield* r, yield function(e, t, n) {
		let r = Math.min(e, lR), i = y($(4, 0x6054b50), $(2, 0, 0, r, r), $(4, Math.min(t, uR), Math.min(n, uR)), $(2, 0));
		return e < lR && t < uR && n < uR ? i : y($(4, 0x6064b50), $(8, 44), $(2, fR, fR), $(4, 0, 0), $(8, e, e, t, n), $(4, 0x7064b50, 0), $(8, n + t), $(4, 1), i);
	}(r.length, r.reduce((e, t) => e + t.length, 0), i);
}
// src/lib/messaging/export.ts
var bR = 1, xR = "the content cannot be decrypted", SR = (e) => e.length > 0 ? e : void 0;
async function* CR(e, t = []) {
	e.done || (yield e.value), yield* t;
}
var wR = class {
	services;
	directory;
	started = /* @__PURE__ */ new Date(Math.floor(Date.now() / 1e3) * 1e3);
	accounts = /* @__PURE__ */ new Set();
	gaps = 0;
	constructor(e, t) {
		this.services = e, this.directory = t;
	}
	write(e, t) {
		return _R(yR(this.listEntries(e, t), this.started));
	}
	async *listEntries(e, t) {
		let { account: n } = this.services.backend, r = (await e()).sort((e, t) => e.id < t.id ? -1 : 1), i = [], a = () => t?.({
			done: i.length,
			total: r.length,
			gaps: this.gaps
		});
		for (let e of r) {
			a();
			let t = {
				id: e.id,
				members: [],
				messages: 0
			}, n = /* @__PURE__ */ new Map();
			yield {
				name: `spaces/${e.id}/messages.jsonl`,
				content: this.readSpace(e, t, n)
			};
			for (let [r, i] of n) {
				let n = this.readFile(e, i, (e) => {
					t.failedFiles = {
						...t.failedFiles,
						[r]: e
					};
				}), a = await n.next();
				t.failedFiles?.[r] || (yield {
					name: r,
					content: CR(a, n)
				});
			}
			t.error && this.gaps++, i.push(t);
		}
		let o = (await this.directory.lookUp(...[...this.accounts.add(n)].sort())).map((e) => ({
			account: e.account,
			name: e.name,
			email: e.email
		})), s = {
			format: bR,
			account: n,
			exported: this.started.toJSON().replace(".000", ""),
			spaces: i,
			people: o
		};
		yield {
			name: "export.json",
			content: CR({ value: v(`${JSON.stringify(s, null, 2)}
`) })
		}, a();
	}
	async *readSpace(e, t, n) {
		let { transport: r } = this.services;
		try {
			await Q(async () => e.update(await r.attempt("GET", `/spaces/${e.id}`)));
			let { title: i, titleUnreadable: a, peer: o } = e.info;
			Object.assign(t, {
				title: i || void 0,
				peer: o || void 0,
				error: a ? xR : void 0
			}), t.members = (await e.members.list().catch((e) => {
				if (o && d(e).code === "forbidden") return [];
				throw e;
			})).map(({ account: e }) => e);
			for (let e of t.members) this.accounts.add(e);
			let s = new oR({
				...this.services,
				backend: {
					...this.services.backend,
					defersReactions: !1
				}
			}, `/spaces/${e.id}`, e.resource);
			for (let i = 0, a = !0; a;) {
				let o = await r.call("GET", `/spaces/${e.id}/history?limit=200&after=${i}`), c = await e.decryptMessages(o.messages), l = this.services.backend.defersReactions ? await Promise.all(c.map((e) => s.complete(e))) : c;
				yield v(l.map((t) => `${JSON.stringify(this.convertMessage(e, t, n))}
`).join("")), t.messages += l.length, i = l.at(-1)?.sequence ?? 0, a = o.more && l.length > 0;
			}
		} catch (e) {
			if (!["forbidden", "not_found"].includes(d(e).code)) throw e;
			t.error = "the account is no longer a member";
		}
	}
	async *readFile(e, t, n) {
		try {
			yield* vR(e.files.open(t));
		} catch (e) {
			let { code: t, message: r } = d(e);
			if (aI(e) || t === "unauthorized") throw e;
			this.gaps++, n(r);
		}
	}
	convertMessage(e, t, n) {
		let { sequence: r, kind: i, sender: a, created: o, thread: s, revision: c, deleted: u, content: d, accounts: f, changedBy: p, reactions: m } = t;
		if (!Number.isSafeInteger(r)) throw new l("sealed", "malformed sequence number");
		for (let e of [a, ...p ?? []].flat()) e && this.accounts.add(e);
		t.unreadable && this.gaps++;
		let h = (d?.files ?? []).map((t, i) => {
			let a = `spaces/${e.id}/files/${r}-${i + 1}-${function(e) {
				return [...e.replaceAll("..", "_")].slice(-50).join("").replace(/[^\p{L}\p{N}\p{M}.-]/gu, "_").replace(/\.+$/, "");
			}(t.name)}`;
			return n.set(a, t), {
				name: t.name,
				type: t.type || void 0,
				size: t.size,
				path: a
			};
		});
		return {
			sequence: r,
			kind: i,
			sender: a,
			webhook: t.webhook,
			created: o,
			thread: s || void 0,
			revision: c || void 0,
			deleted: u || void 0,
			text: d?.text || void 0,
			meeting: d?.meeting,
			quote: d?.quote?.sequence,
			accounts: SR(f),
			changedBy: p && Object.fromEntries(p),
			reactions: m.size > 0 ? Object.fromEntries(m) : void 0,
			files: SR(h),
			error: t.unreadable ? xR : void 0
		};
	}
}, 
// src/lib/messaging/follower.ts
TR = class {
	space;
	transport;
	report;
	position;
	queue = Promise.resolve();
	constructor(e, t, n, r) {
		this.space = e, this.position = t, this.transport = n, this.report = r;
	}
	get version() {
		return this.position.version;
	}
	refresh(e) {
		return this.enqueue(() => this.adoptState(e));
	}
	receive(e) {
		return this.enqueue(async () => {
			this.space.offline.isRestored ? await this.adoptState() : e.version === this.position.version + 1 ? await this.apply([e], e.version) : e.version > this.position.version && await this.catchUp();
		});
	}
	receiveReactions(e, t) {
		return this.enqueue(async () => {
			if (this.space.offline.isRestored) return this.adoptState();
			if (t.version <= this.position.version) return;
			let n = t.version === this.position.version + 1 ? await this.space.absorbReactions(e, t) : null;
			if (!n) return this.catchUp();
			this.position = {
				...this.position,
				version: t.version
			};
			for (let e of n) this.report(e, !1);
		});
	}
	async adoptState(e) {
		let t = e && (e.unreachable || e.version >= this.position.version) ? e : await this.transport.call("GET", `/spaces/${this.space.id}`);
		if (t.unreachable) return this.space.update(t);
		let { version: n, sequence: r } = t, { isRestored: i } = this.space.offline;
		await this.space.reconcile(t);
		let a = n < this.position.version;
		(a || i) && (this.position = {
			version: n,
			sequence: r
		}), a && this.space.rewind(t), await this.space.update(t), n > this.position.version && await this.catchUp();
	}
	enqueue(e) {
		let t = this.queue.then(e);
		return this.queue = t.catch(() => void 0), t;
	}
	async catchUp() {
		let e = /* @__PURE__ */ new Map(), t = {
			messages: [],
			version: this.position.version,
			more: !0
		}, n = 1e400;
		for (; t.more;) {
			t = await this.transport.call("GET", `/spaces/${this.space.id}/changes?limit=200&after=${t.version}`);
			for (let n of t.messages) e.set(n.sequence, n);
			t.reusedFrom && (n = Math.min(n, t.reusedFrom - 1));
		}
		n < 1e400 && (this.space.rewind(await this.transport.call("GET", `/spaces/${this.space.id}`)), this.position = {
			...this.position,
			sequence: Math.min(this.position.sequence, n)
		}), await this.apply([...e.values()].sort((e, t) => e.sequence - t.sequence), t.version);
	}
	async apply(e, t) {
		let n = await this.space.absorb(e), r = this.position.sequence;
		this.position = {
			version: t,
			sequence: Math.max(r, n.at(-1)?.sequence ?? 0)
		};
		for (let e of n) this.report(e, e.sequence > r);
	}
};
// src/lib/messaging/marks.ts
async function ER({ kms: e }, t, n) {
	try {
		await e.markResource(t, n);
	} catch (e) {
		throw n === "direct" && Z(e, "conflict") ? new l("foreign_member", "a third account could be given access to this direct space") : e;
	}
}
// src/lib/messaging/outbox.ts
var ez = /* @__PURE__ */ new Set([
	"unauthorized",
	"identity_changed",
	"sealed",
	"no_messaging"
]), tz = (e) => aI(e) || ez.has(d(e).code), nz = class {
	store;
	submit;
	changed;
	sending = /* @__PURE__ */ new Set();
	backoffs = /* @__PURE__ */ new Map();
	stored = [];
	waiters = [];
	closed = !1;
	constructor(e, t, n) {
		this.store = e, this.submit = t, this.changed = n;
	}
	get entries() {
		return this.stored;
	}
	async drain() {
		for (; this.stored.some(({ error: e }) => !e);) {
			if (this.closed) throw new l("interrupted", "the client has closed with unsent messages");
			await new Promise((e) => this.waiters.push(e));
		}
		if (this.stored[0]) throw new l(this.stored[0].error);
	}
	async retry(e) {
		this.adopt(await this.store.setError(e, ""));
	}
	async discard(e) {
		this.adopt(await this.store.remove(e));
	}
	async add(e) {
		this.adopt(await this.store.add(e));
	}
	async flush() {
		this.cancelBackoffs(), this.adopt(await this.store.list());
	}
	close() {
		this.closed = !0, this.cancelBackoffs(), this.wakeWaiters();
	}
	wakeWaiters() {
		for (let e of this.waiters.splice(0)) e();
	}
	cancelBackoffs() {
		for (let { timer: e } of this.backoffs.values()) clearTimeout(e ?? void 0);
		this.backoffs.clear();
	}
	adopt(e) {
		this.stored = e, this.changed(), this.wakeWaiters(), this.sendOldest();
	}
	sendOldest() {
		for (let e of this.stored) this.closed || e.error || this.sending.has(e.space) || this.backoffs.get(e.space)?.timer || this.send(e);
	}
	async send(e) {
		let { id: t, space: n } = e;
		this.sending.add(n);
		let r = null;
		try {
			r = await this.submit(e).then(() => this.store.remove(t), (e) => {
				if (tz(e)) throw e;
				return this.store.setError(t, d(e).code, d(e).cause?.replaceAll("-", "_"), d(e).subject);
			}), this.backoffs.delete(n);
		} catch {
			this.backOff(n);
		}
		this.sending.delete(n), r && this.adopt(r);
	}
	backOff(e) {
		if (this.closed) return;
		let t = this.backoffs.get(e) ?? {
			failures: 0,
			timer: null
		};
		this.backoffs.set(e, t), t.timer = setTimeout(() => {
			t.timer = null, this.store.list().then((e) => this.adopt(e), () => this.backOff(e));
		}, oI(t.failures++));
	}
}, 
// src/lib/messaging/push.ts
rz = class {
	transport;
	constructor(e) {
		this.transport = e;
	}
	async subscribe({ pushManager: e }) {
		let { key: t } = await this.transport.call("GET", "/push").catch((e) => {
			throw Z(e, "not_found") ? new l("no_push") : e;
		}), n = T(t), r;
		try {
			let t = await e.getSubscription(), i = new Uint8Array(t?.options.applicationServerKey ?? /* @__PURE__ */ new ArrayBuffer(0));
			t && i.join() !== n.join() && await t.unsubscribe(), r = await e.subscribe({
				userVisibleOnly: !0,
				applicationServerKey: n
			});
		} catch (e) {
			throw new l("push_failed", String(e));
		}
		let { endpoint: i, keys: a } = r.toJSON();
		await this.transport.call("PUT", "/push/subscription", {
			endpoint: i,
			keys: a
		});
	}
	async unsubscribe() {
		await this.transport.call("DELETE", "/push/subscription").catch((e) => {
			if (!Z(e, "not_found")) throw e;
		});
	}
}, iz = new Map("髙高 﨑崎 嵜崎 碕崎 𠮷吉 濵浜 濱浜 邊辺 邉辺 齋斉 齊斉 斎斉 嶋島 嶌島 冨富 峯峰 舘館 桒桑 栁柳 槇槙 籔薮 藪薮\n檜桧 曾曽 埜野 淵渕 德徳 瀨瀬 賴頼 黑黒 龍竜 瀧滝 澤沢 廣広 國国 櫻桜 眞真 惠恵 榮栄 條条 萬万 與与 壽寿 豐豊\n藏蔵 龜亀 關関 鹽塩 橫横 淺浅 增増 淸清 靑青 寬寛 來来 彌弥 禮礼 實実 將将 晉晋 亞亜 惡悪 壓圧 圍囲 爲為 醫医\n壹壱 稻稲 飮飲 隱隠 營営 衞衛 驛駅 圓円 緣縁 艷艶 應応 歐欧 毆殴 奧奥 溫温 穩穏 假仮 價価 畫画 會会 繪絵 壞壊\n懷懐 擴拡 殼殻 覺覚 學学 嶽岳 樂楽 渴渇 卷巻 陷陥 勸勧 歡歓 觀観 巖巌 顏顔 氣気 歸帰 僞偽 戲戯 犧犠 舊旧 據拠\n擧挙 虛虚 峽峡 挾挟 狹狭 鄕郷 曉暁 區区 驅駆 勳勲 薰薫 徑径 莖茎 揭掲 溪渓 經経 螢蛍 輕軽 繼継 鷄鶏 藝芸 擊撃\n缺欠 硏研 縣県 儉倹 劍剣 險険 圈圏 檢検 獻献 權権 顯顕 驗験 嚴厳 效効 恆恒 黃黄 鑛鉱 號号 碎砕 濟済 劑剤 雜雑\n參参 棧桟 蠶蚕 慘惨 贊賛 殘残 絲糸 齒歯 兒児 辭辞 濕湿 寫写 舍舎 釋釈 收収 從従 澁渋 獸獣 縱縦 肅粛 處処 緖緒\n敍叙 稱称 涉渉 燒焼 證証 奬奨 狀状 乘乗 淨浄 剩剰 疊畳 繩縄 壤壌 孃嬢 讓譲 釀醸 觸触 囑嘱 寢寝 愼慎 盡尽 圖図\n粹粋 醉酔 穗穂 隨随 髓髄 樞枢 數数 聲声 靜静 竊窃 攝摂 專専 戰戦 踐践 錢銭 潛潜 纖繊 禪禅 雙双 壯壮 爭争 莊荘\n搜捜 插挿 巢巣 裝装 總総 騷騒 臟臓 卽即 屬属 續続 墮堕 對対 體体 帶帯 滯滞 臺台 擇択 擔担 單単 膽胆 團団 斷断\n彈弾 遲遅 癡痴 蟲虫 晝昼 鑄鋳 廳庁 徵徴 聽聴 鎭鎮 遞逓 鐵鉄 點点 轉転 傳伝 燈灯 當当 黨党 盜盗 鬭闘 獨独 讀読\n屆届 貳弐 惱悩 腦脳 霸覇 拜拝 廢廃 賣売 麥麦 發発 髮髪 拔抜 晚晩 蠻蛮 祕秘 甁瓶 拂払 佛仏 倂併 竝並 變変 辨弁\n瓣弁 辯弁 步歩 舖舗 寶宝 沒没 飜翻 每毎 滿満 默黙 譯訳 藥薬 豫予 餘余 譽誉 搖揺 樣様 謠謡 遙遥 亂乱 覽覧 兩両\n獵猟 綠緑 淚涙 壘塁 勵励 戾戻 靈霊 齡齢 曆暦 歷歴 戀恋 鍊錬 爐炉 勞労 郞郎 樓楼 錄録 灣湾 內内 戶戸 吳呉 彥彦\n產産 歲歳 稅税 說説 悅悦 尙尚 聰聡 鷗鴎 凜凛 堯尭 剝剥 頰頬 塡填 𠮟叱\nぁあ ぃい ぅう ぇえ ぉお ゎわ ゕか ゖけ ぢじ づず ゐい ゑえ ςσ ёе øo łl đd ıi ’'\nœoe æae þth ðd ħh əe ɓb ɗd ƙk ƴy ʼ' ʻ' ѐе ѝи ґг\nٱا ىي یي کك ةه ەه ہه\nךכ םמ ןנ ףפ ץצ\nँं ൺണ് ൻന് ർര് ൽല് ൾള്".split(/\s/).map(([e, ...t]) => [e, t.join("")])), az = /(?![\u{e0020}-\u{e007f}])[\p{Cf}\u055b\u055c\u055e\u0640]|\p{Variation_Selector}|\p{Emoji_Modifier}/u, oz = 96, sz = 4, cz = "(?:[わもがら]?[いきぎしちびみりえけげせてべめれ]|っ)", lz = RegExp(`(\\p{Script=Han})(${cz}?)`, "gu"), uz = "و ف لل ب ك ل ال ו כש ש ב כ ל מ ה".split(" "), dz = "에서는 에서 에게 에는 으로 까지 부터 은 는 을 를 에".split(" "), fz = RegExp(`(?<=..)(?:${dz.join("|")})$`, "u");
function pz(e) {
	if (az.test(e) || function(e) {
		let t = e.charCodeAt(0), n = (e, n) => t >= e && t <= n;
		return n(2304, 3327) ? t % 128 == 60 || n(2385, 2388) : t < 2304 ? !n(1920, 1983) && /\p{Mn}/u.test(e) : n(4957, 4959) || n(6832, 6911) || n(7616, 7679);
	}(e)) return "";
	if (/\p{Nd}/u.test(e)) return function(e) {
		let t = 0;
		for (; /\p{Nd}/u.test(String.fromCodePoint(e - t - 1));) t++;
		return String(t % 10);
	}(e.codePointAt(0));
	let t = /[\p{sc=Latin}\p{sc=Greek}\p{sc=Arabic}\p{sc=Devanagari}]/u.test(e) ? [...e.normalize("NFD")][0] : e;
	return /[ァ-ヶ]/.test(t) && (t = String.fromCharCode(t.charCodeAt(0) - oz)), iz.get(t) ?? t.replace("ß", "ss");
}
var mz = (e) => e.toLowerCase().replace(/\P{ASCII}/gu, pz);
function hz(e) {
	let t = "", n = "", r = [];
	for (let { 0: i, 1: a, index: o } of e.matchAll(/([ケヶ](?=[月所国年]))|ヴ[ァィェォアイエオ]|[^]/gu)) {
		let e = a ? "か" : mz(i).replace(/ゔ(.?)/, (e, t) => "ばびぶべぼ"["あいうえお".indexOf(t || "う")]);
		for (e === "々" && n || (n = e), t += n; r.length < t.length;) r.push(o);
	}
	return {
		folded: t,
		offsets: [...r, e.length]
	};
}
// src/lib/messaging/matches.ts
var gz = `${[
	"Han",
	"Hiragana",
	"Katakana",
	"Hangul",
	"Thai",
	"Lao",
	"Khmer",
	"Myanmar"
].map((e) => `\\p{Script=${e}}`).join("")}\\u30fc`, _z = `(?![${gz}])[\\p{L}\\p{Nd}]\\p{M}*`, vz = RegExp(`^${_z}`, "u"), yz = RegExp(`${_z}$`, "u"), bz = /[^][\p{M}\uff9e\uff9f]*/gu, xz = (e) => e.replace(/™/g, " ").normalize("NFKC").toLowerCase().replaceAll("ς", "σ"), Sz = (e) => e.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
function Cz(e, t) {
	let n = t.map(xz).filter(Boolean).sort((e, t) => t.length - e.length).map((e) => (vz.test(e) ? `(?<!${_z})` : "") + Sz(e) + (yz.test(e) ? `(?!\\p{M}|${_z})` : ""));
	if (n.length === 0) return [];
	let r = "", i = [];
	for (let { 0: t, index: n } of e.matchAll(bz)) for (r += xz(t); i.length < r.length;) i.push({
		start: n,
		end: n + t.length
	});
	let a = [];
	for (let { 0: e, index: t } of r.matchAll(new RegExp(n.join("|"), "gu"))) {
		let { start: n } = i[t], r = n <= (a.at(-1)?.end ?? -1) ? a.pop() : void 0;
		a.push({
			start: r?.start ?? n,
			end: i[t + e.length - 1].end
		});
	}
	return a;
}
// src/lib/messaging/variants.ts
var wz = 3, Tz = /^(?:[stdm]|ll|re|ve|)$/, Ez = /^(?:(?:[cdjlmnst]|\w*qu|(?:a|da|de|ne|su|que)ll|un|quest)'(?=..)|ال(?=...))/u;
function eB(e) {
	let [t = "", ...n] = e.split("'"), r = n.join("'");
	if (n.length > 0) return [
		t.length > 1 && r !== "t" ? t : "",
		r,
		...n
	].filter((e) => !Tz.test(e));
	let i = [e];
	for (let e of uz) {
		let t = i.at(-1);
		t.startsWith(e) && t.length > wz && i.push(t.slice(e.length));
	}
	return i.slice(1);
}
function tB(e) {
	let t = e.toLowerCase(), n = t.replace(/[äöüø]/g, "$&e").replace(/å/g, "aa");
	return n === t ? [] : [mz(n)];
}
function nB(e, t) {
	let n = mz(e), r = /^v\d+$/.test(n) && /^\.\d/.test(t) ? n.slice(1) : n.replace(Ez, "");
	return tB(e).concat(r === n ? [] : r);
}
// src/lib/messaging/localquery.ts
var rB = 3, iB = 7, aB = 4, oB = 7, sB = `(?:(?![${gz}])[\\p{L}\\p{Nd}]\\p{M}*)`, cB = "\\p{So}[\\p{Variation_Selector}\\p{Emoji_Modifier}\\u{e0020}-\\u{e007f}]*", lB = new RegExp([
	`([${gz}][${gz}\\p{Variation_Selector}\\u200b]*)`,
	"[1-9]\\d{0,2}(?:,\\d{3})+\\b",
	"[A-Za-z](?:\\+\\+|#)",
	`${sB}+(?:(?:['\\u2019]|(?![\\u200b\\u200c])[\\p{Cf}\\u055b\\u055c\\u055e])+\\p{M}*${sB}+)*`,
	"\\p{Regional_Indicator}{2}",
	`${cB}(?:\\u200d${cB})*`
].join("|"), "gu"), uB = /,|(?<=\p{Nd})(?=[^\p{Nd},])|(?<=[^\p{Nd},])(?=\p{Nd})|(?<!\p{Lu})(?=\p{Lu})|(?=\p{Lu}\p{Ll})(?!.s$)/u, dB = /\[((?:[^[\]]|\[[^[\]]*\])+)\]\(((?:https?:\/\/|mailto:)(?:[^\s()]|\([^\s()]*\))+)\)/g, fB = RegExp(`(?<=[${gz}])(?:[*\`]|~~)+(?=[${gz}])`, "gu"), pB = (e) => ((e) => [e.replace(dB, "$1"), ...Array.from(e.matchAll(dB), (e) => e[2])].join("\n"))(e.replace(/<@[^\s<>]+>|™/g, " ").normalize("NFKC")).replace(fB, ""), mB = (e) => mz(e.replaceAll(",", "")), hB = (e) => e.length >= iB && /^\d*[a-f][\da-f]*$/.test(e);
function gB(e) {
	return [...e.matchAll(lB)].map(({ 0: e, 1: t, index: n }) => ({
		written: e,
		start: n,
		end: n + e.length,
		isRun: !!t
	}));
}
function _B(e, t) {
	let n = 0;
	return t.flatMap(({ end: r, isRun: i }, a) => {
		let o = t[a + 1];
		if (o && !i && !o.isRun && /^[-\u2010\u2212\u05be\u200c\u00b7\u2027\u05f3\u05f4\u2018"]$/.test(e.slice(r, o.start))) return [];
		let s = t.slice(n, a + 1);
		if (n = a + 1, i || s.length > aB) return [];
		let c = s.map((e) => mB(e.written)).join("-"), l = c.replace(/['-]/g, ""), u = /'(?:d|ll)$/.test(c) || /\d-\d/.test(c) && l.length < oB;
		return l === c || u ? [] : [l, ...s.length > 1 ? eB(c.replaceAll("-", "")) : []].map((e) => ({
			written: e,
			start: s[0].start,
			end: r,
			isRun: i
		}));
	});
}
function vB({ written: e, start: t }, n) {
	return !n || n.isRun || n.end !== t ? !1 : dz.includes(e) || /^[이가의와과도로만]$/.test(e) && /[^\d,]/.test(n.written);
}
function yB(e, { exact: t, prefix: n }) {
	let r = !t && /^[\p{L}\p{Nd}]/u.test(e) && e.length >= (/^\d+$/.test(e) ? iB : rB), i = (t) => t.startsWith(e) && (n || r && (hB(t) || !/^\d\d/.test(t.slice(e.length - 1))));
	return (n) => {
		let r = mB(n);
		if ([
			r,
			...eB(r),
			...tB(n)
		].some((t) => t === e || i(t))) return !0;
		if (!r.includes(e) || hB(r) && !/^[a-f]+\d+$/.test(r)) return !1;
		let a = n.split(uB).map(mB);
		return a.some((n, r) => !t && (n === e || n.replace(/^0+(?=[1-9]\d\d)/, "") === e) || i(a.slice(r).join("")));
	};
}
function bB({ written: e, exact: t, prefix: n }, r, i) {
	let a = hz(e).folded, o = RegExp((r ? "^" : "") + (t ? a : function(e) {
		let t = e.replace(fz, "");
		return t.length >= sz && (t = t.replace(/(?<!^|\p{Script=Han}.?)(\p{Script=Hiragana})ー?/gu, "$1ー?")), (e.match(lz)?.length ?? 0) < 2 ? t : t.replace(lz, (e, n, r, i) => r ? `${n}(?:[わもがら]?${r.at(-1)})?` : i + e.length < t.length ? `${n}${cz}?` : n);
	}(a)) + (i && !n ? "$" : ""), "gu");
	return (e) => {
		if (!e.isRun) return [];
		let { folded: t, offsets: n } = hz(e.written);
		return [...t.matchAll(o)].map(({ 0: t, index: r }) => [e.start + n[r], e.start + n[r + t.length]]);
	};
}
function xB({ terms: e, joined: t }, n, r) {
	let i = e[0];
	if (i.exact || !t && e.length > 1) return [];
	let a = t ?? mB(i.written);
	return (t ? [...r, ...n] : r).filter(({ written: e }) => [a, `${a}s`].includes(mB(e)));
}
var SB = /(?<=\p{sc=Hebrew})"(?=\p{sc=Hebrew}(?:ים|ות|ית)?(?!\p{sc=Hebrew}))/gu, CB = (e) => /^-[\p{L}\p{So}"@:]/u.test(e), wB = (e, t, n) => e === "AND" && t > 0 && t < n.length - 1;
function TB(e) {
	return e.map((e) => e.split("\"").flatMap((e, t) => {
		let n = [], r = gB(e);
		for (let [i, a] of r.entries()) {
			let o = {
				...a,
				exact: t % 2 == 1,
				prefix: e[a.end] === "*",
				substitutes: nB(a.written, e.slice(a.end))
			}, s = r[i - 1];
			s && (o.exact || !s.isRun && !o.isRun && /^[^\s,;、。]+$/.test(e.slice(s.end, o.start))) ? n.at(-1).push(o) : vB(a, s) || n.push([o]);
		}
		let i = _B(e, r);
		return n.map((e) => ({
			terms: e,
			joined: i.find(({ start: t, end: n }) => t === e[0].start && n === e.at(-1).end)?.written
		}));
	}).map((e) => ({
		...e,
		findMatches: function(e) {
			let t = e.map((t, n) => t.isRun ? bB(t, n > 0, n < e.length - 1) : function(e) {
				let t = [mB(e.written), ...e.exact ? [] : e.substitutes].map((t) => yB(t, e));
				return ({ written: e, start: n, end: r, isRun: i }) => !i && t.some((t) => t(e)) ? [[n, r]] : [];
			}(t));
			return (n, r) => r.slice(e.length - 1).flatMap((e, i) => {
				let a = [];
				for (let [e, o] of t.entries()) {
					let t = o(r[i + e]);
					if (!t[0]) return [];
					e > 0 && /^[ ._/:@-]?$/.test(n.slice(a.at(-1)[1], t[0][0])) ? a.push([a.pop()[0], t[0][1]]) : a.push(...t);
				}
				return a.map((e) => n.slice(...e));
			});
		}(e.terms)
	}))).filter(({ length: e }) => e > 0);
}
function EB(e) {
	let t = function(e) {
		return pB(e).replace(/[“”„]/g, "\"").replace(SB, "״").match(/(?:"[^"]*"?|[^\s"])+/g) ?? [];
	}(e).filter((e, t, n) => !wB(e, t, n)), n = TB(t.filter(CB)), r = TB(function(e) {
		let t = [[]];
		for (let [n, r] of e.entries()) r === "OR" && t.at(-1).length > 0 && n < e.length - 1 ? t.push([]) : t.at(-1).push(r);
		return t.map((e) => e.join(" "));
	}(t.filter((e) => !CB(e)))), i = r.length === 0 && (n.length > 0 || t.join() === "*");
	return (e) => {
		let t = pB(e), a = gB(t), o = _B(t, a), s = (e) => {
			let n = e.map((e) => e.findMatches(t, a).concat(xB(e, a, o).map(({ start: e, end: n }) => t.slice(e, n))));
			return n.every((e) => e.length > 0) ? n.flat() : [];
		}, c = [...new Set(r.flatMap(s))];
		return (i || c.length > 0) && n.flatMap(s).length === 0 ? c : null;
	};
}
// src/lib/messaging/threadloading.ts
var eV = 20;
async function tV(e) {
	let t = e.flatMap((e) => e.listLoaded().filter(({ replies: e }) => e > 0).map((t) => ({
		space: e,
		message: t
	})));
	t.sort((e, t) => t.message.created.getTime() - e.message.created.getTime());
	let n = [];
	for (let { space: e, message: r } of t) {
		if (n.length === eV) break;
		let t = e.timeline(r.sequence);
		t.loaded || n.push(t.loadOlder());
	}
	await Promise.allSettled(n);
}
// src/lib/messaging/search.ts
var nV = 1024, rV = 50;
async function iV(e, t, n) {
	let { text: r, limit: i = 20 } = n;
	if (new TextEncoder().encode(r).length > nV) throw new l("too_large", `a query has at most ${nV} bytes`);
	if (!Number.isInteger(i) || i < 1 || i > rV) throw new l("bad_request", `limit must be 1 to ${rV}`);
	if (n.before && Number.isNaN(new Date(n.before).getTime())) throw new l("bad_request", "before is not a valid time");
	if (t.some(({ id: e, info: t }) => e === n.space && t.host)) return sV(t, n, i);
	try {
		if ((await e.list()).includes("search")) return await aV(e, t, {
			...n,
			limit: i
		});
	} catch (e) {
		if (!Z(e, "no_consent")) throw e;
	}
	return sV(t, n, i);
}
async function aV(e, t, { text: n, space: r, sender: i, mailFrom: a, before: o, limit: s, aliases: c }) {
	let l = await e.call("search", "query", {
		text: n,
		space: r,
		sender: i,
		mailFrom: a,
		before: o || void 0,
		limit: s,
		aliases: c
	});
	return {
		hits: (await Promise.all((l.hits ?? []).map(async (e) => {
			let n = t.find(({ id: t }) => t === e.space);
			return n ? (await n.absorb([e.message])).map((t) => ({
				space: n,
				message: t,
				matches: e.matches ?? []
			})) : [];
		}))).flat(),
		next: l.next ?? "",
		incomplete: l.incomplete ?? !1,
		scope: "all",
		...l.indexing && { indexing: !0 }
	};
}
function oV({ sender: e, mailFrom: t }) {
	if (!t) return (t) => !e || t.sender === e;
	let n = EB(t);
	return ({ sender: t, webhook: r }) => t === e || r?.mail === !0 && n(r.username ?? "") !== null;
}
async function sV(e, t, n) {
	let r = t.before ? new Date(t.before).getTime() : 1e400, i = EB(t.text), a = oV(t), o = [], s = e.filter(({ id: e }) => !t.space || e === t.space);
	await tV(s);
	for (let e of s) for (let n of e.listLoaded()) {
		let { content: s, created: c, webhook: l } = n;
		if (!s || c.getTime() >= r || !a(n)) continue;
		let u = (s.files ?? []).map(({ name: e }) => e), d = Object.entries(t.aliases ?? {}).filter(([, e]) => e.some((e) => s.text.includes(e.replace(/\ufe0f$/, "")))), f = i([
			s.text,
			...u,
			l?.name,
			l?.username,
			...d.map(([e]) => e)
		].join("\n")), p = d.flatMap(([, e]) => e.filter((e) => !e.startsWith("<@")).map((e) => e.replace(/\ufe0f$/, "")));
		f && o.push({
			space: e,
			message: n,
			matches: [...f, ...p]
		});
	}
	o.sort((e, t) => t.message.created.getTime() - e.message.created.getTime() || t.message.sequence - e.message.sequence);
	let c = o[n - 1]?.message.created, l = c ? o.filter(({ message: e }) => e.created >= c) : o;
	return {
		hits: l,
		next: c && l.length < o.length ? c.toJSON() : "",
		incomplete: !1,
		scope: "loaded"
	};
}
// src/lib/messaging/servicechannel.ts
var cV = 429e5, lV = {
	assistant: "summarizer",
	caldav: "caldav"
}, uV = class {
	services;
	scope;
	channels = /* @__PURE__ */ new Map();
	constructor(e, t) {
		this.scope = t, this.services = e;
	}
	async list() {
		return (await this.services.transport.call("GET", "/services")).services;
	}
	call(e, t, n) {
		let r = () => this.attempt(e, t, n);
		return Q(() => r().catch((e) => Z(e, "stale_channel") ? r() : Promise.reject(e)));
	}
	async attempt(e, t, n) {
		let { transport: r, backend: { keyring: i, account: a } } = this.services, o = lV[e], s = this.channels.get(o) ?? this.createChannel(o);
		this.channels.set(o, s);
		let c = () => {
			this.channels.get(o) === s && this.channels.delete(o);
		}, { resource: d, key: f, createdAt: p } = await s.catch((e) => {
			throw c(), e;
		});
		try {
			let o = Date.now() - p;
			if (o < 0 || o > cV) throw new l("stale_channel");
			let s = r7(), c = {
				scope: this.scope,
				resource: d,
				key: f,
				sender: a,
				message: `${e}/${s}`
			}, m = await i.seal({
				...c,
				purpose: "request"
			}, {
				operation: t,
				age: Math.floor(o / 1e3),
				input: n
			}), { data: h } = await r.attempt("POST", `/services/${encodeURIComponent(e)}/requests`, {
				id: s,
				content: m
			}), g = await i.open({
				...c,
				purpose: "response"
			}, {
				key: f,
				data: h
			});
			if (!g) throw new l("sealed", `the response of ${e} fails authentication`);
			if (g.error) throw u(g.error);
			return g.output;
		} catch (e) {
			throw Z(e, "stale_channel") && c(), e;
		}
	}
	async createChannel(e) {
		let { uri: t, currentKeyUri: n = "" } = await this.services.backend.kms.createResource({
			moderated: !0,
			count: 1,
			reservedFor: e
		});
		return {
			resource: t,
			key: n,
			createdAt: Date.now()
		};
	}
}, 
// src/lib/messaging/socket.ts
dV = "/events", fV = 4001, pV = 2e4, mV = 2500, hV = 3e4, gV = class {
	url;
	transport;
	listener;
	standing = /* @__PURE__ */ new Map();
	socket = null;
	timer;
	authorization = "";
	failures = 0;
	ready = !1;
	probeTimer;
	askedAt = 0;
	failedProbes = 0;
	lifetime;
	constructor(e, t, n) {
		this.url = e.replace(/^http/, "ws") + dF + dV, this.transport = t, this.listener = n, t.onOverdue = () => this.checkConnection();
	}
	get connected() {
		return this.ready;
	}
	connect() {
		this.close();
		let e = new WebSocket(this.url, "sotto.messaging.v1");
		this.socket = e, this.lifetime = new AbortController(), b2(() => this.checkConnection(), this.lifetime.signal), e.onopen = () => void this.authenticate(null), e.onclose = (e) => {
			e.code === fV && this.ready && this.transport.authorize("GET", dV, {
				authorization: this.authorization,
				nonce: ""
			}).catch(() => void 0), this.reconnectLater();
		}, e.onmessage = ({ data: e }) => this.handleEvent(JSON.parse(e)), this.schedule(pV, () => this.reconnectLater());
	}
	send(e) {
		this.ready && this.socket?.send(JSON.stringify(e));
	}
	sendStanding(e) {
		JSON.stringify(this.standing.get(e.type)) !== JSON.stringify(e) && (this.standing.set(e.type, e), this.send(e));
	}
	close() {
		this.lifetime?.abort(), this.cancelProbe(), clearTimeout(this.timer);
		let { socket: e } = this;
		this.socket = null, this.ready = !1, e && (e.onopen = e.onclose = e.onmessage = null, e.close());
	}
	checkConnection() {
		this.ready && !this.probeTimer && (this.probeTimer = setTimeout(() => {
			this.failedProbes++, this.reconnectLater();
		}, Math.min(mV * 2 ** this.failedProbes, pV)), this.authenticate(null));
	}
	cancelProbe() {
		clearTimeout(this.probeTimer), this.probeTimer = void 0;
	}
	schedule(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(t, e);
	}
	reconnectLater() {
		this.close(), this.schedule(oI(this.failures++), () => this.connect()), this.listener.disconnected();
	}
	async authenticate(e) {
		let { socket: t } = this;
		this.schedule(pV, () => this.reconnectLater()), this.askedAt = Date.now();
		let n = await this.transport.authorize("GET", dV, e).catch(() => null);
		if (t === this.socket) {
			if (!n) return this.reconnectLater();
			this.authorization = n.authorization, t?.send(JSON.stringify({
				type: "authenticate",
				authorization: n.authorization,
				proof: n.dpop
			}));
		}
	}
	handleEvent(e) {
		if (this.cancelProbe(), e.type === "refused") return e.error.code !== "unauthorized" && e.error.code !== "use_dpop_nonce" ? this.reconnectLater() : this.schedule(oI(this.failures++), () => void this.authenticate({
			authorization: this.authorization,
			nonce: e.nonce ?? ""
		}));
		if (e.type !== "ready") return this.listener.received(e);
		if (this.failures = 0, Date.now() - this.askedAt < mV / 2 && (this.failedProbes = 0), this.schedule(hV, () => void this.authenticate(null)), !this.ready) {
			this.ready = !0;
			for (let e of this.standing.values()) this.send(e);
			this.listener.connected();
		}
	}
}, 
// src/lib/messaging/fallback.ts
_V = 2e3;
function vV({ floor: e, expired: t, messages: n }, { thread: r, before: i, after: a, limit: o }) {
	let s = n.filter((e) => e.thread === r && e.sequence > a && (!i || e.sequence < i)), c = e <= Math.max(r && t, r, a);
	return a ? c ? {
		messages: s.slice(0, o),
		more: s.length > o
	} : void 0 : c || s.length > 0 ? {
		messages: s.slice(-o),
		more: !c || s.length > o
	} : void 0;
}
var yV = class {
	isRestored = !1;
	hasFetched = !1;
	generation = 0;
	space;
	source;
	unverified = /* @__PURE__ */ new Map();
	floor = 1e400;
	constructor(e, t) {
		this.space = e, this.source = t;
	}
	async load(e, t) {
		return this.source ? (this.isRestored || !this.source.isConnected ? await this.readPage(t) : void 0) || (this.hasFetched = !0, new Promise((n, r) => {
			let i = setTimeout(() => void this.readPage(t).then((e) => e && n(e)), _V);
			e().then(n, r).finally(() => clearTimeout(i));
		})) : e();
	}
	async verify(e) {
		if (this.floor === 1e400) return [];
		let { messages: t, more: n } = await e(this.floor), r = new Map(t.map((e) => [e.sequence, e])), i = !n && [...this.unverified.values()].every((e) => function(e, t) {
			let n = (e) => JSON.stringify([
				e.content,
				e.deleted,
				e.replies,
				[...e.reactions]
			]);
			return t?.id === e.id ? t.version > e.version || t.version === e.version && n(t) === n(e) : !1;
		}(e, r.get(e.sequence)));
		return this.unverified.clear(), this.floor = 1e400, i ? t : null;
	}
	async readPage(e) {
		let t = await this.source?.readHistory(this.space), n = t ? e(t) : void 0;
		t && n && (this.floor = Math.min(this.floor, t.floor));
		for (let e of n?.messages ?? []) this.unverified.set(e.sequence, e);
		return n;
	}
}, 
// src/lib/messaging/chunks.ts
bV = 6e5;
async function xV({ signal: e, waiting: t }, n) {
	for (let r = 0; !e.aborted; r++) try {
		let r = await n(hE([e, AbortSignal.timeout(bV)]));
		return t?.(!1), r;
	} catch (n) {
		if (e.aborted) break;
		if (!aI(n)) throw n;
		t?.(!0), await new Promise((e) => setTimeout(e, oI(r)));
	}
	throw new l("cancelled");
}
var SV = class {
	transport;
	path;
	constructor(e, t) {
		this.transport = e, this.path = `/spaces/${t}/files`;
	}
	async store(e, t, n, r) {
		let i = `${this.path}/${e.id}`, { received: a } = await xV(n, () => this.transport.attempt("PUT", i, { size: e.size }));
		for (let o = a;; o++) {
			if (r?.(Math.min(e.size, o * yI)), o >= SI(e.size)) return;
			let a = await t.slice(o * yI, (o + 1) * yI).arrayBuffer().catch((e) => {
				throw new l("file_unreadable", String(e));
			}), s = await iL(e, o, a);
			await xV(n, (e) => this.transport.fetch("PUT", `${i}/chunks/${o}`, {
				body: s,
				signal: e,
				headers: { "content-type": "application/octet-stream" }
			}));
		}
	}
	async fetch(e, t, n) {
		let r = await xV(n, async (n) => (await this.transport.fetch("GET", `${this.path}/${e.id}/chunks/${t}`, { signal: n })).arrayBuffer().catch((e) => {
			throw new l("network", String(e));
		}));
		return aL(e, t, new Uint8Array(r));
	}
	async discard(e) {
		await this.transport.call("DELETE", `${this.path}/${e.id}`).catch(() => {});
	}
}, 
// src/lib/messaging/preview.ts
CV = "image/jpeg", wV = 640, TV = .8, EV = 50 << 20;
async function eH(e) {
	if (!/^image\/(jpeg|png|gif|webp|avif|bmp|heic)$/.test(e.type) || e.size > EV) return null;
	let t;
	try {
		t = await createImageBitmap(e);
		let n = Math.min(1, wV / Math.max(t.width, t.height)), [r, i] = [Math.max(1, Math.round(t.width * n)), Math.max(1, Math.round(t.height * n))], a = new OffscreenCanvas(r, i), o = a.getContext("2d");
		return o.fillStyle = "#fff", o.fillRect(0, 0, r, i), o.imageSmoothingQuality = "high", o.drawImage(t, 0, 0, r, i), {
			width: r,
			height: i,
			image: await a.convertToBlob({
				type: CV,
				quality: TV
			})
		};
	} catch {
		return null;
	} finally {
		t?.close();
	}
}
function tH(e) {
	let t = new DataView(e.buffer, e.byteOffset, e.byteLength);
	if (e.length < 2 || t.getUint16(0) !== 65496) return null;
	for (let n = 2; n + 9 <= e.length; n += 2 + t.getUint16(n + 2)) {
		let e = t.getUint16(n);
		if (e >= 65472 && e <= 65474) return {
			width: t.getUint16(n + 7),
			height: t.getUint16(n + 5)
		};
		if (!(e >= 65504 && e <= 65519 || [
			65476,
			65499,
			65501,
			65534
		].includes(e)) || t.getUint16(n + 2) < 2) return null;
	}
	return null;
}
// src/lib/messaging/documentpreview.ts
var nH = 3, rH = 20, iH = class extends EventTarget {
	transport;
	space;
	cache = /* @__PURE__ */ new Map();
	constructor(e, t) {
		super(), this.transport = e, this.space = t;
	}
	noteRendered() {
		this.dispatchEvent(new Event("rendered"));
	}
	async fetchPages(e) {
		let t = this.cache.get(e.id);
		if (t) return t;
		let n = await fL(await crypto.subtle.importKey("raw", T(e.key), "HKDF", !1, ["deriveKey"])), r = [];
		for (let t = 1; r.length < Math.min(t, nH);) {
			let { data: i } = await this.transport.call("GET", `/spaces/${this.space}/files/${e.id}/previews/${r.length}`);
			if (!i) return [];
			let a = await _L(n, {
				purpose: "preview",
				resource: "",
				key: "",
				sender: "",
				message: e.id,
				thread: r.length
			}, i), o = T(typeof a?.image == "string" ? a.image : ""), s = tH(o);
			if (!s || Math.max(s.width, s.height) > 1024) throw new l("file_damaged", "the preview is not a small JPEG image");
			r.push(new Blob([o], { type: CV })), t = Number(a?.pages);
		}
		let [i] = this.cache.set(e.id, r).keys();
		return i && this.cache.size > rH && this.cache.delete(i), r;
	}
}, 
// src/lib/messaging/upload.ts
aH = class {
	name;
	size;
	host;
	source;
	abort = new AbortController();
	status = {
		state: "uploading",
		stored: 0,
		error: ""
	};
	file = null;
	preview = null;
	result;
	constructor(e, t) {
		this.host = e, this.source = t, this.name = TI(t.name), this.size = t.size, this.result = this.start();
	}
	get state() {
		return this.status.state;
	}
	get stored() {
		return this.status.stored;
	}
	get error() {
		return this.status.error;
	}
	finish() {
		return this.state === "failed" && (this.result = this.start()), this.result;
	}
	async cancel() {
		this.report({ state: "cancelled" }), this.abort.abort(), await this.result.catch(() => {}), this.file && this.host.log.remove(this.file);
		for (let e of [this.file, this.preview]) e && await this.host.chunks.discard(e);
	}
	report(e) {
		this.state !== "cancelled" && (this.status = {
			...this.status,
			...e
		}, this.host.changed());
	}
	start() {
		this.report({
			state: "uploading",
			error: ""
		});
		let e = this.run({
			signal: this.abort.signal,
			waiting: (e) => this.report({ state: e ? "waiting" : "uploading" })
		});
		return e.then(() => this.report({ state: "complete" }), (e) => this.report({
			state: "failed",
			error: d(e).code
		})), e;
	}
	async run(e) {
		let { name: t, source: { type: n } } = this;
		if (this.size > vI) throw new l("file_too_large", `a file has at most ${vI} bytes`);
		let r = await this.storeFile(e), i = await eH(this.source);
		return i && i.image.size <= 524288 && (this.preview && await this.host.chunks.discard(this.preview), this.preview = {
			...CI(i.image.size),
			width: i.width,
			height: i.height
		}, await this.host.chunks.store(this.preview, i.image, e), this.host.cachePreview(this.preview.id, i.image)), {
			...r,
			name: t,
			...n ? { type: n } : {},
			...this.preview ? { preview: this.preview } : {}
		};
	}
	async storeFile(e) {
		let { source: t, host: { chunks: n, log: r } } = this, i = (r) => n.store(r, t, e, (e) => this.report({ stored: e })).then(() => r);
		if (this.file ??= await r.take(t), this.file) try {
			return await i(this.file);
		} catch (e) {
			if (!Z(e, "upload_missing")) throw e;
			r.remove(this.file);
		}
		return this.file = CI(this.size), await r.add(this.file, t), i(this.file);
	}
}, 
// src/lib/messaging/uploadlog.ts
oH = "sotto.upload ", sH = 1728e5, cH = ({ name: e, size: t, lastModified: n }) => JSON.stringify([
	e,
	t,
	n
]), lH = class {
	backend;
	writer;
	resource;
	active = /* @__PURE__ */ new Set();
	constructor(e, t, n) {
		this.backend = e, this.writer = t, this.resource = n;
	}
	async take(e) {
		let { resource: t, backend: { keyring: n, account: r } } = this;
		try {
			for (let i of Object.keys(localStorage).filter((e) => e.startsWith(oH))) {
				let a = JSON.parse(localStorage.getItem(i) ?? "{}");
				if (!(Date.now() - a.created < sH)) localStorage.removeItem(i);
				else if (a.resource === t) {
					let i = await n.open({
						purpose: "upload",
						resource: t,
						sender: r
					}, a.sealed), o = i?.source === cH(e) ? tL(i) : null;
					if (!o || this.active.has(o.id)) continue;
					return this.active.add(o.id), o;
				}
			}
		} catch {}
		return null;
	}
	async add(e, t) {
		if (!(e.size <= 4194304)) {
			this.active.add(e.id);
			try {
				let n = await this.writer.prepare({ purpose: "upload" }, {
					...e,
					source: cH(t)
				}, async (e) => e)();
				this.active.has(e.id) && localStorage.setItem(oH + e.id, JSON.stringify({
					created: Date.now(),
					resource: this.resource,
					sealed: n
				}));
			} catch {}
		}
	}
	remove({ id: e }) {
		this.active.delete(e);
		try {
			localStorage.removeItem(oH + e);
		} catch {}
	}
}, 
// src/lib/messaging/files.ts
uH = 50, dH = 3e5, fH = class {
	documents;
	host;
	previews = /* @__PURE__ */ new Map();
	constructor({ backend: e, transport: t, changed: n }, r, i) {
		this.documents = new iH(t, r.id), this.host = {
			changed: n,
			chunks: new SV(t, r.id),
			log: new lH(e, i, _F(r)),
			cachePreview: (e, t) => this.cachePreview(e, t)
		};
	}
	upload(e) {
		return new aH(this.host, e);
	}
	open(e) {
		let t = new AbortController(), n = 0;
		return new ReadableStream({
			pull: async (r) => {
				r.enqueue(await this.host.chunks.fetch(e, n, t)), ++n === SI(e.size) && r.close();
			},
			cancel: () => t.abort()
		}, { highWaterMark: 0 });
	}
	async fetchPreview(e) {
		let t = this.previews.get(e.id);
		if (t) return t;
		let n = await this.host.chunks.fetch(e, 0, { signal: AbortSignal.timeout(dH) }), r = tH(n);
		if (!r || Math.max(r.width, r.height) > 1024) throw new l("file_damaged", "the preview is not a small JPEG image");
		let i = new Blob([n], { type: CV });
		return this.cachePreview(e.id, i), i;
	}
	fetchDocumentPreview(e) {
		return this.documents.fetchPages(e);
	}
	noteQueued(e = []) {
		for (let t of e) this.host.log.remove(t);
	}
	async discard(e) {
		for (let t of [e, e.preview]) t && await this.host.chunks.discard(t);
	}
	cachePreview(e, t) {
		let [n] = this.previews.set(e, t).keys();
		n && this.previews.size > uH && this.previews.delete(n);
	}
}, 
// src/lib/messaging/changelog.ts
pH = 64, mH = 1e6, hH = 6e4, gH = 16, _H = ({ kind: e }) => e === "joined" || e === "left", vH = class e {
	kms;
	resource;
	byAccount = /* @__PURE__ */ new Map();
	suspensions = /* @__PURE__ */ new Set();
	subjects = [];
	restoreDate;
	constructor(e, t) {
		this.kms = e, this.resource = t;
	}
	get count() {
		return this.subjects.length;
	}
	get suspended() {
		return [...this.suspensions];
	}
	listChanged(e) {
		return [...new Set(this.subjects.slice(e))];
	}
	discardCopy() {
		this.subjects.length = 0, this.byAccount.clear(), this.suspensions.clear();
	}
	noteRestore(e) {
		e !== this.restoreDate && this.discardCopy(), this.restoreDate = e;
	}
	findLastChange(e) {
		return Date.parse(this.byAccount.get(e)?.at(-1)?.date ?? "") || 0;
	}
	async refresh() {
		for (let e = !0; e;) {
			let t = this.count, n = await this.fetchPage(t);
			if (!(t > this.count)) {
				for (let e of n.slice(this.count - t)) {
					let t = this.byAccount.get(e.authId) ?? [];
					this.byAccount.set(e.authId, t), t.push(e), this.suspensions.delete(e.authId), e.suspendedUri && this.suspensions.add(e.authId), this.subjects.push(e.authId);
				}
				e = n.length === pH && t < mH;
			}
		}
	}
	async findSuspended(t) {
		let n = new e(this.kms, this.resource);
		return await n.refresh(), n.byAccount.get(t)?.find((e) => e.suspendedUri)?.suspendedUri;
	}
	isLeaver(e) {
		let t = this.byAccount.get(e)?.at(-1);
		return t !== void 0 && (!!t.removed || !t.actorId);
	}
	findAdder(e) {
		return this.byAccount.get(e)?.findLast(({ removed: t, actorId: n }) => !t && n && n !== e)?.actorId ?? "";
	}
	async attributeNotices(e, t = !1) {
		let n = e.filter(_H);
		if (n.length === 0) return e;
		let r = t ? await this.fetchLatest([...new Set(n.flatMap(({ accounts: e }) => e))]) : null;
		return r || await this.refresh(), e.map((e) => {
			if (!_H(e)) return e;
			let t = new Map(e.accounts.map((t) => [t, this.findActor(t, e, r ?? this.byAccount)])), [n = e.sender, i] = new Set(t.values());
			return {
				...e,
				changedBy: t,
				sender: i === void 0 ? n : ""
			};
		});
	}
	async fetchLatest(e) {
		let t = /* @__PURE__ */ new Map();
		for (let n = 0; n < e.length; n += gH) {
			let r = e.slice(n, n + gH), i = await Q(async () => this.kms.queryMembers?.(this.resource, { authIds: r })).catch((e) => {
				if (!Z(e, "bad_request") && !Z(e, "forbidden")) throw e;
			});
			if (!i) return null;
			for (let e of r) t.set(e, i.changes.filter(({ authId: t }) => t === e));
		}
		return t;
	}
	fetchPage(e) {
		return Q(() => this.kms.listChanges(this.resource, e)).catch((e) => {
			if (Z(e, "forbidden")) return [];
			throw e;
		});
	}
	findActor(e, { kind: t, created: n, sender: r }, i) {
		if (e === r && t === "left") return r;
		let a = i.get(e) ?? [], o = ({ date: e }) => Date.parse(e) - n.getTime(), s = a.findLastIndex((e) => o(e) <= 0), c = a.slice(Math.max(s, 0), s + 2).findLast((e) => !!e.removed == (t === "left") && o(e) <= hH);
		return c ? c.actorId ?? e : r.startsWith("unknown@") ? e : r;
	}
}, 
// src/lib/messaging/disputes.ts
yH = {
	added: [],
	removed: []
}, bH = 2592e6, xH = ({ restoreDate: e, confirmedBy: t }) => !t && Date.now() - Date.parse(e) < bH;
async function SH(e, { routed: t, authorized: n, changes: r, fetchTimes: i }) {
	let a = new Set(t.members.map(({ account: e }) => e)), o = new Set(n), s = xH(e) ? [...a].filter((e) => !o.has(e)) : [], c = n.filter((e) => !a.has(e) && !t.departed?.includes(e));
	if (s.length + c.length === 0) return yH;
	let { changed: l } = await i(), u = (t) => {
		let n = Date.parse(l[t] ?? "");
		return n > r.findLastChange(t) && n < Date.parse(e.restoreDate);
	};
	return {
		added: s.filter(u),
		removed: c.filter((e) => u(e) || !(a.has(r.findAdder(e)) || r.isLeaver(e)))
	};
}
var CH = 4;
async function wH(e) {
	let t = e.map(({ account: e, moderator: t }) => `${e} ${t ? "moderator" : "participant"}
`).sort(), n = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(t.join(""))), 0, 16);
	return Array.from(n, (e) => e.toString(16).padStart(2, "0")).join("");
}
async function TH(e, t, n, r = !1) {
	if (t.length > Math.max(200, e.length)) return null;
	let i = [], a;
	for (let e = 0; e === 0 || e < t.length; e += 200) {
		let o = t.slice(e, e + 200), s = r && e + 200 >= t.length, c = await n.queryResource({
			...o.length > 0 && { authIds: o },
			...s && { digest: !0 }
		});
		i.push(...c.authorizations), a = c.memberDigest;
	}
	if (!a) return null;
	let o = i.filter(({ suspended: e }) => !e).sort((e, t) => Date.parse(e.createDate) - Date.parse(t.createDate)), s = new Set(t), c = [...e.filter(({ account: e }) => !s.has(e)), ...o.map((e) => ({
		account: n.accountOf(e),
		moderator: e.role === "moderator",
		addedBy: e.addedBy ?? ""
	}))];
	if (await wH(c) === a) return {
		members: c,
		digest: a
	};
	let l = await n.queryResource({ count: Math.min(200, c.filter(({ moderator: e }) => e).length + CH) }), u = new Set(l.authorizations.filter(({ role: e }) => e === "moderator").map((e) => n.accountOf(e)));
	return c = c.map((e) => ({
		...e,
		moderator: u.has(e.account)
	})), await wH(c) === a ? {
		members: c,
		digest: a
	} : null;
}
// src/lib/messaging/access.ts
var EH = class {
	current = null;
	recovery;
	isRefused = !1;
	services;
	uri;
	requested = 0;
	applied = 0;
	constructor(e, t) {
		this.services = e, this.uri = t;
	}
	fetchResource() {
		return this.adoptResource(this.services.backend.kms.resource(this.uri));
	}
	queryResource(e = {}) {
		return this.adoptResource(this.services.backend.kms.queryMembers(this.uri, e));
	}
	async adoptResource(e) {
		let t = ++this.requested, n = await e.catch((e) => {
			throw Z(e, "forbidden") && t > this.applied && (this.isRefused = !0, this.services.changed()), e;
		});
		if (t > this.applied) {
			this.applied = t, this.recovery = n.recovery, this.isRefused = !1;
			let { open: e = !1, services: r = [], singleAdministrator: i, group: a } = n;
			this.current = {
				open: e,
				services: r,
				...i && { singleAdministrator: i },
				...a && { group: a }
			}, this.services.changed();
		}
		return n;
	}
}, 
// src/lib/messaging/writer.ts
eU = 1e4;
function tU({ authId: e }, t) {
	return e.includes("@") ? e : `${e}@${t.domain}`;
}
var nU = class {
	access;
	services;
	space;
	repairMembers;
	current = null;
	marked = !1;
	constructor(e, t, n) {
		this.repairMembers = n, this.services = e, this.space = t, this.access = new EH(e, _F(t));
	}
	prepare(e, t, n) {
		let { keyring: r, account: i } = this.services.backend, a;
		return async () => {
			let { uri: o, epoch: s } = await this.fetchSendingKey();
			a?.key !== o && (a = await r.seal({
				...e,
				resource: _F(this.space),
				key: o,
				sender: i
			}, t));
			try {
				return await n(a, s);
			} catch (e) {
				throw Z(e, "stale_epoch") && this.forgetKey(), e;
			}
		};
	}
	async markDirect() {
		this.space.peer && !this.marked && (await ER(this.services.backend, _F(this.space), "direct"), this.marked = !0);
	}
	forgetKey() {
		this.current = null;
	}
	async fetchSendingKey() {
		let e = Date.now();
		if (this.current && Math.abs(e - this.current.fetchedAt) < eU) return this.current;
		let { space: t, services: { transport: n, backend: r } } = this;
		if (t.peer && ![t.peer, r.account].map(gF).includes(t.domain)) throw new l("foreign_member", "the KMS of a third organization holds the keys of this direct space");
		let { epoch: i, members: a } = await n.attempt("GET", `/spaces/${t.id}`), o = () => t.peer ? this.access.fetchResource() : this.access.queryResource(), s = await o(), c = t.domain === gF(r.account);
		!t.peer && c && (s.memberCount ?? 0) > a && (await this.repairMembers(), s = await o());
		let { authorizations: u, currentKeyUri: d = "" } = s;
		if (t.peer && u.some((e) => ![t.peer, r.account].includes(tU(e, t)))) throw new l("foreign_member", "a third account has access to this direct space");
		if (s.services?.includes("xmpp") && !uI(t.peer ?? "")) throw new l("foreign_member", "the appliance conceals that this space has an XMPP contact");
		return await this.markDirect(), this.current = {
			uri: d,
			epoch: i,
			fetchedAt: e
		}, this.current;
	}
}, 
// src/lib/messaging/memberpages.ts
rU = 200, iU = class {
	recent = [];
	summary = null;
	revision = 0;
	space;
	access;
	changed;
	constructor(e, t, n) {
		this.space = e, this.access = t, this.changed = n;
	}
	async refresh() {
		let e = await Q(() => this.access.queryResource());
		return this.summary && e.currentKeyUri !== this.summary.currentKeyUri && (this.recent = []), this.summary = e, this.revision++, this.changed(), e;
	}
	get domain() {
		return this.space.domain;
	}
	async listAccounts(e) {
		let t = [];
		if (!e && !this.summary?.foreignCount) return t;
		for (let n = 0;; n += rU) {
			let { authorizations: r } = await Q(() => this.access.queryResource({
				after: n,
				count: rU
			}));
			for (let n of r) {
				let r = tU(n, this.space);
				if (e || gF(r) !== this.domain) t.push(r);
				else if (n.role !== "moderator") return t;
			}
			if (r.length < rU) return t;
		}
	}
	async select(e) {
		if (e.authIds?.length === 0) return [];
		let { authorizations: t } = await Q(() => this.access.queryResource(e)), n = t.map((e) => ({
			account: tU(e, this.space),
			moderator: e.role === "moderator",
			read: 0,
			addedBy: e.addedBy ?? "",
			suspended: e.suspended === !0
		})), r = new Set(n.map(({ account: e }) => e));
		return this.recent = [...n.filter(({ suspended: e }) => !e), ...this.recent.filter(({ account: e }) => !r.has(e))].slice(0, 200), this.changed(), n;
	}
};
// src/lib/messaging/roles.ts
async function aU({ backend: e, transport: t }, n) {
	let r = `/spaces/${n.id}/roles`, { epoch: i, challenge: a } = await t.attempt("GET", r), o = E(T(await e.kms.certifyRoles(_F(n), a)));
	return {
		before: i,
		after: (await t.attempt("PUT", r, {
			epoch: i,
			ticket: o
		})).epoch
	};
}
// src/lib/messaging/members.ts
var oU = 50, sU = 1e3, cU = class {
	changes;
	pages;
	restored = null;
	disputes = yH;
	services;
	space;
	writer;
	path;
	positions = /* @__PURE__ */ new Map();
	listed = null;
	version = {
		changes: 0,
		readSum: 0
	};
	absent = [];
	requests = 0;
	readState;
	checkedRestore = null;
	constructor(e, t, n, r) {
		this.readState = r, this.pages = new iU(t, n.access, e.changed), this.services = e, this.space = t, this.writer = n, this.changes = new vH(e.backend.kms, _F(t)), this.path = `/spaces/${t.id}/members`;
	}
	get current() {
		return this.isPaged ? this.pages.recent : this.listed?.map((e) => ({
			...e,
			read: this.positions.get(e.account) ?? 0
		})) ?? this.restored;
	}
	get isListed() {
		return this.listed !== null || this.pages.summary !== null;
	}
	get isLarge() {
		return !this.space.peer && this.readState().members > 1e3;
	}
	get isPaged() {
		return this.isLarge && this.services.backend.pagesMembers === !0;
	}
	get suspended() {
		return this.absent;
	}
	get hasExternal() {
		if (this.isPaged) return !!this.pages.summary?.foreignCount;
		let e = gF(this.services.backend.account);
		return this.listed?.some(({ account: t }) => gF(t) !== e) ?? !1;
	}
	async list() {
		let e = ++this.requests, t = await this.services.transport.call("GET", this.path), n = await this.confirmDepartures(t.departed ?? []), r = await this.completeDepartures(n), i = (await this.fetchAuthorizations()).toSorted((e, t) => Date.parse(e.createDate) - Date.parse(t.createDate));
		this.changes.noteRestore(this.writer.access.recovery?.restoreDate), await this.changes.refresh();
		let a = this.space.peer ? [] : this.changes.suspended, o = i.map((e) => ({
			account: tU(e, this.space),
			role: e.role
		}));
		this.adoptPositions(t);
		let s = o.map(({ account: e, role: t }) => ({
			account: e,
			moderator: t === "moderator",
			addedBy: this.changes.findAdder(e)
		}));
		return e !== this.requests && this.listed || this.adoptList(s, a, this.changes.count), this.services.changed(), !this.isGuest && !this.space.peer && await this.repair({
			...t,
			departed: n
		}, o, r), s.map((e) => ({
			...e,
			read: this.positions.get(e.account) ?? 0
		}));
	}
	async selectUnlisted(e) {
		let t = /* @__PURE__ */ new Set();
		for (let n = 0; n < e.length; n += 200) {
			let { authorizations: r } = await this.writer.access.queryResource({ authIds: e.slice(n, n + 200) });
			for (let e of r) t.add(tU(e, this.space));
		}
		return e.filter((e) => !t.has(e));
	}
	async load(e = !0) {
		if (!this.isPaged) return void (await this.update(e) || await this.list());
		let { memberCount: t, group: n, recovery: r } = await this.pages.refresh();
		e && await this.repairRoles();
		let { role: i, members: a } = this.readState(), o = r?.restoreDate ?? "";
		if (this.disputes.added.length + this.disputes.removed.length > 0) return void await this.list();
		if (i !== "moderator" || this.isGuest || this.checkedRestore === o) return;
		let s = await this.fetchSummary();
		((t !== a || s.group !== n?.id || s.departed) && !this.listed || r && xH(r)) && await this.list(), this.checkedRestore = o;
	}
	async settleDepartures() {
		if (!this.isLarge) return void await this.list();
		let { epoch: e, departed: t } = await this.fetchSummary(), n = await this.completeDepartures((t ?? []).filter((e) => gF(e) !== this.space.domain));
		n.length > 0 && await this.submitRepair({
			epoch: e,
			remove: n
		});
	}
	fetchSummary(e = 0) {
		return this.services.transport.call("GET", `${this.path}?summary=true&read=${e}`);
	}
	add(...e) {
		return this.authorize("participant", e);
	}
	promote(...e) {
		return this.authorize("moderator", e);
	}
	async demote(e) {
		this.checkGroup(), this.checkHost();
		let t = (await Q(() => this.writer.access.queryResource({ authIds: [e] }))).authorizations[0]?.uri;
		if (!t) throw new l("not_found", `${e} is not a member of the space`);
		await Q(() => this.services.backend.kms.demoteModerator(t)).catch((e) => {
			throw Z(e, "conflict") ? new l("last_moderator", "the space needs a moderator; appoint another one first") : e;
		}), await Q(() => aU(this.services, this.space));
	}
	async remove(e) {
		this.checkGroup();
		let t = e === this.services.backend.account, n = (e) => (n) => {
			if (!t || !Z(n, e)) throw n;
		};
		t || this.checkHost(), this.isGuest || await this.deauthorize(e).catch(n("forbidden")), await this.change({ remove: [e] }).catch(n("not_found"));
	}
	noteRead(e, t) {
		this.positions.set(e, Math.max(t, this.positions.get(e) ?? 0));
	}
	async update(e, t = !0) {
		let { listed: n, version: { changes: r }, writer: { access: i }, isLarge: a } = this;
		if (!n || this.disputes.added.length + this.disputes.removed.length > 0) return !1;
		let [o, s] = [++this.requests, i.recovery?.restoreDate], c = await this.services.transport.call("GET", `${this.path}?summary=true${a ? "&digest=true" : ""}`);
		if (!c.digest || c.departed) return !1;
		await this.changes.refresh();
		let { count: l, suspended: u } = this.changes, d = await TH(n, this.changes.listChanged(r), {
			queryResource: (e) => Q(() => i.queryResource(e)),
			accountOf: (e) => tU(e, this.space)
		}, a);
		return o === this.requests ? i.recovery?.restoreDate !== s || (c.group ?? "") !== (i.current?.group?.id ?? "") ? !1 : (d && this.adoptList(d.members, this.space.peer ? [] : u, l), this.services.changed(), !d || d.digest !== c.digest && !this.isGuest && !this.space.peer ? t ? (await new Promise((e) => setTimeout(e, sU)), this.update(e, !1)) : !1 : ((c.readSum ?? 0) !== this.version.readSum && (e || n.length <= oU) && (this.adoptPositions(await this.services.transport.call("GET", this.path)), this.services.changed()), !0)) : !0;
	}
	adoptList(e, t, n) {
		[this.listed, this.version.changes] = [e, n], this.absent = t.filter((t) => !e.some((e) => e.account === t));
	}
	adoptPositions({ members: e }) {
		for (let { account: t, read: n = 0 } of e) this.noteRead(t, n);
		this.version.readSum = e.reduce((e, { read: t = 0 }) => e + t, 0);
	}
	get isGuest() {
		return this.space.domain !== gF(this.services.backend.account);
	}
	get trustsRoles() {
		let { recovery: e } = this.writer.access;
		return this.disputes.added.length + this.disputes.removed.length === 0 && !(e && xH(e));
	}
	async repairRoles() {
		return this.isGuest || !this.trustsRoles ? null : aU(this.services, this.space).catch(() => null);
	}
	checkHost() {
		if (this.isGuest) throw new l("forbidden", `only accounts of ${this.space.domain} can change the members of this space`);
	}
	async confirmDepartures(e) {
		let t = (e) => gF(e) === this.space.domain;
		return e.some(t) && await this.changes.refresh(), e.filter((e) => !t(e) || !this.space.peer && e !== this.services.backend.account && this.changes.isLeaver(e));
	}
	async completeDepartures(e) {
		let t = [];
		for (let n of this.isGuest ? [] : e) await this.deauthorize(n).then(() => t.push(n), () => void 0);
		return t;
	}
	checkGroup() {
		if (this.space.peer) throw new l("bad_request", "the members of a direct space cannot change");
	}
	async fetchAuthorizations() {
		return (await Q(() => this.writer.access.fetchResource())).authorizations;
	}
	async prepareChange(e) {
		let t = await this.writer.access.queryResource({ authIds: e });
		return t.fixed && await ER(this.services.backend, t.uri, "group"), t;
	}
	async repair({ epoch: e, members: t, departed: n, group: r = "" }, i, a) {
		let o = this.writer.access.current?.group?.id ?? "";
		if (r !== o) {
			await this.services.transport.attempt("PUT", `/spaces/${this.space.id}/group`, { group: o }).catch(() => void 0);
			return;
		}
		let s = new Map(t.map((e) => [e.account, e.role])), c = new Set(i.map((e) => e.account)), { recovery: l } = this.writer.access, u = l ? await SH(l, {
			routed: {
				epoch: e,
				members: t,
				departed: n
			},
			authorized: [...c],
			changes: this.changes,
			fetchTimes: () => this.services.transport.call("GET", `${this.path}/times`)
		}).catch(() => null) : yH;
		if (!u) return;
		u !== this.disputes && this.services.changed(), this.disputes = u;
		let d = [...n ?? [], ...u.removed], f = [...s.keys()].filter((e) => !c.has(e) && !u.added.includes(e)).concat(a), p = i.filter(({ account: e }) => !s.has(e) && !d.includes(e)), m = (e) => e.filter(({ role: e }) => e === "moderator").map(({ account: e }) => e).sort().join(), h = m(i) === m(t) ? null : await this.repairRoles();
		if (h && h.before !== e) return;
		h && (p = p.map(({ account: e }) => ({
			account: e,
			role: "participant"
		})));
		let g = h?.after ?? e;
		f.length > 0 && await this.submitRepair({
			epoch: g,
			remove: f.slice(0, mF)
		}), p.length > 0 && await this.submitRepair({
			epoch: g,
			add: p.slice(0, mF)
		}), h && p.length > 0 && await this.repairRoles();
	}
	submitRepair(e) {
		return this.services.transport.attempt("PATCH", this.path, e).catch(() => void 0);
	}
	async authorize(e, t) {
		this.checkGroup(), this.checkHost();
		for (let n = 0; n < t.length; n += 200) await this.authorizeBatch(e, t.slice(n, n + 200));
	}
	async authorizeBatch(e, t) {
		let { authorizations: n, memberCount: r = 0 } = await Q(() => this.prepareChange(t)), i = new Set(n.map((e) => tU(e, this.space))), a = t.length - i.size;
		if (a > 0 && r + a > 1e4) throw new l("too_large", `a space has at most ${pF} members`, 0, "too-many-members");
		await Q(() => this.services.backend.kms.authorize(_F(this.space), t, e));
		try {
			await this.change({ add: t.map((t) => ({
				account: t,
				role: e
			})) });
		} catch (e) {
			if (!aI(e)) for (let e of t) i.has(e) || await this.deauthorize(e);
			throw e;
		}
	}
	async deauthorize(e) {
		let { kms: t } = this.services.backend;
		await Q(async () => {
			let n = (await this.prepareChange([e])).authorizations[0]?.uri;
			n && await t.deauthorize(n);
		});
	}
	async change(e) {
		this.writer.forgetKey();
		try {
			await this.services.transport.call("PATCH", this.path, e);
		} catch (t) {
			let n = Z(t, "forbidden") ? await this.repairRoles() : null;
			if (!n || n.after === n.before) throw t;
			await this.services.transport.call("PATCH", this.path, e);
		}
	}
};
function lU({ unread: e, read: t, sequence: n, mentioned: r }) {
	return e ?? {
		threads: n > t ? [{
			thread: 0,
			first: t + 1,
			last: n,
			count: n - t
		}] : [],
		mentions: r > t ? [{
			thread: 0,
			sequence: r
		}] : []
	};
}
// src/lib/messaging/reads.ts
var uU = 300, dU = 3e4, fU = 2e3, pU = ({ sequence: e, updated: t }) => ({
	sequence: e,
	createdAt: Date.parse(t)
}), mU = class {
	held = /* @__PURE__ */ new Set();
	services;
	path;
	arrivals = /* @__PURE__ */ new Map();
	joinedThreads = /* @__PURE__ */ new Map();
	marks;
	unverified;
	latest;
	state;
	computed = null;
	queue = Promise.resolve();
	retryTimer;
	awaitedEvents = [];
	isSyncQueued = !1;
	needsFetch = !1;
	hasFetched = !1;
	constructor(e, t) {
		this.services = e, this.state = t, this.path = `/spaces/${t.id}`, this.latest = pU(t), this.marks = new Map(e.backend.marks?.get(t.id)), this.unverified = new Map(this.marks);
	}
	get snapshot() {
		return this.computed ??= function(e, t, n) {
			let r = lU(e), i = new Map(r.threads.map((e) => [e.thread, e])), a = new Map(r.mentions.map((e) => [e.sequence, e]));
			for (let [e, { read: t }] of n) {
				let n = i.get(e);
				n && t < n.last ? i.set(e, {
					...n,
					first: Math.max(n.first, t + 1)
				}) : i.delete(e);
			}
			for (let { sequence: r, thread: o, mention: s, deleted: c } of t) {
				if (s || a.delete(r), c || r <= Math.max(e.sequence, n.get(o)?.read ?? 0)) continue;
				let { first: t = r, last: l = r, count: u = 0 } = i.get(o) ?? {};
				i.set(o, {
					thread: o,
					first: Math.min(t, r),
					last: Math.max(l, r),
					count: u + 1
				}), s && a.set(r, {
					thread: o,
					sequence: r
				});
			}
			let o = ({ thread: e, sequence: t }) => {
				let r = n.get(e);
				return !r || t > r.read && !r.mentions.includes(t);
			};
			return {
				...r,
				threads: [...i.values()].sort((e, t) => t.last - e.last),
				mentions: [...a.values()].filter(o).sort((e, t) => t.sequence - e.sequence)
			};
		}(this.state, this.arrivals.values(), this.marks), this.computed;
	}
	get canFollow() {
		return this.state.unread?.followed !== void 0;
	}
	isFollowing(e) {
		return e === 0 || this.joinedThreads.has(e) || (this.state.unread?.followed?.includes(e) ?? !0);
	}
	setFollowing(e, t) {
		return this.enqueueWrite(() => this.services.transport.call("PATCH", `${this.path}/settings/read`, {
			thread: e,
			follow: t
		}));
	}
	listRelevantThreads() {
		return this.snapshot.threads.filter(({ thread: e }) => this.isFollowing(e) || this.hasMention(e));
	}
	findThread(e) {
		return this.snapshot.threads.find((t) => t.thread === e);
	}
	getPosition(e) {
		let t = this.findThread(e);
		return t ? t.first - 1 : [...this.arrivals.keys()].reduce((e, t) => Math.max(e, t), this.state.sequence);
	}
	countUnread(e) {
		return e === void 0 ? this.listRelevantThreads().reduce((e, { count: t }) => e + t, 0) : this.findThread(e)?.count ?? 0;
	}
	hasMention(e) {
		return this.snapshot.mentions.some((t) => t.thread === (e ?? t.thread));
	}
	markRead(e, t, n = []) {
		this.marks.set(e, (
		// src/lib/messaging/unread.ts
		function(e, t) {
			return {
				read: Math.max(t.read, e?.read ?? 0),
				mentions: [.../* @__PURE__ */ new Set([...e?.mentions ?? [], ...t.mentions])].slice(-200),
				latest: e && e.latest.sequence >= t.latest.sequence ? e.latest : t.latest
			};
		})(this.marks.get(e), {
			read: t,
			mentions: n,
			latest: this.latest
		})), this.saveMarks(), this.invalidate(), this.enqueueSync();
	}
	markUnread(e, t) {
		return this.held.add(e), this.enqueueWrite(() => this.services.transport.call("PATCH", `${this.path}/settings/read`, {
			thread: e,
			unread: t
		}));
	}
	async markAllRead() {
		let { threads: e } = this.snapshot;
		if (this.services.backend.cache?.isConnected === !1) for (let { thread: t, last: n } of e) this.markRead(t, n);
		else await this.enqueueWrite(() => this.services.transport.call("PATCH", `${this.path}/settings`, { read: e[0]?.last ?? 0 }));
		this.held.clear();
	}
	scheduleSync() {
		this.needsFetch = !0, this.enqueueSync();
	}
	noteEvent() {
		return this.awaitedEvents = this.awaitedEvents.filter((e) => Date.now() - e < fU), !this.awaitedEvents.shift() && (this.scheduleSync(), !0);
	}
	enqueueSync() {
		!this.isSyncQueued && this.services.backend.tracksThreads && (this.isSyncQueued = !0, this.queue = this.queue.then(async () => {
			this.isSyncQueued = !1, (this.needsFetch || this.marks.size !== 0) && (clearTimeout(this.retryTimer), await this.synchronize().catch((e) => {
				this.needsFetch = !0, this.unverified = new Map([...this.marks, ...this.unverified]), aI(e) && (this.retryTimer = setTimeout(() => this.scheduleSync(), dU));
			}), await new Promise((e) => setTimeout(e, uU)));
		}));
	}
	noteMessage({ sequence: e, version: t, thread: n = 0, replies: r, kind: i, sender: a, accounts: o, revision: s, created: c, deletedBy: l }) {
		let { account: u } = this.services.backend;
		if (!this.services.backend.tracksThreads || (e > this.latest.sequence && (this.latest = {
			sequence: e,
			createdAt: Date.parse(c)
		}), a === u && (n > 0 || r === 1) && this.joinThread(n || e, t), t <= (this.arrivals.get(e)?.version ?? this.state.version) || a === u)) return;
		let d = i === "text" && vF(o ?? [], u);
		l && this.findThread(n) && this.scheduleSync(), this.arrivals.set(e, {
			sequence: e,
			version: t,
			thread: n,
			mention: d,
			deleted: !!l || i !== "text"
		}), d && s && e <= this.state.sequence && this.findThread(n) && this.scheduleSync(), this.invalidate();
	}
	noteState(e) {
		e.sequence === this.latest.sequence && (this.latest = pU(e)), !this.hasFetched && e.version >= this.state.version && this.adoptState(e), (this.hasFetched && JSON.stringify(lU(e)) !== JSON.stringify(lU(this.state)) || this.marks.size > 0 || this.hasFetched && this.arrivals.size > 0) && this.scheduleSync();
	}
	rewind(e) {
		this.arrivals.clear(), this.joinedThreads.clear(), this.unverified = new Map([...this.marks, ...this.unverified]), this.latest = pU(e), this.adoptState(e), this.marks.size > 0 && this.scheduleSync();
	}
	joinThread(e, t) {
		t <= this.state.version || this.isFollowing(e) || (this.joinedThreads.set(e, t), this.scheduleSync());
	}
	enqueueWrite(e) {
		let t = this.queue.then(() => this.synchronize(e));
		return this.queue = t.catch(() => void 0), t;
	}
	async synchronize(e) {
		await this.dropLostMarks();
		let t = [...this.marks];
		for (let [e, n] of t) await this.sendMark(e, n);
		await e?.();
		let n = e || this.needsFetch ? null : function(e, t, n) {
			let r = ({ sequence: t, version: r, thread: i }, a) => t === e.sequence + a + 1 && r === e.version + a + 1 && t <= (n.get(i)?.read ?? 0), i = t.at(-1);
			return !i || !e.unread || e.unread.threads.some(({ thread: e }) => n.has(e)) || !t.every(r) ? null : {
				...e,
				sequence: i.sequence,
				version: i.version
			};
		}(this.state, [...this.arrivals.values()], new Map(t));
		this.needsFetch = !1;
		let r = n ?? await this.services.transport.call("GET", this.path);
		for (let [e, n] of t) this.marks.get(e) === n && this.marks.delete(e);
		this.saveMarks(), this.holdRewoundThreads(r), this.hasFetched = !0, this.adoptState(r);
	}
	async dropLostMarks() {
		for (let [e, { latest: t }] of this.unverified) {
			let n = await this.services.transport.call("GET", `${this.path}/messages/${t.sequence}`).catch((e) => {
				if (!Z(e, "not_found")) throw e;
			});
			(!n || Date.parse(n.created) > t.createdAt) && this.marks.delete(e), this.unverified.delete(e);
		}
	}
	saveMarks() {
		this.services.backend.marks?.set(this.state.id, this.marks);
	}
	async sendMark(e, { read: t, mentions: n }) {
		this.awaitedEvents.push(Date.now()), await this.services.transport.call("PATCH", `${this.path}/settings/read`, {
			thread: e,
			read: t,
			mentions: n
		}).catch((e) => {
			if (this.awaitedEvents = [], this.needsFetch = !0, !Z(e, "not_found")) throw e;
		});
	}
	holdRewoundThreads({ unread: e }) {
		let t = this.state.unread?.threads;
		if (t && e) for (let { thread: n, first: r } of e.threads) r < (t.find((e) => e.thread === n)?.first ?? this.state.sequence + 1) && this.held.add(n);
	}
	adoptState(e) {
		let t = this.computed && JSON.stringify([this.computed, this.joinedThreads.size]);
		this.state = e, e.sequence > this.latest.sequence && (this.latest = pU(e));
		for (let { sequence: t, version: n } of this.arrivals.values()) n <= e.version && this.arrivals.delete(t);
		for (let [t, n] of this.joinedThreads) n <= e.version && this.joinedThreads.delete(t);
		this.computed = null, t && t === JSON.stringify([this.snapshot, this.joinedThreads.size]) || this.services.changed();
	}
	invalidate() {
		this.computed = null, this.services.changed();
	}
};
// src/lib/messaging/timeline.ts
function hU(e, t) {
	let n = 0;
	for (let r = e.length; n < r;) {
		let i = n + r >> 1;
		e[i].sequence < t ? n = i + 1 : r = i;
	}
	return n;
}
var gU = class {
	fetchPage;
	changed;
	known = [];
	floor = 1e400;
	expired = 0;
	reloads = 0;
	sorted = null;
	loading = null;
	constructor(e, t) {
		this.fetchPage = e, this.changed = t;
	}
	get messages() {
		return this.sorted ??= this.listKnown(this.floor), this.sorted;
	}
	get loaded() {
		return this.floor !== 1e400;
	}
	get more() {
		return this.floor > 0;
	}
	loadOlder() {
		return this.more ? (this.loading ??= this.loadPage().finally(() => {
			this.loading = null;
		}), this.loading) : Promise.resolve();
	}
	find(e) {
		let t = this.known[hU(this.known, e)];
		return t?.sequence === e ? t : void 0;
	}
	listKnown(e = 0, t = 1e400) {
		return this.known.slice(hU(this.known, e), hU(this.known, t + 1));
	}
	merge(e) {
		if (e.sequence <= this.expired && !e.deleted) return;
		let t = this.find(e.sequence);
		(t?.version ?? 0) >= e.version || (this.known.splice(hU(this.known, e.sequence), +!!t, e), this.sorted = null);
	}
	expire(e) {
		this.expired = Math.max(this.expired, e);
		let t = this.known.splice(0, hU(this.known, e + 1));
		return this.sorted = null, t.filter((e) => e.replies > 0);
	}
	reload() {
		this.reloads++, this.known = [], this.floor = 1e400, this.expired = 0, this.sorted = null, this.loadOlder().catch(() => void 0);
	}
	async loadPage() {
		let { reloads: e } = this, { messages: t, more: n } = await this.fetchPage(this.loaded ? this.floor : 0);
		if (e !== this.reloads) return this.loadPage();
		for (let e of t) this.merge(e);
		this.floor = n ? t[0]?.sequence ?? 0 : 0, this.sorted = null, this.changed();
	}
}, 
// src/lib/messaging/space.ts
_U = class {
	webhooks = /* @__PURE__ */ new Map();
	id;
	resource;
	members;
	files;
	reads;
	reactions;
	offline;
	writer;
	services;
	path;
	peer;
	domain;
	timelines = /* @__PURE__ */ new Map();
	state;
	title = {
		data: "",
		text: ""
	};
	updated = {
		text: "",
		at: 0
	};
	constructor(e, t) {
		this.services = e, this.state = t, this.id = t.id, this.peer = t.peer ?? "", this.domain = t.domain, this.resource = _F(t), this.path = `/spaces/${t.id}`, this.reads = new mU(e, t), this.reactions = new oR(e, this.path, this.resource), this.offline = new yV(t.id, e.backend.cache), this.writer = new nU(e, t, () => this.members.settleDepartures()), this.members = new cU(e, t, this.writer, () => this.state), this.files = new fH(e, t, this.writer);
	}
	get info() {
		let { peer: e, title: { text: t }, state: { moderated: n, role: r, external: i, members: a, sequence: o, expired: s, read: c, mentioned: l, notify: u } } = this, d = this.domain === gF(this.services.backend.account) ? "" : this.domain;
		return {
			host: d,
			unreachable: this.state.unreachable === !0,
			title: t ?? "",
			titleUnreadable: t === null,
			peer: e,
			moderated: n,
			moderator: r === "moderator" && !e,
			members: a,
			external: i || d !== "" || this.members.hasExternal,
			archived: this.state.archived === !0,
			peerGone: this.state.peerGone === !0,
			sequence: o,
			expired: s,
			read: c,
			unread: Math.max(0, o - c),
			mentioned: l > c,
			notify: u,
			updated: new Date(this.updatedAt)
		};
	}
	timeline(e = 0) {
		let t = this.timelines.get(e) ?? new gU((t) => this.history({
			thread: e,
			before: t
		}), this.services.changed);
		return this.timelines.set(e, t), t;
	}
	async history({ thread: e = 0, before: t = 0, after: n = 0, limit: r = 50 } = {}) {
		return this.loadPage(() => this.services.transport.call("GET", `${this.path}/messages?thread=${e}&before=${t}&after=${n}&limit=${r}`), (i) => vV(i, {
			thread: e,
			before: t,
			after: n,
			limit: r
		}));
	}
	async fetchMessage(e) {
		return (await this.loadPage(async () => ({
			messages: [await this.services.transport.call("GET", `${this.path}/messages/${e}`)],
			more: !1
		}), (t) => function(e, t) {
			let n = e.messages.filter((e) => e.sequence === t);
			return n.length > 0 ? {
				messages: n,
				more: !1
			} : void 0;
		}(t, e))).messages[0];
	}
	async edit(e, t) {
		let n = {
			...t,
			files: e.content?.files ?? []
		};
		eR(n);
		let r = e.revision + 1;
		return this.absorbOne(await Q(this.writer.prepare({
			purpose: "message",
			message: e.id,
			thread: e.thread,
			revision: r
		}, n, (t, i) => this.services.transport.attempt("PUT", `${this.path}/messages/${e.sequence}`, {
			epoch: i,
			revision: r,
			content: t,
			mentions: n.mentions
		}))));
	}
	async delete(e) {
		return this.absorbOne(await this.services.transport.call("DELETE", `${this.path}/messages/${e.sequence}`));
	}
	async react(e, ...t) {
		let n = (t, n = 0) => this.services.transport.attempt("PUT", `${this.path}/messages/${e.sequence}/reactions`, {
			epoch: n,
			content: t
		});
		return this.absorbOne(await Q(t.length === 0 ? n : this.writer.prepare(tR(e), { emoji: t }, n)));
	}
	async setTitle(e) {
		return iR(e), Q(this.writer.prepare({ purpose: "title" }, { text: e }, (e, t) => this.services.transport.attempt("PUT", `${this.path}/title`, {
			epoch: t,
			content: e
		})));
	}
	async markRead(e = this.state.sequence) {
		e <= this.state.read || (await this.services.transport.call("PATCH", `${this.path}/settings`, { read: e }), this.noteRead(this.services.backend.account, e));
	}
	async setNotify(e) {
		await this.services.transport.call("PATCH", `${this.path}/settings`, { notify: e }), this.state = {
			...this.state,
			notify: e
		}, this.services.changed();
	}
	get access() {
		return this.writer.access;
	}
	get updatedAt() {
		let e = this.state.updated;
		return e !== this.updated.text && (this.updated = {
			text: e,
			at: Date.parse(e)
		}), this.updated.at;
	}
	get favorite() {
		return this.state.favorite === !0;
	}
	get hidden() {
		return this.state.sequence < (this.state.hiddenUntil ?? 0);
	}
	get retention() {
		return this.state.retention;
	}
	get pinned() {
		return this.state.pinned ?? [];
	}
	setFavorite(e) {
		return this.services.transport.call(e ? "PUT" : "DELETE", `${this.path}/settings/favorite`);
	}
	setHidden(e) {
		return this.services.transport.call(e ? "PUT" : "DELETE", `${this.path}/settings/hidden`);
	}
	setPinned(e, t) {
		return this.services.transport.call(t ? "PUT" : "DELETE", `${this.path}/messages/${e}/pin`);
	}
	listLoaded() {
		return [...this.timelines.values()].flatMap((e) => e.listKnown());
	}
	async submit({ id: e, thread: t, content: n }) {
		return this.absorbOne(await this.writer.prepare({
			purpose: "message",
			message: e,
			thread: t
		}, n, (r, i) => this.services.transport.attempt("POST", `${this.path}/messages`, {
			id: e,
			epoch: i,
			thread: t,
			content: r,
			mentions: n.mentions,
			files: wI(n.files)
		}))());
	}
	async update(e) {
		let t = this.state;
		if (e.unreachable) return this.state = {
			...t,
			unreachable: !0
		}, this.services.changed();
		if (this.writer.markDirect().catch(() => void 0), e.epoch < t.epoch) return;
		this.state = {
			...e,
			sequence: Math.max(e.sequence, t.sequence),
			read: Math.max(e.read, t.read),
			mentioned: Math.max(e.mentioned, t.mentioned)
		}, this.reads.noteState(e), e.epoch !== t.epoch && this.writer.forgetKey(), e.expired > t.expired && this.discardExpired(e.expired);
		let { title: n } = e;
		if (!n) this.title = {
			data: "",
			text: ""
		};
		else if (n.content.data !== this.title.data) {
			let e = (await this.services.backend.keyring.open({
				purpose: "title",
				resource: this.resource,
				sender: n.sender
			}, n.content))?.text;
			this.title = {
				data: n.content.data,
				text: typeof e == "string" ? e : null
			};
		}
		this.services.changed();
	}
	takeSnapshot(e) {
		return {
			state: {
				...this.state,
				version: e,
				external: this.info.external,
				unread: this.state.unread && this.reads.snapshot
			},
			title: this.title,
			access: this.access.current
		};
	}
	restore({ title: e, access: t, members: n = null }) {
		this.title = e.text === null ? {
			data: "",
			text: null
		} : e, this.access.current = t, this.members.restored = n, this.offline.isRestored = !0;
	}
	async reconcile(e) {
		let { offline: t, state: n } = this, r = await t.verify((e) => this.fetchAfter(e)), i = t.isRestored && e.version !== n.version;
		if (e.epoch !== n.epoch && (this.members.restored = null), t.isRestored) {
			let r = this.reads.getPosition(0);
			this.state = e, this.reads.noteState(e), t.isRestored = !1, (e.sequence > n.sequence || r !== this.reads.getPosition(0)) && t.generation++;
		}
		!r || i && t.hasFetched ? this.rewind(e) : this.mergeMessages(r), this.services.changed();
	}
	async fetchAfter(e) {
		let t = await this.services.transport.call("GET", `${this.path}/history?limit=200&after=${e}`);
		return {
			messages: await this.decryptMessages(t.messages),
			more: t.more
		};
	}
	rewind(e) {
		this.state = e, this.title.text === null && (this.title = {
			data: "",
			text: null
		}), this.writer.forgetKey(), this.reads.rewind(e), this.members.changes.discardCopy(), this.reactions.discard(), this.offline.generation++;
		for (let e of this.timelines.values()) e.reload();
	}
	async decryptMessages(e) {
		let { keyring: t, showsQuotes: n, defersReactions: r } = this.services.backend, i = await Promise.all(e.map((e) => Q(() => rR(t, this.resource, e))));
		for (let { sender: e, webhook: t, sequence: n } of i) t && n > (this.webhooks.get(e)?.sequence ?? 0) && this.webhooks.set(e, {
			...t,
			sequence: n
		});
		let a = i.map((e) => n && e.content?.quote ? {
			...e,
			content: function(e, t) {
				let { text: n, quote: r } = e;
				if (!r) return e;
				let i = n.slice(n.lastIndexOf("\n") + 1), a = /^> \u21a9 <@[\w.:-]+@[a-z0-9.-]+> (https?:\/\/[\w.:[\]-]{1,260})\//.exec(i)?.[1];
				return !a || i !== yL(r, t, a) ? e : {
					...e,
					text: n.slice(0, -i.length).replace(/\n\n$/, "")
				};
			}(e.content, this.id)
		} : e);
		for (let { sequence: e, deleted: t } of i) t && this.reactions.discard(e, e);
		let o = r ? a : await Promise.all(a.map((e) => this.reactions.complete(e)));
		return this.members.changes.attributeNotices(o, this.members.isLarge);
	}
	async absorb(e) {
		let { account: t } = this.services.backend, n = await this.decryptMessages(e);
		for (let e of n) {
			let { sequence: n, kind: r, accounts: i, created: a } = e;
			this.timelines.get(e.thread)?.merge(e), n > this.state.sequence && (this.state = {
				...this.state,
				sequence: n,
				updated: a.toJSON()
			}), r === "text" && vF(i, t) && (this.state = {
				...this.state,
				mentioned: Math.max(this.state.mentioned, n)
			});
		}
		for (let t of e) this.reads.noteMessage(t);
		for (let { sender: t, sequence: n } of e) this.noteRead(t, n);
		return n;
	}
	async absorbReactions(e, t) {
		let n = this.reactions.apply(e, t);
		if (this.services.backend.defersReactions) return n.catch(() => void 0), this.services.changed(), [];
		let r = await n;
		return r ? (this.mergeMessages([r]), this.services.changed(), [r]) : null;
	}
	noteRead(e, t) {
		this.advanceRead(e, t), this.services.changed();
	}
	noteOwnRead(e) {
		this.advanceRead(this.services.backend.account, e), this.reads.noteEvent() && this.services.changed();
	}
	advanceRead(e, t) {
		this.members.noteRead(e, t), e === this.services.backend.account && t > this.state.read && (this.state = {
			...this.state,
			read: t
		});
	}
	discardExpired(e) {
		this.reactions.discard(0, e);
		let t = [...this.timelines.values()].flatMap((t) => t.expire(e));
		for (let { sequence: e } of t) this.fetchMessage(e).catch(() => void 0);
	}
	async loadPage(e, t) {
		let n = await this.offline.load(async () => {
			let { messages: t, more: n } = await e();
			return {
				messages: await this.absorb(t),
				more: n
			};
		}, t);
		return this.mergeMessages(n.messages), n;
	}
	mergeMessages(e) {
		for (let t of e) this.timelines.get(t.thread)?.merge(t);
	}
	async absorbOne(e) {
		return (await this.absorb([e]))[0];
	}
}, 
// src/lib/messaging/statuses.ts
vU = 6e4, yU = class {
	services;
	known = /* @__PURE__ */ new Map();
	timer;
	constructor(e) {
		this.services = e;
	}
	get(e = this.services.backend.account) {
		let { text: t = "", silencedUntil: n = 0 } = this.known.get(e) ?? {};
		return {
			text: t,
			silencedUntil: n > Date.now() ? n : 0
		};
	}
	isSilenced(e) {
		return this.get(e).silencedUntil > 0;
	}
	async update(e) {
		let { text: t, silencedUntil: n } = {
			...this.get(),
			...e
		}, r = {
			text: t,
			silencedUntil: n ? new Date(n) : void 0
		};
		this.noteStatuses([await this.services.transport.call("PUT", "/status", r)]);
	}
	noteStatuses(e) {
		for (let { account: t, revision: n, text: r = "", silencedUntil: i } of e) n === 0 ? this.known.delete(t) : n > (this.known.get(t)?.revision ?? 0) && this.known.set(t, {
			revision: n,
			text: r,
			silencedUntil: Date.parse(i ?? "") || 0
		});
		this.reportChange();
	}
	close() {
		clearTimeout(this.timer);
	}
	reportChange() {
		clearTimeout(this.timer);
		let e = [...this.known.values()].map(({ silencedUntil: e }) => e - Date.now()).filter((e) => e > 0);
		e.length > 0 && (this.timer = setTimeout(() => this.reportChange(), Math.min(vU, ...e))), this.services.changed();
	}
}, 
// src/lib/messaging/client.ts
bU = (e) => e.map((e) => ({
	account: e,
	role: "participant"
})), xU = class e {
	account;
	directory;
	outbox;
	activity;
	statuses;
	push;
	services;
	retentionDays = 0;
	hasWhiteboards = !1;
	isListed = !1;
	eventListeners = /* @__PURE__ */ new Set();
	channel;
	socket;
	followers = /* @__PURE__ */ new Map();
	listeners = {
		change: /* @__PURE__ */ new Set(),
		message: /* @__PURE__ */ new Set(),
		left: /* @__PURE__ */ new Set(),
		close: /* @__PURE__ */ new Set()
	};
	resyncTimer;
	resyncFailures = 0;
	changePending = !1;
	wasConnected = !1;
	closed = !1;
	closing;
	constructor(e) {
		let t = () => this.scheduleChange();
		this.account = e.account, this.services = {
			backend: e,
			transport: new sI(e),
			changed: t
		}, this.channel = new uV(this.services), this.statuses = new yU(this.services), this.push = new rz(this.services.transport), this.directory = new _I(this.services), this.outbox = new nz(e.outbox, (e) => this.services.transport.watchRequest(this.fetchSpace(e.space).then((t) => t.submit(e))), t), this.socket = new gV(e.origin, this.services.transport, {
			connected: () => {
				this.wasConnected && this.directory.expire(), this.wasConnected = !0, this.resync();
			},
			disconnected: () => {
				this.activity.reset(), t();
			},
			received: (e) => this.handleEvent(e)
		}), this.activity = new SF(this.socket, t);
	}
	static async start(t) {
		let n = new e(t);
		return await n.listSpaces(), await n.outbox.flush(), n.socket.connect(), n;
	}
	static restore(t, { spaces: n, people: r, retentionDays: i }) {
		let a = new e(t);
		a.retentionDays = i, a.directory.restore(r);
		for (let e of n) a.follow(e.state).space.restore(e);
		return a.socket.connect(), {
			client: a,
			listed: Promise.all([a.listSpaces(), a.outbox.flush()])
		};
	}
	get spaces() {
		return [...this.followers.values()].map(({ space: e }) => ({
			space: e,
			at: e.updatedAt
		})).sort((e, t) => t.at - e.at).map(({ space: e }) => e);
	}
	get connected() {
		return this.socket.connected;
	}
	on(e, t) {
		return this.listeners[e].add(t), () => void this.listeners[e].delete(t);
	}
	getSpace(e) {
		return this.followers.get(e)?.space;
	}
	getVersion(e) {
		return this.followers.get(e)?.version ?? 0;
	}
	async createGroup({ title: e, members: t, moderated: n = !1 }) {
		if (iR(e), t.length >= 1e4) throw new l("too_large", `a space has at most ${pF} members`, 0, "too-many-members");
		let r = t.slice(0, mF - 1), { kms: i, keyring: a } = this.services.backend, { uri: o, currentKeyUri: s = "" } = await Q(() => i.createResource({
			authIds: r,
			moderated: n,
			count: 1
		}));
		n && r.length === 1 && await Q(() => ER(this.services.backend, o, "group"));
		let c = await Q(() => a.seal({
			purpose: "title",
			resource: o,
			key: s,
			sender: this.account
		}, { text: e })), u = await this.register({
			id: o.slice(-36),
			kind: "group",
			moderated: n,
			title: c,
			members: bU(r)
		});
		return await u.members.add(...t.slice(r.length)), u;
	}
	async openDirect(e) {
		let t = this.spaces.find((t) => t.info.peer === e);
		if (t) return t;
		let { uri: n } = await Q(() => this.services.backend.kms.createResource({
			authIds: [e],
			moderated: !0,
			count: 1
		}));
		return await Q(() => ER(this.services.backend, n, "direct")), this.register({
			id: n.slice(-36),
			kind: "direct",
			members: bU([e])
		});
	}
	async send(e, { thread: t = 0, ...n }) {
		eR(n);
		let r = r7();
		return await this.outbox.add({
			id: r,
			space: e.id,
			thread: t,
			content: n,
			error: ""
		}), e.files.noteQueued(n.files), r;
	}
	search(e) {
		return iV(this.channel, this.spaces, e);
	}
	export(e) {
		return new wR(this.services, this.directory).write(() => this.listSpaces().then(() => this.spaces), e);
	}
	reconnect() {
		this.closed || (this.socket.connect(), this.activity.reset(), this.scheduleChange());
	}
	close() {
		if (this.closing) return this.closing;
		this.closed = !0, this.closing = Promise.resolve(), clearTimeout(this.resyncTimer), this.socket.close(), this.statuses.close();
		let e = () => {
			this.outbox.close(), this.emit("close");
		};
		return this.services.backend.storesOutbox === !1 ? (this.closing = fD(this.outbox.flush().catch(() => void 0).then(() => this.outbox.drain())).finally(e), this.closing.catch((e) => console.warn("Sotto: the client has closed with unsent messages", e))) : e(), this.closing;
	}
	async signOut() {
		await this.close().catch(() => void 0), await this.services.backend.agent.signOut();
	}
	emit(e, ...t) {
		if (!(this.closed && e !== "close")) for (let n of [...this.listeners[e]]) try {
			n(...t);
		} catch (e) {
			(globalThis.reportError ?? console.error)(e);
		}
	}
	scheduleChange() {
		this.changePending || (this.changePending = !0, queueMicrotask(() => {
			this.changePending = !1, this.emit("change");
		}));
	}
	async register(e) {
		let t = await this.services.transport.call("POST", "/spaces", e);
		if (!(e.kind === "group" ? t.id === e.id : t.peer === e.members?.[0]?.account)) throw new l("sealed", "the appliance returned another space");
		let n = this.follow(t);
		return await n.refresh(t), n.space;
	}
	async fetchSpace(e) {
		let t = this.getSpace(e);
		if (t) return t;
		let n = await this.services.transport.call("GET", `/spaces/${encodeURIComponent(e)}`), r = this.follow({
			...n,
			id: e
		});
		return await r.refresh(n), r.space;
	}
	async reloadSpace(e) {
		await this.followers.get(e)?.refresh();
	}
	follow(e) {
		let t = this.followers.get(e.id);
		if (t) return t;
		if (!hF(e.id)) throw new l("sealed", "malformed space ID");
		let n = new _U(this.services, e), r = new TR(n, this.isListed ? {
			version: e.joinedVersion,
			sequence: e.joinedSequence
		} : {
			version: e.version,
			sequence: e.sequence
		}, this.services.transport, (e, t) => {
			t && this.activity.noteTyping(n.id, e.thread, e.sender, !1), this.emit("message", n, e, t);
		});
		return this.followers.set(e.id, r), r;
	}
	drop(e) {
		let t = this.getSpace(e);
		t && (this.followers.delete(e), this.emit("left", t), this.scheduleChange());
	}
	async listSpaces() {
		let e = new Set(this.followers.keys()), t = [];
		for (let e = !0; e;) {
			let n = await this.services.transport.call("GET", `/spaces?limit=200&after=${t.at(-1)?.id ?? ""}`).catch((e) => {
				throw Z(e, "not_found") ? new l("no_messaging") : e;
			});
			this.retentionDays = n.retentionDays ?? 0, this.hasWhiteboards = n.whiteboards ?? !1, t.push(...n.spaces), e = n.more && n.spaces.length > 0;
		}
		for (let { id: n } of t) e.delete(n);
		for (let t of e) this.drop(t);
		t.some((e) => e.unreachable) && this.resyncLater();
		let n = t.map((e) => {
			let t = this.follow(e), n = this.guard(e.id, this.refreshSpace(t, e));
			return t.space.info.host ? void 0 : n;
		});
		this.isListed = !0, this.scheduleChange(), await Promise.all(n);
	}
	async refreshSpace(e, t) {
		await e.refresh(t), (e.space.members.isListed || e.space.access.isRefused) && !t?.unreachable && await e.space.members.load(!1);
	}
	resync() {
		clearTimeout(this.resyncTimer), this.resyncTimer = void 0, this.scheduleChange(), Promise.all([this.listSpaces(), this.outbox.flush()]).then(() => {
			this.resyncTimer === void 0 && (this.resyncFailures = 0);
		}, () => this.resyncLater());
	}
	resyncLater() {
		!this.closed && this.socket.connected && (this.resyncTimer ??= setTimeout(() => this.resync(), oI(this.resyncFailures++)));
	}
	guard(e, t) {
		return t.catch((t) => {
			Z(t, "not_found") ? this.drop(e) : d(t).code !== "forbidden" && this.resyncLater();
		});
	}
	handleEvent(e) {
		for (let t of this.eventListeners) t(e);
		switch (e.type) {
			case "resync": return this.activity.refreshDetails(), this.resync();
			case "person": return this.directory.expire(e.account);
			case "presence": return this.activity.notePresence(e.account, e.state, e.activity);
			case "status": return this.statuses.noteStatuses(e.statuses ?? []);
			case "typing": return this.activity.noteTyping(e.space, e.thread ?? 0, e.account, !0);
			case "preview": return this.getSpace(e.space)?.files.documents.noteRendered();
			case "read": return e.account === this.account ? this.getSpace(e.space)?.noteOwnRead(e.sequence) : this.getSpace(e.space)?.noteRead(e.account, e.sequence);
			case "reactions":
				this.guard(e.space, this.followers.get(e.space)?.receiveReactions(e.sequence, e.reactions) ?? this.fetchSpace(e.space));
				return;
			case "space":
			case "message": {
				let t = this.followers.get(e.space), n = t ? e.type === "message" ? t.receive(e.message) : this.refreshSpace(t) : this.fetchSpace(e.space);
				this.guard(e.space, n);
			}
		}
	}
}, 
// src/lib/messaging/keyring.ts
SU = 4096, CU = class {
	connect;
	caches = /* @__PURE__ */ new WeakMap();
	constructor(e) {
		this.connect = e;
	}
	async seal(e, t) {
		let n = (await this.findKey(e))?.key;
		if (!n) throw new l("forbidden", "the KMS does not release the key for this space");
		return {
			key: e.key,
			data: await hL(n, e, t)
		};
	}
	async open(e, t) {
		let n = {
			...e,
			key: t.key
		}, r = await this.findKey(n);
		return r && wL(await _L(r.key, n, t.data), r.origin);
	}
	async findKey(e) {
		let { key: t, resource: n, scope: r = "" } = e, i = /^(kms:\/\/[a-z0-9.-]+\/)keys\/[0-9a-f-]{36}$/.exec(t)?.[1];
		if (!i || !n.startsWith(i)) return null;
		let a = await this.connect(), o = this.caches.get(a) ?? /* @__PURE__ */ new Map();
		this.caches.set(a, o);
		let s = o.get(r + t);
		s || (o.size >= SU && o.clear(), s = a.derivationKey(t).then(async ({ resourceUri: e, key: t, origin: n = {} }) => ({
			resource: e,
			origin: n,
			key: await fL(r ? await pL(t) : t)
		})), o.set(r + t, s));
		try {
			let t = await s;
			return t.resource === n && CL(e, t.origin) ? t : null;
		} catch (e) {
			if (o.delete(r + t), ["forbidden", "bad_request"].includes(d(e).code)) return null;
			throw e;
		}
	}
}, wU = class {
	vault;
	lock;
	constructor(e, t) {
		this.vault = e, this.lock = t;
	}
	list() {
		return this.lock(async () => this.read(await this.readDevice()));
	}
	add(e) {
		return this.modify((t) => {
			if (t.some(({ id: t }) => t === e.id)) return t;
			if (t.length >= 200) throw new l("outbox_full");
			return [...t, e];
		});
	}
	setError(e, t, n, r) {
		return this.modify((i) => i.map((i) => i.id === e ? {
			...i,
			error: t,
			reason: n,
			subject: r
		} : i));
	}
	remove(e) {
		return this.modify((t) => t.filter((t) => t.id !== e));
	}
	async readDevice() {
		let e = await this.vault.get("session");
		if (!e) throw new l("unauthorized");
		return e.grant.device.id;
	}
	async read(e) {
		let t = await this.vault.get("outbox");
		if (t?.device !== e) return [];
		let n = await crypto.subtle.decrypt({
			name: "AES-GCM",
			iv: t.iv
		}, t.key, t.data);
		return JSON.parse(new TextDecoder().decode(n));
	}
	modify(e) {
		return this.lock(async () => {
			let t = await this.readDevice(), n = e(await this.read(t));
			if (n.length === 0) return await this.vault.delete("outbox"), n;
			let r = await crypto.subtle.generateKey({
				name: "AES-GCM",
				length: 256
			}, !1, ["encrypt", "decrypt"]), i = crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(12));
			return await this.vault.put("outbox", {
				device: t,
				key: r,
				iv: i,
				data: await crypto.subtle.encrypt({
					name: "AES-GCM",
					iv: i
				}, r, v(JSON.stringify(n)))
			}), n;
		});
	}
}, 
// sdk/src/messaging.ts
TU = 3e3, EU = /* @__PURE__ */ new Map();
async function eW(e, t, n) {
	let r = `sotto ${e}`, i = (e) => (t) => navigator.locks.request(`${r} ${e}`, t), a = (t, n) => fetch(e + String(t), n), o = await by(r);
	t && await aW(o, a, t);
	let s = new BroadcastChannel(r), c = {
		state: cP,
		device: "",
		client: null
	}, l = new aF({
		origin: e,
		vault: o,
		deviceName: function(e) {
			let t = (t) => t.find(([t]) => t.test(e))?.[1] ?? "";
			return [t(cy), t(ly)].filter(Boolean).join(" · ");
		}(navigator.userAgent),
		fetch: a,
		alone: i("account"),
		tell: () => s.postMessage(""),
		eraseSiteData: async () => function() {
			try {
				for (let e of Object.keys(localStorage)) e.startsWith(oH) && localStorage.removeItem(e);
			} catch {}
		}(),
		readEnrollmentToken: async () => n,
		changed(e) {
			c.state = e, e.device !== c.device && c.client?.close();
		}
	});
	return await l.start(), s.onmessage = () => void l.reload(), {
		agent: l,
		vault: o,
		lock: i,
		session: c
	};
}
async function tW({ server: e, credentials: t, secondFactorCode: n, showConfirmationCode: r, identityFingerprint: i, enrollmentToken: a }) {
	let { origin: o } = new URL(e), { agent: s, vault: c, lock: l, session: u } = await eW(o, i, a);
	if (await s.check(), !u.state.user) {
		let { email: r, password: i } = await t();
		await (n ? new uF(s.pendingSignIn).signInWithCode(r, i, n) : s.signIn(r, i)).catch(SM(e));
	}
	await nW(s, r), u.device = u.state.device;
	let d = await oW(o, s, c, l("outbox"));
	return u.client = d, addEventListener("online", () => d.reconnect()), dP(() => void s.active()), d;
}
async function nW(e, t) {
	let n = new lF(e.confirmationHost);
	if (!t) return void await n.readOwn().catch(() => null);
	await rW(n, await n.readOwn(), t);
}
async function rW(e, t, n) {
	if (t) {
		n(t.code);
		do
			await new Promise((e) => setTimeout(e, TU));
		while (await e.readOwn().catch(() => t));
	}
}
async function iW({ server: e, code: t }) {
	let { origin: n } = new URL(e), r = EU.get(n) ?? new lF((await eW(n)).agent.confirmationHost);
	EU.set(n, r), await r.confirm(t);
}
async function aW(e, t, n) {
	let r = await e.get("trust") ?? await uM(t);
	if (!r) throw new l("no_accounts");
	await e.put("trust", await lM(r, n));
}
async function oW(e, t, n, r, { storesOutbox: i = !0 } = {}) {
	return xU.start({
		origin: e,
		agent: t,
		storesOutbox: i,
		account: await t.accountName(),
		keyring: new CU(() => t.keys()),
		outbox: new wU(n, r),
		kms: {
			resource: async (e) => (await t.keys()).resource(e),
			queryMembers: async (e, n) => (await t.keys()).queryMembers(e, n),
			createResource: async (e) => (await t.keys()).createResource(e),
			authorize: async (...e) => (await t.keys()).authorize(...e),
			markResource: async (e, n) => (await t.keys()).markResource(e, n),
			listChanges: async (e, n) => (await t.keys()).listChanges(e, n),
			deauthorize: async (e) => (await t.keys()).deauthorize(e),
			demoteModerator: async (e) => (await t.keys()).demoteModerator(e),
			certifyRoles: async (e, n) => (await t.keys()).certifyRoles(e, n)
		}
	});
}
// sdk/src/bot.ts
function sW() {
	let e = Promise.resolve();
	return (t) => {
		let n = e.then(t);
		return e = n.catch(() => void 0), n;
	};
}
async function cW({ server: e, id: t, key: n, identityFingerprint: r, showConfirmationCode: i }) {
	let a = (e) => console.warn(`sotto: waiting for an officer to confirm the sign-in of ${t} with the code ${e}`);
	return lW(e, r, async (e) => {
		await e.signInWithKey(t, await i7(n));
		let r = new lF(e.confirmationHost);
		await rW(r, await r.readOwn().catch(() => null), i ?? a);
	});
}
async function lW(e, t, n) {
	let { origin: r } = new URL(e), i = (e, t) => fetch(r + String(e), t), a = Ty();
	t && await aW(a, i, t);
	let o = null, s = new aF({
		origin: r,
		vault: a,
		deviceName: "",
		fetch: i,
		alone: sW(),
		tell: () => void 0,
		changed({ user: e }) {
			e || o?.close();
		}
	});
	try {
		await s.start(), await n(s).catch(SM(e)), o = await oW(r, s, a, sW(), { storesOutbox: !1 });
	} catch (e) {
		throw s.stop(), e;
	}
	return o.on("close", () => s.stop()), o;
}
// sdk/src/signed.ts
function uW({ server: e, assertion: t, identityFingerprint: n }) {
	return lW(e, n, async (e) => {
		await e.pendingSignIn.start(), await e.pendingSignIn.step("/v1/session/signed", { assertion: t });
		for (let t of ["pointerdown", "keydown"]) globalThis.addEventListener?.(t, () => void e.active(), { passive: !0 });
	});
}
export { l as Failure, aP as Meeting, s as SottoRoom, iW as confirmSignIn, cW as connectBot, tW as connectMessaging, uW as connectSignedUser, wj as isBot, oP as join, Cz as locateMatches, sP as resetLinks };
