// \0rolldown/runtime.js
var ge = Object.defineProperty, e = (e, t) => {
	let n = Object.setPrototypeOf({}, null);
	for (var r in e) ge(n, r, {
		get: e[r],
		enumerable: !0
	});
	return t & 1 || ge(n, Symbol.toStringTag, { value: "Module" }), t & 2 ? n : Object.preventExtensions(n);
}, _e = /* @__PURE__ */ ((e) => typeof require < "u" ? require : typeof Proxy < "u" ? new Proxy(e, { get: (e, t) => (typeof require < "u" ? require : e)[t] }) : e)(function(e) {
	if (typeof require < "u") return require.apply(this, arguments);
	throw Error("Calling `require` for \"" + e + "\" in an environment that doesn't expose the `require` function. See https://rolldown.rs/in-depth/bundling-cjs#require-external-modules for more details.");
}), 
// src/lib/meeting/frame.ts
ve = "sotto room 1", 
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
			this.port = e, e.onmessage = ({ data: t }) => void this.handleMessage(t, e), a.contentWindow?.postMessage(ve, n.origin, [t]);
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
	for (let n of e) t += String.fromCharCode(n);
	return btoa(t).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}
function w(e) {
	try {
		let t = atob(e.replaceAll("-", "+").replaceAll("_", "/")), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	} catch {
		throw D();
	}
}
function T(e) {
	return [...e].map((e) => e.toString(16).padStart(2, "0")).join("");
}
async function E(e) {
	return new Uint8Array(await crypto.subtle.digest("SHA-256", e));
}
var D = () => new l("sealed", "malformed message"), O = class {
	bytes;
	at = 0;
	constructor(e) {
		this.bytes = e;
	}
	get left() {
		return this.bytes.length - this.at;
	}
	take(e) {
		if (e > this.left) throw D();
		return this.at += e, new Uint8Array(this.bytes.subarray(this.at - e, this.at));
	}
	integer(e) {
		let t = this.take(e).reduce((e, t) => e * 256 + t, 0);
		if (!Number.isSafeInteger(t)) throw D();
		return t;
	}
	bytes16() {
		return this.take(this.integer(2));
	}
	end() {
		if (this.left > 0) throw D();
	}
}, 
// src/lib/trace.ts
k = 400, ee = [];
function A(e, t) {
	ee.push(`${(performance.now() / 1e3).toFixed(3)} ${e}${t === void 0 ? "" : " " + String(t)}`), ee.length > k && ee.splice(0, ee.length - k);
}
// src/lib/e2ee/frames.ts
var te = (e, t) => !!e && e.participant === t?.participant && e.source === t.source, ne = (e, t) => (e - t | 0) > 0, 
// src/lib/e2ee/playout.ts
re = 20, ie = 1e4, ae = 1e3;
async function oe(e, t) {
	for (let n = performance.now();;) {
		let r = e?.getSynchronizationSources?.()[0]?.rtpTimestamp, i = performance.now() - n;
		if (r === void 0 ? i >= ae : ne(r, t) || i >= ie) return;
		await new Promise((e) => setTimeout(e, re));
	}
}
// src/lib/e2ee/sframe/worker.ts?worker&inline
var se = "(function(){function x(e){let t=new Uint8Array(e.reduce((e,t)=>e+t.length,0)),n=0;for(let r of e)t.set(r,n),n+=r.length;return t}function w(e,t){let n=new Uint8Array(t);for(let r=t-1;e>0&&r>=0;r--,e=Math.floor(e/256))n[r]=e%256;return n}function j(e){return Uint8Array.from(e.match(/../g)??[],e=>parseInt(e,16))}function r(e){let t=0;for(;e[4*t]===239;)t++;if(e[4*t]!==111||t>32)return null;let n=[],r=4*t+1;for(let i=0;i<t;i++){let t=e[4*i+1]<<16|e[4*i+2]<<8|e[4*i+3],a=r+(t&1023);if(a>e.length)return null;n.push({offset:t>>10,data:e.subarray(r,a)}),r=a}return{redundant:n,primary:e.subarray(r)}}function i({redundant:e,primary:t}){let n=e.filter(({data:e})=>e.length<=1023);return x([n.flatMap(({offset:e,data:t})=>{let n=e<<10|t.length;return[239,n>>16,n>>8&255,n&255]}),[111],...n.map(({data:e})=>e),t])}let a=[`opus`,`red`,`vp8`,`vp9`,`h264`,`av1`],o=e=>a.find(t=>t===e?.toLowerCase())??null;function s(e){return new Map(e.split(/^m=/m).slice(1).map(e=>{let t=e.split(/\\r?\\n/,1)[0].split(` `).slice(3).map(Number).flatMap(t=>{let n=o(RegExp(`^a=rtpmap:${t} (\\\\w+)/`,`m`).exec(e)?.[1]);return n&&(n!==`red`||e.startsWith(`audio`))?[{payloadType:t,codec:n}]:[]});return[/^a=mid:(\\S+)/m.exec(e)?.[1]??``,t]}))}let c=e=>e[3]===157&&e[4]===1&&e[5]===42;var l=class{direction;sendsVP8;constructor(e){this.direction=e}identify({data:e,type:t},{mimeType:n,payloadType:i},a){if(n){let e=n.toLowerCase()===`video/red`?null:o(n.split(`/`)[1]);return e===`opus`&&i===63?`red`:e}return i===void 0?t===`audio`?a.some(({codec:e})=>e===`red`)&&r(e)?`red`:`opus`:this.direction===`receive`?`unlabeled`:(t===`key`&&(this.sendsVP8=c(e)),a.find(({codec:e})=>this.sendsVP8===void 0||this.sendsVP8===(e===`vp8`))?.codec??null):a.find(e=>e.payloadType===i)?.codec??null}};let u=(e,t)=>!!e&&e.participant===t?.participant&&e.source===t.source,d=(e,t)=>(e-t|0)>0;function f(e,t){let n=p(e),r=p(t);return x([[(n?7+n:e)<<4|(r?7+r:t)],w(e,n),w(t,r)])}function p(e){if(e<8)return 0;let t=1;for(;e>=256**t;)t++;return t}function m(e){let t=e[0];if(t===void 0)return null;let n=1,r=t=>{if(t<8)return t;let r=0;for(let i=7;i<t;i++)r=r*256+(e[n++]??NaN);return r},i=r(t>>4),a=r(t&15);return Number.isSafeInteger(i)&&Number.isSafeInteger(a)?{kid:i,counter:a,length:n}:null}function h(e){let t=crypto.subtle.importKey(`raw`,e,`HKDF`,!1,[`deriveKey`,`deriveBits`]);return e.fill(0),t}var g=class e{kid;key;salt;constructor(e,t,n){this.kid=e,this.key=t,this.salt=n}static async derive(t,n){let r=e=>({name:`HKDF`,hash:`SHA-256`,salt:/* @__PURE__ */ new Uint8Array,info:x([new TextEncoder().encode(e),w(n,8),w(4,2)])}),[i,a]=await Promise.all([crypto.subtle.deriveKey(r(`SFrame 1.0 Secret key `),t,{name:`AES-GCM`,length:128},!1,[`encrypt`,`decrypt`]),crypto.subtle.deriveBits(r(`SFrame 1.0 Secret salt `),t,96)]);return new e(n,i,new Uint8Array(a))}async encrypt(e,t,n){let r=f(this.kid,e),i=await crypto.subtle.encrypt(this.buildParameters(e,r,t),this.key,n);return x([r,new Uint8Array(i)])}async decrypt(e,t,n){let r=this.buildParameters(e.counter,n.subarray(0,e.length),t);try{return new Uint8Array(await crypto.subtle.decrypt(r,this.key,n.subarray(e.length)))}catch{return null}}buildParameters(e,t,n){let r=w(e,12);for(let e=0;e<12;e++)r[e]^=this.salt[e];return{name:`AES-GCM`,iv:r,additionalData:x([t,n])}}};let _=4096;var v=class{highest=-1;seen=new Uint8Array(_);arrivals=[];isFresh(e){return e>this.highest||e>this.highest-4096&&!this.seen[e%4096]}accept(e,t){if(!this.isFresh(e))return!1;for(let t=Math.max(this.highest+1,e-_);t<e;t++)this.seen[t%_]=0;return this.highest=Math.max(this.highest,e),this.seen[e%_]=1,e>this.highest-512&&(this.arrivals[e%512]=t),!0}findArrival(e){return e>this.highest-512?this.arrivals[e%512]:void 0}};let y=[`microphone`,`camera`,`screen`,`screen-audio`];function b(e){let t=y[Math.floor(e/2**20)];return t===`camera`||t===`screen`}var e=class{sendMode=`nothing`;acceptsPlaintext=!1;epochs=/* @__PURE__ */ new Map;counters=/* @__PURE__ */ new Map;latest=-1;nextEpoch=null;addEpoch({epoch:e,baseKey:t,ownLeaf:n,senders:r}){e<=this.latest?t.fill(0):(this.latest=e,this.nextEpoch?.notify(),this.nextEpoch=null,this.epochs.set(e%256,{epoch:e,ownLeaf:n,senders:r,baseKey:h(t),contexts:/* @__PURE__ */ new Map}),setTimeout(()=>{for(let[t,n]of this.epochs)n.epoch<e&&this.epochs.delete(t)},1e4))}findContext(e){let t=this.epochs.get(e%256);if(!t)return null;let n=t.contexts.get(e);if(!n){let r=y[Math.floor(e/2**20)],i=t.senders.get(e>>8&4095);if(r===void 0||i===void 0)return null;let a=t.baseKey.then(t=>g.derive(t,e));n={origin:{participant:i,source:r},key:a,window:new v},t.contexts.set(e,n)}return n}async awaitContext(e){let t=e-this.latest&255;if(this.epochs.get(this.latest%256)?.ownLeaf!==-1||t===0||t>8)return null;if(!this.nextEpoch){let e;this.nextEpoch={added:new Promise(t=>{e=t}),notify:e},setTimeout(e,2e3)}return await this.nextEpoch.added,this.findContext(e)}async encrypt(e,t,n){let r=typeof this.sendMode==`number`?this.epochs.get(this.sendMode%256):void 0;if(!r||r.epoch!==this.sendMode||r.ownLeaf>4095)return null;let i=y.indexOf(e)<<20|r.ownLeaf<<8|r.epoch%256,a=this.findContext(i);if(!a)return null;let o=this.counters.get(i)??0;return this.counters.set(i,o+1),(await a.key).encrypt(o,t,n)}};function S(e){let t=[];for(let n=0;n<e.length;){let r=e[n++],i=e.subarray(n,r&4?++n:n),a=e.length-n;if(r&2){a=0;for(let t=0,r=!0;r;t++){let i=e[n++];if(i===void 0||t===4)return[];a|=(i&127)<<7*t,r=i>127}}if(a<0||n+a>e.length)return[];t.push({type:r>>3&15,extension:i,payload:e.subarray(n,n+a)}),n+=a}return t}function C({type:e,extension:t,payload:n}){let r=[e<<3|(t.length?4:0)|2,...t],i=n.length;for(;i>127;i>>=7)r.push(i&127|128);return r.push(i),[r,n]}let t={id:5,split(e){let t=S(e),n=t.at(-1);if(!n)return null;let r=t.find(e=>e.type===1);return{plaintext:e,wrap:e=>x([...r?C(r):[],...C({type:6,extension:n.extension,payload:e})])}},extract:e=>S(e).filter(e=>e.type===6).map(e=>({ciphertext:e.payload}))},T=[0,0,0,1];function E(e,t){for(let n=e.indexOf(1,t+2);n>=0;n=e.indexOf(1,n+1))if(e[n-1]===0&&e[n-2]===0)return n+1;return-1}function D(e){let t=[];for(let n=E(e,0);n>=0;){let r=E(e,n),i=r<0?e.length:r-3;for(;i>n&&e[i-1]===0;)i--;let a=e.subarray(n,i),o=(a[0]??0)&31;if(o===1||o===5)return{parameterSets:t,slice:a};(o===7||o===8)&&t.push(a),n=r}return null}function O(e){let t=0;for(let n=1;n<=4;n++)t=t<<8|(e[n]??0);let n=0;for(let e=0;e<3;e++){if(n>=32)return 0;n+=2*Math.clz32(t<<n)+1}let r=1+Math.ceil(n/8);return n>32||r>e.length?0:r}function k(e){let t=[],n=0;for(let r=e.indexOf(0);r>=0;r=e.indexOf(0,r+1))e[r+1]!==0||(e[r+2]??4)>3||(t.push(e.subarray(n,r+2),Uint8Array.of(3)),n=++r+1);return t.push(e.subarray(n)),t}function A(e){let t=[],n=0;for(let r=e.indexOf(3,2);r>=0;r=e.indexOf(3,r+1))e[r-1]===0&&e[r-2]===0&&(t.push(e.subarray(n,r)),n=r+1);return n===0?e:x([...t,e.subarray(n)])}function n(e){return{id:e,split:e=>({plaintext:e,wrap:e=>e}),extract:e=>[{ciphertext:e}]}}function M(e){let t=(e[0]??0)&1?1:10;return e.length<t?null:e.subarray(0,t)}let N={opus:n(1),vp8:{id:2,split(e){let t=M(e);return t&&{prefix:t,plaintext:e.subarray(t.length),wrap:e=>x([t,e])}},extract(e){let t=M(e);return t?[{prefix:t,ciphertext:e.subarray(t.length)}]:[]}},vp9:n(3),h264:{id:4,split(e){let t=D(e),n=t?O(t.slice):0;return!t||n===0?null:{plaintext:e,wrap:e=>x([...t.parameterSets.flatMap(e=>[T,e]),T,...k(x([t.slice.subarray(0,n),e,[128]]))])}},extract(e){let t=D(e);if(!t)return[];let n=A(t.slice),r=O(n);return r>0&&n.at(-1)===128?[{ciphertext:n.subarray(r,-1)}]:[]}},av1:t};function P(e,t){return x([[e.id],t??[]])}var F=class{request;interrupted=!1;requestedAt=-1/0;constructor(e){this.request=e}noteDropped(e){e.type!==`audio`&&(this.interrupted=!0)}checkDecodable(e){if(e.type!==`delta`&&(this.interrupted=!1),!this.interrupted)return!0;let t=performance.now();return t-this.requestedAt>=500&&(this.requestedAt=t,this.request()),!1}};let I={kind:`forged`},L={kind:`undecryptable`},R=()=>({decrypted:0,plaintext:0,forged:0,replayed:0,undecryptable:0}),z=0;var B=class{ring;mid;slot=z++;recovery;gate;counts=R();origin=null;originLead=0;keyFrameRepeatedAt=-1/0;constructor(e,t,n,r){this.ring=e,this.mid=t,this.gate=r,this.recovery=new F(n)}async process(e){if(e.data.length===0)return null;let t={slot:this.slot,rtpTimestamp:e.rtpTimestamp,time:performance.now()},n=await this.decryptFrame(e,t);if(n.kind===`repeat`)return this.classifyRepeat(e,t,n.first),null;let r=e.data;if(n.kind===`decrypted`){this.counts.decrypted++,this.voteForOrigin(n.origin),r=n.data;let t=await this.gate.admit(e,n.origin);if((!t||this.gate.needsKeyFrame(n.origin))&&this.recovery.noteDropped(e),!t)return null}else if(this.ring.acceptsPlaintext)this.counts.plaintext++;else return this.counts[n.kind]++,this.recovery.noteDropped(e),null;return this.recovery.checkDecodable(e)?(this.gate.notePassed(e,n.kind===`decrypted`?n.origin:null),r):null}takeReport(){if(Object.values(this.counts).every(e=>e===0))return null;let e={mid:this.mid,origin:this.origin,...this.counts};return this.counts=R(),this.origin=null,this.originLead=0,e}voteForOrigin(e){this.originLead===0&&(this.origin=e),this.originLead+=u(this.origin,e)?1:-1}classifyRepeat(e,t,n){if(n?.slot===t.slot&&n.rtpTimestamp===t.rtpTimestamp)return;this.recovery.noteDropped(e);let r=n!==void 0&&t.time-n.time<=2e3;r&&e.type===`key`&&(this.keyFrameRepeatedAt=t.time);let i=t.time-this.keyFrameRepeatedAt<=2e3;(!r||n.slot===t.slot&&!i)&&this.counts.replayed++}async decryptFrame({codec:e,data:t},n){return e===null?L:e===`red`?this.decryptRED(t,n):e===`unlabeled`?this.decryptUnlabeled(t,n):this.decryptUnits(N[e],N[e].extract(t),n)}async decryptUnlabeled(e,t){let n=L;for(let r of[N.vp8,N.vp9,N.av1,N.h264]){let i=r.extract(e),a=i[0]&&m(i[0].ciphertext);if(!a||!b(a.kid))continue;let o=await this.decryptUnits(r,i,t);if(o.kind===`decrypted`||o.kind===`repeat`)return o;o.kind===`forged`&&(n=o)}return n}async decryptUnits(e,t,n){let r=L;for(let i of t){let t=await this.decryptUnit(e,i,n);if(t.kind!==`decrypted`)return t;if(r.kind!==`decrypted`)r=t;else if(u(r.origin,t.origin))r={...t,data:x([r.data,t.data])};else return I}return r}async decryptRED(e,t){let n=r(e);if(!n)return L;let a=await this.decryptUnit(N.opus,{ciphertext:n.primary},t);if(a.kind!==`decrypted`)return a;let o=[];for(let{offset:e,data:r}of n.redundant){let n=m(r),i=n&&this.ring.findContext(n.kid);if(!i||!u(i.origin,a.origin)||!i.window.isFresh(n.counter))continue;let s=await this.decryptUnit(N.opus,{ciphertext:r},{...t,rtpTimestamp:t.rtpTimestamp-e>>>0});s.kind===`decrypted`?o.push({offset:e,data:s.data}):s.kind===`forged`&&this.counts.forged++}return{...a,data:i({redundant:o,primary:a.data})}}async decryptUnit(e,{ciphertext:t,prefix:n},r){let i=m(t),a=i&&(this.ring.findContext(i.kid)??await this.ring.awaitContext(i.kid));if(!a)return L;let o=await(await a.key).decrypt(i,P(e,n),t);return o?a.window.accept(i.counter,r)?{kind:`decrypted`,origin:a.origin,data:n?x([n,o]):o}:{kind:`repeat`,first:a.window.findArrival(i.counter)}:I}};async function V(){let e=new TextEncoder().encode(`IETF SFrame WG`),t=new TextEncoder().encode(`draft-ietf-sframe-enc`),n=j(`9901234567b7412c2513a1b66dbb48841bbaf17f598751176ad847681a69c6d0b091c07018ce4adb34eb`),r=await g.derive(await h(j(`000102030405060708090a0b0c0d0e0f`)),291),i=m(n);return i!==null&&(await r.encrypt(17767,e,t)).join()===n.join()&&(await r.decrypt(i,e,n))?.join()===t.join()&&await r.decrypt(i,t,n)===null}var H=class{ring;recovery;sentBlocks=[];sentPlaintext;paused=!1;resumedAt=null;malformed=0;constructor(e,t){this.ring=e,this.recovery=new F(t)}async process(e,t){if(e.data.length===0)return null;let n=this.ring.sendMode===`plaintext`;if(n&&this.awaitsKeyFrame(e))return null;this.paused=this.ring.sendMode===`nothing`,this.resumedAt=null,this.sentPlaintext===!n&&this.recovery.noteDropped(e),this.sentPlaintext=n;let r=n?e.data:await this.encryptFrame(e,t);return r?this.recovery.checkDecodable(e):this.recovery.noteDropped(e),r}takeFailure(){return this.malformed<50?!1:(this.malformed=0,!0)}awaitsKeyFrame(e){return!this.paused||this.recovery.checkDecodable(e)?!1:(this.resumedAt??=performance.now(),performance.now()-this.resumedAt<2e3)}async encryptFrame(e,t){return e.codec===null||e.codec===`unlabeled`?this.dropMalformed():e.codec===`red`?this.encryptRED(e,t):this.encryptWithLayout(N[e.codec],e.data,t)}dropMalformed(){return this.malformed++,null}async encryptWithLayout(e,t,n){let r=e.split(t);if(!r)return this.dropMalformed();this.malformed=0;let i=await this.ring.encrypt(n,P(e,r.prefix),r.plaintext);return i&&r.wrap(i)}async encryptRED({data:e,rtpTimestamp:t},n){let a=r(e);if(!a)return this.dropMalformed();if(a.primary.length===0)return null;let o=await this.encryptWithLayout(N.opus,a.primary,n);if(!o)return null;let s=a.redundant.flatMap(({offset:e})=>{let n=this.sentBlocks.findLast(n=>n.rtpTimestamp===t-e>>>0);return n?[{offset:e,data:n.data}]:[]});return this.sentBlocks.push({rtpTimestamp:t,data:o})>16&&this.sentBlocks.shift(),i({redundant:s,primary:o})}},U=class{announce;binding=0;owner=null;isAnnounced=!1;decoding=null;newestTimestamp;staleTimestamp;plaintextAudioTimestamp;wake;constructor(e){this.announce=e}resetDecoder(){this.decoding=null,this.newestTimestamp=this.staleTimestamp=void 0}bind(e,t){this.binding=e,this.owner=t,this.isAnnounced=!1,t!==`any`&&(this.newestTimestamp===void 0||u(t,this.decoding))&&this.announceOnce(t),this.wake?.()}async admit({type:e},t){let n=()=>this.owner===`any`||u(t,this.owner);return e===`key`&&!n()&&await new Promise(e=>{this.wake=()=>n()&&e(),setTimeout(e,1e3)}),e===`audio`||n()}needsKeyFrame(e){return this.newestTimestamp!==void 0&&!u(e,this.decoding)}notePassed({type:e,rtpTimestamp:t},n){e===`audio`?n||(this.plaintextAudioTimestamp=W(t,this.plaintextAudioTimestamp)):(u(n,this.decoding)||(this.staleTimestamp=this.newestTimestamp,this.owner===`any`&&(this.isAnnounced=!1)),this.decoding=n,this.newestTimestamp=W(t,this.newestTimestamp),this.announceOnce(this.owner===`any`?n:this.owner))}takePlaintextAudio(){let e=this.plaintextAudioTimestamp;return this.plaintextAudioTimestamp=void 0,e}announceOnce(e){!this.isAnnounced&&e&&(this.isAnnounced=!0,this.announce({binding:this.binding,origin:e,staleTimestamp:this.staleTimestamp}))}};let W=(e,t)=>t===void 0||d(e,t)?e:t,G=self,K=new e,q=/* @__PURE__ */ new Set,J=/* @__PURE__ */ new Map,Y=/* @__PURE__ */ new Map,X=/* @__PURE__ */ new Map;function Z(e){let t=Y.get(e)??new U(t=>G.postMessage({type:`videoStarted`,mid:e,...t}));return Y.set(e,t),t}function Q(e,t,n){let r=e.getMetadata(),i=new Uint8Array(e.data),a=`type`in e?e.type===`key`?`key`:`delta`:`audio`;return{data:i,codec:t.identify({data:i,type:a},r,X.get(n)??[]),type:a,rtpTimestamp:r.rtpTimestamp??e.timestamp}}async function $({options:e,readable:t,writable:n},r){let i=new l(`sender`in e?`send`:`receive`),a=t.getReader(),o=n.getWriter();for(;;){let t=(await a.read().catch(()=>null))?.value;if(!t)return;let n=await r(Q(t,i,e.mid));n&&(n.buffer!==t.data&&(t.data=n.buffer),o.write(t).catch(()=>void 0))}}async function ee(e){let{options:t}=e;if(!(`sender`in t)){Z(t.mid).resetDecoder();let n=new B(K,t.mid,()=>void e.sendKeyFrameRequest?.().catch(()=>void 0),Z(t.mid));q.add(n),await $(e,e=>n.process(e)),q.delete(n);return}let n=new H(K,()=>{let n=()=>G.postMessage({type:`keyFrameNeeded`,sender:t.sender});e.generateKeyFrame?e.generateKeyFrame().catch(n):n()});await $(e,async e=>{let r=J.get(t.sender)??t.source,i=await n.process(e,r);return n.takeFailure()&&G.postMessage({type:`unencryptable`,source:r}),i})}G.onrtctransform=({transformer:e})=>{ee(e).catch(e=>G.postMessage({type:`failed`,reason:String(e)})),G.postMessage({type:`attached`})},G.onmessage=({data:e})=>{switch(e.type){case`addEpoch`:K.addEpoch(e.keys);break;case`setSendMode`:K.sendMode=e.mode;break;case`acceptPlaintext`:K.acceptsPlaintext=e.accept;for(let[t,n]of e.accept?[]:Y){let e=n.takePlaintextAudio();e!==void 0&&G.postMessage({type:`plaintextEnded`,mid:t,rtpTimestamp:e})}break;case`bindSlot`:Z(e.mid).bind(e.binding,e.owner);break;case`setSource`:J.set(e.sender,e.source);break;case`setAnswer`:X=s(e.sdp);break;case`attachStreams`:G.onrtctransform({transformer:e});break;case`selfTest`:V().catch(()=>!1).then(e=>G.postMessage({type:`selfTested`,passed:e}))}G.postMessage({type:`done`})},setInterval(()=>{G.postMessage({type:`report`,slots:[...q].flatMap(e=>e.takeReport()??[])})},1e3)})();", ce = typeof self < "u" && self.Blob && new Blob(["(self.URL || self.webkitURL).revokeObjectURL(self.location.href);", se], { type: "text/javascript;charset=utf-8" });
function le(e) {
	let t;
	try {
		if (!(t = ce && (self.URL || self.webkitURL).createObjectURL(ce))) throw "";
		let n = new Worker(t, { name: e?.name });
		return n.addEventListener("error", () => {
			(self.URL || self.webkitURL).revokeObjectURL(t);
		}), n;
	} catch {
		return new Worker("data:text/javascript;charset=utf-8," + encodeURIComponent(se), { name: e?.name });
	}
}
// src/lib/e2ee/transform.ts
var ue = 1e4, de = { encodedInsertableStreams: !0 };
function fe(e) {
	return new me(e);
}
async function pe() {
	if (typeof RTCRtpScriptTransform != "function" && !("createEncodedStreams" in (globalThis.RTCRtpSender?.prototype ?? {}))) return !1;
	let e;
	try {
		e = new le();
	} catch {
		return !1;
	}
	let t, n = await new Promise((n) => {
		t = setTimeout(() => n(!0), ue), e.onerror = (e) => n(e instanceof ErrorEvent), e.onmessage = ({ data: e }) => {
			e.type === "selfTested" && n(e.passed);
		}, e.postMessage({ type: "selfTest" });
	});
	return clearTimeout(t), e.terminate(), n;
}
var me = class {
	hooks;
	worker = new le();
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
			(n === "any" || r === "any" ? n !== r : (n || r) && !te(n, r)) && this.bindSlot(t, r);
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
		r !== void 0 && await oe(this.receivers.get(e), r), this.closed || this.videoSlots.get(e) !== a || (a.origin = n, this.hooks.videoChanged?.(n));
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
		this.closed || (e.type === "done" ? this.pending.shift()?.() : e.type === "attached" ? this.attaching.shift()?.() : e.type === "videoStarted" ? this.showVideo(e.mid, e) : e.type === "plaintextEnded" ? this.plaintextPlayed = Promise.all([this.plaintextPlayed, oe(this.receivers.get(e.mid), e.rtpTimestamp - 1)]) : e.type === "report" ? this.hooks.report(e.slots) : e.type === "unencryptable" ? this.hooks.unencryptable?.(e.source) : e.type === "failed" ? this.fail(e.reason) : e.type === "keyFrameNeeded" && he(this.senders[e.sender]).catch(() => void 0));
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
async function he(e) {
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
		let i = e.reduce((e, t) => {
			if (!e) return;
			let r = t(n, e.offset);
			if (!r) return;
			let [i, a] = r;
			return {
				values: [...e.values, i],
				offset: e.offset + a,
				totalLength: e.totalLength + a
			};
		}, {
			values: [],
			offset: r,
			totalLength: 0
		});
		if (i) return [t(...i.values), i.totalLength];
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
function ye(e) {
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
function be(e) {
	return (t) => F(e, (e) => e)(t);
}
var xe = [0, () => {}], 
// node_modules/ts-mls/dist/src/mlsError.js
Se = class extends Error {
	constructor(e) {
		super(e), this.name = "MlsError";
	}
}, I = class extends Se {
	constructor(e) {
		super(e), this.name = "ValidationError";
	}
}, Ce = class extends Se {
	constructor(e) {
		super(e), this.name = "CodecError";
	}
}, we = class extends Se {
	constructor(e) {
		super(e), this.name = "UsageError";
	}
}, Te = class extends Se {
	constructor(e) {
		super(e), this.name = "CryptoVerificationError";
	}
}, Ee = class extends Se {
	constructor(e) {
		super(e), this.name = "CryptoError";
	}
}, et = class extends Se {
	constructor(e) {
		super(`This error should never occur, if you see this please submit a bug report. Message: ${e}`), this.name = "InternalError";
	}
};
// node_modules/ts-mls/dist/src/util/byteArray.js
function tt(e) {
	if (e.buffer instanceof ArrayBuffer) return e.byteOffset === 0 && e.byteLength === e.buffer.byteLength ? e.buffer : e.buffer.slice(e.byteOffset, e.byteOffset + e.byteLength);
	{
		let t = new ArrayBuffer(e.byteLength);
		return new Uint8Array(t).set(e, 0), t;
	}
}
function nt(e) {
	if (e.buffer instanceof ArrayBuffer) return e;
	let t = new ArrayBuffer(e.byteLength);
	return new Uint8Array(t).set(e, 0), t;
}
function rt(e) {
	if (typeof Buffer < "u") return Buffer.from(e).toString("base64");
	{
		let t = "";
		return e.forEach((e) => t += String.fromCharCode(e)), globalThis.btoa(t);
	}
}
function it(e) {
	if (typeof Buffer < "u") return Uint8Array.from(Buffer.from(e, "base64"));
	{
		let t = globalThis.atob(e), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	}
}
function at(e) {
	crypto.getRandomValues(e);
	for (let t = 0; t < e.length; t++) e[t] ^= e[t];
}
// node_modules/ts-mls/dist/src/codec/number.js
var ot = (e) => [1, (t, n) => {
	new DataView(n).setUint8(t, e);
}], st = (e, t) => {
	let n = e.at(t);
	return n === void 0 ? void 0 : [n, 1];
}, ct = (e) => [2, (t, n) => {
	new DataView(n).setUint16(t, e);
}], lt = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint16(t), 2];
	} catch {}
}, ut = (e) => [4, (t, n) => {
	new DataView(n).setUint32(t, e);
}], dt = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint32(t), 4];
	} catch {}
}, ft = (e) => [8, (t, n) => {
	new DataView(n).setBigUint64(t, e);
}], pt = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getBigUint64(t), 8];
	} catch {}
}, 
// node_modules/ts-mls/dist/src/codec/variableLength.js
L = (e) => {
	let [t, n] = mt(e.length);
	return [t + e.length, (r, i) => {
		n(r, i), new Uint8Array(i).set(e, r + t);
	}];
};
function mt(e) {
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
	throw new Ce("Length too large to encode (max is 2^30 - 1)");
}
function ht(e, t = 0) {
	if (t >= e.length) throw new Ce("Offset beyond buffer");
	let n = e[t], r = n >> 6;
	if (r === 0) return {
		length: n & 63,
		lengthFieldSize: 1
	};
	if (r === 1) {
		if (t + 2 > e.length) throw new Ce("Incomplete 2-byte length");
		return {
			length: (n & 63) << 8 | e[t + 1],
			lengthFieldSize: 2
		};
	}
	if (r === 2) {
		if (t + 4 > e.length) throw new Ce("Incomplete 4-byte length");
		return {
			length: (n & 63) << 24 | e[t + 1] << 16 | e[t + 2] << 8 | e[t + 3],
			lengthFieldSize: 4
		};
	}
	throw new Ce("8-byte length not supported in this implementation");
}
var R = (e, t) => {
	if (t >= e.length) throw new Ce("Offset beyond buffer");
	let { length: n, lengthFieldSize: r } = ht(e, t), i = r + n;
	if (t + i > e.length) throw new Ce("Data length exceeds buffer");
	return [e.subarray(t + r, t + i), i];
};
function z(e) {
	return (t) => {
		let n = 0, r = (e, t) => {};
		for (let i = 0; i < t.length; i++) {
			let [a, o] = e(t[i]), s = r, c = n;
			r = (e, t) => {
				s(e, t), o(e + c, t);
			}, n += a;
		}
		let [i, a] = mt(n);
		return [i + n, (e, t) => {
			a(e, t), r(e + i, t);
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
function gt(e, t) {
	return P(z(F([e, t], ([e, t]) => [e, t])), (e) => Object.entries(e).map(([e, t]) => [Number(e), t]));
}
function _t(e, t) {
	return j(B(M([e, t], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}
function vt(e) {
	return P(z(F([ft, e], ([e, t]) => [e, t])), (e) => Array.from(e.entries()));
}
// node_modules/ts-mls/dist/src/crypto/hash.js
function yt(e, t, n) {
	return n.digest(function(e, t) {
		let n = new TextEncoder().encode(e);
		return N(be([L, L]))([n, t]);
	}(e, t));
}
// node_modules/ts-mls/dist/src/codec/optional.js
function bt(e) {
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
function xt(e) {
	return (t, n) => {
		if (st(t, n)?.[0] == 1) {
			let r = e(t, n + 1);
			return r === void 0 ? void 0 : [r[0], r[1] + 1];
		}
		return [void 0, 1];
	};
}
// node_modules/ts-mls/dist/src/util/enumHelpers.js
function St(e) {
	return (t) => Object.values(e).includes(t) ? function(e) {
		return Object.entries(e).reduce((e, [t, n]) => ({
			...e,
			[n]: t
		}), {});
	}(e)[t] : void 0;
}
function Ct(e) {
	return (t) => {
		let n = St(e)(t);
		return n === void 0 ? t.toString() : n;
	};
}
function wt(e) {
	return (t) => {
		let n = e[t];
		return n === void 0 ? Number(t) : n;
	};
}
// node_modules/ts-mls/dist/src/crypto/ciphersuite.js
var Tt = {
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
}, Et = P(ct, wt(Tt)), en = t(lt, Ct(Tt)), 
// node_modules/ts-mls/dist/src/defaultExtensionType.js
tn = {
	application_id: 1,
	ratchet_tree: 2,
	required_capabilities: 3,
	external_pub: 4,
	external_senders: 5
}, nn = P(ct, (e) => tn[e]), rn = t(lt, St(tn));
// node_modules/ts-mls/dist/src/util/constantTimeCompare.js
function an(e, t) {
	if (e.length !== t.length) return !1;
	let n = 0;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ t[r];
	return n === 0;
}
// node_modules/ts-mls/dist/src/extension.js
var on = (e) => typeof e == "number" ? ct(e) : nn(e), sn = r(rn, lt), cn = F([on, L], (e) => [e.extensionType, e.extensionData]), ln = M([sn, R], (e, t) => ({
	extensionType: e,
	extensionData: t
}));
function un(e, t) {
	return e.filter((e) => !function(e) {
		return typeof e != "number";
	}(e.extensionType)).every((e) => {
		var n;
		return t.extensions.includes(typeof (n = e.extensionType) == "number" ? n : tn[n]);
	});
}
// node_modules/ts-mls/dist/src/crypto/signature.js
async function dn(e, t, n, r) {
	return r.sign(e, N(be([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
async function fn(e, t, n, r, i) {
	return i.verify(e, N(be([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), r);
}
// node_modules/ts-mls/dist/src/protocolVersion.js
var pn = { mls10: 1 }, mn = P(ct, (e) => pn[e]), hn = t(lt, St(pn)), 
// node_modules/ts-mls/dist/src/credentialType.js
gn = {
	basic: 1,
	x509: 2
}, _n = P(ct, wt(gn)), vn = t(lt, Ct(gn)), 
// node_modules/ts-mls/dist/src/capabilities.js
yn = F([
	z(mn),
	z(Et),
	z(ct),
	z(ct),
	z(_n)
], (e) => [
	e.versions,
	e.ciphersuites,
	e.extensions,
	e.proposals,
	e.credentials
]), bn = M([
	B(hn),
	B(en),
	B(lt),
	B(lt),
	B(vn)
], (e, t, n, r, i) => ({
	versions: e,
	ciphersuites: t,
	extensions: n,
	proposals: r,
	credentials: i
})), 
// node_modules/ts-mls/dist/src/credential.js
xn = F([_n, L], (e) => [e.credentialType, e.identity]), Sn = F([_n, z(L)], (e) => [e.credentialType, e.certificates]), Cn = F([_n, L], (e) => [e.credentialType, e.data]), wn = (e) => {
	switch (e.credentialType) {
		case "basic": return xn(e);
		case "x509": return Sn(e);
		default: return Cn(e);
	}
}, Tn = j(R, (e) => ({
	credentialType: "basic",
	identity: e
})), En = j(B(R), (e) => ({
	credentialType: "x509",
	certificates: e
})), er = n(vn, (e) => {
	switch (e) {
		case "basic": return Tn;
		case "x509": return En;
	}
}), 
// node_modules/ts-mls/dist/src/leafNodeSource.js
tr = {
	key_package: 1,
	update: 2,
	commit: 3
}, nr = P(ot, (e) => tr[e]), rr = t(st, St(tr)), 
// node_modules/ts-mls/dist/src/lifetime.js
ir = F([ft, ft], (e) => [e.notBefore, e.notAfter]), ar = M([pt, pt], (e, t) => ({
	notBefore: e,
	notAfter: t
})), or = {
	notBefore: 0n,
	notAfter: 9223372036854775807n
}, 
// node_modules/ts-mls/dist/src/leafNode.js
sr = F([
	L,
	L,
	wn,
	yn
], (e) => [
	e.hpkePublicKey,
	e.signaturePublicKey,
	e.credential,
	e.capabilities
]), cr = M([
	R,
	R,
	er,
	bn
], (e, t, n, r) => ({
	hpkePublicKey: e,
	signaturePublicKey: t,
	credential: n,
	capabilities: r
})), lr = F([
	nr,
	ir,
	z(cn)
], (e) => [
	"key_package",
	e.lifetime,
	e.extensions
]), ur = F([nr, z(cn)], (e) => [e.leafNodeSource, e.extensions]), dr = F([
	nr,
	L,
	z(cn)
], (e) => [
	e.leafNodeSource,
	e.parentHash,
	e.extensions
]), fr = (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return lr(e);
		case "update": return ur(e);
		case "commit": return dr(e);
	}
}, pr = M([ar, B(ln)], (e, t) => ({
	leafNodeSource: "key_package",
	lifetime: e,
	extensions: t
})), mr = j(B(ln), (e) => ({
	leafNodeSource: "update",
	extensions: e
})), hr = M([R, B(ln)], (e, t) => ({
	leafNodeSource: "commit",
	parentHash: e,
	extensions: t
})), gr = n(rr, (e) => {
	switch (e) {
		case "key_package": return pr;
		case "update": return mr;
		case "commit": return hr;
	}
}), _r = F([
	ur,
	L,
	ut
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), vr = F([
	dr,
	L,
	ut
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), yr = F([sr, (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return lr(e);
		case "update": return _r(e);
		case "commit": return vr(e);
	}
}], (e) => [e, e]), br = F([
	sr,
	fr,
	L
], (e) => [
	e,
	e,
	e.signature
]), xr = M([
	cr,
	gr,
	R
], (e, t, n) => ({
	...e,
	...t,
	signature: n
})), Sr = t(xr, (e) => e.leafNodeSource === "key_package" ? e : void 0), Cr = t(xr, (e) => e.leafNodeSource === "commit" ? e : void 0), wr = t(xr, (e) => e.leafNodeSource === "update" ? e : void 0);
async function Tr(e, t, n) {
	return {
		...e,
		signature: await dn(t, "LeafNodeTBS", N(yr)(e), n)
	};
}
async function Er(e, t, n) {
	return {
		...e,
		signature: await dn(t, "LeafNodeTBS", N(yr)(e), n)
	};
}
// node_modules/ts-mls/dist/src/keyPackage.js
var ei = F([
	mn,
	Et,
	L,
	br,
	z(cn)
], (e) => [
	e.version,
	e.cipherSuite,
	e.initKey,
	e.leafNode,
	e.extensions
]), ti = M([
	hn,
	en,
	R,
	Sr,
	B(ln)
], (e, t, n, r, i) => ({
	version: e,
	cipherSuite: t,
	initKey: n,
	leafNode: r,
	extensions: i
})), ni = F([ei, L], (e) => [e, e.signature]), ri = M([ti, R], (e, t) => ({
	...e,
	signature: t
}));
async function ii(e, t, n) {
	return {
		...e,
		signature: await dn(t, "KeyPackageTBS", N(ei)(e), n)
	};
}
async function ai(e, t) {
	return fn(e.leafNode.signaturePublicKey, "KeyPackageTBS", N(ei)(e), e.signature, t);
}
function oi(e, t) {
	return yt("MLS 1.0 KeyPackage Reference", N(ni)(e), t);
}
async function si(e, t, n, r, i, a, o) {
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
		publicPackage: await ii({
			version: "mls10",
			cipherSuite: a.name,
			initKey: await a.hpke.exportPublicKey(s.publicKey),
			leafNode: await Er(u, i.signKey, a.signature),
			extensions: r
		}, i.signKey, a.signature),
		privatePackage: l
	};
}
// node_modules/ts-mls/dist/src/crypto/kdf.js
function ci(e, t, n, r, i) {
	return i.expand(e, N(be([
		ct,
		L,
		L
	]))([
		r,
		new TextEncoder().encode(`MLS 1.0 ${t}`),
		n
	]), r);
}
async function V(e, t, n) {
	return ci(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n);
}
// node_modules/ts-mls/dist/src/presharedkey.js
var li = {
	external: 1,
	resumption: 2
}, ui = P(ot, (e) => li[e]), di = t(st, St(li)), fi = {
	application: 1,
	reinit: 2,
	branch: 3
}, pi = P(ot, (e) => fi[e]), mi = t(st, St(fi)), hi = F([ui, L], (e) => [e.psktype, e.pskId]), gi = F([
	ui,
	pi,
	L,
	ft
], (e) => [
	e.psktype,
	e.usage,
	e.pskGroupId,
	e.pskEpoch
]), _i = M([
	mi,
	R,
	pt
], (e, t, n) => ({
	usage: e,
	pskGroupId: t,
	pskEpoch: n
})), vi = (e) => {
	switch (e.psktype) {
		case "external": return hi(e);
		case "resumption": return gi(e);
	}
}, yi = n(di, (e) => {
	switch (e) {
		case "external": return j(R, (t) => ({
			psktype: e,
			pskId: t
		}));
		case "resumption": return j(_i, (t) => ({
			psktype: e,
			...t
		}));
	}
}), bi = F([vi, L], (e) => [e, e.pskNonce]), xi = M([yi, R], (e, t) => ({
	...e,
	pskNonce: t
})), Si = F([
	bi,
	ct,
	ct
], (e) => [
	e.id,
	e.index,
	e.count
]);
async function Ci(e, t, n, r, i, a) {
	let o = new Uint8Array(a.kdf.size);
	return a.kdf.extract(await ci(await a.kdf.extract(o, n), "derived psk", N(Si)({
		id: t,
		index: r,
		count: i
	}), a.kdf.size, a.kdf), e);
}
// node_modules/ts-mls/dist/src/defaultProposalType.js
var wi = {
	add: 1,
	update: 2,
	remove: 3,
	psk: 4,
	reinit: 5,
	external_init: 6,
	group_context_extensions: 7
}, Ti = P(ct, (e) => wi[e]), Ei = t(lt, St(wi)), 
// node_modules/ts-mls/dist/src/proposal.js
ea = P(ni, (e) => e.keyPackage), ta = j(ri, (e) => ({ keyPackage: e })), na = P(br, (e) => e.leafNode), ra = j(wr, (e) => ({ leafNode: e })), ia = P(ut, (e) => e.removed), aa = j(dt, (e) => ({ removed: e })), oa = P(bi, (e) => e.preSharedKeyId), sa = j(xi, (e) => ({ preSharedKeyId: e })), ca = F([
	L,
	mn,
	Et,
	z(cn)
], (e) => [
	e.groupId,
	e.version,
	e.cipherSuite,
	e.extensions
]), la = M([
	R,
	hn,
	en,
	B(ln)
], (e, t, n, r) => ({
	groupId: e,
	version: t,
	cipherSuite: n,
	extensions: r
})), ua = P(L, (e) => e.kemOutput), da = j(R, (e) => ({ kemOutput: e })), fa = P(z(cn), (e) => e.extensions), pa = j(B(ln), (e) => ({ extensions: e })), ma = F([Ti, ea], (e) => [e.proposalType, e.add]), ha = F([Ti, na], (e) => [e.proposalType, e.update]), ga = F([Ti, ia], (e) => [e.proposalType, e.remove]), _a = F([Ti, oa], (e) => [e.proposalType, e.psk]), va = F([Ti, ca], (e) => [e.proposalType, e.reinit]), ya = F([Ti, ua], (e) => [e.proposalType, e.externalInit]), ba = F([Ti, fa], (e) => [e.proposalType, e.groupContextExtensions]), xa = F([ct, L], (e) => [e.proposalType, e.proposalData]), Sa = (e) => {
	switch (e.proposalType) {
		case "add": return ma(e);
		case "update": return ha(e);
		case "remove": return ga(e);
		case "psk": return _a(e);
		case "reinit": return va(e);
		case "external_init": return ya(e);
		case "group_context_extensions": return ba(e);
		default: return xa(e);
	}
}, Ca = j(ta, (e) => ({
	proposalType: "add",
	add: e
})), wa = j(ra, (e) => ({
	proposalType: "update",
	update: e
})), Ta = j(aa, (e) => ({
	proposalType: "remove",
	remove: e
})), Ea = j(sa, (e) => ({
	proposalType: "psk",
	psk: e
})), eo = j(la, (e) => ({
	proposalType: "reinit",
	reinit: e
})), to = j(da, (e) => ({
	proposalType: "external_init",
	externalInit: e
})), no = j(pa, (e) => ({
	proposalType: "group_context_extensions",
	groupContextExtensions: e
})), ro = r(n(Ei, (e) => {
	switch (e) {
		case "add": return Ca;
		case "update": return wa;
		case "remove": return Ta;
		case "psk": return Ea;
		case "reinit": return eo;
		case "external_init": return to;
		case "group_context_extensions": return no;
	}
}), n(lt, (e) => function(e) {
	return j(R, (t) => ({
		proposalType: e,
		proposalData: t
	}));
}(e))), 
// node_modules/ts-mls/dist/src/proposalOrRefType.js
io = {
	proposal: 1,
	reference: 2
}, ao = P(ot, (e) => io[e]), oo = t(st, St(io)), so = F([ao, Sa], (e) => [e.proposalOrRefType, e.proposal]), co = F([ao, L], (e) => [e.proposalOrRefType, e.reference]), lo = (e) => {
	switch (e.proposalOrRefType) {
		case "proposal": return so(e);
		case "reference": return co(e);
	}
}, uo = n(oo, (e) => {
	switch (e) {
		case "proposal": return j(ro, (t) => ({
			proposalOrRefType: e,
			proposal: t
		}));
		case "reference": return j(R, (t) => ({
			proposalOrRefType: e,
			reference: t
		}));
	}
});
// node_modules/ts-mls/dist/src/crypto/hpke.js
function fo(e, t, n, r, i) {
	return i.seal(e, r, N(be([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), /* @__PURE__ */ new Uint8Array());
}
function po(e, t, n, r, i, a) {
	return a.open(e, r, i, N(be([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
// node_modules/ts-mls/dist/src/groupContext.js
var mo = F([
	mn,
	Et,
	L,
	ft,
	L,
	L,
	z(cn)
], (e) => [
	e.version,
	e.cipherSuite,
	e.groupId,
	e.epoch,
	e.treeHash,
	e.confirmedTranscriptHash,
	e.extensions
]), ho = M([
	hn,
	en,
	R,
	pt,
	R,
	R,
	B(ln)
], (e, t, n, r, i, a, o) => ({
	version: e,
	cipherSuite: t,
	groupId: n,
	epoch: r,
	treeHash: i,
	confirmedTranscriptHash: a,
	extensions: o
}));
async function go(e, t, n, r) {
	let i = r === void 0 ? new Uint8Array(n.size) : r;
	return ci(await n.extract(t, i), "epoch", N(mo)(e), n.size, n);
}
async function _o(e, t, n, r) {
	return ci(await r.extract(t, n), "joiner", N(mo)(e), r.size, r);
}
// node_modules/ts-mls/dist/src/nodeType.js
var vo = {
	leaf: 1,
	parent: 2
}, yo = P(ot, (e) => vo[e]), bo = t(st, St(vo)), 
// node_modules/ts-mls/dist/src/parentNode.js
xo = F([
	L,
	L,
	z(ut)
], (e) => [
	e.hpkePublicKey,
	e.parentHash,
	e.unmergedLeaves
]), So = M([
	R,
	R,
	B(dt)
], (e, t, n) => ({
	hpkePublicKey: e,
	parentHash: t,
	unmergedLeaves: n
}));
// node_modules/ts-mls/dist/src/treemath.js
function H(e) {
	return e;
}
function Co(e) {
	return e;
}
function wo(e) {
	if (!(e & 1)) return 0;
	let t = 0;
	for (; (e >> t & 1) == 1;) t++;
	return t;
}
function To(e) {
	return e % 2 == 0;
}
function U(e) {
	return H(e * 2);
}
function Eo(e) {
	return Co(e / 2);
}
function es(e) {
	return e == 0 ? 0 : (e - 1) / 2 + 1;
}
function ts(e) {
	return H((1 << function(e) {
		if (e === 0) return 0;
		let t = 0;
		for (; e >> t > 0;) t++;
		return t - 1;
	}(e)) - 1);
}
function ns(e) {
	return ts(e === 0 ? 0 : 2 * (e - 1) + 1);
}
function rs(e) {
	let t = wo(e);
	if (t === 0) throw new et("leaf node has no children");
	return H(e ^ 1 << t - 1);
}
function is(e) {
	let t = wo(e);
	if (t === 0) throw new et("leaf node has no children");
	return H(e ^ 3 << t - 1);
}
function as(e, t) {
	if (e === ns(t)) throw new et("root node has no parent");
	let n = wo(e), r = e >> n + 1 & 1;
	return H((e | 1 << n) ^ r << n + 1);
}
function os(e, t) {
	let n = ns(t);
	if (e === n) return [];
	let r = [];
	for (; e !== n;) e = as(e, t), r.push(e);
	return r;
}
function ss(e, t) {
	if (e === ns(t)) return [];
	let n = os(e, t);
	return n.unshift(e), n.pop(), n.map((e) => function(e, t) {
		let n = as(e, t);
		return e < n ? is(n) : rs(n);
	}(e, t));
}
function cs(e, t, n) {
	return os(e, es(n)).includes(t);
}
// node_modules/ts-mls/dist/src/ratchetTree.js
var ls = (e) => {
	switch (e.nodeType) {
		case "parent": return F([yo, xo], (e) => [e.nodeType, e.parent])(e);
		case "leaf": return F([yo, br], (e) => [e.nodeType, e.leaf])(e);
	}
}, us = n(bo, (e) => {
	switch (e) {
		case "parent": return j(So, (t) => ({
			nodeType: e,
			parent: t
		}));
		case "leaf": return j(xr, (t) => ({
			nodeType: e,
			leaf: t
		}));
	}
});
function ds(e) {
	switch (e.nodeType) {
		case "parent": return e.parent.hpkePublicKey;
		case "leaf": return e.leaf.hpkePublicKey;
	}
}
function fs(e) {
	if (e[e.length - 1] === void 0) throw new et("The last node in the ratchet tree must be non-blank.");
	let t = function(e) {
		let t = 0;
		for (; (1 << t + 1) - 1 < e;) t++;
		return (1 << t + 1) - 1;
	}(e.length), n = e.slice();
	for (; n.length < t;) n.push(void 0);
	return n;
}
function ps(e) {
	let t = e.length - 1;
	for (; t >= 0 && e[t] === void 0;) t--;
	return e.slice(0, t + 1);
}
var ms = P(z(bt(ls)), ps), hs = j(B(xt(us)), fs);
function gs(e) {
	let t = e.findIndex((e, t) => e === void 0 && To(H(t)));
	if (!(t < 0)) return H(t);
}
function _s(e, t) {
	let n = gs(e);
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
	let r = Eo(n), i = os(n, es(e.length)), a = e.slice();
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
function vs(e) {
	return fs(ps(e));
}
function ys(e, t) {
	let n = e[t];
	if (n === void 0) {
		if (To(t)) return [];
		let n = rs(t), r = is(t), i = ys(e, n), a = ys(e, r);
		return [...i, ...a];
	}
	return To(t) ? [t] : [t, ...(n.nodeType === "parent" ? n.parent.unmergedLeaves : []).map((e) => U(Co(e)))];
}
function bs(e, t) {
	let n = U(e), r = es(t.length), i = ss(n, r);
	return os(n, r).reduce((e, n, r) => {
		let a = ys(t, i[r]);
		return a.length === 0 ? e : [...e, {
			nodeIndex: n,
			resolution: a
		}];
	}, []);
}
function xs(e, t) {
	return function(e, t, n) {
		let r = ns(es(e.length)), i = U(t);
		for (; i != r;) {
			i = as(i, es(e.length));
			let t = e[i];
			if (t !== void 0) {
				if (t.nodeType === "leaf") throw new et("Expected parent node");
				let e = n(i, t.parent);
				if (e !== void 0) return [e, i];
			}
		}
	}(e, Eo(t), (e, t) => e)?.[0] ?? ns(es(e.length));
}
function Ss(e, t) {
	let n = e[U(t)];
	if (n === void 0 || n.nodeType === "parent") throw new I("Unable to find leafnode for leafIndex");
	return n.leaf.signaturePublicKey;
}
// node_modules/ts-mls/dist/src/treeHash.js
var Cs = F([
	yo,
	ut,
	bt(br)
], (e) => [
	e.nodeType,
	e.leafIndex,
	e.leafNode
]), ws = F([
	yo,
	bt(xo),
	L,
	L
], (e) => [
	e.nodeType,
	e.parentNode,
	e.leftHash,
	e.rightHash
]);
async function Ts(e, t) {
	return tc(e, ts(e.length), t);
}
var Es = [];
async function ec(e, t, n, r) {
	let i = [r, ...Object.values(n)], a = Es[e];
	if (a?.inputs.every((e, t) => e === i[t])) return a.hash;
	let o = await r.digest(N(t)(n));
	return Es[e] = {
		inputs: i,
		hash: o
	}, o;
}
async function tc(e, t, n) {
	if (To(t)) {
		let r = e[t];
		if (r?.nodeType === "parent") throw new et("Somehow found parent node in leaf position");
		return await ec(t, Cs, {
			nodeType: "leaf",
			leafIndex: Eo(t),
			leafNode: r?.leaf
		}, n);
	}
	{
		let r = e[t];
		if (r?.nodeType === "leaf") throw new et("Somehow found leaf node in parent position");
		let i = await tc(e, rs(t), n), a = await tc(e, is(t), n);
		return await ec(t, ws, {
			nodeType: "parent",
			parentNode: r?.parent,
			leftHash: i,
			rightHash: a
		}, n);
	}
}
// node_modules/ts-mls/dist/src/parentHash.js
var nc = F([
	L,
	L,
	L
], (e) => [
	e.encryptionKey,
	e.parentHash,
	e.originalSiblingTreeHash
]);
async function rc(e, t) {
	let n = e.reduce((e, t, n) => t !== void 0 && t.nodeType === "parent" ? [...e, n] : e, []);
	return n.length === 0 || function(e, t) {
		for (let n of e) if ((t[n] ?? 0) !== 1) return !1;
		return !0;
	}(n, await function(e, t) {
		return e.reduce(async (n, r, i) => {
			let a = H(i);
			if (!To(a) || r === void 0 || ic(r) === void 0) return n;
			let o = { ...await n }, s = ns(es(e.length));
			for (; a !== s;) {
				let n = e[a];
				if (n === void 0) continue;
				let [r, i] = await ac(e, a, t);
				if (i === void 0) throw new et("Reached root before completing parent hash coeverage");
				let s = ic(n);
				if (s !== void 0 && an(r, s)) {
					let e = (o[i] ?? 0) + 1;
					o = {
						...o,
						[i]: e
					};
				} else break;
				a = i;
			}
			return o;
		}, Promise.resolve({}));
	}(e, t));
}
function ic(e) {
	if (e.nodeType === "parent") return e.parent.parentHash;
	if (e.leaf.leafNodeSource === "commit") return e.leaf.parentHash;
}
async function ac(e, t, n) {
	let r = ns(es(e.length));
	if (t === r) return [/* @__PURE__ */ new Uint8Array(), void 0];
	let i = xs(e, t), a = e[i];
	if (i === r && a === void 0) return [/* @__PURE__ */ new Uint8Array(), i];
	let o = t < i ? is(i) : rs(i);
	if (a === void 0 || a.nodeType === "leaf") throw new et("Expected non-blank parent Node");
	let s = await tc(a.parent.unmergedLeaves.length === 0 ? e : function(e, t) {
		let n = e.slice();
		function r(e) {
			return t.find((t) => e === t) !== void 0;
		}
		for (let [t, i] of e.entries()) if (i !== void 0) {
			let e = H(t);
			To(e) && r(Eo(e)) ? n[t] = void 0 : i.nodeType === "parent" && (n[t] = {
				...i,
				parent: {
					...i.parent,
					unmergedLeaves: i.parent.unmergedLeaves.filter((e) => !r(e))
				}
			});
		}
		return vs(n);
	}(e, a.parent.unmergedLeaves), o, n), c = {
		encryptionKey: a.parent.hpkePublicKey,
		parentHash: a.parent.parentHash,
		originalSiblingTreeHash: s
	};
	return [await n.digest(N(nc)(c)), i];
}
// node_modules/ts-mls/dist/src/hpkeCiphertext.js
var oc = F([L, L], (e) => [e.kemOutput, e.ciphertext]), sc = M([R, R], (e, t) => ({
	kemOutput: e,
	ciphertext: t
})), 
// node_modules/ts-mls/dist/src/updatePath.js
cc = F([L, z(oc)], (e) => [e.hpkePublicKey, e.encryptedPathSecret]), lc = M([R, B(sc)], (e, t) => ({
	hpkePublicKey: e,
	encryptedPathSecret: t
})), uc = F([br, z(cc)], (e) => [e.leafNode, e.nodes]), dc = M([Cr, B(lc)], (e, t) => ({
	leafNode: e,
	nodes: t
}));
async function fc(e, t, n, r, i, a = []) {
	let o = e[U(t)];
	if (o === void 0 || o.nodeType === "parent") throw new et("Expected non-blank leaf node");
	let s = i.rng.randomBytes(i.kdf.size), c = await V(s, "node", i.kdf), l = await i.hpke.deriveKeyPair(c), u = bs(t, e), d = e.slice();
	hc(d, t);
	let [f, p] = await mc(u, s, t, d, i, new Set(a)), m = await pc(u, p, i), h = await ac(m, U(t), i.hash), g = await Tr({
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
	let _ = await Ts(m, i.hash), v = {
		...n,
		treeHash: _,
		epoch: n.epoch + 1n
	}, y = f.slice(0, f.length - 1).reverse();
	return [
		m,
		{
			leafNode: g,
			nodes: await Promise.all(y.map(function(e, t, n, r) {
				return async (i) => ({
					hpkePublicKey: ds(t[i.nodeIndex]),
					encryptedPathSecret: await Promise.all(i.sendTo.map(async (t) => {
						let { ct: a, enc: o } = await fo(await r.hpke.importPublicKey(ds(e[t])), "UpdatePathNode", N(mo)(n), i.secret, r.hpke);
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
async function pc(e, t, n) {
	for (let r = e.length - 1; r >= 0; r--) {
		let { nodeIndex: i } = e[r], a = await ac(t, i, n.hash), o = t[i];
		if (o === void 0 || o.nodeType === "leaf") throw new et("Expected non-blank parent node");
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
async function mc(e, t, n, r, i, a = /* @__PURE__ */ new Set()) {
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
function hc(e, t) {
	for (let n of os(U(t), es(e.length))) e[n] = void 0;
}
async function gc(e, t, n, r, i = !1) {
	if (!i) {
		let r = e[U(t)];
		if (r === void 0 || r.nodeType === "parent") throw new et("Leaf node not defined or is parent");
		if (an(r.leaf.hpkePublicKey, n.leafNode.hpkePublicKey)) throw new I("Public key in the LeafNode is the same as the committer's current leaf node");
	}
	if (n.nodes.some((t) => e.some((e) => e?.nodeType === "parent" && an(e.parent.hpkePublicKey, t.hpkePublicKey)))) throw new I("Public keys in the UpdatePath may not appear in a node of the new ratchet tree");
	let a = e.slice();
	a[U(t)] = {
		nodeType: "leaf",
		leaf: n.leafNode
	};
	let o = function(e, t) {
		let n = U(e), r = Eo(H(t.length)), i = ss(n, r);
		return os(n, r).filter((e, n) => ys(t, i[n]).length !== 0);
	}(t, e).reverse();
	hc(a, t);
	let s = n.nodes.slice().reverse();
	if (s.length !== o.length) throw new I("Invalid length of UpdatePath");
	for (let [e, t] of o.entries()) {
		let n = await ac(a, t, r);
		a[t] = {
			nodeType: "parent",
			parent: {
				hpkePublicKey: s[e].hpkePublicKey,
				unmergedLeaves: [],
				parentHash: n[0]
			}
		};
	}
	if (!an((await ac(a, U(t), r))[0], n.leafNode.parentHash)) throw new I("Parent hash did not match the UpdatePath");
	return a;
}
function _c(e, t, n) {
	let r = bs(n, e);
	for (let { nodeIndex: n } of r) if (cs(U(t), n, e.length)) return n;
	throw new I("Could not find common ancestor");
}
// node_modules/ts-mls/dist/src/commit.js
var vc = F([z(lo), bt(uc)], (e) => [e.proposals, e.path]), yc = M([B(uo), xt(dc)], (e, t) => ({
	proposals: e,
	path: t
})), 
// node_modules/ts-mls/dist/src/contentType.js
bc = {
	application: 1,
	proposal: 2,
	commit: 3
}, xc = P(ot, (e) => bc[e]), Sc = t(st, St(bc)), 
// node_modules/ts-mls/dist/src/wireformat.js
Cc = {
	mls_public_message: 1,
	mls_private_message: 2,
	mls_welcome: 3,
	mls_group_info: 4,
	mls_key_package: 5
}, wc = (e) => P(ct, (e) => Cc[e])(e), Tc = t(lt, St(Cc)), 
// node_modules/ts-mls/dist/src/sender.js
Ec = {
	member: 1,
	external: 2,
	new_member_proposal: 3,
	new_member_commit: 4
}, el = P(ot, (e) => Ec[e]), tl = t(st, St(Ec)), nl = (e) => {
	switch (e.senderType) {
		case "member": return F([el, ut], (e) => [e.senderType, e.leafIndex])(e);
		case "external": return F([el, ut], (e) => [e.senderType, e.senderIndex])(e);
		case "new_member_proposal":
		case "new_member_commit": return el(e.senderType);
	}
}, rl = n(tl, (e) => {
	switch (e) {
		case "member": return j(dt, (t) => ({
			senderType: e,
			leafIndex: t
		}));
		case "external": return j(dt, (t) => ({
			senderType: e,
			senderIndex: t
		}));
		case "new_member_proposal":
		case "new_member_commit": return j(() => [void 0, 0], () => ({ senderType: e }));
	}
});
function il(e) {
	return e.senderType === "member" ? e.leafIndex : void 0;
}
var 
// node_modules/ts-mls/dist/src/framedContent.js
al = F([xc, L], (e) => [e.contentType, e.applicationData]), ol = F([xc, Sa], (e) => [e.contentType, e.proposal]), sl = F([xc, vc], (e) => [e.contentType, e.commit]), cl = (e) => {
	switch (e.contentType) {
		case "application": return al(e);
		case "proposal": return ol(e);
		case "commit": return sl(e);
	}
}, ll = j(R, (e) => ({
	contentType: "application",
	applicationData: e
})), ul = j(ro, (e) => ({
	contentType: "proposal",
	proposal: e
})), dl = j(yc, (e) => ({
	contentType: "commit",
	commit: e
})), fl = n(Sc, (e) => {
	switch (e) {
		case "application": return ll;
		case "proposal": return ul;
		case "commit": return dl;
	}
});
function pl(e, t, n) {
	return {
		protocolVersion: n.version,
		wireformat: t,
		content: e,
		senderType: e.sender.senderType,
		context: n
	};
}
var ml = F([
	L,
	ft,
	nl,
	L,
	cl
], (e) => [
	e.groupId,
	e.epoch,
	e.sender,
	e.authenticatedData,
	e
]), hl = M([
	R,
	pt,
	rl,
	R,
	fl
], (e, t, n, r, i) => ({
	groupId: e,
	epoch: t,
	sender: n,
	authenticatedData: r,
	...i
})), gl = F([
	mn,
	wc,
	ml,
	(e) => {
		switch (e.senderType) {
			case "member":
			case "new_member_commit": return mo(e.context);
			case "external":
			case "new_member_proposal": return xe;
		}
	}
], (e) => [
	e.protocolVersion,
	e.wireformat,
	e.content,
	e
]), _l = (e) => {
	switch (e.contentType) {
		case "commit": return vl(e);
		case "application":
		case "proposal": return xe;
	}
}, vl = P(L, (e) => e.confirmationTag), yl = F([L, _l], (e) => [e.signature, e]), bl = j(R, (e) => ({
	contentType: "commit",
	confirmationTag: e
}));
async function xl(e, t, n, r, i, a) {
	return fn(e, "FramedContentTBS", N(gl)(pl(n, t, i)), r.signature, a);
}
function Sl(e, t, n) {
	return n.mac(e, t);
}
async function Cl(e, t, n, r, i, a, o) {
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
	}, c = await dn(a, "FramedContentTBS", N(gl)(s), o);
	return {
		framedContent: s.content,
		signature: c
	};
}
// node_modules/ts-mls/dist/src/authenticatedContent.js
var wl = F([
	wc,
	ml,
	yl
], (e) => [
	e.wireformat,
	e.content,
	e.auth
]), Tl = F([gl, yl], (e) => [e.contentTbs, e.auth]), 
// node_modules/ts-mls/dist/src/groupInfo.js
El = F([
	mo,
	z(cn),
	L,
	ut
], (e) => [
	e.groupContext,
	e.extensions,
	e.confirmationTag,
	e.signer
]), eu = M([
	ho,
	B(ln),
	R,
	dt
], (e, t, n, r) => ({
	groupContext: e,
	extensions: t,
	confirmationTag: n,
	signer: r
})), tu = F([El, L], (e) => [e, e.signature]), nu = M([eu, R], (e, t) => ({
	...e,
	signature: t
}));
async function ru(e, t, n) {
	let r = await dn(t, "GroupInfoTBS", N(El)(e), n);
	return {
		...e,
		signature: r
	};
}
async function iu(e, t, n, r) {
	let i = await V(await go(e.groupContext, t, r.kdf, n), "confirm", r.kdf);
	return r.hash.verifyMac(i, e.confirmationTag, e.groupContext.confirmedTranscriptHash);
}
async function au(e, t, n) {
	return V(await n.extract(e, t), "welcome", n);
}
async function ou(e, t, n, r, i) {
	return ci(await V(e, t, i.kdf), "exported", await i.hash.digest(n), r, i.kdf);
}
async function su(e, t, n, r) {
	let i = await go(n, e, r, t), a = await V(i, "encryption", r);
	return [await cu(i, r), a];
}
async function cu(e, t) {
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
async function lu(e, t, n, r, i) {
	let a = await _o(n, e, t, i), o = await au(a, r, i), [s, c] = await su(a, r, n, i);
	return {
		welcomeSecret: o,
		joinerSecret: a,
		encryptionSecret: c,
		keySchedule: s
	};
}
// node_modules/ts-mls/dist/src/secretTree.js
var uu = F([
	L,
	ut,
	gt(ut, L)
], (e) => [
	e.secret,
	e.generation,
	e.unusedGenerations
]), du = M([
	R,
	dt,
	_t(dt, R)
], (e, t, n) => ({
	secret: e,
	generation: t,
	unusedGenerations: n
})), fu = F([uu, uu], (e) => [e.handshake, e.application]), pu = M([du, du], (e, t) => ({
	handshake: e,
	application: t
})), mu = z(fu), hu = B(pu);
function gu(e) {
	let t = Array(e.length * 2);
	for (let n of e) {
		t.push(n.application.secret), t.push(n.handshake.secret);
		for (let e of Object.values(n.application.unusedGenerations)) t.push(e);
		for (let e of Object.values(n.handshake.unusedGenerations)) t.push(e);
	}
	return t;
}
async function _u(e, t, n) {
	return await Promise.all([].map(async (e) => {
		let t = await vu(e, "application", n);
		return {
			handshake: await vu(e, "handshake", n),
			application: t
		};
	}));
}
async function vu(e, t, n) {
	return {
		secret: await ci(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n),
		generation: 0,
		unusedGenerations: {}
	};
}
// node_modules/ts-mls/dist/src/transcriptHash.js
var yu = F([
	wc,
	ml,
	L
], (e) => [
	e.wireformat,
	e.content,
	e.signature
]), 
// node_modules/ts-mls/dist/src/groupSecrets.js
bu = F([
	L,
	bt(L),
	z(bi)
], (e) => [
	e.joinerSecret,
	e.pathSecret,
	e.psks
]), xu = M([
	R,
	xt(R),
	B(xi)
], (e, t, n) => ({
	joinerSecret: e,
	pathSecret: t,
	psks: n
})), 
// node_modules/ts-mls/dist/src/welcome.js
Su = F([L, oc], (e) => [e.newMember, e.encryptedGroupSecrets]), Cu = M([R, sc], (e, t) => ({
	newMember: e,
	encryptedGroupSecrets: t
})), wu = F([
	Et,
	z(Su),
	L
], (e) => [
	e.cipherSuite,
	e.secrets,
	e.encryptedGroupInfo
]), Tu = M([
	en,
	B(Cu),
	R
], (e, t, n) => ({
	cipherSuite: e,
	secrets: t,
	encryptedGroupInfo: n
}));
function Eu(e, t) {
	return ci(e, "nonce", /* @__PURE__ */ new Uint8Array(), t.hpke.nonceLength, t.kdf);
}
function ed(e, t) {
	return ci(e, "key", /* @__PURE__ */ new Uint8Array(), t.hpke.keyLength, t.kdf);
}
async function td(e, t, n) {
	let r = await ed(t, n), i = await Eu(t, n);
	return await n.hpke.encryptAead(r, i, void 0, N(tu)(e));
}
async function nd(e, t, n, r) {
	let i = await au(t, n, r.kdf), a = await ed(i, r), o = await Eu(i, r);
	return nu(await r.hpke.decryptAead(a, o, void 0, e.encryptedGroupInfo), 0)?.[0];
}
async function rd(e, t, n, r) {
	let i = n.secrets.find((e) => an(e.newMember, t));
	if (i === void 0) throw new I("No matching secret found");
	return xu(await po(e, "Welcome", n.encryptedGroupInfo, i.encryptedGroupSecrets.kemOutput, i.encryptedGroupSecrets.ciphertext, r), 0)?.[0];
}
async function id(e, t, n, r) {
	let i = ns(es(e.length)), a = (await ad(e, t, n, r))[i];
	if (a === void 0) throw new et("Could not find secret for root");
	return V(a, "path", r);
}
async function ad(e, t, n, r) {
	let i = ns(es(e.length)), a = t, o = { [t]: n };
	for (; a != i;) {
		let t = xs(e, a);
		o[t] = e[t] === void 0 ? o[a] : await V(o[a], "path", r), a = t;
	}
	return o;
}
gt(ut, L), _t(dt, R);
function od(e, t) {
	return {
		...e,
		privateKeys: {
			...e.privateKeys,
			...t.privateKeys
		}
	};
}
async function sd(e, t, n) {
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
var cd = F([Sa, bt(ut)], (e) => [e.proposal, e.senderLeafIndex]), ld = M([ro, xt(dt)], (e, t) => ({
	proposal: e,
	senderLeafIndex: t
}));
(function(e) {
	return F([z(F([P(L, it), e], ([e, t]) => [e, t]))], (e) => [Object.entries(e)]);
})(cd), function(e) {
	return j(B(M([j(R, rt), e], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}(ld);
var 
// node_modules/ts-mls/dist/src/pskIndex.js
ud = { findPsk(e) {} };
async function dd(e, t, n, r) {
	return e.reduce(async (r, i, a) => {
		let [o, s] = await r, c = t.findPsk(i);
		if (c === void 0) throw new I("Could not find pskId referenced in proposal");
		return [await Ci(o, i, c, a, e.length, n), [...s, i]];
	}, Promise.resolve([r, []]));
}
var fd = M([
	B(lt),
	B(lt),
	B(vn)
], (e, t, n) => ({
	extensionTypes: e,
	proposalTypes: t,
	credentialTypes: n
})), 
// node_modules/ts-mls/dist/src/clientConfig.js
pd = {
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
			return an(e.leafNode.signaturePublicKey, t.leafNode.signaturePublicKey);
		},
		compareKeyPackageToLeafNode(e, t) {
			return an(e.leafNode.signaturePublicKey, t.signaturePublicKey);
		}
	},
	paddingConfig: {
		kind: "padUntilLength",
		padUntilLength: 256
	},
	authService: { async validateCredential(e, t) {
		return !0;
	} }
}, md = M([R, er], (e, t) => ({
	signaturePublicKey: e,
	credential: t
})), 
// node_modules/ts-mls/dist/src/epochReceiverData.js
hd = F([
	L,
	mu,
	ms,
	L,
	mo
], (e) => [
	e.resumptionPsk,
	e.secretTree,
	e.ratchetTree,
	e.senderDataSecret,
	e.groupContext
]), gd = M([
	R,
	hu,
	hs,
	R,
	ho
], (e, t, n, r, i) => ({
	resumptionPsk: e,
	secretTree: t,
	ratchetTree: n,
	senderDataSecret: r,
	groupContext: i
}));
vt(hd), function(e) {
	return j(B(M([pt, e], (e, t) => [e, t])), (e) => new Map(e));
}(gd), vt(hd);
var _d = {
	add: [],
	update: [],
	remove: [],
	psk: [],
	reinit: [],
	external_init: [],
	group_context_extensions: []
};
function vd(e) {
	return e.reduce((e, { proposal: t }) => [...e, ...t.groupContextExtensions.extensions], []);
}
async function yd(e, t, n, r, i, a) {
	if (e.update.some((e) => e.senderLeafIndex !== void 0 && e.senderLeafIndex === t)) return new I("Commit cannot contain an update proposal sent by committer");
	if (e.remove.some((e) => e.proposal.remove.removed === t)) return new I("Commit cannot contain a remove proposal removing committer");
	if (e.update.some(({ senderLeafIndex: t }, n) => e.update.some(({ senderLeafIndex: e }, r) => t === e && n !== r) || e.remove.some((e) => e.proposal.remove.removed === t)) || e.remove.some((t, n) => e.remove.some((e, r) => e.proposal.remove.removed === t.proposal.remove.removed && n !== r) || e.update.some(({ senderLeafIndex: e }) => t.proposal.remove.removed === e))) return new I("Commit cannot contain multiple update and/or remove proposals that apply to the same leaf");
	if (e.add.some(({ proposal: t }, n) => e.add.some(({ proposal: e }, i) => r.compareKeyPackages(t.add.keyPackage, e.add.keyPackage) && n !== i))) return new I("Commit cannot contain multiple Add proposals that contain KeyPackages that represent the same client");
	if (e.add.some(({ proposal: t }) => a.some((n, i) => n !== void 0 && n.nodeType === "leaf" && r.compareKeyPackageToLeafNode(t.add.keyPackage, n.leaf) && e.remove.every((e) => e.proposal.remove.removed !== Eo(H(i)))))) return new I("Commit cannot contain an Add proposal for someone already in the group");
	if (!e.add.every(({ proposal: e }) => un(n.extensions, e.add.keyPackage.leafNode.capabilities))) return new I("Added leaf node that doesn't support extension in GroupContext");
	if (e.psk.some((t, n) => e.psk.some((e, r) => an(N(bi)(t.proposal.psk.preSharedKeyId), N(bi)(e.proposal.psk.preSharedKeyId)) && n !== r))) return new I("Commit cannot contain PreSharedKey proposals that reference the same PreSharedKeyID");
	if (e.group_context_extensions.length > 1) return new I("Commit cannot contain multiple GroupContextExtensions proposals");
	let o = vd(e.group_context_extensions), s = o.find((e) => e.extensionType === "required_capabilities");
	if (s !== void 0) {
		let t = fd(s.extensionData, 0);
		if (t === void 0) return new Ce("Could not decode required_capabilities");
		if (!a.filter((e) => e !== void 0 && e.nodeType === "leaf").every((e) => xd(t[0], e.leaf.capabilities))) return new I("Not all members support required capabilities");
		if (!e.add.every((e) => xd(t[0], e.proposal.add.keyPackage.leafNode.capabilities))) return new I("Commit contains add proposals of member without required capabilities");
	}
	return await bd(o, i);
}
async function bd(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders");
	for (let e of n) {
		let n = md(e.extensionData, 0);
		if (n === void 0) return new Ce("Could not decode external_senders");
		if (!await t.validateCredential(n[0].credential, n[0].signaturePublicKey)) return new I("Could not validate external credential");
	}
}
function xd(e, t) {
	return e.credentialTypes.every((e) => t.credentials.includes(e)) && e.extensionTypes.every((e) => t.extensions.includes(e)) && e.proposalTypes.every((e) => t.proposals.includes(e));
}
async function Sd(e, t, n, r, i, a) {
	let o = /* @__PURE__ */ new Set(), s = /* @__PURE__ */ new Set(), c = /* @__PURE__ */ new Set();
	for (let [i, l] of e.entries()) {
		let u = H(i);
		if (l?.nodeType === "leaf") {
			if (!To(u)) return new I("Received Ratchet Tree is not structurally sound");
			let e = rt(l.leaf.hpkePublicKey);
			if (o.has(e)) return new I("hpke keys not unique");
			o.add(e);
			let i = rt(l.leaf.signaturePublicKey);
			if (s.has(i)) return new I("signature keys not unique");
			s.add(i), c.add(l.leaf.credential.credentialType);
			let d = l.leaf.leafNodeSource === "key_package" ? await Ed(l.leaf, t, !1, n, r, a.signature) : await Cd(l.leaf, Eo(u), t, r, a.signature);
			if (d !== void 0) return d;
		} else if (l?.nodeType === "parent") {
			if (To(u)) return new I("Received Ratchet Tree is not structurally sound");
			let t = rt(l.parent.hpkePublicKey);
			if (o.has(t)) return new I("hpke keys not unique");
			o.add(t);
			for (let t of l.parent.unmergedLeaves) {
				let n = Co(t), r = os(U(n), es(e.length));
				if (e[U(n)]?.nodeType !== "leaf" || !r.includes(H(i))) return new I("Unmerged leaf did not represent a non-blank descendant leaf node");
				for (let n of r.slice(0, r.indexOf(H(i)))) {
					let r = e[n];
					if (r !== void 0) {
						if (r.nodeType !== "parent") return new et("Expected parent node");
						if (!r.parent.unmergedLeaves.includes(t)) return new I("non-blank intermediate node must list leaf node in its unmerged_leaves");
					}
				}
			}
		}
	}
	for (let t of e) if (t?.nodeType === "leaf") {
		for (let e of c) if (!t.leaf.capabilities.credentials.includes(e)) return new I("LeafNode has credential that is not supported by member of the group");
	}
	if (!await rc(e, a.hash)) return new Te("Unable to verify parent hash");
	if (!an(i, await Ts(e, a.hash))) return new I("Unable to verify tree hash");
}
async function Cd(e, t, n, r, i) {
	if (!await function(e, t, n, r) {
		return fn(e.signaturePublicKey, "LeafNodeTBS", N(yr)(function(e, t, n) {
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
	}(e, n.groupId, t, i)) return new Te("Could not verify leaf node signature");
	let a = await Td(e, n, r);
	if (a !== void 0) return a;
}
function wd(e) {
	if (e !== void 0) throw e;
}
async function Td(e, t, n) {
	if (!await n.validateCredential(e.credential, e.signaturePublicKey)) return new I("Could not validate credential");
	let r = t.extensions.find((e) => e.extensionType === "required_capabilities");
	if (r !== void 0) {
		let t = fd(r.extensionData, 0);
		if (t === void 0) return new Ce("Could not decode required_capabilities");
		if (!xd(t[0], e.capabilities)) return new I("LeafNode does not support required capabilities");
	}
	if (!un(e.extensions, e.capabilities)) return new I("LeafNode contains extension not listed in capabilities");
}
async function Ed(e, t, n, r, i, a) {
	if (!await fn(e.signaturePublicKey, "LeafNodeTBS", N(yr)(e), e.signature, a)) return new Te("Could not verify leaf node signature");
	if ((n || r.validateLifetimeOnReceive) && e.leafNodeSource === "key_package") {
		let t = BigInt(Math.floor(Date.now() / 1e3));
		if (e.lifetime.notBefore > t || e.lifetime.notAfter < t) return new I("Current time not within Lifetime");
	}
	let o = await Td(e, t, i);
	if (o !== void 0) return o;
}
async function ef(e, t, n) {
	let r = /* @__PURE__ */ new Set(), i = /* @__PURE__ */ new Set();
	for (let [a, o] of e.entries()) if (o?.nodeType === "leaf") {
		if (!o.leaf.capabilities.credentials.includes(t.credential.credentialType)) return new I("LeafNode has credential that is not supported by member of the group");
		let e = rt(o.leaf.hpkePublicKey);
		if (r.has(e)) return new I("hpke keys not unique");
		r.add(e);
		let s = rt(o.leaf.signaturePublicKey);
		if (i.has(s) && n !== Eo(H(a))) return new I("signature keys not unique");
		i.add(s);
	} else if (o?.nodeType === "parent") {
		let e = rt(o.parent.hpkePublicKey);
		if (r.has(e)) return new I("hpke keys not unique");
		r.add(e);
	}
}
async function tf(e, t, n, r, i, a, o) {
	if (e.cipherSuite !== t.cipherSuite) return new I("Invalid CipherSuite");
	if (e.version !== t.version) return new I("Invalid mls version");
	let s = await ef(n, e.leafNode);
	if (s !== void 0) return s;
	let c = await Ed(e.leafNode, t, r, i, a, o);
	if (c !== void 0) return c;
	if (!await ai(e, o)) return new Te("Invalid keypackage signature");
	if (an(e.initKey, e.leafNode.hpkePublicKey)) return new I("Cannot have identicial init and encryption keys");
}
async function nf(e, t, n, r, i, a) {
	let o = t.reduce((t, r) => {
		if (r.proposalOrRefType === "proposal") return [...t, {
			proposal: r.proposal,
			senderLeafIndex: n
		}];
		let i = e.unappliedProposals[rt(r.reference)];
		if (i === void 0) throw new I("Could not find proposal with supplied reference");
		return [...t, i];
	}, []), s = o.reduce((e, t) => {
		if (typeof t.proposal.proposalType == "number") return e;
		let n = e[t.proposal.proposalType] ?? [];
		return {
			...e,
			[t.proposal.proposalType]: [...n, t]
		};
	}, _d), c = new Uint8Array(a.kdf.size);
	if (s.external_init.length > 0 || s.reinit.length > 0) throw new I("Unsupported proposal");
	{
		wd(await yd(s, n, e.groupContext, e.clientConfig.keyPackageEqualityConfig, e.clientConfig.authService, e.ratchetTree));
		let t = vd(s.group_context_extensions), [l, u] = await cf(e.ratchetTree, s, e.groupContext, i, e.clientConfig.authService, e.clientConfig.lifetimeConfig, a.signature), [d, f] = await dd(s.psk.map((e) => e.proposal.psk.preSharedKeyId), r, a, c), p = l[U(Co(e.privatePath.leafIndex))] === void 0, m = o.length === 0 || Object.values(s.update).length > 0 || Object.values(s.remove).length > 0;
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
async function rf(e, t, n, r, i, a, o) {
	let s = await function(e, t, n) {
		let [r, i] = yu(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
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
async function af(e, t, n, r, i, a, o, s = pd) {
	return (await of(e, t, n, r, i, a, o, s))[0];
}
async function of(e, t, n, r, i, a, o, s = pd) {
	let c = await oi(t, i.hash), l = await rd(await i.hpke.importPrivateKey(n.initPrivateKey), c, e, i.hpke);
	if (l === void 0) throw new Ce("Could not decode group secrets");
	let u = new Uint8Array(i.kdf.size), [d, f] = await dd(l.psks, r, i, u), p = await nd(e, l.joinerSecret, d, i);
	if (p === void 0) throw new Ce("Could not decode group info");
	if (f.find((e) => e.psktype === "resumption") !== void 0) throw new I("No prior state passed for resumption");
	if (!un(p.groupContext.extensions, t.leafNode.capabilities)) throw new we("client does not support every extension in the GroupContext");
	let m = function(e) {
		let t = e.extensions.find((e) => e.extensionType === "ratchet_tree");
		if (t !== void 0) {
			let e = hs(t.extensionData, 0);
			if (e === void 0) throw new Ce("Could not decode RatchetTree");
			return e[0];
		}
	}(p) ?? a;
	if (m === void 0) throw new we("No RatchetTree passed and no ratchet_tree extension");
	let h = m[U(Co(p.signer))];
	if (h === void 0) throw new I("Could not find signer leafNode");
	if (h.nodeType === "parent") throw new I("Expected non blank leaf node");
	if (!await s.authService.validateCredential(h.leaf.credential, h.leaf.signaturePublicKey)) throw new I("Could not validate credential");
	if (!await function(e, t, n) {
		return fn(t, "GroupInfoTBS", N(El)(e), e.signature, n);
	}(p, h.leaf.signaturePublicKey, i.signature)) throw new Te("Could not verify groupInfo signature");
	if (p.groupContext.cipherSuite !== t.cipherSuite) throw new I("cipher suite in the GroupInfo does not match the cipher_suite in the KeyPackage");
	wd(await Sd(m, p.groupContext, s.lifetimeConfig, s.authService, p.groupContext.treeHash, i));
	let g = function(e, t) {
		let n = e.findIndex((e, n) => {
			if (To(H(n)) && e !== void 0) {
				if (e.nodeType === "parent") throw new et("Found parent node in leaf node position");
				return an(N(br)(e.leaf), N(br)(t));
			}
			return !1;
		});
		return n === -1 ? void 0 : Eo(H(n));
	}(m, t.leafNode);
	if (g === void 0) throw new I("Could not find own leaf when processing welcome");
	let _ = {
		leafIndex: g,
		privateKeys: { [U(g)]: n.hpkePrivateKey }
	}, v = _c(m, g, Co(p.signer)), y = l.pathSecret === void 0 ? _ : od(await sd(await ad(m, v, l.pathSecret, i.kdf), g, i), _), [b, x] = await su(l.joinerSecret, d, p.groupContext, i.kdf);
	if (!await iu(p, l.joinerSecret, d, i)) throw new Te("Could not verify confirmation tag");
	let S = await _u(es(m.length), x, i.kdf);
	return at(x), at(l.joinerSecret), [{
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
async function sf(e, t, n, r, i, a = pd) {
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
		treeHash: await Ts(o, i.hash),
		groupId: e,
		extensions: r,
		confirmedTranscriptHash: c
	};
	wd(await bd(r, a.authService));
	let u = i.rng.randomBytes(i.kdf.size), d = await cu(u, i.kdf), f = await Sl(d.confirmationKey, c, i.hash), p = await _u(1, await V(u, "encryption", i.kdf), i.kdf);
	return at(u), {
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
async function cf(e, t, n, r, i, a, o) {
	let s = await t.update.reduce(async (t, { senderLeafIndex: r, proposal: a }) => {
		if (r === void 0) throw new et("No sender index found for update proposal");
		return wd(await Cd(a.update.leafNode, r, n, i, o)), wd(await ef(e, a.update.leafNode, r)), function(e, t, n) {
			let r = U(n), i = os(r, es(e.length)), a = e.slice();
			for (let t of i) e[t] !== void 0 && (a[t] = void 0);
			return a[r] = {
				nodeType: "leaf",
				leaf: t
			}, a;
		}(await t, a.update.leafNode, Co(r));
	}, Promise.resolve(e)), c = t.remove.reduce((t, { proposal: n }) => (wd(function(e, t) {
		if (t[U(Co(e.removed))] === void 0) return new I("Tried to remove empty leaf node");
	}(n.remove, e)), function(e, t) {
		let n = U(t), r = os(n, es(e.length)), i = e.slice();
		for (let t of r) e[t] !== void 0 && (i[t] = void 0);
		return i[n] = void 0, vs(i);
	}(t, Co(n.remove.removed))), s), [l, u] = await t.add.reduce(async (t, { proposal: s }) => {
		wd(await tf(s.add.keyPackage, n, e, r, a, i, o));
		let [c, l] = await t, [u, d] = _s(c, s.add.keyPackage.leafNode);
		return [u, [...l, [Eo(d), s.add.keyPackage]]];
	}, Promise.resolve([c, []]));
	return [l, u];
}
async function lf(e, t, n, r) {
	let i = await yt("MLS 1.0 Proposal Reference", N(wl)(t), r);
	return {
		...e,
		unappliedProposals: function(e, t, n, r) {
			let i = rt(e);
			return {
				...t,
				[i]: {
					proposal: n,
					senderLeafIndex: r
				}
			};
		}(i, e.unappliedProposals, n, il(t.content.sender))
	};
}
function uf(e) {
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
			t < r ? i.push(...gu(n.secretTree)) : a.set(o, n);
		}
		return [new Map(n.slice(-t).map((t) => [t, e.get(t)])), []];
	}(t, e.clientConfig.keyRetentionConfig.retainKeysForEpochs) : [t, []];
}
var df = F([
	ml,
	yl,
	(e) => {
		switch (e.senderType) {
			case "member": return L(e.membershipTag);
			case "external":
			case "new_member_proposal":
			case "new_member_commit": return xe;
		}
	}
], (e) => [
	e.content,
	e.auth,
	e
]), ff = n(hl, (e) => M([function(e) {
	switch (e) {
		case "commit": return M([R, bl], (e, t) => ({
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
		case "new_member_commit": return ye({ senderType: e });
	}
}(e.sender.senderType)], (t, n) => ({
	...n,
	content: e,
	auth: t
})));
function pf(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders")[t];
	if (n !== void 0) {
		let e = md(n.extensionData, 0);
		if (e === void 0) throw new Ce("Could not decode ExternalSender");
		return e[0];
	}
}
// node_modules/ts-mls/dist/src/messageProtectionPublic.js
async function mf(e, t, n, r) {
	if (n.content.contentType === "application") throw new we("Can't make an application message public");
	if (n.content.sender.senderType == "member") {
		let i = await function(e, t, n) {
			return n.mac(e, N(Tl)(t));
		}(e, {
			contentTbs: pl(n.content, "mls_public_message", t),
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
async function hf(e, t, n, r, i, a) {
	if (r.content.contentType === "application") throw new we("Can't make an application message public");
	if (r.senderType === "member" && !await function(e, t, n, r) {
		return r.verifyMac(e, n, N(Tl)(t));
	}(e, {
		contentTbs: pl(r.content, "mls_public_message", t),
		auth: r.auth
	}, r.membershipTag, i.hash)) throw new Te("Could not verify membership");
	if (!await xl(a === void 0 ? function(e, t, n) {
		switch (n.sender.senderType) {
			case "member": return Ss(e, Co(n.sender.leafIndex));
			case "external": {
				let e = pf(t.extensions, n.sender.senderIndex);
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
	}(n, t, r.content) : a, "mls_public_message", r.content, r.auth, t, i.signature)) throw new Te("Signature invalid");
	return {
		wireformat: "mls_public_message",
		content: r.content,
		auth: r.auth
	};
}
// node_modules/ts-mls/dist/src/createCommit.js
var gf = () => {
	throw Error("mls: PrivateMessage is not supported");
};
async function _f(e, t) {
	let { state: n, pskIndex: r = function(e, t) {
		return { findPsk(n) {
			if (n.psktype === "external") return t[rt(n.pskId)];
			if (e !== void 0 && an(n.pskGroupId, e.groupContext.groupId)) return n.pskEpoch === e.groupContext.epoch ? e.keySchedule.resumptionPsk : e.historicalReceiverData.get(n.pskEpoch)?.resumptionPsk;
		} };
	}(n, {}), cipherSuite: i } = e, { wireAsPublicMessage: a = !1, extraProposals: o = [], ratchetTreeExtension: s = !1, authenticatedData: c = /* @__PURE__ */ new Uint8Array(), groupInfoExtensions: l = [] } = t ?? {};
	{
		let e = n;
		if (e.groupActiveState.kind === "suspendedPendingReinit") throw new we("Cannot send messages while Group is suspended pending reinit");
		if (e.groupActiveState.kind === "removedFromGroup") throw new we("Cannot send messages after being removed from group");
	}
	let u = a ? "mls_public_message" : "mls_private_message", d = function(e, t) {
		let n = Object.keys(e.unappliedProposals).map((e) => ({
			proposalOrRefType: "reference",
			reference: it(e)
		})), r = t.map((e) => ({
			proposalOrRefType: "proposal",
			proposal: e
		}));
		return [...n, ...r];
	}(n, o), f = await nf(n, d, Co(n.privatePath.leafIndex), r, !0, i);
	if (f.additionalResult.kind === "externalCommit") throw new we("Cannot create externalCommit as a member");
	let p = f.additionalResult.kind === "reinit" ? f.additionalResult.reinit : void 0, m = f.additionalResult.kind === "memberCommit" ? f.additionalResult.addedLeafNodes.map(([e]) => U(e)) : [], [h, g, _, v] = f.needsUpdatePath ? await fc(f.tree, Co(n.privatePath.leafIndex), n.groupContext, n.signaturePrivateKey, i, m) : [
		f.tree,
		void 0,
		[],
		void 0
	], y = f.additionalResult.kind === "memberCommit" && f.additionalResult.extensions.length > 0 ? f.additionalResult.extensions : n.groupContext.extensions, b = {
		...n.groupContext,
		extensions: y
	}, x = od(v === void 0 ? n.privatePath : function(e, t) {
		return {
			...e,
			privateKeys: {
				...e.privateKeys,
				[U(Co(e.leafIndex))]: t
			}
		};
	}(n.privatePath, await i.hpke.exportPrivateKey(v)), await sd(_.reduce((e, t) => ({
		...e,
		[t.nodeIndex]: t.secret
	}), {}), n.privatePath.leafIndex, i)), S = _.at(-1), C = S === void 0 ? g ? i.rng.randomBytes(i.kdf.size) : new Uint8Array(i.kdf.size) : await id(h, H(S.nodeIndex), S.secret, i.kdf), { signature: w, framedContent: T } = await Cl(n.groupContext, u, {
		proposals: d,
		path: g
	}, {
		senderType: "member",
		leafIndex: n.privatePath.leafIndex
	}, c, n.signaturePrivateKey, i.signature), E = await rf(b, u, T, w, await Ts(h, i.hash), n.confirmationTag, i.hash), D = await lu(n.keySchedule.initSecret, C, E, f.pskSecret, i.kdf), O = await Sl(D.keySchedule.confirmationKey, E.confirmedTranscriptHash, i.hash), [k, ee, A] = await Sf(a, n, c, T, {
		contentType: T.contentType,
		signature: w,
		confirmationTag: O
	}, i), te = await vf(s, E, O, n, h, i, D, f, _, l), ne = f.selfRemoved ? { kind: "removedFromGroup" } : p === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: p
	}, [re, ie] = uf(n), ae = {
		groupContext: E,
		ratchetTree: h,
		secretTree: await _u(es(h.length), D.encryptionSecret, i.kdf),
		keySchedule: D.keySchedule,
		privatePath: x,
		unappliedProposals: {},
		historicalReceiverData: re,
		confirmationTag: O,
		signaturePrivateKey: n.signaturePrivateKey,
		groupActiveState: ne,
		clientConfig: n.clientConfig
	};
	return at(C), at(D.encryptionSecret), at(D.joinerSecret), {
		newState: ae,
		welcome: te,
		commit: k,
		consumed: [
			...A,
			...ie,
			n.keySchedule.initSecret
		]
	};
}
async function vf(e, t, n, r, i, a, o, s, c, l) {
	let u = await td(e ? await xf(t, n, r, i, l, a) : await bf(t, n, r, l, a), o.welcomeSecret, a), d = s.additionalResult.kind === "memberCommit" ? await Promise.all(s.additionalResult.addedLeafNodes.map(([e, t]) => yf(i, e, r, c, a, t, u, o, s))) : [];
	return d.length > 0 ? {
		cipherSuite: t.cipherSuite,
		secrets: d,
		encryptedGroupInfo: u
	} : void 0;
}
async function yf(e, t, n, r, i, a, o, s, c) {
	let l = _c(e, t, Co(n.privatePath.leafIndex)), u = r.find((e) => e.nodeIndex === l), d = await function(e, t, n, r) {
		return fo(e, "Welcome", t, N(bu)(n), r);
	}(await i.hpke.importPublicKey(a.initKey), o, {
		joinerSecret: s.joinerSecret,
		pathSecret: u?.secret,
		psks: c.pskIds
	}, i.hpke);
	return {
		newMember: await oi(a, i.hash),
		encryptedGroupSecrets: {
			kemOutput: d.enc,
			ciphertext: d.ct
		}
	};
}
async function bf(e, t, n, r, i) {
	return ru({
		groupContext: e,
		extensions: r,
		confirmationTag: t,
		signer: n.privatePath.leafIndex
	}, n.signaturePrivateKey, i.signature);
}
async function xf(e, t, n, r, i, a) {
	let o = N(ms)(r);
	return await bf(e, t, n, [...i, {
		extensionType: "ratchet_tree",
		extensionData: o
	}], a);
}
async function Sf(e, t, n, r, i, a) {
	let o = {
		wireformat: e ? "mls_public_message" : "mls_private_message",
		content: r,
		auth: i
	};
	if (e) return [
		{
			version: "mls10",
			wireformat: "mls_public_message",
			publicMessage: await mf(t.keySchedule.membershipKey, t.groupContext, o, a)
		},
		t.secretTree,
		[]
	];
	{
		let e = await gf(t.keySchedule.senderDataSecret, n, t.groupContext, t.secretTree, {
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
async function Cf(e, t, n, r, i, a, o) {
	let { nodeIndex: s, resolution: c, updateNode: l } = function(e, t, n, r) {
		let i = bs(n, e);
		for (let [n, { nodeIndex: a, resolution: o }] of i.entries()) if (cs(U(t), a, e.length)) return {
			nodeIndex: a,
			resolution: o,
			updateNode: r.nodes[n]
		};
		throw new I("Could not find common ancestor");
	}(e, Co(t.leafIndex), n, i);
	for (let [e, n] of wf(c, a).entries()) if (t.privateKeys[n] !== void 0) {
		let i = await o.hpke.importPrivateKey(t.privateKeys[n]), a = l.encryptedPathSecret[e];
		return {
			nodeIndex: s,
			pathSecret: await po(i, "UpdatePathNode", N(mo)(r), a.kemOutput, a.ciphertext, o.hpke)
		};
	}
	throw new et("No overlap between provided private keys and update path");
}
function wf(e, t) {
	let n = new Set(t);
	return e.filter((e) => !n.has(e));
}
// node_modules/ts-mls/dist/src/privateMessage.js
var Tf = F([
	L,
	ft,
	xc,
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
]), Ef = M([
	R,
	pt,
	Sc,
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
ep = F([wc, df], (e) => [e.wireformat, e.publicMessage]), tp = F([wc, wu], (e) => [e.wireformat, e.welcome]), np = F([wc, Tf], (e) => [e.wireformat, e.privateMessage]), rp = F([wc, tu], (e) => [e.wireformat, e.groupInfo]), ip = F([wc, ni], (e) => [e.wireformat, e.keyPackage]), ap = (e) => {
	switch (e.wireformat) {
		case "mls_public_message": return ep(e);
		case "mls_welcome": return tp(e);
		case "mls_private_message": return np(e);
		case "mls_group_info": return rp(e);
		case "mls_key_package": return ip(e);
	}
}, op = n(Tc, (e) => {
	switch (e) {
		case "mls_public_message": return j(ff, (t) => ({
			wireformat: e,
			publicMessage: t
		}));
		case "mls_welcome": return j(Tu, (t) => ({
			wireformat: e,
			welcome: t
		}));
		case "mls_private_message": return j(Ef, (t) => ({
			wireformat: e,
			privateMessage: t
		}));
		case "mls_group_info": return j(nu, (t) => ({
			wireformat: e,
			groupInfo: t
		}));
		case "mls_key_package": return j(ri, (t) => ({
			wireformat: e,
			keyPackage: t
		}));
	}
}), sp = N(F([mn, ap], (e) => [e.version, e])), cp = M([hn, op], (e, t) => ({
	...t,
	version: e
})), 
// node_modules/ts-mls/dist/src/incomingMessageAction.js
lp = () => "accept";
// node_modules/ts-mls/dist/src/processMessages.js
async function up(e, t, n, r, i = lp) {
	if (t.content.epoch < e.groupContext.epoch) throw new I("Cannot process message, epoch too old");
	let a = await hf(e.keySchedule.membershipKey, e.groupContext, e.ratchetTree, t, r);
	if (a.content.contentType === "proposal") {
		let t = i({
			kind: "proposal",
			proposal: {
				proposal: a.content.proposal,
				senderLeafIndex: il(a.content.sender)
			}
		});
		return t === "reject" ? {
			newState: e,
			actionTaken: t,
			consumed: []
		} : {
			newState: await lf(e, a, a.content.proposal, r.hash),
			actionTaken: t,
			consumed: []
		};
	}
	return dp(e, a, "mls_public_message", n, i, r);
}
async function dp(e, t, n, r, i, a) {
	if (t.content.epoch !== e.groupContext.epoch) throw new I("Could not validate epoch");
	let o = t.content.sender.senderType === "member" ? Co(t.content.sender.leafIndex) : void 0, s = await nf(e, t.content.commit.proposals, o, r, !1, a), c = i({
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
		wd(await Cd(t.content.commit.path.leafNode, n, e.groupContext, e.clientConfig.authService, a.signature)), wd(await ef(s.tree, t.content.commit.path.leafNode, n));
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
	} : e.groupContext, [u, d, f] = await fp(t.content.commit.path, t.content.sender, s.tree, a, e, l, s.additionalResult.kind === "memberCommit" ? s.additionalResult.addedLeafNodes.map((e) => U(Co(e[0]))) : [gs(s.tree) ?? H(s.tree.length + 1)], a.kdf), p = await Ts(f, a.hash);
	if (t.auth.contentType !== "commit") throw new I("Received content as commit, but not auth");
	let m = await rf(l, n, t.content, t.auth.signature, p, e.confirmationTag, a.hash), h = s.additionalResult.kind === "externalCommit" ? s.additionalResult.externalInitSecret : e.keySchedule.initSecret, g = await lu(h, d, m, s.pskSecret, a.kdf);
	if (!await function(e, t, n, r) {
		return r.verifyMac(e, t, n);
	}(g.keySchedule.confirmationKey, t.auth.confirmationTag, m.confirmedTranscriptHash, a.hash)) throw new Te("Could not verify confirmation tag");
	let _ = await _u(es(f.length), g.encryptionSecret, a.kdf), v = s.additionalResult.kind === "reinit" ? s.additionalResult.reinit : void 0, y = s.selfRemoved ? { kind: "removedFromGroup" } : v === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: v
	}, [b, x] = uf(e);
	at(d), at(g.joinerSecret), at(g.encryptionSecret);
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
async function fp(e, t, n, r, i, a, o, s) {
	if (e === void 0) return [
		i.privatePath,
		new Uint8Array(s.size),
		n
	];
	if (t.senderType === "member") {
		let s = await gc(n, Co(t.leafIndex), e, r.hash), [c, l] = await pp(s, i, Co(t.leafIndex), {
			...a,
			treeHash: await Ts(s, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			c,
			l,
			s
		];
	}
	{
		let [t, s] = _s(n, e.leafNode), c = Eo(s), l = await gc(t, c, e, r.hash, !0), [u, d] = await pp(l, i, c, {
			...a,
			treeHash: await Ts(l, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			u,
			d,
			l
		];
	}
}
async function pp(e, t, n, r, i, a, o) {
	let s = await Cf(e, t.privatePath, n, r, i, a, o), c = await ad(e, H(s.nodeIndex), s.pathSecret, o.kdf), l = od(t.privatePath, await sd(c, t.privatePath.leafIndex, o)), u = c[ns(es(e.length))];
	if (u === void 0) throw new et("Could not find secret for root");
	return [l, await V(u, "path", o.kdf)];
}
// node_modules/@hpke/common/esm/src/errors.js
var mp = class extends Error {
	constructor(e) {
		let t;
		t = e instanceof Error ? e.message : typeof e == "string" ? e : "", super(t), this.name = this.constructor.name;
	}
}, hp = class extends mp {}, gp = class extends mp {}, _p = class extends mp {}, vp = class extends mp {}, yp = class extends mp {}, bp = class extends mp {}, xp = class extends mp {}, Sp = class extends mp {}, Cp = class extends mp {}, wp = class extends mp {}, Tp = class extends mp {}, Ep = function(e, t) {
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
async function em() {
	if (Ep !== void 0 && globalThis.crypto !== void 0) return globalThis.crypto.subtle;
	try {
		let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
		return e.subtle;
	} catch (e) {
		throw new Tp(e);
	}
}
var tm = class {
	constructor() {
		Object.defineProperty(this, "_api", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		});
	}
	async _setup() {
		this._api === void 0 && (this._api = await em());
	}
}, 
// node_modules/@hpke/common/esm/src/identifiers.js
nm = {
	Base: 0,
	Psk: 1,
	Auth: 2,
	AuthPsk: 3
}, rm = {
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
}, im = {
	Aes128Gcm: 1,
	Aes256Gcm: 2,
	Chacha20Poly1305: 3,
	ExportOnly: 65535
}, W = /* @__PURE__ */ new Uint8Array(), am = 0n, om = 1n, sm = 2n, 
// node_modules/@hpke/common/esm/src/interfaces/kemInterface.js
cm = /* @__PURE__ */ new Uint8Array([
	75,
	69,
	77,
	0,
	0
]), 
// __vite-browser-external
lm = /* @__PURE__ */ ((e, t) => () => (t || (e((t = { exports: {} }).exports, t, t.exports), e = null), t.exports))(((e, t) => {
	t.exports = {};
})), 
// node_modules/@hpke/common/esm/src/utils/misc.js
um = (e) => typeof e == "object" && !!e && typeof e.privateKey == "object" && typeof e.publicKey == "object";
function dm(e, t) {
	if (t <= 0) throw Error("i2Osp: too small size");
	if (e >= 256 ** t) throw Error("i2Osp: too large integer");
	let n = new Uint8Array(t);
	for (let r = 0; r < t && e; r++) n[t - (r + 1)] = e % 256, e = Math.floor(e / 256);
	return n;
}
function fm(...e) {
	let t = 0;
	for (let n of e) t += n.length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}
function pm(e) {
	let t = e.replace(/-/g, "+").replace(/_/g, "/"), n = atob(t), r = new Uint8Array(n.length);
	for (let e = 0; e < n.length; e++) r[e] = n.charCodeAt(e);
	return r;
}
var mm;
function hm() {
	if (mm) return mm;
	if (Ep !== void 0 && globalThis.crypto !== void 0) return mm = globalThis.crypto;
	try {
		if (typeof _e == "function") {
			let { webcrypto: e } = lm();
			return mm = e;
		}
	} catch {}
	throw Error("crypto.getRandomValues must be defined");
}
async function gm() {
	try {
		return hm();
	} catch {
		try {
			let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
			return mm = e;
		} catch {
			throw Error("failed to load Crypto");
		}
	}
}
// node_modules/@hpke/common/esm/src/kdfs/hkdf.js
var _m = /* @__PURE__ */ new Uint8Array([
	72,
	80,
	75,
	69,
	45,
	118,
	49
]);
function vm(e) {
	return new Uint8Array(G(e));
}
function G(e) {
	return e instanceof ArrayBuffer ? e : ArrayBuffer.isView(e) ? new Uint8Array(e.buffer, e.byteOffset, e.byteLength).slice().buffer : new Uint8Array(e).slice().buffer;
}
var ym = class extends tm {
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
		return this._checkInit(), fm(_m, this._suiteId, e, t);
	}
	buildLabeledInfo(e, t, n) {
		return this._checkInit(), fm(new Uint8Array([n >> 8, n]), _m, this._suiteId, e, t);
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
		let r = G(e), i = await this._api.importKey("raw", r, this.algHash, !1, ["sign"]), a = new Uint8Array(n), o = W, s = vm(t);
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
}, bm = class extends ym {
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
xm = /* @__PURE__ */ new Uint8Array([
	101,
	97,
	101,
	95,
	112,
	114,
	107
]), Sm = /* @__PURE__ */ new Uint8Array([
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
]), Cm = class {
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
		let r = new Uint8Array(cm);
		r.set(dm(this.id, 2), 3), this._kdf.init(r);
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
		if (t.byteLength > 8192) throw new hp("Too long ikm");
		return await this._prim.deriveKeyPair(t);
	}
	async encap(e) {
		let t;
		t = e.ekm === void 0 ? await this.generateKeyPair() : um(e.ekm) ? e.ekm : await this.deriveKeyPair(e.ekm);
		let n = await this._prim.serializePublicKey(t.publicKey), r = await this._prim.serializePublicKey(e.recipientPublicKey), i = W, a = W, o = W;
		try {
			i = a = new Uint8Array(await this._prim.dh(t.privateKey, e.recipientPublicKey));
			let s = W;
			if (e.senderKey !== void 0) {
				let t = um(e.senderKey) ? e.senderKey.privateKey : e.senderKey;
				o = new Uint8Array(await this._prim.dh(t, e.recipientPublicKey)), i = fm(a, o), a.fill(0), o.fill(0);
				let n = um(e.senderKey) ? e.senderKey.publicKey : await this._prim.derivePublicKey(e.senderKey);
				s = new Uint8Array(await this._prim.serializePublicKey(n));
			}
			let c = fm(new Uint8Array(n), new Uint8Array(r), s);
			return {
				enc: n,
				sharedSecret: await this._generateSharedSecret(i, c)
			};
		} catch (e) {
			throw new vp(e);
		} finally {
			i.fill(0), a.fill(0), o.fill(0);
		}
	}
	async decap(e) {
		let t = G(e.enc), n = await this._prim.deserializePublicKey(t), r = um(e.recipientKey) ? e.recipientKey.privateKey : e.recipientKey, i = um(e.recipientKey) ? e.recipientKey.publicKey : await this._prim.derivePublicKey(e.recipientKey), a = await this._prim.serializePublicKey(i), o = W, s = W, c = W;
		try {
			o = s = new Uint8Array(await this._prim.dh(r, n));
			let i = W;
			e.senderPublicKey !== void 0 && (c = new Uint8Array(await this._prim.dh(r, e.senderPublicKey)), o = fm(s, c), s.fill(0), c.fill(0), i = new Uint8Array(await this._prim.serializePublicKey(e.senderPublicKey)));
			let l = fm(new Uint8Array(t), new Uint8Array(a), i);
			return await this._generateSharedSecret(o, l);
		} catch (e) {
			throw new yp(e);
		} finally {
			o.fill(0), s.fill(0), c.fill(0);
		}
	}
	async _generateSharedSecret(e, t) {
		let n = this._kdf.buildLabeledIkm(xm, e);
		try {
			let e = this._kdf.buildLabeledInfo(Sm, t, this.secretSize);
			return await this._kdf.extractAndExpand(W, n, e, this.secretSize);
		} finally {
			n.fill(0);
		}
	}
}, 
// node_modules/@hpke/common/esm/src/interfaces/dhkemPrimitives.js
wm = ["deriveBits"], Tm = /* @__PURE__ */ new Uint8Array([
	100,
	107,
	112,
	95,
	112,
	114,
	107
]), Em = /* @__PURE__ */ new Uint8Array([115, 107]), 
// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/ecDhkemPrimitives.js
eh = /* @__PURE__ */ new Uint8Array([
	99,
	97,
	110,
	100,
	105,
	100,
	97,
	116,
	101
]), th = {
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
}, nh = {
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
}, rh = {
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
function ih(e, t) {
	let n = new Uint8Array(t), r = e;
	for (let e = t - 1; e >= 0; e--) n[e] = Number(r & 255n), r >>= 8n;
	if (r !== 0n) throw Error("Invalid coordinate length");
	return n;
}
function ah(e, t) {
	for (let n = 0; n < e.length; n++) if (e[n] !== t[n]) return e[n] < t[n];
	return !1;
}
function oh(e) {
	let t = 0;
	for (let n = 0; n < e.length; n++) t |= e[n];
	return t === 0;
}
var sh = class extends tm {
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
			throw new gp(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !0);
		} catch (e) {
			throw new _p(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return pm(t.d).buffer;
		} catch (e) {
			throw new gp(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !1);
		} catch (e) {
			throw new _p(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new _p(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(this._alg, !0, wm);
		} catch (e) {
			throw new Tp(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = G(e), n = await this._hkdf.labeledExtract(W, Tm, new Uint8Array(t)), r = ih(this._curve.n, this._nSk), i;
			for (let e = 0; i === void 0; e++) {
				if (e > 255) throw Error("Faild to derive a key pair");
				let t = new Uint8Array(await this._hkdf.labeledExpand(n, eh, dm(e, 1), this._nSk));
				t[0] &= this._curve.bitmask, !oh(t) && ah(t, r) && (i = await this._deserializePkcs8Key(t)), t.fill(0);
			}
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new wp(e);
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
				n = await t.exportKey("jwk", await t.importKey("pkcs8", await t.exportKey("pkcs8", e), this._alg, !0, wm));
			}
			return delete n.d, delete n.key_ops, await t.importKey("jwk", n, this._alg, !0, []);
		} catch (e) {
			throw new _p(e);
		}
	}
	async dh(e, t) {
		try {
			return await this._setup(), await this._api.deriveBits({
				name: "ECDH",
				public: t
			}, e, this._nSk * 8);
		} catch (e) {
			throw new gp(e);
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
		return await this._api.importKey("jwk", e, this._alg, !0, wm);
	}
	async _deserializePkcs8Key(e) {
		let t = this._curve.pkcs8AlgId, n = new Uint8Array(t.length + e.length);
		n.set(t, 0), n.set(e, t.length);
		try {
			return await this._api.importKey("pkcs8", n, this._alg, !0, wm);
		} finally {
			n.fill(0);
		}
	}
}, ch = class extends sh {
	constructor(e, t) {
		super((
		// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/ec.js
		function(e) {
			switch (e) {
				case rm.DhkemP256HkdfSha256: return th;
				case rm.DhkemP384HkdfSha384: return nh;
				case rm.DhkemP521HkdfSha512: return rh;
				default: throw new Tp(`Unsupported KEM ID for Ec: ${e}`);
			}
		})(e), t);
	}
}, 
// node_modules/@hpke/common/esm/src/xCryptoKey.js
lh = class {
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
uh = class {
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
			return Promise.reject(new gp(e));
		}
	}
	async deserializePublicKey(e) {
		try {
			return await this._importRawKey(G(e), !0);
		} catch (e) {
			throw new _p(e);
		}
	}
	serializePrivateKey(e) {
		try {
			return Promise.resolve(e.key.buffer);
		} catch (e) {
			return Promise.reject(new gp(e));
		}
	}
	async deserializePrivateKey(e) {
		try {
			return await this._importRawKey(G(e), !1);
		} catch (e) {
			throw new _p(e);
		}
	}
	async importKey(e, t, n) {
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new _p(e);
		}
	}
	async generateKeyPair() {
		try {
			let e;
			try {
				e = this._curve.utils.randomSecretKey();
			} catch {
				let t = await gm(), n = new Uint8Array(this._nSk);
				t.getRandomValues(n), e = n;
			}
			let t = new lh(this._algName, e, "private", wm), n = this._curve.getPublicKey(e);
			return {
				publicKey: new lh(this._algName, n, "public"),
				privateKey: t
			};
		} catch (e) {
			throw new Tp(e);
		}
	}
	async deriveKeyPair(e) {
		try {
			let t = G(e), n = await this._hkdf.labeledExtract(W.buffer, Tm, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, Em, W, this._nSk), i = new lh(this._algName, new Uint8Array(r), "private", wm);
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new wp(e);
		}
	}
	derivePublicKey(e) {
		try {
			let t = this._curve.getPublicKey(e.key);
			return Promise.resolve(new lh(this._algName, t, "public"));
		} catch (e) {
			return Promise.reject(new _p(e));
		}
	}
	dh(e, t) {
		try {
			return Promise.resolve(this._curve.getSharedSecret(e.key, t.key).buffer);
		} catch (e) {
			return Promise.reject(new gp(e));
		}
	}
	_importRawKey(e, t) {
		return new Promise((n, r) => {
			t && e.byteLength !== this._nPk && r(/* @__PURE__ */ Error("Invalid length of the key")), !t && e.byteLength !== this._nSk && r(/* @__PURE__ */ Error("Invalid length of the key")), n(new lh(this._algName, new Uint8Array(e), t ? "public" : "private", t ? [] : wm));
		});
	}
	_importJWK(e, t) {
		return new Promise((n, r) => {
			e.kty !== "OKP" && r(/* @__PURE__ */ Error(`Invalid kty: ${e.kty}`)), e.crv !== this._algName && r(/* @__PURE__ */ Error(`Invalid crv: ${e.crv}`)), t ? (e.d !== void 0 && r(/* @__PURE__ */ Error("Invalid key: `d` should not be set")), typeof e.x != "string" && r(/* @__PURE__ */ Error("Invalid key: `x` not found")), n(new lh(this._algName, pm(e.x), "public"))) : (typeof e.d != "string" && r(/* @__PURE__ */ Error("Invalid key: `d` not found")), n(new lh(this._algName, pm(e.d), "private", wm)));
		});
	}
}, 
// node_modules/@hpke/common/esm/src/interfaces/aeadEncryptionContext.js
dh = ["encrypt", "decrypt"];
function fh(e, t = "") {
	if (!Number.isSafeInteger(e) || e < 0) {
		let n = t && `"${t}" `;
		throw Error(`${n}expected integer >0, got ${e}`);
	}
}
function ph(e, t, n = "") {
	let r = e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array", i = e?.length, a = t !== void 0;
	if (!r || a && i !== t) {
		let o = n && `"${n}" `, s = a ? ` of length ${t}` : "", c = r ? `length=${i}` : `type=${typeof e}`;
		throw Error(o + "expected Uint8Array" + s + ", got " + c);
	}
	return e;
}
(/* @__PURE__ */ new Uint8Array((/* @__PURE__ */ new Uint32Array([287454020])).buffer))[0];
function mh(e) {
	ph(e);
	let t = am;
	for (let n = e.length - 1; n >= 0; n--) t = t << 8n | BigInt(e[n]);
	return t;
}
function hh(e) {
	return typeof e == "bigint" && 0n <= e;
}
function gh(e, t, n, r) {
	if (!(hh(t) && hh(n) && hh(r) && n <= t && t < r)) throw Error("expected valid " + e + ": " + n + " <= n < " + r + ", got " + t);
}
function _h(e = 32) {
	return hm().getRandomValues(new Uint8Array(e));
}
// node_modules/@hpke/common/esm/src/curve/modular.js
function vh(e, t) {
	let n = e % t;
	return n >= 0n ? n : t + n;
}
function yh(e, t, n) {
	let r = e;
	for (; t-- > am;) r *= r, r %= n;
	return r;
}
// node_modules/@hpke/common/esm/src/curve/montgomery.js
function bh(e, t) {
	return e + t - (t >> om << om);
}
// node_modules/@hpke/common/esm/src/curve/x25519.js
var xh = 1n, Sh = 2n, Ch = 3n, wh = 5n, Th = 57896044618658097711785492504343953926634992332820282019728792003956564819949n;
function Eh(e) {
	return e[0] &= 248, e[31] &= 127, e[31] |= 64, e;
}
var eg = /* @__PURE__ */ (() => {
	let e = Th;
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
		let s = a || _h, c = o ? 255 : 448, l = function(e) {
			let t = 6n * e;
			return (n, r, i) => {
				let a = r + i, o = ((t + i - r) * n + r) % e;
				return {
					x_2: o,
					x_3: a - o
				};
			};
		}(t), u = o ? 32 : 56, d = o ? 9n : 5n, f = o ? 121665n : 39081n, p = o ? sm ** 254n : sm ** 447n, m = p + (o ? 8n * sm ** 251n - om : 4n * sm ** 445n - om) + om, h = (e) => vh(e, t), g = _(d);
		function _(e) {
			return function(e, t) {
				fh(t);
				let n = BigInt(function(e) {
					if (typeof e == "bigint") {
						if (!hh(e)) throw Error("positive bigint expected, got " + e);
					} else fh(e);
					return e;
				}(e)), r = new Uint8Array(t);
				for (let e = 0; e < t; e++) r[e] = Number(n & 255n), n >>= 8n;
				if (n !== 0n) throw Error("number too large");
				return r;
			}(h(e), u);
		}
		let v = o ? (om << 255n) - om : am;
		function y(e) {
			return mh(r(function(e) {
				return Uint8Array.from(e);
			}(ph(e, u, "scalar"))));
		}
		let b = new Set(o ? [
			am,
			om,
			t - om,
			325606250916557431795983626356110631294008115727848805560023387167927233504n,
			39382357235489614581723060781553021112529911719440698176882885853963445705823n
		] : [
			am,
			om,
			t - om
		]);
		function x(e, t) {
			let n = function(e) {
				ph(e, u, "uCoordinate");
				let t = mh(e);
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
			gh("u", e, am, t), gh("scalar", n, p, m);
			let r = om, a = am, o = e, s = om, u = n ^ n >> om;
			for (let n = c - 1; n >= 0; n--) {
				let i = bh(t, u >> BigInt(n));
				({x_2: r, x_3: o} = l(i, r, o)), {x_2: a, x_3: s} = l(i, a, s);
				let c = r + a, d = h(c * c), p = r - a, m = h(p * p), g = d - m, _ = o + s, v = o - s, y = h(v * c), b = h(_ * p), x = y + b, S = y - b;
				o = h(x * x), s = h(e * h(S * S)), r = h(d * m), a = h(g * (d + f * g));
			}
			let d = bh(t, n);
			({x_2: r, x_3: o} = l(d, r, o)), {x_2: a, x_3: s} = l(d, a, s);
			let g = i(a);
			return h(r * g);
		}
		let T = {
			secretKey: u,
			publicKey: u,
			seed: u
		}, E = (e) => (e === void 0 && (e = s(u)), ph(e, T.seed, "seed"), e);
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
				let t = 10n, n = 80n, r = Th, i = e * e % r * e % r, a = yh(yh(i, Sh, r) * i % r, xh, r) * e % r, o = yh(a, wh, r) * a % r, s = yh(o, t, r) * o % r, c = yh(s, 20n, r) * s % r, l = yh(c, 40n, r) * c % r;
				return {
					pow_p_5_8: yh(yh(yh(yh(l, n, r) * l % r, n, r) * l % r, t, r) * o % r, Sh, r) * e % r,
					b2: i
				};
			}(t);
			return vh(yh(n, Ch, e) * r, e);
		},
		adjustScalarBytes: Eh
	});
})(), 
// src/lib/e2ee/x25519fallback.ts
tg = /* @__PURE__ */ e({
	createKem: () => ng,
	derivePublicKey: () => rg
});
function ng() {
	let e = new bm(), t = new Cm(rm.DhkemX25519HkdfSha256, new uh("X25519", 32, eg, e), e);
	return Object.assign(t, {
		secretSize: 32,
		encSize: 32,
		publicKeySize: 32,
		privateKeySize: 32
	});
}
var rg = async (e) => eg.getPublicKey(e), 
// node_modules/@noble/ed25519/index.js
ig = Object.freeze, ag = 57896044618658097711785492504343953926634992332820282019728792003956564819949n, og = 7237005577332262213973186563042994240857116359379907606001950938285454250989n, sg = 37095705934669439343138083508754565189542113879843219016388785533085940283555n, cg = 15112221349535400772501151409588531511454012693041857206046113283949847762202n, lg = 46316835694926478169428394003475163141307993866256225615783033603165251855960n, ug = ag - 1n, dg = ig({
	p: ag,
	n: og,
	h: 8n,
	a: ug,
	d: sg,
	Gx: cg,
	Gy: lg
}), fg = 32, pg = (e) => e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array" && e.BYTES_PER_ELEMENT === 1, mg = (e, t, n = "") => {
	if (pg(e) && (t === void 0 || e.length === t)) return e;
	let r = pg(e), i = t === void 0 ? "" : ` of length ${t}`, a = r ? `length=${e.length}` : `type=${typeof e}`, o = (n ? `"${n}" ` : "") + "expected Uint8Array" + i + ", got " + a;
	throw r ? RangeError(o) : TypeError(o);
}, hg = (e, t = "", n) => Uint8Array.from(mg(e, n, t)), gg = (e, t) => e.toString(16).padStart(t, "0"), _g = /* @__PURE__ */ Array.from({ length: 256 }, (e, t) => gg(t, 2)), vg = (e) => {
	let t = [], n = "";
	for (let r of mg(e)) t.push(_g[r]), t.length === 4096 && (n += t.join(""), t.length = 0);
	return n + t.join("");
}, yg = (e) => {
	let t = "hex invalid";
	if (typeof e != "string") throw TypeError(t);
	if (e.length % 2 || !/^[\da-f]*$/i.test(e)) throw RangeError(t);
	let n = new Uint8Array(e.length / 2);
	for (let t = 0, r = 0; t < n.length; t++, r += 2) {
		let i = e.charCodeAt(r), a = e.charCodeAt(r + 1);
		n[t] = ((i & 15) + (i >> 6) * 9) * 16 + (a & 15) + (a >> 6) * 9;
	}
	return n;
}, bg = (...e) => {
	let t = 0;
	for (let n of e) t += mg(n).length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}, xg = (e = fg) => {
	if (typeof e != "number") throw TypeError("\"len\" expected number, got " + typeof e);
	if (!Number.isSafeInteger(e) || e < 0) throw RangeError("\"len\" expected non-negative safe integer, got " + e);
	let t = globalThis?.crypto;
	if (typeof t?.getRandomValues != "function") throw Error("crypto.getRandomValues must be defined, consider polyfill");
	return t.getRandomValues(new Uint8Array(e));
}, Sg = (e, t, n, r = "bad number: out of range") => {
	if (typeof e != "bigint") throw TypeError(r);
	if (t <= e && e < n) return e;
	throw RangeError(r);
}, Cg = (e, t) => {
	if (typeof e != "boolean") throw TypeError(`"${t}" expected boolean, got type=${typeof e}`);
	return e;
}, K = (e, t = ag) => {
	if (typeof e != "bigint" || typeof t != "bigint") throw TypeError("mod: expected bigint");
	return (e %= t) >= 0n ? e : t + e;
}, wg = (1n << 255n) - 1n, q = (e) => {
	if (e < 0n) throw RangeError("negative coordinate");
	let t = (e >> 255n) * 19n + (e & wg);
	return (t = (t >> 255n) * 19n + (t & wg)) % ag;
}, Tg = (e) => K(e, og), Eg = (e, t) => {
	if (e === 0n) throw Error("invert: expected non-zero number");
	if (t <= 1n) throw Error("invert: expected modulus > 1, got " + t);
	let n = K(e, t), r = t, i = 0n, a = 1n;
	for (; n !== 0n;) {
		let e = r / n, t = r - n * e, o = i - a * e;
		r = n, n = t, i = a, a = o;
	}
	if (r !== 1n) throw Error("invert: does not exist");
	return K(i, t);
}, e_ = (e) => {
	let t = T_[e];
	if (typeof t != "function") throw Error("hashes." + e + " not set");
	return t;
}, t_ = async (...e) => mg(await e_("sha512Async")(bg(...e)), 64, "digest"), n_ = (e) => {
	if (e instanceof a_) return e;
	throw TypeError("Point expected");
}, r_ = 2n ** 256n, i_ = 2n * ag, a_ = class e {
	static BASE;
	static ZERO;
	X;
	Y;
	Z;
	T;
	constructor(e, t, n, r) {
		let i = r_;
		if (this.X = Sg(e, 0n, i), this.Y = Sg(t, 0n, i), this.Z = Sg(n, 1n, i), n === ag || n === i_) throw RangeError("bad point: projective Z is zero modulo p");
		this.T = Sg(r, 0n, i), ig(this);
	}
	static CURVE() {
		return dg;
	}
	static fromAffine(t) {
		return new e(t.x, t.y, 1n, q(t.x * t.y));
	}
	static fromBytes(t, n = !1) {
		let r = hg(t, "point", fg);
		Cg(n, "zip215");
		let i = r[31];
		r[31] = i & -129;
		let a = l_(r);
		n || Sg(a, 0n, ag);
		let o = q(a * a), { isValid: s, value: c } = p_(K(o - 1n), q(sg * o + 1n));
		if (!s) throw Error("bad point: y not sqrt");
		let l = !!(i & 128);
		if (!n && c === 0n && l) throw Error("bad point: x==0, isLastByteOdd");
		return l !== !!(c & 1n) && (c = K(-c)), new e(c, a, 1n, q(c * a));
	}
	static fromHex(t, n) {
		return e.fromBytes(yg(t), n);
	}
	get x() {
		return this.toAffine().x;
	}
	get y() {
		return this.toAffine().y;
	}
	assertValidity() {
		let e = ug, t = sg, n = this;
		if (n.is0()) throw Error("bad point: ZERO");
		let { X: r, Y: i, Z: a, T: o } = n, s = q(r * r), c = q(i * i), l = q(a * a), u = q(l * l);
		if (q(l * (q(s * e) + c)) !== K(u + q(t * q(s * c)))) throw Error("bad point: equation left != right (1)");
		if (q(r * i) !== q(a * o)) throw Error("bad point: equation left != right (2)");
		return this;
	}
	equals(e) {
		let { X: t, Y: n, Z: r } = this, { X: i, Y: a, Z: o } = n_(e);
		return q(t * o) === q(i * r) && q(n * o) === q(a * r);
	}
	is0() {
		return this.equals(s_);
	}
	negate() {
		return new e(K(-this.X), this.Y, this.Z, K(-this.T));
	}
	double() {
		let { X: t, Y: n, Z: r } = this, i = ug, a = q(t * t), o = q(n * n), s = q(2n * r * r), c = q(i * a), l = K(t + n), u = K(q(l * l) - a - o), d = K(c + o), f = K(d - s), p = K(c - o), m = q(u * f), h = q(d * p), g = q(u * p), _ = q(f * d);
		return new e(m, h, _, g);
	}
	add(t) {
		let { X: n, Y: r, Z: i, T: a } = this, { X: o, Y: s, Z: c, T: l } = n_(t), u = ug, d = sg, f = q(n * o), p = q(r * s), m = q(q(a * d) * l), h = q(i * c), g = K(q(K(n + r) * K(o + s)) - f - p), _ = K(h - m), v = K(h + m), y = K(p - q(u * f)), b = q(g * _), x = q(v * y), S = q(g * y), C = q(_ * v);
		return new e(b, x, C, S);
	}
	subtract(e) {
		return this.add(n_(e).negate());
	}
	multiply(e, t = !0) {
		if (Cg(t, "safe"), !t && e === 0n || (Sg(e, 1n, og), !t && this.is0())) return s_;
		if (e === 1n) return this;
		if (this.equals(o_)) return r1(e).p;
		let n = s_, r = o_, i = this;
		for (let a = 0; t ? a < 256 : e > 0n; a++) e & 1n ? n = n.add(i) : t && (r = r.add(i)), i = i.double(), e >>= 1n;
		return n;
	}
	multiplyUnsafe(e) {
		return this.multiply(e, !1);
	}
	toAffine() {
		let { X: e, Y: t, Z: n } = this;
		if (this.equals(s_)) return {
			x: 0n,
			y: 1n
		};
		let r = Eg(n, ag);
		if (q(n * r) !== 1n) throw Error("invalid inverse");
		return {
			x: q(e * r),
			y: q(t * r)
		};
	}
	toBytes() {
		let { x: e, y: t } = this.toAffine(), n = c_(t);
		return n[31] |= e & 1n ? 128 : 0, n;
	}
	toHex() {
		return vg(this.toBytes());
	}
	clearCofactor() {
		return this.multiply(8n, !1);
	}
	isSmallOrder() {
		return this.clearCofactor().is0();
	}
	isTorsionFree() {
		return this.multiply(og / 2n, !1).double().add(this).is0();
	}
}, o_ = new a_(cg, lg, 1n, K(cg * lg)), s_ = new a_(0n, 1n, 1n, 0n);
a_.BASE = o_, a_.ZERO = s_;
var c_ = (e) => yg(gg(Sg(e, 0n, r_), 64)).reverse(), l_ = (e) => BigInt("0x" + vg(Uint8Array.from(mg(e)).reverse())), u_ = (e, t) => {
	let n = e;
	for (; t-- > 0;) n = q(n * n);
	return n;
}, d_ = (e) => {
	let t = q(q(e * e) * e), n = q(u_(q(u_(t, 2) * t), 1) * e), r = q(u_(n, 5) * n), i = q(u_(r, 10) * r), a = q(u_(i, 20) * i), o = q(u_(a, 40) * a);
	return q(u_(q(u_(q(u_(q(u_(o, 80) * o), 80) * o), 10) * r), 2) * e);
}, f_ = 19681161376707505956807079304988542015446066515923890162744021073123829784752n, p_ = (e, t) => {
	let n = q(t * q(t * t)), r = q(e * q(n * d_(q(e * q(q(n * n) * t))))), i = q(t * q(r * r)), a = r, o = q(r * f_), s = i === e, c = i === K(-e), l = i === K(-e * f_);
	return s && (r = a), (c || l) && (r = o), (K(r) & 1n) == 1n && (r = K(-r)), {
		isValid: s || c,
		value: r
	};
}, m_ = (e) => Tg(l_(e)), h_ = (e) => {
	let t = hg(e), n = t.slice(0, 32);
	n[0] &= 248, n[31] &= 127, n[31] |= 64;
	let r = t.slice(32), i = m_(n), a = o_.multiply(i);
	return {
		head: n,
		prefix: r,
		scalar: i,
		point: a,
		pointBytes: a.toBytes()
	};
}, g_ = (e) => t_(mg(e, fg, "secretKey")).then(h_), __ = async ({ input: e, finish: t }) => t(await t_(e)), v_ = (e, t, n) => {
	let { pointBytes: r, scalar: i } = e, a = m_(t), o = o_.multiply(a).toBytes();
	return {
		input: bg(o, r, n),
		finish: (e) => {
			let t = Tg(a + m_(e) * i);
			return mg(bg(o, c_(t)), 64);
		}
	};
}, y_ = async (e, t) => {
	let n = hg(e, "message"), r = await g_(t);
	return __(v_(r, await t_(r.prefix, n), n));
}, b_ = (e, t) => Object.prototype.hasOwnProperty.call(e, t), x_ = (e, t) => {
	if (b_(e, t)) return e[t];
	if (t in e) {
		for (let n = Object.getPrototypeOf(e); n !== null; n = Object.getPrototypeOf(n)) if (b_(n, t)) {
			if (n === Object.prototype) return;
			throw TypeError(`"${t}" option must be an own property`);
		}
	}
}, S_ = (e) => {
	if (typeof e != "object" || !e || Array.isArray(e) || ArrayBuffer.isView(e) || Object.prototype.toString.call(e) !== "[object Object]") throw TypeError("expected valid options object");
	let t = x_(e, "zip215");
	return t === void 0 || Cg(t, "zip215");
}, C_ = (e, t, n, r) => {
	e = hg(e, "signature", 64), t = mg(t, void 0, "message"), n = hg(n, "publicKey", fg);
	let i = S_(r), a = e.subarray(0, fg), o = l_(e.subarray(fg, 64)), s, c, l;
	try {
		s = a_.fromBytes(n, i), c = a_.fromBytes(a, i), l = o_.multiply(o, !1);
	} catch {
		return {
			input: Uint8Array.of(),
			finish: () => !1
		};
	}
	return {
		input: bg(a, n, t),
		finish: (e) => {
			if (!i && s.isSmallOrder()) return !1;
			let t = m_(e);
			return c.add(s.multiply(t, !1)).subtract(l).clearCofactor().is0();
		}
	};
}, w_ = async (e, t, n, r = {}) => __(C_(e, t, n, r)), T_ = {
	sha512Async: async (e) => {
		let t = globalThis?.crypto?.subtle;
		if (!t) throw Error("crypto.subtle must be defined, consider polyfill");
		return new Uint8Array(await t.digest("SHA-512", bg(e)));
	},
	sha512: void 0
}, E_ = async (e) => {
	let t = mg(e === void 0 ? xg() : e, fg, "seed");
	return {
		secretKey: t,
		publicKey: await ((e) => g_(e).then((e) => e.pointBytes))(t)
	};
}, e1 = () => {
	let e = [], t = o_, n;
	for (let r = 0; r < 33; r++) {
		n = t, e.push(n);
		for (let r = 1; r < 128; r++) n = n.add(t), e.push(n);
		t = n.double();
	}
	return e;
}, t1, n1 = (e, t) => {
	let n = t.negate();
	return e ? n : t;
}, r1 = (e) => {
	let t = t1 ??= e1(), n = s_, r = o_;
	for (let i = 0; i < 33; i++) {
		let a = Number(e & 255n);
		e >>= 8n, a > 128 && (a -= 256, e += 1n);
		let o = i * 128, s = o + Math.abs(a) - 1, c = i % 2 != 0, l = a < 0;
		a === 0 ? r = r.add(n1(c, t[o])) : n = n.add(n1(l, t[s]));
	}
	if (e !== 0n) throw Error("invalid wnaf");
	return {
		p: n,
		f: r
	};
}, 
// src/lib/ed25519fallback.ts
i1 = /* @__PURE__ */ e({ ed25519: () => a1 }), a1 = {
	async keygen() {
		let { publicKey: e, secretKey: t } = await E_();
		return {
			publicKey: e,
			signKey: t
		};
	},
	sign: (e, t) => y_(t, e),
	verify: (e, t, n) => w_(n, t, e, { zip215: !1 })
}, 
// src/lib/ed25519.ts
o1 = (e) => e, s1 = {
	async keygen() {
		let { publicKey: e, privateKey: t } = await crypto.subtle.generateKey("Ed25519", !0, ["sign", "verify"]);
		return {
			publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", e)),
			signKey: new Uint8Array(await crypto.subtle.exportKey("pkcs8", t))
		};
	},
	async sign(e, t) {
		let n = await crypto.subtle.importKey("pkcs8", o1(e), "Ed25519", !1, ["sign"]);
		return new Uint8Array(await crypto.subtle.sign("Ed25519", n, o1(t)));
	},
	async verify(e, t, n) {
		let r = await crypto.subtle.importKey("raw", o1(e), "Ed25519", !1, ["verify"]);
		return crypto.subtle.verify("Ed25519", r, o1(n), o1(t));
	}
}, c1;
async function l1() {
	let { publicKey: e, signKey: t } = await s1.keygen();
	return s1.verify(e, e, await s1.sign(t, e));
}
async function u1() {
	return await (c1 ??= l1().catch(() => !1)) ? s1 : (await i1).ed25519;
}
var d1 = async (...e) => (await u1()).verify(...e), 
// node_modules/@hpke/core/esm/src/aeads/aesGcm.js
f1 = class extends tm {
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
		return await this._api.importKey("raw", e, { name: "AES-GCM" }, !0, dh);
	}
}, p1 = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: im.Aes128Gcm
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
		return new f1(e);
	}
}, m1 = class extends p1 {
	constructor() {
		super(...arguments), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: im.Aes256Gcm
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
h1 = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: im.ExportOnly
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
		throw new Tp("Export only");
	}
};
// node_modules/@hpke/core/esm/src/utils/emitNotSupported.js
function g1() {
	return new Promise((e, t) => {
		t(new Tp("Not supported"));
	});
}
// node_modules/@hpke/core/esm/src/exporterContext.js
var _1 = new Uint8Array([
	115,
	101,
	99
]), v1 = class {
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
		return await g1();
	}
	async open(e, t) {
		return await g1();
	}
	async export(e, t) {
		let n = G(e);
		if (n.byteLength > 8192) throw new hp("Too long exporter context");
		try {
			return await this._kdf.labeledExpand(this.exporterSecret, _1, new Uint8Array(n), t);
		} catch (e) {
			throw new bp(e);
		}
	}
}, y1 = class extends v1 {}, b1 = class extends v1 {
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
x1 = class extends v1 {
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
		let t = dm(e.seq, e.baseNonce.byteLength);
		return function(e, t) {
			if (e.byteLength !== t.byteLength) throw Error("xor: different length inputs");
			let n = new Uint8Array(e.byteLength);
			for (let r = 0; r < e.byteLength; r++) n[r] = e[r] ^ t[r];
			return n;
		}(e.baseNonce, t).buffer;
	}
	incrementSeq(e) {
		if (e.seq > 2 ** 53 - 1) throw new Cp("Message limit reached");
		e.seq += 1;
	}
}, 
// node_modules/@hpke/core/esm/src/mutex.js
S1 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, C1 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, w1, T1 = class {
	constructor() {
		w1.set(this, Promise.resolve());
	}
	async lock() {
		let e, t = new Promise((t) => {
			e = t;
		}), n = S1(this, w1, "f");
		return C1(this, w1, t, "f"), await n, e;
	}
};
w1 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/recipientContext.js
var E1 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, e0 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, t0, n0 = class extends x1 {
	constructor() {
		super(...arguments), t0.set(this, void 0);
	}
	async open(e, t = W.buffer) {
		e0(this, t0, E1(this, t0, "f") ?? new T1(), "f");
		let n = await E1(this, t0, "f").lock(), r;
		try {
			r = await this._ctx.key.open(this.computeNonce(this._ctx), G(e), G(t));
		} catch (e) {
			throw new Sp(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
t0 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/senderContext.js
var r0 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, i0 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, a0, o0 = class extends x1 {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), a0.set(this, void 0), this.enc = r;
	}
	async seal(e, t = W.buffer) {
		i0(this, a0, r0(this, a0, "f") ?? new T1(), "f");
		let n = await r0(this, a0, "f").lock(), r;
		try {
			r = await this._ctx.key.seal(this.computeNonce(this._ctx), G(e), G(t));
		} catch (e) {
			throw new xp(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
a0 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/cipherSuiteNative.js
var s0 = new Uint8Array([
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
]), c0 = new Uint8Array([
	101,
	120,
	112
]), l0 = new Uint8Array([
	105,
	110,
	102,
	111,
	95,
	104,
	97,
	115,
	104
]), u0 = new Uint8Array([
	107,
	101,
	121
]), d0 = new Uint8Array([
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
]), f0 = new Uint8Array([
	115,
	101,
	99,
	114,
	101,
	116
]), p0 = new Uint8Array([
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
]), m0 = class extends tm {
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
		}), typeof e.kem == "number") throw new hp("KemId cannot be used");
		if (this._kem = e.kem, typeof e.kdf == "number") throw new hp("KdfId cannot be used");
		if (this._kdf = e.kdf, typeof e.aead == "number") throw new hp("AeadId cannot be used");
		this._aead = e.aead, this._suiteId = new Uint8Array(p0), this._suiteId.set(dm(this._kem.id, 2), 4), this._suiteId.set(dm(this._kdf.id, 2), 6), this._suiteId.set(dm(this._aead.id, 2), 8), this._kdf.init(this._suiteId);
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
		return n = e.psk === void 0 ? e.senderKey === void 0 ? nm.Base : nm.Auth : e.senderKey === void 0 ? nm.Psk : nm.AuthPsk, await this._keyScheduleS(n, t.sharedSecret, t.enc, e);
	}
	async createRecipientContext(e) {
		this._validateInputLength(e), await this._setup();
		let t = await this._kem.decap(e), n;
		return n = e.psk === void 0 ? e.senderPublicKey === void 0 ? nm.Base : nm.Auth : e.senderPublicKey === void 0 ? nm.Psk : nm.AuthPsk, await this._keyScheduleR(n, t, e);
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
		let r = n.psk === void 0 ? W : vm(n.psk.id), i = await this._kdf.labeledExtract(W, d0, r), a = n.info === void 0 ? W : vm(n.info), o = await this._kdf.labeledExtract(W, l0, a), s = new Uint8Array(1 + i.byteLength + o.byteLength);
		s.set(new Uint8Array([e]), 0), s.set(new Uint8Array(i), 1), s.set(new Uint8Array(o), 1 + i.byteLength);
		let c = n.psk === void 0 ? W : vm(n.psk.key), l = this._kdf.buildLabeledIkm(f0, c), u = this._kdf.buildLabeledInfo(c0, s, this._kdf.hashSize), d = await this._kdf.extractAndExpand(t, l, u, this._kdf.hashSize);
		if (this._aead.id === im.ExportOnly) return {
			aead: this._aead,
			exporterSecret: d
		};
		let f = this._kdf.buildLabeledInfo(u0, s, this._aead.keySize), p = await this._kdf.extractAndExpand(t, l, f, this._aead.keySize), m = this._kdf.buildLabeledInfo(s0, s, this._aead.nonceSize), h = await this._kdf.extractAndExpand(t, l, m, this._aead.nonceSize);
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
		return i.key === void 0 ? new b1(this._api, this._kdf, i.exporterSecret, n) : new o0(this._api, this._kdf, i, n);
	}
	async _keyScheduleR(e, t, n) {
		let r = await this._keySchedule(e, t, n);
		return r.key === void 0 ? new y1(this._api, this._kdf, r.exporterSecret) : new n0(this._api, this._kdf, r);
	}
	_validateInputLength(e) {
		if (e.info !== void 0 && e.info.byteLength > 268435456) throw new hp("Too long info");
		if (e.psk !== void 0) {
			if (e.psk.key.byteLength < 32) throw new hp("PSK must have at least 32 bytes");
			if (e.psk.key.byteLength > 8192) throw new hp("Too long psk.key");
			if (e.psk.id.byteLength > 8192) throw new hp("Too long psk.id");
		}
	}
}, 
// node_modules/@hpke/core/esm/src/kems/dhkemNative.js
h0 = class extends Cm {
	constructor() {
		let e = new bm(), t = new ch(rm.DhkemP256HkdfSha256, e);
		super(rm.DhkemP256HkdfSha256, t, e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: rm.DhkemP256HkdfSha256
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
g0 = class extends m0 {}, _0 = class extends h0 {}, v0 = class extends bm {}, 
// node_modules/@hpke/core/esm/src/kems/dhkemPrimitives/x25519.js
y0 = "X25519", b0 = new Uint8Array([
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
]), x0 = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Uint8Array(32);
	return e[0] = 9, e;
})(), S0 = class extends tm {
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
		}), this._alg = { name: y0 }, this._hkdf = e, this._nPk = 32, this._nSk = 32, this._nDh = 32, this._pkcs8AlgId = b0;
	}
	async serializePublicKey(e) {
		await this._setup();
		try {
			return await this._api.exportKey("raw", e);
		} catch (e) {
			throw new gp(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !0);
		} catch (e) {
			throw new _p(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return pm(t.d).buffer;
		} catch (e) {
			throw new gp(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(G(e), !1);
		} catch (e) {
			throw new _p(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new _p(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(y0, !0, wm);
		} catch (e) {
			throw new Tp(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = G(e), n = await this._hkdf.labeledExtract(W, Tm, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, Em, W, this._nSk), i = new Uint8Array(r), a = await this._deserializePkcs8Key(i);
			return i.fill(0), {
				privateKey: a,
				publicKey: await this.derivePublicKey(a)
			};
		} catch (e) {
			throw new wp(e);
		}
	}
	async derivePublicKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			return delete t.d, delete t.key_ops, await this._api.importKey("jwk", t, this._alg, !0, []);
		} catch {
			try {
				let t = await this._api.importKey("raw", x0.buffer, this._alg, !0, []), n = await this._api.deriveBits({
					name: y0,
					public: t
				}, e, this._nPk * 8);
				return await this._api.importKey("raw", n, this._alg, !0, []);
			} catch (e) {
				throw new _p(e);
			}
		}
	}
	async dh(e, t) {
		await this._setup();
		try {
			return await this._api.deriveBits({
				name: y0,
				public: t
			}, e, this._nDh * 8);
		} catch (e) {
			throw new gp(e);
		}
	}
	async _importRawKey(e, t) {
		if (t && e.byteLength !== this._nPk) throw Error("Invalid public key for the ciphersuite");
		if (!t && e.byteLength !== this._nSk) throw Error("Invalid private key for the ciphersuite");
		return t ? await this._api.importKey("raw", e, this._alg, !0, []) : await this._deserializePkcs8Key(new Uint8Array(e));
	}
	async _importJWK(e, t) {
		if (e.kty === void 0 || e.kty !== "OKP") throw Error(`Invalid kty: ${e.crv}`);
		if (e.crv === void 0 || e.crv !== y0) throw Error(`Invalid crv: ${e.crv}`);
		if (t) {
			if (e.d !== void 0) throw Error("Invalid key: `d` should not be set");
			return await this._api.importKey("jwk", e, this._alg, !0, []);
		}
		if (e.d === void 0) throw Error("Invalid key: `d` not found");
		return await this._api.importKey("jwk", e, this._alg, !0, wm);
	}
	async _deserializePkcs8Key(e) {
		let t = new Uint8Array(this._pkcs8AlgId.length + e.length);
		return t.set(this._pkcs8AlgId, 0), t.set(e, this._pkcs8AlgId.length), await this._api.importKey("pkcs8", t, this._alg, !0, wm);
	}
}, 
// node_modules/@hpke/core/esm/src/kems/dhkemX25519.js
C0 = class extends Cm {
	constructor() {
		let e = new bm();
		super(rm.DhkemX25519HkdfSha256, new S0(e), e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: rm.DhkemX25519HkdfSha256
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
function w0(e, t) {
	return crypto.subtle.importKey("raw", nt(e), {
		name: "HMAC",
		hash: { name: t }
	}, !1, ["sign", "verify"]);
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/rng.js
var T0 = { randomBytes(e) {
	return crypto.getRandomValues(new Uint8Array(e));
} };
// node_modules/ts-mls/dist/src/crypto/implementation/hpke.js
async function E0(e, t, n) {
	return {
		async open(e, t, r, i, a) {
			try {
				let o = await n.open({
					recipientKey: e,
					enc: tt(t),
					info: tt(i)
				}, tt(r), a ? tt(a) : /* @__PURE__ */ new ArrayBuffer());
				return new Uint8Array(o);
			} catch (e) {
				throw new Ee(`${e}`);
			}
		},
		async seal(e, t, r, i) {
			let a = await n.seal({
				recipientPublicKey: e,
				info: tt(r)
			}, tt(t), i ? tt(i) : /* @__PURE__ */ new ArrayBuffer());
			return {
				ct: new Uint8Array(a.ct),
				enc: new Uint8Array(a.enc)
			};
		},
		async exportSecret(e, t, r, i) {
			let a = await n.createSenderContext({
				recipientPublicKey: e,
				info: tt(i)
			});
			return {
				enc: new Uint8Array(a.enc),
				secret: new Uint8Array(await a.export(tt(t), r))
			};
		},
		async importSecret(e, t, r, i, a) {
			try {
				let o = await n.createRecipientContext({
					recipientKey: e,
					info: tt(a),
					enc: tt(r)
				});
				return new Uint8Array(await o.export(tt(t), i));
			} catch (e) {
				throw new Ee(`${e}`);
			}
		},
		async importPrivateKey(t) {
			try {
				let r = e.kem === "DHKEM-P521-HKDF-SHA512" ? ev(t) : t;
				return await n.kem.deserializePrivateKey(tt(r));
			} catch (e) {
				throw new Ee(`${e}`);
			}
		},
		async importPublicKey(e) {
			try {
				return await n.kem.deserializePublicKey(tt(e));
			} catch (e) {
				throw new Ee(`${e}`);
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
				throw new Ee(`${e}`);
			}
		},
		async deriveKeyPair(e) {
			let t = await n.kem.deriveKeyPair(tt(e));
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
function ev(e) {
	let t = 66 - e.byteLength;
	return function(e, t) {
		let n = new Uint8Array(e.length + t.length);
		return n.set(e, 0), n.set(t, e.length), n;
	}(new Uint8Array(t), e);
}
// src/lib/e2ee/suite.ts
var tv = "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519", nv = (e) => e, rv = (e) => async (t, n, r, i) => {
	let a = await crypto.subtle.importKey("raw", nv(t), "AES-GCM", !1, [e]), o = {
		name: "AES-GCM",
		iv: nv(n),
		additionalData: nv(r)
	};
	return new Uint8Array(await crypto.subtle[e](o, a, nv(i)));
}, iv = {
	encrypt: rv("encrypt"),
	decrypt: rv("decrypt")
}, av = y(v("HPKE-v1KEM"), b(32, 2)), ov = {
	createKem: () => new C0(),
	async derivePublicKey(e) {
		let t = new C0(), n = await t.deserializePublicKey(Uint8Array.from({ length: 32 }, (e, t) => t === 0 ? 9 : 0));
		return new Uint8Array(await crypto.subtle.deriveBits({
			name: "X25519",
			public: n
		}, await t.deserializePrivateKey(e), 256));
	}
}, sv;
async function cv() {
	let e = ov.createKem(), { privateKey: t, publicKey: n } = await e.generateKeyPair(), r = await ov.derivePublicKey(new Uint8Array(await e.serializePrivateKey(t)));
	return await e.deriveKeyPair(r), r.join() === new Uint8Array(await e.serializePublicKey(n)).join();
}
async function lv() {
	return await (sv ??= cv().catch(() => !1)) ? ov : tg;
}
async function uv() {
	let [e, t] = await Promise.all([lv(), u1()]), n = new g0({
		kem: e.createKem(),
		kdf: new v0(),
		aead: new p1()
	});
	return {
		name: tv,
		kdf: (
		// node_modules/ts-mls/dist/src/crypto/implementation/default/makeKdfImpl.js
		function(e) {
			return {
				async extract(t, n) {
					let r = await e.extract(tt(t), tt(n));
					return new Uint8Array(r);
				},
				async expand(t, n, r) {
					let i = await e.expand(tt(t), tt(n), r);
					return new Uint8Array(i);
				},
				size: e.hashSize
			};
		})(new v0()),
		hash: (
		// node_modules/ts-mls/dist/src/crypto/implementation/default/makeHashImpl.js
		function(e, t) {
			return {
				async digest(n) {
					let r = await e.digest(t, nt(n));
					return new Uint8Array(r);
				},
				async mac(n, r) {
					let i = await e.sign("HMAC", await w0(n, t), nt(r));
					return new Uint8Array(i);
				},
				async verifyMac(n, r, i) {
					return e.verify("HMAC", await w0(n, t), nt(r), nt(i));
				}
			};
		})(crypto.subtle, "SHA-256"),
		hpke: function(e) {
			let t = /* @__PURE__ */ new WeakMap();
			return {
				...e,
				async deriveKeyPair(n) {
					let r = await e.deriveKeyPair(n), i = y(av, v("dkp_prk"), n);
					return t.set(r.privateKey, await crypto.subtle.importKey("raw", i, "HKDF", !1, ["deriveBits"]).finally(() => i.fill(0))), r;
				},
				async exportPrivateKey(n) {
					let r = t.get(n);
					if (!r) return e.exportPrivateKey(n);
					let i = y(b(32, 2), av, v("sk"));
					return new Uint8Array(await crypto.subtle.deriveBits({
						name: "HKDF",
						hash: "SHA-256",
						salt: /* @__PURE__ */ new Uint8Array(32),
						info: i
					}, r, 256));
				}
			};
		}(await E0({
			kem: "DHKEM-X25519-HKDF-SHA256",
			kdf: "HKDF-SHA256",
			aead: "AES128GCM"
		}, iv, n)),
		signature: t,
		rng: T0
	};
}
async function dv(e) {
	return (await lv()).derivePublicKey(e);
}
// src/lib/e2ee/tsmls.ts
var fv = (e) => new Uint8Array(sp(e));
function pv(e, t) {
	let [n, r] = cp(e, 0) ?? [];
	if (n?.wireformat !== t || r !== e.length) throw Error(`mls: malformed ${t}`);
	return n;
}
function mv({ credential: e, capabilities: t, signaturePublicKey: n }) {
	if (e.credentialType !== "basic" || !t.credentials.includes("basic")) throw Error("mls: the credential is not basic");
	return {
		credential: e.identity,
		signatureKey: n
	};
}
function hv(e) {
	e instanceof Uint8Array ? e.fill(0) : typeof e == "object" && e && Object.values(e).forEach(hv);
}
var gv = (e) => (e?.nodeType === "leaf" ? e.leaf : e?.parent)?.hpkePublicKey;
async function _v(e, t, n, r = null) {
	let i = Object.entries(e.privatePath.privateKeys), a = Object.fromEntries(i.filter(([t]) => e.ratchetTree[Number(t)]).map(([e, t]) => [e, t.slice()])), o = i.filter(([, e]) => !n.includes(e));
	try {
		for (let [t, n] of o) {
			let r = gv(e.ratchetTree[Number(t)]);
			if (r && !S(await dv(n), r)) throw Error("mls: a path secret does not match the public key of its node");
		}
		return new vv({
			...e,
			privatePath: {
				...e.privatePath,
				privateKeys: a
			},
			historicalReceiverData: /* @__PURE__ */ new Map()
		}, t, r);
	} catch (t) {
		throw hv([
			e.keySchedule,
			e.secretTree,
			a
		]), t;
	} finally {
		hv(o);
	}
}
var vv = class {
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
			...mv(e.leaf)
		}] : []);
		let r = e.ratchetTree.flatMap((e) => e ? [T((e.nodeType === "leaf" ? e.leaf : e.parent).hpkePublicKey)] : []);
		if (new Set(r).size < r.length) throw Error("mls: two nodes have one encryption key");
		this.authenticator = e.keySchedule.epochAuthenticator.slice();
	}
	async exportSecret(e, t, n) {
		return await ou(this.state.keySchedule.exporterSecret, e, t, n, this.suite);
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
			add: { keyPackage: pv(e, "mls_key_package").keyPackage }
		}))], { commit: r, welcome: i, newState: a } = await _f({
			state: this.state,
			cipherSuite: this.suite
		}, {
			extraProposals: n,
			wireAsPublicMessage: !0,
			ratchetTreeExtension: !0
		});
		return {
			commit: fv(r),
			welcome: i ? fv({
				version: "mls10",
				wireformat: "mls_welcome",
				welcome: i
			}) : null,
			next: await _v(a, this.suite, this.privateKeys)
		};
	}
	async process(e) {
		let { publicMessage: t } = pv(e, "mls_public_message"), { content: n } = t;
		if (n.contentType !== "commit" || n.sender.senderType !== "member") throw Error("mls: not a commit of a member");
		if (Number(n.epoch) !== this.epoch || !S(n.groupId, this.groupId)) throw Error("mls: the commit is for another epoch");
		if (!n.commit.proposals.every((e) => e.proposalOrRefType === "proposal" && ["add", "remove"].includes(String(e.proposal.proposalType)))) throw Error("mls: the commit has a proposal other than Add and Remove");
		let { newState: r } = await up(this.state, t, ud, this.suite);
		if (r.groupActiveState.kind !== "active") throw Error("mls: the commit removes this member");
		let { leafIndex: i } = n.sender, a = await _v(r, this.suite, this.privateKeys, i), [o, s] = [this, a].map((e) => e.leaves.find((e) => e.index === i));
		if (!o || !s || !S(o.credential, s.credential) || !S(o.signatureKey, s.signatureKey)) throw a.erase(), Error("mls: the committer changes its identity");
		return a;
	}
	erase() {
		hv([
			this.state.keySchedule,
			this.state.secretTree,
			this.privateKeys
		]);
	}
	get privateKeys() {
		return Object.values(this.state.privatePath.privateKeys);
	}
};
async function yv(e, t) {
	if (e.cipherSuite !== "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519" || !await ai(e, t.signature)) throw Error("mls: invalid KeyPackage");
	let n = /* @__PURE__ */ new Uint8Array();
	return await t.hpke.seal(await t.hpke.importPublicKey(e.leafNode.hpkePublicKey), n, n), mv(e.leafNode);
}
async function bv(e, t, n) {
	let { publicPackage: r, privatePackage: i } = await si({
		credentialType: "basic",
		identity: await n(t.publicKey)
	}, {
		versions: ["mls10"],
		ciphersuites: [tv],
		extensions: [],
		proposals: [],
		credentials: ["basic"]
	}, or, [], t, e), a = [i.initPrivateKey, i.hpkePrivateKey];
	return {
		keyPackage: fv({
			version: "mls10",
			wireformat: "mls_key_package",
			keyPackage: r
		}),
		createGroup: async (t) => _v(await sf(t, r, i, [], e), e, a),
		join: async (t) => _v(await af(pv(t, "mls_welcome").welcome, r, i, ud, e), e, a),
		erase: () => hv(a),
		renew: () => bv(e, t, n)
	};
}
async function xv() {
	let e = await uv();
	return {
		newApplicant: async (t) => bv(e, await e.signature.keygen(), t),
		inspect: async (t) => yv(pv(t, "mls_key_package").keyPackage, e)
	};
}
// src/lib/e2ee/support.ts
var Sv;
function Cv() {
	return Sv ??= wv().catch((e) => (A("e2ee unsupported", String(e)), Sv = void 0, null));
}
async function wv() {
	let [e, t] = await Promise.all([(async () => {
		let e = await xv();
		return await e.inspect((await e.newApplicant(async () => v("self-test"))).keyPackage), e;
	})(), pe()]);
	if (!t) throw Error("no encoded transforms");
	return {
		mls: e,
		createFrames: fe
	};
}
// src/lib/account/name.ts
var Tv = [
	[/Edg(A|iOS)?\//, "Edge"],
	[/OPR\//, "Opera"],
	[/Firefox\/|FxiOS\//, "Firefox"],
	[/Chrom(e|ium)\/|CriOS\//, "Chrome"],
	[/Safari\//, "Safari"]
], Ev = [
	[/iPhone/, "iPhone"],
	[/iPad/, "iPad"],
	[/Android/, "Android"],
	[/CrOS/, "ChromeOS"],
	[/Windows/, "Windows"],
	[/Mac OS X/, "macOS"],
	[/Linux/, "Linux"]
], 
// src/lib/account/vaultrecords.ts
ey = [
	"session",
	"outbox",
	"cache",
	"callChats"
], ty = ["flowKeys", "signIn"], 
// src/lib/account/encryptedvault.ts
ny = (e) => e === "trust" || e === "lock" || e === "outbox", ry = (e) => `encrypted ${e}`;
async function iy(e, t, n) {
	let r = [], i = JSON.stringify(t, (e, t) => t instanceof CryptoKey ? { $key: r.push(t) - 1 } : t instanceof Uint8Array || t instanceof ArrayBuffer ? { $bytes: C(new Uint8Array(t)) } : t), a = n ?? await crypto.subtle.generateKey({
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
async function ay(e, { iv: t, data: n, keys: r }, i) {
	if (!i) return;
	let a = new TextDecoder().decode(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: t,
		additionalData: v(e)
	}, i, n));
	return JSON.parse(a, (e, t) => typeof t?.$key == "number" ? r[t.$key] : typeof t?.$bytes == "string" ? w(t.$bytes) : t);
}
function oy(e, t) {
	let n = async (e) => ey.includes(e) ? t?.() : void 0;
	async function r(t) {
		let r = await n(t), i = await e.get(t);
		if (ny(t) && !r) return i;
		i !== void 0 && await e.move(t, ry(t), await iy(t, i, r)).catch(() => void 0);
		let a = await e.get(ry(t));
		return a ? ay(t, a, a.key ?? r ?? await n(t)).catch(() => void 0) : i && e.get(t);
	}
	return {
		get: (e) => r(e),
		put: async (t, r) => {
			let i = await n(t);
			return ny(t) && !i ? e.write(t, r, [ry(t)]) : e.write(ry(t), await iy(t, r, i), [t]);
		},
		delete: (t) => e.write(t, void 0, [t, ry(t)])
	};
}
// src/lib/account/vault.ts
var sy = "account", cy = 1e4;
async function ly(e = "sotto", t) {
	try {
		return py(oy(fy(await uy(e)), t));
	} catch {
		return my();
	}
}
function uy(e) {
	let t = indexedDB.open(e, 1);
	return t.onupgradeneeded = () => t.result.createObjectStore(sy), dy(t);
}
function dy(e) {
	return new Promise((t, n) => {
		setTimeout(n, cy, "timeout"), e.onsuccess = () => t(e.result), e.onerror = () => n(e.error);
	});
}
function fy(e) {
	let t = Promise.resolve(e), n = 0, r = (r) => {
		if (Date.now() < n) return Promise.reject(new l("browser_storage", "timeout"));
		let i = t;
		return i.then(r).catch(() => (t === i && (t = i.then((e) => e.close(), () => void 0).then(() => uy(e.name))), t.then(r))).catch((e) => {
			throw e === "timeout" && (n = Date.now() + 3 * cy), new l("browser_storage", String(e));
		});
	}, i = (e) => r((t) => new Promise((n, r) => {
		let i = t.transaction(sy, "readwrite", { durability: "strict" });
		e(i.objectStore(sy)), setTimeout(r, cy, "timeout"), i.oncomplete = () => n(), i.onabort = () => r(i.error);
	}));
	return {
		get: (e) => r((t) => dy(t.transaction(sy).objectStore(sy).get(e))),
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
function py(e) {
	let t = my();
	return {
		get: async (n) => await t.get(n) ?? e.get(n),
		put: (n, r) => e.put(n, r).then(() => t.delete(n), () => t.put(n, r)),
		delete: async (n) => {
			await t.delete(n), await e.delete(n);
		}
	};
}
function my() {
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
function hy(e) {
	try {
		return e();
	} catch {}
}
Promise.resolve();
// src/lib/meeting/look.ts
var gy = {
	layout: "auto",
	self: "auto",
	corner: 2
}, 
// src/lib/settings.ts
_y = "sotto.";
function vy(e) {
	return hy(() => localStorage.getItem(_y + e)) ?? null;
}
function yy(e) {
	return hy(() => sessionStorage.getItem(_y + e)) ?? "";
}
function by(e, t) {
	hy(() => t === "" ? sessionStorage.removeItem(_y + e) : sessionStorage.setItem(_y + e, t));
}
var xy = /* @__PURE__ */ new Map();
function Sy(e) {
	return xy.get(e) ?? vy(e) ?? "";
}
function Cy(e, t) {
	(function(e, t) {
		hy(() => t === "" ? localStorage.removeItem(_y + e) : localStorage.setItem(_y + e, t));
	})(e, t), (vy(e) ?? "") === t ? xy.delete(e) : xy.set(e, t);
}
// src/lib/meeting/interruption.ts
var wy = 3e3, Ty = 1e3, 
// src/lib/meeting/media.ts
Ey = class extends Error {
	problem;
	constructor(e, t) {
		super(String(t)), this.name = "MediaFailure", this.problem = e;
	}
}, e2 = /* @__PURE__ */ new WeakSet(), t2 = class {
	unwatch = /* @__PURE__ */ new Map();
	opened = /* @__PURE__ */ new Map();
	opening = /* @__PURE__ */ new Map();
	ended;
	effects;
	closings = 0;
	hold;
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
		let e = (await s2()).filter((e) => e.kind === "videoinput"), t = e.findIndex((e) => e.deviceId === this.device("camera")), n = this.usesRearCamera() ? "user" : "environment", r = e.find((e) => e.getCapabilities?.().facingMode?.includes(n)) ?? e[(t + 1) % e.length];
		return r && r !== e[t] ? r.deviceId : "";
	}
	async open(e, t = !1) {
		let n = this.begin(e);
		if (this.hold && await this.hold, n.aborted) return "";
		let { device: r, problem: i } = await this.acquireDevice(e, t, n);
		e === "camera" && await c2(r);
		let a = await this.applyEffects(e, r, n);
		return e === "camera" && (a.track.contentHint ||= "motion"), this.keep(e, a, n), !n.aborted && e2.has(r) && this.unwatch.set(e, function(e, t, n) {
			let [r, i] = [-1e400, 1e400], a, o = () => {
				clearTimeout(a), document.hidden ? i = Date.now() : r > i - wy && matchMedia("(pointer: coarse)").matches && (a = setTimeout(() => e.muted && n(), Ty));
			};
			return e.onmute = e.onunmute = () => {
				r = e.muted ? Date.now() : -1e400, t();
			}, globalThis.document?.addEventListener("visibilitychange", o), () => {
				clearTimeout(a), e.onmute = e.onunmute = null, globalThis.document?.removeEventListener("visibilitychange", o);
			};
		}(r, () => this.onInterruption?.(e), () => this.onStall?.(e))), n.aborted ? "" : i;
	}
	holdUntil(e) {
		this.hold = e;
	}
	async openScreen() {
		let e = this.begin("screen"), t = this.nextScreen ? new MediaStream([this.nextScreen]) : await this.acquireScreen(), [n] = t.getVideoTracks(), [r] = t.getAudioTracks();
		if (!n) throw new Ey("missing", "screen");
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
		this.opened.delete(e), this.unwatch.get(e)?.(), this.unwatch.delete(e), t && n2(t);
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
		return i2(() => navigator.mediaDevices.getDisplayMedia({
			video: { frameRate: {
				ideal: 15,
				max: 30
			} },
			audio: { restrictOwnAudio: !0 }
		}));
	}
	async applyEffects(e, t, n) {
		let { effects: r } = this;
		return e === "camera" && r && Sy("blur") === "on" ? this.awaitEffect(t, n, () => r.hideBackground(t, n)) : {
			track: t,
			device: t,
			...e === "microphone" && await r?.processMicrophone(t, n)
		};
	}
	async acquireDevice(e, t, n) {
		let r = this.device(e), i;
		(t && r === Sy(e) || this.isInterrupted(e)) && this.close(e);
		for (let t of /* @__PURE__ */ new Set([
			Sy(e),
			r || Sy(e),
			""
		])) try {
			return {
				device: await this.requestOrSwapDevice(e, t, n),
				problem: i?.problem ?? ""
			};
		} catch (e) {
			if (!(e instanceof Ey) || n.aborted || e.problem !== "missing" && e.problem !== "busy" && (!r || t === r)) throw e;
			i?.problem !== "busy" && (i = e);
		}
		throw i;
	}
	async requestOrSwapDevice(e, t, n) {
		try {
			return await r2(e, t);
		} catch (r) {
			if (!(r instanceof Ey) || r.problem !== "busy" || !this.opened.has(e) || n.aborted) throw r;
			return this.close(e), r2(e, t);
		}
	}
	begin(e) {
		let t = new AbortController();
		return this.opening.set(e, t), t.signal;
	}
	keep(e, t, n) {
		if (this.opening.delete(e), this.close(e), n.aborted) return n2(t);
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
			throw e.stop(), new Ey("blur", t);
		}
	}
};
function n2({ track: e, device: t, stop: n }) {
	e.onended = null, n?.(), t.stop();
}
async function r2(e, t) {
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
	} }, [i] = (await i2(() => navigator.mediaDevices.getUserMedia(r))).getTracks();
	if (!i) throw new Ey("missing", e);
	return e2.add(i), i;
}
async function i2(e) {
	if (!window.isSecureContext || !navigator.mediaDevices) throw new Ey("insecure", "no secure context");
	try {
		return await e();
	} catch (e) {
		let t = e?.name ?? "";
		throw A("capture refused", t), t === "NotAllowedError" && /system/i.test(String(e)) ? new Ey("system", e) : new Ey(t === "NotAllowedError" || t === "SecurityError" ? "denied" : t === "NotFoundError" || t === "OverconstrainedError" ? "missing" : "busy", e);
	}
}
function a2() {
	return "setSinkId" in HTMLMediaElement.prototype;
}
async function o2() {
	let e = {
		microphone: [],
		camera: [],
		speaker: []
	}, t = {
		audioinput: e.microphone,
		videoinput: e.camera,
		audiooutput: e.speaker
	};
	for (let e of await s2()) t[e.kind].push({
		id: e.deviceId,
		label: e.label
	});
	return e;
}
async function s2() {
	return (await navigator.mediaDevices?.enumerateDevices().catch(() => []) ?? []).filter((e) => e.deviceId);
}
async function c2(e) {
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
var l2 = {
	publish: [
		"microphone",
		"camera",
		"screen",
		"screen-audio"
	],
	subscribe: !0,
	chat: !0,
	readChat: !0,
	data: !0
};
function u2({ application: e }, t) {
	if (!e) return !0;
	let { permissions: n } = e;
	return !!(t === "subscribe" || t === "chat" || t === "readChat" ? n[t] : n.publish?.includes(t));
}
// src/lib/meeting/screencodec.ts
var d2 = 4, f2 = () => yy("av1Test") === "passed", p2 = ({ people: e, recording: t }) => !t.active && e.every((e) => e.decodesAv1), 
// src/lib/meeting/publishing.ts
m2 = 5e3, h2 = class {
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
		this.store = e, this.media = t, this.codec = n.codec, this.scalability = n.scalability, this.failed = n.failed, this.fellBack = n.fellBack, this.refused = n.refused, t.onInterruption = (e) => void this.after(e, () => this.reportInterruption(e)), t.onStall = (t) => void (e.get().own[t].on && this.set(t, !0)), e.subscribe((e) => {
			this.sharesAV1 && !p2(e) && (this.sharesAV1 = !1, this.after("screen", () => this.republish("screen")));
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
		return this.media.track("screen") && t.push(this.video("screen")), this.media.track("screen-audio") && t.push({ source: "screen-audio" }), t.filter(({ source: e }) => u2(this.store.get(), e));
	}
	applyToken(e) {
		let t = function(e) {
			try {
				let t = atob((e.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/")), { iss: n, room: r, name: i, permissions: a } = JSON.parse(new TextDecoder().decode(Uint8Array.from(t, (e) => e.charCodeAt(0))));
				if (typeof n != "string" || !n.startsWith("ak_") || typeof r != "string") return null;
				let o = a ?? l2;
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
		]) u2(this.store.get(), e) || (this.set(e, !1), this.after(e, async () => this.media.close(e)));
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
		return t && !u2(this.store.get(), e) ? Promise.resolve() : (this.own(e, t ? {
			on: t,
			problem: ""
		} : { on: t }), this.obey(e), e === "camera" && !t && this.media.giveUp(e), t && e !== "screen" && this.media.isInterrupted(e) && this.reopen(e), this.settle(e));
	}
	async selectDevice(e, t) {
		let n = Sy(e);
		Cy(e, t), await this.reopen(e, { revert: () => {
			Sy(e) === t && Cy(e, n);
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
			this.ids.delete(e), t && this.session?.unpublish([t]).catch(() => void 0);
			return;
		}
		let t = e === "microphone" && this.store.get().own.microphone.on && performance.now() - this.microphoneReplacedAt > m2;
		t && (this.microphoneReplacedAt = performance.now()), await this.set(e, t);
	}
	stopUnencryptable(e) {
		let t = e === "screen-audio" ? "screen" : e;
		this.store.get().own[t].on && (this.set(t, !1), this.own(t, { problem: "encryption" }), this.failed(t, "encryption"));
	}
	mutedByOther(e) {
		for (let t of [
			"microphone",
			"camera",
			"screen"
		]) if (this.ids.get(t) === e && this.store.get().own[t].on) return this.told.set(t, !0), this.set(t, !1), t;
		return "";
	}
	obey(e) {
		for (let t of e === "screen" ? ["screen", "screen-audio"] : [e]) {
			let n = this.media.track(t);
			n && (n.enabled = this.store.get().own[e].on);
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
		this.sharesAV1 = !this.codec && f2() && navigator.hardwareConcurrency >= d2 && p2(this.store.get());
		let e = [this.video("screen")];
		this.media.track("screen-audio") && u2(this.store.get(), "screen-audio") && e.push({ source: "screen-audio" }), await this.publish(e), this.ids.has("screen") || (this.own("screen", { on: !1 }), await this.stopScreen());
	}
	async stopScreen() {
		this.media.close("screen"), this.media.close("screen-audio");
		let e = ["screen", "screen-audio"], t = e.flatMap((e) => this.ids.get(e) ?? []);
		for (let t of e) this.ids.delete(t);
		this.own("screen", { track: "" }), t.length > 0 && await this.session?.unpublish(t).catch((e) => A("unpublish", d(e).code));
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
			} catch (t) {
				if (this.session !== n) return;
				this.told.delete(e), this.refused(d(t));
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
				r && (t || r !== "missing") && (t?.revert(), this.fellBack(e, r, n !== "" && this.media.device(e) === n));
			}
			return this.own(e, { busy: !1 }), this.obey(e), this.media.track(e) !== null;
		} catch (t) {
			let n = t instanceof Ey ? t.problem : "busy";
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
			simulcast: e === "camera" ? !this.mode : !navigator.userAgent.includes("Firefox/")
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
g2 = /* @__PURE__ */ new WeakMap(), _2 = {
	width: 1280,
	height: 720
}, v2 = [
	[518400, 3],
	[129600, 2],
	[0, 1]
];
function y2(e, t, n, r = t, i = 1e400, a = {}) {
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
	let { width: o, height: s } = n.width > 0 && n.height > 0 ? n : _2, c = Math.min(t, v2.find(([e]) => o * s >= e)[1]), l = Math.min(o, s);
	return Array.from({ length: t }, (e, t) => {
		var n;
		let u = 2 ** Math.max(0, c - 1 - t), d = (n = l / u) <= 150 ? 8e4 : n <= 200 ? 13e4 : n <= 300 ? 35e4 : n <= 400 ? 5e5 : n <= 600 ? 1e6 : n <= 800 ? 17e5 : 25e5, f = a.maxBitrate && t >= (a.fullLayers ?? 1) ? Math.min(d, Math.max(a.maxBitrate, .4 * d)) : d;
		return {
			active: t < Math.min(c, Math.max(r, 1)),
			scaleResolutionDownBy: f < .75 * d ? function(e, t, n) {
				for (let r = Math.round(e / n / 2); r > e / n / 2.2; r--) {
					let n = t * r / e;
					if (Math.abs(n - Math.round(n)) < .24) return e / r / 2;
				}
				return n;
			}(o, s, 1.5 * u) : u,
			maxBitrate: Math.min(f, i),
			...t > 0 && { scalabilityMode: "L1T1" }
		};
	});
}
function b2(e, { rid: t, scaleResolutionDownBy: n = 1 }) {
	let { frameWidth: r, frameHeight: i, qualityLimitationReason: a } = [...e].find((e) => e.type === "outbound-rtp" && e.rid === t) ?? {};
	return a === "cpu" && r && i ? {
		width: r * n,
		height: i * n
	} : void 0;
}
// src/lib/meeting/roomsystems.ts
var x2 = [{
	width: 1920,
	height: 1080
}, {
	width: 1280,
	height: 720
}], S2 = 3e5, C2 = .75, w2 = 1e4;
async function T2(e, t) {
	g2.set(e, t?.bitrate ?? 1e400);
	let n = {
		...e.getConstraints(),
		width: t ? { max: t.width } : {},
		height: t ? { max: t.height } : {}
	};
	await e.applyConstraints(n).catch((e) => A("screen limit refused", String(e)));
}
// src/lib/e2ee/sendconsent.ts
var E2 = {
	pending: [],
	declined: !1,
	confirming: "",
	adding: null
}, e4 = 3e4, t4 = {
	topic: "plaintext",
	id: "",
	name: ""
}, n4 = ({ topic: e, id: t }) => `${e} ${t}`, r4 = class {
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
		return this.agreed.has(n4(t4)) && !this.holds;
	}
	onChange(e) {
		this.listener = e;
	}
	require(e, t) {
		this.replaceReasons(e, t), this.publish();
	}
	requirePlaintext(e) {
		this.replaceReasons("plaintext", e ? [t4] : []);
		let t = e?.filter((e) => performance.now() < (this.expected.get(e) ?? 0)) ?? [];
		e && (this.agreedAtJoin || t.length > 0) && this.agreed.add(n4(t4));
		for (let e of t) this.expected.delete(e);
		this.agreedAtJoin = !1, this.publish();
	}
	setAgreedAtJoin(e) {
		this.agreedAtJoin = e;
	}
	agree(e) {
		let { adding: t } = this.store.get().consent, n = new Set([...this.reasons, ...t ? [t] : []].map(n4));
		for (let t of e.map(n4)) n.has(t) && this.agreed.add(t);
		t && this.hasAgreed(t) && this.endAsking(), this.publish();
	}
	hasAgreed(e) {
		return !this.asksUser || this.agreed.has(n4(e));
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
	expectFallback(e, t = e4) {
		this.expected.set(e, performance.now() + t);
	}
	cancelFallback(e) {
		this.expected.delete(e);
	}
	async confirmFallback(e, t = e4, n = "") {
		return this.answerConfirmation(!1), !this.asksUser || this.agreed.has(n4(t4)) ? !0 : (this.store.dispatch({
			type: "consent",
			set: {
				confirming: e,
				reason: n
			}
		}), await new Promise((e) => {
			this.answer = e;
		}) ? (this.agree([t4]), this.expectFallback(e, t), !0) : !1);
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
		let n = new Set(this.reasons.map(n4));
		if (n.has(n4(t4)) || this.agreed.delete(n4(t4)), !this.asksUser) for (let e of n) this.agreed.add(e);
	}
	listPending() {
		return this.reasons.filter((e) => !this.agreed.has(n4(e)));
	}
	publish() {
		let { consent: e } = this.store.get(), t = new Set(e.pending.map(n4)), n = this.listPending(), r = n.some((e) => !t.has(n4(e)));
		(r || n.length !== t.size) && this.store.dispatch({
			type: "consent",
			set: {
				pending: n,
				declined: e.declined && !r && n.length > 0
			}
		}), this.listener();
	}
}, 
// src/lib/account/der.ts
J = {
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
function i4(e) {
	let t = [];
	for (let n = 0; n < e.length;) {
		let r = n, i = e[n++], a = e[n++] ?? 128;
		if (a >= 128) {
			let t = a & 127;
			if (t < 1 || t > 3) throw D();
			for (a = 0; t > 0; t--) a = a * 256 + (e[n++] ?? 0);
		}
		if (n + a > e.length) throw D();
		t.push({
			tag: i,
			whole: e.slice(r, n + a),
			content: e.slice(n, n + a)
		}), n += a;
	}
	return t;
}
function Y(e, t) {
	return i4(a4(e, t));
}
function a4(e, t) {
	if (e?.tag !== t) throw D();
	return e.content;
}
function o4(e) {
	let t = [], n = 0;
	for (let r of a4(e, J.oid)) n = n * 128 + (r & 127), r < 128 && (t.length === 0 ? t.push(Math.min(2, Math.floor(n / 40)), n - 40 * Math.min(2, Math.floor(n / 40))) : t.push(n), n = 0);
	return t.join(".");
}
var s4 = (e) => String.fromCharCode(...e);
function c4(e) {
	let t = s4(a4(e, e?.tag === J.time ? J.time : J.utcTime)), n = e?.tag === J.time ? t : (Number(t.slice(0, 2)) < 50 ? "20" : "19") + t, r = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(n)?.slice(1).map(Number);
	if (!r) throw D();
	let [i = 0, a = 0, o, s, c, l] = r;
	return Date.UTC(i, a - 1, o, s, c, l);
}
function l4(e) {
	if (e.length === 0 || e[0] >= 128) throw D();
	return e.reduce((e, t) => e * 256 + t, 0);
}
// src/lib/account/constraints.ts
var u4 = [
	J.email,
	J.dns,
	J.uri,
	J.address
];
function d4(e) {
	let t = s4(e.content).toLowerCase(), n = e.tag === J.uri ? /^[a-z][a-z0-9+.-]*:\/\/(?:[^/?#]*@)?([\w.-]+)(?::\d*)?(?:[/?#]|$)/.exec(t)?.[1] : e.tag === J.email ? /^.+@([^@]+)$/.exec(t)?.[1] : t, r = e.tag === J.uri && /^[\d.]+$/.test(n ?? "");
	return n?.split(".").every((e) => /^[!-~]+$/.test(e)) && !r ? n : "";
}
function f4(e, { permitted: t, base: n }) {
	if (e.tag === J.address) {
		let { length: t } = e.content;
		return n.content.length === 2 * t && e.content.every((e, r) => ((e ^ n.content[r]) & n.content[t + r]) === 0);
	}
	let r = d4(e), i = s4(n.content), a = i.lastIndexOf("@"), o = i.slice(e.tag === J.email ? a + 1 : 0).toLowerCase();
	if (e.tag === J.email && a >= 0) return r === o && s4(e.content).slice(0, -r.length) === i.slice(0, a + 1);
	let s = (e) => e.replace(/^[^.]*/, "");
	return !t && r.startsWith("*") && s(r) !== "" && s(r) === s(o) ? !0 : o === "" || r === o || r.endsWith(o.startsWith(".") ? o : `.${o}`);
}
var p4 = "2.5.29.32.0", 
// src/lib/account/signature.ts
{ subtle: m4 } = crypto, h4 = 1024, g4 = {
	"1.2.840.10045.3.1.7": "P-256",
	"1.3.132.0.34": "P-384",
	"1.3.132.0.35": "P-521"
}, _4 = {
	"P-256": 32,
	"P-384": 48,
	"P-521": 66
}, v4 = {
	"2.16.840.1.101.3.4.2.1": "SHA-256",
	"2.16.840.1.101.3.4.2.2": "SHA-384",
	"2.16.840.1.101.3.4.2.3": "SHA-512"
}, y4 = {
	"SHA-256": 32,
	"SHA-384": 48,
	"SHA-512": 64
}, b4 = {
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
function x4(e) {
	let t = e.findIndex((e) => e !== 0);
	return t < 0 ? 0 : (e.length - t - 1) * 8 + 32 - Math.clz32(e[t]);
}
function S4(e, t) {
	let n = new Uint8Array(2 * t);
	return Y(i4(e)[0], J.sequence).forEach((e, r) => {
		let i = a4(e, J.integer), a = i.slice(+(i[0] === 0));
		if (r > 1 || a.length > t) throw D();
		n.set(a, (r + 1) * t - a.length);
	}), n;
}
async function C4({ spki: e, kind: t }, n, r, i) {
	let a = (t) => m4.importKey("spki", e, t, !1, ["verify"]);
	switch (n.name) {
		case "Ed25519": return t === "Ed25519" && e.length === 44 && d1(e.slice(12), r, i);
		case "ECDSA": return t !== "Ed25519" && t !== "RSA" && m4.verify(n, await a({
			name: "ECDSA",
			namedCurve: t
		}), S4(i, _4[t]), r);
		default: return t === "RSA" && m4.verify({
			name: n.name,
			saltLength: y4[n.hash]
		}, await a(n), i, r);
	}
}
// src/lib/account/certificate.ts
var w4 = 100;
function T4(e, t, n) {
	switch (e) {
		case "2.5.29.15": {
			let e = a4(t, J.bits).slice(1);
			return n.signsCertificates = e.every((e) => e === 0) || !!(e[0] & 4), !0;
		}
		case "2.5.29.17": return n.altNames = Y(t, J.sequence).filter((e) => u4.includes(e.tag)), n.altNames.length > 0;
		case "2.5.29.19":
			for (let e of Y(t, J.sequence)) e.tag === J.boolean ? n.isCA = e.content[0] !== 0 : n.maxPathLength = l4(a4(e, J.integer));
			return !0;
		case "2.5.29.30": {
			let e = Y(t, J.sequence).flatMap((e) => i4(e.content).map((t) => {
				let [n] = Y(t, J.sequence);
				if (!n || e.tag !== J.permitted && e.tag !== J.excluded) throw D();
				return {
					permitted: e.tag === J.permitted,
					base: n
				};
			}));
			return n.subtrees = e, e.every((e) => u4.includes(e.base.tag));
		}
		case "2.5.29.31": return !0;
		case "2.5.29.32": return n.policies.asserted = Y(t, J.sequence).map((e) => o4(Y(e, J.sequence)[0])), !0;
		case "2.5.29.33": return n.policies.mappings = Y(t, J.sequence).map((e) => {
			let [t, n] = Y(e, J.sequence);
			return {
				issuer: o4(t),
				subject: o4(n)
			};
		}), !0;
		case "2.5.29.36":
			for (let e of Y(t, J.sequence)) n.policies[e.tag === 128 ? "requireExplicit" : "inhibitMapping"] = l4(e.content);
			return !0;
		case "2.5.29.37": return n.allowsServerAuth = Y(t, J.sequence).some((e) => ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"].includes(o4(e))), !0;
		case "2.5.29.54": return n.policies.inhibitAny = l4(a4(t, J.integer)), !0;
		default: return !1;
	}
}
function E4(e) {
	let t = i4(e), [n, r, i] = Y(t[0], J.sequence), a = Y(n, J.sequence), o = a[0]?.tag === J.version ? l4(a4(Y(a.shift(), J.version)[0], J.integer)) + 1 : 1, [s, c, l, u, d, f, ...p] = a;
	if (t.length !== 1 || !n || o > 3 || !l || !d || !S(a4(r, J.sequence), a4(c, J.sequence))) throw D();
	l4(a4(s, J.integer));
	let [m, h] = Y(u, J.sequence), g = function(e) {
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
		for (let r of e ? Y(Y(e, J.extensions)[0], J.sequence) : []) {
			let [e, ...i] = Y(r, J.sequence), a = o4(e);
			if (n.has(a)) throw D();
			n.add(a);
			let o = i[0]?.tag === J.boolean && i[0].content[0] !== 0, s = a4(i.at(-1), J.octets), c = a.startsWith("2.5.29.") && T4(a, i4(s)[0], t);
			o && !c && (t.understood = !1);
		}
		return t;
	}(o === 3 ? p.find((e) => e.tag === J.extensions) : void 0);
	return {
		...g,
		der: e,
		version: o,
		names: g.altNames.filter((e) => e.tag === J.dns).map((e) => s4(e.content)),
		from: c4(m),
		until: c4(h),
		publicKey: function(e) {
			if (!e) throw D();
			let [t, n] = Y(e, J.sequence), [r, i] = Y(t, J.sequence), a;
			switch (o4(r)) {
				case "1.2.840.10045.2.1":
					a = g4[o4(i)];
					break;
				case "1.3.101.112":
					a = "Ed25519";
					break;
				case "1.2.840.113549.1.1.1": {
					let [e] = Y(i4(a4(n, J.bits).slice(1))[0], J.sequence);
					x4(a4(e, J.integer)) >= h4 && (a = "RSA");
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
			let [t, n] = Y(e, J.sequence);
			return o4(t) === "1.2.840.113549.1.1.10" ? function(e) {
				let [t, n, r, i] = [
					160,
					161,
					162,
					163
				].map((t) => {
					let n = Y(e, J.sequence).find((e) => e.tag === t);
					return n && i4(n.content)[0];
				});
				if (!t || !n || !r || i) return null;
				let a = (e) => v4[o4(Y(e, J.sequence)[0])], [o, s] = Y(n, J.sequence), c = a(t);
				return !c || o4(o) !== "1.2.840.113549.1.1.8" || a(s) !== c ? null : l4(a4(r, J.integer)) === y4[c] ? {
					name: "RSA-PSS",
					hash: c
				} : null;
			}(n) : b4[o4(t)] ?? null;
		}(r),
		signature: a4(i, J.bits).slice(1)
	};
}
var e3 = {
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
async function t3({ publicKey: e }, t, n) {
	let r = e && e3[e.kind];
	return e && r ? C4(e, r, t, n) : !1;
}
function n3(e, t) {
	return e.understood && e.allowsServerAuth && t >= e.from && t <= e.until;
}
function r3(e, t, n) {
	return (t.isCA || n && t.version < 3) && t.signsCertificates && t.maxPathLength >= e.length - 1 && !e.some((e) => S(e.der, t.der)) && e.every((e) => e.altNames.every((e) => function(e, t) {
		let n = e.filter((e) => e.base.tag === t.tag);
		if (n.length === 0) return !0;
		let r = n.filter((e) => e.permitted);
		return t.tag !== J.address && !d4(t) ? !1 : (r.length === 0 || r.some((e) => f4(t, e))) && !n.some((e) => !e.permitted && f4(t, e));
	}(t.subtrees, e))) && (!n || function(e) {
		let [t, n, r] = [
			1e400,
			1e400,
			1e400
		], i = [p4];
		for (let a = e.length - 1; a >= 0; a--) {
			let { policies: o, selfIssued: s } = e[a], c = o.asserted.filter((e) => e !== p4 && (i.includes(e) || i.includes(p4)));
			if (o.asserted.includes(p4) && (r > 0 || a > 0 && s) && c.push(...i), a === 0) return c.length > 0 || t > 1 && o.requireExplicit > 0;
			if (t <= 0 && c.length === 0 || o.mappings.some((e) => e.issuer === p4 || e.subject === p4)) return !1;
			let l = o.mappings.filter((e) => n > 0 && (c.includes(e.issuer) || c.includes(p4)));
			i = [.../* @__PURE__ */ new Set([...c.filter((e) => !o.mappings.some((t) => t.issuer === e)), ...l.map((e) => e.subject)])];
			let u = +!s;
			t = Math.min(t - u, o.requireExplicit), n = Math.min(n - u, o.inhibitMapping), r = Math.min(r - u, o.inhibitAny);
		}
		return !0;
	}(e));
}
async function i3(e, t, n) {
	let [r, ...i] = e.map(E4);
	if (!r || !n3(r, n)) return null;
	if (t.some((e) => S(e, r.der))) return r;
	let a = t.flatMap((e) => {
		try {
			return [E4(e)];
		} catch {
			return [];
		}
	}), o = [...a, ...i].filter((e) => n3(e, n)), s = 0, c = async (e) => {
		let { issuer: t, scheme: n, signed: r, signature: i } = e.at(-1);
		for (let l of o) {
			let o = a.includes(l);
			if (!(!n || !l.publicKey || !S(l.subject, t) || ++s > w4 || !r3(e, l, o)) && await C4(l.publicKey, n, r, i).catch(() => !1) && (o || await c([...e, l]))) return !0;
		}
		return !1;
	};
	return await c([r]) ? r : null;
}
// src/lib/account/hpke.ts
var a3 = new m1(), o3 = new h1();
async function s3(e, t, n, r) {
	let { enc: i, secret: a } = await e.encapsulate(n), o = await u3(e, t, a, i).createSenderContext({
		recipientPublicKey: l3,
		info: r
	});
	return a.fill(0), {
		enc: i,
		context: d3(o)
	};
}
async function c3(e, t, n, r, i) {
	let a = await n.decapsulate(r), o = await u3(e, t, a, r).createRecipientContext({
		recipientKey: l3,
		enc: r,
		info: i
	});
	return a.fill(0), d3(o);
}
var l3 = {};
function u3({ id: e }, t, n, r) {
	return new g0({
		kem: {
			id: e,
			encap: async () => ({
				sharedSecret: n.buffer,
				enc: r.buffer
			}),
			decap: async () => n.buffer
		},
		kdf: new v0(),
		aead: t
	});
}
function d3(e) {
	return {
		seal: async (t) => new Uint8Array(await e.seal(t)),
		open: async (t) => new Uint8Array(await e.open(t)),
		export: async (t, n) => new Uint8Array(await e.export(v(t), n))
	};
}
// node_modules/@noble/hashes/utils.js
function f3(e) {
	return e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array" && "BYTES_PER_ELEMENT" in e && e.BYTES_PER_ELEMENT === 1;
}
var p3 = (e) => e ? `"${e}" ` : "";
function m3(e, t = "") {
	if (typeof e != "number") throw TypeError(p3(t) + "expected number, got " + typeof e);
	if (!Number.isSafeInteger(e) || e < 0) throw RangeError(p3(t) + "expected integer >= 0, got " + e);
	return e;
}
function h3(e, t, n = "") {
	if (f3(e) && (t === void 0 || e.length === t)) return e;
	t !== void 0 && m3(t, "length");
	let r = f3(e), i = t === void 0 ? "" : ` of length ${t}`, a = r ? `length=${e.length}` : `type=${typeof e}`, o = p3(n) + "expected Uint8Array" + i + ", got " + a;
	throw r ? RangeError(o) : TypeError(o);
}
function g3(e, t = !0) {
	if (t !== !0 && t !== !1) throw TypeError("\"checkFinished\" expected boolean, got type=" + typeof t);
	if (e.destroyed) throw Error("hash was destroyed");
	if (t && e.finished) throw Error("digest() was already called");
}
var _3 = new Uint8Array(new Uint32Array([287454020]).buffer)[0] === 68;
function v3(e) {
	return e << 24 & 0xff000000 | e << 8 & 0xff0000 | e >>> 8 & 65280 | e >>> 24 & 255;
}
var y3 = _3 ? (e) => e : function(e) {
	for (let t = 0; t < e.length; t++) e[t] = v3(e[t]);
	return e;
};
function b3(e, t, n, r = !1) {
	let i = Uint8Array.prototype, a = Object.getPrototypeOf, o = ArrayBuffer.isView, s = Object.prototype.hasOwnProperty, c = Object.getOwnPropertyDescriptor(a(i), Symbol.toStringTag).get;
	return Object.freeze(Object.assign((l, u) => r && u !== void 0 || !o(l) || a(l) !== i || c.call(l) !== "Uint8Array" || s.call(l, "length") || s.call(l, "buffer") || s.call(l, "byteOffset") || s.call(l, "byteLength") || l.length > t ? e(l, u) : n(l, l.length), e));
}
// node_modules/@noble/hashes/sha3.js
var x3 = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Int32Array(48);
	for (let t = 0, n = 1; t < 24; t++) for (let r = 0; r < 7; r++) (n = (n << 1 ^ (n >> 7) * 113) & 255) & 2 && (r === 0 ? e[t] ^= 1 : e[t + 24] ^= 1 << (1 << r - 1) - 1);
	return e;
})(), X = (e, t) => e << t | e >>> 32 - t;
function S3(e, t, n = 24) {
	let r, i, a, o, s, c, l, u, d, f, p, m, h, g, _, v, y, b, x, S, C, w, T, E, D, O;
	i = e[0] ^ e[10] ^ e[20] ^ e[30] ^ e[40], a = e[1] ^ e[11] ^ e[21] ^ e[31] ^ e[41], o = e[2] ^ e[12] ^ e[22] ^ e[32] ^ e[42], s = e[3] ^ e[13] ^ e[23] ^ e[33] ^ e[43], c = e[4] ^ e[14] ^ e[24] ^ e[34] ^ e[44], l = e[5] ^ e[15] ^ e[25] ^ e[35] ^ e[45], u = e[6] ^ e[16] ^ e[26] ^ e[36] ^ e[46], d = e[7] ^ e[17] ^ e[27] ^ e[37] ^ e[47], f = e[8] ^ e[18] ^ e[28] ^ e[38] ^ e[48], p = e[9] ^ e[19] ^ e[29] ^ e[39] ^ e[49];
	let k = 24 - n;
	for (let n = k & -2; n < 24; n++) {
		if (n < k) t.set(e);
		else {
			let k = t;
			m = X(s, 1) ^ f, h = o ^ p, g = X(l, 1) ^ i, _ = c ^ a, v = X(d, 1) ^ o, y = u ^ s, b = X(p, 1) ^ c, x = f ^ l, S = X(a, 1) ^ u, C = i ^ d, w = e[0] ^ m, T = X(e[12] ^ g, 22), E = X(e[25] ^ y, 22), D = X(e[37] ^ x, 11), O = X(e[48] ^ S, 7), r = w ^ T & E ^ x3[n], k[0] = r, i = r, r = T ^ ~E & D, k[2] = r, o = r, r = ~E ^ (D | O), k[4] = r, c = r, r = D ^ O & w, k[6] = r, u = r, r = O ^ (w | T), k[8] = r, f = r, w = X(e[6] ^ b, 14), T = X(e[18] ^ S, 10), E = X(e[21] ^ h, 2), D = X(e[33] ^ _, 23), O = X(e[45] ^ y, 31), r = w ^ T & E, k[10] = r, i ^= r, r = T ^ (E | D), k[12] = r, o ^= r, r = E ^ (~D | O), k[14] = r, c ^= r, r = D ^ O & w, k[16] = r, u ^= r, r = O ^ (w | T), k[18] = r, f ^= r, w = X(e[3] ^ _, 1), T = X(e[14] ^ v, 3), E = X(e[27] ^ x, 13), D = X(e[38] ^ S, 4), O = X(e[40] ^ m, 9), r = w ^ T & E, k[20] = r, i ^= r, r = T ^ (E | D), k[22] = r, o ^= r, r = E ^ D & O, k[24] = r, c ^= r, r = D ^ (O | ~w), k[26] = r, u ^= r, r = O ^ (w | T), k[28] = r, f ^= r, w = X(e[9] ^ C, 14), T = X(e[10] ^ m, 18), E = X(e[22] ^ g, 5), D = X(e[35] ^ y, 8), O = X(e[46] ^ b, 28), r = w ^ (T | E), k[30] = r, i ^= r, r = T ^ E & ~D, k[32] = r, o ^= r, r = E ^ D & O, k[34] = r, c ^= r, r = D ^ (O | w), k[36] = r, u ^= r, r = O ^ w & T, k[38] = r, f ^= r, w = X(e[4] ^ v, 31), T = X(e[17] ^ x, 28), E = X(e[29] ^ C, 20), D = X(e[31] ^ h, 21), O = X(e[42] ^ g, 1), r = w ^ T & E, k[40] = r, i ^= r, r = T ^ (E | ~D), k[42] = r, o ^= r, r = E ^ (D | O), k[44] = r, c ^= r, r = D ^ O & w, k[46] = r, u ^= r, r = O ^ (w | T), k[48] = r, f ^= r, w = e[1] ^ h, T = X(e[13] ^ _, 22), E = X(e[24] ^ v, 21), D = X(e[36] ^ b, 10), O = X(e[49] ^ C, 7), r = w ^ T & E ^ x3[n + 24], k[1] = r, a = r, r = T ^ ~E & D, k[3] = r, s = r, r = ~E ^ (D | O), k[5] = r, l = r, r = D ^ O & w, k[7] = r, d = r, r = O ^ (w | T), k[9] = r, p = r, w = X(e[7] ^ x, 14), T = X(e[19] ^ C, 10), E = X(e[20] ^ m, 1), D = X(e[32] ^ g, 22), O = X(e[44] ^ v, 30), r = w ^ T & E, k[11] = r, a ^= r, r = T ^ (E | D), k[13] = r, s ^= r, r = E ^ (~D | O), k[15] = r, l ^= r, r = D ^ O & w, k[17] = r, d ^= r, r = O ^ (w | T), k[19] = r, p ^= r, w = e[2] ^ g, T = X(e[15] ^ y, 3), E = X(e[26] ^ b, 12), D = X(e[39] ^ C, 4), O = X(e[41] ^ h, 9), r = w ^ T & E, k[21] = r, a ^= r, r = T ^ (E | D), k[23] = r, s ^= r, r = E ^ D & O, k[25] = r, l ^= r, r = D ^ (O | ~w), k[27] = r, d ^= r, r = O ^ (w | T), k[29] = r, p ^= r, w = X(e[8] ^ S, 13), T = X(e[11] ^ h, 18), E = X(e[23] ^ _, 5), D = X(e[34] ^ v, 7), O = X(e[47] ^ x, 28), r = w ^ (T | E), k[31] = r, a ^= r, r = T ^ E & ~D, k[33] = r, s ^= r, r = E ^ D & O, k[35] = r, l ^= r, r = D ^ (O | w), k[37] = r, d ^= r, r = O ^ w & T, k[39] = r, p ^= r, w = X(e[5] ^ y, 31), T = X(e[16] ^ b, 27), E = X(e[28] ^ S, 19), D = X(e[30] ^ m, 20), O = X(e[43] ^ _, 1), r = w ^ T & E, k[41] = r, a ^= r, r = T ^ (E | ~D), k[43] = r, s ^= r, r = E ^ (D | O), k[45] = r, l ^= r, r = D ^ O & w, k[47] = r, d ^= r, r = O ^ (w | T), k[49] = r, p ^= r;
		}
		n++;
		{
			let k = e;
			m = X(s, 1) ^ f, h = o ^ p, g = X(l, 1) ^ i, _ = c ^ a, v = X(d, 1) ^ o, y = u ^ s, b = X(p, 1) ^ c, x = f ^ l, S = X(a, 1) ^ u, C = i ^ d, w = t[0] ^ m, T = X(t[12] ^ g, 22), E = X(t[25] ^ y, 22), D = X(t[37] ^ x, 11), O = X(t[48] ^ S, 7), r = w ^ T & E ^ x3[n], k[0] = r, i = r, r = T ^ ~E & D, k[2] = r, o = r, r = ~E ^ (D | O), k[4] = r, c = r, r = D ^ O & w, k[6] = r, u = r, r = O ^ (w | T), k[8] = r, f = r, w = X(t[6] ^ b, 14), T = X(t[18] ^ S, 10), E = X(t[21] ^ h, 2), D = X(t[33] ^ _, 23), O = X(t[45] ^ y, 31), r = w ^ T & E, k[10] = r, i ^= r, r = T ^ (E | D), k[12] = r, o ^= r, r = E ^ (~D | O), k[14] = r, c ^= r, r = D ^ O & w, k[16] = r, u ^= r, r = O ^ (w | T), k[18] = r, f ^= r, w = X(t[3] ^ _, 1), T = X(t[14] ^ v, 3), E = X(t[27] ^ x, 13), D = X(t[38] ^ S, 4), O = X(t[40] ^ m, 9), r = w ^ T & E, k[20] = r, i ^= r, r = T ^ (E | D), k[22] = r, o ^= r, r = E ^ D & O, k[24] = r, c ^= r, r = D ^ (O | ~w), k[26] = r, u ^= r, r = O ^ (w | T), k[28] = r, f ^= r, w = X(t[9] ^ C, 14), T = X(t[10] ^ m, 18), E = X(t[22] ^ g, 5), D = X(t[35] ^ y, 8), O = X(t[46] ^ b, 28), r = w ^ (T | E), k[30] = r, i ^= r, r = T ^ E & ~D, k[32] = r, o ^= r, r = E ^ D & O, k[34] = r, c ^= r, r = D ^ (O | w), k[36] = r, u ^= r, r = O ^ w & T, k[38] = r, f ^= r, w = X(t[4] ^ v, 31), T = X(t[17] ^ x, 28), E = X(t[29] ^ C, 20), D = X(t[31] ^ h, 21), O = X(t[42] ^ g, 1), r = w ^ T & E, k[40] = r, i ^= r, r = T ^ (E | ~D), k[42] = r, o ^= r, r = E ^ (D | O), k[44] = r, c ^= r, r = D ^ O & w, k[46] = r, u ^= r, r = O ^ (w | T), k[48] = r, f ^= r, w = t[1] ^ h, T = X(t[13] ^ _, 22), E = X(t[24] ^ v, 21), D = X(t[36] ^ b, 10), O = X(t[49] ^ C, 7), r = w ^ T & E ^ x3[n + 24], k[1] = r, a = r, r = T ^ ~E & D, k[3] = r, s = r, r = ~E ^ (D | O), k[5] = r, l = r, r = D ^ O & w, k[7] = r, d = r, r = O ^ (w | T), k[9] = r, p = r, w = X(t[7] ^ x, 14), T = X(t[19] ^ C, 10), E = X(t[20] ^ m, 1), D = X(t[32] ^ g, 22), O = X(t[44] ^ v, 30), r = w ^ T & E, k[11] = r, a ^= r, r = T ^ (E | D), k[13] = r, s ^= r, r = E ^ (~D | O), k[15] = r, l ^= r, r = D ^ O & w, k[17] = r, d ^= r, r = O ^ (w | T), k[19] = r, p ^= r, w = t[2] ^ g, T = X(t[15] ^ y, 3), E = X(t[26] ^ b, 12), D = X(t[39] ^ C, 4), O = X(t[41] ^ h, 9), r = w ^ T & E, k[21] = r, a ^= r, r = T ^ (E | D), k[23] = r, s ^= r, r = E ^ D & O, k[25] = r, l ^= r, r = D ^ (O | ~w), k[27] = r, d ^= r, r = O ^ (w | T), k[29] = r, p ^= r, w = X(t[8] ^ S, 13), T = X(t[11] ^ h, 18), E = X(t[23] ^ _, 5), D = X(t[34] ^ v, 7), O = X(t[47] ^ x, 28), r = w ^ (T | E), k[31] = r, a ^= r, r = T ^ E & ~D, k[33] = r, s ^= r, r = E ^ D & O, k[35] = r, l ^= r, r = D ^ (O | w), k[37] = r, d ^= r, r = O ^ w & T, k[39] = r, p ^= r, w = X(t[5] ^ y, 31), T = X(t[16] ^ b, 27), E = X(t[28] ^ S, 19), D = X(t[30] ^ m, 20), O = X(t[43] ^ _, 1), r = w ^ T & E, k[41] = r, a ^= r, r = T ^ (E | ~D), k[43] = r, s ^= r, r = E ^ (D | O), k[45] = r, l ^= r, r = D ^ O & w, k[47] = r, d ^= r, r = O ^ (w | T), k[49] = r, p ^= r;
		}
	}
}
function C3(e) {
	let t = (e ^ e >>> 1) & 572662306;
	return e ^= t ^ t << 1, t = (e ^ e >>> 2) & 0xc0c0c0c, e ^= t ^ t << 2, t = (e ^ e >>> 4) & 0xf000f0, e ^= t ^ t << 4, t = (e ^ e >>> 8) & 65280, e ^ t ^ t << 8;
}
function w3(e) {
	let t = (e ^ e >>> 8) & 65280;
	return e ^= t ^ t << 8, t = (e ^ e >>> 4) & 0xf000f0, e ^= t ^ t << 4, t = (e ^ e >>> 2) & 0xc0c0c0c, e ^= t ^ t << 2, t = (e ^ e >>> 1) & 572662306, e ^ t ^ t << 1;
}
function T3(e, t) {
	for (let n = 0; n < t; n += 2) {
		let t = C3(e[n]), r = C3(e[n + 1]);
		e[n] = t & 65535 | r << 16, e[n + 1] = t >>> 16 | r & 0xffff0000;
	}
}
function E3(e, t) {
	for (let n = 0; n < t; n += 2) {
		let t = e[n], r = e[n + 1];
		e[n] = w3(t & 65535 | r << 16), e[n + 1] = w3(t >>> 16 | r & 0xffff0000);
	}
}
function e6(e) {
	e[2] = ~e[2], e[3] = ~e[3], e[14] = ~e[14], e[15] = ~e[15], e[16] = ~e[16], e[17] = ~e[17], e[28] = ~e[28], e[29] = ~e[29], e[34] = ~e[34], e[35] = ~e[35], e[44] = ~e[44], e[45] = ~e[45];
}
var t6 = /* @__PURE__ */ new Int32Array(50);
function n6() {
	for (let e = 0; e < 50; e++) t6[e] = 0;
}
function r6(e, t, n, r, i, a) {
	T3(e, 50), e6(e);
	for (let o = 0; o < r; o++, n += i) {
		for (let r = 0; r < i; r += 2) {
			let i = C3(t[n + r]), a = C3(t[n + r + 1]);
			e[r] ^= i & 65535 | a << 16, e[r + 1] ^= i >>> 16 | a & 0xffff0000;
		}
		S3(e, t6, a);
	}
	e6(e), E3(e, 50), n6();
}
function i6(e, t, n, r, i, a, o, s) {
	for (let n = 0; n < t; n++) a[n] = e[n];
	a[t] ^= n;
	let c = (t >>> 3) + 1 << 1, l = t >= r - 8;
	l && (a[r - 1] ^= 128), y3(o), T3(s, c), l || (s[(r >>> 2) - 1] = -0x80000000), e6(s), S3(s, t6, 24), e6(s), E3(s, i + 7 >>> 3 << 1), y3(o), n6();
	let u = new Uint8Array(i);
	for (let e = 0; e < i; e++) u[e] = a[e];
	return u;
}
var a6 = class e {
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
		y3(e), function(e, t) {
			T3(e, 50), e6(e), S3(e, t6, t), e6(e), E3(e, 50), n6();
		}(this.stateI32, 24), y3(e), this.posOut = 0, this.pos = 0;
	}
	update(e) {
		g3(this), h3(e);
		let { blockLen: t, state: n, stateI32: r } = this, i = e.length, a = t >>> 2, o = e.byteOffset % 4 == 0 && i >= t ? new Int32Array(e.buffer, e.byteOffset, Math.floor(e.byteLength / 4)) : void 0;
		for (let s = 0; s < i;) {
			if (o !== void 0 && this.pos === 0 && s % 4 == 0 && i - s >= t) {
				let e = Math.floor((i - s) / t);
				if (_3 && e >= 2) {
					r6(r, o, s / 4, e, a, 24), s += e * t, this.posOut = 0;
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
		g3(this), function(e, t) {
			h3(e, void 0, "output");
			let n = t.outputLen;
			if (!(e.length >= n)) throw RangeError("\"output\" expected length >= " + n);
		}(e, this), this.finished = !0;
		let { state: t, suffix: n, pos: r, blockLen: i, outputLen: a } = this;
		t[r] ^= n, t[i - 1] ^= 128, this.keccak();
		for (let n = 0; n < a; n++) e[n] = t[n];
		this.destroy();
	}
	digest() {
		g3(this);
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
}, o6 = /* @__PURE__ */ ((e, t, n, r) => {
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
	}(() => new a6(t, e, n), r), a = /* @__PURE__ */ new ArrayBuffer(200), o = new Uint8Array(a), s = new Uint32Array(a), c = new Int32Array(a), l = !1;
	return b3(i, 135, (r, i) => {
		let u = !l, d = u ? a : /* @__PURE__ */ new ArrayBuffer(200), f = u ? o : new Uint8Array(d), p = u ? s : new Uint32Array(d), m = u ? c : new Int32Array(d);
		u && (l = !0);
		try {
			return i6(r, i, e, t, n, f, p, m);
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
// src/lib/account/kem.ts
{ subtle: s6 } = crypto, c6 = s6, l6 = { name: "ML-KEM-768" }, u6 = "raw-public", d6 = async (e, t) => new Uint8Array(await s6.deriveBits({
	name: "X25519",
	public: t
}, e, 256)), f6 = async (e, t = "raw") => new Uint8Array(await s6.exportKey(t, e)), p6 = new _0(), m6 = {
	id: 16,
	async generate() {
		let e = await s6.generateKey({
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, ["deriveBits"]);
		return function(e, t) {
			return {
				publicKey: t,
				async decapsulate(n) {
					let r = {
						privateKey: e,
						publicKey: await h6(t)
					};
					return new Uint8Array(await p6.decap({
						enc: n,
						recipientKey: r
					}).catch(() => {
						throw D();
					}));
				}
			};
		}(e.privateKey, await f6(e.publicKey));
	},
	async encapsulate(e) {
		let { enc: t, sharedSecret: n } = await p6.encap({ recipientPublicKey: await h6(e) });
		return {
			enc: new Uint8Array(t),
			secret: new Uint8Array(n)
		};
	}
}, h6 = (e) => p6.deserializePublicKey(e).catch(() => {
	throw D();
}), g6 = 1184, _6 = 1088, v6 = {
	id: 25722,
	async generate() {
		let [e, t] = await Promise.all([s6.generateKey(l6, !1, ["encapsulateBits", "decapsulateBits"]), s6.generateKey("X25519", !1, ["deriveBits"])]);
		return function(e, t, n) {
			return {
				publicKey: n,
				async decapsulate(r) {
					if (r.length !== 1120) throw D();
					let i = r.slice(_6), a = await s6.importKey("raw", i, "X25519", !0, []), o = await c6.decapsulateBits("ML-KEM-768", e, r.slice(0, _6));
					return y6(new Uint8Array(o), await d6(t, a), i, n.slice(g6));
				}
			};
		}(e.privateKey, t.privateKey, y(await f6(e.publicKey, u6), await f6(t.publicKey)));
	},
	async encapsulate(e) {
		if (e.length !== 1216) throw D();
		let t = e.slice(g6), [n, r, i] = await Promise.all([
			s6.importKey(u6, e.slice(0, g6), l6, !0, ["encapsulateBits"]).catch(() => {
				throw D();
			}),
			s6.importKey("raw", t, "X25519", !0, []),
			s6.generateKey("X25519", !1, ["deriveBits"])
		]), { sharedKey: a, ciphertext: o } = await c6.encapsulateBits("ML-KEM-768", n), s = await f6(i.publicKey), c = y6(new Uint8Array(a), await d6(i.privateKey, r), s, t);
		return {
			enc: y(new Uint8Array(o), s),
			secret: c
		};
	}
};
function y6(e, t, n, r) {
	let i = y(e, t, n, r, v("\\.//^\\")), a = o6(i);
	for (let n of [
		e,
		t,
		i
	]) n.fill(0);
	return a;
}
var b6, 
// src/lib/e2ee/connectorcert.ts
x6 = 2400, S6 = 5, C6 = 2 ** 40, w6 = 8192, T6 = 3e5, E6 = 864e5, eb = [
	"recorder",
	"telephone",
	"streaming",
	"captions"
], tb = (e, ...t) => y(v(`${e}\0`), ...t.map(x));
function nb(e) {
	let t = new O(e), [n, r] = [t.bytes16(), t.bytes16()], i = Array.from({ length: t.integer(1) }, () => t.bytes16());
	t.end();
	let a = new O(n), o = a.integer(1), s = () => String.fromCharCode(...a.take(a.integer(1) + 1)), [c, l, u] = [
		s(),
		s(),
		s()
	], [d, f, p] = [
		a.take(32),
		a.integer(8),
		a.integer(8)
	];
	a.end();
	let m = f < p && p < C6 && (p - f) * 1e3 <= E6;
	if (o !== 1 || !m || i.length > S6 || e.length > x6) throw Error("e2ee: malformed connector certificate");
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
async function rb(e, t) {
	try {
		let n = w(e), r = new O(n), [i, a, o] = [
			nb(r.bytes16()),
			r.bytes16(),
			r.take(64)
		];
		if (r.end(), C(n) !== e || i.type !== t.kind || !eb.includes(t.kind) || a.length !== 65) return null;
		await crypto.subtle.importKey("raw", a, {
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, []);
		let s = tb("sotto connector 1 leaf", v(t.room), v(t.participant), t.signatureKey, a);
		return await d1(i.key, s, o) ? {
			subject: t,
			encryptionKey: a,
			certificate: i
		} : null;
	} catch {
		return null;
	}
}
async function ib({ statement: e, signature: t, from: n }, r, { domain: i, roots: a }) {
	try {
		let o = await i3(r, a, n);
		return o !== null && o.names.includes(i) && await t3(o, y(v("sotto kms 1 connector\0"), e), t);
	} catch {
		return !1;
	}
}
async function ab({ certificate: e }, t, n, r) {
	let i = e.chain.length > 0;
	return e.domain === t.domain ? await ib(e, i ? e.chain : t.chain, t) ? !(n >= e.from - T6) || !r && n > e.until + T6 ? "invalid" : n > e.until + E6 ? "uncertified" : "certified" : i ? "invalid" : "uncertified" : "invalid";
}
async function ob({ subject: e, encryptionKey: t }, n, r, i) {
	if (r.length > w6) throw new l("too_large");
	let a = tb(`sotto connector 1 ${i ? "" : "unsigned "}secret`, v(e.room), v(e.participant), v(n), t), o = y(a, r), s = i ? y(await i(o), r) : y(r);
	try {
		let { enc: e, context: n } = await s3(m6, a3, t, a);
		return y(e, await n.seal(s));
	} finally {
		for (let e of [o, s]) e.fill(0);
	}
}
// src/lib/wire.ts
var sb = "sotto.v1", cb = {
	frameBytes: 65536,
	chatBytes: 2048,
	nameChars: 64,
	publications: 8,
	tracksPerRequest: 64,
	viewPixels: 16384
}, 
// src/lib/e2ee/connectors.ts
lb = 3e4, ub = 12e4, db = class {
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
	grant(e, t = lb) {
		this.requestedUntil = e + t;
	}
	cancel() {
		this.requestedUntil = -1e400;
	}
	noteLeft(e, t = !1) {
		this.admitted?.participant === e && (this.admitted = null, t && this.grant(performance.now(), ub));
	}
	admit(e, t) {
		return e.connector?.admittedBy !== this.self || e.connector.kind !== this.kind ? !1 : this.admitted?.participant === e.participant ? this.admitted.connector?.key === e.connector.key : t > this.requestedUntil ? !1 : (this.cancel(), this.admitted = e, !0);
	}
}, 
// src/lib/e2ee/telephones.ts
fb = {
	admit: 6e4,
	dial: 18e4
}, pb = class {
	self;
	consents = /* @__PURE__ */ new Map();
	resumableUntil = /* @__PURE__ */ new Map();
	constructor(e) {
		this.self = e;
	}
	grant(e, t, n, r = "telephone") {
		if (this.consents.has(e)) return;
		let i = new db(this.self, r);
		i.grant(t, n), this.consents.set(e, i);
	}
	cancel(e) {
		this.consents.get(e)?.isClaimed === !1 && this.consents.delete(e);
	}
	noteLeft(e) {
		for (let t of this.consents.values()) t.noteLeft(e);
	}
	noteEpoch(e, t) {
		for (let [e, n] of this.resumableUntil) this.resumableUntil.set(e, Math.min(n, t + fb.admit));
		for (let { connector: t } of e) t?.kind === "telephone" && t.admittedBy === this.self && this.resumableUntil.set(t.key, 1e400);
	}
	admit(e, t) {
		let { connector: n } = e;
		return this.consents.get(n?.admission ?? "")?.admit(e, t) ? !0 : n?.kind === "telephone" && n.admittedBy === this.self && t <= (this.resumableUntil.get(n.key) ?? -1e400);
	}
}, 
// src/lib/e2ee/format.ts
mb = v("sotto1"), hb = {
	"": 0,
	required: 1,
	"zero-trust": 3
}, gb = 4096, _b = 64, vb = 320, yb = ["viewers"];
function bb({ room: e, pin: t, epochOffset: n }) {
	return y(mb, b(hb[t], 1), b(n, 4), crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(16)), v(e));
}
function xb(e) {
	let t = JSON.parse(new TextDecoder("utf-8", { fatal: !0 }).decode(e));
	if (typeof t != "object" || !t) throw Error("e2ee: not a JSON object");
	return t;
}
function Sb(e) {
	return e.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, "").replace(/(\p{M}{8})\p{M}+/gu, "$1");
}
var Cb = (e) => [...Sb(e).replace(/[\n\t]/g, " ")].slice(0, _b).join("");
function wb({ participant: e, name: t }, n = null) {
	let r = v(JSON.stringify({
		participant: e,
		name: t,
		features: yb,
		...n && { identity: n }
	}));
	return n && r.length > gb ? wb({
		participant: e,
		name: t
	}) : r;
}
function Tb(e) {
	if (e.length > gb) throw Error("e2ee: the credential is too large");
	let { participant: t, name: n } = xb(e);
	if (typeof t != "string" || t === "" || typeof n != "string") throw Error("e2ee: malformed credential");
	return {
		participant: t,
		name: Cb(n)
	};
}
function Eb({ credential: e }, t) {
	let { features: n } = xb(e);
	return Array.isArray(n) && n.includes(t);
}
function e8({ credential: e, signatureKey: t }) {
	let n = Tb(e), { connector: r, admittedBy: i, admission: a, destination: o } = xb(e);
	if (r === void 0) return n;
	if (typeof r != "string" || r === "" || typeof i != "string" || i === "") throw Error("e2ee: malformed credential");
	let s = (r === "telephone" || r === "captions" || r === "streaming" && o === void 0) && { admission: typeof a == "string" ? a : "" }, c = (r === "streaming" || r === "captions") && typeof o == "string" && { destination: Sb(o).slice(0, vb) };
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
// src/lib/e2ee/plainsession.ts
var t8 = [
	"microphone",
	"camera",
	"screen",
	"screen-audio"
];
function n8(e) {
	let t = { ...e };
	return delete t.sealed, t;
}
var r8 = class {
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
				for (let t of t8) e(t).catch((e) => A(t, String(e)));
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
			lines: n.lines.map(n8)
		} : n;
	}
	receive(e, t) {
		t(e.type === "chat" || e.type === "chatEdited" || e.type === "caption" ? n8(e) : e);
	}
}, 
// src/lib/e2ee/status.ts
i8 = [
	"",
	"required",
	"zero-trust"
], a8 = (e, t) => i8.indexOf(e) < i8.indexOf(t), o8 = (e, t) => a8(e, t) ? t : e;
function s8({ policy: e, zeroTrust: t }) {
	return e === "required" ? t ? "zero-trust" : "required" : "";
}
var c8 = {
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
}, l8 = ({ connector: e }) => e?.admission !== void 0 && e.kind === "telephone", u8 = ({ connector: e }) => e?.kind === "recorder", d8 = [
	"recorder",
	"telephone",
	"streaming",
	"captions",
	"viewers"
], f8 = (e) => d8.find((t) => t === e) ?? "unknown", p8 = ({ connector: e }) => e ? f8(e.kind) : null, m8 = ({ mode: e, policy: t }) => e === "encrypted" || e === "fallback" && t !== "off";
function h8(e, t) {
	if ("set" in t) return {
		...e,
		...t.set,
		pin: o8(e.pin, t.set.pin ?? "")
	};
	if ("log" in t) return {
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
function g8(e) {
	return typeof e?.id == "string" && typeof e.name == "string" && Array.isArray(e.tracks) && e.tracks.every((e) => typeof e?.id == "string");
}
var _8 = (e) => Array.isArray(e) ? e.filter(g8) : [], v8 = (...e) => e.map(Cb).find((e) => e.replace(/[\p{Default_Ignorable_Code_Point}\p{Z}\p{C}\p{M}\u2800]/gu, "") !== "")?.trim() ?? "";
function y8(e, t, n) {
	let { participant: r, name: i, connector: a, presence: o } = e;
	return {
		id: r,
		name: v8(function(e, t) {
			return e?.identity?.state === "verified" ? e.identity.name : t;
		}(n ? e : void 0, t?.name ?? ""), i),
		kind: a ? f8(a.kind) : "person",
		presence: o,
		keyHolder: e,
		...t && { entry: t }
	};
}
var b8 = /* @__PURE__ */ new WeakMap();
function x8({ people: e, encryption: t }) {
	let { keyHolders: n } = t, r = m8(t), i = b8.get(e);
	if (i?.keyHolders === n && i.hasBadges === r) return i.rows;
	let a = new Map(e.map((e) => {
		var t;
		return [e.id, (t = e.broadcast ? "viewers" : e.connector || e.telephone && "telephone", {
			id: e.id,
			name: v8(e.name),
			kind: t ? f8(t) : "person",
			presence: "here",
			entry: e
		})];
	}));
	for (let e of n) a.set(e.participant, y8(e, a.get(e.participant)?.entry, r));
	let o = [...a.values()];
	return b8.set(e, {
		keyHolders: n,
		hasBadges: r,
		rows: o
	}), o;
}
var S8 = ({ kind: e }) => e === "person" || e === "telephone", 
// src/lib/meeting/state.ts
C8 = {
	on: !1,
	busy: !1,
	problem: "",
	track: ""
}, w8 = {
	unrecorded: [],
	recorderLost: !1,
	recordingLacksKey: !1
}, T8 = {
	active: !1,
	since: 0,
	by: ""
}, E8 = {
	lobby: !1,
	locked: !1
}, ex = {
	rooms: [],
	endsAt: 0
}, tx = {
	microphone: [],
	camera: [],
	speaker: []
};
function nx(e, t, n = gy) {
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
		devices: tx,
		code: "",
		when: null,
		scheduled: null,
		planned: null,
		lobby: "",
		unencryptedWait: "",
		lobbyDisconnected: !1,
		retryInSeconds: 0,
		me: "",
		role: "participant",
		people: [],
		slots: [],
		speaker: "",
		spoke: "",
		encryption: c8,
		consent: E2,
		application: null,
		recording: T8,
		...w8,
		canRecord: !1,
		recordingSpaceLow: !1,
		recordingBusy: !1,
		door: E8,
		guard: null,
		knocks: [],
		dialIn: {},
		calls: [],
		own: {
			microphone: C8,
			camera: C8,
			screen: C8
		},
		link: "joining",
		media: "connecting",
		receivers: 0,
		soundBlocked: !1,
		interruptedStream: "",
		breakouts: ex,
		breakout: "",
		reactions: [],
		captionsIn: "",
		captions: [],
		quality: {},
		pinned: "",
		look: n,
		panel: "",
		dialog: "",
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
var rx = (e) => !e.broadcast && (!e.connector || e.connector === "telephone"), 
// src/lib/e2ee/alarms.ts
ix = 3e4, ax = class {
	request;
	reportedAt = /* @__PURE__ */ new Map();
	constructor(e) {
		this.request = e;
	}
	report(e, t) {
		t - (this.reportedAt.get(e) ?? -1e400) < ix || (this.reportedAt.set(e, t), this.request("e2ee.alarm", { alarm: e }).catch(() => void 0));
	}
}, 
// src/lib/e2ee/chatkeys.ts
ox = 16, sx = 12, cx = 1024, lx = /* @__PURE__ */ new Uint8Array();
async function ux(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(sx));
	return y(r, await iv.encrypt(e, r, t, n));
}
function dx(e) {
	let t = [];
	for (let n = new O(e); n.left > 0;) t.push([n.integer(4), n.take(ox)]);
	return t;
}
var fx = class {
	keys = /* @__PURE__ */ new Map();
	earlier = /* @__PURE__ */ new Map();
	restore(e, t) {
		let n = dx(e);
		n.every(([e]) => e <= t) && (this.earlier = new Map(n));
	}
	serialize() {
		return y(...[...new Map([...this.earlier, ...this.keys])].slice(-1024).flatMap(([e, t]) => [b(e, 4), t]));
	}
	add(e, t) {
		if (this.keys.has(e) || this.keys.set(e, t), this.keys.size <= cx) return;
		let n = Math.min(...this.keys.keys());
		this.keys.get(n)?.fill(0), this.keys.delete(n);
	}
	async wrap(e) {
		let t = this.serialize(), n = await ux(e, lx, t);
		return t.fill(0), C(n);
	}
	async unwrap(e, t, n) {
		let r = new O(w(t)), i = await iv.decrypt(e, r.take(sx), lx, r.take(r.left));
		for (let [e, t] of dx(i)) e < n && this.add(e, t);
		i.fill(0);
	}
	async seal(e, t, n) {
		let r = this.keys.get(e);
		if (!r) throw Error("e2ee: no chat key");
		let i = b(e, 4);
		return C(y(i, await ux(r, y(i, v(t)), v(JSON.stringify(n)))));
	}
	async open(e, t) {
		let n = new O(w(t)), r = n.integer(4), i = n.take(sx), a = this.keys.get(r) ?? this.earlier.get(r);
		return a ? {
			fields: xb(await iv.decrypt(a, i, y(b(r, 4), v(e)), n.take(n.left))),
			nonce: T(i)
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
px = 5e3, mx = 6e4, hx = 6e4, gx = 1e3, _x = 15e3, vx = 3e4, yx = 3e3, bx = ({ connector: e }) => e !== void 0 && e.kind !== "viewers", xx = ({ participant: e, connector: t }) => JSON.stringify([e, t?.key]), Sx = class {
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
		this.fetchTrust(performance.now() - vx, !1);
	}
	async verify(e, t) {
		await Promise.all(e.map((e) => this.startCheck(e, t)));
	}
	describe(e) {
		return !e.connector || !bx(e) ? e : {
			...e,
			connector: {
				...e.connector,
				certification: this.checks.get(xx(e))?.result ?? { state: "checking" }
			}
		};
	}
	findProof(e) {
		let t = this.checks.get(xx(e));
		return t?.result.state === "certified" ? t.proof : null;
	}
	isUnverified(e) {
		let t = this.checks.get(xx(e));
		return t?.result.state === "uncertified" && t.proof !== null;
	}
	retain(e) {
		let t = new Set(e.filter(bx).map(xx));
		for (let e of this.checks.keys()) t.has(e) || this.checks.delete(e);
	}
	close() {
		this.closed = !0, clearTimeout(this.retryTimer);
	}
	startCheck(e, t) {
		let n = e8(e);
		if (!n.connector || !bx(n)) return null;
		let r = this.checks.get(xx(n));
		if (r && (r.result.state === "invalid" || S(r.credential, e.credential))) return r.done;
		let i = {
			credential: e.credential,
			seenAt: performance.now(),
			wasPresent: t,
			proof: null,
			result: { state: "uncertified" },
			done: Promise.resolve()
		};
		this.checks.set(xx(n), i);
		let { kind: a } = n.connector, { certificate: o } = xb(e.credential);
		return typeof o != "string" || o === "" || !eb.includes(a) ? null : (i.result = r?.result ?? { state: "checking" }, i.done = rb(o, {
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
		let a = C(t.certificate.key), o = async (e) => {
			if (!e) return null;
			let i = await ab(t, e, e.clockAtZero + n, r);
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
		if (c?.state !== "certified" && (c = await s(n - hx)), c?.state !== "certified" && (c = await s(c ? n : n - _x) ?? c), !c && e.result !== i) return;
		e.result = c ?? { state: "uncertified" };
		let l = !c && performance.now() - n < vx ? yx : vx;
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
			}, px);
			Promise.resolve(this.provider.fetchKmsTrust?.(t)).then((r) => {
				let a = r ? {
					...r,
					clockAtZero: Date.now() + r.clockOffsetMs - performance.now()
				} : null;
				e(a), !a || !i || this.closed || performance.now() - n > mx || (this.request = {
					at: n,
					withChain: t,
					trust: Promise.resolve(a)
				}, this.settleUnverified());
			}).catch((t) => {
				A("KMS roots unavailable", d(t).code), this.request?.trust === r && performance.now() - n < gx && (this.request = null), e(null);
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
Cx = 6e4, wx = 2e4, Tx = (e) => e.connector?.certification?.state, Ex = (e) => ({
	topic: "uncertified",
	id: p8(e) ?? "",
	name: e.name
}), e5 = class {
	certifications;
	self;
	hooks;
	waiting = /* @__PURE__ */ new Map();
	unverifiedSince = /* @__PURE__ */ new Map();
	declined = /* @__PURE__ */ new Set();
	forged = /* @__PURE__ */ new Set();
	requiredKinds = null;
	constructor(e, t, n) {
		this.self = t, this.hooks = n, this.certifications = new Sx(n.identity, e, n.changed);
	}
	async mayAdd(e, t) {
		await this.certifications.verify([t], !1);
		let { participant: n, name: r } = e, i = Tx(this.certifications.describe(e));
		if (i === "invalid" && this.hooks.alarm({
			kind: "certificate",
			name: r
		}), i === "invalid" || this.declined.has(n)) return this.stopWaiting(n), !1;
		if (i !== "uncertified" || this.hooks.sendConsent.hasAgreed(Ex(e))) return this.stopWaiting(n), !0;
		if (this.certifications.isUnverified(e)) {
			let e = this.unverifiedSince.get(n) ?? performance.now();
			if (this.unverifiedSince.set(n, e), performance.now() - e < wx) return !1;
		}
		return this.waiting.has(n) || this.waiting.set(n, setTimeout(() => this.decline(n), Cx)), this.hooks.sendConsent.askToAdd(Ex(e), () => [...this.waiting.keys()].forEach((e) => this.decline(e))), !1;
	}
	isDeferred(e) {
		return this.waiting.has(e) || this.unverifiedSince.has(e);
	}
	stopWaiting(e) {
		this.unverifiedSince.delete(e), clearTimeout(this.waiting.get(e)), this.waiting.delete(e) && this.waiting.size === 0 && this.hooks.sendConsent.endAsking();
	}
	review(e) {
		let t = e.filter((e) => Tx(e) === "invalid"), n = this.forged;
		this.forged = new Set(t.map((e) => e.participant));
		for (let { participant: e, name: r } of t) n.has(e) || this.hooks.alarm({
			kind: "certificate",
			name: r
		});
		let r = new Map(e.filter((e) => Tx(e) === "uncertified").map(Ex).map((e) => [e.id, e])), i = [...r.keys()].join();
		return i !== this.requiredKinds && (this.requiredKinds = i, this.hooks.sendConsent.require("uncertified", [...r.values()])), t.length > 0;
	}
	seal(e, t, n) {
		return this.hooks.withEpoch(async ({ members: r, mls: i }) => {
			let a = [...r.values()].find((t) => t.participant === e && t.connector?.admittedBy === this.self), o = a && this.certifications.findProof(a);
			if (!o) throw new l("connector_uncertified");
			return ob(o, t, n, (e) => i.sign(e));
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
t5 = 10, n5 = 3, r5 = 10, i5 = 3, a5 = 60, o5 = 3, s5 = 30;
function c5({ slots: e, people: t }) {
	let n = new Set(e.map((e) => e.track));
	return t.flatMap(({ id: t, tracks: r, connected: i }) => r.filter(({ id: e }) => n.has(e)).flatMap(({ id: n, source: r }) => e.filter((e) => e.track === n).map(({ mid: e }) => ({
		mid: e,
		participant: t,
		source: r,
		connected: i
	}))));
}
var l5 = class {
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
			let { participant: t } = e.owner, r = this.history.map((t) => t.find((t) => t.report.mid === e.report.mid && te(t.owner, e.owner))), a = (e) => r.slice(-10).reduce((t, n) => t + (n?.report[e] ?? 0), 0), o = JSON.stringify([
				e.report.mid,
				t,
				e.owner.source
			]), s = i.get(o) ?? n, c = r.length === s5 && r.every((e) => e && u5(e));
			c && this.suspicions.set(o, s);
			let l = c && this.confirmSuspicion(n - s);
			return l && !this.undecryptable.some((t) => te(t, e.owner)) && this.undecryptable.push(e.owner), [
				["tampered", e.report.forged > 0 && a("forged") >= n5],
				["replayed", e.report.replayed > 0 && a("replayed") >= r5],
				["swapped", f5(e) && this.confirmMismatch(e, n)],
				["undecryptable", l]
			].filter(([, e]) => e).map(([e]) => ({
				kind: e,
				participant: t
			}));
		});
	}
	listDroppedSlots() {
		let [e = [], ...t] = this.history.slice(-2).map((e) => e.filter(d5).map((e) => e.report.mid));
		return e.filter((e) => t.length > 0 && t.every((t) => t.includes(e)));
	}
	takeRecovered() {
		let e = this.undecryptable;
		return this.undecryptable = e.filter((e) => !this.history.at(-1)?.some((t) => te(t.owner, e) && t.report.decrypted > 0)), e.map((e) => e.participant).filter((e) => !this.undecryptable.some((t) => t.participant === e));
	}
	confirmSuspicion(e) {
		return this.needsSignalingCheck ||= e < o5, e >= o5;
	}
	ageMismatches(e, t, n) {
		this.mismatches = this.mismatches.filter((t) => t.quietReports++ < t5 && e(t.mid).some((e) => te(e, t.owner))), ++this.reportsSinceSuspect > a5 && (this.unansweredWhileSuspect = 0), n && this.reportsSinceSuspect <= t5 && t > this.unansweredSeen && this.unansweredWhileSuspect++, this.unansweredSeen = t;
	}
	confirmMismatch({ report: { mid: e }, owner: t }, n) {
		let r = this.mismatches.find((n) => n.mid === e && te(n.owner, t));
		return r || this.mismatches.push(r = {
			mid: e,
			owner: t,
			reports: 0,
			quietReports: 0
		}), r.quietReports = 0, ++r.reports < i5 ? !1 : (this.reportsSinceSuspect = 0, r.since ??= n, this.confirmSuspicion(Math.max(n - r.since, this.unansweredWhileSuspect)));
	}
}, u5 = ({ report: e, owner: t }) => t.connected && e.undecryptable > 0 && e.decrypted + e.plaintext === 0, d5 = ({ report: e }) => e.undecryptable + e.forged > 0 && e.decrypted + e.plaintext === 0;
function f5({ report: { origin: e }, owner: t }) {
	return e !== null && !te(e, t);
}
// src/lib/account/device.ts
var { subtle: p5 } = crypto;
async function m5() {
	try {
		return await h5(await p5.generateKey("Ed25519", !1, ["sign", "verify"]));
	} catch {
		return h5(await p5.generateKey({
			name: "ECDSA",
			namedCurve: "P-256"
		}, !1, ["sign", "verify"]));
	}
}
async function h5({ privateKey: e, publicKey: t }) {
	let { x: n = "", y: r = "" } = await p5.exportKey("jwk", t);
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
async function g5({ key: e }, t) {
	return new Uint8Array(await p5.sign(e.algorithm.name === "ECDSA" ? {
		name: "ECDSA",
		hash: "SHA-256"
	} : "Ed25519", e, t));
}
async function _5(e, { method: t, url: n, token: r, nonce: i }, a = Date.now()) {
	let o = {
		jti: v5(),
		htm: t,
		htu: n.replace(/[?#].*$/, ""),
		iat: Math.floor(a / 1e3)
	};
	r && (o.ath = C(await E(v(r)))), i && (o.nonce = i);
	let s = [{
		typ: "dpop+jwt",
		alg: e.jwk.kty === "EC" ? "ES256" : "EdDSA",
		jwk: e.jwk
	}, o].map((e) => C(v(JSON.stringify(e)))).join(".");
	return `${s}.${C(await g5(e, v(s)))}`;
}
function v5() {
	return C(crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(18)));
}
async function y5(e) {
	let t = /-----BEGIN PRIVATE KEY-----([\s\w+/=]+)-----END/.exec(e)?.[1];
	if (!t) throw TypeError("the key must be in PKCS #8 and PEM");
	let n = Uint8Array.from(atob(t), (e) => e.charCodeAt(0)), r = await p5.importKey("pkcs8", n, "Ed25519", !0, ["sign"]).catch(() => p5.importKey("pkcs8", n, {
		name: "ECDSA",
		namedCurve: "P-256"
	}, !0, ["sign"]));
	return h5({
		privateKey: await p5.importKey("pkcs8", n, r.algorithm, !1, ["sign"]),
		publicKey: r
	});
}
// src/lib/account/attestation.ts
var { subtle: b5 } = crypto, x5 = ({ room: e, participant: t, signatureKey: n }) => y(v("sotto e2ee 1 leaf"), b(0, 1), x(v(e)), x(v(t)), x(n));
async function S5(e, t, n) {
	return {
		attestation: t,
		key: e.jwk,
		signature: C(await g5(e, x5(n)))
	};
}
async function C5(e, t, n) {
	try {
		let { attestation: r, key: i, signature: a } = e, o = await w5(r, n), s = T5(i);
		if (!o || o.jkt !== C(await E(v(JSON.stringify(s))))) return null;
		if (s.kty !== "EC") return await d1(w(s.x), x5(t), w(a)) ? o : null;
		let c = {
			name: "ECDSA",
			namedCurve: "P-256",
			hash: "SHA-256"
		}, l = await b5.importKey("jwk", s, c, !1, ["verify"]);
		return await b5.verify(c, l, w(a), x5(t)) ? o : null;
	} catch {
		return null;
	}
}
async function w5(e, t) {
	let [n, r = "", i = "", ...a] = e.split(".");
	if (n !== "sa1" || a.length > 0) return null;
	for (let e of t) if (await d1(e, v(`${n}.${r}`), w(i))) return JSON.parse(new TextDecoder().decode(w(r)));
	return null;
}
function T5(e) {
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
var E5 = 6e4, e7 = 2e3, t7 = 6e4, n7 = 864e5, r7 = class {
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
	retryMs = e7;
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
			participant: Tb(e.credential).participant
		}));
		this.noteJoins("group", t.map((e) => e.participant));
		let n = this.checks;
		this.checks = /* @__PURE__ */ new Map();
		for (let { participant: e, credential: r, signatureKey: i } of t) {
			let t = xb(r).identity;
			if (t === void 0) continue;
			let a = n.get(e);
			a && S(a.leaf.signatureKey, i) && S(a.credential, r) || (a = {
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
		let n = Date.now() - (this.sources.has(e) ? 0 : n7);
		this.sources.add(e);
		for (let e of t) this.joinTimes.has(e) || this.joinTimes.set(e, n);
	}
	async run() {
		if (!(this.running || this.pending.size === 0)) {
			this.running = !0;
			try {
				for (let e of this.pending) e.result = await this.verify(e), this.pending.delete(e);
				this.retryMs = e7;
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
		}, this.retryMs), this.retryMs = Math.min(2 * this.retryMs, t7);
	}
	markPendingUnverified() {
		for (let e of this.pending) e.result = { state: "unverified" };
	}
	async verify({ leaf: e, proof: t, seenAt: n }) {
		let r = await this.issuerSince(n - E5), i = await C5(t, e, r.keys);
		i ||= (r = await this.issuerSince(n), await C5(t, e, r.keys));
		let a = (this.joinTimes.get(e.participant) ?? n) + r.clockOffsetMs;
		return !i || !(a < i.exp * 1e3) ? { state: "unverified" } : {
			state: "verified",
			name: Cb(i.name),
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
i7 = class {
	epochs = [];
	beforeOff = /* @__PURE__ */ new Set();
	enter(e, t) {
		let n = this.epochs.at(-1)?.members ?? /* @__PURE__ */ new Map(), r = new Map([...t].map((e) => [e.participant, e]));
		return this.epochs.push({
			number: e,
			members: r
		}), {
			added: a7(r, n),
			removed: a7(n, r)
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
		return [...new Map(this.epochs.flatMap(({ members: e }) => [...e])).values()];
	}
	listShown(e) {
		let t = this.list();
		return e && t.every(({ participant: e }) => this.beforeOff.has(e)) ? [] : (this.beforeOff = new Set(e ? [] : t.map(({ participant: e }) => e)), t);
	}
}, a7 = (e, t) => [...e.values()].filter((e) => !t.has(e.participant));
function o7(e, t, n = !1) {
	let r = t.connector && !l8(t) && {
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
var s7 = 32, c7 = v("sottovl2"), l7 = 32, u7 = 16, d7 = 12, f7 = 16384, p7 = (e) => /^vl_[\w-]{43}$/.test(e), m7 = (e) => crypto.subtle.importKey("raw", e, "AES-GCM", !1, ["encrypt", "decrypt"]).finally(() => e.fill(0));
async function h7(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(d7));
	return y(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: t
	}, e, n)));
}
async function g7(e, t, n) {
	return new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: n.slice(0, d7),
		additionalData: t
	}, e, n.slice(d7)));
}
var _7 = class e {
	token;
	id;
	room;
	wrappingKey;
	constructor(e, t, n, r) {
		this.room = e, this.token = t, this.id = n, this.wrappingKey = r;
	}
	static async parse(t, n) {
		let r = w(n);
		return r.length === 48 ? e.import("", r) : (await v7.parse(t, n)).access;
	}
	static async import(t, n) {
		let r = `vl1.${C(n.slice(0, l7))}`, i = `vl_${C(new Uint8Array(await crypto.subtle.digest("SHA-256", v(r))))}`;
		return new e(t, r, i, await m7(n.slice(l7)));
	}
	async wrap({ epoch: e, baseKey: t, senders: n }) {
		let r = f7, i = y(t, ...[...n].sort(([e], [t]) => e - t).flatMap(([e, t]) => {
			r -= v(t).length;
			let n = v(r < 0 ? "" : t);
			return [
				b(e, 2),
				b(n.length, 2),
				n
			];
		}));
		t.fill(0);
		let a = await h7(this.wrappingKey, this.bindEpoch(e), i);
		return i.fill(0), C(y(b(e, 4), a));
	}
	async unwrap(e) {
		let t = y7(e), n = await g7(this.wrappingKey, this.bindEpoch(t), w(e).slice(4)), r = new O(n), i = r.take(u7), a = /* @__PURE__ */ new Map();
		for (; r.left > 0;) a.set(r.integer(2), Cb(new TextDecoder().decode(r.bytes16())));
		return n.fill(0), {
			epoch: t,
			baseKey: i,
			senders: a
		};
	}
	bindEpoch(e) {
		return y(b(e, 4), v(this.id), v(this.room));
	}
}, v7 = class e {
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
		let r = crypto.getRandomValues(new Uint8Array(s7));
		return n === 2 && r.set(c7), e.parse(t, C(r));
	}
	static async parse(t, n) {
		let r = w(n);
		if (r.length !== s7 || C(r) !== n) throw Error("e2ee: the secret of the viewer link is incomplete");
		let i = await crypto.subtle.importKey("raw", r, "HKDF", !1, ["deriveBits"]), a = async (e, n) => new Uint8Array(await crypto.subtle.deriveBits({
			name: "HKDF",
			hash: "SHA-256",
			salt: v(t),
			info: v(e)
		}, i, 8 * n)), o = c7.every((e, t) => r[t] === e), s = y(await a("sotto viewer link 1 token", l7), await a(o ? "sotto viewer link 2 key" : "sotto viewer link 1 key", u7));
		return new e(n, await _7.import(o ? "" : t, s), o ? C(s) : "");
	}
	static async open(t, n, r) {
		return e.parse(t, C(await g7(await m7(n), /* @__PURE__ */ new Uint8Array(), w(r))));
	}
	async seal(e) {
		return C(await h7(await m7(e), /* @__PURE__ */ new Uint8Array(), w(this.text)));
	}
	formatPath(e) {
		let t = `r_${e.replaceAll("-", "").slice(0, 16)}`;
		return this.keyV2 ? `/watch/${t}#key=${this.keyV2}` : `/watch/${e}#key=${this.text}`;
	}
}, y7 = (e) => new O(w(e)).integer(4), 
// src/lib/e2ee/viewerleaf.ts
b7 = ({ participant: e, connector: t }) => t?.kind === "viewers" || p7(e), x7 = (e) => Eb(e, "viewers") || ["recorder", "viewers"].includes(e8(e).connector?.kind ?? "");
async function S7(e, t, n, r, i) {
	if (!i || n.link !== i) return { active: !1 };
	let a = t.leaves.map((e) => ({
		...e,
		member: e8(e)
	})), o = a.filter(({ index: e, member: r }) => e === t.ownLeaf || n.keep.includes(r.participant));
	if (!o.every(x7)) return { active: !1 };
	let s = a.find(({ member: e }) => e.participant === i && o.some((t) => t.member.participant === e.connector?.admittedBy));
	if (s) return {
		active: !0,
		keptLeaf: s.index
	};
	let c = await e.newApplicant(async () => v(JSON.stringify({
		participant: i,
		name: "Viewers",
		connector: "viewers",
		admittedBy: r
	})));
	return c.erase(), {
		active: !0,
		added: {
			keyPackage: c.keyPackage,
			member: e8(await e.inspect(c.keyPackage))
		}
	};
}
// src/lib/e2ee/membership.ts
var C7 = 4096, w7 = class extends Error {
	kind;
	member;
	constructor(e, t, n = "") {
		super(t), this.member = n, this.kind = e;
	}
}, T7 = class {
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
		return this.leave(), this.applicant = this.lastApplicant = await (this.lastApplicant?.renew() ?? this.mls.newApplicant(async (e) => wb(this.self, await this.hooks.prove(e)))), C(this.applicant.keyPackage);
	}
	async commit(e, t = "") {
		this.checkOrder(e.epoch);
		let n = e.create ? await this.applicant?.createGroup(bb({
			room: this.room,
			pin: this.hooks.pin(),
			epochOffset: e.epoch - 1
		})) : this.entered?.mls;
		if (!n || !e.create && e.epoch !== this.lastEpoch + 1) throw new w7("handshake", "the task does not fit the group");
		let r = e9(n), i = await S7(this.mls, n, e, this.self.participant, t);
		i.added && this.sponsored.set(t, i.added.member.connector?.key ?? "");
		let a = new Set(e.keep), o = [...r].filter(([e, t]) => !(b7(t) ? e === i.keptLeaf : e === n.ownLeaf || a.has(t.participant))).map(([e]) => e), s = new Set([...r].filter(([e]) => !o.includes(e)).map(([, e]) => e.participant)), c = (e) => n.commit(o, [...i.added ? [i.added.keyPackage] : [], ...e.map((e) => w(e.keyPackage))]), l = [];
		for (let t of e.add) !s.has(t.participant) && await this.isAcceptable(t, i.active) && (l.push(t), s.add(t.participant));
		let u = await c(l).catch(async () => {
			let e = l;
			l = [];
			for (let t of e) await c([...l, t]).then(({ next: e }) => {
				e.erase(), l.push(t);
			}, () => void 0);
			return c(l);
		}).finally(() => e.create && n.erase());
		this.pending?.next.erase(), this.pending = u;
		let d = u.next.leaves.filter(({ index: e }) => !r.has(e) || o.includes(e));
		for (let e of d) this.signatureKeys.set(Tb(e.credential).participant, e.signatureKey);
		return {
			...u,
			invited: d.map(e8),
			refused: e.add.filter((e) => !l.includes(e)).map((e) => e.participant)
		};
	}
	async applyCommit(e, t) {
		this.checkOrder(e);
		let { pending: n } = this;
		if (n && C(n.commit) === t) return this.pending = null, this.enter(e, n.next);
		if (!this.entered) throw new w7("handshake", "a commit arrived outside the group");
		return this.enter(e, await this.entered.mls.process(w(t)));
	}
	async applyWelcome(e, t) {
		if (this.checkOrder(e), !this.applicant) throw new w7("handshake", "a Welcome arrived without a KeyPackage");
		return this.enter(e, await this.applicant.join(w(t)));
	}
	leave() {
		this.entered?.mls.erase(), this.pending?.next.erase(), this.applicant?.erase(), this.applicant = this.entered = this.pending = null;
	}
	checkOrder(e) {
		if (e <= this.lastEpoch) throw new w7("rollback", `epoch ${e} does not follow epoch ${this.lastEpoch}`);
	}
	async isAcceptable({ participant: e, keyPackage: t }, n) {
		try {
			let r = await this.mls.inspect(w(t)), i = e8(r);
			return b7(i) || n && !x7(r) || (this.isImpostor(r) && this.hooks.refusedImpostor(i), i.participant !== e || this.isImpostor(r) || !await this.hooks.mayAdd(i, r)) ? !1 : (i.connector && this.sponsored.set(e, i.connector.key), !0);
		} catch {
			return !1;
		}
	}
	isImpostor({ credential: e, signatureKey: t }) {
		let { participant: n } = Tb(e), r = this.signatureKeys.get(n);
		return r !== void 0 && !p7(n) && !S(r, t);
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
			let t = new O(e), n = t.take(mb.length), r = t.integer(1), i = Object.keys(hb).find((e) => hb[e] === r);
			if (!S(n, mb) || i === void 0) throw Error("e2ee: unknown kind of group");
			let a = t.integer(4);
			return t.take(16), {
				pin: i,
				epochOffset: a,
				room: new TextDecoder().decode(t.take(t.left))
			};
		}(t.groupId);
		if (a8(r, this.hooks.pin())) throw new w7("downgrade", "the group is weaker than the meeting requires");
		if (this.checkOrder(i + t.epoch), n !== this.room || r !== this.hooks.pin() || e !== i + t.epoch) throw new w7("handshake", "the group is of another room, policy or epoch");
		let a = t.leaves.find((e) => this.isImpostor(e));
		if (a) throw new w7("impostor", "a participant has another signature key", Tb(a.credential).name);
		let o = {
			number: e,
			mls: t,
			members: e9(t)
		};
		if (E7(this.entered, o, r), !function(e) {
			let t = e.filter(b7);
			return t.length <= 1 && t.every(({ participant: t, connector: n }) => p7(t) && n?.kind === "viewers" && e.some((e) => e.participant === n.admittedBy && !e.connector));
		}([...o.members.values()])) throw new w7("connector", "the leaf of a viewer link is invalid");
		for (let { participant: e, connector: t } of o.members.values()) if (t?.admittedBy === this.self.participant && this.sponsored.get(e) !== t.key) throw new w7("connector", "a connector names this client, which did not add it");
		for (let e of t.leaves) this.signatureKeys.set(Tb(e.credential).participant, e.signatureKey);
		return this.leave(), this.entered = o, this.lastEpoch = e, o;
	}
};
function E7(e, { mls: t, members: n }, r) {
	let i = t.committer === null ? void 0 : n.get(t.committer);
	for (let [t, { participant: a, connector: o }] of n) {
		if (!o) continue;
		if (r === "zero-trust") throw new w7("downgrade", "a Zero-Trust group has a connector");
		let n = e?.members.get(t), s = n?.participant !== a || n.connector?.key !== o.key;
		if (i && (i.connector || s && i.participant !== o.admittedBy)) throw new w7("connector", "a connector commits, or was added by another member than its host");
	}
}
function e9({ leaves: e }) {
	let t = new Map(e.map((e) => [e.index, e8(e)]));
	if (new Set([...t.values()].map((e) => e.participant)).size < t.size) throw new w7("hidden", "two leaves name one participant");
	if (e.some((e) => e.index >= C7)) throw new w7("handshake", "the group is too large");
	return t;
}
// src/lib/e2ee/messages.ts
var t9 = 4096, n9 = class {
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
			name: Cb(String(n.name ?? ""))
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
		if (v(t).length > cb.chatBytes) throw new l("too_large");
		if (Sb(t) !== t || t.trim() === "") throw new l("bad_request", "the text is empty or has control characters");
		return {
			text: "",
			sealed: await this.keys.seal(r, e, {
				...n,
				text: t
			})
		};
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
		}), null) : (this.nonces.set(a.nonce, n ?? ""), this.nonces.size > t9 && this.nonces.delete(this.nonces.keys().next().value ?? ""), {
			...a.fields,
			text: Sb(o.slice(0, cb.chatBytes))
		});
	}
}, 
// src/lib/e2ee/rosterwatch.ts
r9 = 15e3, i9 = 2e3, a9 = .25, o9 = 5e3, s9 = ({ connector: e }) => e?.kind !== "viewers", c9 = class {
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
		return !!t && !this.listed.has(e.participant) && this.isCharged(t) && t.graceUsedMs > o9 && this.isExcused(e);
	}
	locate(e, t) {
		let { participant: n, connector: r } = e;
		if (!s9(e)) return "here";
		if (!r && this.services.has(n)) return "unlisted";
		if (this.listed.has(n)) return "here";
		this.chargeGrace(t), this.accounts.has(n) || this.accounts.set(n, {
			departed: !1,
			graceUsedMs: t - this.breakoutsSeenAt <= r9 ? 0 : 1e400
		});
		let { departed: i, graceUsedMs: a } = this.accounts.get(n);
		return a > r9 ? "unlisted" : i ? "leaving" : "elsewhere";
	}
	isExcused({ participant: e, connector: t }) {
		let n = this.accounts.get(e);
		return !n || !t && this.services.has(e) ? !1 : n.graceUsedMs - (n.stalledMs ?? 0) <= r9;
	}
	isCharged({ departed: e }) {
		return !this.sendsNoCiphertext && (e || !this.breakoutsOpen);
	}
	chargeGrace(e) {
		let t = e - this.chargedAt;
		if (this.breakoutsOpen && (this.breakoutsSeenAt = e), t <= 0) return;
		this.chargedAt = e;
		let n = this.signaling === "interrupted" ? 0 : this.isBusy || this.signaling === "late" ? a9 : 1;
		for (let [e, r] of this.accounts) this.listed.has(e) ? r.graceUsedMs = Math.max(0, Math.min(r.graceUsedMs, r9) - t) : this.isCharged(r) ? (r.graceUsedMs += t, r.stalledMs = (r.stalledMs ?? 0) + t - Math.min(t, i9) * n) : this.breakoutsOpen && !r.departed && r.graceUsedMs > r9 && r.graceUsedMs - (r.stalledMs ?? 0) <= r9 && (r.stalledMs = (r.stalledMs ?? 0) - (r.graceUsedMs - r9), r.graceUsedMs = r9);
	}
}, 
// src/lib/e2ee/signalingcheck.ts
l9 = 1e4, u9 = class {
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
			setTimeout(() => e(!1), l9), this.request("ping", {}).then(() => e(!0), () => void 0);
		}).then(async (e) => {
			await this.settle(), e || this.unanswered++, this.completed++, this.isRunning = !1;
		}).catch(() => void 0));
	}
}, 
// src/lib/e2ee/textchannel.ts
d9 = class {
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
f9 = 5e3, p9 = 1e3, m9 = class {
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
		r && (clearTimeout(this.drainTimer), this.drainTimer = void 0, this.acceptsPlaintext = !0, this.consent.requirePlaintext(n.map((e) => e.kind)), await this.frames.acceptPlaintext(!0)), this.sendsPlaintext && (this.sendEpoch = Math.max(this.sendEpoch, t)), e === "execute" && (this.sendsPlaintext = r, this.sendEpoch = Math.max(this.sendEpoch, t), !r && this.acceptsPlaintext && (this.drainTimer ??= setTimeout(() => void this.endPlaintext().then(this.changed), p9))), !r && !this.sendsPlaintext && this.consent.requirePlaintext(null), await this.applySendMode();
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
		}, f9);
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
}, 
// src/lib/e2ee/viewerlinks.ts
h9 = 75e3, g9 = /* @__PURE__ */ new Uint8Array(), _9 = (e) => e.exportSecret("sotto viewer link 1", g9, 16), v9 = (e) => [...e?.members.values() ?? []].find(b7)?.participant, y9 = class {
	room;
	version;
	hooks;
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
	obtainPath() {
		return this.creating ??= this.findOrCreate().finally(() => this.creating = null);
	}
	async revoke(e = v9(this.hooks.currentEpoch()) ?? this.heldId) {
		if (!e) return;
		await this.hooks.request("viewerLink", {
			link: e,
			revoke: !0
		}), this.revoked.add(e), this.secret?.id === e && (this.secret = null);
		let t = () => this.hooks.currentEpoch() !== null && v9(this.hooks.currentEpoch()) !== e;
		if (await this.hooks.waitFor(t), !t()) throw new l("viewer_link_stays");
	}
	hasRevoked(e) {
		return this.revoked.has(e);
	}
	handle(e) {
		e.type === "left" && p7(e.participant) && (this.endedId = e.participant), e.type === "closing" && (this.isInterrupted = this.keepUntil === 1e400 && this.heldId !== this.endedId);
	}
	async wrapKeys(e, t) {
		let { secret: n } = this, r = t.leaves.map((e) => [e.index, e8(e)]);
		if (!n || !r.some(([, e]) => e.participant === n.id)) return {};
		let i = new Map(r.filter(([, e]) => !b7(e)).map(([e, { name: t }]) => [e, t]));
		return {
			viewerKey: await n.access.wrap({
				epoch: e,
				baseKey: await t.exportSecret("SFrame 1.0 Base Key", g9, 16),
				senders: i
			}),
			linkSecret: await n.seal(await _9(t))
		};
	}
	async enter(e, t, n = "") {
		let r = v9(e);
		if (r === void 0 || r !== this.secret?.id) {
			if (this.keepUntil === 1e400 && (this.keepUntil = t ? 0 : Date.now() + h9), r === void 0 || this.revoked.has(r)) return;
			let i = await v7.open(this.room, await _9(e.mls), n).catch(() => null);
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
			if (sessionStorage.removeItem(this.storageKey), !t || (this.secret = await v7.parse(this.room, t), this.keepUntil = Number(n) || 0, this.isResumed = e && r === "true" && this.heldId !== "", !this.isResumed)) return;
			this.keepUntil = Date.now() + h9, this.hooks.request("viewerLink", { link: this.heldId }).catch(() => this.isResumed = !1);
		} catch {}
	}
	close() {
		let { heldId: e, secret: t, storageKey: n } = this;
		if (this.secret = null, e && t) try {
			let e = `${t.text} ${Math.min(this.keepUntil, Date.now() + h9)} ${this.isInterrupted}`;
			sessionStorage.setItem(n, e), setTimeout(() => sessionStorage.getItem(n) === e && sessionStorage.removeItem(n), h9);
		} catch {}
	}
	get storageKey() {
		return `sotto.viewerLink.${this.room}`;
	}
	async findOrCreate() {
		let { hooks: e } = this, t = () => this.heldId !== "" && v9(e.currentEpoch()) === this.heldId;
		if (await e.waitFor(() => e.status().mode === "fallback" || e.currentEpoch() !== null), await e.waitFor(() => !this.isResumed || this.heldId === ""), v9(e.currentEpoch()) === void 0 && (this.checkGroup(), await this.requestLink(), await e.waitFor(() => t() || e.currentEpoch()?.mls.leaves.every(x7) === !1)), t() && this.secret) return this.secret.formatPath(this.room);
		throw this.heldId && await this.revoke(this.heldId).catch(() => void 0), this.checkGroup(), new l("viewer_link_pending");
	}
	async requestLink() {
		let e = await v7.generate(this.room, this.version);
		v9(this.hooks.currentEpoch()) === void 0 && (this.secret = e, this.keepUntil = Date.now() + h9, await this.hooks.request("viewerLink", { link: e.id }).catch((t) => {
			if (d(t).code !== "conflict" || this.hooks.status().mode === "fallback") throw this.secret === e && (this.secret = null), t;
		}));
	}
	checkGroup() {
		let { pin: e, mode: t } = this.hooks.status(), n = this.hooks.currentEpoch();
		if (e === "zero-trust") throw new l("viewer_link_zero_trust");
		if (t === "fallback") throw new l("viewer_link_unencrypted");
		if (!n) throw new l("viewer_link_pending");
		if (!n.mls.leaves.every(x7)) throw new l("viewer_link_outdated");
	}
}, 
// src/lib/e2ee/session.ts
b9 = 6e4, x9 = 15e3, S9 = 5e3, C9 = 1e3, w9 = [
	"policy",
	"client",
	"whip",
	"whep",
	"recording",
	"telephone"
], T9 = /* @__PURE__ */ new Uint8Array(), E9 = (e) => e.exportSecret("sotto chat history 1", T9, 16), eS = class {
	frames;
	text;
	consent;
	streaming;
	telephones;
	connectors;
	viewerLinks;
	chatKeys = new fx();
	store;
	hooks;
	membership;
	transitions;
	identities;
	alarmReporter;
	rosterWatch = new c9();
	keyHolders = new i7();
	shownHolders = "[]";
	withholdsCiphertext = !1;
	isCatchingUp = !1;
	frameWatch = new l5();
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
		this.store = t, this.hooks = r, this.alarmReporter = new ax(r.request), this.consent = new db(a, "recorder"), this.streaming = new db(a, "streaming"), this.telephones = new pb(a), this.frames = e.createFrames({
			report: (e) => this.checkFrames(e),
			videoChanged: () => t.dispatch({ type: "receivers" }),
			unencryptable: r.unencryptable,
			failed: r.workerFailed
		}), this.signalingCheck = new u9(r.request, () => this.queue.then(() => this.frames.confirmTransforms())), this.transitions = new m9(this.frames, r.sendConsent, () => this.publish()), r.sendConsent.onChange(() => void this.transitions.applySendMode()), this.identities = new r7(r.identity, i, () => this.enqueue(async () => {})), this.connectors = new e5(i, a, {
			identity: r.identity,
			sendConsent: r.sendConsent,
			alarm: (e) => this.alarm(e),
			changed: () => this.enqueue(async () => {}),
			remove: (e) => this.send(r.request("moderate", {
				action: "remove",
				participant: e
			})),
			withEpoch: (e) => this.withEpoch(e)
		}), this.membership = new T7(e.mls, i, {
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
		}), this.viewerLinks = new y9(n, {
			request: r.request,
			currentEpoch: () => this.membership.current,
			status: () => t.get().encryption,
			waitFor: (e) => this.waitFor(e),
			alarm: (e) => this.alarm(e)
		});
		let s = new n9(this.chatKeys, {
			sendEpoch: (e) => this.chatEpoch(e === "whiteboard" && t.get().encryption.policy !== "off"),
			keysSettled: () => this.waitFor(() => this.membership.current !== null),
			plaintextAllowed: async (e) => (await this.queue, this.pin === "" && (!e || this.transitions.mode === "fallback")),
			alarm: (e) => this.alarm(e)
		});
		this.text = new d9(s, r.request, () => t.get());
	}
	start(e) {
		this.rosterTimer = setInterval(() => {
			this.checkRoster(), this.checkSignaling();
		}, C9), this.followSlots(), this.noteRoster(), this.enqueue(() => this.follow(e));
		let { role: t, me: n, people: r } = this.store.get();
		this.enqueue(() => this.viewerLinks.restore(t === "host" && !r.some((e) => e.broadcast || e.role === "host" && e.id !== n && rx(e)))), this.enqueue(() => this.offerKeyPackage());
	}
	get started() {
		return this.hasStarted;
	}
	handle(e) {
		switch (this.viewerLinks.handle(e), e.type === "joined" && e.participant.connector && this.connectors.certifications.prefetch(), e.type) {
			case "call":
				e.state !== "ringing" && e.state !== "answered" && this.telephones.cancel(e.call);
				return;
			case "left": return this.enqueue(async () => {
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
				}), setTimeout(() => this.enqueue(() => this.offerKeyPackage()), S9);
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
			this.membership.leave(), this.chatKeys.erase();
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
			A("e2ee failed", String(e)), this.alarm(e instanceof w7 ? {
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
		if (await this.raisePin(s8(e)), e.epoch < (this.state?.epoch ?? 0)) throw new w7("rollback", `the state names epoch ${e.epoch}`);
		(a8(s8(e), this.pin) || this.pin !== "" && e.fallback.length > 0) && this.alarm({
			kind: "downgrade",
			name: ""
		}), this.state = this.pin === "" ? {
			...e,
			fallback: tS(e)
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
		a8(this.pin, e) && (this.update({ set: { pin: e } }), await this.transitions.endPlaintext());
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
			commit: C(t),
			welcome: n ? C(n) : "",
			chatKeys: n && !e.omitChatKeys ? await this.chatKeys.wrap(await E9(r)) : ""
		}, c = await this.viewerLinks.wrapKeys(e.epoch, r);
		for (let t = !0; t;) {
			let n = { ...s }, r = b9 - (c.viewerKey?.length ?? 0);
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
			throw t instanceof w7 && t.kind === "rollback" || this.send(this.hooks.request("e2ee.reset", { epoch: e })), t;
		}), { mls: o, members: s } = a;
		this.identities.noteLeaves(o.leaves);
		let c = this.connectors.certifications.verify(o.leaves, this.lastEpoch === 0);
		!i && this.store.get().encryption.log.length > 0 && this.update({ log: [{
			at: Date.now(),
			kind: "restarted",
			name: ""
		}] });
		let { added: l, removed: u } = this.keyHolders.enter(e, s.values());
		this.telephones.noteEpoch(s.values(), performance.now()), this.lastEpoch = e, this.logChanges(l, u), await c, this.connectors.certifications.retain(this.keyHolders.list()), this.checkRoster(), this.chatKeys.add(e, await o.exportSecret("sotto chat 1", T9, 16)), n && await this.chatKeys.unwrap(await E9(o), n, e).catch(() => this.alarm({
			kind: "message",
			name: ""
		})), await this.hooks.entered?.(a, (e) => this.alarm(e)), await this.viewerLinks.enter(a, i, r), await this.frames.addEpoch({
			epoch: e,
			ownLeaf: o.ownLeaf,
			baseKey: await o.exportSecret("SFrame 1.0 Base Key", T9, 16),
			senders: new Map([...s].map(([e, t]) => [e, t.participant]))
		}), A("e2ee epoch", e), await this.transitions.entered(e);
	}
	logChanges(e, t) {
		let n = (e) => ["elsewhere", "unlisted"].includes(this.rosterWatch.locate(e, performance.now()));
		this.update({ log: [...t.map((e) => o7("removed", e)), ...e.map((e) => o7("added", e, n(e)))] }), this.checkRoster();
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
		let t = performance.now() + x9;
		for (await this.queue; !e() && !this.closed && performance.now() < t; await this.queue) await new Promise((e) => {
			this.waiting.push(e), setTimeout(e, t - performance.now());
		});
	}
	noteRoster() {
		let { people: e, breakouts: t } = this.store.get();
		this.identities.noteRoster(e.map((e) => e.id)), this.rosterWatch.update(e, t.rooms.length > 0, performance.now()), this.checkRoster();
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
		let a = e ? [] : r.filter((e) => e.presence === "unlisted"), o = this.connectors.review(e ? [] : r) || a.length > 0, s = this.store.get().encryption, c = JSON.stringify(r);
		(c !== this.shownHolders || o !== s.paused) && this.update({ set: {
			keyHolders: r,
			paused: o
		} }), this.shownHolders = c;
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
			let n = c5(t).filter(({ source: e }) => e === "camera" || e === "screen");
			this.frames.setVideoOwners(new Map(n.map((e) => [e.mid, e])));
		});
	}
	checkFrames(e) {
		let t = this.store.get(), { people: n, link: r } = t, i = c5(t), { completed: a, unanswered: o } = this.signalingCheck, s = this.frameWatch.observe(r === "open" ? e : [], (e) => i.filter((t) => t.mid === e), a, o);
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
			...t !== "fallback" && { causes: [] },
			code: e ? function(e) {
				let t = new O(e);
				return Array.from({ length: 6 }, () => String(t.integer(5) % 1e5).padStart(5, "0")).join(" ");
			}(e.mls.authenticator) : "",
			members: [...e?.members.values() ?? []].map((e) => this.describe(e)),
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
function tS({ fallback: e }) {
	return Array.from(e.slice(0, 16), (e) => ({
		kind: w9.find((t) => t === e?.kind) ?? "policy",
		name: typeof e?.name == "string" ? e.name : ""
	}));
}
// src/lib/meeting/breakouts.ts
function nS(e, { role: t, breakouts: n }) {
	let r = e.breakout !== "" && !n.assigned, i = t === "host" && e.breakouts.rooms.length > 0 && n.rooms.length === 0;
	return r || i ? {
		isDisplaced: r,
		haveRoomsClosed: i
	} : void 0;
}
var rS = (e) => Array.isArray(e) ? e.filter((e) => typeof e?.participant == "string" && typeof e.name == "string") : [];
function iS(e, { room: t, member: n, left: r }) {
	let i = (e, i) => {
		let a = rS(i), o = a.findIndex(({ participant: e }) => e === n?.participant), s = a.filter((e, t) => t !== o);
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
var aS = 250, oS = 750, sS = 3, cS = class {
	flow = 0;
	arrivedAt = -1e400;
	stopped = !1;
	counted = 0;
	get hasStopped() {
		return this.stopped;
	}
	update(e, t) {
		let n = t - this.arrivedAt >= oS;
		return e ? (this.flow = n ? 1 : this.flow + 1, this.arrivedAt = t, this.stopped = !1, !1) : !n || this.flow < sS ? !1 : (this.flow = 0, this.stopped = !0);
	}
	async hasReturned(e) {
		let t = this.counted;
		return await lS(e) > t || !this.stopped;
	}
	async watch(e, t) {
		let n = "";
		for (; e.signalingState !== "closed";) {
			let r = [n, this.counted];
			n = e.getReceivers().flatMap((e) => e.getSynchronizationSources?.()[0]?.rtpTimestamp ?? []).join(), this.counted = n === r[0] ? await lS(e) : NaN, this.update(n !== r[0] || this.counted > r[1], performance.now()) && t(), await new Promise((e) => setTimeout(e, aS));
		}
	}
};
async function lS(e) {
	let t = 0;
	return (await e.getStats().catch(() => void 0))?.forEach((e) => {
		e.type === "candidate-pair" && (t += (e.bytesReceived ?? 0) + (e.responsesReceived ?? 0));
	}), t;
}
// src/lib/serveraddress.ts
var uS = 1e3, dS = class {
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
			this.update(t.get(n?.remoteCandidateId ?? "")), await new Promise((e) => setTimeout(e, uS));
		}
	}
	update(e) {
		if (!e || this.stopped.signal.aborted) return;
		let t = this.current;
		this.current = `${e.address ?? ""}:${e.port ?? 0}`, t !== "" && t !== this.current && (A("server address changed", this.current), this.moved());
	}
}, 
// src/lib/meeting/uplink.ts
fS = 2e3, pS = 1e5, mS = .3, hS = 3, gS = 150, _S = 1e4, vS = class {
	congested = 0;
	hold = 30;
	remaining = 0;
	get maxBitrate() {
		return this.remaining > 0 ? _S : void 0;
	}
	update({ availableOutgoingBitrate: e = 1e400, currentRoundTripTime: t = 0 }) {
		this.remaining > 0 ? this.remaining = e > 2 * pS ? 0 : this.remaining - 1 : (this.congested = e < pS && t > mS ? this.congested + 1 : 0, this.congested < hS || (this.congested = 0, this.remaining = this.hold, this.hold = Math.min(2 * this.hold, gS)));
	}
	async watch(e, t, n) {
		for (; e.signalingState !== "closed";) {
			let e = this.maxBitrate, r = [...(await t()?.getStats().catch(() => void 0))?.values() ?? []].find((e) => e.availableOutgoingBitrate !== void 0);
			this.update(r ?? {}), this.maxBitrate !== e && n(), await new Promise((e) => setTimeout(e, fS));
		}
	}
}, 
// src/lib/meeting/peer.ts
yS = 2e3, bS = class {
	pc;
	hooks;
	stream = new MediaStream();
	sections = /* @__PURE__ */ new Map();
	wanted = /* @__PURE__ */ new Map();
	serverAddress;
	audioLimit = new vS();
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
			...t.frames && de
		}), this.serverAddress = new dS(this.pc, () => t.serverMoved()), this.audioLimit.watch(this.pc, () => this.sender("microphone"), () => void this.after(() => this.limitAudio())), this.watchCamera(), this.pc.oniceconnectionstatechange = () => {
			this.pc.iceConnectionState === "connected" && this.serverAddress.start(), A("ice", this.pc.iceConnectionState), t.iceState(this.pc.iceConnectionState);
		}, this.pc.ontrack = ({ receiver: e, transceiver: n }) => t.frames?.attachReceiver(e, n.mid ?? ""), this.pc.onconnectionstatechange = () => {
			A("connection", this.pc.connectionState), this.pc.connectionState === "connected" && t.iceState("connected"), this.pc.getReceivers()[0]?.transport?.state === "failed" && t.failed();
		};
	}
	async answer(e) {
		let t = "";
		return await this.after(async () => {
			e.iceServers && this.setIceServers(e.iceServers);
			let n = this.hooks.frames ? (
			// src/lib/e2ee/unsignaled.ts
			function(e, t) {
				if (navigator.userAgent.includes("Firefox/")) return e;
				let n = t.filter(({ currentDirection: e }) => e === "recvonly").map(({ mid: e }) => `a=mid:${e}`);
				return e.split(/(?<=\n)(?=m=)/).map((e) => {
					let [t = "", ...r] = e.split(/\r?\n/).filter((e) => /^a=mid/i.test(e));
					return n.includes(t) && r.length === 0 ? e : e.replace(/(?<=\n)a=ssrc[^\n]*\n?/gi, "");
				}).join("");
			})(e.sdp, this.pc.getTransceivers()) : e.sdp;
			await this.pc.setRemoteDescription({
				type: "offer",
				sdp: n
			});
			let r = /* @__PURE__ */ new Map();
			for (let { source: t, mid: n, track: i = "" } of e.sections) t && r.set(t, {
				mid: n,
				track: i
			});
			for (let [e, { mid: t }] of this.sections) {
				let n = r.get(e)?.mid === t ? void 0 : this.transceiver(t);
				n && (await n.sender.replaceTrack(null), n.direction = "inactive");
			}
			this.sections.clear();
			for (let [e, { mid: t }] of r) {
				let n = this.transceiver(t);
				n && this.hooks.frames?.attachSender(n.sender, t, e);
			}
			await this.hooks.frames?.confirmTransforms(), n !== e.sdp && await this.pc.setRemoteDescription({
				type: "offer",
				sdp: e.sdp
			});
			for (let [e, t] of r) {
				let n = this.transceiver(t.mid);
				n && (this.sections.set(e, t), await n.sender.replaceTrack(this.hooks.trackFor(e)), n.direction = "sendonly", n.sender.setStreams?.(this.stream), await this.tune(e));
			}
			let i = await this.pc.createAnswer();
			this.hooks.frames?.setAnswer(i.sdp ?? ""), await this.pc.setLocalDescription(i), this.hooks.changed(), t = this.pc.localDescription?.sdp ?? "";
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
	async watchCamera() {
		for (; this.pc.signalingState !== "closed";) {
			let e = this.sender("camera"), [t, n] = e?.track ? e.getParameters().encodings ?? [] : [], r = n && await e?.getStats().catch(() => void 0), i = t && r && b2(r.values(), t);
			i?.height !== this.reducedCamera?.height && (this.reducedCamera = i, this.after(() => this.tune("camera"))), await new Promise((e) => setTimeout(e, yS));
		}
	}
	async tune(e) {
		let t = this.sender(e);
		if (e === "microphone") return this.limitAudio();
		if (!t || e === "screen-audio") return;
		let n = t.getParameters(), r = n.encodings ?? [];
		if (r.length === 0) return;
		let { width: i = 0, height: a = 0 } = this.reducedCamera ?? t.track?.getSettings() ?? {}, o = this.wanted.get(this.sections.get(e)?.track ?? ""), s = y2(e, r.length, {
			width: i,
			height: a
		}, o?.layers, g2.get(t.track), o);
		r.forEach((e, n) => Object.assign(e, s[n], t.track ? {} : { active: !1 }));
		let c = this.hooks.modeFor(e);
		c && r.length === 1 && Object.assign(r[0], { scalabilityMode: c }), e === "screen" && (n.degradationPreference = "maintain-resolution");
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
xS = 12e3, SS = 5e3, CS = 2e3, wS = 6, TS = class {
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
				this.wasConnected || this.later(xS);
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
		let t = this.grantedAt + CS - performance.now();
		t > 0 ? setTimeout(() => this.askIf(e), t) : e() && this.ask();
	}
	ask() {
		this.asking || this.stopped || (this.asking = !0, A("ask for ICE restart"), this.hooks.restart().then(() => {
			this.grantedAt = performance.now();
		}, () => void 0).finally(() => {
			this.asking = !1, this.connected || this.later(SS);
		}));
	}
	later(e) {
		clearTimeout(this.timer), this.stopped || (this.timer = setTimeout(() => {
			this.connected || this.stopped || (++this.asks > wS ? (this.stop(), this.hooks.rejoin()) : this.lost());
		}, e));
	}
}, 
// src/lib/meeting/roomhooks.ts
ES = {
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
eC = [sb, "sotto.keepalive"], tC, 
// src/lib/meeting/retrypolicy.ts
nC = 15e3, rC = [0, 100], iC = [
	300,
	1e3,
	2e3,
	4e3
], aC = 6, oC = 2, sC = 5e3, cC = /* @__PURE__ */ new Set([
	"network",
	"internal",
	"rate_limited",
	"too_many",
	"unavailable"
]), lC = /* @__PURE__ */ new Set([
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
function uC(e, t) {
	let n = iC[Math.min(e, iC.length - 1)] ?? 0;
	return Math.round(n * (.8 + .4 * t()));
}
function dC(e, t) {
	let n = rC[e];
	return n === void 0 ? uC(e - rC.length, t) : Math.round(n * (.5 + t()));
}
function fC(e) {
	return e.retryAfterMs > 0 || cC.has(e.code);
}
var pC = {
	briefRetries: 0,
	timeouts: 0,
	backoffs: 0,
	outageRetryMs: 0,
	isRestarting: !1
}, mC = ({ code: e, retryAfterMs: t }) => t > 0 && t < 1e3 && e !== "rate_limited", hC = ({ code: e, retryAfterMs: t }) => t >= 1e3 && [
	"unavailable",
	"too_many",
	"network"
].includes(e), gC = ({ cause: e }) => e === "database-unavailable";
function _C(e, t, n) {
	return {
		next: "retry",
		delayMs: Math.round(e * (1 + .2 * n())),
		countdown: t ? "database" : "overload"
	};
}
function vC(e, t, n) {
	let { mode: r, failure: i, wasWaiting: a, attemptMs: o } = e, s = {
		...t,
		outageRetryMs: 0
	};
	if (!a) {
		let e = r === "patient" && hC(i), a = e && gC(i) ? i.retryAfterMs : i.code === "network" ? t.outageRetryMs : 0;
		if (a > 0) return [_C(a, !0, n), {
			...s,
			outageRetryMs: a
		}];
		if (i.code === "lobby") return [{ next: "knock" }, s];
		if (mC(i) && s.briefRetries < aC) {
			let e = s.briefRetries + 1;
			return [{
				next: "retry",
				delayMs: Math.max(i.retryAfterMs, dC(e, n))
			}, {
				...s,
				briefRetries: e
			}];
		}
		if (e) return [_C(i.retryAfterMs, !1, n), s];
		if (i.code === "network" && o > sC && s.timeouts < oC) return [{
			next: "retry",
			delayMs: 0
		}, {
			...s,
			timeouts: s.timeouts + 1
		}];
	}
	let c = yC(e);
	if (c) return [{
		next: "stop",
		outcome: c
	}, s];
	let l = s.isRestarting && !gC(i);
	return [hC(i) && !l ? _C(i.retryAfterMs, gC(i), n) : {
		next: "retry",
		delayMs: Math.max(i.retryAfterMs, uC(s.backoffs, n))
	}, {
		...pC,
		backoffs: s.backoffs + 1,
		isRestarting: l
	}];
}
function yC({ mode: e, failure: { code: t, cause: n, problem: r }, totalMs: i }) {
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
		if (!lC.has(t) && n !== "application-token" && i <= 3e5) return null;
	}
	return {
		over: "failed",
		code: r
	};
}
// src/lib/meeting/heartbeat.ts
var bC = 10, xC = class {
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
		return Math.max(e, Math.min(bC * this.roundTripMs, nC));
	}
	ping(e) {
		let t = Date.now();
		this.deadline !== 0 && this.deadline <= t + e || this.hooks.sendPing(() => {
			this.roundTripMs = Date.now() - t, this.failedProbes = 0, this.start();
		}) && this.awaitFrame(e);
	}
	awaitFrame(e) {
		let { received: t } = this;
		this.stop(), this.deadline = Date.now() + e, this.timer = setTimeout(() => {
			if (this.received !== t) return this.awaitFrame(e);
			this.failedProbes++, this.hooks.silent();
		}, e);
	}
}, 
// src/lib/meeting/keepalive.ts
SC = 200, CC = 6, wC = 2e4, TC = [
	150,
	300,
	1500,
	3500
], EC = 6e3, ew = class {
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
		return Math.min((TC[e] ?? 1e400) + 2 * this.openMs, EC);
	}
	restart(e) {
		this.stop(), this.keepsSocket = void 0, this.intervalMs <= 0 || (this.seen = !0, this.doublings > 0 && Date.now() - this.changedAt > wC && this.adjustTolerance(-1), this.timer = setTimeout(() => {
			this.timer = setTimeout(() => {
				A("keepalive overdue"), this.adjustTolerance(1), this.openSpare(0);
			}, SC * 2 ** this.doublings - SC / 2 + e);
		}, this.intervalMs + SC / 2));
	}
	expectFrame(e, t) {
		this.intervalMs > 0 || (this.keepsSocket = t, this.spare || (this.stop(), this.timer = setTimeout(() => this.openSpare(0), e)));
	}
	stop() {
		clearTimeout(this.timer), this.spare?.close(1e3), this.spare = null;
	}
	adjustTolerance(e) {
		this.doublings = Math.min(this.doublings + e, CC), this.changedAt = Date.now();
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
tw = 2e3, nw = class {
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
		}, tw));
	}
	rejectAll() {
		clearTimeout(this.timer);
		let e = [...this.byId.values()];
		this.byId.clear();
		for (let t of e) t.reject(new l("session_gone"));
	}
}, 
// src/lib/meeting/signaling.ts
rw = /* @__PURE__ */ new Map([
	[4001, "replaced"],
	[1008, "refused"],
	[4003, "removed"],
	[4004, "expired"],
	[1001, "expired"]
]), iw = 6e3, aw = 3, ow = [1500, 3500], sw = 3e3, cw = 200, lw = 2e3, uw = 1e3, dw = 5e3, fw = 64, pw = [1012, 4005], mw = class {
	url;
	handler;
	random;
	state = "idle";
	socket = null;
	replaced = null;
	seat = null;
	lastSeq = 0;
	spreadMs = 0;
	awaitingTurn = !1;
	droppedAt = 0;
	resumedAt = -1e400;
	attempt = 0;
	timeouts = 0;
	retryTimer;
	attemptTimer;
	pending = new nw(() => this.probe(lw));
	heartbeat = new xC({
		sendPing: (e) => this.sendPing(e),
		silent: () => this.dropped(0)
	});
	keepalive = new ew({
		open: () => new WebSocket(this.url, eC),
		replace: (e) => this.dropped(0, e)
	});
	constructor(e, t, n = Math.random) {
		this.url = e, this.handler = t, this.random = n;
	}
	join(e, t = iw) {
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
				failed: (e) => i(new l("network", "", pw.includes(e) ? 100 : 0))
			});
		});
	}
	request(e, t) {
		return new Promise((n, r) => {
			if (this.state !== "open" && this.state !== "resuming") {
				r(new l("session_gone"));
				return;
			}
			if (this.pending.size >= fw) {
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
	probe(e = sw) {
		this.heartbeat.probe(e);
	}
	checkPath(e) {
		if (this.state !== "open") return;
		this.probe();
		let t = Math.min(this.heartbeat.roundTripMs, this.keepalive.openMs / aw);
		this.keepalive.expectFrame(cw + 2 * t, e && (async () => await e() ? (this.heartbeat.forgetDeadline(), this.probe(), !0) : !1));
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
			let t = tC;
			if (!(t?.socket.url !== e || t.socket.readyState > WebSocket.OPEN)) return tC = void 0, t;
		}(this.url) : void 0, i;
		try {
			i = n ?? r?.socket ?? new WebSocket(this.url, eC);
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
			o(this.state === "joining" ? nC : this.heartbeat.extendTimeout(iw)), t.opened();
		};
		if (i.onmessage = (e) => {
			let t = this.receive(String(e.data));
			t === "" ? this.socket === i && this.state === "open" && this.keepalive.restart(Math.min(this.spreadMs, dw) * this.random()) : a(t, 0);
		}, i.onclose = (e) => a("closed", e.code), n) return s();
		let c = (e) => {
			this.keepalive.addOpenTime(e), this.heartbeat.roundTripMs = e / aw, s();
		};
		if (r && i.readyState === WebSocket.OPEN) return c(r.openMs);
		let l = r?.startedAt ?? Date.now();
		i.onopen = () => c(Date.now() - l), o(e);
	}
	getResumeOpenTimeout() {
		if (!this.keepalive.seen) return this.heartbeat.extendTimeout(ow[this.timeouts] ?? iw);
		let e = this.keepalive.getOpenTimeout(this.timeouts);
		return this.timeouts < rC.length ? e : this.heartbeat.extendTimeout(e);
	}
	closeReplaced() {
		this.replaced?.close(1e3), this.replaced = null;
	}
	detach(e, t = !1) {
		this.keepalive.stop(), this.keepalive.intervalMs = 0, this.closeReplaced(), clearTimeout(this.attemptTimer), this.heartbeat.stop();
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
		if (this.state = "resuming", this.droppedAt = Date.now(), this.timeouts = 0, this.droppedAt - this.resumedAt > uw && (this.attempt = 0), t) return this.handler.status("resuming"), this.resume(t);
		if (this.awaitingTurn = !0, this.spreadMs <= 0 || this.pending.size > 0) return this.hurry();
		this.retryTimer = setTimeout(() => this.hurry(), Math.min(this.spreadMs, dw) * (1 + 7 * this.random()) / 8);
	}
	hurry() {
		this.awaitingTurn && this.state === "resuming" && (this.awaitingTurn = !1, this.handler.status("resuming"), this.retryLater());
	}
	retryLater(e = 0) {
		let t = this.seat;
		if (!t || this.state !== "resuming") return;
		let n = Math.max(e, dC(this.attempt++, this.random));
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
						A("resume refused", e.code), this.detach(1e3), e.code === "unavailable" && e.retryAfterMs > 0 && e.retryAfterMs < 1e3 && (this.attempt = Math.min(this.attempt, rC.length)), fC(e) ? this.retryLater(e.retryAfterMs) : this.end("expired");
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
	receive(e) {
		let t;
		try {
			t = JSON.parse(e);
		} catch {
			return "not json";
		}
		return t.type === "keepalive" ? (this.keepalive.intervalMs = Number(t.nextMs) || 0, "") : (this.heartbeat.noteFrame(), t.re === void 0 ? t.seq === void 0 || this.state !== "open" ? "unexpected frame" : (t.seq === 0 && (t.type === "whiteboard" || t.type === "reaction") && this.handler.event(t), t.seq <= this.lastSeq ? "" : t.seq === this.lastSeq + 1 ? (this.lastSeq = t.seq, this.handler.event(t), "") : "gap") : (this.pending.settle(t.re, t), ""));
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
hw = 1e3, gw = class {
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
			for (let e of _w(t)) await this.signaling.request("unsubscribe", { tracks: e });
		}).catch((e) => {
			this.standing ??= Symbol(), this.retryAfter(e);
		});
	}
	requestTracks(e) {
		for (let t of this.requested) e.has(t) || this.requested.delete(t);
		for (let t of _w([...e].filter((e) => !this.requested.has(e)))) {
			for (let e of t) this.requested.add(e);
			this.signaling.request("subscribe", { tracks: t }).catch((e) => {
				for (let e of t) this.requested.delete(e);
				this.retryAfter(e);
			});
		}
	}
	retryAfter(e) {
		let { code: t, retryAfterMs: n } = d(e);
		A("subscribe failed", t), (t === "rate_limited" || t === "internal") && setTimeout(() => this.update(), n || hw);
	}
};
function _w(e) {
	let t = cb.tracksPerRequest;
	return Array.from({ length: Math.ceil(e.length / t) }, (n, r) => e.slice(r * t, (r + 1) * t));
}
// src/lib/meeting/vacancy.ts
var vw = 12e4;
function yw(e, { chatKeys: t, recorded: n, sponsors: r, recordingKey: i }) {
	let a = `vacancy.${e}`, o = [
		Date.now() + vw,
		C(t),
		n,
		r,
		...i ? [i.id, C(i.fileKey)] : []
	].join(" ");
	by(a, o), setTimeout(() => yy(a) === o && by(a, ""), vw);
}
// src/lib/meeting/views.ts
var bw = {
	width: 0,
	height: 0,
	pinned: !1
}, xw = 200, Sw = 1e3, Cw = 16, ww = class {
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
		this.schedule(n ? this.sentAt + xw - performance.now() : xw);
	}
	setHiddenByDefault(e) {
		this.isHiddenByDefault = e, this.told.clear(), this.schedule(0);
	}
	close() {
		clearTimeout(this.timer), this.wanted = /* @__PURE__ */ new Map();
	}
	findTold(e) {
		return this.told.get(e) ?? (this.isHiddenByDefault ? Tw(e, bw) : void 0);
	}
	changes() {
		let e = [];
		for (let [t, n] of this.wanted) {
			let r = Tw(t, n), i = this.findTold(t);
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
		for (let t = 0; t < e.length; t += cb.tracksPerRequest) {
			let n = e.slice(t, t + cb.tracksPerRequest);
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
			this.schedule(t.retryAfterMs || Sw);
		}
	}
};
function Tw(e, { width: t, height: n, pinned: r }) {
	let i = (e) => Math.min(Math.ceil(e / Cw) * Cw, cb.viewPixels), a = {
		track: e,
		width: i(t),
		height: i(n)
	};
	return r && (a.pinned = !0), a;
}
var Ew = 4e3, eT = 3, tT = 1500, nT = 500, rT = 600, iT = {
	replaced: { over: "replaced" },
	removed: { over: "removed" },
	refused: {
		over: "failed",
		code: "rate_limited"
	}
}, aT = class {
	signaling;
	peer = null;
	encryption = null;
	plain = null;
	recovery = null;
	context;
	attempt;
	capability;
	fields;
	packets = new cS();
	request = (e, t) => this.signaling.request(e, t);
	closing = new AbortController();
	views = null;
	subscriptions = null;
	resumeGrace;
	resumedRecording = !1;
	constructor(e, t, n, r) {
		this.context = e, this.attempt = t, this.capability = n, this.fields = r;
		let i = (e) => {
			this.isOpen && this.handleEvent(e);
		};
		this.signaling = new mw(e.options.socket, {
			joined: (e) => this.start(e),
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
			...yb,
			"call-resumption",
			"recording-resumption",
			"viewers-2",
			...f2() ? ["av1"] : []
		];
		try {
			await this.signaling.join({
				...this.fields,
				transientReactions: !0,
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
		this.views?.show(function(e, t) {
			let n = /* @__PURE__ */ new Map();
			for (let r of e.people) if (r.id !== e.me) for (let e of r.tracks) e.kind === "video" && n.set(e.id, t.get(e.source === "screen" ? `${r.id}/screen` : r.id) ?? bw);
			return n;
		}(this.context.store.get(), this.context.continuity.sizes));
	}
	subscribe() {
		this.reportViews(), queueMicrotask(() => this.subscriptions?.update());
	}
	start(e) {
		let { store: t, publishing: n, hooks: r, sendConsent: i, continuity: a } = this.context, { request: o, signaling: s } = this;
		if (a8(s8(e.encryption), t.get().encryption.pin)) throw new l("e2ee_downgrade");
		A("joined", e.participant), a.joinsWithoutMedia++, this.views = new ww((e) => o("view", { views: e })), this.subscriptions = new gw(s, this.views, () => this.selectTracks());
		let c = this.encryption = this.capability && this.createEncryption(this.capability, e), u = this.plain = c ? null : new r8(i, o), f = (e) => !u || u.maySend ? e : null, p = this.createPeer(e, f);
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
			let t = `vacancy.${e}`, [n, r = "", i, a, o, s = ""] = yy(t).split(" ");
			by(t, "");
			let c = Date.now() < Number(n);
			return {
				chatKeys: w(c ? r : ""),
				recorded: i === "true",
				sponsors: c && a === "true",
				recordingKey: c && o ? {
					id: o,
					fileKey: w(s)
				} : null
			};
		}(e.room);
		this.resumedRecording = h.sponsors && e.recording.active, a.recordingKey = this.resumedRecording ? h.recordingKey : null, e.roster.some((t) => t.role === "host" && t.id !== e.participant) || c?.chatKeys.restore(h.chatKeys, e.encryption.epoch), (h.recorded || m.screen === "meeting" && m.recording.active) && !e.recording?.active && r.recordingOver("interrupted", !1), t.dispatch({
			type: "joined",
			reply: e
		});
		let g = nS(m, t.get());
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
		this.recovery = new TS({
			restart: () => (a.checkPath(), a.request("restart", {})),
			rejoin: () => this.rejoinUnlessFutile(0, "media"),
			media: (e) => {
				!this.isOpen || e === "connected" && ["new", "connecting"].includes(s.pc.connectionState) || (e === "connected" && (i.joinsWithoutMedia = 0), n.dispatch({
					type: "media",
					media: e
				}));
			}
		});
		let s = this.peer = new bS(e.iceServers, {
			frames: this.encryption?.frames,
			trackFor: (e) => t(r.trackFor(e)),
			modeFor: (e) => r.modeFor(e),
			changed: () => {
				this.isOpen && (n.dispatch({ type: "receivers" }), this.playAudio());
			},
			iceState: (e) => this.recovery?.ice(e),
			serverMoved: () => a.probe(nT),
			failed: () => this.recovery?.server("failed")
		});
		return o.watch(s.pc, () => a.checkPath(() => o.hasReturned(s.pc))), s;
	}
	createEncryption(e, t) {
		let { store: n, publishing: r, options: i, sendConsent: a } = this.context;
		return new eS(e, n, t, {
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
		this.isOpen && (this.context.continuity.joinsWithoutMedia < eT ? this.context.rejoin(e) : this.context.end({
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
						rx(t.participant) && !t.resumed && !t.moved && e.came(t.participant.name);
						break;
					case "updated":
						t.participant.hand && t.participant.id !== n.me && !n.people.find((e) => e.id === t.participant.id)?.hand && e.raised(t.participant.name);
						break;
					case "left": {
						let r = n.people.find((e) => e.id === t.participant);
						r && rx(r) && t.reason !== "moved" && !t.resuming && e.went(r.name, t.reason === "removed");
						break;
					}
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
					}), Ew);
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
		u2(e.get(), "readChat") && (this.encryption?.text ?? this.plain)?.request("history", {}).then(({ lines: t }) => this.isOpen && e.dispatch({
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
			return u2(e, "subscribe") ? e.people.filter((t) => t.id !== e.me).flatMap((e) => e.tracks.map((e) => e.id)) : [];
		}(n);
		return {
			present: r,
			wanted: t.selectTracks?.(n) ?? r,
			wantsAll: u2(n, "subscribe") && (t.wantsAllTracks?.() ?? !0)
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
		}), tT) : (r.counts.resumes++, setTimeout(() => this.recovery?.suspectPath(() => this.packets.hasStopped), rT), t.get().link === "resuming" && (t.dispatch({
			type: "link",
			link: "open"
		}), n.back()));
	}
	handleLoss(e) {
		A("session lost", e), e === "expired" ? this.context.rejoin(0) : this.context.end(iT[e]);
	}
	keepForReturn() {
		let { room: e, me: t, people: n, recording: r, encryption: i } = this.context.store.get();
		this.peer && !n.some((e) => e.id !== t && rx(e)) && yw(e, {
			chatKeys: this.encryption?.chatKeys.serialize() ?? /* @__PURE__ */ new Uint8Array(),
			recorded: r.active,
			recordingKey: this.context.continuity.recordingKey,
			sponsors: r.active && (this.resumedRecording || i.members.some((e) => u8(e) && e.connector?.admittedBy === t))
		});
	}
	close(e) {
		this.isOpen && (this.closing.abort(), e !== "leave" && this.keepForReturn(), e === "silent" ? this.signaling.close() : this.signaling.leave(e === "return"), clearTimeout(this.resumeGrace), this.recovery?.stop(), this.views?.close(), this.context.publishing.detach(), this.peer?.close(), this.encryption?.close(), this.peer = this.encryption = this.plain = this.recovery = this.views = this.subscriptions = null, this.context.sinks.sync(/* @__PURE__ */ new Map()));
	}
}, 
// src/lib/meeting/lobby.ts
oT = 1e4, sT = 4e3, cT = 100, lT = class {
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
		let t = new WebSocket(this.url, sb);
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
		}, t.onmessage = (e) => this.receive(JSON.parse(String(e.data))), t.onclose = () => this.again(new l("network")), this.openTimer = setTimeout(() => this.again(new l("network")), Math.min(sT * 2 ** this.tries, nC)), this.heard = !0, this.beat(t, 2);
	}
	beat(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(() => {
			if (!this.heard) return this.again(new l("network"));
			this.heard = !1, e.readyState === WebSocket.OPEN && e.send(JSON.stringify({
				id: t,
				type: "ping"
			})), this.beat(e, t + 1);
		}, oT);
	}
	receive(e) {
		if (this.heard = !0, e.type === "error") return this.again(u(e.error));
		this.tries = 0, e.type === "knock.ok" && (this.resumeToken = e.resumeToken, this.unencrypted = e.mayJoin ? "host" : e.unencrypted ? "guest" : ""), e.type === "lobby" && (A("lobby", e.state), e.state === "waiting" ? this.hooks.waiting(e.hosted, this.unencrypted) : e.state === "admitted" ? this.end(e.pass ?? "") : this.end(new l(e.state === "closed" ? "room_closed" : e.state === "ended" ? "meeting_ended" : "turned_away")));
	}
	again(e) {
		if (!this.ended) {
			if (this.drop(), e.code === "conflict") return this.end("");
			if (!fC(e) || this.tries >= cT) return this.end(e);
			this.hooks.disconnected(), this.timer = setTimeout(() => void this.knock(), Math.max(e.retryAfterMs, dC(this.tries++, Math.random)));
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
function uT(e) {
	if (typeof AbortSignal.any == "function") return AbortSignal.any(e);
	let t = new AbortController();
	for (let n of e) n.aborted && t.abort(n.reason), n.addEventListener("abort", () => t.abort(n.reason), { signal: t.signal });
	return t.signal;
}
function dT(e, t) {
	return new Promise((n, r) => {
		let i = () => r(t.reason);
		t.aborted && i(), t.addEventListener("abort", i), e.then(n, r).finally(() => t.removeEventListener("abort", i));
	});
}
function fT(e, t) {
	let n;
	return dT(new Promise((t) => {
		n = setTimeout(t, e);
	}), t).finally(() => clearTimeout(n));
}
// src/lib/meeting/session.ts
var pT = class extends l {
	departure;
	constructor(e) {
		super("interrupted"), this.departure = e;
	}
}, mT = class {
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
		await this.connect(e, pC, t);
	}
	rejoin(e, t = !1) {
		if (this.current === "ending" && this.restart("ending", "leave"), this.current !== "joined") return;
		let n = this.restart("rejoining", t ? "silent" : "return");
		this.hooks.dispatch({
			type: "link",
			link: t ? "closing" : "rejoining"
		}), fT(e, n).then(() => this.connect("rejoin", {
			...pC,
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
		return this.current = e, n.abort(new pT(t)), r === "waiting" && this.hooks.dispatch({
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
					openTimeoutMs: t.timeouts > 0 ? nC : void 0
				});
				i = await this.waitInLobby(n), a = !1;
			} catch (i) {
				n.throwIfAborted();
				let s = d(i);
				A(`${e} failed`, s.code);
				let [c, l] = vC({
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
				c.countdown ? await this.countDown(c.delayMs, c.countdown === "database", u, n) : c.delayMs > 0 && await fT(c.delayMs, n);
			}
		}
	}
	attempt(e) {
		let { signal: t, isRejoin: n } = e;
		return new Promise((r, i) => {
			let a = () => {
				t.aborted || (this.current = "joined", r(), this.hideCountdown(), n && this.hooks.rejoined());
			};
			dT(this.hooks.connect({
				...e,
				accept: a
			}), t).catch(i);
		});
	}
	async waitInLobby(e) {
		let t = this.current;
		this.current = "waiting";
		try {
			return await dT(this.hooks.knock(e), e);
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
		}), await fT(n % 1e3 || 1e3, r), r.throwIfAborted();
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
hT = class {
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
		this.store = e, this.sendConsent = new r4(e, r.asksConsent), this.session = new mT({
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
		let { encryption: r } = this, i = !r || te(r.frames.findVideoOrigin(e), {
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
			return e.type === "dial" ? [[[e.call, "telephone"]], fb.dial] : e.type === "captioner.start" ? [[[e.admission, "captions"]], fb.admit] : e.type !== "admit" || !e.connectors || e.refuse ? [[], 0] : [t.filter((t) => (t.telephone || t.connector) && e.knocks?.includes(t.knock)).map((e) => [e.knock, e.telephone ? "telephone" : "streaming"]), fb.admit];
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
		for (let e = 0; e < i.length; e += cb.tracksPerRequest) await this.ask("admit", {
			knocks: i.slice(e, e + cb.tracksPerRequest),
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
			sealed: C(r)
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
		let { options: t, publishing: n, hooks: r } = this.context, { signal: i, isRejoin: a, admission: o } = e, { room: s, name: c } = this.store.get(), u = o ?? (t.pass(s) || (a ? this.lastPass : "")), d = await t.token(s, c);
		if (i.throwIfAborted(), a && this.beforeRejoin.hasAccount && r.isRevoked?.()) throw new l("removed", "", 0, "signed-out");
		n.applyToken(d);
		let [f, p] = await Promise.all([n.publications(), Cv()]);
		if (i.throwIfAborted(), !p && this.store.get().encryption.pin) throw new l("e2ee_unsupported");
		this.encrypts = !!p, this.connection = new aT(this.context, e, p, {
			token: d,
			name: c,
			publish: f,
			...u && { pass: u },
			...this.acceptsFallback && { unencrypted: !0 }
		}), await this.connection.open();
	}
	knock(e) {
		let { store: t, options: n } = this.context, { room: r, name: i } = t.get();
		return this.lobby = new lT(n.socket, i, {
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
gT = {
	vp9: ["L3T3_KEY", "L1T3"],
	av1: ["L3T3_KEY", "L1T3"]
};
async function _T(e, t) {
	for (let n of (t && gT[e]) ?? []) {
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
var vT = ({ state: e }) => e === "dialing" || e === "ringing";
function yT(e, t, n) {
	return [...e.filter((e) => vT(e) || e.number !== n), {
		call: t,
		number: n,
		state: "dialing"
	}];
}
function bT(e, { call: t, state: n, cause: r = "" }) {
	return e.flatMap((e) => e.call !== t || !vT(e) ? [e] : n === "answered" || n === "canceled" ? [] : [{
		...e,
		state: n,
		cause: r
	}]);
}
// src/lib/meeting/reducer.ts
var xT = 4;
function ST(e, t) {
	switch (t.type) {
		case "start": return {
			...nx(e.name, e.language, e.look),
			needsOwner: e.needsOwner,
			devices: e.devices
		};
		case "preview": return {
			...nx(e.name, e.language, e.look),
			screen: "preview",
			room: t.room,
			linkedRoom: t.room,
			when: t.when ?? null,
			devices: e.devices,
			own: {
				...e.own,
				screen: C8
			},
			encryption: {
				...c8,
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
			calls: yT(e.calls, t.call, t.number)
		};
		case "callDismissed": return {
			...e,
			calls: e.calls.filter((e) => e.call !== t.call)
		};
		case "messages": return {
			...nx(e.name, e.language, e.look),
			screen: "messages",
			devices: e.devices,
			notices: e.notices
		};
		case "account": return {
			...nx(e.name, e.language),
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
			...nx(e.name, e.language, e.look),
			screen: "over",
			over: t.over,
			problem: t.code ?? "",
			room: e.room,
			linkedRoom: e.linkedRoom,
			devices: e.devices,
			own: {
				...e.own,
				screen: C8
			},
			needsOwner: e.needsOwner,
			encryption: {
				...c8,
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
		case "joined": return ET(e, t.reply);
		case "event": return eE(e, t.event);
		case "encryption": {
			let n = h8(e.encryption, t.update);
			return n.mode === "encrypted" && e.encryption.mode !== "encrypted" ? {
				...TT(e),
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
		case "retryIn": return e.retryInSeconds === t.seconds ? e : {
			...e,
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
		case "panel": return t.panel === "chat" && !u2(e, "readChat") ? e : t.panel === "chat" ? {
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
			chat: nE(e.chat, t.lines)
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
			planned: null,
			problem: ""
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
			notices: CT(e.notices, t.notice)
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
function CT(e, t) {
	if (e.some((e) => e.id === t.id)) return e.map((e) => e.id === t.id ? t : e);
	let n = e.length < xT ? void 0 : e.find((e) => e.tone !== "member") ?? (t.tone === "member" ? e[0] : void 0);
	return [...e.filter((e) => e !== n), t];
}
var wT = (e) => Array.isArray(e?.rooms) ? e : ex;
function TT(e) {
	return {
		...e,
		captions: e.captions.filter((e) => e.sealed),
		notices: e.notices.filter((e) => e.tone !== "chat")
	};
}
function ET(e, t) {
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
		people: _8(t.roster),
		slots: [],
		droppedSlots: [],
		speaker: "",
		spoke: "",
		quality: {},
		own: r,
		recording: t.recording ?? T8,
		...w8,
		canRecord: t.canRecord ?? !1,
		recordingSpaceLow: t.recordingSpaceLow ?? !1,
		hasWhiteboard: !!t.limits?.whiteboardBytes,
		recordingBusy: !1,
		door: t.door ?? E8,
		guard: t.guard ?? null,
		knocks: t.knocks ?? [],
		breakouts: wT(t.breakouts),
		breakout: "",
		calls: [],
		reactions: [],
		captions: [],
		mine: [...e.mine, t.participant],
		encryption: {
			...c8,
			pin: e.encryption.pin,
			log: e.encryption.log,
			alarms: e.encryption.alarms,
			alarmCounts: e.encryption.alarmCounts
		}
	};
}
function eE(e, t) {
	switch (t.type) {
		case "joined": return g8(t.participant) ? iE({
			...e,
			people: [...e.people.filter((e) => e.id !== t.participant.id), t.participant]
		}, t.resumed ? void 0 : t.participant, !0, t.moved ?? !1) : e;
		case "updated": return g8(t.participant) ? {
			...e,
			people: e.people.map((e) => e.id === t.participant.id ? t.participant : e)
		} : e;
		case "left": return {
			...iE(e, t.resuming ? void 0 : e.people.find((e) => e.id === t.participant), !1, t.reason === "moved"),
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
		case "trackAdded": return typeof t.track?.id == "string" ? aE(e, t.participant, (e) => [...e.filter((e) => e.id !== t.track.id), t.track]) : e;
		case "trackRemoved": return {
			...aE(e, t.participant, (e) => e.filter((e) => e.id !== t.track)),
			slots: e.slots.map((e) => e.track === t.track ? {
				...e,
				track: "",
				participant: ""
			} : e)
		};
		case "trackMuted": return aE(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
			...e,
			muted: t.muted
		} : e));
		case "trackLive": return aE(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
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
		case "door": return {
			...e,
			door: t.door
		};
		case "call": return {
			...e,
			calls: bT(e.calls, t)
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
			let { type: n, ...r } = t, i = nE(e.chat, [r]);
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
				...e.editing === t.id ? tE(e) : e,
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
			let n = wT(t.breakouts);
			return {
				...e,
				breakouts: n,
				breakoutLoss: e.breakoutLoss?.haveRoomsClosed && n.rooms.length > 0 ? void 0 : e.breakoutLoss
			};
		}
		case "breakoutMember": return {
			...e,
			breakouts: iS(e.breakouts, t)
		};
		case "moved": return {
			...tE(e),
			breakout: t.room,
			breakoutLoss: void 0,
			people: _8(t.roster),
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
function tE(e) {
	return e.editing ? {
		...e,
		editing: "",
		draft: "",
		draftStatus: ""
	} : e;
}
function nE(e, t) {
	return [...new Map([...e, ...t].map((e) => [e.id, e])).values()].sort((e, t) => rE(e.id) - rE(t.id)).slice(-500);
}
var rE = (e) => Number(e.slice(1));
function iE(e, t, n, r) {
	if (!t || !rx(t)) return e;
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
function aE(e, t, n) {
	return {
		...e,
		people: e.people.map((e) => e.id === t ? {
			...e,
			tracks: n(e.tracks)
		} : e)
	};
}
function oE(e, t) {
	globalThis.document?.addEventListener("visibilitychange", () => document.hidden || e(), { signal: t });
}
// src/lib/delivery.ts
var sE = 5e3;
function cE(e) {
	return new Promise((t, n) => {
		let r = setTimeout(() => n(new l("timeout", "the queued messages were not delivered within 5 seconds")), sE);
		e.finally(() => clearTimeout(r)).then(t, n);
	});
}
// src/lib/meeting/wake.ts
var lE = {
	meeting: !1,
	call: !1
}, uE = !1, dE = null, fE = !1;
function pE(e, t = "meeting") {
	lE[t] !== e && (lE[t] = e, uE = lE.meeting || lE.call, mE());
}
async function mE() {
	fE || (uE ? dE || document.hidden || !("wakeLock" in navigator) || (fE = !0, dE = await navigator.wakeLock.request("screen").catch(() => null), fE = !1, dE?.addEventListener("release", () => {
		dE = null;
	}), uE || await mE()) : (await dE?.release().catch(() => void 0), dE = null));
}
globalThis.document?.addEventListener("visibilitychange", () => void mE());
// src/lib/captions/passages.ts
var hE = 330, gE = class {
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
			return (Sb(e).replace(/\s+/g, " ").trim().match(/.{1,200}$|.{100,199}[ \u3001\u3002]|.{200}/gu) ?? []).map((e) => e.trim());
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
		this.sent = this.pieces, this.throttle = e.length > 0 ? setTimeout(() => this.sendInterim(), hE) : void 0;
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
function _E() {
	let { SpeechRecognition: e } = globalThis;
	return typeof e?.available == "function" && "processLocally" in e.prototype ? e : void 0;
}
async function vE(e) {
	return await _E()?.available({
		langs: [e],
		processLocally: !0
	}).catch(() => void 0) ?? "unavailable";
}
async function yE(e) {
	return await _E()?.install({
		langs: [e],
		processLocally: !0
	}).catch(() => !1) ?? !1;
}
function bE(e, t, n, r) {
	let i = _E();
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
var xE = 500, SE = 3, CE = 20, wE = 6e4, TE = /* @__PURE__ */ new Set([
	"rate_limited",
	"unavailable",
	"session_gone",
	"e2ee_no_key"
]), EE = (e) => new Promise((t) => setTimeout(t, e)), eD = ({ screen: e, link: t }) => e === "meeting" && (t === "open" || t === "resuming");
function tD({ own: e, consent: t, encryption: n, recording: r, people: i }) {
	return e.microphone.on && t.pending.length === 0 && !n.paused && n.mode !== "starting" && (r.active || i.some((e) => e.readsCaptions));
}
var nD = class {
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
		this.context = e, this.language = t, this.onFailure = n, vE(t).then((t) => {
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
		eD(e) && t !== this.announcement.sender && this.announce(t);
		let n = eD(e) && this.announcement.isAccepted && tD(e) ? this.context.publishing.trackFor("microphone") : null, r = `${e.me} ${e.breakout} ${e.recording.active}`;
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
			this.announcement === t && eD(this.context.store.get()) && this.fail(d(e));
		}
	}
	startRecognition(e, t) {
		let n = new AbortController(), r = new gE((e) => this.sendCaption(e, t));
		return this.keepRecognizing(e, r, n.signal), () => {
			n.abort(), r.finish();
		};
	}
	async keepRecognizing(e, t, n) {
		for (let r = 0; !n.aborted;) {
			let i = EE(xE << r), a = await bE(e, this.language, n, (e, n) => {
				r = 0, t.write(e, n);
			});
			if (t.finish(), (r = a ? r + 1 : 0) === SE) return this.fail(new l("speech_failed", a));
			await i;
		}
	}
	sendCaption(e, t) {
		let { store: n, room: r } = this.context, i = performance.now(), a = 0;
		this.repeatRequest(() => {
			let r = n.get();
			return r.screen === "meeting" && r.room === t.room && r.breakout === t.breakout && (e.final ? performance.now() - i < wE : a++ === 0);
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
			A("caption dropped", d(e).code), d(e).code === "forbidden" && this.fail(d(e));
		});
	}
	async repeatRequest(e, t) {
		for (let n = 1; !this.isStopped && e(); n++) try {
			await t();
			return;
		} catch (e) {
			let { code: t, retryAfterMs: r } = d(e);
			if (n === CE || !TE.has(t)) throw e;
			await EE(Math.max(r, n * 1e3));
		}
	}
}, 
// sdk/src/captions.ts
rD = class {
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
		if (await vE(e) !== "available" && !await yE(e)) throw new l("speech_unavailable");
		n === this.stops && (this.own = new nD(this.context, e, t));
	}
	stop() {
		this.stops++, this.own?.stop(), this.own = null;
	}
}, 
// sdk/src/consent.ts
iD = "the client waits for consent, because the meeting is not end-to-end encrypted or has an uncertified connector; handle the event consent and call agree, or join with plaintext: true", aD = "this page cannot encrypt end to end; use a current browser, allow worker-src blob: in the content security policy, or join with plaintext: true", oD = "this page cannot encrypt end to end, so it waits until a host admits it without encryption; handle the event lobby to tell the user";
function sD(e) {
	throw e instanceof l && e.code === "e2ee_consent" ? new l(e.code, iD) : e;
}
// sdk/src/datacipher.ts
var cD = "sotto data 1", lD = "routed/", uD = 6e4, dD = 3e4, fD = 12, pD = 64, mD = new TextDecoder("utf-8", {
	fatal: !0,
	ignoreBOM: !0
}), hD = ({ mls: e, members: t }, n) => e.leaves.find(({ index: e }) => t.get(e)?.participant === n);
function gD({ mls: e }, { label: t, sender: n }, r) {
	return y(v(cD), e.authenticator, x(v(t)), x(v(n)), r);
}
async function _D(e) {
	let t = e ? (await E(v(e))).slice(0, 4) : /* @__PURE__ */ new Uint8Array(4);
	return e && (t[0] |= 128), t;
}
async function vD(e, t, n) {
	let r = n.take(fD), i = new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: r
	}, e.key, n.take(n.left))), [a, o] = [i.subarray(0, pD), i.subarray(pD)];
	if (!await d1(new Uint8Array(hD(e, t.sender)?.signatureKey ?? []), gD(e, t, o), a)) throw Error("invalid signature");
	let s = new O(o), [c, l, u] = [
		s.integer(6),
		s.bytes16(),
		s.bytes16()
	];
	if (l.length > 128 || s.left > 6e4) throw Error("too large");
	if (t.label.startsWith("routed/", t.label.indexOf("/") + 1) && (await _D(mD.decode(u))).some((e, t) => e !== r[t])) throw Error("wrong route");
	return {
		sequence: c,
		topic: mD.decode(l),
		to: mD.decode(u),
		payload: s.take(s.left)
	};
}
var yD = class {
	epochs = /* @__PURE__ */ new Map();
	newest = 0;
	sequence = 0;
	async enter(e, t) {
		let n = await e.mls.exportSecret("sotto application 1", v(cD), 32), r = await crypto.subtle.importKey("raw", n, "AES-GCM", !1, ["encrypt", "decrypt"]);
		n.fill(0);
		let i = this.newest;
		setTimeout(() => this.epochs.delete(i), dD), this.epochs.set(e.number, {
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
		return e.length >= 4 && new O(e).integer(4) > this.newest;
	}
	async seal(e, t, { topic: n, to: r, payload: i }) {
		let a = this.epochs.get(e);
		if (!a) throw new l("e2ee_no_key");
		if (r && !hD(a, r)) throw new l("not_found", "the recipient does not have the meeting's keys");
		let o = b(++this.sequence, 6), s = y(o, x(v(n)), x(v(r)), i), c = await a.mls.sign(gD(a, t, s)), u = y(await _D(r), b(a.mls.ownLeaf, 2), o);
		return y(b(e, 4), u, new Uint8Array(await crypto.subtle.encrypt({
			name: "AES-GCM",
			iv: u
		}, a.key, y(c, s))));
	}
	async open(e, t) {
		let n = new O(t), r = n.left >= 4 && this.epochs.get(n.integer(4));
		if (!r) return null;
		let i = `${e.sender}/${e.label}`, a = await vD(r, e, n).catch(() => null);
		if (!a || a.sequence <= (r.received.get(i) ?? 0)) return r.alarm({
			kind: a ? "replayed" : "message",
			name: r.members.get(hD(r, e.sender)?.index ?? -1)?.name ?? ""
		}), null;
		let { sequence: o, ...s } = a;
		return r.received.set(i, o), s;
	}
}, 
// sdk/src/datastreams.ts
bD = 59e3, xD = 16, SD = 16 << 20, CD = 6e4;
async function* wD(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) {
			let t = typeof e.value == "string" ? v(e.value) : new Uint8Array(e.value);
			for (let e = 0; e < t.length; e += bD) yield t.subarray(e, e + bD);
		}
	} finally {
		t.cancel().catch(() => void 0);
	}
}
var TD = class {
	streams = /* @__PURE__ */ new Map();
	open(e, t) {
		let n = e + t, r = this.streams.has(n) || [...this.streams.values()].filter((t) => t.from === e).length >= xD;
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
		}, new ByteLengthQueuingStrategy({ highWaterMark: SD }));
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
		return setTimeout(() => this.fail(e, "the stream was idle for a minute"), CD);
	}
	fail(e, t) {
		this.streams.get(e)?.controller.error(new l("interrupted", t)), this.remove(e);
	}
	remove(e) {
		clearTimeout(this.streams.get(e)?.timer), this.streams.delete(e);
	}
}, 
// sdk/src/data.ts
ED = 8, eO = new TextDecoder("utf-8", { ignoreBOM: !0 }), tO = () => crypto.getRandomValues(new Uint8Array(ED));
function nO(e) {
	let t = v(e);
	if (t.length === 0 || t.length > 128 || e.startsWith("sotto.")) throw new l("bad_request", "a topic has 1 to 128 bytes, and does not start with \"sotto.\"");
	return x(t);
}
function rO(e, t) {
	if (typeof e != "string" && !(e instanceof Uint8Array)) throw TypeError("the payload must be a string or a Uint8Array");
	let n = typeof e == "string" ? v(e) : new Uint8Array(e);
	if (n.length > t) throw new l("too_large", `the payload exceeds ${t} bytes`);
	return n;
}
function iO(e, t) {
	let [n] = Object.keys(t);
	if (n) throw TypeError(`unknown option ${n}`);
	if (typeof e != "string") throw TypeError("option to: want one participant ID");
}
function aO(e, t, n) {
	return e.set(t, n), () => {
		e.get(t) === n && e.delete(t);
	};
}
var oO = class {
	channels;
	listeners = /* @__PURE__ */ new Set();
	requestHandlers = /* @__PURE__ */ new Map();
	streamHandlers = /* @__PURE__ */ new Map();
	pending = /* @__PURE__ */ new Map();
	streams = new TD();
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
		iO(n, i), nO(e), await this.channels.send({
			topic: e,
			to: n,
			payload: rO(t, uD)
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
		let i = tO(), a = y(i, nO(t), rO(n, bD)), o;
		try {
			return await new Promise((n, s) => {
				o = setTimeout(() => s(new l("timeout", `no answer to ${t}`)), r), this.pending.set(e + T(i), (e, r) => {
					e === "not_found" ? s(new l(e, `the recipient has no handler for ${t}`)) : e ? s(new l("internal", `the recipient's handler for ${t} failed`)) : n(r);
				}), this.channels.send({
					topic: "sotto.request",
					to: e,
					payload: a
				}).catch(s);
			});
		} finally {
			clearTimeout(o), this.pending.delete(e + T(i));
		}
	}
	onRequest(e, t) {
		return aO(this.requestHandlers, e, t);
	}
	async sendStream(e, t, { to: n = "", ...r } = {}) {
		iO(n, r);
		let i = tO(), a = (e, ...t) => this.channels.send({
			topic: `sotto.${e}`,
			to: n,
			payload: y(i, ...t)
		});
		await a("stream", nO(e), rO(t instanceof File ? t.name : "", bD));
		let { interruptions: o } = this.channels, s = 0;
		try {
			for await (let e of wD(t instanceof Blob ? t.stream() : t)) if (await a("chunk", b(s++, 4), e), this.channels.interruptions !== o) break;
			if (this.channels.interruptions !== o) throw new l("interrupted", "a failover or a rejoin interrupted the stream");
		} catch (e) {
			throw a("chunk", b(s + 1, 4)).catch(() => void 0), e;
		}
		await a("chunk", b(s, 4));
	}
	onStream(e, t) {
		return aO(this.streamHandlers, e, t);
	}
	dispatch(e) {
		let { topic: t, from: n, payload: r } = e;
		if (!t.startsWith("sotto.")) {
			for (let n of this.listeners) n.topic === t && queueMicrotask(() => n.listener(e));
			return;
		}
		let i = new O(r), a = i.take(ED);
		if (t === "sotto.chunk") return this.streams.append(n, T(a), i.integer(4), i.take(i.left));
		let [o, s] = [eO.decode(i.bytes16()), eO.decode(i.take(i.left))];
		t === "sotto.response" && this.pending.get(n + T(a))?.(o, s), t === "sotto.request" && this.answerRequest(n, a, o, s);
		let c = t === "sotto.stream" && this.streamHandlers.get(o);
		if (!c) return;
		let l = this.streams.open(n, T(a));
		queueMicrotask(() => c({
			from: n,
			name: s,
			body: l
		}));
	}
	async answerRequest(e, t, n, r) {
		let i = this.requestHandlers.get(n), a = i ? "" : "not_found", o = /* @__PURE__ */ new Uint8Array();
		try {
			o = rO(await i?.(r, e) ?? "", bD);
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
sO = {
	reliable: "sotto.reliable.1/",
	lossy: "sotto.lossy.1/"
}, cO = 262144, lO = 16 << 20, uO = 15e3, dO = 1e4, fO = 3e4, pO = 2e3, mO = 20;
function hO(e) {
	return new Promise((t) => {
		setTimeout(t, mO), e && (e.onbufferedamountlow = t);
	});
}
var gO = class {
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
		let e = this.cipher = new yD();
		return (t, n) => e.enter(t, n);
	}
	handleAction(e) {
		if (e.type === "joined") this.isAllowed = e.reply.limits.dataBytes > 0, this.channels.clear(), this.received.clear(), this.interruptions++, this.noteLoss(), this.room.peer?.pc.addEventListener("datachannel", ({ channel: e }) => this.receive(e));
		else if (e.type === "over") this.cipher = null;
		else if (e.type === "event" && e.event.type === "dataClosed" && this.isRequested) {
			let { reason: t, label: n, restarted: r } = e.event, i = t === "moved" || t === "evicted";
			i && this.interruptions++, (i || n === this.channels.get(sO.reliable)?.label) && this.noteLoss(), i && !r && queueMicrotask(() => this.room.rejoin(0));
			for (let e of this.channels.values()) e.label === n && e.close();
		}
	}
	send(e, t = !1) {
		let n = t ? sO.lossy : sO.reliable, r = performance.now() + uO, i = t ? 0 : performance.now() + dO;
		return t || this.unsent++, this.enqueue(n, async () => {
			for (; !await this.trySend(n, e, performance.now() < i);) {
				if (performance.now() > r) throw new l("network", "the data channel was not writable within 15 seconds");
				await hO(this.channels.get(n));
			}
		}).finally(() => {
			t || this.unsent--;
		});
	}
	hasUndelivered() {
		return this.unsent > 0 || (this.channels.get(sO.reliable)?.bufferedAmount ?? 0) > 0 || performance.now() - this.sentAt < fO;
	}
	flush() {
		return this.enqueue(sO.reliable, async () => {
			let e = this.channels.get(sO.reliable), { peer: t } = this.room, n = e && this.sentAt > -1e400 ? await this.requestConfirmation(e) : "flushed";
			n !== "flushed" && this.retireChannel(e), n === "interrupted" && this.noteLoss();
			let { mayHaveLost: r } = this;
			if (this.mayHaveLost = n === "timeout", this.sentAt = -1e400, e && (!t || this.room.peer !== t)) throw new l("session_gone");
			if (r || n === "lost") throw new l("interrupted", "a failover, a lost connection or a slow receiver may have lost queued data");
			if (n === "timeout") throw new l("network", "the server did not take the queued data within 15 seconds");
		});
	}
	async requestConfirmation(e) {
		let { interruptions: t, room: { peer: n } } = this, r = performance.now(), i = () => !n || this.room.peer !== n || this.interruptions !== t || n.pc.sctp?.state === "closed", a = () => e.readyState === "open", o = async (e, t = uO) => {
			for (; !e() && !i() && performance.now() - r < t;) await hO();
		};
		if (await o(() => this.replies.has(e) || !a(), pO), !a() || i()) return "interrupted";
		if (this.replies.has(e)) {
			this.replies.set(e, "pending"), e.send("flush"), await o(() => this.replies.get(e) === "flushed" || this.replies.get(e) === "lost" || !a());
			let t = this.replies.get(e);
			return t === "flushed" || t === "lost" ? t : a() && !i() ? "timeout" : "interrupted";
		}
		return await o(() => e.bufferedAmount === 0), e.bufferedAmount === 0 && e.close(), await o(() => e.readyState === "closed"), i() ? "interrupted" : e.readyState === "closed" ? "flushed" : "timeout";
	}
	retireChannel(e) {
		e?.close(), this.channels.delete(sO.reliable);
	}
	noteLoss() {
		this.mayHaveLost ||= performance.now() - this.sentAt < fO;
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
		if (c?.readyState !== "open" || c.bufferedAmount > cO) return !1;
		let { epoch: u, key: d } = await this.room.exportKey(cD).catch(sD);
		if (d.fill(0), this.store.get().consent.pending.length > 0) throw new l("e2ee_consent", iD);
		if (n && this.hasJoiningRecipient(s, u, t.to)) return !1;
		let f = await s.seal(u, {
			label: c.label,
			sender: i
		}, t);
		return c.readyState === "open" && (c.send(f), e === sO.reliable && (this.sentAt = performance.now()), !0);
	}
	obtainChannel(e) {
		let t = this.room.peer?.pc;
		if (t?.connectionState !== "connected") return;
		let n = this.channels.get(e);
		if (!n || n.readyState === "closed") {
			n = t.createDataChannel(e + lD + crypto.randomUUID(), e === sO.lossy ? { maxRetransmits: 0 } : {}), n.bufferedAmountLowThreshold = cO / 2;
			let r = n;
			n.onmessage = ({ data: e }) => this.replies.set(r, e), this.channels.set(e, n);
		}
		return n;
	}
	async detectDeparture(e, t) {
		let n = performance.now() + dO, r = () => this.store.get().people.some(({ id: t }) => t === e);
		for (; r() && performance.now() < n;) await hO();
		this.received.get(e) === t && (this.received.delete(e), r() || this.endSender(e));
	}
	receive(e) {
		let { cipher: t } = this, { label: n, protocol: r } = e;
		if (!t || !Object.values(sO).some((e) => n.startsWith(e))) return;
		let i = Promise.resolve(), a = 0, o = async (e, i) => {
			for (; t.isEarly(e) && performance.now() < i;) await hO();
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
		n.startsWith(sO.reliable) && (this.received.set(r, e), e.onclose = () => void i.then(() => this.detectDeparture(r, e))), e.binaryType = "arraybuffer", e.onmessage = ({ data: e }) => {
			if (typeof e == "string" || a > lO) {
				this.dropped++;
				return;
			}
			a += e.byteLength;
			let t = performance.now() + uO;
			i = i.then(() => o(new Uint8Array(e), t)).catch(reportError);
		};
	}
}, 
// sdk/src/events.ts
_O = 1e3, vO = ({ link: e, media: t }) => ({
	signaling: e,
	media: t
});
function yO({ consent: { pending: e, adding: t } }) {
	return t ? [...e, t] : e;
}
var bO = class {
	listeners = /* @__PURE__ */ new Map();
	getState;
	constructor(e) {
		this.getState = e;
	}
	addListener(e, t) {
		let n = this.listeners.get(e) ?? /* @__PURE__ */ new Set();
		this.listeners.set(e, n.add(t));
		let r = yO(this.getState());
		return e === "consent" && r.length > 0 && queueMicrotask(() => n.has(t) && t(r)), () => n.delete(t);
	}
	emit(e, t) {
		for (let n of this.listeners.get(e) ?? []) queueMicrotask(() => n(t));
	}
	emitChanges(e, t, n) {
		e.type === "event" && e.event.type !== "lobby" && this.emit(e.event.type, e.event), t.lobby !== n.lobby && this.emit("lobby", n.lobby), (t.link !== n.link || t.media !== n.media) && this.emit("connection", vO(n)), t.soundBlocked !== n.soundBlocked && this.emit("soundBlocked", n.soundBlocked), t.encryption.mode !== n.encryption.mode && n.screen === "meeting" && this.emit("encryptionMode", n.encryption);
		for (let e of n.encryption.alarms) t.encryption.alarms.includes(e) || this.emit("encryptionAlarm", e);
		if (e.type === "consent" && (t.consent.pending !== n.consent.pending || t.consent.adding !== n.consent.adding) && (this.emit("consent", yO(n)), yO(n).length > 0 && this.warnIfUnheard("consent", () => yO(this.getState()).length > 0, iD)), t.encryption.keyHolders !== n.encryption.keyHolders) {
			let e = new Set(t.encryption.keyHolders.map((e) => e.participant));
			for (let t of n.encryption.keyHolders) !e.has(t.participant) && t.participant !== n.me && this.emit("keyHolder", t);
		}
	}
	warnIfUnheard(e, t, n) {
		setTimeout(() => {
			t() && !this.listeners.get(e)?.size && console.warn(`Sotto: ${n}`);
		}, _O);
	}
}, 
// src/lib/account/channel.ts
{ subtle: xO } = crypto, SO = {
	identify: 1,
	identity: 2,
	open: 3,
	accept: 4,
	data: 5,
	reset: 6
}, CO = {
	unknown: 1,
	identity: 2,
	version: 3,
	refused: 4,
	expired: 5,
	busy: 6
}, wO = 1, TO = 204800, EO = 7948800, ek = 16, tk = 25, nk = 16, rk = (e, t) => v(`sotto ${e} 1 ${t}`), ik = b(0, 1);
async function ak(e, t, n) {
	let r = new O(t);
	if (r.integer(1) !== SO.identity) throw D();
	let i = r.bytes16(), a = r.integer(1);
	if (a < 1 || a > 5) throw D();
	let o = Array.from({ length: a }, () => r.bytes16()), s = r.bytes16();
	r.end();
	let c = await i3(o, e.roots, n);
	if (!c?.names.includes(e.domain)) throw new l("untrusted", "certificate not trusted for the domain");
	if (!await t3(c, y(rk(e.service, "identity"), ik, i), s)) throw new l("untrusted", "invalid identity signature");
	let u = new O(i);
	if (u.integer(1) !== wO) throw D();
	let d = String.fromCharCode(...u.take(u.integer(1) + 1)), [f, p] = [u.integer(8), u.integer(8)], m = /* @__PURE__ */ new Map();
	for (let e = u.integer(1); e > 0; e--) {
		let e = u.integer(2);
		if (m.has(e)) throw D();
		m.set(e, u.bytes16());
	}
	if (u.end(), d !== e.domain) throw new l("untrusted", "identity is for a different domain");
	if (n < f * 1e3 || n >= p * 1e3 || p - f > EO) throw new l("stale", "identity out of date");
	return {
		service: e.service,
		domain: d,
		hash: await E(i),
		until: p * 1e3,
		keys: m,
		chain: o
	};
}
async function ok(e) {
	if (e.keys.has(1) && await (b6 ??= v6.generate().then(() => !0, () => !1))) return {
		suite: 1,
		kem: v6
	};
	if (e.keys.has(2)) return {
		suite: 2,
		kem: m6
	};
	throw new l("untrusted", "no common cipher suite");
}
async function sk(e, t, n) {
	let r = await n.generate(), i = y(b(SO.open, 1), b(wO, 1), b(t, 2), e.hash), { enc: a, context: o } = await s3(n, a3, e.keys.get(t), y(rk(e.service, "open"), ik, i)), s = y(i, x(a), x(await o.seal(r.publicKey))), c = await o.export(`sotto ${e.service} 1 static`, 32);
	return {
		frame: s,
		finish: (t) => ck(e.service, n, r, c, s, t)
	};
}
async function ck(e, t, n, r, i, a) {
	let o = new O(a);
	if (o.integer(1) !== SO.accept) throw D();
	let s = o.take(ek), c = o.bytes16(), u = o.take(32);
	o.end();
	let d = await lk(e, r, await (await c3(t, o3, n, c, y(rk(e, "accept"), ik, await E(i), s))).export(`sotto ${e} 1 ephemeral`, 32), i, a.slice(0, -32));
	if (!S(u, d.confirm)) throw new l("untrusted", "key confirmation failed");
	return new uk(e, s, d.binding, d.toService, d.toClient);
}
async function lk(e, t, n, r, i) {
	let a = [r, i].flatMap((e) => [b(e.length, 4), e]), o = await E(y(rk(e, "transcript"), ik, ...a)), s = await xO.importKey("raw", n, "HKDF", !1, ["deriveBits"]), c = async (n, r) => new Uint8Array(await xO.deriveBits({
		name: "HKDF",
		hash: "SHA-256",
		salt: t,
		info: y(rk(e, n), ik, o)
	}, s, 8 * r)), l = async (e) => {
		let t = await c(`${e} key`, 32), n = await xO.importKey("raw", t, "AES-GCM", !1, ["encrypt", "decrypt"]);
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
var uk = class {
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
		let t = y(b(SO.data, 1), this.id, b(this.sent++, 8));
		if (t.length + e.length + nk > TO) throw new l("too_large");
		return y(t, new Uint8Array(await xO.encrypt(this.parameters(1, this.out, t), this.out.key, e)));
	}
	async open(e) {
		let t = e.slice(0, tk);
		if (!S(t, y(b(SO.data, 1), this.id, b(this.came++, 8)))) throw D();
		try {
			return new Uint8Array(await xO.decrypt(this.parameters(2, this.in, t), this.in.key, e.slice(tk)));
		} catch {
			throw D();
		}
	}
	parameters(e, t, n) {
		let r = t.iv.slice();
		return n.slice(-8).forEach((e, t) => {
			r[t + 4] ^= e;
		}), {
			name: "AES-GCM",
			iv: r,
			additionalData: y(rk(this.service, "frame"), ik, b(e, 1), n)
		};
	}
}, 
// src/lib/account/line.ts
dk = 2e4, fk = 6e4, pk = 33e5, mk = class extends l {
	reason;
	constructor(e) {
		super(e === CO.busy ? "busy" : e === CO.version ? "unsupported_version" : "interrupted", `reset ${e}`), this.reason = e;
	}
}, hk = class {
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
		if (t[0] === SO.reset) throw new mk(t[t.length - 1] ?? 0);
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
}, gk = class {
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
		return !this.over && Date.now() - this.since < pk;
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
				let e = await this.session.open(await this.frames.expect(SO.data)), t = JSON.parse(new TextDecoder().decode(e)), n = String(t[this.id]);
				this.received++, this.waiting.get(n)?.resolve(t), this.waiting.delete(n), this.waiting.size > 0 || (clearTimeout(this.idle), this.idle = setTimeout(() => this.end(new l("interrupted", "idle")), fk));
			}
		} catch (e) {
			this.end(e instanceof l ? e : new l("sealed", String(e)));
		}
	}
}, _k = class {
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
		let n = Date.now() + dk;
		for (let r = 0;; r++) {
			let i = await yk(n, this.open()), a = i.received;
			try {
				return await yk(n, i.ask(typeof e == "function" ? await e() : e));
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
			if (!(t instanceof mk) || t.reason !== CO.identity || e > 0) throw t;
			this.peer = null;
		}
	}
	async handshake() {
		let { url: e, protocol: t, trust: n, greet: r, id: i, connect: a = (e, t) => new WebSocket(e, t) } = this.way, o = a(e, t);
		try {
			let e = new hk(o);
			await yk(Date.now() + dk, e.opened()), (!this.peer || Date.now() >= this.peer.until) && (e.send(new Uint8Array([SO.identify])), this.peer = await ak(n, await e.expect(SO.identity), Date.now()));
			let { suite: t, kem: a } = await ok(this.peer), s = await sk(this.peer, t, a);
			e.send(s.frame);
			let c = new gk(e, await s.finish(await e.expect(SO.accept)), i);
			return await r?.(c), c;
		} catch (e) {
			throw o.close(), e;
		}
	}
};
async function vk(e, t, n = (e, t) => new WebSocket(e, t)) {
	let r = new hk(n(e, t));
	try {
		return await yk(Date.now() + dk, r.opened().then(() => (r.send(new Uint8Array([SO.identify])), r.expect(SO.identity))));
	} finally {
		r.close();
	}
}
async function yk(e, t) {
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
function bk(e) {
	return e.startsWith("b_");
}
var xk = class extends l {}, Sk = class extends l {}, Ck = 6e4, wk = 1500, Tk = class {
	domain;
	asking;
	nonce = "";
	constructor(e, t, n) {
		this.domain = e.domain, this.asking = new _k({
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
		for (let r = Date.now() + Ck;;) try {
			return await this.attemptRequest(e, t, n);
		} catch (e) {
			if (!(e instanceof Sk) || Date.now() >= r) throw e;
			await new Promise((e) => setTimeout(e, wk * (1 + Math.random())));
		}
	}
	async attemptRequest(e, t, n) {
		let { status: r, headers: i, body: a } = await this.send(e, t, n), o = i["dpop-nonce"];
		if (o && (this.nonce = o), r < 400) return a;
		let { code: s } = a ?? {};
		if (s === "use_dpop_nonce" && o && n.device) {
			let r = await this.send(e, t, n);
			if (r.status < 400) return r.body;
			throw Ek(r);
		}
		throw Ek({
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
		i && (c.authorization = `DPoP ${i}`), a && (c["if-match"] = a), i && e === "POST" && (c["idempotency-key"] = v5());
		let l = await this.asking.ask(async () => {
			let a = r && await _5(r, {
				method: e,
				url: `identity://${this.domain}${t}`,
				...i ? { token: i } : {},
				...this.nonce ? { nonce: this.nonce } : {}
			});
			return {
				id: v5(),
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
function Ek({ headers: e, body: t }) {
	let { type: n, code: r = "internal", detail: i = "", cause: a, subject: o } = t ?? {};
	return n === "/problems/device-unmanaged" ? new xk(r, i) : n === "/problems/password-queue" ? new Sk(r, i) : new l(n === "/problems/sso-address-subject" ? "sso_address_subject" : r, i, 1e3 * (Number(e["retry-after"]) || 0), a, o);
}
// src/lib/account/issuer.ts
var eA = 16, tA = ({ domain: e, roots: t }) => Promise.all(t.map(async (t) => C((await E(y(v(e), b(0, 1), t))).subarray(0, eA))));
async function nA(e) {
	return (await tA(e)).join(".");
}
function rA(e) {
	return iA(e, async (e, t) => t);
}
async function iA({ known: e, pinned: t, expected: n, origin: r, connect: i }, a) {
	let o = t ? "account" : n ? "fingerprint" : "server", s = o === "fingerprint" ? await aA(e, n) : e, c = new Tk(s, r, i);
	try {
		let [, e = ""] = (await c.request("GET", "/v1/issuer")).split("."), { at: t, keys: n } = JSON.parse(new TextDecoder().decode(w(e))), r = Date.parse(t) - Date.now();
		return await a(c, {
			service: {
				domain: s.domain,
				fingerprint: await nA(s),
				basis: o
			},
			keys: n.map(w),
			clockOffsetMs: r
		});
	} finally {
		c.close();
	}
}
async function aA(e, t) {
	let n = await tA(e), r = e.roots.filter((e, r) => t.split(".").includes(n[r]));
	if (r.length === 0) throw new l("identity_changed", "the identity service does not have the expected fingerprint");
	return {
		domain: e.domain,
		roots: r
	};
}
// src/lib/account/trust.ts
async function oA(e) {
	let t = await sA(e);
	if (t?.pin === "differs") throw new l("identity_changed");
	return t?.service ?? null;
}
async function sA(e) {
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
	return cA(lA(await t.json().catch(() => null)), t.headers.get("sotto-identity-pins"));
}
async function cA(e, t) {
	if (!t || t === "none") return {
		service: e,
		pin: t ? "unset" : "absent",
		pinned: []
	};
	let [, ...n] = await dA(e), r = e.roots.filter((r, i) => t.split(" ").includes(`${e.domain}/${n[i]}`)), i = t.split(/[ /]/);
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
function lA(e) {
	let { domain: t, roots: n } = e ?? {};
	if (typeof t != "string" || !Array.isArray(n) || n.length === 0) throw new l("internal", "no identity");
	return {
		domain: t,
		roots: n.map((e) => w(String(e)))
	};
}
function uA(e, t) {
	return e.domain === t.domain && e.roots.some((e) => t.roots.some((t) => S(e, t)));
}
async function dA({ domain: e, roots: t }) {
	return [e, ...await Promise.all(t.map(async (e) => fA(await E(e))))];
}
function fA(e) {
	return T(e).toUpperCase().replace(/..(?=.)/g, "$&:");
}
// src/lib/account/kmstrust.ts
async function pA(e, t) {
	let n = await iA(e, async (e, { service: t, clockOffsetMs: n }) => {
		let r = `connector@${t.domain}.bot.invalid`, { kms: i } = await e.request("GET", `/v1/bootstrap?email=${encodeURIComponent(r)}`);
		if (!i) throw new l("no_keys");
		return {
			...lA(i),
			service: t,
			clockOffsetMs: n,
			chain: []
		};
	});
	if (!t) return n;
	try {
		let t = await vk(`${e.origin.replace(/^http/, "ws")}/kms/${n.domain}`, "sotto.kms.v1", e.connect);
		return {
			...n,
			chain: (await ak({
				service: "kms",
				domain: n.domain,
				roots: n.roots
			}, t, Date.now() + n.clockOffsetMs)).chain ?? []
		};
	} catch {
		return n;
	}
}
function mA(e, t) {
	if (!(e instanceof MediaStreamTrack) || e.kind !== t || e.readyState !== "live") throw TypeError(`want a live ${t} MediaStreamTrack`);
}
function hA(e, t = e) {
	if (e.readyState === "ended") throw new Ey("missing", "the track has ended");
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
var gA = class extends t2 {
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
			device: hA(r),
			problem: ""
		} : super.acquireDevice(e, t, n);
	}
	async acquireScreen() {
		let e = this.supplied.get("screen")?.filter(({ kind: e, readyState: t, enabled: n }) => e === "video" || t === "live" && n);
		return e ? new MediaStream(e.map((e) => hA(e))) : super.acquireScreen();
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
				mA(e, t.kind);
				let n = hA(e, t);
				return i.signal.addEventListener("abort", () => n.stop()), {
					track: n,
					stop: () => i.abort()
				};
			} catch (e) {
				throw i.abort(), n.aborted || reportError(e), e;
			}
		}).catch((e) => {
			throw new Ey("processor", e);
		});
	}
};
// sdk/src/origin.ts
function _A(e) {
	return (t) => {
		throw !(t instanceof l) || t.code !== "network" || t.retryAfterMs > 0 || !globalThis.location ? t : new l("network", `cannot connect to ${e}: check that its setting server.embedders lists "${location.origin}", that it is reachable, and that this browser trusts its certificate`);
	};
}
// src/lib/meeting/picture.ts
var vA = class {
	video;
	live;
	shown = "";
	constructor(e, t) {
		this.video = e, this.live = t, e.muted = !0, e.autoplay = !0, e.playsInline = !0;
	}
	show(e, t) {
		let n = e && t ? `${e} ${t.id}` : "";
		if (n === this.shown || (this.shown = n, this.live(!1), yA(this.video, null), !n)) return;
		yA(this.video, t);
		let r = () => this.shown === n && this.live(!0);
		"requestVideoFrameCallback" in this.video ? this.video.requestVideoFrameCallback(r) : this.video.addEventListener("playing", r, { once: !0 });
	}
};
function yA(e, t) {
	(e.srcObject instanceof MediaStream ? e.srcObject.getVideoTracks()[0] ?? null : null) !== t && (e.srcObject = t ? new MediaStream([t]) : null, t && e.play().catch(() => void 0));
}
// src/lib/meeting/sizes.ts
var bA = class {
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
			let { video: r, inside: i, pinned: a } = n, { width: o, height: s } = xA(n), c = document.pictureInPictureElement === r || i && !this.covered && document.visibilityState === "visible", l = this.other.key === t ? this.other : {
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
function xA({ video: e, width: t, height: n }) {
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
function SA(e, ...t) {
	let n = t.map((t) => e.quality[t?.id ?? ""]);
	return n.find((e) => e === "poor") ?? n.find((e) => e === "fair") ?? "good";
}
function CA(e) {
	let t = (t) => e.slots.find((e) => e.track === t)?.mid ?? "", n = [], r = [];
	for (let i of x8(e).filter(({ kind: e, presence: t }) => e !== "viewers" && t !== "elsewhere")) {
		let a = i.entry ?? {
			id: i.id,
			name: i.name,
			role: "participant",
			tracks: [],
			connected: !0
		}, o = a.id === e.me, s = (e) => a.tracks.find((t) => t.source === e), c = s("camera"), l = s("screen"), u = s("microphone"), d = o ? e.consent.pending.length > 0 : !!a.withheld, f = {
			participant: a.id,
			name: i.name,
			self: o,
			host: a.role === "host",
			connected: a.connected || o,
			hand: !!a.hand,
			...i.kind !== "person" && !S8(i) && { connector: i.kind },
			...i.kind === "telephone" && { telephone: !0 }
		};
		l && !l.muted && !o && n.push({
			...f,
			key: `${a.id}/screen`,
			kind: "screen",
			mid: t(l.id),
			video: l.id,
			muted: !1,
			speaking: !1,
			spoke: !1,
			pinned: e.pinned === `${a.id}/screen`,
			spotlight: !1,
			quality: d ? "good" : SA(e, l)
		});
		let p = o ? e.own.camera.on && !e.own.camera.busy : c !== void 0 && !c.muted, m = o ? !e.own.microphone.on || !!e.own.microphone.interrupted : u?.muted ?? !0, h = {
			...f,
			key: a.id,
			kind: "person",
			mid: p && !o ? t(c?.id ?? "") : "",
			video: p ? c?.id || "own" : "",
			muted: m,
			speaking: !m && e.speaker === a.id,
			spoke: e.spoke === a.id,
			pinned: !o && e.pinned === a.id,
			spotlight: a.spotlight ?? !1,
			quality: d ? "good" : SA(e, u, c)
		};
		o ? r.unshift(h) : r.push(h);
	}
	return [...n, ...r];
}
// sdk/src/pictures.ts
var wA = (e, t) => t === "screen" ? `${e}/screen` : e, TA = class {
	store;
	room;
	media;
	shown = /* @__PURE__ */ new Map();
	sizes = null;
	constructor(e, t, n) {
		this.store = e, this.room = t, this.media = n;
	}
	start() {
		this.sizes = new bA((e) => this.room.showing(e));
	}
	stop() {
		for (let e of this.shown.values()) e.show("", null);
		this.shown.clear(), this.sizes?.close(), this.sizes = null;
	}
	attach(e, t, n) {
		let r = wA(t, n), i = new vA(e, (t) => {
			e.style.visibility = t ? "" : "hidden";
		});
		return e.style.visibility = "hidden", this.shown.get(r)?.show("", null), this.shown.set(r, i), t !== this.store.get().me && this.sizes?.watch(r, e, e, !1), this.draw(), () => {
			i.show("", null), this.shown.get(r) === i && (this.shown.delete(r), this.sizes?.forget(r));
		};
	}
	findTrack(e, t) {
		return this.findVideo(CA(this.store.get()), wA(e, t))?.track ?? null;
	}
	draw() {
		let e = CA(this.store.get());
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
// src/lib/meeting/speakerpool.ts
EA = 8, ej = [], tj = /* @__PURE__ */ new Set(), nj = () => ej.shift() ?? document.createElement("audio");
function rj(e) {
	if (("userAgentData" in navigator || /Chrom/.test(navigator.userAgent) ? "chromium" : /Firefox/.test(navigator.userAgent) ? "firefox" : "safari") == "safari" && a2()) {
		for (; e && ej.length < EA;) ej.push(document.createElement("audio"));
		for (let t of [...tj, ...ej]) t.sinkId !== e && t.setSinkId(e).catch(() => void 0);
	}
}
(
// src/lib/pageevents.ts
function(e) {
	for (let t of [
		"click",
		"touchend",
		"keydown"
	]) globalThis.addEventListener?.(t, e, { capture: !0 });
})(() => rj(Sy("speaker")));
// src/lib/meeting/audio.ts
var ij = [
	523.25,
	659.25,
	783.99
], aj = 1400, oj = 1e3, sj = class {
	holder;
	sinks = /* @__PURE__ */ new Map();
	tracks = /* @__PURE__ */ new WeakMap();
	blocked;
	muted = !1;
	constructor(e, t) {
		this.holder = e, this.blocked = t;
	}
	sync(e) {
		for (let [t, n] of this.sinks) e.has(t) || (this.tracks.delete(n), tj.delete(n), n.srcObject = null, n.remove(), this.sinks.delete(t));
		for (let [t, n] of e) {
			let e = this.sinks.get(t) ?? this.add(t);
			this.tracks.get(e) !== n && this.attachTrack(e, n);
		}
	}
	resume() {
		this.blocked(!1);
		for (let e of this.sinks.values()) e.paused && this.play(e);
	}
	mute(e) {
		this.muted = e;
		for (let t of this.sinks.values()) t.muted = e;
	}
	async selectSpeaker(e) {
		rj(e), a2() && await document.createElement("audio").setSinkId(e), Cy("speaker", e), await Promise.all([...this.sinks.values()].map((e) => lj(e)));
	}
	async updateSpeaker() {
		let e = (await o2()).speaker.some((e) => e.id === Sy("speaker"));
		await Promise.all([...this.sinks.values()].map((t) => lj(t, e)));
	}
	async chime(e = ij) {
		let t = new AudioContext(), n = t.createMediaStreamDestination(), r = nj();
		await lj(r);
		let i = t.currentTime + .05;
		e.forEach((e, r) => {
			let a = t.createOscillator(), o = t.createGain(), s = i + r * .18;
			a.frequency.value = e, o.gain.setValueAtTime(0, s), o.gain.linearRampToValueAtTime(.22, s + .02), o.gain.exponentialRampToValueAtTime(.001, s + .9), a.connect(o).connect(n), a.start(s), a.stop(s + .9);
		}), r.srcObject = n.stream, await r.play().catch(() => void 0), await new Promise((e) => setTimeout(e, aj)), r.srcObject = null, await t.close();
	}
	add(e) {
		let t = nj();
		return tj.add(t), t.onpause = () => this.replayLater(t), t.onplaying = () => [...this.sinks.values()].some(({ paused: e }) => e) || this.blocked(!1), t.autoplay = !0, t.muted = this.muted, t.dataset.mid = e, this.holder.append(t), this.sinks.set(e, t), t;
	}
	async attachTrack(e, t) {
		this.tracks.set(e, t), await lj(e), this.tracks.get(e) === t && (e.srcObject = new MediaStream([t]), this.play(e));
	}
	replayLater(e) {
		setTimeout(() => {
			e.paused && this.tracks.get(e)?.readyState === "live" && (document.hidden || this.play(e), e.paused && this.replayLater(e));
		}, oj);
	}
	play(e) {
		e.play().catch((e) => {
			e instanceof DOMException && e.name === "NotAllowedError" && this.blocked(!0);
		});
	}
}, cj = /* @__PURE__ */ new WeakMap();
async function lj(e, t = !0) {
	if (!a2()) return;
	let n = Promise.resolve(cj.get(e)).then(() => {
		let n = t ? Sy("speaker") : "";
		return n === e.sinkId ? void 0 : e.setSinkId(n);
	}).catch(() => void 0);
	cj.set(e, n), await n, cj.get(e) !== n && await cj.get(e);
}
// sdk/src/playback.ts
var uj = (e, t) => `${e}/${t}`, dj = class extends sj {
	volumes = /* @__PURE__ */ new Map();
	container;
	store;
	constructor(e, t) {
		super(e, (e) => t.dispatch({
			type: "sound",
			blocked: e
		})), this.container = e, this.store = t;
	}
	sync(e) {
		super.sync(e), this.volumes.size > 0 && this.applyVolumes();
	}
	applyVolumes() {
		let { slots: e, people: t } = this.store.get(), n = new Map(t.flatMap(({ id: e, tracks: t }) => t.map((t) => [t.id, uj(e, t.source)])));
		for (let t of this.container.querySelectorAll("audio")) {
			let r = e.find(({ mid: e }) => e === t.dataset.mid)?.track ?? "", i = this.volumes.get(n.get(r) ?? "") ?? 1;
			t.volume = i, t.muted = i === 0;
		}
	}
}, 
// sdk/src/recording.ts
fj = 6e4, pj = 2e3, mj = /* @__PURE__ */ new Set([
	"bad_request",
	"forbidden",
	"not_found",
	"connector_uncertified"
]), hj = {
	off: "the server has no recording connector; it needs the program sotto with recording.enabled",
	unapproved: "the recording connector has not been approved; see `sotto kms approve`",
	unencrypted: "the meeting is not end-to-end encrypted"
}, gj = class {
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
			n = setTimeout(() => this.abandon(i, new l("unavailable", "the recording did not start within a minute")), fj), this.room.startRecording(!0).then((e) => {
				e && this.finish(i, new l("unavailable", hj[e] ?? "the recording connector does not respond"));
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
		let o = n.members.find((t) => u8(t) && t.connector?.admittedBy === e)?.participant ?? "";
		o !== a.connector && (a.connector = o, o && this.deliverKey(a, o));
	}
	async deliverKey(e, t) {
		for (; this.attempt === e && e.connector === t;) try {
			return await this.room.sendFileKey(t, e.id, e.fileKey), e.hasKey = !0, this.followRecorder();
		} catch (t) {
			if (mj.has(d(t).code)) return this.abandon(e, t);
			await new Promise((e) => setTimeout(e, pj));
		}
	}
	abandon(e, t) {
		this.attempt === e && this.room.stopRecording().catch(() => void 0), this.finish(e, t);
	}
	finish(e, t) {
		this.attempt === e && (this.attempt = this.room.recordingKey = null), e.fileKey.fill(0), e.reject(t);
	}
}, 
// sdk/src/tracks.ts
_j = [
	"microphone",
	"camera",
	"screen"
], vj = 1e3;
function yj(e, t = [..._j, "screen-audio"]) {
	if (!t.includes(e)) throw TypeError(`source ${e}: want one of ${t.join(", ")}`);
}
var bj = class {
	parts;
	subscriptions = /* @__PURE__ */ new Map();
	subscribing = Promise.resolve();
	constructor(e) {
		this.parts = e;
	}
	async publish(e, t, n) {
		let { store: r, media: i, publishing: a } = this.parts;
		yj(e, n ? ["screen"] : _j), mA(t, e === "microphone" ? "audio" : "video"), n && mA(n, "audio");
		for (let t of n ? [e, "screen-audio"] : [e]) if (!u2(r.get(), t)) throw new l("forbidden", `the token does not allow the source ${t}`);
		let o = n ? [t, n] : [t];
		if (i.supplied.set(e, o), this.closeSource(e), this.followTracks(e, t, o), e !== "screen" && t.enabled || await a.set(e, !1), t.enabled && (i.supplied.get(e) === o && await a.set(e, !0), !r.get().own[e].on)) throw new l("interrupted", `the source ${e} was turned off or refused`);
	}
	async unpublish(e) {
		yj(e, _j), this.parts.media.supplied.delete(e), this.closeSource(e), await this.parts.publishing.set(e, !1);
	}
	async setProcessor(e, t) {
		yj(e, ["microphone", "camera"]), t ? this.parts.media.processors.set(e, t) : this.parts.media.processors.delete(e), await this.parts.publishing.reopen(e);
	}
	async setSubscribed(e, t, n) {
		let { store: r, room: i } = this.parts;
		if (yj(t), n && !u2(r.get(), "subscribe")) throw new l("forbidden", "the token does not allow subscribing");
		let a = this.subscribing.then(async () => {
			this.subscriptions.set(uj(e, t), n), i.subscribe();
			let r = this.findTrackId(e, t);
			!n && r && i.peer && await i.ask("unsubscribe", { tracks: [r] });
		});
		this.subscribing = a.catch(() => void 0), await a;
	}
	setVolume(e, t, n) {
		if (yj(t, ["microphone", "screen-audio"]), !(n >= 0 && n <= 1)) throw RangeError("the volume must be from 0 to 1");
		this.parts.playback.volumes.set(uj(e, t), n), this.parts.playback.applyVolumes();
	}
	async measure(e, t) {
		yj(t);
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
		await new Promise((e) => setTimeout(e, vj));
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
		let t = u2(e, "subscribe") ? e.people.filter(({ id: t }) => t !== e.me) : [], n = (e, t) => this.subscriptions.get(uj(e, t)) ?? this.parts.autoSubscribe;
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
};
// sdk/src/meeting.ts
async function xj(e) {
	let t = new Sj(e);
	return await t.join(), t;
}
var Sj = class {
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
	events = new bO(() => this.store.get());
	pictures;
	wished;
	server;
	allowsPlaintext;
	recorder;
	pass;
	constructor({ server: e, token: t, name: n, microphone: r = !1, camera: i = !1, data: a = !1, autoSubscribe: o = !0, codec: s = "", encryption: c, plaintext: u = !1, identityFingerprint: d = "", rejoinToken: f = "" }) {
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
		})(nx(n, "en"), ST);
		this.store = {
			get: p,
			subscribe: m,
			dispatch: (e) => this.act(e, h)
		}, h({
			type: "encryption",
			update: { set: { pin: c ?? "" } }
		}), this.media = new gA((e) => void this.tracks.handleEnded(e));
		let g = navigator.mediaCapabilities;
		this.publishing = new h2(this.store, this.media, {
			codec: s,
			scalability: _T(s, g?.encodingInfo.bind(g)),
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
				r && T2(r, n), t.restrictCodec(e);
			}, o = (e) => {
				if (e.people === n) return;
				n = e.people;
				let o = n.some((e) => e.video?.codecs) && function(e, t) {
					let n = e.flatMap(({ video: e }) => Array.isArray(e?.codecs) ? [{
						maxPixels: 0,
						maxBitrate: 0,
						...e,
						codecs: e.codecs
					}] : []), r = (e) => n.filter((t) => t.codecs.includes(e)).length, i = ["vp8", "h264"].filter((e) => t.includes(e)), a = Math.max(1, ...i.map(r)), o = i.filter((e) => r(e) === a), s = n.filter((e) => e.maxBitrate >= S2 && x2.some((t) => t.width * t.height <= e.maxPixels)), c = x2.find(({ width: e, height: t }) => s.every((n) => e * t <= n.maxPixels));
					return !c || s.length === 0 || o.length === 0 ? { codecs: o } : {
						codecs: o,
						screen: {
							...c,
							bitrate: Math.round(C2 * Math.min(...s.map((e) => e.maxBitrate)))
						}
					};
				}(n, RTCRtpSender.getCapabilities("video")?.codecs.map(({ mimeType: e }) => e.toLowerCase().replace("video/", "")) ?? []), s = o ? JSON.stringify([o, t.trackFor("screen")?.id]) : "";
				s !== r && (r = s, clearTimeout(i), o ? a(o) : i = setTimeout(() => a({ codecs: [] }), w2));
			};
			e.subscribe(o), o(e.get());
		}(this.store, this.publishing), this.speakers.hidden = !0, this.sinks = new dj(this.speakers, this.store), this.stay = new hT(this.store, this.publishing, this.sinks, {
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
					let e = await oA((e, t) => fetch(n + String(e), t));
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
					fetchIssuer: async () => rA(await r()),
					fetchKmsTrust: async (e) => pA(await r(), e)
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
			...ES,
			recordingOver: (e) => this.events.emit("recordingEnded", { reason: e || "stopped" })
		}), this.pictures = new TA(this.store, this.stay, this.media), this.tracks = new bj({
			store: this.store,
			room: this.stay,
			media: this.media,
			publishing: this.publishing,
			playback: this.sinks,
			autoSubscribe: o
		}), this.captions = new rD({
			store: this.store,
			room: this.stay,
			publishing: this.publishing
		}), this.recorder = new gj(this.store, this.stay), this.channels = new gO(this.store, this.stay, a), this.data = new oO(this.channels), m((e) => {
			this.pictures.draw(), pE(e.screen === "meeting"), this.events.emit("change", this);
		});
	}
	join() {
		let { signal: e } = this.queuedJoins;
		return this.leaving ? this.leaving.then(() => e.aborted ? Promise.reject(new l("interrupted")) : this.join()) : this.joining ??= this.enter();
	}
	async enter() {
		this.pictures.start(), this.life = new AbortController();
		let { signal: e } = this.life;
		oE(() => this.stay.checkConnection(), e), addEventListener("online", () => this.stay.networkChanged(), { signal: e }), addEventListener("pagehide", () => {
			this.stay.leave(!0), this.disconnect();
		}, { signal: e }), navigator.mediaDevices?.addEventListener("devicechange", () => void this.sinks.updateSpeaker(), { signal: e }), document.body.append(this.speakers), this.publishing.applyToken("");
		for (let e of ["microphone", "camera"]) this.wished[e] && this.set(e, !0);
		try {
			let t = !this.allowsPlaintext && !!globalThis.RTCPeerConnection && !await Cv();
			if (e.aborted) throw new l("interrupted");
			if (t) throw new l("e2ee_unsupported", aD);
			await this.stay.enter().catch(_A(this.server));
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
		await cE(this.channels.flush()).catch((e) => console.warn("Sotto: data messages may be lost, because the meeting was left", e)), this.leaving = null, e.aborted || this.disconnect();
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
		return x8(this.store.get());
	}
	get people() {
		return this.store.get().people.filter(rx);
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
		return vO(this.store.get());
	}
	get encryption() {
		return this.store.get().encryption;
	}
	get pendingConsent() {
		return yO(this.store.get());
	}
	get own() {
		return this.store.get().own;
	}
	set(e, t) {
		return t && !u2(this.store.get(), e) ? Promise.reject(new l("forbidden", `the token does not allow the source ${e}`)) : this.publishing.set(e, t);
	}
	devices() {
		return o2();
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
		return this.stay.ask(e, t).catch(sD);
	}
	exportKey(e) {
		return this.stay.exportKey(e).catch(sD);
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
		this.channels.handleAction(e), this.events.emitChanges(e, n, r), this.allowsPlaintext && r.lobby && r.unencryptedWait !== n.unencryptedWait && (r.unencryptedWait === "host" && this.stay.joinUnencrypted(), r.unencryptedWait === "guest" && this.events.warnIfUnheard("lobby", () => this.store.get().lobby !== "", oD)), e.type === "over" && this.end(r);
	}
	end({ over: e, problem: t }) {
		this.tracks.reset(), this.captions.stop(), this.media.closeAll(), this.pictures.stop(), this.joining = null, this.life.abort(), this.speakers.remove(), this.events.emit("over", {
			over: e,
			code: t
		});
	}
};
for (let [e, { prototype: t }] of Object.entries({
	Meeting: Sj,
	Tracks: bj,
	DataExchange: oO,
	Captions: rD
})) Object.defineProperty(t, Symbol.toStringTag, { value: e });
// sdk/src/links.ts
async function Cj({ server: e, room: t, hostToken: n }) {
	return (await function(e, t, n) {
		return m("POST", e, t, n);
	}(new URL(`/api/v1/meetings/${encodeURIComponent(t)}/reset-links`, e).href, { hostToken: n }).catch(_A(e))).hostToken;
}
// src/lib/account/accountstate.ts
var wj = {
	service: "unknown",
	user: null,
	device: "",
	fingerprint: "",
	ended: "",
	changed: null
}, 
// src/lib/account/enrollment.ts
Tj = 18e5, Ej = class {
	last = {
		subject: "",
		at: 0
	};
	async enrollKey(e, t, n = "", r) {
		let i = n + t.jwk.x;
		!n || i === this.last.subject && Date.now() - this.last.at < Tj || (await e.request("PUT", "/v1/session/enrollment", {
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
function eM(e, t, n = globalThis) {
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
var tM = 100, nM = 20, rM = class {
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
		if (!this.collecting || this.collecting.uris.length === tM) {
			let e = [];
			this.collecting = {
				uris: e,
				results: this.sendBatch(e)
			};
		}
		return this.collecting.uris.push(e), this.collecting.results;
	}
	async sendBatch(e) {
		return await new Promise((e) => setTimeout(e, nM)), this.collecting?.uris === e && (this.collecting = null), this.sendMany(e);
	}
}, 
// src/lib/account/kms.ts
iM = {
	400: "bad_request",
	401: "unauthorized",
	403: "forbidden",
	404: "not_found",
	409: "conflict",
	428: "unconfirmed",
	429: "busy",
	499: "interrupted",
	503: "busy"
}, aM = class {
	caller;
	asking;
	fetchKey;
	markDirect;
	shown = "";
	refused = "";
	constructor(e, t, n, r) {
		this.caller = n, this.markDirect = function(e, t) {
			let n = `kms://${e}/resources/`, r = (e) => e.slice(n.length).replaceAll("-", ""), i = new rM(n, async (e) => {
				let { resourceIds: n = "" } = await t("/resources", {
					mark: "direct",
					resourceIds: C(Uint8Array.from(e.map(r).join("").match(/../g) ?? [], (e) => parseInt(e, 16)))
				}), i = new Set(T(w(String(n))).match(/.{32}/g));
				return new Map(e.filter((e) => i.has(r(e))).map((e) => [e, !0]));
			});
			return (e) => i.request(e, () => t(e, { mark: "direct" }));
		}(e.domain, (e, t) => this.ask("update", e, t)), this.fetchKey = function(e, t) {
			let n = new rM(`kms://${e}/keys/`, async (e) => {
				let n = (await t("/keys", { keyUris: e })).keys;
				return new Map(n?.map((e) => [e.uri, e]));
			});
			return (e) => n.request(e, async () => (await t(e)).key);
		}(e.domain, (e, t) => this.ask("retrieve", e, t)), this.asking = new _k({
			url: `${t.replace(/^http/, "ws")}/kms/${e.domain}`,
			protocol: "sotto.kms.v1",
			id: "requestId",
			trust: {
				service: "kms",
				...e
			},
			greet: (e) => this.greet(e),
			...r ? { connect: r } : {}
		});
	}
	async createKeys(e, t) {
		return uM(await this.ask("create", "/keys", {
			count: e,
			...t ? { resourceUri: t } : {}
		}));
	}
	async key(e) {
		return dM((await this.ask("retrieve", e)).key);
	}
	async derivationKey(e) {
		let { jwk: t, resourceUri: n = "", ...r } = await this.fetchKey(e), i = w(t.k ?? ""), a = await crypto.subtle.importKey("raw", i, "HKDF", !1, ["deriveKey"]);
		return i.fill(0), {
			resourceUri: n,
			key: a,
			origin: r
		};
	}
	async bindKey(e, t) {
		return dM((await this.ask("update", e, { resourceUri: t })).key);
	}
	async createResource(e) {
		let t = await this.ask("create", "/resources", { ...e });
		return this.whole(t).catch(() => ({
			...sM(t),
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
			...sM(r),
			changes: r.changes ?? []
		};
	}
	async followGroup(e, t) {
		await this.ask("update", `${e}/group`, t ? { groupId: t } : {});
	}
	async resourceKeys(e, t = {}) {
		return uM(await this.ask("retrieve", `${e}/keys`, t));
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
			requestId: v5(),
			method: "create",
			uri: "/commands",
			command: e
		}, !1), [, n, r] = /^([a-z_]+): (.*)$/s.exec(String(t.reason ?? "")) ?? [];
		if (n) throw new l(n, r);
		return String(oM(t).output);
	}
	close() {
		this.asking.close();
	}
	disableKeepAlive() {
		this.asking.disableKeepAlive();
	}
	async whole(e) {
		let t = sM(e), n = [...t.authorizations];
		for (let { more: r } = e; r && n.length > 0;) {
			let e = await this.ask("retrieve", t.uri, { afterUri: n.at(-1).uri }), i = sM(e).authorizations;
			if (n.push(...i), n.length > cM) throw new l("internal", `more than ${cM} users`);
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
			requestId: v5(),
			...e
		}, n = await this.reach(t);
		return n.status === 499 ? (this.asking.close(), oM(await this.reach(t))) : oM(n);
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
		let { id: t, device: n, token: r } = this.caller, i = await r(this.refused), a = C(await function(e, t) {
			return g5(e, y(v("sotto kms 1 client"), b(0, 1), t));
		}(n, e.session.binding)), o = await e.ask({
			requestId: v5(),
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
		this.refused = o.status === 401 ? i : "", oM(o), this.shown = i;
	}
};
function oM(e) {
	let t = Number(e.status);
	if (t < 400) return e;
	let n = String(e.reason ?? ""), [r = "", i] = /^(daily_limit|unknown_account|account_gone): /.exec(n) ?? [];
	throw new l(i ?? iM[t] ?? "internal", n.slice(r.length));
}
var sM = (e) => ({
	...lM,
	...e.resource
}), cM = 5e4, lM = {
	keyUris: [],
	authorizations: []
}, uM = (e) => Promise.all((e.keys ?? []).map(dM));
async function dM(e) {
	let { jwk: t, ...n } = e;
	return {
		...n,
		key: t ? await crypto.subtle.importKey("jwk", t, "AES-GCM", !1, ["encrypt", "decrypt"]) : null
	};
}
// src/lib/account/pending.ts
var fM = class {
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
		return this.reserved ??= await m5(), this.reserved;
	}
	async start() {
		this.withheld = null, this.device = this.reserved ?? await m5();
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
			for (let e of ty) await this.host.vault.delete(e);
			await this.host.openSession(e, t);
		}
	}
}, 
// src/lib/account/wipe.ts
pM = "/v1/session/wipe", mM = class {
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
		for (let e of t) if (e && (await this.host.request("GET", pM, { device: e })).pending) return !0;
		return !1;
	}
	async wipe() {
		let { vault: e } = this.host;
		await this.host.erase();
		for (let t of [...ty, "hosts"]) await e.delete(t);
		for (let { device: e } of await this.listRetiredKeys()) await this.host.request("PUT", pM, { device: e });
		await e.delete("retiredKeys"), this.host.finish();
	}
}, 
// src/lib/account/agent.ts
hM = 1e4, gM = 2e3, _M = 6e5, vM = 1500, yM = 6e4, bM = /^\/api\/v1\/(?!messaging\/(?!phone))/, xM = class {
	pendingSignIn;
	confirmationHost;
	with;
	state = wj;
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
	enrollment = new Ej();
	learning = null;
	constructor(e) {
		this.with = e, this.wipe = new mM({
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
		}, this.pendingSignIn = new fM({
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
		let n = await m5(), r = {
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
		let n = await m5(), r = {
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
		}), { domain: r, roots: i } = await this.learn(), a = (await SM(i)).join(".");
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
		let r = e.split("."), i = await SM(n.roots), a = n.roots.filter((e, t) => r.includes(i[t]));
		a.length === 0 || t && t !== n.domain ? await this.doubt([...t ? [t] : [], ...r.map((e) => fA(w(e)))], n) : a.length < n.roots.length && this.trust({
			domain: n.domain,
			roots: a
		});
	}
	async authorization(e, t, n = null) {
		if (!this.kept) return null;
		let r = n && !n.nonce ? n.authorization.replace("DPoP ", "") : "", { grant: i, device: a } = await (bM.test(t) ? r ? this.refreshTokens(r) : this.refreshIfReachable() : this.fresh(r)), o = (this.with.appliance ?? this.with.origin) + t;
		return {
			authorization: `DPoP ${i.cloudToken}`,
			dpop: await _5(a, {
				method: e,
				url: o,
				token: i.cloudToken,
				...n?.nonce ? { nonce: n.nonce } : {}
			})
		};
	}
	async proveLeaf(e) {
		let { kept: t } = this;
		return !t?.grant.attestation || Date.now() > t.renewAt + _M ? null : S5(t.device, t.grant.attestation, e);
	}
	async fetchIssuer(e) {
		return rA(await this.describeIssuerSource(e));
	}
	async fetchKmsTrust(e, t = !0) {
		return pA(await this.describeIssuerSource(e), t);
	}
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
		if (!(Date.now() - this.checked < hM)) {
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
		if (!(!this.kept?.grant.idleSeconds || e - this.lastActivity < gM)) {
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
		let { kms: n } = await this.organisation(e);
		if (!n) throw new l("no_keys");
		let r = new aM(lA(n), this.with.origin, t, this.with.connect);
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
		let e = await sA(this.with.fetch);
		if (!e) throw this.show({ service: "none" }), new l("no_accounts");
		let { service: t, pin: n, pinned: r } = e;
		if (n === "differs") throw this.show({
			service: "there",
			changed: {
				known: r,
				offered: await dA(t),
				isPinned: !0
			}
		}), new l("identity_changed");
		let i = await this.with.vault.get("trust");
		this.known || this.trust(i ?? t), n === "matches" && i && uA(i, t) && (this.trust(t), await this.with.vault.put("trust", t)), n === "unset" && !i && this.show({ unverifiedService: await dA(this.known) });
		let a = this.known;
		return uA(a, t) || await this.doubt(await dA(a), t), this.show({ service: "there" }), a;
	}
	async doubt(e, t) {
		let n = {
			known: e,
			offered: await dA(t)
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
		return this.identity ??= new Tk(r, this.with.origin, this.with.connect), this.identity.request(e, t, n);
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
		let e = vM - (this.refreshDueSince && Date.now() - this.refreshDueSince);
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
					providerRetryAt: Date.now() + yM
				}), ["unauthorized", "sign_in_failed"].includes(d(t).code) && (await this.end(t instanceof xk ? "unmanaged" : Date.now() >= this.findIdleDeadline(e) ? "idle" : "revoked"), this.wipe.check()), t;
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
		if (bk(e.user.id)) return CM(await this.request("POST", "/v1/session/key", {
			body: { id: e.user.id },
			device: t
		}), t, n);
		let r = e.idleSeconds ? Math.max(n, this.lastActivity) : Date.now(), i = Math.floor((Date.now() - r) / 1e3), a = `/v1/session/refresh${i > 0 ? `?idleSeconds=${i}` : ""}`;
		return CM(await this.request("POST", a, {
			body: { refreshToken: e.refreshToken },
			device: t
		}), t, r);
	}
	async begin(e, t) {
		await this.with.vault.put("trust", this.known), await this.loadFingerprint(), await this.with.vault.delete("lock"), await this.keep(CM(e, t, Date.now()));
	}
	async keep(e) {
		return await this.with.vault.put("session", e), this.take(e), this.with.tell(), e;
	}
	async end(e) {
		await this.wipe.retireKey(), await this.with.vault.get("session") && await this.with.vault.delete("hosts"), await this.with.vault.delete("session");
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
			this.timer = setTimeout(() => this.plan(), hM), this.refreshTokens().catch(() => void 0);
		}, Math.max(0, Math.min(i, r ? t : n) - Date.now()));
	}
	async loadFingerprint() {
		let e = await this.with.vault.get("trust");
		e && this.state.unverifiedService && (this.trust(e), this.show({ unverifiedService: null })), this.state = {
			...this.state,
			fingerprint: e ? await nA(e) : ""
		};
	}
	show(e) {
		this.state = {
			...this.state,
			...e
		}, this.with.changed(this.state);
	}
}, SM = (e) => Promise.all(e.map(async (e) => C(await E(e))));
function CM(e, t, n) {
	return {
		grant: e,
		device: t,
		seen: n,
		renewAt: Date.now() + 800 * e.expiresIn,
		providerDueAt: e.providerExpiresIn && Date.now() + 1e3 * e.providerExpiresIn
	};
}
// src/lib/account/confirmationservice.ts
async function wM(e, t, n = {}) {
	return JSON.parse(await e.runCommand({
		name: t,
		bearer: "-",
		input: JSON.stringify(n)
	}));
}
var TM = class {
	host;
	triedCode = "";
	constructor(e) {
		this.host = e;
	}
	async readOwn() {
		let e = await this.host.vault.get("session");
		if (!e || !function(e) {
			return new TextDecoder().decode(w(e.split(".")[1] ?? "")).includes("\"unc\":");
		}(e.grant.kmsToken)) return null;
		let { code: t, cause: n = "", address: r = "" } = await wM(await this.host.keys(), "get-sign-in");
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
		if (!await this.useConfirmer((e) => wM(e, "confirm-own-sign-in", { code: t }))) throw new l("wrong_code");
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
				if ((await wM(r, "get-sign-in")).waiting === 0) continue;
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
EM = class {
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
eN = "/api/v1/messaging", tN = 65536, nN = 1e4, rN = 1e3, iN = (e) => /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(e), aN = (e) => e.slice(e.lastIndexOf("@") + 1), oN = ({ domain: e, id: t }) => `kms://${e}/resources/${t}`, sN = (e, t) => e.includes(t) || e.includes("all@mention.invalid"), 
// src/lib/messaging/activity.ts
cN = 3e3, lN = 5e3, uN = (e, t) => `${e}/${t}`, dN = class {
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
			key: uN(e, t),
			at: Date.now()
		};
		n.key === this.announced.key && n.at - this.announced.at < cN || (this.announced = n, this.socket.send({
			type: "typing",
			space: e,
			thread: t
		}));
	}
	listTyping(e, t = 0) {
		return [...this.typists.get(uN(e, t))?.keys() ?? []];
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
		let i = uN(e, t), a = this.typists.get(i) ?? /* @__PURE__ */ new Map();
		clearTimeout(a.get(n)), r ? a.set(n, setTimeout(() => this.noteTyping(e, t, n, !1), lN)) : a.delete(n), a.size > 0 ? this.typists.set(i, a) : this.typists.delete(i), this.changed();
	}
	reset() {
		this.states.clear();
	}
}, 
// src/lib/namesakes.ts
fN = /[\p{Default_Ignorable_Code_Point}\s\u2800\u{1d159}]/gu, pN = new Map(Object.entries({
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
function mN(e) {
	return [...e.normalize("NFKD").replace(fN, "").replace(/[\u0300-\u036f\p{P}]/gu, "")].map((e) => pN.get(e) ?? e).join("").toLowerCase();
}
var hN = class {
	bearers = /* @__PURE__ */ new Map();
	add(e, t) {
		let n = mN(t);
		this.bearers.set(n, (this.bearers.get(n) ?? /* @__PURE__ */ new Set()).add(e));
	}
	isAmbiguous(e) {
		return (this.bearers.get(mN(e))?.size ?? 0) > 1 || function(e) {
			let t = /\p{sc=Latin}/u.test(e) && /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}]/u.test(e), n = /[\u115f\u1160\u2800\u3164\uffa0\u{1d159}]| {2}|(?:^|[\p{sc=Latin} ])\p{Default_Ignorable_Code_Point}/u.test(e);
			return t || n || /@\S+\.\S/.test(e.normalize("NFKC")) || !mN(e);
		}(e);
	}
}, 
// src/lib/messaging/transport.ts
gN = 3e4, _N = 1e3, vN = 4e3, yN = 6, bN = /* @__PURE__ */ new Set([
	"network",
	"interrupted",
	"busy",
	"rate_limited",
	"unavailable",
	"internal",
	"browser_storage",
	"stale_epoch",
	"use_dpop_nonce"
]), Z = (e, t) => d(e).code === t, xN = (e) => bN.has(d(e).code);
function SN(e) {
	return Math.min(200 * 2 ** e, vN) * (.5 + Math.random() / 2);
}
async function Q(e) {
	for (let t = 0;; t++) try {
		return await e();
	} catch (e) {
		if (!xN(e) || t + 1 === yN) throw e;
		await new Promise((e) => setTimeout(e, SN(t)));
	}
}
var CN = class {
	backend;
	nonce = "";
	onOverdue;
	constructor(e) {
		this.backend = e;
	}
	watchRequest(e) {
		let t = setTimeout(() => this.onOverdue?.(), _N);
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
		let i = await this.authorize(e, t, r), a = await fetch(this.backend.origin + eN + t, {
			signal: AbortSignal.timeout(gN),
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
		let r = await this.backend.agent.authorization(e, eN + t, n ?? (this.nonce ? {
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
wN = "@xmpp.invalid", TN = 256, EN = (e) => e.endsWith(wN);
function eP(e) {
	let t = e.normalize("NFKC").trim().toLowerCase().replace(/^xmpp:|\.?(\/.*)?$/g, "");
	if (!/^[^\s\p{C}"&':<>@]+@[\p{L}\p{M}\d-]+(\.[\p{L}\p{M}\d-]+)*$/u.test(t)) return "";
	let n = `x_${encodeURIComponent(t).replace(/[!()*~]/g, (e) => `%${e.charCodeAt(0).toString(16)}`).toLowerCase().replaceAll("%", ":")}${wN}`;
	return n.length > TN ? "" : n;
}
function tP(e) {
	try {
		let t = decodeURIComponent(e.slice(2, -13).replaceAll(":", "%"));
		return EN(e) && eP(t) === e ? t : "";
	} catch {
		return "";
	}
}
// src/lib/messaging/directory.ts
var nP = 200, rP = 320, iP = 16, aP = 5e3, oP = class {
	revision = 0;
	services;
	suffix;
	cache = /* @__PURE__ */ new Map();
	restored = /* @__PURE__ */ new Map();
	requested = /* @__PURE__ */ new Set();
	expired = /* @__PURE__ */ new Set();
	namesakes = new hN();
	withSharedName = /* @__PURE__ */ new Set();
	batch = [];
	constructor(e) {
		this.services = e, this.suffix = `@${aN(e.backend.account)}`;
	}
	async find(e) {
		return this.remember(await Q(() => this.services.backend.agent.findPeople(e)));
	}
	async findMany(e, t) {
		return this.remember(await this.services.backend.agent.findPeople(e, 100, t));
	}
	async lookUp(...e) {
		let t = e.filter((e) => e.length <= rP && !EN(e)).map((e) => e.endsWith(this.suffix) ? e.slice(0, -this.suffix.length) : e), n = e.filter(tP).map((e) => ({
			account: e,
			name: tP(e),
			email: ""
		}));
		for (let e of n) this.cache.set(e.account, e);
		for (let e = 0; e < t.length; e += nP) n.push(...this.remember(await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + nP)))));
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
		for (let e = 0; e < t.length; e += nP) {
			let r = await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + nP)));
			for (let e of r) e.removed || n.delete(e.id);
		}
		return [...n].map((e) => e + this.suffix);
	}
	lookUpBatch() {
		let { batch: e } = this;
		this.batch = [];
		let t = [.../* @__PURE__ */ new Set([this.suffix.slice(1), ...e.map(aN)])].slice(0, iP), n = (e) => t.indexOf(aN(e));
		for (let t of new Set(e.map(n))) {
			let r = e.filter((e) => n(e) === t);
			this.lookUp(...r).catch(() => setTimeout(() => {
				for (let e of r) this.requested.delete(e), this.cache.has(e) && this.expired.add(e);
				this.services.changed();
			}, aP));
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
sP = 2 ** 31, cP = 4 << 20, lP = 12, uP = 255, dP = (e) => Math.max(1, Math.ceil(e / cP));
function fP(e) {
	let [t, n] = [16, 32].map((e) => crypto.getRandomValues(new Uint8Array(e)));
	return {
		id: T(t),
		key: btoa(String.fromCharCode(...n)),
		size: e
	};
}
function pP(e = []) {
	return e.flatMap(({ id: e, preview: t }) => t ? [e, t.id] : [e]);
}
function mP(e) {
	let t = [...e.replace(/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}/\\]/gu, "_").trim()], n = t.length > uP ? [
		...t.slice(0, 234),
		"…",
		...t.slice(-20)
	] : t;
	return n.every((e) => e === ".") ? "file" : n.join("");
}
var hP = (e) => typeof e == "object" && e ? e : {}, gP = (e, t, n) => typeof e == "number" && Number.isInteger(e) && e >= t && e <= n;
function _P(e) {
	let { id: t, key: n, size: r } = hP(e);
	return typeof t == "string" && /^[0-9a-f]{32}$/.test(t) && typeof n == "string" && /^[A-Za-z0-9+/]{43}=$/.test(n) && gP(r, 0, sP) ? {
		id: t,
		key: n,
		size: r
	} : null;
}
function vP({ id: e, size: t }, n) {
	return y(...["sotto messaging 1 file", e].map(v).flatMap((e) => [b(e.length, 4), e]), b(t, 8), b(n, 8));
}
var yP = ({ key: e }, t) => crypto.subtle.importKey("raw", w(e), "AES-GCM", !1, [t]);
async function bP(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(lP));
	return y(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: vP(e, t)
	}, await yP(e, "encrypt"), n)));
}
async function xP(e, t, n) {
	let r = {
		name: "AES-GCM",
		iv: n.subarray(0, lP),
		additionalData: vP(e, t)
	}, i = await crypto.subtle.decrypt(r, await yP(e, "decrypt"), n.subarray(lP)).catch(() => null);
	if (i?.byteLength !== Math.min(4194304, e.size - t * 4194304)) throw new l("file_damaged", `chunk ${t} fails authentication`);
	return new Uint8Array(i);
}
// src/lib/messaging/envelope.ts
var SP = "sotto messaging 1", CP = 128, wP = 12, TP = 16, EP = 64;
function eF({ purpose: e, resource: t, key: n, sender: r, message: i = "", thread: a = 0, revision: o = 0 }) {
	return y(...[
		SP,
		e,
		t,
		n,
		r,
		i
	].map(v).flatMap((e) => [b(e.length, 4), e]), b(a, 8), b(o, 8));
}
function tF(e) {
	let t = {
		name: "HKDF",
		hash: "SHA-256",
		salt: /* @__PURE__ */ new Uint8Array(),
		info: v(`${SP} content`)
	};
	return crypto.subtle.deriveKey(t, e, {
		name: "AES-GCM",
		length: 256
	}, !1, ["encrypt", "decrypt"]);
}
async function nF(e) {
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
function rF(e) {
	let t = v(JSON.stringify(e)), n = new Uint8Array(Math.ceil(t.length / CP) * CP).fill(32);
	return n.set(t), n;
}
async function iF(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(wP)), i = await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: eF(t)
	}, e, rF(n));
	return btoa(Array.from(y(r, new Uint8Array(i)), (e) => String.fromCharCode(e)).join(""));
}
function aF(e) {
	let t = new TextDecoder("utf-8", { ignoreBOM: !0 }).decode(e), n;
	try {
		n = JSON.parse(t);
	} catch {
		return null;
	}
	let r = 0;
	for (let e of t.replace(/"(?:[^"\\]|\\.)*"/g, "")) {
		if ("[{".includes(e) && ++r > EP) return null;
		"]}".includes(e) && r--;
	}
	return typeof n == "object" && !Array.isArray(n) ? n : null;
}
async function oF(e, t, n) {
	try {
		let r = w(n), i = {
			name: "AES-GCM",
			iv: r.subarray(0, wP),
			additionalData: eF(t)
		};
		return aF(await crypto.subtle.decrypt(i, e, r.subarray(wP)));
	} catch {
		return null;
	}
}
// src/lib/messaging/quote.ts
var sF = (e) => Number.isSafeInteger(e) && Number(e) >= 0;
function cF({ sender: e, thread: t, sequence: n }, r, i) {
	return `> ↩ <@${e}> ${i}/messages/${r}?${t ? `thread=${t}&` : ""}message=${n}`;
}
// src/lib/messaging/source.ts
var lF = 80, uF = 320, dF = (e = "") => /^src_[a-z2-7]{16}(@|$)/.test(e);
function fF({ sender: e, purpose: t, thread: n, revision: r }, { userId: i }) {
	return dF(i) ? e === i && t === "message" && !n && !r : !dF(e);
}
function pF(e, { userId: t, clientId: n = "" }) {
	if (!e || !dF(t)) return e;
	let { text: r, username: i, files: a } = e, o = n.endsWith(" "), s = typeof i == "string" && i ? { username: Array.from(i).slice(0, o ? uF : lF).join("") } : {};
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
var mF = 32, hF = (e) => Array.isArray(e) ? e.filter((e) => typeof e == "string") : [];
function gF(e) {
	if (function(e) {
		return wP + rF(e).length + TP;
	}(e) > 65536) throw new l("too_large", `a message has at most ${tN} bytes of ciphertext`);
	if ((e.files?.length ?? 0) > 10) throw new l("too_large", "a message has at most 10 files");
	if ((e.mentions?.length ?? 0) > 100) throw new l("too_large", "a message has at most 100 mentions", 0, "too-many-mentions");
}
function _F(e) {
	return {
		purpose: "reactions",
		message: `${e.sender}/${e.id}`
	};
}
async function vF(e, t, n, { sender: r, content: i }) {
	let a = hF((await e.open({
		..._F(n),
		resource: t,
		sender: r
	}, i))?.emoji);
	return [...new Set(a)].filter((e) => e && e.length <= mF);
}
async function yF(e, t, n) {
	let { sequence: r, version: i, id: a, kind: o, sender: s, thread: c = 0, replies: l = 0, revision: u = 0 } = n, [d, f] = await Promise.all([n.content ? e.open({
		purpose: "message",
		resource: t,
		sender: s,
		message: a,
		thread: c,
		revision: u
	}, n.content) : null, Promise.all((n.reactions ?? []).map(async (r) => ({
		account: r.sender,
		emoji: await vF(e, t, n, r)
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
			} : t !== "recording" || typeof i != "string" || typeof a != "string" ? null : (a === "" ? /^\d{8}T\d{6}Z-[a-z2-7]{16}$/.test(i) : iN(i) && /^[\w-]{43}$/.test(a)) ? {
				kind: t,
				id: i,
				key: a
			} : null;
		})(e.call), o = (t = e.files, (Array.isArray(t) ? t : []).slice(0, 10).flatMap((e) => {
			let { name: t, type: n, preview: r } = hP(e), [i, a] = [_P(e), function(e) {
				let [t, { width: n, height: r }] = [_P(e), hP(e)];
				return t && t.size <= 524288 && gP(n, 1, 1024) && gP(r, 1, 1024) ? {
					...t,
					width: n,
					height: r
				} : null;
			}(r)];
			return !i || typeof t != "string" ? [] : [{
				...i,
				name: mP(t),
				...typeof n == "string" && n ? { type: n } : {},
				...a ? { preview: a } : {}
			}];
		})), s = function(e) {
			let { sequence: t, thread: n = 0, sender: r, id: i } = e ?? {};
			return sF(t) && sF(n) && n < t && typeof r == "string" && typeof i == "string" ? {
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
			mentions: hF(r),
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
		...d && dF(s) && { webhook: d.webhook }
	};
}
function bF(e) {
	if (e && !e.trim()) throw new l("bad_request", "a title cannot consist of white space");
}
// src/lib/messaging/reactions.ts
var xF = 16, SF = class {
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
		return t ? wF(t, e.reactions) : e.reactions;
	}
	async load(e) {
		e.reactionsVersion && await this.enqueue(this.obtainCopy(e));
	}
	async complete(e) {
		if (!e.reactionsVersion) return e;
		let t = this.obtainCopy(e);
		return await this.enqueue(t).catch(CF), {
			...e,
			reactions: wF(t, e.reactions)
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
		return a && (n.message = a), await this.enqueue(n, t).catch(CF), a && {
			...a,
			reactions: wF(n, a.reactions)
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
		return this.copies.size > xF && !this.services.backend.defersReactions && this.copies.delete(a), i;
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
			emoji: n ? await vF(this.services.backend.keyring, this.resource, e.message, {
				sender: t,
				content: n
			}) : []
		}))));
		for (let { sender: t, emoji: n } of i) e.emoji.set(t, n);
		e.version = Math.max(e.version, n), e.isLoaded ||= !r, e.merged = void 0, this.services.changed();
	}
};
function CF(e) {
	if (!Z(e, "not_found")) throw e;
}
function wF(e, t) {
	if (e.merged?.carried === t) return e.merged.all;
	let n = new Map([...t].map(([e, t]) => [e, [...t]])), r = new Set([...t.values()].flat());
	for (let [t, i] of e.emoji) if (!r.has(t)) for (let e of i) n.has(e) || n.set(e, []), n.get(e)?.push(t);
	return e.merged = {
		carried: t,
		all: n
	}, n;
}
// src/lib/messaging/zip.ts
var TF = 65535, EF = 0xffffffff, eI = 20, tI = 45, nI = 8, rI = 2056, iI;
function aI(e, t) {
	let n = iI ??= Int32Array.from({ length: 256 }, (e, t) => {
		for (let e = 0; e < 8; e++) t = t >>> 1 ^ (t & 1 ? 0xedb88320 : 0);
		return t;
	}), r = ~e;
	for (let e = 0; e < t.length; e++) r = r >>> 8 ^ n[(r ^ t[e]) & 255];
	return ~r >>> 0;
}
var $ = (e, ...t) => Uint8Array.from(t.flatMap((t) => Array.from({ length: e }, (e, n) => Math.floor(t / 256 ** n) % 256)));
function oI(e) {
	let t = e[Symbol.asyncIterator]();
	return new ReadableStream({
		async pull(e) {
			let n = await t.next();
			n.done ? e.close() : e.enqueue(n.value);
		},
		cancel: () => void t.return?.().catch(() => void 0)
	}, { highWaterMark: 0 });
}
async function* sI(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) yield e.value;
	} finally {
		t.cancel().catch(() => void 0);
	}
}
async function* cI(e, t) {
	let n = $(2, rI, nI, t.getHours() << 11 | t.getMinutes() << 5 | t.getSeconds() >> 1, Math.max(0, t.getFullYear() - 1980) << 9 | t.getMonth() + 1 << 5 | t.getDate()), r = [], i = 0;
	for await (let t of e) {
		let e = v(t.name), a = y($(4, 67324752), $(2, eI), n, $(4, 0, 0, 0), $(2, e.length, 0), e);
		yield a;
		let [o, s, c] = [
			0,
			0,
			0
		], u = async function* () {
			for await (let e of t.content) o = aI(o, e), s += e.length, e.length > 0 && (yield e);
		};
		for await (let e of sI(oI(u()).pipeThrough(new CompressionStream("deflate-raw")))) c += e.length, yield e;
		if (Math.max(s, c) >= EF) throw new l("too_large", "an entry of the archive exceeds 4 GiB");
		let d = $(4, 0x8074b50, o, c, s);
		yield d;
		let f = i >= EF ? y($(2, 1, 8), $(8, i)) : /* @__PURE__ */ new Uint8Array(), p = f.length > 0 ? tI : eI;
		r.push(y($(4, 33639248), $(2, p, p), n, $(4, o, c, s), $(2, e.length, f.length, 0, 0, 0), $(4, 0, Math.min(i, EF)), e, f)), i += a.length + c + d.length;
	}
	yield* r, yield function(e, t, n) {
		let r = Math.min(e, TF), i = y($(4, 0x6054b50), $(2, 0, 0, r, r), $(4, Math.min(t, EF), Math.min(n, EF)), $(2, 0));
		return e < TF && t < EF && n < EF ? i : y($(4, 0x6064b50), $(8, 44), $(2, tI, tI), $(4, 0, 0), $(8, e, e, t, n), $(4, 0x7064b50, 0), $(8, n + t), $(4, 1), i);
	}(r.length, r.reduce((e, t) => e + t.length, 0), i);
}
// src/lib/messaging/export.ts
var lI = 1, uI = "the content cannot be decrypted", dI = (e) => e.length > 0 ? e : void 0;
async function* fI(e, t = []) {
	e.done || (yield e.value), yield* t;
}
var pI = class {
	services;
	directory;
	started = /* @__PURE__ */ new Date(Math.floor(Date.now() / 1e3) * 1e3);
	accounts = /* @__PURE__ */ new Set();
	gaps = 0;
	constructor(e, t) {
		this.services = e, this.directory = t;
	}
	write(e, t) {
		return oI(cI(this.listEntries(e, t), this.started));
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
					content: fI(a, n)
				});
			}
			t.error && this.gaps++, i.push(t);
		}
		let o = (await this.directory.lookUp(...[...this.accounts.add(n)].sort())).map((e) => ({
			account: e.account,
			name: e.name,
			email: e.email
		})), s = {
			format: lI,
			account: n,
			exported: this.started.toJSON().replace(".000", ""),
			spaces: i,
			people: o
		};
		yield {
			name: "export.json",
			content: fI({ value: v(`${JSON.stringify(s, null, 2)}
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
				error: a ? uI : void 0
			}), t.members = (await e.members.list().catch((e) => {
				if (o && d(e).code === "forbidden") return [];
				throw e;
			})).map(({ account: e }) => e);
			for (let e of t.members) this.accounts.add(e);
			let s = new SF({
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
			yield* sI(e.files.open(t));
		} catch (e) {
			let { code: t, message: r } = d(e);
			if (xN(e) || t === "unauthorized") throw e;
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
			accounts: dI(f),
			changedBy: p && Object.fromEntries(p),
			reactions: m.size > 0 ? Object.fromEntries(m) : void 0,
			files: dI(h),
			error: t.unreadable ? uI : void 0
		};
	}
}, 
// src/lib/messaging/follower.ts
mI = class {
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
async function hI({ kms: e }, t, n) {
	try {
		await e.markResource(t, n);
	} catch (e) {
		throw n === "direct" && Z(e, "conflict") ? new l("foreign_member", "a third account could be given access to this direct space") : e;
	}
}
// src/lib/messaging/outbox.ts
var gI = /* @__PURE__ */ new Set([
	"unauthorized",
	"identity_changed",
	"sealed",
	"no_messaging"
]), _I = (e) => xN(e) || gI.has(d(e).code), vI = class {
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
				if (_I(e)) throw e;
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
		}, SN(t.failures++));
	}
}, 
// src/lib/messaging/push.ts
yI = class {
	transport;
	constructor(e) {
		this.transport = e;
	}
	async subscribe({ pushManager: e }) {
		let { key: t } = await this.transport.call("GET", "/push").catch((e) => {
			throw Z(e, "not_found") ? new l("no_push") : e;
		}), n = w(t), r;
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
}, bI = new Map("髙高 﨑崎 嵜崎 碕崎 𠮷吉 濵浜 濱浜 邊辺 邉辺 齋斉 齊斉 斎斉 嶋島 嶌島 冨富 峯峰 舘館 桒桑 栁柳 槇槙 籔薮 藪薮\n檜桧 曾曽 埜野 淵渕 德徳 瀨瀬 賴頼 黑黒 龍竜 瀧滝 澤沢 廣広 國国 櫻桜 眞真 惠恵 榮栄 條条 萬万 與与 壽寿 豐豊\n藏蔵 龜亀 關関 鹽塩 橫横 淺浅 增増 淸清 靑青 寬寛 來来 彌弥 禮礼 實実 將将 晉晋 亞亜 惡悪 壓圧 圍囲 爲為 醫医\n壹壱 稻稲 飮飲 隱隠 營営 衞衛 驛駅 圓円 緣縁 艷艶 應応 歐欧 毆殴 奧奥 溫温 穩穏 假仮 價価 畫画 會会 繪絵 壞壊\n懷懐 擴拡 殼殻 覺覚 學学 嶽岳 樂楽 渴渇 卷巻 陷陥 勸勧 歡歓 觀観 巖巌 顏顔 氣気 歸帰 僞偽 戲戯 犧犠 舊旧 據拠\n擧挙 虛虚 峽峡 挾挟 狹狭 鄕郷 曉暁 區区 驅駆 勳勲 薰薫 徑径 莖茎 揭掲 溪渓 經経 螢蛍 輕軽 繼継 鷄鶏 藝芸 擊撃\n缺欠 硏研 縣県 儉倹 劍剣 險険 圈圏 檢検 獻献 權権 顯顕 驗験 嚴厳 效効 恆恒 黃黄 鑛鉱 號号 碎砕 濟済 劑剤 雜雑\n參参 棧桟 蠶蚕 慘惨 贊賛 殘残 絲糸 齒歯 兒児 辭辞 濕湿 寫写 舍舎 釋釈 收収 從従 澁渋 獸獣 縱縦 肅粛 處処 緖緒\n敍叙 稱称 涉渉 燒焼 證証 奬奨 狀状 乘乗 淨浄 剩剰 疊畳 繩縄 壤壌 孃嬢 讓譲 釀醸 觸触 囑嘱 寢寝 愼慎 盡尽 圖図\n粹粋 醉酔 穗穂 隨随 髓髄 樞枢 數数 聲声 靜静 竊窃 攝摂 專専 戰戦 踐践 錢銭 潛潜 纖繊 禪禅 雙双 壯壮 爭争 莊荘\n搜捜 插挿 巢巣 裝装 總総 騷騒 臟臓 卽即 屬属 續続 墮堕 對対 體体 帶帯 滯滞 臺台 擇択 擔担 單単 膽胆 團団 斷断\n彈弾 遲遅 癡痴 蟲虫 晝昼 鑄鋳 廳庁 徵徴 聽聴 鎭鎮 遞逓 鐵鉄 點点 轉転 傳伝 燈灯 當当 黨党 盜盗 鬭闘 獨独 讀読\n屆届 貳弐 惱悩 腦脳 霸覇 拜拝 廢廃 賣売 麥麦 發発 髮髪 拔抜 晚晩 蠻蛮 祕秘 甁瓶 拂払 佛仏 倂併 竝並 變変 辨弁\n瓣弁 辯弁 步歩 舖舗 寶宝 沒没 飜翻 每毎 滿満 默黙 譯訳 藥薬 豫予 餘余 譽誉 搖揺 樣様 謠謡 遙遥 亂乱 覽覧 兩両\n獵猟 綠緑 淚涙 壘塁 勵励 戾戻 靈霊 齡齢 曆暦 歷歴 戀恋 鍊錬 爐炉 勞労 郞郎 樓楼 錄録 灣湾 內内 戶戸 吳呉 彥彦\n產産 歲歳 稅税 說説 悅悦 尙尚 聰聡 鷗鴎 凜凛 堯尭 剝剥 頰頬 塡填 𠮟叱\nぁあ ぃい ぅう ぇえ ぉお ゎわ ゕか ゖけ ぢじ づず ゐい ゑえ ςσ ёе øo łl đd ıi ’'\nœoe æae þth ðd ħh əe ɓb ɗd ƙk ƴy ʼ' ʻ' ѐе ѝи ґг\nٱا ىي یي کك ةه ەه ہه\nךכ םמ ןנ ףפ ץצ\nँं ൺണ് ൻന് ർര് ൽല് ൾള്".split(/\s/).map(([e, ...t]) => [e, t.join("")])), xI = /(?![\u{e0020}-\u{e007f}])[\p{Cf}\u055b\u055c\u055e\u0640]|\p{Variation_Selector}|\p{Emoji_Modifier}/u, SI = 96, CI = 4, wI = "(?:[わもがら]?[いきぎしちびみりえけげせてべめれ]|っ)", TI = RegExp(`(\\p{Script=Han})(${wI}?)`, "gu"), EI = "و ف لل ب ك ل ال ו כש ש ב כ ל מ ה".split(" "), eL = "에서는 에서 에게 에는 으로 까지 부터 은 는 을 를 에".split(" "), tL = RegExp(`(?<=..)(?:${eL.join("|")})$`, "u");
function nL(e) {
	if (xI.test(e) || function(e) {
		let t = e.charCodeAt(0), n = (e, n) => t >= e && t <= n;
		return n(2304, 3327) ? t % 128 == 60 || n(2385, 2388) : t < 2304 ? !n(1920, 1983) && /\p{Mn}/u.test(e) : n(4957, 4959) || n(6832, 6911) || n(7616, 7679);
	}(e)) return "";
	if (/\p{Nd}/u.test(e)) return function(e) {
		let t = 0;
		for (; /\p{Nd}/u.test(String.fromCodePoint(e - t - 1));) t++;
		return String(t % 10);
	}(e.codePointAt(0));
	let t = /[\p{sc=Latin}\p{sc=Greek}\p{sc=Arabic}\p{sc=Devanagari}]/u.test(e) ? [...e.normalize("NFD")][0] : e;
	return /[ァ-ヶ]/.test(t) && (t = String.fromCharCode(t.charCodeAt(0) - SI)), bI.get(t) ?? t.replace("ß", "ss");
}
var rL = (e) => e.toLowerCase().replace(/\P{ASCII}/gu, nL);
function iL(e) {
	let t = "", n = "", r = [];
	for (let { 0: i, 1: a, index: o } of e.matchAll(/([ケヶ](?=[月所国年]))|ヴ[ァィェォアイエオ]|[^]/gu)) {
		let e = a ? "か" : rL(i).replace(/ゔ(.?)/, (e, t) => "ばびぶべぼ"["あいうえお".indexOf(t || "う")]);
		for (e === "々" && n || (n = e), t += n; r.length < t.length;) r.push(o);
	}
	return {
		folded: t,
		offsets: [...r, e.length]
	};
}
// src/lib/messaging/matches.ts
var aL = `${[
	"Han",
	"Hiragana",
	"Katakana",
	"Hangul",
	"Thai",
	"Lao",
	"Khmer",
	"Myanmar"
].map((e) => `\\p{Script=${e}}`).join("")}\\u30fc`, oL = `(?![${aL}])[\\p{L}\\p{Nd}]\\p{M}*`, sL = RegExp(`^${oL}`, "u"), cL = RegExp(`${oL}$`, "u"), lL = /[^][\p{M}\uff9e\uff9f]*/gu, uL = (e) => e.replace(/™/g, " ").normalize("NFKC").toLowerCase().replaceAll("ς", "σ"), dL = (e) => e.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
function fL(e, t) {
	let n = t.map(uL).filter(Boolean).sort((e, t) => t.length - e.length).map((e) => (sL.test(e) ? `(?<!${oL})` : "") + dL(e) + (cL.test(e) ? `(?!\\p{M}|${oL})` : ""));
	if (n.length === 0) return [];
	let r = "", i = [];
	for (let { 0: t, index: n } of e.matchAll(lL)) for (r += uL(t); i.length < r.length;) i.push({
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
var pL = 3, mL = /^(?:[stdm]|ll|re|ve|)$/, hL = /^(?:(?:[cdjlmnst]|\w*qu|(?:a|da|de|ne|su|que)ll|un|quest)'(?=..)|ال(?=...))/u;
function gL(e) {
	let [t = "", ...n] = e.split("'"), r = n.join("'");
	if (n.length > 0) return [
		t.length > 1 && r !== "t" ? t : "",
		r,
		...n
	].filter((e) => !mL.test(e));
	let i = [e];
	for (let e of EI) {
		let t = i.at(-1);
		t.startsWith(e) && t.length > pL && i.push(t.slice(e.length));
	}
	return i.slice(1);
}
function _L(e) {
	let t = e.toLowerCase(), n = t.replace(/[äöüø]/g, "$&e").replace(/å/g, "aa");
	return n === t ? [] : [rL(n)];
}
function vL(e, t) {
	let n = rL(e), r = /^v\d+$/.test(n) && /^\.\d/.test(t) ? n.slice(1) : n.replace(hL, "");
	return _L(e).concat(r === n ? [] : r);
}
// src/lib/messaging/localquery.ts
var yL = 3, bL = 7, xL = 4, SL = 7, CL = `(?:(?![${aL}])[\\p{L}\\p{Nd}]\\p{M}*)`, wL = "\\p{So}[\\p{Variation_Selector}\\p{Emoji_Modifier}\\u{e0020}-\\u{e007f}]*", TL = new RegExp([
	`([${aL}][${aL}\\p{Variation_Selector}\\u200b]*)`,
	"[1-9]\\d{0,2}(?:,\\d{3})+\\b",
	"[A-Za-z](?:\\+\\+|#)",
	`${CL}+(?:(?:['\\u2019]|(?![\\u200b\\u200c])[\\p{Cf}\\u055b\\u055c\\u055e])+\\p{M}*${CL}+)*`,
	"\\p{Regional_Indicator}{2}",
	`${wL}(?:\\u200d${wL})*`
].join("|"), "gu"), EL = /,|(?<=\p{Nd})(?=[^\p{Nd},])|(?<=[^\p{Nd},])(?=\p{Nd})|(?<!\p{Lu})(?=\p{Lu})|(?=\p{Lu}\p{Ll})(?!.s$)/u, eR = /\[((?:[^[\]]|\[[^[\]]*\])+)\]\(((?:https?:\/\/|mailto:)(?:[^\s()]|\([^\s()]*\))+)\)/g, tR = RegExp(`(?<=[${aL}])(?:[*\`]|~~)+(?=[${aL}])`, "gu"), nR = (e) => ((e) => [e.replace(eR, "$1"), ...Array.from(e.matchAll(eR), (e) => e[2])].join("\n"))(e.replace(/<@[^\s<>]+>|™/g, " ").normalize("NFKC")).replace(tR, ""), rR = (e) => rL(e.replaceAll(",", "")), iR = (e) => e.length >= bL && /^\d*[a-f][\da-f]*$/.test(e);
function aR(e) {
	return [...e.matchAll(TL)].map(({ 0: e, 1: t, index: n }) => ({
		written: e,
		start: n,
		end: n + e.length,
		isRun: !!t
	}));
}
function oR(e, t) {
	let n = 0;
	return t.flatMap(({ end: r, isRun: i }, a) => {
		let o = t[a + 1];
		if (o && !i && !o.isRun && /^[-\u2010\u2212\u05be\u200c\u00b7\u2027\u05f3\u05f4\u2018"]$/.test(e.slice(r, o.start))) return [];
		let s = t.slice(n, a + 1);
		if (n = a + 1, i || s.length > xL) return [];
		let c = s.map((e) => rR(e.written)).join("-"), l = c.replace(/['-]/g, ""), u = /'(?:d|ll)$/.test(c) || /\d-\d/.test(c) && l.length < SL;
		return l === c || u ? [] : [l, ...s.length > 1 ? gL(c.replaceAll("-", "")) : []].map((e) => ({
			written: e,
			start: s[0].start,
			end: r,
			isRun: i
		}));
	});
}
function sR({ written: e, start: t }, n) {
	return !n || n.isRun || n.end !== t ? !1 : eL.includes(e) || /^[이가의와과도로만]$/.test(e) && /[^\d,]/.test(n.written);
}
function cR(e, { exact: t, prefix: n }) {
	let r = !t && /^[\p{L}\p{Nd}]/u.test(e) && e.length >= (/^\d+$/.test(e) ? bL : yL), i = (t) => t.startsWith(e) && (n || r && (iR(t) || !/^\d\d/.test(t.slice(e.length - 1))));
	return (n) => {
		let r = rR(n);
		if ([
			r,
			...gL(r),
			..._L(n)
		].some((t) => t === e || i(t))) return !0;
		if (!r.includes(e) || iR(r) && !/^[a-f]+\d+$/.test(r)) return !1;
		let a = n.split(EL).map(rR);
		return a.some((n, r) => !t && (n === e || n.replace(/^0+(?=[1-9]\d\d)/, "") === e) || i(a.slice(r).join("")));
	};
}
function lR({ written: e, exact: t, prefix: n }, r, i) {
	let a = iL(e).folded, o = RegExp((r ? "^" : "") + (t ? a : function(e) {
		let t = e.replace(tL, "");
		return t.length >= CI && (t = t.replace(/(?<!^|\p{Script=Han}.?)(\p{Script=Hiragana})ー?/gu, "$1ー?")), (e.match(TI)?.length ?? 0) < 2 ? t : t.replace(TI, (e, n, r, i) => r ? `${n}(?:[わもがら]?${r.at(-1)})?` : i + e.length < t.length ? `${n}${wI}?` : n);
	}(a)) + (i && !n ? "$" : ""), "gu");
	return (e) => {
		if (!e.isRun) return [];
		let { folded: t, offsets: n } = iL(e.written);
		return [...t.matchAll(o)].map(({ 0: t, index: r }) => [e.start + n[r], e.start + n[r + t.length]]);
	};
}
function uR({ terms: e, joined: t }, n, r) {
	let i = e[0];
	if (i.exact || !t && e.length > 1) return [];
	let a = t ?? rR(i.written);
	return (t ? [...r, ...n] : r).filter(({ written: e }) => [a, `${a}s`].includes(rR(e)));
}
var dR = /(?<=\p{sc=Hebrew})"(?=\p{sc=Hebrew}(?:ים|ות|ית)?(?!\p{sc=Hebrew}))/gu, fR = (e) => /^-[\p{L}\p{So}"@:]/u.test(e), pR = (e, t, n) => e === "AND" && t > 0 && t < n.length - 1;
function mR(e) {
	return e.map((e) => e.split("\"").flatMap((e, t) => {
		let n = [], r = aR(e);
		for (let [i, a] of r.entries()) {
			let o = {
				...a,
				exact: t % 2 == 1,
				prefix: e[a.end] === "*",
				substitutes: vL(a.written, e.slice(a.end))
			}, s = r[i - 1];
			s && (o.exact || !s.isRun && !o.isRun && /^[^\s,;、。]+$/.test(e.slice(s.end, o.start))) ? n.at(-1).push(o) : sR(a, s) || n.push([o]);
		}
		let i = oR(e, r);
		return n.map((e) => ({
			terms: e,
			joined: i.find(({ start: t, end: n }) => t === e[0].start && n === e.at(-1).end)?.written
		}));
	}).map((e) => ({
		...e,
		findMatches: function(e) {
			let t = e.map((t, n) => t.isRun ? lR(t, n > 0, n < e.length - 1) : function(e) {
				let t = [rR(e.written), ...e.exact ? [] : e.substitutes].map((t) => cR(t, e));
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
function hR(e) {
	let t = function(e) {
		return nR(e).replace(/[“”„]/g, "\"").replace(dR, "״").match(/(?:"[^"]*"?|[^\s"])+/g) ?? [];
	}(e).filter((e, t, n) => !pR(e, t, n)), n = mR(t.filter(fR)), r = mR(function(e) {
		let t = [[]];
		for (let [n, r] of e.entries()) r === "OR" && t.at(-1).length > 0 && n < e.length - 1 ? t.push([]) : t.at(-1).push(r);
		return t.map((e) => e.join(" "));
	}(t.filter((e) => !fR(e)))), i = r.length === 0 && (n.length > 0 || t.join() === "*");
	return (e) => {
		let t = nR(e), a = aR(t), o = oR(t, a), s = (e) => {
			let n = e.map((e) => e.findMatches(t, a).concat(uR(e, a, o).map(({ start: e, end: n }) => t.slice(e, n))));
			return n.every((e) => e.length > 0) ? n.flat() : [];
		}, c = [...new Set(r.flatMap(s))];
		return (i || c.length > 0) && n.flatMap(s).length === 0 ? c : null;
	};
}
// src/lib/messaging/threadloading.ts
var gR = 20;
async function _R(e) {
	let t = e.flatMap((e) => e.listLoaded().filter(({ replies: e }) => e > 0).map((t) => ({
		space: e,
		message: t
	})));
	t.sort((e, t) => t.message.created.getTime() - e.message.created.getTime());
	let n = [];
	for (let { space: e, message: r } of t) {
		if (n.length === gR) break;
		let t = e.timeline(r.sequence);
		t.loaded || n.push(t.loadOlder());
	}
	await Promise.allSettled(n);
}
// src/lib/messaging/search.ts
var vR = 1024, yR = 50;
async function bR(e, t, n) {
	let { text: r, limit: i = 20 } = n;
	if (new TextEncoder().encode(r).length > vR) throw new l("too_large", `a query has at most ${vR} bytes`);
	if (!Number.isInteger(i) || i < 1 || i > yR) throw new l("bad_request", `limit must be 1 to ${yR}`);
	if (n.before && Number.isNaN(new Date(n.before).getTime())) throw new l("bad_request", "before is not a valid time");
	if (t.some(({ id: e, info: t }) => e === n.space && t.host)) return CR(t, n, i);
	try {
		if ((await e.list()).includes("search")) return await xR(e, t, {
			...n,
			limit: i
		});
	} catch (e) {
		if (!Z(e, "no_consent")) throw e;
	}
	return CR(t, n, i);
}
async function xR(e, t, { text: n, space: r, sender: i, mailFrom: a, before: o, limit: s, aliases: c }) {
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
function SR({ sender: e, mailFrom: t }) {
	if (!t) return (t) => !e || t.sender === e;
	let n = hR(t);
	return ({ sender: t, webhook: r }) => t === e || r?.mail === !0 && n(r.username ?? "") !== null;
}
async function CR(e, t, n) {
	let r = t.before ? new Date(t.before).getTime() : 1e400, i = hR(t.text), a = SR(t), o = [], s = e.filter(({ id: e }) => !t.space || e === t.space);
	await _R(s);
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
var wR = 429e5, TR = {
	assistant: "summarizer",
	caldav: "caldav"
}, ER = class {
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
		let { transport: r, backend: { keyring: i, account: a } } = this.services, o = TR[e], s = this.channels.get(o) ?? this.createChannel(o);
		this.channels.set(o, s);
		let c = () => {
			this.channels.get(o) === s && this.channels.delete(o);
		}, { resource: d, key: f, createdAt: p } = await s.catch((e) => {
			throw c(), e;
		});
		try {
			let o = Date.now() - p;
			if (o < 0 || o > wR) throw new l("stale_channel");
			let s = v5(), c = {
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
ez = "/events", tz = 4001, nz = 2e4, rz = 2500, iz = 3e4, az = class {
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
		this.url = e.replace(/^http/, "ws") + eN + ez, this.transport = t, this.listener = n, t.onOverdue = () => this.checkConnection();
	}
	get connected() {
		return this.ready;
	}
	connect() {
		this.close();
		let e = new WebSocket(this.url, "sotto.messaging.v1");
		this.socket = e, this.lifetime = new AbortController(), oE(() => this.checkConnection(), this.lifetime.signal), e.onopen = () => void this.authenticate(null), e.onclose = (e) => {
			e.code === tz && this.ready && this.transport.authorize("GET", ez, {
				authorization: this.authorization,
				nonce: ""
			}).catch(() => void 0), this.reconnectLater();
		}, e.onmessage = ({ data: e }) => this.handleEvent(JSON.parse(e)), this.schedule(nz, () => this.reconnectLater());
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
		}, Math.min(rz * 2 ** this.failedProbes, nz)), this.authenticate(null));
	}
	cancelProbe() {
		clearTimeout(this.probeTimer), this.probeTimer = void 0;
	}
	schedule(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(t, e);
	}
	reconnectLater() {
		this.close(), this.schedule(SN(this.failures++), () => this.connect()), this.listener.disconnected();
	}
	async authenticate(e) {
		let { socket: t } = this;
		this.schedule(nz, () => this.reconnectLater()), this.askedAt = Date.now();
		let n = await this.transport.authorize("GET", ez, e).catch(() => null);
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
		if (this.cancelProbe(), e.type === "refused") return e.error.code !== "unauthorized" && e.error.code !== "use_dpop_nonce" ? this.reconnectLater() : this.schedule(SN(this.failures++), () => void this.authenticate({
			authorization: this.authorization,
			nonce: e.nonce ?? ""
		}));
		if (e.type !== "ready") return this.listener.received(e);
		if (this.failures = 0, Date.now() - this.askedAt < rz / 2 && (this.failedProbes = 0), this.schedule(iz, () => void this.authenticate(null)), !this.ready) {
			this.ready = !0;
			for (let e of this.standing.values()) this.send(e);
			this.listener.connected();
		}
	}
}, 
// src/lib/messaging/fallback.ts
oz = 2e3;
function sz({ floor: e, expired: t, messages: n }, { thread: r, before: i, after: a, limit: o }) {
	let s = n.filter((e) => e.thread === r && e.sequence > a && (!i || e.sequence < i)), c = e <= Math.max(r && t, r, a);
	return a ? c ? {
		messages: s.slice(0, o),
		more: s.length > o
	} : void 0 : c || s.length > 0 ? {
		messages: s.slice(-o),
		more: !c || s.length > o
	} : void 0;
}
var cz = class {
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
			let i = setTimeout(() => void this.readPage(t).then((e) => e && n(e)), oz);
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
lz = 6e5;
async function uz({ signal: e, waiting: t }, n) {
	for (let r = 0; !e.aborted; r++) try {
		let r = await n(uT([e, AbortSignal.timeout(lz)]));
		return t?.(!1), r;
	} catch (n) {
		if (e.aborted) break;
		if (!xN(n)) throw n;
		t?.(!0), await new Promise((e) => setTimeout(e, SN(r)));
	}
	throw new l("cancelled");
}
var dz = class {
	transport;
	path;
	constructor(e, t) {
		this.transport = e, this.path = `/spaces/${t}/files`;
	}
	async store(e, t, n, r) {
		let i = `${this.path}/${e.id}`, { received: a } = await uz(n, () => this.transport.attempt("PUT", i, { size: e.size }));
		for (let o = a;; o++) {
			if (r?.(Math.min(e.size, o * cP)), o >= dP(e.size)) return;
			let a = await t.slice(o * cP, (o + 1) * cP).arrayBuffer().catch((e) => {
				throw new l("file_unreadable", String(e));
			}), s = await bP(e, o, a);
			await uz(n, (e) => this.transport.fetch("PUT", `${i}/chunks/${o}`, {
				body: s,
				signal: e,
				headers: { "content-type": "application/octet-stream" }
			}));
		}
	}
	async fetch(e, t, n) {
		let r = await uz(n, async (n) => (await this.transport.fetch("GET", `${this.path}/${e.id}/chunks/${t}`, { signal: n })).arrayBuffer().catch((e) => {
			throw new l("network", String(e));
		}));
		return xP(e, t, new Uint8Array(r));
	}
	async discard(e) {
		await this.transport.call("DELETE", `${this.path}/${e.id}`).catch(() => {});
	}
}, 
// src/lib/messaging/preview.ts
fz = "image/jpeg", pz = 640, mz = .8, hz = 50 << 20;
async function gz(e) {
	if (!/^image\/(jpeg|png|gif|webp|avif|bmp|heic)$/.test(e.type) || e.size > hz) return null;
	let t;
	try {
		t = await createImageBitmap(e);
		let n = Math.min(1, pz / Math.max(t.width, t.height)), [r, i] = [Math.max(1, Math.round(t.width * n)), Math.max(1, Math.round(t.height * n))], a = new OffscreenCanvas(r, i), o = a.getContext("2d");
		return o.fillStyle = "#fff", o.fillRect(0, 0, r, i), o.imageSmoothingQuality = "high", o.drawImage(t, 0, 0, r, i), {
			width: r,
			height: i,
			image: await a.convertToBlob({
				type: fz,
				quality: mz
			})
		};
	} catch {
		return null;
	} finally {
		t?.close();
	}
}
function _z(e) {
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
var vz = 3, yz = 20, bz = class extends EventTarget {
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
		let n = await tF(await crypto.subtle.importKey("raw", w(e.key), "HKDF", !1, ["deriveKey"])), r = [];
		for (let t = 1; r.length < Math.min(t, vz);) {
			let { data: i } = await this.transport.call("GET", `/spaces/${this.space}/files/${e.id}/previews/${r.length}`);
			if (!i) return [];
			let a = await oF(n, {
				purpose: "preview",
				resource: "",
				key: "",
				sender: "",
				message: e.id,
				thread: r.length
			}, i), o = w(typeof a?.image == "string" ? a.image : ""), s = _z(o);
			if (!s || Math.max(s.width, s.height) > 1024) throw new l("file_damaged", "the preview is not a small JPEG image");
			r.push(new Blob([o], { type: fz })), t = Number(a?.pages);
		}
		let [i] = this.cache.set(e.id, r).keys();
		return i && this.cache.size > yz && this.cache.delete(i), r;
	}
}, 
// src/lib/messaging/upload.ts
xz = class {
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
		this.host = e, this.source = t, this.name = mP(t.name), this.size = t.size, this.result = this.start();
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
		if (this.size > sP) throw new l("file_too_large", `a file has at most ${sP} bytes`);
		let r = await this.storeFile(e), i = await gz(this.source);
		return i && i.image.size <= 524288 && (this.preview && await this.host.chunks.discard(this.preview), this.preview = {
			...fP(i.image.size),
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
		return this.file = fP(this.size), await r.add(this.file, t), i(this.file);
	}
}, 
// src/lib/messaging/uploadlog.ts
Sz = "sotto.upload ", Cz = 1728e5, wz = ({ name: e, size: t, lastModified: n }) => JSON.stringify([
	e,
	t,
	n
]), Tz = class {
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
			for (let i of Object.keys(localStorage).filter((e) => e.startsWith(Sz))) {
				let a = JSON.parse(localStorage.getItem(i) ?? "{}");
				if (!(Date.now() - a.created < Cz)) localStorage.removeItem(i);
				else if (a.resource === t) {
					let i = await n.open({
						purpose: "upload",
						resource: t,
						sender: r
					}, a.sealed), o = i?.source === wz(e) ? _P(i) : null;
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
					source: wz(t)
				}, async (e) => e)();
				this.active.has(e.id) && localStorage.setItem(Sz + e.id, JSON.stringify({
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
			localStorage.removeItem(Sz + e);
		} catch {}
	}
}, 
// src/lib/messaging/files.ts
Ez = 50, eB = 3e5, tB = class {
	documents;
	host;
	previews = /* @__PURE__ */ new Map();
	constructor({ backend: e, transport: t, changed: n }, r, i) {
		this.documents = new bz(t, r.id), this.host = {
			changed: n,
			chunks: new dz(t, r.id),
			log: new Tz(e, i, oN(r)),
			cachePreview: (e, t) => this.cachePreview(e, t)
		};
	}
	upload(e) {
		return new xz(this.host, e);
	}
	open(e) {
		let t = new AbortController(), n = 0;
		return new ReadableStream({
			pull: async (r) => {
				r.enqueue(await this.host.chunks.fetch(e, n, t)), ++n === dP(e.size) && r.close();
			},
			cancel: () => t.abort()
		}, { highWaterMark: 0 });
	}
	async fetchPreview(e) {
		let t = this.previews.get(e.id);
		if (t) return t;
		let n = await this.host.chunks.fetch(e, 0, { signal: AbortSignal.timeout(eB) }), r = _z(n);
		if (!r || Math.max(r.width, r.height) > 1024) throw new l("file_damaged", "the preview is not a small JPEG image");
		let i = new Blob([n], { type: fz });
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
		n && this.previews.size > Ez && this.previews.delete(n);
	}
}, 
// src/lib/messaging/changelog.ts
nB = 64, rB = 1e6, iB = 6e4, aB = 16, oB = ({ kind: e }) => e === "joined" || e === "left", sB = class e {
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
				e = n.length === nB && t < rB;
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
		let n = e.filter(oB);
		if (n.length === 0) return e;
		let r = t ? await this.fetchLatest([...new Set(n.flatMap(({ accounts: e }) => e))]) : null;
		return r || await this.refresh(), e.map((e) => {
			if (!oB(e)) return e;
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
		for (let n = 0; n < e.length; n += aB) {
			let r = e.slice(n, n + aB), i = await Q(async () => this.kms.queryMembers?.(this.resource, { authIds: r })).catch((e) => {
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
		let a = i.get(e) ?? [], o = ({ date: e }) => Date.parse(e) - n.getTime(), s = a.findLastIndex((e) => o(e) <= 0), c = a.slice(Math.max(s, 0), s + 2).findLast((e) => !!e.removed == (t === "left") && o(e) <= iB);
		return c ? c.actorId ?? e : r.startsWith("unknown@") ? e : r;
	}
}, 
// src/lib/messaging/disputes.ts
cB = {
	added: [],
	removed: []
}, lB = 2592e6, uB = ({ restoreDate: e, confirmedBy: t }) => !t && Date.now() - Date.parse(e) < lB;
async function dB(e, { routed: t, authorized: n, changes: r, fetchTimes: i }) {
	let a = new Set(t.members.map(({ account: e }) => e)), o = new Set(n), s = uB(e) ? [...a].filter((e) => !o.has(e)) : [], c = n.filter((e) => !a.has(e) && !t.departed?.includes(e));
	if (s.length + c.length === 0) return cB;
	let { changed: l } = await i(), u = (t) => {
		let n = Date.parse(l[t] ?? "");
		return n > r.findLastChange(t) && n < Date.parse(e.restoreDate);
	};
	return {
		added: s.filter(u),
		removed: c.filter((e) => u(e) || !(a.has(r.findAdder(e)) || r.isLeaver(e)))
	};
}
var fB = 4;
async function pB(e) {
	let t = e.map(({ account: e, moderator: t }) => `${e} ${t ? "moderator" : "participant"}
`).sort(), n = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(t.join(""))), 0, 16);
	return Array.from(n, (e) => e.toString(16).padStart(2, "0")).join("");
}
async function mB(e, t, n, r = !1) {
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
	if (await pB(c) === a) return {
		members: c,
		digest: a
	};
	let l = await n.queryResource({ count: Math.min(200, c.filter(({ moderator: e }) => e).length + fB) }), u = new Set(l.authorizations.filter(({ role: e }) => e === "moderator").map((e) => n.accountOf(e)));
	return c = c.map((e) => ({
		...e,
		moderator: u.has(e.account)
	})), await pB(c) === a ? {
		members: c,
		digest: a
	} : null;
}
// src/lib/messaging/access.ts
var hB = class {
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
gB = 1e4;
function _B({ authId: e }, t) {
	return e.includes("@") ? e : `${e}@${t.domain}`;
}
var vB = class {
	access;
	services;
	space;
	repairMembers;
	current = null;
	marked = !1;
	constructor(e, t, n) {
		this.repairMembers = n, this.services = e, this.space = t, this.access = new hB(e, oN(t));
	}
	prepare(e, t, n) {
		let { keyring: r, account: i } = this.services.backend, a;
		return async () => {
			let { uri: o, epoch: s } = await this.fetchSendingKey();
			a?.key !== o && (a = await r.seal({
				...e,
				resource: oN(this.space),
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
		this.space.peer && !this.marked && (await hI(this.services.backend, oN(this.space), "direct"), this.marked = !0);
	}
	forgetKey() {
		this.current = null;
	}
	async fetchSendingKey() {
		let e = Date.now();
		if (this.current && Math.abs(e - this.current.fetchedAt) < gB) return this.current;
		let { space: t, services: { transport: n, backend: r } } = this;
		if (t.peer && ![t.peer, r.account].map(aN).includes(t.domain)) throw new l("foreign_member", "the KMS of a third organization holds the keys of this direct space");
		let { epoch: i, members: a } = await n.attempt("GET", `/spaces/${t.id}`), o = () => t.peer ? this.access.fetchResource() : this.access.queryResource(), s = await o(), c = t.domain === aN(r.account);
		!t.peer && c && (s.memberCount ?? 0) > a && (await this.repairMembers(), s = await o());
		let { authorizations: u, currentKeyUri: d = "" } = s;
		if (t.peer && u.some((e) => ![t.peer, r.account].includes(_B(e, t)))) throw new l("foreign_member", "a third account has access to this direct space");
		if (s.services?.includes("xmpp") && !EN(t.peer ?? "")) throw new l("foreign_member", "the appliance conceals that this space has an XMPP contact");
		return await this.markDirect(), this.current = {
			uri: d,
			epoch: i,
			fetchedAt: e
		}, this.current;
	}
}, 
// src/lib/messaging/memberpages.ts
yB = 200, bB = class {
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
		for (let n = 0;; n += yB) {
			let { authorizations: r } = await Q(() => this.access.queryResource({
				after: n,
				count: yB
			}));
			for (let n of r) {
				let r = _B(n, this.space);
				if (e || aN(r) !== this.domain) t.push(r);
				else if (n.role !== "moderator") return t;
			}
			if (r.length < yB) return t;
		}
	}
	async select(e) {
		if (e.authIds?.length === 0) return [];
		let { authorizations: t } = await Q(() => this.access.queryResource(e)), n = t.map((e) => ({
			account: _B(e, this.space),
			moderator: e.role === "moderator",
			read: 0,
			addedBy: e.addedBy ?? "",
			suspended: e.suspended === !0
		})), r = new Set(n.map(({ account: e }) => e));
		return this.recent = [...n.filter(({ suspended: e }) => !e), ...this.recent.filter(({ account: e }) => !r.has(e))].slice(0, 200), this.changed(), n;
	}
};
// src/lib/messaging/roles.ts
async function xB({ backend: e, transport: t }, n) {
	let r = `/spaces/${n.id}/roles`, { epoch: i, challenge: a } = await t.attempt("GET", r), o = function(e) {
		return btoa(Array.from(e, (e) => String.fromCharCode(e)).join(""));
	}(w(await e.kms.certifyRoles(oN(n), a)));
	return {
		before: i,
		after: (await t.attempt("PUT", r, {
			epoch: i,
			ticket: o
		})).epoch
	};
}
// src/lib/messaging/members.ts
var SB = 50, CB = 1e3, wB = class {
	changes;
	pages;
	restored = null;
	disputes = cB;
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
		this.readState = r, this.pages = new bB(t, n.access, e.changed), this.services = e, this.space = t, this.writer = n, this.changes = new sB(e.backend.kms, oN(t)), this.path = `/spaces/${t.id}/members`;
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
		let e = aN(this.services.backend.account);
		return this.listed?.some(({ account: t }) => aN(t) !== e) ?? !1;
	}
	async list() {
		let e = ++this.requests, t = await this.services.transport.call("GET", this.path), n = await this.confirmDepartures(t.departed ?? []), r = await this.completeDepartures(n), i = (await this.fetchAuthorizations()).toSorted((e, t) => Date.parse(e.createDate) - Date.parse(t.createDate));
		this.changes.noteRestore(this.writer.access.recovery?.restoreDate), await this.changes.refresh();
		let a = this.space.peer ? [] : this.changes.suspended, o = i.map((e) => ({
			account: _B(e, this.space),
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
			for (let e of r) t.add(_B(e, this.space));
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
		((t !== a || s.group !== n?.id || s.departed) && !this.listed || r && uB(r)) && await this.list(), this.checkedRestore = o;
	}
	async settleDepartures() {
		if (!this.isLarge) return void await this.list();
		let { epoch: e, departed: t } = await this.fetchSummary(), n = await this.completeDepartures((t ?? []).filter((e) => aN(e) !== this.space.domain));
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
		}), await Q(() => xB(this.services, this.space));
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
		let { count: l, suspended: u } = this.changes, d = await mB(n, this.changes.listChanged(r), {
			queryResource: (e) => Q(() => i.queryResource(e)),
			accountOf: (e) => _B(e, this.space)
		}, a);
		return o === this.requests ? i.recovery?.restoreDate !== s || (c.group ?? "") !== (i.current?.group?.id ?? "") ? !1 : (d && this.adoptList(d.members, this.space.peer ? [] : u, l), this.services.changed(), !d || d.digest !== c.digest && !this.isGuest && !this.space.peer ? t ? (await new Promise((e) => setTimeout(e, CB)), this.update(e, !1)) : !1 : ((c.readSum ?? 0) !== this.version.readSum && (e || n.length <= SB) && (this.adoptPositions(await this.services.transport.call("GET", this.path)), this.services.changed()), !0)) : !0;
	}
	adoptList(e, t, n) {
		[this.listed, this.version.changes] = [e, n], this.absent = t.filter((t) => !e.some((e) => e.account === t));
	}
	adoptPositions({ members: e }) {
		for (let { account: t, read: n = 0 } of e) this.noteRead(t, n);
		this.version.readSum = e.reduce((e, { read: t = 0 }) => e + t, 0);
	}
	get isGuest() {
		return this.space.domain !== aN(this.services.backend.account);
	}
	get trustsRoles() {
		let { recovery: e } = this.writer.access;
		return this.disputes.added.length + this.disputes.removed.length === 0 && !(e && uB(e));
	}
	async repairRoles() {
		return this.isGuest || !this.trustsRoles ? null : xB(this.services, this.space).catch(() => null);
	}
	checkHost() {
		if (this.isGuest) throw new l("forbidden", `only accounts of ${this.space.domain} can change the members of this space`);
	}
	async confirmDepartures(e) {
		let t = (e) => aN(e) === this.space.domain;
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
		return t.fixed && await hI(this.services.backend, t.uri, "group"), t;
	}
	async repair({ epoch: e, members: t, departed: n, group: r = "" }, i, a) {
		let o = this.writer.access.current?.group?.id ?? "";
		if (r !== o) {
			await this.services.transport.attempt("PUT", `/spaces/${this.space.id}/group`, { group: o }).catch(() => void 0);
			return;
		}
		let s = new Map(t.map((e) => [e.account, e.role])), c = new Set(i.map((e) => e.account)), { recovery: l } = this.writer.access, u = l ? await dB(l, {
			routed: {
				epoch: e,
				members: t,
				departed: n
			},
			authorized: [...c],
			changes: this.changes,
			fetchTimes: () => this.services.transport.call("GET", `${this.path}/times`)
		}).catch(() => null) : cB;
		if (!u) return;
		u !== this.disputes && this.services.changed(), this.disputes = u;
		let d = [...n ?? [], ...u.removed], f = [...s.keys()].filter((e) => !c.has(e) && !u.added.includes(e)).concat(a), p = i.filter(({ account: e, role: t }) => s.has(e) ? this.trustsRoles && t === "moderator" && s.get(e) !== t : !d.includes(e)), m = (e) => e.filter(({ role: e }) => e === "moderator").map(({ account: e }) => e).sort().join(), h = m(i) === m(t) ? null : await this.repairRoles();
		if (h && h.before !== e) return;
		h && (p = p.filter(({ account: e }) => !s.has(e)).map(({ account: e }) => ({
			account: e,
			role: "participant"
		})));
		let g = h?.after ?? e;
		f.length > 0 && await this.submitRepair({
			epoch: g,
			remove: f.slice(0, rN)
		}), p.length > 0 && await this.submitRepair({
			epoch: g,
			add: p.slice(0, rN)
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
		let { authorizations: n, memberCount: r = 0 } = await Q(() => this.prepareChange(t)), i = new Set(n.map((e) => _B(e, this.space))), a = t.length - i.size;
		if (a > 0 && r + a > 1e4) throw new l("too_large", `a space has at most ${nN} members`, 0, "too-many-members");
		await Q(() => this.services.backend.kms.authorize(oN(this.space), t, e));
		try {
			await this.change({ add: t.map((t) => ({
				account: t,
				role: e
			})) });
		} catch (e) {
			if (!xN(e)) for (let e of t) i.has(e) || await this.deauthorize(e);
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
function TB({ unread: e, read: t, sequence: n, mentioned: r }) {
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
var EB = 300, eV = 3e4, tV = 2e3, nV = ({ sequence: e, updated: t }) => ({
	sequence: e,
	createdAt: Date.parse(t)
}), rV = class {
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
		this.services = e, this.state = t, this.path = `/spaces/${t.id}`, this.latest = nV(t), this.marks = new Map(e.backend.marks?.get(t.id)), this.unverified = new Map(this.marks);
	}
	get snapshot() {
		return this.computed ??= function(e, t, n) {
			let r = TB(e), i = new Map(r.threads.map((e) => [e.thread, e])), a = new Map(r.mentions.map((e) => [e.sequence, e]));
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
		return this.awaitedEvents = this.awaitedEvents.filter((e) => Date.now() - e < tV), !this.awaitedEvents.shift() && (this.scheduleSync(), !0);
	}
	enqueueSync() {
		!this.isSyncQueued && this.services.backend.tracksThreads && (this.isSyncQueued = !0, this.queue = this.queue.then(async () => {
			this.isSyncQueued = !1, (this.needsFetch || this.marks.size !== 0) && (clearTimeout(this.retryTimer), await this.synchronize().catch((e) => {
				this.needsFetch = !0, this.unverified = new Map([...this.marks, ...this.unverified]), xN(e) && (this.retryTimer = setTimeout(() => this.scheduleSync(), eV));
			}), await new Promise((e) => setTimeout(e, EB)));
		}));
	}
	noteMessage({ sequence: e, version: t, thread: n = 0, replies: r, kind: i, sender: a, accounts: o, revision: s, created: c, deletedBy: l }) {
		let { account: u } = this.services.backend;
		if (!this.services.backend.tracksThreads || (e > this.latest.sequence && (this.latest = {
			sequence: e,
			createdAt: Date.parse(c)
		}), a === u && (n > 0 || r === 1) && this.joinThread(n || e, t), t <= (this.arrivals.get(e)?.version ?? this.state.version) || a === u)) return;
		let d = i === "text" && sN(o ?? [], u);
		l && this.findThread(n) && this.scheduleSync(), this.arrivals.set(e, {
			sequence: e,
			version: t,
			thread: n,
			mention: d,
			deleted: !!l || i !== "text"
		}), d && s && e <= this.state.sequence && this.findThread(n) && this.scheduleSync(), this.invalidate();
	}
	noteState(e) {
		e.sequence === this.latest.sequence && (this.latest = nV(e)), !this.hasFetched && e.version >= this.state.version && this.adoptState(e), (this.hasFetched && JSON.stringify(TB(e)) !== JSON.stringify(TB(this.state)) || this.marks.size > 0 || this.hasFetched && this.arrivals.size > 0) && this.scheduleSync();
	}
	rewind(e) {
		this.arrivals.clear(), this.joinedThreads.clear(), this.unverified = new Map([...this.marks, ...this.unverified]), this.latest = nV(e), this.adoptState(e), this.marks.size > 0 && this.scheduleSync();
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
		this.state = e, e.sequence > this.latest.sequence && (this.latest = nV(e));
		for (let { sequence: t, version: n } of this.arrivals.values()) n <= e.version && this.arrivals.delete(t);
		for (let [t, n] of this.joinedThreads) n <= e.version && this.joinedThreads.delete(t);
		this.computed = null, t && t === JSON.stringify([this.snapshot, this.joinedThreads.size]) || this.services.changed();
	}
	invalidate() {
		this.computed = null, this.services.changed();
	}
};
// src/lib/messaging/timeline.ts
function iV(e, t) {
	let n = 0;
	for (let r = e.length; n < r;) {
		let i = n + r >> 1;
		e[i].sequence < t ? n = i + 1 : r = i;
	}
	return n;
}
var aV = class {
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
		let t = this.known[iV(this.known, e)];
		return t?.sequence === e ? t : void 0;
	}
	listKnown(e = 0, t = 1e400) {
		return this.known.slice(iV(this.known, e), iV(this.known, t + 1));
	}
	merge(e) {
		if (e.sequence <= this.expired && !e.deleted) return;
		let t = this.find(e.sequence);
		(t?.version ?? 0) >= e.version || (this.known.splice(iV(this.known, e.sequence), +!!t, e), this.sorted = null);
	}
	expire(e) {
		this.expired = Math.max(this.expired, e);
		let t = this.known.splice(0, iV(this.known, e + 1));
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
oV = class {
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
		this.services = e, this.state = t, this.id = t.id, this.peer = t.peer ?? "", this.domain = t.domain, this.resource = oN(t), this.path = `/spaces/${t.id}`, this.reads = new rV(e, t), this.reactions = new SF(e, this.path, this.resource), this.offline = new cz(t.id, e.backend.cache), this.writer = new vB(e, t, () => this.members.settleDepartures()), this.members = new wB(e, t, this.writer, () => this.state), this.files = new tB(e, t, this.writer);
	}
	get info() {
		let { peer: e, title: { text: t }, state: { moderated: n, role: r, external: i, members: a, sequence: o, expired: s, read: c, mentioned: l, notify: u } } = this, d = this.domain === aN(this.services.backend.account) ? "" : this.domain;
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
		let t = this.timelines.get(e) ?? new aV((t) => this.history({
			thread: e,
			before: t
		}), this.services.changed);
		return this.timelines.set(e, t), t;
	}
	async history({ thread: e = 0, before: t = 0, after: n = 0, limit: r = 50 } = {}) {
		return this.loadPage(() => this.services.transport.call("GET", `${this.path}/messages?thread=${e}&before=${t}&after=${n}&limit=${r}`), (i) => sz(i, {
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
		gF(n);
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
		return this.absorbOne(await Q(t.length === 0 ? n : this.writer.prepare(_F(e), { emoji: t }, n)));
	}
	async setTitle(e) {
		return bF(e), Q(this.writer.prepare({ purpose: "title" }, { text: e }, (e, t) => this.services.transport.attempt("PUT", `${this.path}/title`, {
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
			files: pP(n.files)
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
		let { keyring: t, showsQuotes: n, defersReactions: r } = this.services.backend, i = await Promise.all(e.map((e) => Q(() => yF(t, this.resource, e))));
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
				return !a || i !== cF(r, t, a) ? e : {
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
			}), r === "text" && sN(i, t) && (this.state = {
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
sV = 6e4, cV = class {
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
		e.length > 0 && (this.timer = setTimeout(() => this.reportChange(), Math.min(sV, ...e))), this.services.changed();
	}
}, 
// src/lib/messaging/client.ts
lV = (e) => e.map((e) => ({
	account: e,
	role: "participant"
})), uV = class e {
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
			transport: new CN(e),
			changed: t
		}, this.channel = new ER(this.services), this.statuses = new cV(this.services), this.push = new yI(this.services.transport), this.directory = new oP(this.services), this.outbox = new vI(e.outbox, (e) => this.services.transport.watchRequest(this.fetchSpace(e.space).then((t) => t.submit(e))), t), this.socket = new az(e.origin, this.services.transport, {
			connected: () => {
				this.wasConnected && this.directory.expire(), this.wasConnected = !0, this.resync();
			},
			disconnected: () => {
				this.activity.reset(), t();
			},
			received: (e) => this.handleEvent(e)
		}), this.activity = new dN(this.socket, t);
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
		if (bF(e), t.length >= 1e4) throw new l("too_large", `a space has at most ${nN} members`, 0, "too-many-members");
		let r = t.slice(0, rN - 1), { kms: i, keyring: a } = this.services.backend, { uri: o, currentKeyUri: s = "" } = await Q(() => i.createResource({
			authIds: r,
			moderated: n,
			count: 1
		}));
		n && r.length === 1 && await Q(() => hI(this.services.backend, o, "group"));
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
			members: lV(r)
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
		return await Q(() => hI(this.services.backend, n, "direct")), this.register({
			id: n.slice(-36),
			kind: "direct",
			members: lV([e])
		});
	}
	async send(e, { thread: t = 0, ...n }) {
		gF(n);
		let r = v5();
		return await this.outbox.add({
			id: r,
			space: e.id,
			thread: t,
			content: n,
			error: ""
		}), e.files.noteQueued(n.files), r;
	}
	search(e) {
		return bR(this.channel, this.spaces, e);
	}
	export(e) {
		return new pI(this.services, this.directory).write(() => this.listSpaces().then(() => this.spaces), e);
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
		return this.services.backend.storesOutbox === !1 ? (this.closing = cE(this.outbox.flush().catch(() => void 0).then(() => this.outbox.drain())).finally(e), this.closing.catch((e) => console.warn("Sotto: the client has closed with unsent messages", e))) : e(), this.closing;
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
		if (!iN(e.id)) throw new l("sealed", "malformed space ID");
		let n = new oV(this.services, e), r = new mI(n, this.isListed ? {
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
		!this.closed && this.socket.connected && (this.resyncTimer ??= setTimeout(() => this.resync(), SN(this.resyncFailures++)));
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
dV = 4096, fV = class {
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
			data: await iF(n, e, t)
		};
	}
	async open(e, t) {
		let n = {
			...e,
			key: t.key
		}, r = await this.findKey(n);
		return r && pF(await oF(r.key, n, t.data), r.origin);
	}
	async findKey(e) {
		let { key: t, resource: n, scope: r = "" } = e, i = /^(kms:\/\/[a-z0-9.-]+\/)keys\/[0-9a-f-]{36}$/.exec(t)?.[1];
		if (!i || !n.startsWith(i)) return null;
		let a = await this.connect(), o = this.caches.get(a) ?? /* @__PURE__ */ new Map();
		this.caches.set(a, o);
		let s = o.get(r + t);
		s || (o.size >= dV && o.clear(), s = a.derivationKey(t).then(async ({ resourceUri: e, key: t, origin: n = {} }) => ({
			resource: e,
			origin: n,
			key: await tF(r ? await nF(t) : t)
		})), o.set(r + t, s));
		try {
			let t = await s;
			return t.resource === n && fF(e, t.origin) ? t : null;
		} catch (e) {
			if (o.delete(r + t), ["forbidden", "bad_request"].includes(d(e).code)) return null;
			throw e;
		}
	}
}, pV = class {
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
mV = 3e3, hV = /* @__PURE__ */ new Map();
async function gV(e, t, n) {
	let r = `sotto ${e}`, i = (e) => (t) => navigator.locks.request(`${r} ${e}`, t), a = (t, n) => fetch(e + String(t), n), o = await ly(r);
	t && await xV(o, a, t);
	let s = new BroadcastChannel(r), c = {
		state: wj,
		device: "",
		client: null
	}, l = new xM({
		origin: e,
		vault: o,
		deviceName: function(e) {
			let t = (t) => t.find(([t]) => t.test(e))?.[1] ?? "";
			return [t(Tv), t(Ev)].filter(Boolean).join(" · ");
		}(navigator.userAgent),
		fetch: a,
		alone: i("account"),
		tell: () => s.postMessage(""),
		eraseSiteData: async () => function() {
			try {
				for (let e of Object.keys(localStorage)) e.startsWith(Sz) && localStorage.removeItem(e);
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
async function _V({ server: e, credentials: t, secondFactorCode: n, showConfirmationCode: r, identityFingerprint: i, enrollmentToken: a }) {
	let { origin: o } = new URL(e), { agent: s, vault: c, lock: l, session: u } = await gV(o, i, a);
	if (await s.check(), !u.state.user) {
		let { email: r, password: i } = await t();
		await (n ? new EM(s.pendingSignIn).signInWithCode(r, i, n) : s.signIn(r, i)).catch(_A(e));
	}
	await vV(s, r), u.device = u.state.device;
	let d = await SV(o, s, c, l("outbox"));
	return u.client = d, addEventListener("online", () => d.reconnect()), eM(() => void s.active()), d;
}
async function vV(e, t) {
	let n = new TM(e.confirmationHost);
	if (!t) return void await n.readOwn().catch(() => null);
	await yV(n, await n.readOwn(), t);
}
async function yV(e, t, n) {
	if (t) {
		n(t.code);
		do
			await new Promise((e) => setTimeout(e, mV));
		while (await e.readOwn().catch(() => t));
	}
}
async function bV({ server: e, code: t }) {
	let { origin: n } = new URL(e), r = hV.get(n) ?? new TM((await gV(n)).agent.confirmationHost);
	hV.set(n, r), await r.confirm(t);
}
async function xV(e, t, n) {
	let r = await e.get("trust") ?? await oA(t);
	if (!r) throw new l("no_accounts");
	await e.put("trust", await aA(r, n));
}
async function SV(e, t, n, r, { storesOutbox: i = !0 } = {}) {
	return uV.start({
		origin: e,
		agent: t,
		storesOutbox: i,
		account: await t.accountName(),
		keyring: new fV(() => t.keys()),
		outbox: new pV(n, r),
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
function CV() {
	let e = Promise.resolve();
	return (t) => {
		let n = e.then(t);
		return e = n.catch(() => void 0), n;
	};
}
async function wV({ server: e, id: t, key: n, identityFingerprint: r, showConfirmationCode: i }) {
	let a = (e) => console.warn(`sotto: waiting for an officer to confirm the sign-in of ${t} with the code ${e}`);
	return TV(e, r, async (e) => {
		await e.signInWithKey(t, await y5(n));
		let r = new TM(e.confirmationHost);
		await yV(r, await r.readOwn().catch(() => null), i ?? a);
	});
}
async function TV(e, t, n) {
	let { origin: r } = new URL(e), i = (e, t) => fetch(r + String(e), t), a = my();
	t && await xV(a, i, t);
	let o = null, s = new xM({
		origin: r,
		vault: a,
		deviceName: "",
		fetch: i,
		alone: CV(),
		tell: () => void 0,
		changed({ user: e }) {
			e || o?.close();
		}
	});
	try {
		await s.start(), await n(s).catch(_A(e)), o = await SV(r, s, a, CV(), { storesOutbox: !1 });
	} catch (e) {
		throw s.stop(), e;
	}
	return o.on("close", () => s.stop()), o;
}
// sdk/src/signed.ts
function EV({ server: e, assertion: t, identityFingerprint: n }) {
	return TV(e, n, async (e) => {
		await e.pendingSignIn.start(), await e.pendingSignIn.step("/v1/session/signed", { assertion: t });
		for (let t of ["pointerdown", "keydown"]) globalThis.addEventListener?.(t, () => void e.active(), { passive: !0 });
	});
}
export { l as Failure, Sj as Meeting, s as SottoRoom, bV as confirmSignIn, wV as connectBot, _V as connectMessaging, EV as connectSignedUser, bk as isBot, xj as join, fL as locateMatches, Cj as resetLinks };
