// \0rolldown/runtime.js
var e = Object.defineProperty, t = (e, t) => () => (t || (e((t = { exports: {} }).exports, t, t.exports), e = null), t.exports), n = (t, n) => {
	let r = {};
	for (var i in t) e(r, i, {
		get: t[i],
		enumerable: !0
	});
	return n || e(r, Symbol.toStringTag, { value: "Module" }), r;
}, r = /* @__PURE__ */ ((e) => typeof require < "u" ? require : typeof Proxy < "u" ? new Proxy(e, { get: (e, t) => (typeof require < "u" ? require : e)[t] }) : e)(function(e) {
	if (typeof require < "u") return require.apply(this, arguments);
	throw Error("Calling `require` for \"" + e + "\" in an environment that doesn't expose the `require` function. See https://rolldown.rs/in-depth/bundling-cjs#require-external-modules for more details.");
}), i = "sotto room 1", a = /^(https?:\/\/[^/]+)\/sdk\/v\d+\//.exec(import.meta.url ?? "")?.[1] ?? "", o = globalThis.HTMLElement ?? Object, s = "camera; microphone; display-capture; speaker-selection; autoplay; fullscreen; picture-in-picture; clipboard-write; screen-wake-lock", c = class extends o {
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
		let e = this.getAttribute("server") ?? a, t = this.getAttribute("room");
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
		let o = document.createElement("iframe");
		o.src = n.href, o.allow = s, o.title = "Sotto", o.style.cssText = "display: block; width: 100%; height: 100%; border: 0", o.addEventListener("load", () => {
			let { port1: e, port2: t } = new MessageChannel();
			this.port = e, e.onmessage = ({ data: t }) => void this.handleMessage(t, e), o.contentWindow?.postMessage(i, n.origin, [t]);
		});
		let c = this.shadowRoot ?? this.attachShadow({ mode: "open" }), l = new CSSStyleSheet();
		l.replaceSync(":host { display: block; min-height: 20rem }"), c.adoptedStyleSheets = [l], c.replaceChildren(o);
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
	let t = c.prototype[e];
	Object.defineProperty(c.prototype, e, {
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
globalThis.customElements && !customElements.get("sotto-room") && customElements.define("sotto-room", c);
// src/lib/api.ts
var l = class extends Error {
	code;
	retryAfterMs;
	detail;
	constructor(e, t = "", n = 0, r = "") {
		super(t || e), this.name = "Failure", this.code = e, this.retryAfterMs = n, r && (this.detail = r);
	}
	get problem() {
		if (this.code === "forbidden" && this.message.includes("requires end-to-end encryption")) return "e2ee_required";
		if (this.code === "forbidden" && /admits no connector/.test(this.message)) return "e2ee_zero_trust";
		if (this.code === "room_closed" && this.message.includes("link was replaced")) return "link_replaced";
		if (this.code === "room_closed" && this.message.includes("room is suspended")) return "room_suspended";
		if (this.message.includes("admits only the tokens of its application")) return "application_only";
		if (this.message.startsWith("application token:")) return this.code === "forbidden" ? "not_permitted" : "application_token";
		let e = this.code === "misdirected" && /https:\/\/\S+/.exec(this.message)?.[0];
		return e ? `${this.code} ${e}` : this.code;
	}
};
function u(e) {
	return e instanceof l ? e : new l("internal", String(e));
}
var d = 1e4, f = () => Promise.resolve(null);
function p(e, t, n) {
	return m("POST", e, t, n);
}
async function m(e, t, n, r) {
	if (r) return g(await h(e, t, n, { authorization: `Bearer ${r}` }));
	let i = [];
	for (;;) {
		let r = await f(e, t.split("?")[0], i.at(-1) ?? null), a = await h(e, t, n, r);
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
			signal: AbortSignal.timeout(d)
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
	throw r?.code ? new l(r.code, r.message, i) : e.status === 401 ? new l("unauthorized") : e.status === 403 ? new l("forbidden") : e.status === 404 ? new l("not_found") : e.status === 429 ? new l("rate_limited", "", i) : new l(e.status >= 502 ? "network" : "internal", `status ${e.status}`, i);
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
		throw T();
	}
}
function ee(e) {
	return [...e].map((e) => e.toString(16).padStart(2, "0")).join("");
}
async function te(e) {
	return new Uint8Array(await crypto.subtle.digest("SHA-256", e));
}
var T = () => new l("sealed", "malformed message"), E = class {
	bytes;
	at = 0;
	constructor(e) {
		this.bytes = e;
	}
	get left() {
		return this.bytes.length - this.at;
	}
	take(e) {
		if (e > this.left) throw T();
		return this.at += e, new Uint8Array(this.bytes.subarray(this.at - e, this.at));
	}
	integer(e) {
		let t = this.take(e).reduce((e, t) => e * 256 + t, 0);
		if (!Number.isSafeInteger(t)) throw T();
		return t;
	}
	bytes16() {
		return this.take(this.integer(2));
	}
	end() {
		if (this.left > 0) throw T();
	}
}, ne = 400, re = [];
function D(e, t) {
	re.push(`${(performance.now() / 1e3).toFixed(3)} ${e}${t === void 0 ? "" : " " + String(t)}`), re.length > ne && re.splice(0, re.length - ne);
}
// src/lib/e2ee/frames.ts
var ie = (e, t) => !!e && e.participant === t?.participant && e.source === t.source, ae = (e, t) => (e - t | 0) > 0, oe = 20, se = 1e4, ce = 1e3;
async function le(e, t) {
	for (let n = performance.now();;) {
		let r = e?.getSynchronizationSources?.()[0]?.rtpTimestamp, i = performance.now() - n;
		if (r === void 0 ? i >= ce : ae(r, t) || i >= se) return;
		await new Promise((e) => setTimeout(e, oe));
	}
}
// src/lib/e2ee/sframe/worker.ts?worker&inline
var ue = "(function(){function e(e){let t=new Uint8Array(e.reduce((e,t)=>e+t.length,0)),n=0;for(let r of e)t.set(r,n),n+=r.length;return t}function t(e,t){let n=new Uint8Array(t);for(let r=t-1;e>0&&r>=0;r--,e=Math.floor(e/256))n[r]=e%256;return n}function n(e){return Uint8Array.from(e.match(/../g)??[],e=>parseInt(e,16))}let r=1023;function i(e){let t=0;for(;e[4*t]===239;)t++;if(e[4*t]!==111||t>32)return null;let n=[],i=4*t+1;for(let a=0;a<t;a++){let t=e[4*a+1]<<16|e[4*a+2]<<8|e[4*a+3],o=i+(t&r);if(o>e.length)return null;n.push({offset:t>>10,data:e.subarray(i,o)}),i=o}return{redundant:n,primary:e.subarray(i)}}function a({redundant:t,primary:n}){let i=t.filter(({data:e})=>e.length<=r);return e([i.flatMap(({offset:e,data:t})=>{let n=e<<10|t.length;return[239,n>>16,n>>8&255,n&255]}),[111],...i.map(({data:e})=>e),n])}let o=[`opus`,`red`,`vp8`,`vp9`,`h264`,`av1`],s=e=>o.find(t=>t===e?.toLowerCase())??null;function c(e){return new Map(e.split(/^m=/m).slice(1).map(e=>{let t=e.split(/\\r?\\n/,1)[0].split(` `).slice(3).map(Number).flatMap(t=>{let n=s(RegExp(`^a=rtpmap:${t} (\\\\w+)/`,`m`).exec(e)?.[1]);return n&&(n!==`red`||e.startsWith(`audio`))?[{payloadType:t,codec:n}]:[]});return[/^a=mid:(\\S+)/m.exec(e)?.[1]??``,t]}))}let l=e=>e[3]===157&&e[4]===1&&e[5]===42;var u=class{direction;sendsVP8;constructor(e){this.direction=e}identify({data:e,type:t},{mimeType:n,payloadType:r},a){if(n){let e=n.toLowerCase()===`video/red`?null:s(n.split(`/`)[1]);return e===`opus`&&r===63?`red`:e}return r===void 0?t===`audio`?a.some(({codec:e})=>e===`red`)&&i(e)?`red`:`opus`:this.direction===`receive`?`unlabeled`:(t===`key`&&(this.sendsVP8=l(e)),a.find(({codec:e})=>this.sendsVP8===void 0||this.sendsVP8===(e===`vp8`))?.codec??null):a.find(e=>e.payloadType===r)?.codec??null}};let d=(e,t)=>!!e&&e.participant===t?.participant&&e.source===t.source,ee=(e,t)=>(e-t|0)>0;function f(n,r){let i=p(n),a=p(r);return e([[(i?7+i:n)<<4|(a?7+a:r)],t(n,i),t(r,a)])}function p(e){if(e<8)return 0;let t=1;for(;e>=256**t;)t++;return t}function m(e){let t=e[0];if(t===void 0)return null;let n=1,r=t=>{if(t<8)return t;let r=0;for(let i=7;i<t;i++)r=r*256+(e[n++]??NaN);return r},i=r(t>>4),a=r(t&15);return Number.isSafeInteger(i)&&Number.isSafeInteger(a)?{kid:i,counter:a,length:n}:null}function h(e){let t=crypto.subtle.importKey(`raw`,e,`HKDF`,!1,[`deriveKey`,`deriveBits`]);return e.fill(0),t}var g=class n{kid;key;salt;constructor(e,t,n){this.kid=e,this.key=t,this.salt=n}static async derive(r,i){let a=n=>({name:`HKDF`,hash:`SHA-256`,salt:/* @__PURE__ */ new Uint8Array,info:e([new TextEncoder().encode(n),t(i,8),t(4,2)])}),[o,s]=await Promise.all([crypto.subtle.deriveKey(a(`SFrame 1.0 Secret key `),r,{name:`AES-GCM`,length:128},!1,[`encrypt`,`decrypt`]),crypto.subtle.deriveBits(a(`SFrame 1.0 Secret salt `),r,96)]);return new n(i,o,new Uint8Array(s))}async encrypt(t,n,r){let i=f(this.kid,t),a=await crypto.subtle.encrypt(this.buildParameters(t,i,n),this.key,r);return e([i,new Uint8Array(a)])}async decrypt(e,t,n){let r=this.buildParameters(e.counter,n.subarray(0,e.length),t);try{return new Uint8Array(await crypto.subtle.decrypt(r,this.key,n.subarray(e.length)))}catch{return null}}buildParameters(n,r,i){let a=t(n,12);for(let e=0;e<12;e++)a[e]^=this.salt[e];return{name:`AES-GCM`,iv:a,additionalData:e([r,i])}}};let _=4096;var v=class{highest=-1;seen=new Uint8Array(_);arrivals=[];isFresh(e){return e>this.highest||e>this.highest-4096&&!this.seen[e%4096]}accept(e,t){if(!this.isFresh(e))return!1;for(let t=Math.max(this.highest+1,e-_);t<e;t++)this.seen[t%_]=0;return this.highest=Math.max(this.highest,e),this.seen[e%_]=1,e>this.highest-512&&(this.arrivals[e%512]=t),!0}findArrival(e){return e>this.highest-512?this.arrivals[e%512]:void 0}};let y=[`microphone`,`camera`,`screen`,`screen-audio`],b=4095;function x(e){let t=y[Math.floor(e/2**20)];return t===`camera`||t===`screen`}var S=class{sendMode=`nothing`;acceptsPlaintext=!1;epochs=/* @__PURE__ */ new Map;counters=/* @__PURE__ */ new Map;latest=-1;nextEpoch=null;addEpoch({epoch:e,baseKey:t,ownLeaf:n,senders:r}){e<=this.latest?t.fill(0):(this.latest=e,this.nextEpoch?.notify(),this.nextEpoch=null,this.epochs.set(e%256,{epoch:e,ownLeaf:n,senders:r,baseKey:h(t),contexts:/* @__PURE__ */ new Map}),setTimeout(()=>{for(let[t,n]of this.epochs)n.epoch<e&&this.epochs.delete(t)},1e4))}findContext(e){let t=this.epochs.get(e%256);if(!t)return null;let n=t.contexts.get(e);if(!n){let r=y[Math.floor(e/2**20)],i=t.senders.get(e>>8&b);if(r===void 0||i===void 0)return null;let a=t.baseKey.then(t=>g.derive(t,e));n={origin:{participant:i,source:r},key:a,window:new v},t.contexts.set(e,n)}return n}async awaitContext(e){let t=e-this.latest&255;if(this.epochs.get(this.latest%256)?.ownLeaf!==-1||t===0||t>8)return null;if(!this.nextEpoch){let e;this.nextEpoch={added:new Promise(t=>{e=t}),notify:e},setTimeout(e,2e3)}return await this.nextEpoch.added,this.findContext(e)}async encrypt(e,t,n){let r=typeof this.sendMode==`number`?this.epochs.get(this.sendMode%256):void 0;if(!r||r.epoch!==this.sendMode||r.ownLeaf>b)return null;let i=y.indexOf(e)<<20|r.ownLeaf<<8|r.epoch%256,a=this.findContext(i);if(!a)return null;let o=this.counters.get(i)??0;return this.counters.set(i,o+1),(await a.key).encrypt(o,t,n)}};function C(e){let t=[];for(let n=0;n<e.length;){let r=e[n++],i=e.subarray(n,r&4?++n:n),a=e.length-n;if(r&2){a=0;for(let t=0,r=!0;r;t++){let i=e[n++];if(i===void 0||t===4)return[];a|=(i&127)<<7*t,r=i>127}}if(a<0||n+a>e.length)return[];t.push({type:r>>3&15,extension:i,payload:e.subarray(n,n+a)}),n+=a}return t}function w({type:e,extension:t,payload:n}){let r=[e<<3|(t.length?4:0)|2,...t],i=n.length;for(;i>127;i>>=7)r.push(i&127|128);return r.push(i),[r,n]}let T={id:5,split(t){let n=C(t),r=n.at(-1);if(!r)return null;let i=n.find(e=>e.type===1);return{plaintext:t,wrap:t=>e([...i?w(i):[],...w({type:6,extension:r.extension,payload:t})])}},extract:e=>C(e).filter(e=>e.type===6).map(e=>({ciphertext:e.payload}))},E=[0,0,0,1];function D(e,t){for(let n=e.indexOf(1,t+2);n>=0;n=e.indexOf(1,n+1))if(e[n-1]===0&&e[n-2]===0)return n+1;return-1}function O(e){let t=[];for(let n=D(e,0);n>=0;){let r=D(e,n),i=r<0?e.length:r-3;for(;i>n&&e[i-1]===0;)i--;let a=e.subarray(n,i),o=(a[0]??0)&31;if(o===1||o===5)return{parameterSets:t,slice:a};(o===7||o===8)&&t.push(a),n=r}return null}function k(e){let t=0;for(let n=1;n<=4;n++)t=t<<8|(e[n]??0);let n=0;for(let e=0;e<3;e++){if(n>=32)return 0;n+=2*Math.clz32(t<<n)+1}let r=1+Math.ceil(n/8);return n>32||r>e.length?0:r}function te(e){let t=[],n=0;for(let r=e.indexOf(0);r>=0;r=e.indexOf(0,r+1))e[r+1]!==0||(e[r+2]??4)>3||(t.push(e.subarray(n,r+2),Uint8Array.of(3)),n=++r+1);return t.push(e.subarray(n)),t}function A(t){let n=[],r=0;for(let e=t.indexOf(3,2);e>=0;e=t.indexOf(3,e+1))t[e-1]===0&&t[e-2]===0&&(n.push(t.subarray(r,e)),r=e+1);return r===0?t:e([...n,t.subarray(r)])}let j={id:4,split(t){let n=O(t),r=n?k(n.slice):0;return!n||r===0?null:{plaintext:t,wrap:t=>e([...n.parameterSets.flatMap(e=>[E,e]),E,...te(e([n.slice.subarray(0,r),t,[128]]))])}},extract(e){let t=O(e);if(!t)return[];let n=A(t.slice),r=k(n);return r>0&&n.at(-1)===128?[{ciphertext:n.subarray(r,-1)}]:[]}};function M(e){return{id:e,split:e=>({plaintext:e,wrap:e=>e}),extract:e=>[{ciphertext:e}]}}function N(e){let t=(e[0]??0)&1?1:10;return e.length<t?null:e.subarray(0,t)}let P={opus:M(1),vp8:{id:2,split(t){let n=N(t);return n&&{prefix:n,plaintext:t.subarray(n.length),wrap:t=>e([n,t])}},extract(e){let t=N(e);return t?[{prefix:t,ciphertext:e.subarray(t.length)}]:[]}},vp9:M(3),h264:j,av1:T};function F(t,n){return e([[t.id],n??[]])}var I=class{request;interrupted=!1;requestedAt=-1/0;constructor(e){this.request=e}noteDropped(e){e.type!==`audio`&&(this.interrupted=!0)}checkDecodable(e){if(e.type!==`delta`&&(this.interrupted=!1),!this.interrupted)return!0;let t=performance.now();return t-this.requestedAt>=500&&(this.requestedAt=t,this.request()),!1}};let L={kind:`forged`},R={kind:`undecryptable`},z=()=>({decrypted:0,plaintext:0,forged:0,replayed:0,undecryptable:0}),B=0;var V=class{ring;mid;slot=B++;recovery;gate;counts=z();origin=null;originLead=0;keyFrameRepeatedAt=-1/0;constructor(e,t,n,r){this.ring=e,this.mid=t,this.gate=r,this.recovery=new I(n)}async process(e){if(e.data.length===0)return null;let t={slot:this.slot,rtpTimestamp:e.rtpTimestamp,time:performance.now()},n=await this.decryptFrame(e,t);if(n.kind===`repeat`)return this.classifyRepeat(e,t,n.first),null;let r=e.data;if(n.kind===`decrypted`){this.counts.decrypted++,this.voteForOrigin(n.origin),r=n.data;let t=await this.gate.admit(e,n.origin);if((!t||this.gate.needsKeyFrame(n.origin))&&this.recovery.noteDropped(e),!t)return null}else if(this.ring.acceptsPlaintext)this.counts.plaintext++;else return this.counts[n.kind]++,this.recovery.noteDropped(e),null;return this.recovery.checkDecodable(e)?(this.gate.notePassed(e,n.kind===`decrypted`?n.origin:null),r):null}takeReport(){if(Object.values(this.counts).every(e=>e===0))return null;let e={mid:this.mid,origin:this.origin,...this.counts};return this.counts=z(),this.origin=null,this.originLead=0,e}voteForOrigin(e){this.originLead===0&&(this.origin=e),this.originLead+=d(this.origin,e)?1:-1}classifyRepeat(e,t,n){if(n?.slot===t.slot&&n.rtpTimestamp===t.rtpTimestamp)return;this.recovery.noteDropped(e);let r=n!==void 0&&t.time-n.time<=2e3;r&&e.type===`key`&&(this.keyFrameRepeatedAt=t.time);let i=t.time-this.keyFrameRepeatedAt<=2e3;(!r||n.slot===t.slot&&!i)&&this.counts.replayed++}async decryptFrame({codec:e,data:t},n){return e===null?R:e===`red`?this.decryptRED(t,n):e===`unlabeled`?this.decryptUnlabeled(t,n):this.decryptUnits(P[e],P[e].extract(t),n)}async decryptUnlabeled(e,t){let n=R;for(let r of[P.vp8,P.vp9,P.av1,P.h264]){let i=r.extract(e),a=i[0]&&m(i[0].ciphertext);if(!a||!x(a.kid))continue;let o=await this.decryptUnits(r,i,t);if(o.kind===`decrypted`||o.kind===`repeat`)return o;o.kind===`forged`&&(n=o)}return n}async decryptUnits(t,n,r){let i=R;for(let a of n){let n=await this.decryptUnit(t,a,r);if(n.kind!==`decrypted`)return n;if(i.kind!==`decrypted`)i=n;else if(d(i.origin,n.origin))i={...n,data:e([i.data,n.data])};else return L}return i}async decryptRED(e,t){let n=i(e);if(!n)return R;let r=await this.decryptUnit(P.opus,{ciphertext:n.primary},t);if(r.kind!==`decrypted`)return r;let o=[];for(let{offset:e,data:i}of n.redundant){let n=m(i),a=n&&this.ring.findContext(n.kid);if(!a||!d(a.origin,r.origin)||!a.window.isFresh(n.counter))continue;let s=await this.decryptUnit(P.opus,{ciphertext:i},{...t,rtpTimestamp:t.rtpTimestamp-e>>>0});s.kind===`decrypted`?o.push({offset:e,data:s.data}):s.kind===`forged`&&this.counts.forged++}return{...r,data:a({redundant:o,primary:r.data})}}async decryptUnit(t,{ciphertext:n,prefix:r},i){let a=m(n),o=a&&(this.ring.findContext(a.kid)??await this.ring.awaitContext(a.kid));if(!o)return R;let s=await(await o.key).decrypt(a,F(t,r),n);return s?o.window.accept(a.counter,i)?{kind:`decrypted`,origin:o.origin,data:r?e([r,s]):s}:{kind:`repeat`,first:o.window.findArrival(a.counter)}:L}};async function H(){let e=new TextEncoder().encode(`IETF SFrame WG`),t=new TextEncoder().encode(`draft-ietf-sframe-enc`),r=n(`9901234567b7412c2513a1b66dbb48841bbaf17f598751176ad847681a69c6d0b091c07018ce4adb34eb`),i=await g.derive(await h(n(`000102030405060708090a0b0c0d0e0f`)),291),a=m(r);return a!==null&&(await i.encrypt(17767,e,t)).join()===r.join()&&(await i.decrypt(a,e,r))?.join()===t.join()&&await i.decrypt(a,t,r)===null}var U=class{ring;recovery;sentBlocks=[];sentPlaintext;paused=!1;resumedAt=null;malformed=0;constructor(e,t){this.ring=e,this.recovery=new I(t)}async process(e,t){if(e.data.length===0)return null;let n=this.ring.sendMode===`plaintext`;if(n&&this.awaitsKeyFrame(e))return null;this.paused=this.ring.sendMode===`nothing`,this.resumedAt=null,this.sentPlaintext===!n&&this.recovery.noteDropped(e),this.sentPlaintext=n;let r=n?e.data:await this.encryptFrame(e,t);return r?this.recovery.checkDecodable(e):this.recovery.noteDropped(e),r}takeFailure(){return this.malformed<50?!1:(this.malformed=0,!0)}awaitsKeyFrame(e){return!this.paused||this.recovery.checkDecodable(e)?!1:(this.resumedAt??=performance.now(),performance.now()-this.resumedAt<2e3)}async encryptFrame(e,t){return e.codec===null||e.codec===`unlabeled`?this.dropMalformed():e.codec===`red`?this.encryptRED(e,t):this.encryptWithLayout(P[e.codec],e.data,t)}dropMalformed(){return this.malformed++,null}async encryptWithLayout(e,t,n){let r=e.split(t);if(!r)return this.dropMalformed();this.malformed=0;let i=await this.ring.encrypt(n,F(e,r.prefix),r.plaintext);return i&&r.wrap(i)}async encryptRED({data:e,rtpTimestamp:t},n){let r=i(e);if(!r)return this.dropMalformed();if(r.primary.length===0)return null;let o=await this.encryptWithLayout(P.opus,r.primary,n);if(!o)return null;let s=r.redundant.flatMap(({offset:e})=>{let n=this.sentBlocks.findLast(n=>n.rtpTimestamp===t-e>>>0);return n?[{offset:e,data:n.data}]:[]});return this.sentBlocks.push({rtpTimestamp:t,data:o})>16&&this.sentBlocks.shift(),a({redundant:s,primary:o})}},W=class{announce;binding=0;owner=null;isAnnounced=!1;decoding=null;newestTimestamp;staleTimestamp;plaintextAudioTimestamp;wake;constructor(e){this.announce=e}resetDecoder(){this.decoding=null,this.newestTimestamp=this.staleTimestamp=void 0}bind(e,t){this.binding=e,this.owner=t,this.isAnnounced=!1,t!==`any`&&(this.newestTimestamp===void 0||d(t,this.decoding))&&this.announceOnce(t),this.wake?.()}async admit({type:e},t){let n=()=>this.owner===`any`||d(t,this.owner);return e===`key`&&!n()&&await new Promise(e=>{this.wake=()=>n()&&e(),setTimeout(e,1e3)}),e===`audio`||n()}needsKeyFrame(e){return this.newestTimestamp!==void 0&&!d(e,this.decoding)}notePassed({type:e,rtpTimestamp:t},n){e===`audio`?n||(this.plaintextAudioTimestamp=G(t,this.plaintextAudioTimestamp)):(d(n,this.decoding)||(this.staleTimestamp=this.newestTimestamp,this.owner===`any`&&(this.isAnnounced=!1)),this.decoding=n,this.newestTimestamp=G(t,this.newestTimestamp),this.announceOnce(this.owner===`any`?n:this.owner))}takePlaintextAudio(){let e=this.plaintextAudioTimestamp;return this.plaintextAudioTimestamp=void 0,e}announceOnce(e){!this.isAnnounced&&e&&(this.isAnnounced=!0,this.announce({binding:this.binding,origin:e,staleTimestamp:this.staleTimestamp}))}};let G=(e,t)=>t===void 0||ee(e,t)?e:t,K=self,q=new S,J=/* @__PURE__ */ new Set,Y=/* @__PURE__ */ new Map,X=/* @__PURE__ */ new Map,Z=/* @__PURE__ */ new Map;function Q(e){let t=X.get(e)??new W(t=>K.postMessage({type:`videoStarted`,mid:e,...t}));return X.set(e,t),t}function ne(e,t,n){let r=e.getMetadata(),i=new Uint8Array(e.data),a=`type`in e?e.type===`key`?`key`:`delta`:`audio`;return{data:i,codec:t.identify({data:i,type:a},r,Z.get(n)??[]),type:a,rtpTimestamp:r.rtpTimestamp??e.timestamp}}async function $({options:e,readable:t,writable:n},r){let i=new u(`sender`in e?`send`:`receive`),a=t.getReader(),o=n.getWriter();for(;;){let t=(await a.read().catch(()=>null))?.value;if(!t)return;let n=await r(ne(t,i,e.mid));n&&(n.buffer!==t.data&&(t.data=n.buffer),o.write(t).catch(()=>void 0))}}async function re(e){let{options:t}=e;if(!(`sender`in t)){Q(t.mid).resetDecoder();let n=new V(q,t.mid,()=>void e.sendKeyFrameRequest?.().catch(()=>void 0),Q(t.mid));J.add(n),await $(e,e=>n.process(e)),J.delete(n);return}let n=new U(q,()=>{let n=()=>K.postMessage({type:`keyFrameNeeded`,sender:t.sender});e.generateKeyFrame?e.generateKeyFrame().catch(n):n()});await $(e,async e=>{let r=Y.get(t.sender)??t.source,i=await n.process(e,r);return n.takeFailure()&&K.postMessage({type:`unencryptable`,source:r}),i})}K.onrtctransform=({transformer:e})=>{re(e).catch(e=>K.postMessage({type:`failed`,reason:String(e)})),K.postMessage({type:`attached`})},K.onmessage=({data:e})=>{switch(e.type){case`addEpoch`:q.addEpoch(e.keys);break;case`setSendMode`:q.sendMode=e.mode;break;case`acceptPlaintext`:q.acceptsPlaintext=e.accept;for(let[t,n]of e.accept?[]:X){let e=n.takePlaintextAudio();e!==void 0&&K.postMessage({type:`plaintextEnded`,mid:t,rtpTimestamp:e})}break;case`bindSlot`:Q(e.mid).bind(e.binding,e.owner);break;case`ping`:break;case`setSource`:Y.set(e.sender,e.source);break;case`setAnswer`:Z=c(e.sdp);break;case`attachStreams`:K.onrtctransform({transformer:e});break;case`selfTest`:H().catch(()=>!1).then(e=>K.postMessage({type:`selfTested`,passed:e}))}K.postMessage({type:`done`})},setInterval(()=>{K.postMessage({type:`report`,slots:[...J].flatMap(e=>e.takeReport()??[])})},1e3)})();", de = typeof self < "u" && self.Blob && new Blob(["(self.URL || self.webkitURL).revokeObjectURL(self.location.href);", ue], { type: "text/javascript;charset=utf-8" });
function fe(e) {
	let t;
	try {
		if (t = de && (self.URL || self.webkitURL).createObjectURL(de), !t) throw "";
		let n = new Worker(t, { name: e?.name });
		return n.addEventListener("error", () => {
			(self.URL || self.webkitURL).revokeObjectURL(t);
		}), n;
	} catch {
		return new Worker("data:text/javascript;charset=utf-8," + encodeURIComponent(ue), { name: e?.name });
	}
}
// src/lib/e2ee/transform.ts
var pe = 1e4, me = { encodedInsertableStreams: !0 };
function he(e) {
	return new _e(e);
}
async function ge() {
	if (typeof RTCRtpScriptTransform != "function" && !("createEncodedStreams" in (globalThis.RTCRtpSender?.prototype ?? {}))) return !1;
	let e;
	try {
		e = new fe();
	} catch {
		return !1;
	}
	let t, n = await new Promise((n) => {
		t = setTimeout(() => n(!0), pe), e.onerror = (e) => n(!{
			BASE_URL: "/",
			DEV: !1,
			MODE: "production",
			PROD: !0,
			SDK: !0,
			SSR: !1
		}.SDK || e instanceof ErrorEvent), e.onmessage = ({ data: e }) => {
			e.type === "selfTested" && n(e.passed);
		}, e.postMessage({ type: "selfTest" });
	});
	return clearTimeout(t), e.terminate(), n;
}
var _e = class {
	hooks;
	worker = new fe();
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
			(n === "any" || r === "any" ? n !== r : (n || r) && !ie(n, r)) && this.bindSlot(t, r);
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
		r !== void 0 && await le(this.receivers.get(e), r), this.closed || this.videoSlots.get(e) !== a || (a.origin = n, this.hooks.videoChanged?.(n));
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
		this.closed || (e.type === "done" ? this.pending.shift()?.() : e.type === "attached" ? this.attaching.shift()?.() : e.type === "videoStarted" ? this.showVideo(e.mid, e) : e.type === "plaintextEnded" ? this.plaintextPlayed = Promise.all([this.plaintextPlayed, le(this.receivers.get(e.mid), e.rtpTimestamp - 1)]) : e.type === "report" ? this.hooks.report(e.slots) : e.type === "unencryptable" ? this.hooks.unencryptable?.(e.source) : e.type === "failed" ? this.fail(e.reason) : e.type === "keyFrameNeeded" && ve(this.senders[e.sender]).catch(() => void 0));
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
async function ve(e) {
	let t = e.getParameters();
	await e.setParameters(t, { encodingOptions: t.encodings.map(() => ({ keyFrame: !0 })) });
}
// node_modules/ts-mls/dist/src/codec/tlsDecoder.js
function O(e, t) {
	return (n, r) => {
		let i = e(n, r);
		if (i !== void 0) {
			let [e, n] = i;
			return [t(e), n];
		}
	};
}
function k(e, t) {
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
function ye(e, t) {
	return (n, r) => {
		let i = e(n, r);
		if (i !== void 0) {
			let [e, n] = i, r = t(e);
			return r === void 0 ? void 0 : [r, n];
		}
	};
}
function be(e, t) {
	return Se(e, t, (e, t) => t);
}
function xe(e, t) {
	return (n, r) => e(n, r) || t(n, r);
}
function Se(e, t, n) {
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
}
function Ce(e) {
	return () => [e, 0];
}
function we() {
	return () => void 0;
}
// node_modules/ts-mls/dist/src/codec/tlsEncoder.js
function A(e) {
	return (t) => {
		let [n, r] = e(t), i = new ArrayBuffer(n);
		return r(0, i), new Uint8Array(i);
	};
}
function j(e, t) {
	return (n) => e(t(n));
}
function M(e, t) {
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
function Te(e) {
	return (t) => M(e, (e) => e)(t);
}
var Ee = [0, () => {}], De = class extends Error {
	constructor(e) {
		super(e), this.name = "MlsError";
	}
}, N = class extends De {
	constructor(e) {
		super(e), this.name = "ValidationError";
	}
}, Oe = class extends De {
	constructor(e) {
		super(e), this.name = "CodecError";
	}
}, ke = class extends De {
	constructor(e) {
		super(e), this.name = "UsageError";
	}
}, Ae = class extends De {
	constructor(e) {
		super(e), this.name = "CryptoVerificationError";
	}
}, je = class extends De {
	constructor(e) {
		super(e), this.name = "CryptoError";
	}
}, P = class extends De {
	constructor(e) {
		super(`This error should never occur, if you see this please submit a bug report. Message: ${e}`), this.name = "InternalError";
	}
};
// node_modules/ts-mls/dist/src/util/byteArray.js
function F(e) {
	if (e.buffer instanceof ArrayBuffer) return e.byteOffset === 0 && e.byteLength === e.buffer.byteLength ? e.buffer : e.buffer.slice(e.byteOffset, e.byteOffset + e.byteLength);
	{
		let t = new ArrayBuffer(e.byteLength);
		return new Uint8Array(t).set(e, 0), t;
	}
}
function Me(e) {
	if (e.buffer instanceof ArrayBuffer) return e;
	let t = new ArrayBuffer(e.byteLength);
	return new Uint8Array(t).set(e, 0), t;
}
function Ne(e) {
	if (typeof Buffer < "u") return Buffer.from(e).toString("base64");
	{
		let t = "";
		return e.forEach((e) => t += String.fromCharCode(e)), globalThis.btoa(t);
	}
}
function Pe(e) {
	if (typeof Buffer < "u") return Uint8Array.from(Buffer.from(e, "base64"));
	{
		let t = globalThis.atob(e), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	}
}
function Fe(e, t) {
	let n = new Uint8Array(e.length + t.length);
	return n.set(e, 0), n.set(t, e.length), n;
}
function Ie(e) {
	crypto.getRandomValues(e);
	for (let t = 0; t < e.length; t++) e[t] ^= e[t];
}
// node_modules/ts-mls/dist/src/codec/number.js
var Le = (e) => [1, (t, n) => {
	new DataView(n).setUint8(t, e);
}], Re = (e, t) => {
	let n = e.at(t);
	return n === void 0 ? void 0 : [n, 1];
}, ze = (e) => [2, (t, n) => {
	new DataView(n).setUint16(t, e);
}], Be = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint16(t), 2];
	} catch {
		return;
	}
}, Ve = (e) => [4, (t, n) => {
	new DataView(n).setUint32(t, e);
}], He = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint32(t), 4];
	} catch {
		return;
	}
}, Ue = (e) => [8, (t, n) => {
	new DataView(n).setBigUint64(t, e);
}], We = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getBigUint64(t), 8];
	} catch {
		return;
	}
}, I = (e) => {
	let [t, n] = Ge(e.length);
	return [t + e.length, (r, i) => {
		n(r, i), new Uint8Array(i).set(e, r + t);
	}];
};
function Ge(e) {
	if (e < 64) return [1, (t, n) => {
		new DataView(n).setUint8(t, e & 63);
	}];
	if (e < 16384) return [2, (t, n) => {
		let r = new DataView(n);
		r.setUint8(t, e >> 8 & 63 | 64), r.setUint8(t + 1, e & 255);
	}];
	if (e < 1073741824) return [4, (t, n) => {
		let r = new DataView(n);
		r.setUint8(t, e >> 24 & 63 | 128), r.setUint8(t + 1, e >> 16 & 255), r.setUint8(t + 2, e >> 8 & 255), r.setUint8(t + 3, e & 255);
	}];
	throw new Oe("Length too large to encode (max is 2^30 - 1)");
}
function Ke(e, t = 0) {
	if (t >= e.length) throw new Oe("Offset beyond buffer");
	let n = e[t], r = n >> 6;
	if (r === 0) return {
		length: n & 63,
		lengthFieldSize: 1
	};
	if (r === 1) {
		if (t + 2 > e.length) throw new Oe("Incomplete 2-byte length");
		return {
			length: (n & 63) << 8 | e[t + 1],
			lengthFieldSize: 2
		};
	}
	if (r === 2) {
		if (t + 4 > e.length) throw new Oe("Incomplete 4-byte length");
		return {
			length: (n & 63) << 24 | e[t + 1] << 16 | e[t + 2] << 8 | e[t + 3],
			lengthFieldSize: 4
		};
	}
	throw new Oe("8-byte length not supported in this implementation");
}
var L = (e, t) => {
	if (t >= e.length) throw new Oe("Offset beyond buffer");
	let { length: n, lengthFieldSize: r } = Ke(e, t), i = r + n;
	if (t + i > e.length) throw new Oe("Data length exceeds buffer");
	return [e.subarray(t + r, t + i), i];
};
function R(e) {
	return (t) => {
		let n = 0, r = (e, t) => {};
		for (let i = 0; i < t.length; i++) {
			let [a, o] = e(t[i]), s = r, c = n;
			r = (e, t) => {
				s(e, t), o(e + c, t);
			}, n += a;
		}
		let [i, a] = Ge(n);
		return [i + n, (e, t) => {
			a(e, t), r(e + i, t);
		}];
	};
}
function z(e) {
	return (t, n) => {
		let r = L(t, n);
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
function qe(e) {
	return M([R(M([j(I, Pe), e], ([e, t]) => [e, t]))], (e) => [Object.entries(e)]);
}
function Je(e) {
	return O(z(k([O(L, Ne), e], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}
function Ye(e, t) {
	return j(R(M([e, t], ([e, t]) => [e, t])), (e) => Object.entries(e).map(([e, t]) => [Number(e), t]));
}
function Xe(e, t) {
	return O(z(k([e, t], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}
function Ze(e) {
	return j(R(M([Ue, e], ([e, t]) => [e, t])), (e) => Array.from(e.entries()));
}
function Qe(e) {
	return O(z(k([We, e], (e, t) => [e, t])), (e) => new Map(e));
}
// node_modules/ts-mls/dist/src/crypto/hash.js
function $e(e, t, n) {
	return n.digest(et(e, t));
}
function et(e, t) {
	let n = new TextEncoder().encode(e);
	return A(Te([I, I]))([n, t]);
}
// node_modules/ts-mls/dist/src/codec/optional.js
function tt(e) {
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
function nt(e) {
	return (t, n) => {
		if (Re(t, n)?.[0] == 1) {
			let r = e(t, n + 1);
			return r === void 0 ? void 0 : [r[0], r[1] + 1];
		}
		return [void 0, 1];
	};
}
// node_modules/ts-mls/dist/src/util/enumHelpers.js
function rt(e) {
	return (t) => Object.values(e).includes(t) ? it(e)[t] : void 0;
}
function it(e) {
	return Object.entries(e).reduce((e, [t, n]) => ({
		...e,
		[n]: t
	}), {});
}
function at(e) {
	return (t) => {
		let n = rt(e)(t);
		return n === void 0 ? t.toString() : n;
	};
}
function ot(e) {
	return (t) => {
		let n = e[t];
		return n === void 0 ? Number(t) : n;
	};
}
// node_modules/ts-mls/dist/src/crypto/ciphersuite.js
var st = {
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
}, ct = j(ze, ot(st)), lt = ye(Be, at(st)), ut = {
	application_id: 1,
	ratchet_tree: 2,
	required_capabilities: 3,
	external_pub: 4,
	external_senders: 5
}, dt = j(ze, (e) => ut[e]), ft = ye(Be, rt(ut));
// node_modules/ts-mls/dist/src/util/constantTimeCompare.js
function pt(e, t) {
	if (e.length !== t.length) return !1;
	let n = 0;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ t[r];
	return n === 0;
}
// node_modules/ts-mls/dist/src/extension.js
var mt = (e) => typeof e == "number" ? ze(e) : dt(e), ht = xe(ft, Be), gt = M([mt, I], (e) => [e.extensionType, e.extensionData]), _t = k([ht, L], (e, t) => ({
	extensionType: e,
	extensionData: t
}));
function vt(e, t) {
	return e.filter((e) => !yt(e.extensionType)).every((e) => t.extensions.includes(bt(e.extensionType)));
}
function yt(e) {
	return typeof e != "number";
}
function bt(e) {
	return typeof e == "number" ? e : ut[e];
}
// node_modules/ts-mls/dist/src/crypto/signature.js
async function xt(e, t, n, r) {
	return r.sign(e, A(Te([I, I]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
async function St(e, t, n, r, i) {
	return i.verify(e, A(Te([I, I]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), r);
}
// node_modules/ts-mls/dist/src/protocolVersion.js
var Ct = { mls10: 1 }, wt = j(ze, (e) => Ct[e]), Tt = ye(Be, rt(Ct)), Et = {
	basic: 1,
	x509: 2
}, Dt = j(ze, ot(Et)), Ot = ye(Be, at(Et)), kt = M([
	R(wt),
	R(ct),
	R(ze),
	R(ze),
	R(Dt)
], (e) => [
	e.versions,
	e.ciphersuites,
	e.extensions,
	e.proposals,
	e.credentials
]), At = k([
	z(Tt),
	z(lt),
	z(Be),
	z(Be),
	z(Ot)
], (e, t, n, r, i) => ({
	versions: e,
	ciphersuites: t,
	extensions: n,
	proposals: r,
	credentials: i
})), jt = M([Dt, I], (e) => [e.credentialType, e.identity]), Mt = M([Dt, R(I)], (e) => [e.credentialType, e.certificates]), Nt = M([Dt, I], (e) => [e.credentialType, e.data]), Pt = (e) => {
	switch (e.credentialType) {
		case "basic": return jt(e);
		case "x509": return Mt(e);
		default: return Nt(e);
	}
}, Ft = O(L, (e) => ({
	credentialType: "basic",
	identity: e
})), It = O(z(L), (e) => ({
	credentialType: "x509",
	certificates: e
})), Lt = be(Ot, (e) => {
	switch (e) {
		case "basic": return Ft;
		case "x509": return It;
	}
}), Rt = {
	key_package: 1,
	update: 2,
	commit: 3
}, zt = j(Le, (e) => Rt[e]), Bt = ye(Re, rt(Rt)), Vt = M([Ue, Ue], (e) => [e.notBefore, e.notAfter]), Ht = k([We, We], (e, t) => ({
	notBefore: e,
	notAfter: t
})), Ut = {
	notBefore: 0n,
	notAfter: 9223372036854775807n
}, Wt = M([
	I,
	I,
	Pt,
	kt
], (e) => [
	e.hpkePublicKey,
	e.signaturePublicKey,
	e.credential,
	e.capabilities
]), Gt = k([
	L,
	L,
	Lt,
	At
], (e, t, n, r) => ({
	hpkePublicKey: e,
	signaturePublicKey: t,
	credential: n,
	capabilities: r
})), Kt = M([
	zt,
	Vt,
	R(gt)
], (e) => [
	"key_package",
	e.lifetime,
	e.extensions
]), qt = M([zt, R(gt)], (e) => [e.leafNodeSource, e.extensions]), Jt = M([
	zt,
	I,
	R(gt)
], (e) => [
	e.leafNodeSource,
	e.parentHash,
	e.extensions
]), Yt = (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return Kt(e);
		case "update": return qt(e);
		case "commit": return Jt(e);
	}
}, Xt = k([Ht, z(_t)], (e, t) => ({
	leafNodeSource: "key_package",
	lifetime: e,
	extensions: t
})), Zt = O(z(_t), (e) => ({
	leafNodeSource: "update",
	extensions: e
})), Qt = k([L, z(_t)], (e, t) => ({
	leafNodeSource: "commit",
	parentHash: e,
	extensions: t
})), $t = be(Bt, (e) => {
	switch (e) {
		case "key_package": return Xt;
		case "update": return Zt;
		case "commit": return Qt;
	}
}), en = M([
	qt,
	I,
	Ve
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), tn = M([
	Jt,
	I,
	Ve
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), nn = (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return Kt(e);
		case "update": return en(e);
		case "commit": return tn(e);
	}
}, rn = k([
	Zt,
	L,
	He
], (e, t, n) => ({
	...e,
	groupId: t,
	leafIndex: n
})), an = k([
	Qt,
	L,
	He
], (e, t, n) => ({
	...e,
	groupId: t,
	leafIndex: n
}));
be(Bt, (e) => {
	switch (e) {
		case "key_package": return Xt;
		case "update": return rn;
		case "commit": return an;
	}
});
var on = M([Wt, nn], (e) => [e, e]), sn = M([
	Wt,
	Yt,
	I
], (e) => [
	e,
	e,
	e.signature
]), cn = k([
	Gt,
	$t,
	L
], (e, t, n) => ({
	...e,
	...t,
	signature: n
})), ln = ye(cn, (e) => e.leafNodeSource === "key_package" ? e : void 0), un = ye(cn, (e) => e.leafNodeSource === "commit" ? e : void 0), dn = ye(cn, (e) => e.leafNodeSource === "update" ? e : void 0);
function fn(e, t, n) {
	switch (e.leafNodeSource) {
		case "key_package": return {
			...e,
			leafNodeSource: e.leafNodeSource
		};
		case "update": return {
			...e,
			leafNodeSource: e.leafNodeSource,
			groupId: t,
			leafIndex: n
		};
		case "commit": return {
			...e,
			leafNodeSource: e.leafNodeSource,
			groupId: t,
			leafIndex: n
		};
	}
}
async function pn(e, t, n) {
	return {
		...e,
		signature: await xt(t, "LeafNodeTBS", A(on)(e), n)
	};
}
async function mn(e, t, n) {
	return {
		...e,
		signature: await xt(t, "LeafNodeTBS", A(on)(e), n)
	};
}
function hn(e, t, n, r) {
	return St(e.signaturePublicKey, "LeafNodeTBS", A(on)(fn(e, t, n)), e.signature, r);
}
function gn(e, t) {
	return St(e.signaturePublicKey, "LeafNodeTBS", A(on)(e), e.signature, t);
}
// node_modules/ts-mls/dist/src/keyPackage.js
var _n = M([
	wt,
	ct,
	I,
	sn,
	R(gt)
], (e) => [
	e.version,
	e.cipherSuite,
	e.initKey,
	e.leafNode,
	e.extensions
]), vn = k([
	Tt,
	lt,
	L,
	ln,
	z(_t)
], (e, t, n, r, i) => ({
	version: e,
	cipherSuite: t,
	initKey: n,
	leafNode: r,
	extensions: i
})), yn = M([_n, I], (e) => [e, e.signature]), bn = k([vn, L], (e, t) => ({
	...e,
	signature: t
}));
async function xn(e, t, n) {
	return {
		...e,
		signature: await xt(t, "KeyPackageTBS", A(_n)(e), n)
	};
}
async function Sn(e, t) {
	return St(e.leafNode.signaturePublicKey, "KeyPackageTBS", A(_n)(e), e.signature, t);
}
function Cn(e, t) {
	return $e("MLS 1.0 KeyPackage Reference", A(yn)(e), t);
}
async function wn(e, t, n, r, i, a, o) {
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
		publicPackage: await xn({
			version: "mls10",
			cipherSuite: a.name,
			initKey: await a.hpke.exportPublicKey(s.publicKey),
			leafNode: await mn(u, i.signKey, a.signature),
			extensions: r
		}, i.signKey, a.signature),
		privatePackage: l
	};
}
// node_modules/ts-mls/dist/src/crypto/kdf.js
function Tn(e, t, n, r, i) {
	return i.expand(e, A(Te([
		ze,
		I,
		I
	]))([
		r,
		new TextEncoder().encode(`MLS 1.0 ${t}`),
		n
	]), r);
}
async function B(e, t, n) {
	return Tn(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n);
}
// node_modules/ts-mls/dist/src/presharedkey.js
var En = {
	external: 1,
	resumption: 2
}, Dn = j(Le, (e) => En[e]), On = ye(Re, rt(En)), kn = {
	application: 1,
	reinit: 2,
	branch: 3
}, An = j(Le, (e) => kn[e]), jn = ye(Re, rt(kn)), Mn = M([Dn, I], (e) => [e.psktype, e.pskId]), Nn = M([
	Dn,
	An,
	I,
	Ue
], (e) => [
	e.psktype,
	e.usage,
	e.pskGroupId,
	e.pskEpoch
]), Pn = k([
	jn,
	L,
	We
], (e, t, n) => ({
	usage: e,
	pskGroupId: t,
	pskEpoch: n
})), Fn = (e) => {
	switch (e.psktype) {
		case "external": return Mn(e);
		case "resumption": return Nn(e);
	}
}, In = be(On, (e) => {
	switch (e) {
		case "external": return O(L, (t) => ({
			psktype: e,
			pskId: t
		}));
		case "resumption": return O(Pn, (t) => ({
			psktype: e,
			...t
		}));
	}
}), Ln = M([Fn, I], (e) => [e, e.pskNonce]), Rn = k([In, L], (e, t) => ({
	...e,
	pskNonce: t
})), zn = M([
	Ln,
	ze,
	ze
], (e) => [
	e.id,
	e.index,
	e.count
]);
async function Bn(e, t, n, r, i, a) {
	let o = new Uint8Array(a.kdf.size);
	return a.kdf.extract(await Tn(await a.kdf.extract(o, n), "derived psk", A(zn)({
		id: t,
		index: r,
		count: i
	}), a.kdf.size, a.kdf), e);
}
// node_modules/ts-mls/dist/src/defaultProposalType.js
var Vn = {
	add: 1,
	update: 2,
	remove: 3,
	psk: 4,
	reinit: 5,
	external_init: 6,
	group_context_extensions: 7
}, Hn = j(ze, (e) => Vn[e]), Un = ye(Be, rt(Vn)), Wn = j(yn, (e) => e.keyPackage), Gn = O(bn, (e) => ({ keyPackage: e })), Kn = j(sn, (e) => e.leafNode), qn = O(dn, (e) => ({ leafNode: e })), Jn = j(Ve, (e) => e.removed), Yn = O(He, (e) => ({ removed: e })), Xn = j(Ln, (e) => e.preSharedKeyId), Zn = O(Rn, (e) => ({ preSharedKeyId: e })), Qn = M([
	I,
	wt,
	ct,
	R(gt)
], (e) => [
	e.groupId,
	e.version,
	e.cipherSuite,
	e.extensions
]), $n = k([
	L,
	Tt,
	lt,
	z(_t)
], (e, t, n, r) => ({
	groupId: e,
	version: t,
	cipherSuite: n,
	extensions: r
})), er = j(I, (e) => e.kemOutput), tr = O(L, (e) => ({ kemOutput: e })), nr = j(R(gt), (e) => e.extensions), rr = O(z(_t), (e) => ({ extensions: e })), ir = M([Hn, Wn], (e) => [e.proposalType, e.add]), ar = M([Hn, Kn], (e) => [e.proposalType, e.update]), or = M([Hn, Jn], (e) => [e.proposalType, e.remove]), sr = M([Hn, Xn], (e) => [e.proposalType, e.psk]), cr = M([Hn, Qn], (e) => [e.proposalType, e.reinit]), lr = M([Hn, er], (e) => [e.proposalType, e.externalInit]), ur = M([Hn, nr], (e) => [e.proposalType, e.groupContextExtensions]), dr = M([ze, I], (e) => [e.proposalType, e.proposalData]), fr = (e) => {
	switch (e.proposalType) {
		case "add": return ir(e);
		case "update": return ar(e);
		case "remove": return or(e);
		case "psk": return sr(e);
		case "reinit": return cr(e);
		case "external_init": return lr(e);
		case "group_context_extensions": return ur(e);
		default: return dr(e);
	}
}, pr = O(Gn, (e) => ({
	proposalType: "add",
	add: e
})), mr = O(qn, (e) => ({
	proposalType: "update",
	update: e
})), hr = O(Yn, (e) => ({
	proposalType: "remove",
	remove: e
})), gr = O(Zn, (e) => ({
	proposalType: "psk",
	psk: e
})), _r = O($n, (e) => ({
	proposalType: "reinit",
	reinit: e
})), vr = O(tr, (e) => ({
	proposalType: "external_init",
	externalInit: e
})), yr = O(rr, (e) => ({
	proposalType: "group_context_extensions",
	groupContextExtensions: e
}));
function br(e) {
	return O(L, (t) => ({
		proposalType: e,
		proposalData: t
	}));
}
var xr = xe(be(Un, (e) => {
	switch (e) {
		case "add": return pr;
		case "update": return mr;
		case "remove": return hr;
		case "psk": return gr;
		case "reinit": return _r;
		case "external_init": return vr;
		case "group_context_extensions": return yr;
	}
}), be(Be, (e) => br(e))), Sr = {
	proposal: 1,
	reference: 2
}, Cr = j(Le, (e) => Sr[e]), wr = ye(Re, rt(Sr)), Tr = M([Cr, fr], (e) => [e.proposalOrRefType, e.proposal]), Er = M([Cr, I], (e) => [e.proposalOrRefType, e.reference]), Dr = (e) => {
	switch (e.proposalOrRefType) {
		case "proposal": return Tr(e);
		case "reference": return Er(e);
	}
}, Or = be(wr, (e) => {
	switch (e) {
		case "proposal": return O(xr, (t) => ({
			proposalOrRefType: e,
			proposal: t
		}));
		case "reference": return O(L, (t) => ({
			proposalOrRefType: e,
			reference: t
		}));
	}
});
// node_modules/ts-mls/dist/src/crypto/hpke.js
function kr(e, t, n, r, i) {
	return i.seal(e, r, A(Te([I, I]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), /* @__PURE__ */ new Uint8Array());
}
function Ar(e, t, n, r, i, a) {
	return a.open(e, r, i, A(Te([I, I]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
// node_modules/ts-mls/dist/src/groupContext.js
var jr = M([
	wt,
	ct,
	I,
	Ue,
	I,
	I,
	R(gt)
], (e) => [
	e.version,
	e.cipherSuite,
	e.groupId,
	e.epoch,
	e.treeHash,
	e.confirmedTranscriptHash,
	e.extensions
]), Mr = k([
	Tt,
	lt,
	L,
	We,
	L,
	L,
	z(_t)
], (e, t, n, r, i, a, o) => ({
	version: e,
	cipherSuite: t,
	groupId: n,
	epoch: r,
	treeHash: i,
	confirmedTranscriptHash: a,
	extensions: o
}));
async function Nr(e, t, n, r) {
	let i = r === void 0 ? new Uint8Array(n.size) : r;
	return Tn(await n.extract(t, i), "epoch", A(jr)(e), n.size, n);
}
async function Pr(e, t, n, r) {
	return Tn(await r.extract(t, n), "joiner", A(jr)(e), r.size, r);
}
// node_modules/ts-mls/dist/src/nodeType.js
var Fr = {
	leaf: 1,
	parent: 2
}, Ir = j(Le, (e) => Fr[e]), Lr = ye(Re, rt(Fr)), Rr = M([
	I,
	I,
	R(Ve)
], (e) => [
	e.hpkePublicKey,
	e.parentHash,
	e.unmergedLeaves
]), zr = k([
	L,
	L,
	z(He)
], (e, t, n) => ({
	hpkePublicKey: e,
	parentHash: t,
	unmergedLeaves: n
}));
// node_modules/ts-mls/dist/src/treemath.js
function V(e) {
	return e;
}
function H(e) {
	return e;
}
function Br(e) {
	if (e === 0) return 0;
	let t = 0;
	for (; e >> t > 0;) t++;
	return t - 1;
}
function Vr(e) {
	if (!(e & 1)) return 0;
	let t = 0;
	for (; (e >> t & 1) == 1;) t++;
	return t;
}
function Hr(e) {
	return e % 2 == 0;
}
function U(e) {
	return V(e * 2);
}
function Ur(e) {
	return H(e / 2);
}
function W(e) {
	return e == 0 ? 0 : (e - 1) / 2 + 1;
}
function Wr(e) {
	return e === 0 ? 0 : 2 * (e - 1) + 1;
}
function Gr(e) {
	return V((1 << Br(e)) - 1);
}
function Kr(e) {
	return Gr(Wr(e));
}
function qr(e) {
	let t = Vr(e);
	if (t === 0) throw new P("leaf node has no children");
	return V(e ^ 1 << t - 1);
}
function Jr(e) {
	let t = Vr(e);
	if (t === 0) throw new P("leaf node has no children");
	return V(e ^ 3 << t - 1);
}
function Yr(e, t) {
	if (e === Kr(t)) throw new P("root node has no parent");
	let n = Vr(e), r = e >> n + 1 & 1;
	return V((e | 1 << n) ^ r << n + 1);
}
function Xr(e, t) {
	let n = Yr(e, t);
	return e < n ? Jr(n) : qr(n);
}
function Zr(e, t) {
	let n = Kr(t);
	if (e === n) return [];
	let r = [];
	for (; e !== n;) e = Yr(e, t), r.push(e);
	return r;
}
function Qr(e, t) {
	if (e === Kr(t)) return [];
	let n = Zr(e, t);
	return n.unshift(e), n.pop(), n.map((e) => Xr(e, t));
}
function $r(e, t, n) {
	return Zr(e, W(n)).includes(t);
}
// node_modules/ts-mls/dist/src/ratchetTree.js
var ei = (e) => {
	switch (e.nodeType) {
		case "parent": return M([Ir, Rr], (e) => [e.nodeType, e.parent])(e);
		case "leaf": return M([Ir, sn], (e) => [e.nodeType, e.leaf])(e);
	}
}, ti = be(Lr, (e) => {
	switch (e) {
		case "parent": return O(zr, (t) => ({
			nodeType: e,
			parent: t
		}));
		case "leaf": return O(cn, (t) => ({
			nodeType: e,
			leaf: t
		}));
	}
});
function ni(e) {
	switch (e.nodeType) {
		case "parent": return e.parent.hpkePublicKey;
		case "leaf": return e.leaf.hpkePublicKey;
	}
}
function ri(e) {
	if (e[e.length - 1] === void 0) throw new P("The last node in the ratchet tree must be non-blank.");
	let t = ii(e.length), n = e.slice();
	for (; n.length < t;) n.push(void 0);
	return n;
}
function ii(e) {
	let t = 0;
	for (; (1 << t + 1) - 1 < e;) t++;
	return (1 << t + 1) - 1;
}
function ai(e) {
	let t = e.length - 1;
	for (; t >= 0 && e[t] === void 0;) t--;
	return e.slice(0, t + 1);
}
var oi = j(R(tt(ei)), ai), si = O(z(nt(ti)), ri);
function ci(e) {
	let t = e.findIndex((e, t) => e === void 0 && Hr(V(t)));
	if (!(t < 0)) return V(t);
}
function li(e, t) {
	let n = V(e.length + 1);
	return [[
		...e,
		void 0,
		{
			nodeType: "leaf",
			leaf: t
		},
		...Array(e.length - 1)
	], n];
}
function ui(e, t) {
	let n = ci(e);
	if (n === void 0) return li(e, t);
	let r = Ur(n), i = Zr(n, W(e.length)), a = e.slice();
	for (let t of i) {
		let n = e[t];
		if (n !== void 0) {
			let e = n;
			a[t] = {
				nodeType: "parent",
				parent: {
					...e.parent,
					unmergedLeaves: [...e.parent.unmergedLeaves, r]
				}
			};
		}
	}
	return a[n] = {
		nodeType: "leaf",
		leaf: t
	}, [a, n];
}
function di(e, t, n) {
	let r = U(n), i = Zr(r, W(e.length)), a = e.slice();
	for (let t of i) e[t] !== void 0 && (a[t] = void 0);
	return a[r] = {
		nodeType: "leaf",
		leaf: t
	}, a;
}
function fi(e, t) {
	let n = U(t), r = Zr(n, W(e.length)), i = e.slice();
	for (let t of r) e[t] !== void 0 && (i[t] = void 0);
	return i[n] = void 0, pi(i);
}
function pi(e) {
	return ri(ai(e));
}
function mi(e, t) {
	let n = e[t];
	if (n === void 0) {
		if (Hr(t)) return [];
		let n = qr(t), r = Jr(t), i = mi(e, n), a = mi(e, r);
		return [...i, ...a];
	}
	return Hr(t) ? [t] : [t, ...(n.nodeType === "parent" ? n.parent.unmergedLeaves : []).map((e) => U(H(e)))];
}
function hi(e, t) {
	let n = U(e), r = Ur(V(t.length)), i = Qr(n, r);
	return Zr(n, r).filter((e, n) => mi(t, i[n]).length !== 0);
}
function gi(e, t) {
	let n = U(e), r = W(t.length), i = Qr(n, r);
	return Zr(n, r).reduce((e, n, r) => {
		let a = mi(t, i[r]);
		return a.length === 0 ? e : [...e, {
			nodeIndex: n,
			resolution: a
		}];
	}, []);
}
function _i(e, t) {
	let n = e.slice();
	function r(e) {
		return t.find((t) => e === t) !== void 0;
	}
	for (let [t, i] of e.entries()) if (i !== void 0) {
		let e = V(t);
		Hr(e) && r(Ur(e)) ? n[t] = void 0 : i.nodeType === "parent" && (n[t] = {
			...i,
			parent: {
				...i.parent,
				unmergedLeaves: i.parent.unmergedLeaves.filter((e) => !r(e))
			}
		});
	}
	return pi(n);
}
function vi(e, t, n) {
	let r = Kr(W(e.length)), i = U(t);
	for (; i != r;) {
		i = Yr(i, W(e.length));
		let t = e[i];
		if (t !== void 0) {
			if (t.nodeType === "leaf") throw new P("Expected parent node");
			let e = n(i, t.parent);
			if (e !== void 0) return [e, i];
		}
	}
}
function yi(e, t) {
	return vi(e, Ur(t), (e, t) => e)?.[0] ?? Kr(W(e.length));
}
function bi(e, t) {
	let n = e.findIndex((e, n) => {
		if (Hr(V(n)) && e !== void 0) {
			if (e.nodeType === "parent") throw new P("Found parent node in leaf node position");
			return pt(A(sn)(e.leaf), A(sn)(t));
		}
		return !1;
	});
	return n === -1 ? void 0 : Ur(V(n));
}
function xi(e, t) {
	let n = e[U(t)];
	if (n === void 0 || n.nodeType === "parent") throw new N("Unable to find leafnode for leafIndex");
	return n.leaf.signaturePublicKey;
}
// node_modules/ts-mls/dist/src/treeHash.js
var Si = M([
	Ir,
	Ve,
	tt(sn)
], (e) => [
	e.nodeType,
	e.leafIndex,
	e.leafNode
]), Ci = k([He, nt(cn)], (e, t) => ({
	nodeType: "leaf",
	leafIndex: e,
	leafNode: t
})), wi = M([
	Ir,
	tt(Rr),
	I,
	I
], (e) => [
	e.nodeType,
	e.parentNode,
	e.leftHash,
	e.rightHash
]), Ti = k([
	nt(zr),
	L,
	L
], (e, t, n) => ({
	nodeType: "parent",
	parentNode: e,
	leftHash: t,
	rightHash: n
}));
be(Lr, (e) => {
	switch (e) {
		case "leaf": return Ci;
		case "parent": return Ti;
	}
});
async function Ei(e, t) {
	return ki(e, Gr(e.length), t);
}
var Di = [];
async function Oi(e, t, n, r) {
	let i = [r, ...Object.values(n)], a = Di[e];
	if (a?.inputs.every((e, t) => e === i[t])) return a.hash;
	let o = await r.digest(A(t)(n));
	return Di[e] = {
		inputs: i,
		hash: o
	}, o;
}
async function ki(e, t, n) {
	if (Hr(t)) {
		let r = e[t];
		if (r?.nodeType === "parent") throw new P("Somehow found parent node in leaf position");
		return await Oi(t, Si, {
			nodeType: "leaf",
			leafIndex: Ur(t),
			leafNode: r?.leaf
		}, n);
	}
	{
		let r = e[t];
		if (r?.nodeType === "leaf") throw new P("Somehow found leaf node in parent position");
		let i = await ki(e, qr(t), n), a = await ki(e, Jr(t), n);
		return await Oi(t, wi, {
			nodeType: "parent",
			parentNode: r?.parent,
			leftHash: i,
			rightHash: a
		}, n);
	}
}
// node_modules/ts-mls/dist/src/parentHash.js
var Ai = M([
	I,
	I,
	I
], (e) => [
	e.encryptionKey,
	e.parentHash,
	e.originalSiblingTreeHash
]);
function ji(e, t) {
	for (let n of e) if ((t[n] ?? 0) !== 1) return !1;
	return !0;
}
async function Mi(e, t) {
	let n = e.reduce((e, t, n) => t !== void 0 && t.nodeType === "parent" ? [...e, n] : e, []);
	return n.length === 0 || ji(n, await Ni(e, t));
}
function Ni(e, t) {
	return e.reduce(async (n, r, i) => {
		let a = V(i);
		if (!Hr(a) || r === void 0 || Pi(r) === void 0) return n;
		let o = { ...await n }, s = Kr(W(e.length));
		for (; a !== s;) {
			let n = e[a];
			if (n === void 0) continue;
			let [r, i] = await Fi(e, a, t);
			if (i === void 0) throw new P("Reached root before completing parent hash coeverage");
			let s = Pi(n);
			if (s !== void 0 && pt(r, s)) {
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
}
function Pi(e) {
	if (e.nodeType === "parent") return e.parent.parentHash;
	if (e.leaf.leafNodeSource === "commit") return e.leaf.parentHash;
}
async function Fi(e, t, n) {
	let r = Kr(W(e.length));
	if (t === r) return [/* @__PURE__ */ new Uint8Array(), void 0];
	let i = yi(e, t), a = e[i];
	if (i === r && a === void 0) return [/* @__PURE__ */ new Uint8Array(), i];
	let o = t < i ? Jr(i) : qr(i);
	if (a === void 0 || a.nodeType === "leaf") throw new P("Expected non-blank parent Node");
	let s = await ki(a.parent.unmergedLeaves.length === 0 ? e : _i(e, a.parent.unmergedLeaves), o, n), c = {
		encryptionKey: a.parent.hpkePublicKey,
		parentHash: a.parent.parentHash,
		originalSiblingTreeHash: s
	};
	return [await n.digest(A(Ai)(c)), i];
}
// node_modules/ts-mls/dist/src/hpkeCiphertext.js
var Ii = M([I, I], (e) => [e.kemOutput, e.ciphertext]), Li = k([L, L], (e, t) => ({
	kemOutput: e,
	ciphertext: t
})), Ri = M([I, R(Ii)], (e) => [e.hpkePublicKey, e.encryptedPathSecret]), zi = k([L, z(Li)], (e, t) => ({
	hpkePublicKey: e,
	encryptedPathSecret: t
})), Bi = M([sn, R(Ri)], (e) => [e.leafNode, e.nodes]), Vi = k([un, z(zi)], (e, t) => ({
	leafNode: e,
	nodes: t
}));
async function Hi(e, t, n, r, i, a = []) {
	let o = e[U(t)];
	if (o === void 0 || o.nodeType === "parent") throw new P("Expected non-blank leaf node");
	let s = i.rng.randomBytes(i.kdf.size), c = await B(s, "node", i.kdf), l = await i.hpke.deriveKeyPair(c), u = gi(t, e), d = e.slice();
	Ki(d, t);
	let [f, p] = await Gi(u, s, t, d, i, new Set(a)), m = await Wi(u, p, i), h = await Fi(m, U(t), i.hash), g = await pn({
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
	let _ = await Ei(m, i.hash), v = {
		...n,
		treeHash: _,
		epoch: n.epoch + 1n
	}, y = f.slice(0, f.length - 1).reverse();
	return [
		m,
		{
			leafNode: g,
			nodes: await Promise.all(y.map(Ui(e, m, v, i)))
		},
		y,
		l.privateKey
	];
}
function Ui(e, t, n, r) {
	return async (i) => ({
		hpkePublicKey: ni(t[i.nodeIndex]),
		encryptedPathSecret: await Promise.all(i.sendTo.map(async (t) => {
			let { ct: a, enc: o } = await kr(await r.hpke.importPublicKey(ni(e[t])), "UpdatePathNode", A(jr)(n), i.secret, r.hpke);
			return {
				ciphertext: a,
				kemOutput: o
			};
		}))
	});
}
async function Wi(e, t, n) {
	for (let r = e.length - 1; r >= 0; r--) {
		let { nodeIndex: i } = e[r], a = await Fi(t, i, n.hash), o = t[i];
		if (o === void 0 || o.nodeType === "leaf") throw new P("Expected non-blank parent node");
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
async function Gi(e, t, n, r, i, a = /* @__PURE__ */ new Set()) {
	return await e.reduce(async (e, { nodeIndex: t, resolution: n }) => {
		let [r, o] = await e, s = r[0], c = await B(s.secret, "path", i.kdf), l = await B(c, "node", i.kdf), { publicKey: u } = await i.hpke.deriveKeyPair(l);
		return o[t] = {
			nodeType: "parent",
			parent: {
				hpkePublicKey: await i.hpke.exportPublicKey(u),
				parentHash: /* @__PURE__ */ new Uint8Array(),
				unmergedLeaves: []
			}
		}, [[{
			nodeIndex: t,
			secret: c,
			sendTo: a.size === 0 ? n : n.filter((e) => !a.has(e))
		}, ...r], o];
	}, Promise.resolve([[{
		secret: t,
		nodeIndex: U(n),
		sendTo: []
	}], r]));
}
function Ki(e, t) {
	for (let n of Zr(U(t), W(e.length))) e[n] = void 0;
}
async function qi(e, t, n, r, i = !1) {
	if (!i) {
		let r = e[U(t)];
		if (r === void 0 || r.nodeType === "parent") throw new P("Leaf node not defined or is parent");
		if (pt(r.leaf.hpkePublicKey, n.leafNode.hpkePublicKey)) throw new N("Public key in the LeafNode is the same as the committer's current leaf node");
	}
	if (n.nodes.some((t) => e.some((e) => e?.nodeType === "parent" && pt(e.parent.hpkePublicKey, t.hpkePublicKey)))) throw new N("Public keys in the UpdatePath may not appear in a node of the new ratchet tree");
	let a = e.slice();
	a[U(t)] = {
		nodeType: "leaf",
		leaf: n.leafNode
	};
	let o = hi(t, e).reverse();
	Ki(a, t);
	let s = n.nodes.slice().reverse();
	if (s.length !== o.length) throw new N("Invalid length of UpdatePath");
	for (let [e, t] of o.entries()) {
		let n = await Fi(a, t, r);
		a[t] = {
			nodeType: "parent",
			parent: {
				hpkePublicKey: s[e].hpkePublicKey,
				unmergedLeaves: [],
				parentHash: n[0]
			}
		};
	}
	if (!pt((await Fi(a, U(t), r))[0], n.leafNode.parentHash)) throw new N("Parent hash did not match the UpdatePath");
	return a;
}
function Ji(e, t, n) {
	let r = gi(n, e);
	for (let { nodeIndex: n } of r) if ($r(U(t), n, e.length)) return n;
	throw new N("Could not find common ancestor");
}
function Yi(e, t, n, r) {
	let i = gi(n, e);
	for (let [n, { nodeIndex: a, resolution: o }] of i.entries()) if ($r(U(t), a, e.length)) return {
		nodeIndex: a,
		resolution: o,
		updateNode: r.nodes[n]
	};
	throw new N("Could not find common ancestor");
}
// node_modules/ts-mls/dist/src/commit.js
var Xi = M([R(Dr), tt(Bi)], (e) => [e.proposals, e.path]), Zi = k([z(Or), nt(Vi)], (e, t) => ({
	proposals: e,
	path: t
})), Qi = {
	application: 1,
	proposal: 2,
	commit: 3
}, $i = j(Le, (e) => Qi[e]), ea = ye(Re, rt(Qi)), ta = {
	mls_public_message: 1,
	mls_private_message: 2,
	mls_welcome: 3,
	mls_group_info: 4,
	mls_key_package: 5
}, na = (e) => j(ze, (e) => ta[e])(e), ra = ye(Be, rt(ta)), ia = {
	member: 1,
	external: 2,
	new_member_proposal: 3,
	new_member_commit: 4
}, aa = j(Le, (e) => ia[e]), oa = ye(Re, rt(ia)), sa = (e) => {
	switch (e.senderType) {
		case "member": return M([aa, Ve], (e) => [e.senderType, e.leafIndex])(e);
		case "external": return M([aa, Ve], (e) => [e.senderType, e.senderIndex])(e);
		case "new_member_proposal":
		case "new_member_commit": return aa(e.senderType);
	}
}, ca = be(oa, (e) => {
	switch (e) {
		case "member": return O(He, (t) => ({
			senderType: e,
			leafIndex: t
		}));
		case "external": return O(He, (t) => ({
			senderType: e,
			senderIndex: t
		}));
		case "new_member_proposal": return O(() => [void 0, 0], () => ({ senderType: e }));
		case "new_member_commit": return O(() => [void 0, 0], () => ({ senderType: e }));
	}
});
function la(e) {
	return e.senderType === "member" ? e.leafIndex : void 0;
}
var ua = M([$i, I], (e) => [e.contentType, e.applicationData]), da = M([$i, fr], (e) => [e.contentType, e.proposal]), fa = M([$i, Xi], (e) => [e.contentType, e.commit]), pa = (e) => {
	switch (e.contentType) {
		case "application": return ua(e);
		case "proposal": return da(e);
		case "commit": return fa(e);
	}
}, ma = O(L, (e) => ({
	contentType: "application",
	applicationData: e
})), ha = O(xr, (e) => ({
	contentType: "proposal",
	proposal: e
})), ga = O(Zi, (e) => ({
	contentType: "commit",
	commit: e
})), _a = be(ea, (e) => {
	switch (e) {
		case "application": return ma;
		case "proposal": return ha;
		case "commit": return ga;
	}
});
function va(e, t, n) {
	return {
		protocolVersion: n.version,
		wireformat: t,
		content: e,
		senderType: e.sender.senderType,
		context: n
	};
}
var ya = M([
	I,
	Ue,
	sa,
	I,
	pa
], (e) => [
	e.groupId,
	e.epoch,
	e.sender,
	e.authenticatedData,
	e
]), ba = k([
	L,
	We,
	ca,
	L,
	_a
], (e, t, n, r, i) => ({
	groupId: e,
	epoch: t,
	sender: n,
	authenticatedData: r,
	...i
})), xa = M([
	wt,
	na,
	ya,
	(e) => {
		switch (e.senderType) {
			case "member":
			case "new_member_commit": return jr(e.context);
			case "external":
			case "new_member_proposal": return Ee;
		}
	}
], (e) => [
	e.protocolVersion,
	e.wireformat,
	e.content,
	e
]), Sa = (e) => {
	switch (e.contentType) {
		case "commit": return Ca(e);
		case "application":
		case "proposal": return Ee;
	}
}, Ca = j(I, (e) => e.confirmationTag), wa = M([I, Sa], (e) => [e.signature, e]), Ta = O(L, (e) => ({
	contentType: "commit",
	confirmationTag: e
}));
function Ea(e) {
	switch (e) {
		case "commit": return k([L, Ta], (e, t) => ({
			signature: e,
			...t
		}));
		case "application":
		case "proposal": return O(L, (t) => ({
			signature: t,
			contentType: e
		}));
	}
}
async function Da(e, t, n, r, i, a) {
	return St(e, "FramedContentTBS", A(xa)(va(n, t, i)), r.signature, a);
}
function Oa(e, t, n) {
	return xt(e, "FramedContentTBS", A(xa)(t), n);
}
function ka(e, t, n) {
	return n.mac(e, t);
}
function Aa(e, t, n, r) {
	return r.verifyMac(e, t, n);
}
async function ja(e, t, n, r, i, a, o) {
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
	}, c = await Oa(a, s, o);
	return {
		framedContent: s.content,
		signature: c
	};
}
// node_modules/ts-mls/dist/src/authenticatedContent.js
var Ma = M([
	na,
	ya,
	wa
], (e) => [
	e.wireformat,
	e.content,
	e.auth
]);
be(ba, (e) => O(Ea(e.contentType), (t) => ({
	content: e,
	auth: t
})));
var Na = M([xa, wa], (e) => [e.contentTbs, e.auth]);
function Pa(e, t, n) {
	return n.mac(e, A(Na)(t));
}
function Fa(e, t, n, r) {
	return r.verifyMac(e, n, A(Na)(t));
}
function Ia(e, t) {
	return $e("MLS 1.0 Proposal Reference", A(Ma)(e), t);
}
// node_modules/ts-mls/dist/src/groupInfo.js
var La = M([
	jr,
	R(gt),
	I,
	Ve
], (e) => [
	e.groupContext,
	e.extensions,
	e.confirmationTag,
	e.signer
]), Ra = k([
	Mr,
	z(_t),
	L,
	He
], (e, t, n, r) => ({
	groupContext: e,
	extensions: t,
	confirmationTag: n,
	signer: r
})), za = M([La, I], (e) => [e, e.signature]), Ba = k([Ra, L], (e, t) => ({
	...e,
	signature: t
}));
function Va(e) {
	let t = e.extensions.find((e) => e.extensionType === "ratchet_tree");
	if (t !== void 0) {
		let e = si(t.extensionData, 0);
		if (e === void 0) throw new Oe("Could not decode RatchetTree");
		return e[0];
	}
}
async function Ha(e, t, n) {
	let r = await xt(t, "GroupInfoTBS", A(La)(e), n);
	return {
		...e,
		signature: r
	};
}
function Ua(e, t, n) {
	return St(t, "GroupInfoTBS", A(La)(e), e.signature, n);
}
async function Wa(e, t, n, r) {
	let i = await B(await Nr(e.groupContext, t, r.kdf, n), "confirm", r.kdf);
	return r.hash.verifyMac(i, e.confirmationTag, e.groupContext.confirmedTranscriptHash);
}
async function Ga(e, t, n) {
	return B(await n.extract(e, t), "welcome", n);
}
async function Ka(e, t, n, r, i) {
	return Tn(await B(e, t, i.kdf), "exported", await i.hash.digest(n), r, i.kdf);
}
async function qa(e, t, n, r) {
	let i = await Nr(n, e, r, t), a = await B(i, "encryption", r);
	return [await Ja(i, r), a];
}
async function Ja(e, t) {
	return {
		initSecret: await B(e, "init", t),
		senderDataSecret: await B(e, "sender data", t),
		exporterSecret: await B(e, "exporter", t),
		externalSecret: await B(e, "external", t),
		confirmationKey: await B(e, "confirm", t),
		membershipKey: await B(e, "membership", t),
		resumptionPsk: await B(e, "resumption", t),
		epochAuthenticator: await B(e, "authentication", t)
	};
}
async function Ya(e, t, n, r, i) {
	let a = await Pr(n, e, t, i), o = await Ga(a, r, i), [s, c] = await qa(a, r, n, i);
	return {
		welcomeSecret: o,
		joinerSecret: a,
		encryptionSecret: c,
		keySchedule: s
	};
}
// node_modules/ts-mls/dist/src/secretTree.js
var Xa = M([
	I,
	Ve,
	Ye(Ve, I)
], (e) => [
	e.secret,
	e.generation,
	e.unusedGenerations
]), Za = k([
	L,
	He,
	Xe(He, L)
], (e, t, n) => ({
	secret: e,
	generation: t,
	unusedGenerations: n
})), Qa = M([Xa, Xa], (e) => [e.handshake, e.application]), $a = k([Za, Za], (e, t) => ({
	handshake: e,
	application: t
})), eo = R(Qa), to = z($a);
function no(e) {
	let t = Array(e.length * 2);
	for (let n of e) {
		t.push(n.application.secret), t.push(n.handshake.secret);
		for (let e of Object.values(n.application.unusedGenerations)) t.push(e);
		for (let e of Object.values(n.handshake.unusedGenerations)) t.push(e);
	}
	return t;
}
async function ro(e, t, n) {
	return await Promise.all([].map(async (e) => {
		let t = await io(e, "application", n);
		return {
			handshake: await io(e, "handshake", n),
			application: t
		};
	}));
}
async function io(e, t, n) {
	return {
		secret: await Tn(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n),
		generation: 0,
		unusedGenerations: {}
	};
}
// node_modules/ts-mls/dist/src/transcriptHash.js
var ao = M([
	na,
	ya,
	I
], (e) => [
	e.wireformat,
	e.content,
	e.signature
]);
function oo(e, t, n) {
	let [r, i] = ao(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
	return o.set(e, 0), i(e.byteLength, a), n.digest(o);
}
function so(e, t, n) {
	let [r, i] = I(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
	return o.set(e, 0), i(e.byteLength, a), n.digest(o);
}
// node_modules/ts-mls/dist/src/groupSecrets.js
var co = M([
	I,
	tt(I),
	R(Ln)
], (e) => [
	e.joinerSecret,
	e.pathSecret,
	e.psks
]), lo = k([
	L,
	nt(L),
	z(Rn)
], (e, t, n) => ({
	joinerSecret: e,
	pathSecret: t,
	psks: n
})), uo = M([I, Ii], (e) => [e.newMember, e.encryptedGroupSecrets]), fo = k([L, Li], (e, t) => ({
	newMember: e,
	encryptedGroupSecrets: t
})), po = M([
	ct,
	R(uo),
	I
], (e) => [
	e.cipherSuite,
	e.secrets,
	e.encryptedGroupInfo
]), mo = k([
	lt,
	z(fo),
	L
], (e, t, n) => ({
	cipherSuite: e,
	secrets: t,
	encryptedGroupInfo: n
}));
function ho(e, t) {
	return Tn(e, "nonce", /* @__PURE__ */ new Uint8Array(), t.hpke.nonceLength, t.kdf);
}
function go(e, t) {
	return Tn(e, "key", /* @__PURE__ */ new Uint8Array(), t.hpke.keyLength, t.kdf);
}
async function _o(e, t, n) {
	let r = await go(t, n), i = await ho(t, n);
	return await n.hpke.encryptAead(r, i, void 0, A(za)(e));
}
async function vo(e, t, n, r) {
	let i = await Ga(t, n, r.kdf), a = await go(i, r), o = await ho(i, r);
	return Ba(await r.hpke.decryptAead(a, o, void 0, e.encryptedGroupInfo), 0)?.[0];
}
function yo(e, t, n, r) {
	return kr(e, "Welcome", t, A(co)(n), r);
}
async function bo(e, t, n, r) {
	let i = n.secrets.find((e) => pt(e.newMember, t));
	if (i === void 0) throw new N("No matching secret found");
	return lo(await Ar(e, "Welcome", n.encryptedGroupInfo, i.encryptedGroupSecrets.kemOutput, i.encryptedGroupSecrets.ciphertext, r), 0)?.[0];
}
// node_modules/ts-mls/dist/src/pathSecrets.js
function xo(e) {
	return e.reduce((e, t) => ({
		...e,
		[t.nodeIndex]: t.secret
	}), {});
}
async function So(e, t, n, r) {
	let i = Kr(W(e.length)), a = (await Co(e, t, n, r))[i];
	if (a === void 0) throw new P("Could not find secret for root");
	return B(a, "path", r);
}
async function Co(e, t, n, r) {
	let i = Kr(W(e.length)), a = t, o = { [t]: n };
	for (; a != i;) {
		let t = yi(e, a);
		o[t] = e[t] === void 0 ? o[a] : await B(o[a], "path", r), a = t;
	}
	return o;
}
Ye(Ve, I), Xe(He, L);
function wo(e, t) {
	return {
		...e,
		privateKeys: {
			...e.privateKeys,
			...t.privateKeys
		}
	};
}
function To(e, t) {
	return {
		...e,
		privateKeys: {
			...e.privateKeys,
			[U(H(e.leafIndex))]: t
		}
	};
}
async function Eo(e, t, n) {
	let r = await Promise.all(Object.entries(e).map(async ([e, t]) => {
		let r = await B(t, "node", n.kdf), { privateKey: i } = await n.hpke.deriveKeyPair(r);
		return [Number(e), await n.hpke.exportPrivateKey(i)];
	}));
	return {
		leafIndex: t,
		privateKeys: Object.fromEntries(r)
	};
}
// node_modules/ts-mls/dist/src/unappliedProposals.js
var Do = M([fr, tt(Ve)], (e) => [e.proposal, e.senderLeafIndex]), Oo = k([xr, nt(He)], (e, t) => ({
	proposal: e,
	senderLeafIndex: t
}));
qe(Do), Je(Oo);
function ko(e, t, n, r) {
	let i = Ne(e);
	return {
		...t,
		[i]: {
			proposal: n,
			senderLeafIndex: r
		}
	};
}
// node_modules/ts-mls/dist/src/pskIndex.js
var Ao = { findPsk(e) {} };
async function jo(e, t, n, r) {
	return e.reduce(async (r, i, a) => {
		let [o, s] = await r, c = t.findPsk(i);
		if (c === void 0) throw new N("Could not find pskId referenced in proposal");
		return [await Bn(o, i, c, a, e.length, n), [...s, i]];
	}, Promise.resolve([r, []]));
}
// node_modules/ts-mls/dist/src/util/addToMap.js
function Mo(e, t, n) {
	let r = new Map(e);
	return r.set(t, n), r;
}
var No = k([
	z(Be),
	z(Be),
	z(Ot)
], (e, t, n) => ({
	extensionTypes: e,
	proposalTypes: t,
	credentialTypes: n
})), Po = {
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
			return pt(e.leafNode.signaturePublicKey, t.leafNode.signaturePublicKey);
		},
		compareKeyPackageToLeafNode(e, t) {
			return pt(e.leafNode.signaturePublicKey, t.signaturePublicKey);
		}
	},
	paddingConfig: {
		kind: "padUntilLength",
		padUntilLength: 256
	},
	authService: { async validateCredential(e, t) {
		return !0;
	} }
}, Fo = k([L, Lt], (e, t) => ({
	signaturePublicKey: e,
	credential: t
}));
be(O(L, (e) => new TextDecoder().decode(e)), (e) => {
	switch (e) {
		case "active": return Ce({ kind: "active" });
		case "suspendedPendingReinit": return O($n, (e) => ({
			kind: "suspendedPendingReinit",
			reinit: e
		}));
		case "removedFromGroup": return Ce({ kind: "removedFromGroup" });
		default: return we();
	}
});
var Io = M([
	I,
	eo,
	oi,
	I,
	jr
], (e) => [
	e.resumptionPsk,
	e.secretTree,
	e.ratchetTree,
	e.senderDataSecret,
	e.groupContext
]), Lo = k([
	L,
	to,
	si,
	L,
	Mr
], (e, t, n, r, i) => ({
	resumptionPsk: e,
	secretTree: t,
	ratchetTree: n,
	senderDataSecret: r,
	groupContext: i
}));
Ze(Io), Qe(Lo), Ze(Io);
function Ro(e) {
	if (e.groupActiveState.kind === "suspendedPendingReinit") throw new ke("Cannot send messages while Group is suspended pending reinit");
	if (e.groupActiveState.kind === "removedFromGroup") throw new ke("Cannot send messages after being removed from group");
}
var zo = {
	add: [],
	update: [],
	remove: [],
	psk: [],
	reinit: [],
	external_init: [],
	group_context_extensions: []
};
function Bo(e) {
	return e.reduce((e, { proposal: t }) => [...e, ...t.groupContextExtensions.extensions], []);
}
async function Vo(e, t, n, r, i, a) {
	if (e.update.some((e) => e.senderLeafIndex !== void 0 && e.senderLeafIndex === t)) return new N("Commit cannot contain an update proposal sent by committer");
	if (e.remove.some((e) => e.proposal.remove.removed === t)) return new N("Commit cannot contain a remove proposal removing committer");
	if (e.update.some(({ senderLeafIndex: t }, n) => e.update.some(({ senderLeafIndex: e }, r) => t === e && n !== r) || e.remove.some((e) => e.proposal.remove.removed === t)) || e.remove.some((t, n) => e.remove.some((e, r) => e.proposal.remove.removed === t.proposal.remove.removed && n !== r) || e.update.some(({ senderLeafIndex: e }) => t.proposal.remove.removed === e))) return new N("Commit cannot contain multiple update and/or remove proposals that apply to the same leaf");
	if (e.add.some(({ proposal: t }, n) => e.add.some(({ proposal: e }, i) => r.compareKeyPackages(t.add.keyPackage, e.add.keyPackage) && n !== i))) return new N("Commit cannot contain multiple Add proposals that contain KeyPackages that represent the same client");
	if (e.add.some(({ proposal: t }) => a.some((n, i) => n !== void 0 && n.nodeType === "leaf" && r.compareKeyPackageToLeafNode(t.add.keyPackage, n.leaf) && e.remove.every((e) => e.proposal.remove.removed !== Ur(V(i)))))) return new N("Commit cannot contain an Add proposal for someone already in the group");
	if (!e.add.every(({ proposal: e }) => vt(n.extensions, e.add.keyPackage.leafNode.capabilities))) return new N("Added leaf node that doesn't support extension in GroupContext");
	if (e.psk.some((t, n) => e.psk.some((e, r) => pt(A(Ln)(t.proposal.psk.preSharedKeyId), A(Ln)(e.proposal.psk.preSharedKeyId)) && n !== r))) return new N("Commit cannot contain PreSharedKey proposals that reference the same PreSharedKeyID");
	if (e.group_context_extensions.length > 1) return new N("Commit cannot contain multiple GroupContextExtensions proposals");
	let o = Bo(e.group_context_extensions), s = o.find((e) => e.extensionType === "required_capabilities");
	if (s !== void 0) {
		let t = No(s.extensionData, 0);
		if (t === void 0) return new Oe("Could not decode required_capabilities");
		if (!a.filter((e) => e !== void 0 && e.nodeType === "leaf").every((e) => Uo(t[0], e.leaf.capabilities))) return new N("Not all members support required capabilities");
		if (!e.add.every((e) => Uo(t[0], e.proposal.add.keyPackage.leafNode.capabilities))) return new N("Commit contains add proposals of member without required capabilities");
	}
	return await Ho(o, i);
}
async function Ho(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders");
	for (let e of n) {
		let n = Fo(e.extensionData, 0);
		if (n === void 0) return new Oe("Could not decode external_senders");
		if (!await t.validateCredential(n[0].credential, n[0].signaturePublicKey)) return new N("Could not validate external credential");
	}
}
function Uo(e, t) {
	return e.credentialTypes.every((e) => t.credentials.includes(e)) && e.extensionTypes.every((e) => t.extensions.includes(e)) && e.proposalTypes.every((e) => t.proposals.includes(e));
}
async function Wo(e, t, n, r, i, a) {
	let o = /* @__PURE__ */ new Set(), s = /* @__PURE__ */ new Set(), c = /* @__PURE__ */ new Set();
	for (let [i, l] of e.entries()) {
		let u = V(i);
		if (l?.nodeType === "leaf") {
			if (!Hr(u)) return new N("Received Ratchet Tree is not structurally sound");
			let e = Ne(l.leaf.hpkePublicKey);
			if (o.has(e)) return new N("hpke keys not unique");
			o.add(e);
			let i = Ne(l.leaf.signaturePublicKey);
			if (s.has(i)) return new N("signature keys not unique");
			s.add(i), c.add(l.leaf.credential.credentialType);
			let d = l.leaf.leafNodeSource === "key_package" ? await Jo(l.leaf, t, !1, n, r, a.signature) : await Go(l.leaf, Ur(u), t, r, a.signature);
			if (d !== void 0) return d;
		} else if (l?.nodeType === "parent") {
			if (Hr(u)) return new N("Received Ratchet Tree is not structurally sound");
			let t = Ne(l.parent.hpkePublicKey);
			if (o.has(t)) return new N("hpke keys not unique");
			o.add(t);
			for (let t of l.parent.unmergedLeaves) {
				let n = H(t), r = Zr(U(n), W(e.length));
				if (e[U(n)]?.nodeType !== "leaf" || !r.includes(V(i))) return new N("Unmerged leaf did not represent a non-blank descendant leaf node");
				for (let n of r.slice(0, r.indexOf(V(i)))) {
					let r = e[n];
					if (r !== void 0) {
						if (r.nodeType !== "parent") return new P("Expected parent node");
						if (!r.parent.unmergedLeaves.includes(t)) return new N("non-blank intermediate node must list leaf node in its unmerged_leaves");
					}
				}
			}
		}
	}
	for (let t of e) if (t?.nodeType === "leaf") {
		for (let e of c) if (!t.leaf.capabilities.credentials.includes(e)) return new N("LeafNode has credential that is not supported by member of the group");
	}
	if (!await Mi(e, a.hash)) return new Ae("Unable to verify parent hash");
	if (!pt(i, await Ei(e, a.hash))) return new N("Unable to verify tree hash");
}
async function Go(e, t, n, r, i) {
	if (!await hn(e, n.groupId, t, i)) return new Ae("Could not verify leaf node signature");
	let a = await qo(e, n, r);
	if (a !== void 0) return a;
}
function Ko(e) {
	if (e !== void 0) throw e;
}
async function qo(e, t, n) {
	if (!await n.validateCredential(e.credential, e.signaturePublicKey)) return new N("Could not validate credential");
	let r = t.extensions.find((e) => e.extensionType === "required_capabilities");
	if (r !== void 0) {
		let t = No(r.extensionData, 0);
		if (t === void 0) return new Oe("Could not decode required_capabilities");
		if (!Uo(t[0], e.capabilities)) return new N("LeafNode does not support required capabilities");
	}
	if (!vt(e.extensions, e.capabilities)) return new N("LeafNode contains extension not listed in capabilities");
}
async function Jo(e, t, n, r, i, a) {
	if (!await gn(e, a)) return new Ae("Could not verify leaf node signature");
	if ((n || r.validateLifetimeOnReceive) && e.leafNodeSource === "key_package") {
		let t = BigInt(Math.floor(Date.now() / 1e3));
		if (e.lifetime.notBefore > t || e.lifetime.notAfter < t) return new N("Current time not within Lifetime");
	}
	let o = await qo(e, t, i);
	if (o !== void 0) return o;
}
async function Yo(e, t, n) {
	let r = /* @__PURE__ */ new Set(), i = /* @__PURE__ */ new Set();
	for (let [a, o] of e.entries()) if (o?.nodeType === "leaf") {
		if (!o.leaf.capabilities.credentials.includes(t.credential.credentialType)) return new N("LeafNode has credential that is not supported by member of the group");
		let e = Ne(o.leaf.hpkePublicKey);
		if (r.has(e)) return new N("hpke keys not unique");
		r.add(e);
		let s = Ne(o.leaf.signaturePublicKey);
		if (i.has(s) && n !== Ur(V(a))) return new N("signature keys not unique");
		i.add(s);
	} else if (o?.nodeType === "parent") {
		let e = Ne(o.parent.hpkePublicKey);
		if (r.has(e)) return new N("hpke keys not unique");
		r.add(e);
	}
}
async function Xo(e, t, n, r, i, a, o) {
	if (e.cipherSuite !== t.cipherSuite) return new N("Invalid CipherSuite");
	if (e.version !== t.version) return new N("Invalid mls version");
	let s = await Yo(n, e.leafNode);
	if (s !== void 0) return s;
	let c = await Jo(e.leafNode, t, r, i, a, o);
	if (c !== void 0) return c;
	if (!await Sn(e, o)) return new Ae("Invalid keypackage signature");
	if (pt(e.initKey, e.leafNode.hpkePublicKey)) return new N("Cannot have identicial init and encryption keys");
}
function Zo(e, t) {
	if (t[U(H(e.removed))] === void 0) return new N("Tried to remove empty leaf node");
}
async function Qo(e, t, n, r, i, a) {
	let o = t.reduce((t, r) => {
		if (r.proposalOrRefType === "proposal") return [...t, {
			proposal: r.proposal,
			senderLeafIndex: n
		}];
		let i = e.unappliedProposals[Ne(r.reference)];
		if (i === void 0) throw new N("Could not find proposal with supplied reference");
		return [...t, i];
	}, []), s = o.reduce((e, t) => {
		if (typeof t.proposal.proposalType == "number") return e;
		let n = e[t.proposal.proposalType] ?? [];
		return {
			...e,
			[t.proposal.proposalType]: [...n, t]
		};
	}, zo), c = new Uint8Array(a.kdf.size);
	if (s.external_init.length > 0 || s.reinit.length > 0) throw new N("Unsupported proposal");
	{
		Ko(await Vo(s, n, e.groupContext, e.clientConfig.keyPackageEqualityConfig, e.clientConfig.authService, e.ratchetTree));
		let t = Bo(s.group_context_extensions), [l, u] = await is(e.ratchetTree, s, e.groupContext, i, e.clientConfig.authService, e.clientConfig.lifetimeConfig, a.signature), [d, f] = await jo(s.psk.map((e) => e.proposal.psk.preSharedKeyId), r, a, c), p = l[U(H(e.privatePath.leafIndex))] === void 0, m = o.length === 0 || Object.values(s.update).length > 0 || Object.values(s.remove).length > 0;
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
function $o(e, t) {
	return { findPsk(n) {
		if (n.psktype === "external") return t[Ne(n.pskId)];
		if (e !== void 0 && pt(n.pskGroupId, e.groupContext.groupId)) return n.pskEpoch === e.groupContext.epoch ? e.keySchedule.resumptionPsk : e.historicalReceiverData.get(n.pskEpoch)?.resumptionPsk;
	} };
}
async function es(e, t, n, r, i, a, o) {
	let s = await oo(await so(e.confirmedTranscriptHash, a, o), {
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
async function ts(e, t, n, r, i, a, o, s = Po) {
	return (await ns(e, t, n, r, i, a, o, s))[0];
}
async function ns(e, t, n, r, i, a, o, s = Po) {
	let c = await Cn(t, i.hash), l = await bo(await i.hpke.importPrivateKey(n.initPrivateKey), c, e, i.hpke);
	if (l === void 0) throw new Oe("Could not decode group secrets");
	let u = new Uint8Array(i.kdf.size), [d, f] = await jo(l.psks, r, i, u), p = await vo(e, l.joinerSecret, d, i);
	if (p === void 0) throw new Oe("Could not decode group info");
	if (f.find((e) => e.psktype === "resumption") !== void 0) throw new N("No prior state passed for resumption");
	if (!vt(p.groupContext.extensions, t.leafNode.capabilities)) throw new ke("client does not support every extension in the GroupContext");
	let m = Va(p) ?? a;
	if (m === void 0) throw new ke("No RatchetTree passed and no ratchet_tree extension");
	let h = m[U(H(p.signer))];
	if (h === void 0) throw new N("Could not find signer leafNode");
	if (h.nodeType === "parent") throw new N("Expected non blank leaf node");
	if (!await s.authService.validateCredential(h.leaf.credential, h.leaf.signaturePublicKey)) throw new N("Could not validate credential");
	if (!await Ua(p, h.leaf.signaturePublicKey, i.signature)) throw new Ae("Could not verify groupInfo signature");
	if (p.groupContext.cipherSuite !== t.cipherSuite) throw new N("cipher suite in the GroupInfo does not match the cipher_suite in the KeyPackage");
	Ko(await Wo(m, p.groupContext, s.lifetimeConfig, s.authService, p.groupContext.treeHash, i));
	let g = bi(m, t.leafNode);
	if (g === void 0) throw new N("Could not find own leaf when processing welcome");
	let _ = {
		leafIndex: g,
		privateKeys: { [U(g)]: n.hpkePrivateKey }
	}, v = Ji(m, g, H(p.signer)), y = l.pathSecret === void 0 ? _ : wo(await Eo(await Co(m, v, l.pathSecret, i.kdf), g, i), _), [b, x] = await qa(l.joinerSecret, d, p.groupContext, i.kdf);
	if (!await Wa(p, l.joinerSecret, d, i)) throw new Ae("Could not verify confirmation tag");
	let S = await ro(W(m.length), x, i.kdf);
	return Ie(x), Ie(l.joinerSecret), [{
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
async function rs(e, t, n, r, i, a = Po) {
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
		treeHash: await Ei(o, i.hash),
		groupId: e,
		extensions: r,
		confirmedTranscriptHash: c
	};
	Ko(await Ho(r, a.authService));
	let u = i.rng.randomBytes(i.kdf.size), d = await Ja(u, i.kdf), f = await ka(d.confirmationKey, c, i.hash), p = await ro(1, await B(u, "encryption", i.kdf), i.kdf);
	return Ie(u), {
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
async function is(e, t, n, r, i, a, o) {
	let s = await t.update.reduce(async (t, { senderLeafIndex: r, proposal: a }) => {
		if (r === void 0) throw new P("No sender index found for update proposal");
		return Ko(await Go(a.update.leafNode, r, n, i, o)), Ko(await Yo(e, a.update.leafNode, r)), di(await t, a.update.leafNode, H(r));
	}, Promise.resolve(e)), c = t.remove.reduce((t, { proposal: n }) => (Ko(Zo(n.remove, e)), fi(t, H(n.remove.removed))), s), [l, u] = await t.add.reduce(async (t, { proposal: s }) => {
		Ko(await Xo(s.add.keyPackage, n, e, r, a, i, o));
		let [c, l] = await t, [u, d] = ui(c, s.add.keyPackage.leafNode);
		return [u, [...l, [Ur(d), s.add.keyPackage]]];
	}, Promise.resolve([c, []]));
	return [l, u];
}
async function as(e, t, n, r) {
	let i = await Ia(t, r);
	return {
		...e,
		unappliedProposals: ko(i, e.unappliedProposals, n, la(t.content.sender))
	};
}
function os(e) {
	let t = Mo(e.historicalReceiverData, e.groupContext.epoch, {
		secretTree: e.secretTree,
		ratchetTree: e.ratchetTree,
		senderDataSecret: e.keySchedule.senderDataSecret,
		groupContext: e.groupContext,
		resumptionPsk: e.keySchedule.resumptionPsk
	});
	return [...t.keys()].length >= e.clientConfig.keyRetentionConfig.retainKeysForEpochs ? ss(t, e.clientConfig.keyRetentionConfig.retainKeysForEpochs) : [t, []];
}
function ss(e, t) {
	let n = [...e.keys()].sort((e, t) => e < t ? -1 : 1), r = n.length - t, i = [], a = /* @__PURE__ */ new Map();
	for (let [t, o] of n.entries()) {
		let n = e.get(o);
		t < r ? i.push(...no(n.secretTree)) : a.set(o, n);
	}
	return [new Map(n.slice(-t).map((t) => [t, e.get(t)])), []];
}
// node_modules/ts-mls/dist/src/publicMessage.js
var cs = (e) => {
	switch (e.senderType) {
		case "member": return I(e.membershipTag);
		case "external":
		case "new_member_proposal":
		case "new_member_commit": return Ee;
	}
};
function ls(e) {
	switch (e) {
		case "member": return O(L, (t) => ({
			senderType: e,
			membershipTag: t
		}));
		case "external":
		case "new_member_proposal":
		case "new_member_commit": return Ce({ senderType: e });
	}
}
var us = M([
	ya,
	wa,
	cs
], (e) => [
	e.content,
	e.auth,
	e
]), ds = be(ba, (e) => k([Ea(e.contentType), ls(e.sender.senderType)], (t, n) => ({
	...n,
	content: e,
	auth: t
})));
function fs(e, t, n) {
	switch (n.sender.senderType) {
		case "member": return xi(e, H(n.sender.leafIndex));
		case "external": {
			let e = ps(t.extensions, n.sender.senderIndex);
			if (e === void 0) throw new N("Received external but no external_sender extension");
			return e.signaturePublicKey;
		}
		case "new_member_proposal":
			if (n.contentType !== "proposal") throw new N("Received new_member_proposal but contentType is not proposal");
			if (n.proposal.proposalType !== "add") throw new N("Received new_member_proposal but proposalType was not add");
			return n.proposal.add.keyPackage.leafNode.signaturePublicKey;
		case "new_member_commit":
			if (n.contentType !== "commit") throw new N("Received new_member_commit but contentType is not commit");
			if (n.commit.path === void 0) throw new N("Commit contains no update path");
			return n.commit.path.leafNode.signaturePublicKey;
	}
}
function ps(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders")[t];
	if (n !== void 0) {
		let e = Fo(n.extensionData, 0);
		if (e === void 0) throw new Oe("Could not decode ExternalSender");
		return e[0];
	}
}
// node_modules/ts-mls/dist/src/messageProtectionPublic.js
async function ms(e, t, n, r) {
	if (n.content.contentType === "application") throw new ke("Can't make an application message public");
	if (n.content.sender.senderType == "member") {
		let i = await Pa(e, {
			contentTbs: va(n.content, "mls_public_message", t),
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
async function hs(e, t, n, r, i, a) {
	if (r.content.contentType === "application") throw new ke("Can't make an application message public");
	if (r.senderType === "member" && !await Fa(e, {
		contentTbs: va(r.content, "mls_public_message", t),
		auth: r.auth
	}, r.membershipTag, i.hash)) throw new Ae("Could not verify membership");
	if (!await Da(a === void 0 ? fs(n, t, r.content) : a, "mls_public_message", r.content, r.auth, t, i.signature)) throw new Ae("Signature invalid");
	return {
		wireformat: "mls_public_message",
		content: r.content,
		auth: r.auth
	};
}
// node_modules/ts-mls/dist/src/createCommit.js
var gs = () => {
	throw Error("mls: PrivateMessage is not supported");
};
async function _s(e, t) {
	let { state: n, pskIndex: r = $o(n, {}), cipherSuite: i } = e, { wireAsPublicMessage: a = !1, extraProposals: o = [], ratchetTreeExtension: s = !1, authenticatedData: c = /* @__PURE__ */ new Uint8Array(), groupInfoExtensions: l = [] } = t ?? {};
	Ro(n);
	let u = a ? "mls_public_message" : "mls_private_message", d = vs(n, o), f = await Qo(n, d, H(n.privatePath.leafIndex), r, !0, i);
	if (f.additionalResult.kind === "externalCommit") throw new ke("Cannot create externalCommit as a member");
	let p = f.additionalResult.kind === "reinit" ? f.additionalResult.reinit : void 0, m = f.additionalResult.kind === "memberCommit" ? f.additionalResult.addedLeafNodes.map(([e]) => U(e)) : [], [h, g, _, v] = f.needsUpdatePath ? await Hi(f.tree, H(n.privatePath.leafIndex), n.groupContext, n.signaturePrivateKey, i, m) : [
		f.tree,
		void 0,
		[],
		void 0
	], y = f.additionalResult.kind === "memberCommit" && f.additionalResult.extensions.length > 0 ? f.additionalResult.extensions : n.groupContext.extensions, b = {
		...n.groupContext,
		extensions: y
	}, x = wo(v === void 0 ? n.privatePath : To(n.privatePath, await i.hpke.exportPrivateKey(v)), await Eo(xo(_), n.privatePath.leafIndex, i)), S = _.at(-1), C = S === void 0 ? g ? i.rng.randomBytes(i.kdf.size) : new Uint8Array(i.kdf.size) : await So(h, V(S.nodeIndex), S.secret, i.kdf), { signature: w, framedContent: ee } = await ja(n.groupContext, u, {
		proposals: d,
		path: g
	}, {
		senderType: "member",
		leafIndex: n.privatePath.leafIndex
	}, c, n.signaturePrivateKey, i.signature), te = await es(b, u, ee, w, await Ei(h, i.hash), n.confirmationTag, i.hash), T = await Ya(n.keySchedule.initSecret, C, te, f.pskSecret, i.kdf), E = await ka(T.keySchedule.confirmationKey, te.confirmedTranscriptHash, i.hash), [ne, re, D] = await Cs(a, n, c, ee, {
		contentType: ee.contentType,
		signature: w,
		confirmationTag: E
	}, i), ie = await ys(s, te, E, n, h, i, T, f, _, l), ae = f.selfRemoved ? { kind: "removedFromGroup" } : p === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: p
	}, [oe, se] = os(n), ce = {
		groupContext: te,
		ratchetTree: h,
		secretTree: await ro(W(h.length), T.encryptionSecret, i.kdf),
		keySchedule: T.keySchedule,
		privatePath: x,
		unappliedProposals: {},
		historicalReceiverData: oe,
		confirmationTag: E,
		signaturePrivateKey: n.signaturePrivateKey,
		groupActiveState: ae,
		clientConfig: n.clientConfig
	};
	return Ie(C), Ie(T.encryptionSecret), Ie(T.joinerSecret), {
		newState: ce,
		welcome: ie,
		commit: ne,
		consumed: [
			...D,
			...se,
			n.keySchedule.initSecret
		]
	};
}
function vs(e, t) {
	let n = Object.keys(e.unappliedProposals).map((e) => ({
		proposalOrRefType: "reference",
		reference: Pe(e)
	})), r = t.map((e) => ({
		proposalOrRefType: "proposal",
		proposal: e
	}));
	return [...n, ...r];
}
async function ys(e, t, n, r, i, a, o, s, c, l) {
	let u = await _o(e ? await Ss(t, n, r, i, l, a) : await xs(t, n, r, l, a), o.welcomeSecret, a), d = s.additionalResult.kind === "memberCommit" ? await Promise.all(s.additionalResult.addedLeafNodes.map(([e, t]) => bs(i, e, r, c, a, t, u, o, s))) : [];
	return d.length > 0 ? {
		cipherSuite: t.cipherSuite,
		secrets: d,
		encryptedGroupInfo: u
	} : void 0;
}
async function bs(e, t, n, r, i, a, o, s, c) {
	let l = Ji(e, t, H(n.privatePath.leafIndex)), u = r.find((e) => e.nodeIndex === l), d = await yo(await i.hpke.importPublicKey(a.initKey), o, {
		joinerSecret: s.joinerSecret,
		pathSecret: u?.secret,
		psks: c.pskIds
	}, i.hpke);
	return {
		newMember: await Cn(a, i.hash),
		encryptedGroupSecrets: {
			kemOutput: d.enc,
			ciphertext: d.ct
		}
	};
}
async function xs(e, t, n, r, i) {
	return Ha({
		groupContext: e,
		extensions: r,
		confirmationTag: t,
		signer: n.privatePath.leafIndex
	}, n.signaturePrivateKey, i.signature);
}
async function Ss(e, t, n, r, i, a) {
	let o = A(oi)(r);
	return await xs(e, t, n, [...i, {
		extensionType: "ratchet_tree",
		extensionData: o
	}], a);
}
async function Cs(e, t, n, r, i, a) {
	let o = {
		wireformat: e ? "mls_public_message" : "mls_private_message",
		content: r,
		auth: i
	};
	if (e) return [
		{
			version: "mls10",
			wireformat: "mls_public_message",
			publicMessage: await ms(t.keySchedule.membershipKey, t.groupContext, o, a)
		},
		t.secretTree,
		[]
	];
	{
		let e = await gs(t.keySchedule.senderDataSecret, n, t.groupContext, t.secretTree, {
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
async function ws(e, t, n, r, i, a, o) {
	let { nodeIndex: s, resolution: c, updateNode: l } = Yi(e, H(t.leafIndex), n, i);
	for (let [e, n] of Ts(c, a).entries()) if (t.privateKeys[n] !== void 0) {
		let i = await o.hpke.importPrivateKey(t.privateKeys[n]), a = l.encryptedPathSecret[e];
		return {
			nodeIndex: s,
			pathSecret: await Ar(i, "UpdatePathNode", A(jr)(r), a.kemOutput, a.ciphertext, o.hpke)
		};
	}
	throw new P("No overlap between provided private keys and update path");
}
function Ts(e, t) {
	let n = new Set(t);
	return e.filter((e) => !n.has(e));
}
// node_modules/ts-mls/dist/src/privateMessage.js
var Es = M([
	I,
	Ue,
	$i,
	I,
	I,
	I
], (e) => [
	e.groupId,
	e.epoch,
	e.contentType,
	e.authenticatedData,
	e.encryptedSenderData,
	e.ciphertext
]), Ds = k([
	L,
	We,
	ea,
	L,
	L,
	L
], (e, t, n, r, i, a) => ({
	groupId: e,
	epoch: t,
	contentType: n,
	authenticatedData: r,
	encryptedSenderData: i,
	ciphertext: a
})), Os = M([na, us], (e) => [e.wireformat, e.publicMessage]), ks = M([na, po], (e) => [e.wireformat, e.welcome]), As = M([na, Es], (e) => [e.wireformat, e.privateMessage]), js = M([na, za], (e) => [e.wireformat, e.groupInfo]), Ms = M([na, yn], (e) => [e.wireformat, e.keyPackage]), Ns = (e) => {
	switch (e.wireformat) {
		case "mls_public_message": return Os(e);
		case "mls_welcome": return ks(e);
		case "mls_private_message": return As(e);
		case "mls_group_info": return js(e);
		case "mls_key_package": return Ms(e);
	}
}, Ps = be(ra, (e) => {
	switch (e) {
		case "mls_public_message": return O(ds, (t) => ({
			wireformat: e,
			publicMessage: t
		}));
		case "mls_welcome": return O(mo, (t) => ({
			wireformat: e,
			welcome: t
		}));
		case "mls_private_message": return O(Ds, (t) => ({
			wireformat: e,
			privateMessage: t
		}));
		case "mls_group_info": return O(Ba, (t) => ({
			wireformat: e,
			groupInfo: t
		}));
		case "mls_key_package": return O(bn, (t) => ({
			wireformat: e,
			keyPackage: t
		}));
	}
}), Fs = A(M([wt, Ns], (e) => [e.version, e])), Is = k([Tt, Ps], (e, t) => ({
	...t,
	version: e
})), Ls = () => "accept";
// node_modules/ts-mls/dist/src/processMessages.js
async function Rs(e, t, n, r, i = Ls) {
	if (t.content.epoch < e.groupContext.epoch) throw new N("Cannot process message, epoch too old");
	let a = await hs(e.keySchedule.membershipKey, e.groupContext, e.ratchetTree, t, r);
	if (a.content.contentType === "proposal") {
		let t = i({
			kind: "proposal",
			proposal: {
				proposal: a.content.proposal,
				senderLeafIndex: la(a.content.sender)
			}
		});
		return t === "reject" ? {
			newState: e,
			actionTaken: t,
			consumed: []
		} : {
			newState: await as(e, a, a.content.proposal, r.hash),
			actionTaken: t,
			consumed: []
		};
	}
	return zs(e, a, "mls_public_message", n, i, r);
}
async function zs(e, t, n, r, i, a) {
	if (t.content.epoch !== e.groupContext.epoch) throw new N("Could not validate epoch");
	let o = t.content.sender.senderType === "member" ? H(t.content.sender.leafIndex) : void 0, s = await Qo(e, t.content.commit.proposals, o, r, !1, a), c = i({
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
		if (n === void 0) throw new N("Cannot verify commit leaf node because no commiter leaf index found");
		Ko(await Go(t.content.commit.path.leafNode, n, e.groupContext, e.clientConfig.authService, a.signature)), Ko(await Yo(s.tree, t.content.commit.path.leafNode, n));
	}
	if (s.needsUpdatePath && t.content.commit.path === void 0) throw new N("Update path is required");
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
	} : e.groupContext, [u, d, f] = await Bs(t.content.commit.path, t.content.sender, s.tree, a, e, l, s.additionalResult.kind === "memberCommit" ? s.additionalResult.addedLeafNodes.map((e) => U(H(e[0]))) : [ci(s.tree) ?? V(s.tree.length + 1)], a.kdf), p = await Ei(f, a.hash);
	if (t.auth.contentType !== "commit") throw new N("Received content as commit, but not auth");
	let m = await es(l, n, t.content, t.auth.signature, p, e.confirmationTag, a.hash), h = s.additionalResult.kind === "externalCommit" ? s.additionalResult.externalInitSecret : e.keySchedule.initSecret, g = await Ya(h, d, m, s.pskSecret, a.kdf);
	if (!await Aa(g.keySchedule.confirmationKey, t.auth.confirmationTag, m.confirmedTranscriptHash, a.hash)) throw new Ae("Could not verify confirmation tag");
	let _ = await ro(W(f.length), g.encryptionSecret, a.kdf), v = s.additionalResult.kind === "reinit" ? s.additionalResult.reinit : void 0, y = s.selfRemoved ? { kind: "removedFromGroup" } : v === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: v
	}, [b, x] = os(e);
	Ie(d), Ie(g.joinerSecret), Ie(g.encryptionSecret);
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
async function Bs(e, t, n, r, i, a, o, s) {
	if (e === void 0) return [
		i.privatePath,
		new Uint8Array(s.size),
		n
	];
	if (t.senderType === "member") {
		let s = await qi(n, H(t.leafIndex), e, r.hash), [c, l] = await Vs(s, i, H(t.leafIndex), {
			...a,
			treeHash: await Ei(s, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			c,
			l,
			s
		];
	}
	{
		let [t, s] = ui(n, e.leafNode), c = Ur(s), l = await qi(t, c, e, r.hash, !0), [u, d] = await Vs(l, i, c, {
			...a,
			treeHash: await Ei(l, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			u,
			d,
			l
		];
	}
}
async function Vs(e, t, n, r, i, a, o) {
	let s = await ws(e, t.privatePath, n, r, i, a, o), c = await Co(e, V(s.nodeIndex), s.pathSecret, o.kdf), l = wo(t.privatePath, await Eo(c, t.privatePath.leafIndex, o)), u = c[Kr(W(e.length))];
	if (u === void 0) throw new P("Could not find secret for root");
	return [l, await B(u, "path", o.kdf)];
}
// node_modules/@hpke/common/esm/src/errors.js
var Hs = class extends Error {
	constructor(e) {
		let t;
		t = e instanceof Error ? e.message : typeof e == "string" ? e : "", super(t), this.name = this.constructor.name;
	}
}, Us = class extends Hs {}, Ws = class extends Hs {}, Gs = class extends Hs {}, Ks = class extends Hs {}, qs = class extends Hs {}, Js = class extends Hs {}, Ys = class extends Hs {}, Xs = class extends Hs {}, Zs = class extends Hs {}, Qs = class extends Hs {}, $s = class extends Hs {}, ec = tc(globalThis, {});
function tc(e, t) {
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
}
// node_modules/@hpke/common/esm/src/algorithm.js
async function nc() {
	if (ec !== void 0 && globalThis.crypto !== void 0) return globalThis.crypto.subtle;
	try {
		let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
		return e.subtle;
	} catch (e) {
		throw new $s(e);
	}
}
var rc = class {
	constructor() {
		Object.defineProperty(this, "_api", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		});
	}
	async _setup() {
		this._api === void 0 && (this._api = await nc());
	}
}, ic = {
	Base: 0,
	Psk: 1,
	Auth: 2,
	AuthPsk: 3
}, ac = {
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
}, oc = {
	Aes128Gcm: 1,
	Aes256Gcm: 2,
	Chacha20Poly1305: 3,
	ExportOnly: 65535
}, G = /* @__PURE__ */ new Uint8Array(), sc = 0n, cc = 1n, lc = 2n, uc = /* @__PURE__ */ new Uint8Array([
	75,
	69,
	77,
	0,
	0
]), dc = /* @__PURE__ */ t(((e, t) => {
	t.exports = {};
})), fc = (e) => typeof e == "object" && !!e && typeof e.privateKey == "object" && typeof e.publicKey == "object";
function pc(e, t) {
	if (t <= 0) throw Error("i2Osp: too small size");
	if (e >= 256 ** t) throw Error("i2Osp: too large integer");
	let n = new Uint8Array(t);
	for (let r = 0; r < t && e; r++) n[t - (r + 1)] = e % 256, e = Math.floor(e / 256);
	return n;
}
function mc(...e) {
	let t = 0;
	for (let n of e) t += n.length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}
function hc(e) {
	let t = e.replace(/-/g, "+").replace(/_/g, "/"), n = atob(t), r = new Uint8Array(n.length);
	for (let e = 0; e < n.length; e++) r[e] = n.charCodeAt(e);
	return r;
}
var gc;
function _c() {
	if (gc) return gc;
	if (ec !== void 0 && globalThis.crypto !== void 0) return gc = globalThis.crypto, gc;
	try {
		if (typeof r == "function") {
			let { webcrypto: e } = dc();
			return gc = e, gc;
		}
	} catch {}
	throw Error("crypto.getRandomValues must be defined");
}
async function vc() {
	try {
		return _c();
	} catch {
		try {
			let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
			return gc = e, gc;
		} catch {
			throw Error("failed to load Crypto");
		}
	}
}
function yc(e, t) {
	if (e.byteLength !== t.byteLength) throw Error("xor: different length inputs");
	let n = new Uint8Array(e.byteLength);
	for (let r = 0; r < e.byteLength; r++) n[r] = e[r] ^ t[r];
	return n;
}
// node_modules/@hpke/common/esm/src/kdfs/hkdf.js
var bc = /* @__PURE__ */ new Uint8Array([
	72,
	80,
	75,
	69,
	45,
	118,
	49
]);
function xc(e) {
	return new Uint8Array(K(e));
}
function K(e) {
	return e instanceof ArrayBuffer ? e : ArrayBuffer.isView(e) ? new Uint8Array(e.buffer, e.byteOffset, e.byteLength).slice().buffer : new Uint8Array(e).slice().buffer;
}
var Sc = class extends rc {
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
			value: G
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
		return this._checkInit(), mc(bc, this._suiteId, e, t);
	}
	buildLabeledInfo(e, t, n) {
		return this._checkInit(), mc(new Uint8Array([n >> 8, n]), bc, this._suiteId, e, t);
	}
	async extract(e, t) {
		await this._setup();
		let n = e.byteLength === 0 ? new ArrayBuffer(this.hashSize) : K(e), r = K(t);
		if (n.byteLength !== this.hashSize && this._fallbackExtract !== void 0) return this._fallbackExtract(new Uint8Array(n), new Uint8Array(r)).buffer;
		let i = await this._api.importKey("raw", n, {
			name: this.algHash.name,
			hash: this.algHash.hash
		}, !1, ["sign"]);
		return await this._api.sign("HMAC", i, r);
	}
	async expand(e, t, n) {
		if (await this._setup(), n > 255 * this.hashSize) throw Error("Entropy limit reached");
		let r = K(e), i = await this._api.importKey("raw", r, this.algHash, !1, ["sign"]), a = new Uint8Array(n), o = G, s = xc(t);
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
		let i = K(t), a = await this._api.importKey("raw", i, "HKDF", !1, ["deriveBits"]);
		return await this._api.deriveBits({
			name: "HKDF",
			hash: this.algHash.hash,
			salt: K(e),
			info: K(n)
		}, a, r * 8);
	}
	async labeledExtract(e, t, n) {
		return await this.extract(e, this.buildLabeledIkm(t, n));
	}
	async labeledExpand(e, t, n, r) {
		return await this.expand(e, this.buildLabeledInfo(t, n, r), r);
	}
	_checkInit() {
		if (this._suiteId === G) throw Error("Not initialized. Call init()");
	}
}, Cc = class extends Sc {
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
}, wc = /* @__PURE__ */ new Uint8Array([
	101,
	97,
	101,
	95,
	112,
	114,
	107
]), Tc = /* @__PURE__ */ new Uint8Array([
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
]), Ec = class {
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
		let r = new Uint8Array(uc);
		r.set(pc(this.id, 2), 3), this._kdf.init(r);
	}
	async serializePublicKey(e) {
		return await this._prim.serializePublicKey(e);
	}
	async deserializePublicKey(e) {
		return await this._prim.deserializePublicKey(K(e));
	}
	async serializePrivateKey(e) {
		return await this._prim.serializePrivateKey(e);
	}
	async deserializePrivateKey(e) {
		return await this._prim.deserializePrivateKey(K(e));
	}
	async importKey(e, t, n = !0) {
		return await this._prim.importKey(e, t, n);
	}
	async generateKeyPair() {
		return await this._prim.generateKeyPair();
	}
	async deriveKeyPair(e) {
		let t = K(e);
		if (t.byteLength > 8192) throw new Us("Too long ikm");
		return await this._prim.deriveKeyPair(t);
	}
	async encap(e) {
		let t;
		t = e.ekm === void 0 ? await this.generateKeyPair() : fc(e.ekm) ? e.ekm : await this.deriveKeyPair(e.ekm);
		let n = await this._prim.serializePublicKey(t.publicKey), r = await this._prim.serializePublicKey(e.recipientPublicKey), i = G, a = G, o = G;
		try {
			a = new Uint8Array(await this._prim.dh(t.privateKey, e.recipientPublicKey)), i = a;
			let s = G;
			if (e.senderKey !== void 0) {
				let t = fc(e.senderKey) ? e.senderKey.privateKey : e.senderKey;
				o = new Uint8Array(await this._prim.dh(t, e.recipientPublicKey)), i = mc(a, o), a.fill(0), o.fill(0);
				let n = fc(e.senderKey) ? e.senderKey.publicKey : await this._prim.derivePublicKey(e.senderKey);
				s = new Uint8Array(await this._prim.serializePublicKey(n));
			}
			let c = mc(new Uint8Array(n), new Uint8Array(r), s);
			return {
				enc: n,
				sharedSecret: await this._generateSharedSecret(i, c)
			};
		} catch (e) {
			throw new Ks(e);
		} finally {
			i.fill(0), a.fill(0), o.fill(0);
		}
	}
	async decap(e) {
		let t = K(e.enc), n = await this._prim.deserializePublicKey(t), r = fc(e.recipientKey) ? e.recipientKey.privateKey : e.recipientKey, i = fc(e.recipientKey) ? e.recipientKey.publicKey : await this._prim.derivePublicKey(e.recipientKey), a = await this._prim.serializePublicKey(i), o = G, s = G, c = G;
		try {
			s = new Uint8Array(await this._prim.dh(r, n)), o = s;
			let i = G;
			e.senderPublicKey !== void 0 && (c = new Uint8Array(await this._prim.dh(r, e.senderPublicKey)), o = mc(s, c), s.fill(0), c.fill(0), i = new Uint8Array(await this._prim.serializePublicKey(e.senderPublicKey)));
			let l = mc(new Uint8Array(t), new Uint8Array(a), i);
			return await this._generateSharedSecret(o, l);
		} catch (e) {
			throw new qs(e);
		} finally {
			o.fill(0), s.fill(0), c.fill(0);
		}
	}
	async _generateSharedSecret(e, t) {
		let n = this._kdf.buildLabeledIkm(wc, e);
		try {
			let e = this._kdf.buildLabeledInfo(Tc, t, this.secretSize);
			return await this._kdf.extractAndExpand(G, n, e, this.secretSize);
		} finally {
			n.fill(0);
		}
	}
}, Dc = ["deriveBits"], Oc = /* @__PURE__ */ new Uint8Array([
	100,
	107,
	112,
	95,
	112,
	114,
	107
]), kc = /* @__PURE__ */ new Uint8Array([115, 107]), Ac = /* @__PURE__ */ new Uint8Array([
	99,
	97,
	110,
	100,
	105,
	100,
	97,
	116,
	101
]), jc = {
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
}, Mc = {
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
}, Nc = {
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
function Pc(e, t) {
	let n = new Uint8Array(t), r = e;
	for (let e = t - 1; e >= 0; e--) n[e] = Number(r & 255n), r >>= 8n;
	if (r !== 0n) throw Error("Invalid coordinate length");
	return n;
}
function Fc(e, t) {
	for (let n = 0; n < e.length; n++) if (e[n] !== t[n]) return e[n] < t[n];
	return !1;
}
function Ic(e) {
	let t = 0;
	for (let n = 0; n < e.length; n++) t |= e[n];
	return t === 0;
}
var Lc = class extends rc {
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
			throw new Ws(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !0);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return hc(t.d).buffer;
		} catch (e) {
			throw new Ws(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !1);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(this._alg, !0, Dc);
		} catch (e) {
			throw new $s(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = K(e), n = await this._hkdf.labeledExtract(G, Oc, new Uint8Array(t)), r = Pc(this._curve.n, this._nSk), i;
			for (let e = 0; i === void 0; e++) {
				if (e > 255) throw Error("Faild to derive a key pair");
				let t = new Uint8Array(await this._hkdf.labeledExpand(n, Ac, pc(e, 1), this._nSk));
				t[0] &= this._curve.bitmask, !Ic(t) && Fc(t, r) && (i = await this._deserializePkcs8Key(t)), t.fill(0);
			}
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new Qs(e);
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
				n = await t.exportKey("jwk", await t.importKey("pkcs8", await t.exportKey("pkcs8", e), this._alg, !0, Dc));
			}
			return delete n.d, delete n.key_ops, await t.importKey("jwk", n, this._alg, !0, []);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async dh(e, t) {
		try {
			return await this._setup(), await this._api.deriveBits({
				name: "ECDH",
				public: t
			}, e, this._nSk * 8);
		} catch (e) {
			throw new Ws(e);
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
		return await this._api.importKey("jwk", e, this._alg, !0, Dc);
	}
	async _deserializePkcs8Key(e) {
		let t = this._curve.pkcs8AlgId, n = new Uint8Array(t.length + e.length);
		n.set(t, 0), n.set(e, t.length);
		try {
			return await this._api.importKey("pkcs8", n, this._alg, !0, Dc);
		} finally {
			n.fill(0);
		}
	}
};
// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/ec.js
function Rc(e) {
	switch (e) {
		case ac.DhkemP256HkdfSha256: return jc;
		case ac.DhkemP384HkdfSha384: return Mc;
		case ac.DhkemP521HkdfSha512: return Nc;
		default: throw new $s(`Unsupported KEM ID for Ec: ${e}`);
	}
}
var zc = class extends Lc {
	constructor(e, t) {
		super(Rc(e), t);
	}
}, Bc = class {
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
}, Vc = class {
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
			return Promise.reject(new Ws(e));
		}
	}
	async deserializePublicKey(e) {
		try {
			return await this._importRawKey(K(e), !0);
		} catch (e) {
			throw new Gs(e);
		}
	}
	serializePrivateKey(e) {
		try {
			return Promise.resolve(e.key.buffer);
		} catch (e) {
			return Promise.reject(new Ws(e));
		}
	}
	async deserializePrivateKey(e) {
		try {
			return await this._importRawKey(K(e), !1);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async importKey(e, t, n) {
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async generateKeyPair() {
		try {
			let e;
			try {
				e = this._curve.utils.randomSecretKey();
			} catch {
				let t = await vc(), n = new Uint8Array(this._nSk);
				t.getRandomValues(n), e = n;
			}
			let t = new Bc(this._algName, e, "private", Dc), n = this._curve.getPublicKey(e);
			return {
				publicKey: new Bc(this._algName, n, "public"),
				privateKey: t
			};
		} catch (e) {
			throw new $s(e);
		}
	}
	async deriveKeyPair(e) {
		try {
			let t = K(e), n = await this._hkdf.labeledExtract(G.buffer, Oc, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, kc, G, this._nSk), i = new Bc(this._algName, new Uint8Array(r), "private", Dc);
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new Qs(e);
		}
	}
	derivePublicKey(e) {
		try {
			let t = this._curve.getPublicKey(e.key);
			return Promise.resolve(new Bc(this._algName, t, "public"));
		} catch (e) {
			return Promise.reject(new Gs(e));
		}
	}
	dh(e, t) {
		try {
			return Promise.resolve(this._curve.getSharedSecret(e.key, t.key).buffer);
		} catch (e) {
			return Promise.reject(new Ws(e));
		}
	}
	_importRawKey(e, t) {
		return new Promise((n, r) => {
			t && e.byteLength !== this._nPk && r(/* @__PURE__ */ Error("Invalid length of the key")), !t && e.byteLength !== this._nSk && r(/* @__PURE__ */ Error("Invalid length of the key")), n(new Bc(this._algName, new Uint8Array(e), t ? "public" : "private", t ? [] : Dc));
		});
	}
	_importJWK(e, t) {
		return new Promise((n, r) => {
			e.kty !== "OKP" && r(/* @__PURE__ */ Error(`Invalid kty: ${e.kty}`)), e.crv !== this._algName && r(/* @__PURE__ */ Error(`Invalid crv: ${e.crv}`)), t ? (e.d !== void 0 && r(/* @__PURE__ */ Error("Invalid key: `d` should not be set")), typeof e.x != "string" && r(/* @__PURE__ */ Error("Invalid key: `x` not found")), n(new Bc(this._algName, hc(e.x), "public"))) : (typeof e.d != "string" && r(/* @__PURE__ */ Error("Invalid key: `d` not found")), n(new Bc(this._algName, hc(e.d), "private", Dc)));
		});
	}
}, Hc = ["encrypt", "decrypt"];
// node_modules/@hpke/common/esm/src/utils/noble.js
function Uc(e) {
	return e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array";
}
function Wc(e, t = "") {
	if (!Number.isSafeInteger(e) || e < 0) {
		let n = t && `"${t}" `;
		throw Error(`${n}expected integer >0, got ${e}`);
	}
}
function Gc(e, t, n = "") {
	let r = Uc(e), i = e?.length, a = t !== void 0;
	if (!r || a && i !== t) {
		let o = n && `"${n}" `, s = a ? ` of length ${t}` : "", c = r ? `length=${i}` : `type=${typeof e}`;
		throw Error(o + "expected Uint8Array" + s + ", got " + c);
	}
	return e;
}
function Kc(e) {
	if (typeof e == "bigint") {
		if (!Xc(e)) throw Error("positive bigint expected, got " + e);
	} else Wc(e);
	return e;
}
(/* @__PURE__ */ new Uint8Array((/* @__PURE__ */ new Uint32Array([287454020])).buffer))[0];
function qc(e) {
	Gc(e);
	let t = sc;
	for (let n = e.length - 1; n >= 0; n--) t = t << 8n | BigInt(e[n]);
	return t;
}
function Jc(e, t) {
	Wc(t);
	let n = BigInt(Kc(e)), r = new Uint8Array(t);
	for (let e = 0; e < t; e++) r[e] = Number(n & 255n), n >>= 8n;
	if (n !== 0n) throw Error("number too large");
	return r;
}
function Yc(e) {
	return Uint8Array.from(e);
}
function Xc(e) {
	return typeof e == "bigint" && 0n <= e;
}
function Zc(e, t, n) {
	return Xc(e) && Xc(t) && Xc(n) && t <= e && e < n;
}
function Qc(e, t, n, r) {
	if (!Zc(t, n, r)) throw Error("expected valid " + e + ": " + n + " <= n < " + r + ", got " + t);
}
function $c(e = 32) {
	return _c().getRandomValues(new Uint8Array(e));
}
// node_modules/@hpke/common/esm/src/curve/modular.js
function el(e, t) {
	let n = e % t;
	return n >= 0n ? n : t + n;
}
function tl(e, t, n) {
	let r = e;
	for (; t-- > sc;) r *= r, r %= n;
	return r;
}
// node_modules/@hpke/common/esm/src/curve/curve.js
function nl(e, t) {
	return function(n) {
		let r = e(n);
		return {
			secretKey: r,
			publicKey: t(r)
		};
	};
}
// node_modules/@hpke/common/esm/src/curve/montgomery.js
function rl(e, t) {
	return e + t - (t >> cc << cc);
}
function il(e) {
	let t = 6n * e;
	return (n, r, i) => {
		let a = r + i, o = ((t + i - r) * n + r) % e;
		return {
			x_2: o,
			x_3: a - o
		};
	};
}
function al(e) {
	if (!e || typeof e != "object") throw Error("expected valid options object");
	for (let t of ["adjustScalarBytes", "powPminus2"]) {
		let n = typeof e[t];
		if (n !== "function") throw Error(`param "${t}" is invalid: expected function, got ${n}`);
	}
	return Object.freeze({ ...e });
}
function ol(e) {
	let { P: t, type: n, adjustScalarBytes: r, powPminus2: i, randomBytes: a } = al(e), o = n === "x25519";
	if (!o && n !== "x448") throw Error("invalid type");
	let s = a || $c, c = o ? 255 : 448, l = il(t), u = o ? 32 : 56, d = o ? 9n : 5n, f = o ? 121665n : 39081n, p = o ? lc ** 254n : lc ** 447n, m = p + (o ? 8n * lc ** 251n - cc : 4n * lc ** 445n - cc) + cc, h = (e) => el(e, t), g = _(d);
	function _(e) {
		return Jc(h(e), u);
	}
	let v = o ? (cc << 255n) - cc : sc;
	function y(e) {
		Gc(e, u, "uCoordinate");
		let t = qc(e);
		return o && (t &= v), h(t);
	}
	function b(e) {
		return qc(r(Yc(Gc(e, u, "scalar"))));
	}
	let x = new Set(o ? [
		sc,
		cc,
		t - cc,
		325606250916557431795983626356110631294008115727848805560023387167927233504n,
		39382357235489614581723060781553021112529911719440698176882885853963445705823n
	] : [
		sc,
		cc,
		t - cc
	]);
	function S(e, t) {
		let n = y(t);
		if (x.has(n)) throw Error("invalid private or public key received");
		let r = T(n, b(e));
		if (r === 0n) throw Error("invalid private or public key received");
		return _(r);
	}
	let C = h(d);
	function w(e) {
		let t = T(C, b(e));
		if (t === 0n) throw Error("invalid private or public key received");
		return _(t);
	}
	let ee = w, te = S;
	function T(e, n) {
		Qc("u", e, sc, t), Qc("scalar", n, p, m);
		let r = n, a = e, o = cc, s = sc, u = e, d = cc, g = r ^ r >> cc;
		for (let e = c - 1; e >= 0; e--) {
			let n = rl(t, g >> BigInt(e));
			({x_2: o, x_3: u} = l(n, o, u)), {x_2: s, x_3: d} = l(n, s, d);
			let r = o + s, i = h(r * r), c = o - s, p = h(c * c), m = i - p, _ = u + d, v = u - d, y = h(v * r), b = h(_ * c), x = y + b, S = y - b;
			u = h(x * x), d = h(a * h(S * S)), o = h(i * p), s = h(m * (i + f * m));
		}
		let _ = rl(t, r);
		({x_2: o, x_3: u} = l(_, o, u)), {x_2: s, x_3: d} = l(_, s, d);
		let v = i(s);
		return h(o * v);
	}
	let E = {
		secretKey: u,
		publicKey: u,
		seed: u
	}, ne = (e) => (e === void 0 && (e = s(u)), Gc(e, E.seed, "seed"), e), re = { randomSecretKey: ne };
	return Object.freeze({
		keygen: nl(ne, ee),
		getSharedSecret: te,
		getPublicKey: ee,
		scalarMult: S,
		scalarMultBase: w,
		utils: re,
		GuBytes: g.slice(),
		lengths: E
	});
}
// node_modules/@hpke/common/esm/src/curve/x25519.js
var sl = 1n, cl = 2n, ll = 3n, ul = 5n, dl = 57896044618658097711785492504343953926634992332820282019728792003956564819949n;
function fl(e) {
	let t = 10n, n = 80n, r = dl, i = e * e % r * e % r, a = tl(tl(i, cl, r) * i % r, sl, r) * e % r, o = tl(a, ul, r) * a % r, s = tl(o, t, r) * o % r, c = tl(s, 20n, r) * s % r, l = tl(c, 40n, r) * c % r;
	return {
		pow_p_5_8: tl(tl(tl(tl(l, n, r) * l % r, n, r) * l % r, t, r) * o % r, cl, r) * e % r,
		b2: i
	};
}
function pl(e) {
	return e[0] &= 248, e[31] &= 127, e[31] |= 64, e;
}
var ml = /* @__PURE__ */ (() => {
	let e = dl;
	return ol({
		P: e,
		type: "x25519",
		powPminus2: (t) => {
			let { pow_p_5_8: n, b2: r } = fl(t);
			return el(tl(n, ll, e) * r, e);
		},
		adjustScalarBytes: pl
	});
})(), hl = /* @__PURE__ */ n({
	createKem: () => gl,
	derivePublicKey: () => _l
});
function gl() {
	let e = new Cc(), t = new Ec(ac.DhkemX25519HkdfSha256, new Vc("X25519", 32, ml, e), e);
	return Object.assign(t, {
		secretSize: 32,
		encSize: 32,
		publicKeySize: 32,
		privateKeySize: 32
	});
}
var _l = async (e) => ml.getPublicKey(e), vl = Object.freeze, yl = 57896044618658097711785492504343953926634992332820282019728792003956564819949n, bl = 7237005577332262213973186563042994240857116359379907606001950938285454250989n, xl = 37095705934669439343138083508754565189542113879843219016388785533085940283555n, Sl = 15112221349535400772501151409588531511454012693041857206046113283949847762202n, Cl = 46316835694926478169428394003475163141307993866256225615783033603165251855960n, wl = yl - 1n, Tl = vl({
	p: yl,
	n: bl,
	h: 8n,
	a: wl,
	d: xl,
	Gx: Sl,
	Gy: Cl
}), El = 32, Dl = (e) => e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array" && e.BYTES_PER_ELEMENT === 1, Ol = (e, t, n = "") => {
	if (Dl(e) && (t === void 0 || e.length === t)) return e;
	let r = Dl(e), i = t === void 0 ? "" : ` of length ${t}`, a = r ? `length=${e.length}` : `type=${typeof e}`, o = (n ? `"${n}" ` : "") + "expected Uint8Array" + i + ", got " + a;
	throw r ? RangeError(o) : TypeError(o);
}, kl = (e, t = "", n) => Uint8Array.from(Ol(e, n, t)), Al = (e, t) => e.toString(16).padStart(t, "0"), jl = (e) => {
	let t = "";
	for (let n of Ol(e)) t += Al(n, 2);
	return t;
}, Ml = (e) => {
	let t = "hex invalid";
	if (typeof e != "string") throw TypeError(t);
	if (e.length % 2 || !/^[\da-f]*$/i.test(e)) throw RangeError(t);
	let n = new Uint8Array(e.length / 2);
	for (let t = 0, r = 0; t < n.length; t++, r += 2) {
		let i = e.charCodeAt(r), a = e.charCodeAt(r + 1);
		n[t] = ((i & 15) + (i >> 6) * 9) * 16 + (a & 15) + (a >> 6) * 9;
	}
	return n;
}, Nl = (...e) => {
	let t = 0;
	for (let n of e) t += Ol(n).length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}, Pl = (e = El) => {
	let t = globalThis?.crypto;
	if (typeof t?.getRandomValues != "function") throw Error("crypto.getRandomValues must be defined, consider polyfill");
	return t.getRandomValues(new Uint8Array(e));
}, Fl = (e, t, n, r = "bad number: out of range") => {
	if (typeof e != "bigint") throw TypeError(r);
	if (t <= e && e < n) return e;
	throw RangeError(r);
}, q = (e, t = yl) => (e %= t) >= 0n ? e : t + e, Il = (1n << 255n) - 1n, J = (e) => {
	if (e < 0n) throw RangeError("negative coordinate");
	let t = (e >> 255n) * 19n + (e & Il);
	return t = (t >> 255n) * 19n + (t & Il), t % yl;
}, Ll = (e) => q(e, bl), Rl = (e, t) => {
	if (e === 0n) throw Error("invert: expected non-zero number");
	if (t <= 1n) throw Error("invert: expected modulus > 1, got " + t);
	let n = q(e, t), r = t, i = 0n, a = 1n;
	for (; n !== 0n;) {
		let e = r / n, t = r - n * e, o = i - a * e;
		r = n, n = t, i = a, a = o;
	}
	if (r !== 1n) throw Error("invert: does not exist");
	return q(i, t);
}, zl = (e) => {
	let t = cu[e];
	if (typeof t != "function") throw Error("hashes." + e + " not set");
	return t;
}, Bl = async (e, ...t) => Ol(await zl(e)(Nl(...t)), 64, "digest"), Vl = (e) => {
	if (e instanceof Ul) return e;
	throw TypeError("Point expected");
}, Hl = 2n ** 256n, Ul = class e {
	static BASE;
	static ZERO;
	X;
	Y;
	Z;
	T;
	constructor(e, t, n, r) {
		let i = Hl;
		this.X = Fl(e, 0n, i), this.Y = Fl(t, 0n, i), this.Z = Fl(n, 1n, i), this.T = Fl(r, 0n, i), vl(this);
	}
	static CURVE() {
		return Tl;
	}
	static fromAffine(t) {
		return new e(t.x, t.y, 1n, J(t.x * t.y));
	}
	static fromBytes(t, n = !1) {
		let r = kl(t, "point", El), i = r[31];
		r[31] = i & -129;
		let a = ql(r);
		n || Fl(a, 0n, yl);
		let o = J(a * a), { isValid: s, value: c } = Zl(q(o - 1n), J(xl * o + 1n));
		if (!s) throw Error("bad point: y not sqrt");
		let l = !!(i & 128);
		if (!n && c === 0n && l) throw Error("bad point: x==0, isLastByteOdd");
		return l !== !!(c & 1n) && (c = q(-c)), new e(c, a, 1n, J(c * a));
	}
	static fromHex(t, n) {
		return e.fromBytes(Ml(t), n);
	}
	get x() {
		return this.toAffine().x;
	}
	get y() {
		return this.toAffine().y;
	}
	assertValidity() {
		let e = wl, t = xl, n = this;
		if (n.is0()) throw Error("bad point: ZERO");
		let { X: r, Y: i, Z: a, T: o } = n, s = J(r * r), c = J(i * i), l = J(a * a), u = J(l * l);
		if (J(l * (J(s * e) + c)) !== q(u + J(t * J(s * c)))) throw Error("bad point: equation left != right (1)");
		if (J(r * i) !== J(a * o)) throw Error("bad point: equation left != right (2)");
		return this;
	}
	equals(e) {
		let { X: t, Y: n, Z: r } = this, { X: i, Y: a, Z: o } = Vl(e);
		return J(t * o) === J(i * r) && J(n * o) === J(a * r);
	}
	is0() {
		return this.equals(Gl);
	}
	negate() {
		return new e(q(-this.X), this.Y, this.Z, q(-this.T));
	}
	double() {
		let { X: t, Y: n, Z: r } = this, i = wl, a = J(t * t), o = J(n * n), s = J(2n * r * r), c = J(i * a), l = q(t + n), u = q(J(l * l) - a - o), d = q(c + o), f = q(d - s), p = q(c - o), m = J(u * f), h = J(d * p), g = J(u * p), _ = J(f * d);
		return new e(m, h, _, g);
	}
	add(t) {
		let { X: n, Y: r, Z: i, T: a } = this, { X: o, Y: s, Z: c, T: l } = Vl(t), u = wl, d = xl, f = J(n * o), p = J(r * s), m = J(J(a * d) * l), h = J(i * c), g = q(J(q(n + r) * q(o + s)) - f - p), _ = q(h - m), v = q(h + m), y = q(p - J(u * f)), b = J(g * _), x = J(v * y), S = J(g * y), C = J(_ * v);
		return new e(b, x, C, S);
	}
	subtract(e) {
		return this.add(Vl(e).negate());
	}
	multiply(e, t = !0) {
		if (!t && e === 0n || (Fl(e, 1n, bl), !t && this.is0())) return Gl;
		if (e === 1n) return this;
		if (this.equals(Wl)) return mu(e).p;
		let n = Gl, r = Wl, i = this;
		for (let a = 0; t ? a < 256 : e > 0n; a++) e & 1n ? n = n.add(i) : t && (r = r.add(i)), i = i.double(), e >>= 1n;
		return n;
	}
	multiplyUnsafe(e) {
		return this.multiply(e, !1);
	}
	toAffine() {
		let { X: e, Y: t, Z: n } = this;
		if (this.equals(Gl)) return {
			x: 0n,
			y: 1n
		};
		let r = Rl(n, yl);
		if (J(n * r) !== 1n) throw Error("invalid inverse");
		return {
			x: J(e * r),
			y: J(t * r)
		};
	}
	toBytes() {
		let { x: e, y: t } = this.toAffine(), n = Kl(t);
		return n[31] |= e & 1n ? 128 : 0, n;
	}
	toHex() {
		return jl(this.toBytes());
	}
	clearCofactor() {
		return this.multiply(8n, !1);
	}
	isSmallOrder() {
		return this.clearCofactor().is0();
	}
	isTorsionFree() {
		return this.multiply(bl / 2n, !1).double().add(this).is0();
	}
}, Wl = new Ul(Sl, Cl, 1n, q(Sl * Cl)), Gl = new Ul(0n, 1n, 1n, 0n);
Ul.BASE = Wl, Ul.ZERO = Gl;
var Kl = (e) => Ml(Al(Fl(e, 0n, Hl), 64)).reverse(), ql = (e) => BigInt("0x" + jl(Uint8Array.from(Ol(e)).reverse())), Jl = (e, t) => {
	let n = e;
	for (; t-- > 0;) n = J(n * n);
	return n;
}, Yl = (e) => {
	let t = J(J(e * e) * e), n = J(Jl(J(Jl(t, 2) * t), 1) * e), r = J(Jl(n, 5) * n), i = J(Jl(r, 10) * r), a = J(Jl(i, 20) * i), o = J(Jl(a, 40) * a);
	return J(Jl(J(Jl(J(Jl(J(Jl(o, 80) * o), 80) * o), 10) * r), 2) * e);
}, Xl = 19681161376707505956807079304988542015446066515923890162744021073123829784752n, Zl = (e, t) => {
	let n = J(t * J(t * t)), r = J(e * J(n * Yl(J(e * J(J(n * n) * t))))), i = J(t * J(r * r)), a = r, o = J(r * Xl), s = i === e, c = i === q(-e), l = i === q(-e * Xl);
	return s && (r = a), (c || l) && (r = o), (q(r) & 1n) == 1n && (r = q(-r)), {
		isValid: s || c,
		value: r
	};
}, Ql = (e) => Ll(ql(e)), $l = (e) => {
	let t = kl(e), n = t.slice(0, 32);
	n[0] &= 248, n[31] &= 127, n[31] |= 64;
	let r = t.slice(32), i = Ql(n), a = Wl.multiply(i);
	return {
		head: n,
		prefix: r,
		scalar: i,
		point: a,
		pointBytes: a.toBytes()
	};
}, eu = (e) => Bl("sha512Async", Ol(e, El, "secretKey")).then($l), tu = (e) => eu(e).then((e) => e.pointBytes), nu = async (e) => e[1](await Bl("sha512Async", e[0])), ru = (e, t, n) => {
	let { pointBytes: r, scalar: i } = e, a = Ql(t), o = Wl.multiply(a).toBytes();
	return [Nl(o, r, n), (e) => {
		let t = Ll(a + Ql(e) * i);
		return Ol(Nl(o, Kl(t)), 64);
	}];
}, iu = async (e, t) => {
	let n = kl(e, "message"), r = await eu(t);
	return nu(ru(r, await Bl("sha512Async", r.prefix, n), n));
}, au = (e) => {
	if (typeof e != "object" || !e) throw TypeError("expected valid options object");
	return e.zip215 ?? !0;
}, ou = (e, t, n, r) => {
	e = Ol(e, 64, "signature"), t = Ol(t, void 0, "message"), n = Ol(n, El, "publicKey");
	let i = au(r), a = e.subarray(0, El), o = ql(e.subarray(El, 64)), s, c, l, u = Uint8Array.of(), d = !1;
	try {
		s = Ul.fromBytes(n, i), c = Ul.fromBytes(a, i), l = Wl.multiply(o, !1), u = Nl(a, n, t), d = !0;
	} catch {}
	return [u, (e) => {
		if (!d || !i && s.isSmallOrder()) return !1;
		let t = Ql(e);
		return c.add(s.multiply(t, !1)).subtract(l).clearCofactor().is0();
	}];
}, su = async (e, t, n, r = {}) => nu(ou(e, t, n, r)), cu = {
	sha512Async: async (e) => {
		let t = globalThis?.crypto?.subtle;
		if (!t) throw Error("crypto.subtle must be defined, consider polyfill");
		return new Uint8Array(await t.digest("SHA-512", Nl(e)));
	},
	sha512: void 0
}, lu = (e) => Ol(e === void 0 ? Pl() : e, El, "seed"), uu = async (e) => {
	let t = lu(e);
	return {
		secretKey: t,
		publicKey: await tu(t)
	};
}, du = () => {
	let e = [], t = Wl, n;
	for (let r = 0; r < 33; r++) {
		n = t, e.push(n);
		for (let r = 1; r < 128; r++) n = n.add(t), e.push(n);
		t = n.double();
	}
	return e;
}, fu = void 0, pu = (e, t) => {
	let n = t.negate();
	return e ? n : t;
}, mu = (e) => {
	let t = fu ||= du(), n = Gl, r = Wl;
	for (let i = 0; i < 33; i++) {
		let a = Number(e & 255n);
		e >>= 8n, a > 128 && (a -= 256, e += 1n);
		let o = i * 128, s = o + Math.abs(a) - 1, c = i % 2 != 0, l = a < 0;
		a === 0 ? r = r.add(pu(c, t[o])) : n = n.add(pu(l, t[s]));
	}
	if (e !== 0n) throw Error("invalid wnaf");
	return {
		p: n,
		f: r
	};
}, hu = /* @__PURE__ */ n({ ed25519: () => gu }), gu = {
	async keygen() {
		let { publicKey: e, secretKey: t } = await uu();
		return {
			publicKey: e,
			signKey: t
		};
	},
	sign: (e, t) => iu(t, e),
	verify: (e, t, n) => su(n, t, e, { zip215: !1 })
}, _u = (e) => e, vu = {
	async keygen() {
		let { publicKey: e, privateKey: t } = await crypto.subtle.generateKey("Ed25519", !0, ["sign", "verify"]);
		return {
			publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", e)),
			signKey: new Uint8Array(await crypto.subtle.exportKey("pkcs8", t))
		};
	},
	async sign(e, t) {
		let n = await crypto.subtle.importKey("pkcs8", _u(e), "Ed25519", !1, ["sign"]);
		return new Uint8Array(await crypto.subtle.sign("Ed25519", n, _u(t)));
	},
	async verify(e, t, n) {
		let r = await crypto.subtle.importKey("raw", _u(e), "Ed25519", !1, ["verify"]);
		return crypto.subtle.verify("Ed25519", r, _u(n), _u(t));
	}
}, yu;
async function bu() {
	let { publicKey: e, signKey: t } = await vu.keygen();
	return vu.verify(e, e, await vu.sign(t, e));
}
async function xu() {
	return yu ??= bu().catch(() => !1), await yu ? vu : (await hu).ed25519;
}
var Su = async (...e) => (await xu()).verify(...e), Cu = class extends rc {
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
		}), this._rawKey = K(e);
	}
	async seal(e, t, n) {
		await this._setupKey();
		let r = {
			name: "AES-GCM",
			iv: K(e),
			additionalData: K(n)
		};
		return await this._api.encrypt(r, this._key, K(t));
	}
	async open(e, t, n) {
		await this._setupKey();
		let r = {
			name: "AES-GCM",
			iv: K(e),
			additionalData: K(n)
		};
		return await this._api.decrypt(r, this._key, K(t));
	}
	async _setupKey() {
		if (this._key !== void 0) return;
		await this._setup();
		let e = await this._importKey(this._rawKey);
		new Uint8Array(this._rawKey).fill(0), this._key = e;
	}
	async _importKey(e) {
		return await this._api.importKey("raw", e, { name: "AES-GCM" }, !0, Hc);
	}
}, wu = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: oc.Aes128Gcm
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
		return new Cu(e);
	}
}, Tu = class extends wu {
	constructor() {
		super(...arguments), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: oc.Aes256Gcm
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
}, Eu = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: oc.ExportOnly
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
		throw new $s("Export only");
	}
};
// node_modules/@hpke/core/esm/src/utils/emitNotSupported.js
function Du() {
	return new Promise((e, t) => {
		t(new $s("Not supported"));
	});
}
// node_modules/@hpke/core/esm/src/exporterContext.js
var Ou = new Uint8Array([
	115,
	101,
	99
]), ku = class {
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
		return await Du();
	}
	async open(e, t) {
		return await Du();
	}
	async export(e, t) {
		let n = K(e);
		if (n.byteLength > 8192) throw new Us("Too long exporter context");
		try {
			return await this._kdf.labeledExpand(this.exporterSecret, Ou, new Uint8Array(n), t);
		} catch (e) {
			throw new Js(e);
		}
	}
}, Au = class extends ku {}, ju = class extends ku {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this.enc = r;
	}
}, Mu = class extends ku {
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
		let t = pc(e.seq, e.baseNonce.byteLength);
		return yc(e.baseNonce, t).buffer;
	}
	incrementSeq(e) {
		if (e.seq > 2 ** 53 - 1) throw new Zs("Message limit reached");
		e.seq += 1;
	}
}, Nu = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, Pu = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, Fu, Iu = class {
	constructor() {
		Fu.set(this, Promise.resolve());
	}
	async lock() {
		let e, t = new Promise((t) => {
			e = t;
		}), n = Nu(this, Fu, "f");
		return Pu(this, Fu, t, "f"), await n, e;
	}
};
Fu = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/recipientContext.js
var Lu = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, Ru = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, zu, Bu = class extends Mu {
	constructor() {
		super(...arguments), zu.set(this, void 0);
	}
	async open(e, t = G.buffer) {
		Ru(this, zu, Lu(this, zu, "f") ?? new Iu(), "f");
		let n = await Lu(this, zu, "f").lock(), r;
		try {
			r = await this._ctx.key.open(this.computeNonce(this._ctx), K(e), K(t));
		} catch (e) {
			throw new Xs(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
zu = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/senderContext.js
var Vu = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, Hu = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, Uu, Wu = class extends Mu {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Uu.set(this, void 0), this.enc = r;
	}
	async seal(e, t = G.buffer) {
		Hu(this, Uu, Vu(this, Uu, "f") ?? new Iu(), "f");
		let n = await Vu(this, Uu, "f").lock(), r;
		try {
			r = await this._ctx.key.seal(this.computeNonce(this._ctx), K(e), K(t));
		} catch (e) {
			throw new Ys(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
Uu = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/cipherSuiteNative.js
var Gu = new Uint8Array([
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
]), Ku = new Uint8Array([
	101,
	120,
	112
]), qu = new Uint8Array([
	105,
	110,
	102,
	111,
	95,
	104,
	97,
	115,
	104
]), Ju = new Uint8Array([
	107,
	101,
	121
]), Yu = new Uint8Array([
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
]), Xu = new Uint8Array([
	115,
	101,
	99,
	114,
	101,
	116
]), Zu = new Uint8Array([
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
]), Qu = class extends rc {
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
		}), typeof e.kem == "number") throw new Us("KemId cannot be used");
		if (this._kem = e.kem, typeof e.kdf == "number") throw new Us("KdfId cannot be used");
		if (this._kdf = e.kdf, typeof e.aead == "number") throw new Us("AeadId cannot be used");
		this._aead = e.aead, this._suiteId = new Uint8Array(Zu), this._suiteId.set(pc(this._kem.id, 2), 4), this._suiteId.set(pc(this._kdf.id, 2), 6), this._suiteId.set(pc(this._aead.id, 2), 8), this._kdf.init(this._suiteId);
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
		return n = e.psk === void 0 ? e.senderKey === void 0 ? ic.Base : ic.Auth : e.senderKey === void 0 ? ic.Psk : ic.AuthPsk, await this._keyScheduleS(n, t.sharedSecret, t.enc, e);
	}
	async createRecipientContext(e) {
		this._validateInputLength(e), await this._setup();
		let t = await this._kem.decap(e), n;
		return n = e.psk === void 0 ? e.senderPublicKey === void 0 ? ic.Base : ic.Auth : e.senderPublicKey === void 0 ? ic.Psk : ic.AuthPsk, await this._keyScheduleR(n, t, e);
	}
	async seal(e, t, n = G.buffer) {
		let r = await this.createSenderContext(e);
		return {
			ct: await r.seal(t, n),
			enc: r.enc
		};
	}
	async open(e, t, n = G.buffer) {
		return await (await this.createRecipientContext(e)).open(t, n);
	}
	async _keySchedule(e, t, n) {
		let r = n.psk === void 0 ? G : xc(n.psk.id), i = await this._kdf.labeledExtract(G, Yu, r), a = n.info === void 0 ? G : xc(n.info), o = await this._kdf.labeledExtract(G, qu, a), s = new Uint8Array(1 + i.byteLength + o.byteLength);
		s.set(new Uint8Array([e]), 0), s.set(new Uint8Array(i), 1), s.set(new Uint8Array(o), 1 + i.byteLength);
		let c = n.psk === void 0 ? G : xc(n.psk.key), l = this._kdf.buildLabeledIkm(Xu, c), u = this._kdf.buildLabeledInfo(Ku, s, this._kdf.hashSize), d = await this._kdf.extractAndExpand(t, l, u, this._kdf.hashSize);
		if (this._aead.id === oc.ExportOnly) return {
			aead: this._aead,
			exporterSecret: d
		};
		let f = this._kdf.buildLabeledInfo(Ju, s, this._aead.keySize), p = await this._kdf.extractAndExpand(t, l, f, this._aead.keySize), m = this._kdf.buildLabeledInfo(Gu, s, this._aead.nonceSize), h = await this._kdf.extractAndExpand(t, l, m, this._aead.nonceSize);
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
		return i.key === void 0 ? new ju(this._api, this._kdf, i.exporterSecret, n) : new Wu(this._api, this._kdf, i, n);
	}
	async _keyScheduleR(e, t, n) {
		let r = await this._keySchedule(e, t, n);
		return r.key === void 0 ? new Au(this._api, this._kdf, r.exporterSecret) : new Bu(this._api, this._kdf, r);
	}
	_validateInputLength(e) {
		if (e.info !== void 0 && e.info.byteLength > 268435456) throw new Us("Too long info");
		if (e.psk !== void 0) {
			if (e.psk.key.byteLength < 32) throw new Us("PSK must have at least 32 bytes");
			if (e.psk.key.byteLength > 8192) throw new Us("Too long psk.key");
			if (e.psk.id.byteLength > 8192) throw new Us("Too long psk.id");
		}
	}
}, $u = class extends Ec {
	constructor() {
		let e = new Cc(), t = new zc(ac.DhkemP256HkdfSha256, e);
		super(ac.DhkemP256HkdfSha256, t, e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: ac.DhkemP256HkdfSha256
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
}, ed = class extends Qu {}, td = class extends $u {}, nd = class extends Cc {}, rd = "X25519", id = new Uint8Array([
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
]), ad = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Uint8Array(32);
	return e[0] = 9, e;
})(), od = class extends rc {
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
		}), this._alg = { name: rd }, this._hkdf = e, this._nPk = 32, this._nSk = 32, this._nDh = 32, this._pkcs8AlgId = id;
	}
	async serializePublicKey(e) {
		await this._setup();
		try {
			return await this._api.exportKey("raw", e);
		} catch (e) {
			throw new Ws(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !0);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return hc(t.d).buffer;
		} catch (e) {
			throw new Ws(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !1);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new Gs(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(rd, !0, Dc);
		} catch (e) {
			throw new $s(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = K(e), n = await this._hkdf.labeledExtract(G, Oc, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, kc, G, this._nSk), i = new Uint8Array(r), a = await this._deserializePkcs8Key(i);
			return i.fill(0), {
				privateKey: a,
				publicKey: await this.derivePublicKey(a)
			};
		} catch (e) {
			throw new Qs(e);
		}
	}
	async derivePublicKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			return delete t.d, delete t.key_ops, await this._api.importKey("jwk", t, this._alg, !0, []);
		} catch {
			try {
				let t = await this._api.importKey("raw", ad.buffer, this._alg, !0, []), n = await this._api.deriveBits({
					name: rd,
					public: t
				}, e, this._nPk * 8);
				return await this._api.importKey("raw", n, this._alg, !0, []);
			} catch (e) {
				throw new Gs(e);
			}
		}
	}
	async dh(e, t) {
		await this._setup();
		try {
			return await this._api.deriveBits({
				name: rd,
				public: t
			}, e, this._nDh * 8);
		} catch (e) {
			throw new Ws(e);
		}
	}
	async _importRawKey(e, t) {
		if (t && e.byteLength !== this._nPk) throw Error("Invalid public key for the ciphersuite");
		if (!t && e.byteLength !== this._nSk) throw Error("Invalid private key for the ciphersuite");
		return t ? await this._api.importKey("raw", e, this._alg, !0, []) : await this._deserializePkcs8Key(new Uint8Array(e));
	}
	async _importJWK(e, t) {
		if (e.kty === void 0 || e.kty !== "OKP") throw Error(`Invalid kty: ${e.crv}`);
		if (e.crv === void 0 || e.crv !== rd) throw Error(`Invalid crv: ${e.crv}`);
		if (t) {
			if (e.d !== void 0) throw Error("Invalid key: `d` should not be set");
			return await this._api.importKey("jwk", e, this._alg, !0, []);
		}
		if (e.d === void 0) throw Error("Invalid key: `d` not found");
		return await this._api.importKey("jwk", e, this._alg, !0, Dc);
	}
	async _deserializePkcs8Key(e) {
		let t = new Uint8Array(this._pkcs8AlgId.length + e.length);
		return t.set(this._pkcs8AlgId, 0), t.set(e, this._pkcs8AlgId.length), await this._api.importKey("pkcs8", t, this._alg, !0, Dc);
	}
}, sd = class extends Ec {
	constructor() {
		let e = new Cc();
		super(ac.DhkemX25519HkdfSha256, new od(e), e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: ac.DhkemX25519HkdfSha256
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
// node_modules/ts-mls/dist/src/crypto/implementation/default/makeHashImpl.js
function cd(e, t) {
	return {
		async digest(n) {
			let r = await e.digest(t, Me(n));
			return new Uint8Array(r);
		},
		async mac(n, r) {
			let i = await e.sign("HMAC", await ld(n, t), Me(r));
			return new Uint8Array(i);
		},
		async verifyMac(n, r, i) {
			return e.verify("HMAC", await ld(n, t), Me(r), Me(i));
		}
	};
}
function ld(e, t) {
	return crypto.subtle.importKey("raw", Me(e), {
		name: "HMAC",
		hash: { name: t }
	}, !1, ["sign", "verify"]);
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/makeKdfImpl.js
function ud(e) {
	return {
		async extract(t, n) {
			let r = await e.extract(F(t), F(n));
			return new Uint8Array(r);
		},
		async expand(t, n, r) {
			let i = await e.expand(F(t), F(n), r);
			return new Uint8Array(i);
		},
		size: e.hashSize
	};
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/rng.js
var dd = { randomBytes(e) {
	return crypto.getRandomValues(new Uint8Array(e));
} };
// node_modules/ts-mls/dist/src/crypto/implementation/hpke.js
async function fd(e, t, n) {
	return {
		async open(e, t, r, i, a) {
			try {
				let o = await n.open({
					recipientKey: e,
					enc: F(t),
					info: F(i)
				}, F(r), a ? F(a) : /* @__PURE__ */ new ArrayBuffer());
				return new Uint8Array(o);
			} catch (e) {
				throw new je(`${e}`);
			}
		},
		async seal(e, t, r, i) {
			let a = await n.seal({
				recipientPublicKey: e,
				info: F(r)
			}, F(t), i ? F(i) : /* @__PURE__ */ new ArrayBuffer());
			return {
				ct: new Uint8Array(a.ct),
				enc: new Uint8Array(a.enc)
			};
		},
		async exportSecret(e, t, r, i) {
			let a = await n.createSenderContext({
				recipientPublicKey: e,
				info: F(i)
			});
			return {
				enc: new Uint8Array(a.enc),
				secret: new Uint8Array(await a.export(F(t), r))
			};
		},
		async importSecret(e, t, r, i, a) {
			try {
				let o = await n.createRecipientContext({
					recipientKey: e,
					info: F(a),
					enc: F(r)
				});
				return new Uint8Array(await o.export(F(t), i));
			} catch (e) {
				throw new je(`${e}`);
			}
		},
		async importPrivateKey(t) {
			try {
				let r = e.kem === "DHKEM-P521-HKDF-SHA512" ? pd(t) : t;
				return await n.kem.deserializePrivateKey(F(r));
			} catch (e) {
				throw new je(`${e}`);
			}
		},
		async importPublicKey(e) {
			try {
				return await n.kem.deserializePublicKey(F(e));
			} catch (e) {
				throw new je(`${e}`);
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
				throw new je(`${e}`);
			}
		},
		async deriveKeyPair(e) {
			let t = await n.kem.deriveKeyPair(F(e));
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
function pd(e) {
	let t = 66 - e.byteLength;
	return Fe(new Uint8Array(t), e);
}
// src/lib/e2ee/suite.ts
var md = "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519", hd = (e) => e, gd = (e) => async (t, n, r, i) => {
	let a = await crypto.subtle.importKey("raw", hd(t), "AES-GCM", !1, [e]), o = {
		name: "AES-GCM",
		iv: hd(n),
		additionalData: hd(r)
	};
	return new Uint8Array(await crypto.subtle[e](o, a, hd(i)));
}, _d = {
	encrypt: gd("encrypt"),
	decrypt: gd("decrypt")
}, vd = y(v("HPKE-v1KEM"), b(32, 2));
function yd(e) {
	let t = /* @__PURE__ */ new WeakMap();
	return {
		...e,
		async deriveKeyPair(n) {
			let r = await e.deriveKeyPair(n), i = y(vd, v("dkp_prk"), n);
			return t.set(r.privateKey, await crypto.subtle.importKey("raw", i, "HKDF", !1, ["deriveBits"]).finally(() => i.fill(0))), r;
		},
		async exportPrivateKey(n) {
			let r = t.get(n);
			if (!r) return e.exportPrivateKey(n);
			let i = y(b(32, 2), vd, v("sk"));
			return new Uint8Array(await crypto.subtle.deriveBits({
				name: "HKDF",
				hash: "SHA-256",
				salt: /* @__PURE__ */ new Uint8Array(32),
				info: i
			}, r, 256));
		}
	};
}
var bd = {
	createKem: () => new sd(),
	async derivePublicKey(e) {
		let t = new sd(), n = await t.deserializePublicKey(Uint8Array.from({ length: 32 }, (e, t) => t === 0 ? 9 : 0));
		return new Uint8Array(await crypto.subtle.deriveBits({
			name: "X25519",
			public: n
		}, await t.deserializePrivateKey(e), 256));
	}
}, xd;
async function Sd() {
	let e = bd.createKem(), { privateKey: t, publicKey: n } = await e.generateKeyPair(), r = await bd.derivePublicKey(new Uint8Array(await e.serializePrivateKey(t)));
	return await e.deriveKeyPair(r), r.join() === new Uint8Array(await e.serializePublicKey(n)).join();
}
async function Cd() {
	return xd ??= Sd().catch(() => !1), await xd ? bd : hl;
}
async function wd() {
	let [e, t] = await Promise.all([Cd(), xu()]), n = new ed({
		kem: e.createKem(),
		kdf: new nd(),
		aead: new wu()
	});
	return {
		name: md,
		kdf: ud(new nd()),
		hash: cd(crypto.subtle, "SHA-256"),
		hpke: yd(await fd({
			kem: "DHKEM-X25519-HKDF-SHA256",
			kdf: "HKDF-SHA256",
			aead: "AES128GCM"
		}, _d, n)),
		signature: t,
		rng: dd
	};
}
async function Td(e) {
	return (await Cd()).derivePublicKey(e);
}
// src/lib/e2ee/tsmls.ts
var Ed = (e) => new Uint8Array(Fs(e));
function Dd(e, t) {
	let [n, r] = Is(e, 0) ?? [];
	if (n?.wireformat !== t || r !== e.length) throw Error(`mls: malformed ${t}`);
	return n;
}
function Od({ credential: e, capabilities: t, signaturePublicKey: n }) {
	if (e.credentialType !== "basic" || !t.credentials.includes("basic")) throw Error("mls: the credential is not basic");
	return {
		credential: e.identity,
		signatureKey: n
	};
}
function kd(e) {
	e instanceof Uint8Array ? e.fill(0) : typeof e == "object" && e && Object.values(e).forEach(kd);
}
var Ad = (e) => (e?.nodeType === "leaf" ? e.leaf : e?.parent)?.hpkePublicKey;
async function jd(e, t, n, r = null) {
	let i = Object.entries(e.privatePath.privateKeys), a = Object.fromEntries(i.filter(([t]) => e.ratchetTree[Number(t)]).map(([e, t]) => [e, t.slice()])), o = i.filter(([, e]) => !n.includes(e));
	try {
		for (let [t, n] of o) {
			let r = Ad(e.ratchetTree[Number(t)]);
			if (r && !S(await Td(n), r)) throw Error("mls: a path secret does not match the public key of its node");
		}
		return new Md({
			...e,
			privatePath: {
				...e.privatePath,
				privateKeys: a
			},
			historicalReceiverData: /* @__PURE__ */ new Map()
		}, t, r);
	} catch (t) {
		throw kd([
			e.keySchedule,
			e.secretTree,
			a
		]), t;
	} finally {
		kd(o);
	}
}
var Md = class {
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
			...Od(e.leaf)
		}] : []);
		let r = e.ratchetTree.flatMap((e) => e ? [ee((e.nodeType === "leaf" ? e.leaf : e.parent).hpkePublicKey)] : []);
		if (new Set(r).size < r.length) throw Error("mls: two nodes have one encryption key");
		this.authenticator = e.keySchedule.epochAuthenticator.slice();
	}
	async exportSecret(e, t, n) {
		return await Ka(this.state.keySchedule.exporterSecret, e, t, n, this.suite);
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
			add: { keyPackage: Dd(e, "mls_key_package").keyPackage }
		}))], { commit: r, welcome: i, newState: a } = await _s({
			state: this.state,
			cipherSuite: this.suite
		}, {
			extraProposals: n,
			wireAsPublicMessage: !0,
			ratchetTreeExtension: !0
		});
		return {
			commit: Ed(r),
			welcome: i ? Ed({
				version: "mls10",
				wireformat: "mls_welcome",
				welcome: i
			}) : null,
			next: await jd(a, this.suite, this.privateKeys)
		};
	}
	async process(e) {
		let { publicMessage: t } = Dd(e, "mls_public_message"), { content: n } = t;
		if (n.contentType !== "commit" || n.sender.senderType !== "member") throw Error("mls: not a commit of a member");
		if (Number(n.epoch) !== this.epoch || !S(n.groupId, this.groupId)) throw Error("mls: the commit is for another epoch");
		if (!n.commit.proposals.every((e) => e.proposalOrRefType === "proposal" && ["add", "remove"].includes(String(e.proposal.proposalType)))) throw Error("mls: the commit has a proposal other than Add and Remove");
		let { newState: r } = await Rs(this.state, t, Ao, this.suite);
		if (r.groupActiveState.kind !== "active") throw Error("mls: the commit removes this member");
		let { leafIndex: i } = n.sender, a = await jd(r, this.suite, this.privateKeys, i), [o, s] = [this, a].map((e) => e.leaves.find((e) => e.index === i));
		if (!o || !s || !S(o.credential, s.credential) || !S(o.signatureKey, s.signatureKey)) throw a.erase(), Error("mls: the committer changes its identity");
		return a;
	}
	erase() {
		kd([
			this.state.keySchedule,
			this.state.secretTree,
			this.privateKeys
		]);
	}
	get privateKeys() {
		return Object.values(this.state.privatePath.privateKeys);
	}
};
async function Nd(e, t) {
	if (e.cipherSuite !== "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519" || !await Sn(e, t.signature)) throw Error("mls: invalid KeyPackage");
	let n = /* @__PURE__ */ new Uint8Array();
	return await t.hpke.seal(await t.hpke.importPublicKey(e.leafNode.hpkePublicKey), n, n), Od(e.leafNode);
}
async function Pd(e, t, n) {
	let { publicPackage: r, privatePackage: i } = await wn({
		credentialType: "basic",
		identity: await n(t.publicKey)
	}, {
		versions: ["mls10"],
		ciphersuites: [md],
		extensions: [],
		proposals: [],
		credentials: ["basic"]
	}, Ut, [], t, e), a = [i.initPrivateKey, i.hpkePrivateKey];
	return {
		keyPackage: Ed({
			version: "mls10",
			wireformat: "mls_key_package",
			keyPackage: r
		}),
		createGroup: async (t) => jd(await rs(t, r, i, [], e), e, a),
		join: async (t) => jd(await ts(Dd(t, "mls_welcome").welcome, r, i, Ao, e), e, a),
		erase: () => kd(a),
		renew: () => Pd(e, t, n)
	};
}
async function Fd() {
	let e = await wd();
	return {
		newApplicant: async (t) => Pd(e, await e.signature.keygen(), t),
		inspect: async (t) => Nd(Dd(t, "mls_key_package").keyPackage, e)
	};
}
// src/lib/e2ee/support.ts
var Id;
function Ld() {
	return Id ??= Rd().catch((e) => (D("e2ee unsupported", String(e)), Id = void 0, null)), Id;
}
async function Rd() {
	let [e, t] = await Promise.all([(async () => {
		let e = await Fd();
		return await e.inspect((await e.newApplicant(async () => v("self-test"))).keyPackage), e;
	})(), ge()]);
	if (!t) throw Error("no encoded transforms");
	return {
		mls: e,
		createFrames: he
	};
}
// src/lib/account/name.ts
var zd = [
	[/Edg(A|iOS)?\//, "Edge"],
	[/OPR\//, "Opera"],
	[/Firefox\/|FxiOS\//, "Firefox"],
	[/Chrom(e|ium)\/|CriOS\//, "Chrome"],
	[/Safari\//, "Safari"]
], Bd = [
	[/iPhone/, "iPhone"],
	[/iPad/, "iPad"],
	[/Android/, "Android"],
	[/CrOS/, "ChromeOS"],
	[/Windows/, "Windows"],
	[/Mac OS X/, "macOS"],
	[/Linux/, "Linux"]
];
function Vd(e) {
	let t = (t) => t.find(([t]) => t.test(e))?.[1] ?? "";
	return [t(zd), t(Bd)].filter(Boolean).join(" · ");
}
// src/lib/account/vaultrecords.ts
var Hd = [
	"session",
	"outbox",
	"cache",
	"callChats"
], Ud = ["flowKeys", "signIn"], Wd = (e) => e === "trust" || e === "lock" || e === "outbox", Gd = (e) => `encrypted ${e}`;
async function Kd(e, t, n) {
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
async function qd(e, { iv: t, data: n, keys: r }, i) {
	if (!i) return;
	let a = new TextDecoder().decode(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: t,
		additionalData: v(e)
	}, i, n));
	return JSON.parse(a, (e, t) => typeof t?.$key == "number" ? r[t.$key] : typeof t?.$bytes == "string" ? w(t.$bytes) : t);
}
function Jd(e, t) {
	let n = async (e) => Hd.includes(e) ? t?.() : void 0;
	async function r(t) {
		let r = await n(t), i = await e.get(t);
		if (Wd(t) && !r) return i;
		i !== void 0 && await e.move(t, Gd(t), await Kd(t, i, r)).catch(() => void 0);
		let a = await e.get(Gd(t));
		return a ? qd(t, a, a.key ?? r ?? await n(t)).catch(() => void 0) : i && e.get(t);
	}
	return {
		get: (e) => r(e),
		put: async (t, r) => {
			let i = await n(t);
			return Wd(t) && !i ? e.write(t, r, [Gd(t)]) : e.write(Gd(t), await Kd(t, r, i), [t]);
		},
		delete: (t) => e.write(t, void 0, [t, Gd(t)])
	};
}
// src/lib/account/vault.ts
var Yd = "account", Xd = 1e4;
async function Zd(e = "sotto", t) {
	try {
		return tf(Jd(ef(await Qd(e)), t));
	} catch {
		return nf();
	}
}
function Qd(e) {
	let t = indexedDB.open(e, 1);
	return t.onupgradeneeded = () => t.result.createObjectStore(Yd), $d(t);
}
function $d(e) {
	return new Promise((t, n) => {
		setTimeout(n, Xd, "timeout"), e.onsuccess = () => t(e.result), e.onerror = () => n(e.error);
	});
}
function ef(e) {
	let t = Promise.resolve(e), n = 0, r = (r) => {
		if (Date.now() < n) return Promise.reject(new l("browser_storage", "timeout"));
		let i = t;
		return i.then(r).catch(() => (t === i && (t = i.then((e) => e.close(), () => void 0).then(() => Qd(e.name))), t.then(r))).catch((e) => {
			throw e === "timeout" && (n = Date.now() + 3 * Xd), new l("browser_storage", String(e));
		});
	}, i = (e) => r((t) => new Promise((n, r) => {
		let i = t.transaction(Yd, "readwrite", { durability: "strict" });
		e(i.objectStore(Yd)), setTimeout(r, Xd, "timeout"), i.oncomplete = () => n(), i.onabort = () => r(i.error);
	}));
	return {
		get: (e) => r((t) => $d(t.transaction(Yd).objectStore(Yd).get(e))),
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
function tf(e) {
	let t = nf();
	return {
		get: async (n) => await t.get(n) ?? e.get(n),
		put: (n, r) => e.put(n, r).then(() => t.delete(n), () => t.put(n, r)),
		delete: async (n) => {
			await t.delete(n), await e.delete(n);
		}
	};
}
function nf() {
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
function rf(e) {
	try {
		return e();
	} catch {
		return;
	}
}
Promise.resolve();
// src/lib/meeting/look.ts
var af = {
	layout: "auto",
	self: "auto",
	corner: 2
}, of = "sotto.";
function sf(e) {
	return rf(() => localStorage.getItem(of + e)) ?? null;
}
function cf(e, t) {
	rf(() => t === "" ? localStorage.removeItem(of + e) : localStorage.setItem(of + e, t));
}
function lf(e) {
	return rf(() => sessionStorage.getItem(of + e)) ?? "";
}
function uf(e, t) {
	rf(() => t === "" ? sessionStorage.removeItem(of + e) : sessionStorage.setItem(of + e, t));
}
var df = /* @__PURE__ */ new Map();
function ff(e) {
	return df.get(e) ?? sf(e) ?? "";
}
function pf(e, t) {
	cf(e, t), (sf(e) ?? "") === t ? df.delete(e) : df.set(e, t);
}
// src/lib/meeting/entry.ts
function mf(e) {
	let t = new URL("/ws", e);
	return t.protocol = t.protocol.replace("http", "ws"), t.href;
}
// src/lib/meeting/interruption.ts
var hf = 3e3, gf = 1e3;
function _f(e, t, n) {
	let [r, i] = [-Infinity, Infinity], a, o = () => {
		clearTimeout(a), document.hidden ? i = Date.now() : r > i - hf && matchMedia("(pointer: coarse)").matches && (a = setTimeout(() => e.muted && n(), gf));
	};
	return e.onmute = e.onunmute = () => {
		r = e.muted ? Date.now() : -Infinity, t();
	}, globalThis.document?.addEventListener("visibilitychange", o), () => {
		clearTimeout(a), e.onmute = e.onunmute = null, globalThis.document?.removeEventListener("visibilitychange", o);
	};
}
// src/lib/meeting/media.ts
var vf = class extends Error {
	problem;
	constructor(e, t) {
		super(String(t)), this.name = "MediaFailure", this.problem = e;
	}
}, yf = /* @__PURE__ */ new WeakSet(), bf = class {
	unwatch = /* @__PURE__ */ new Map();
	opened = /* @__PURE__ */ new Map();
	opening = /* @__PURE__ */ new Map();
	ended;
	effects;
	closings = 0;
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
		let e = (await Of()).filter((e) => e.kind === "videoinput"), t = e.findIndex((e) => e.deviceId === this.device("camera")), n = this.usesRearCamera() ? "user" : "environment", r = e.find((e) => e.getCapabilities?.().facingMode?.includes(n)) ?? e[(t + 1) % e.length];
		return r && r !== e[t] ? r.deviceId : "";
	}
	async open(e, t = !1) {
		let n = this.begin(e), { device: r, problem: i } = await this.acquireDevice(e, t, n);
		e === "camera" && await kf(r);
		let a = await this.applyEffects(e, r, n);
		return e === "camera" && (a.track.contentHint ||= "motion"), this.keep(e, a, n), !n.aborted && yf.has(r) && this.unwatch.set(e, _f(r, () => this.onInterruption?.(e), () => this.onStall?.(e))), n.aborted ? "" : i;
	}
	async openScreen() {
		let e = this.begin("screen"), t = this.nextScreen ? new MediaStream([this.nextScreen]) : await this.acquireScreen(), [n] = t.getVideoTracks(), [r] = t.getAudioTracks();
		if (!n) throw new vf("missing", "screen");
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
		this.opened.delete(e), this.unwatch.get(e)?.(), this.unwatch.delete(e), t && xf(t);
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
		return wf(() => navigator.mediaDevices.getDisplayMedia({
			video: { frameRate: {
				ideal: 15,
				max: 30
			} },
			audio: { restrictOwnAudio: !0 }
		}));
	}
	async applyEffects(e, t, n) {
		let { effects: r } = this;
		return e === "camera" && r && Sf() ? this.awaitEffect(t, n, () => r.hideBackground(t, n)) : {
			track: t,
			device: t,
			...e === "microphone" && await r?.processMicrophone(t, n)
		};
	}
	async acquireDevice(e, t, n) {
		let r = this.device(e);
		(t && r === ff(e) || this.isInterrupted(e)) && this.close(e);
		let i;
		for (let t of /* @__PURE__ */ new Set([
			ff(e),
			r || ff(e),
			""
		])) try {
			return {
				device: await this.requestOrSwapDevice(e, t, n),
				problem: i?.problem ?? ""
			};
		} catch (e) {
			if (!(e instanceof vf) || n.aborted || e.problem !== "missing" && e.problem !== "busy" && (!r || t === r)) throw e;
			i?.problem !== "busy" && (i = e);
		}
		throw i;
	}
	async requestOrSwapDevice(e, t, n) {
		try {
			return await Cf(e, t);
		} catch (r) {
			if (!(r instanceof vf) || r.problem !== "busy" || !this.opened.has(e) || n.aborted) throw r;
			return this.close(e), Cf(e, t);
		}
	}
	begin(e) {
		let t = new AbortController();
		return this.opening.set(e, t), t.signal;
	}
	keep(e, t, n) {
		if (this.opening.delete(e), this.close(e), n.aborted) return xf(t);
		this.opened.set(e, t);
		let { width: r, height: i } = t.device.getSettings();
		D("opened", `${e} ${r ?? ""}x${i ?? ""}`), t.track.onended = () => {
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
			throw e.stop(), new vf("blur", t);
		}
	}
};
function xf({ track: e, device: t, stop: n }) {
	e.onended = null, n?.(), t.stop();
}
function Sf() {
	return ff("blur") === "on";
}
async function Cf(e, t) {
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
	} }, [i] = (await wf(() => navigator.mediaDevices.getUserMedia(r))).getTracks();
	if (!i) throw new vf("missing", e);
	return yf.add(i), i;
}
async function wf(e) {
	if (!window.isSecureContext || !navigator.mediaDevices) throw new vf("insecure", "no secure context");
	try {
		return await e();
	} catch (e) {
		let t = e?.name ?? "";
		throw D("capture refused", t), t === "NotAllowedError" && /system/i.test(String(e)) ? new vf("system", e) : t === "NotAllowedError" || t === "SecurityError" ? new vf("denied", e) : t === "NotFoundError" || t === "OverconstrainedError" ? new vf("missing", e) : new vf("busy", e);
	}
}
function Tf() {
	return "userAgentData" in navigator || /Chrom/.test(navigator.userAgent) ? "chromium" : /Firefox/.test(navigator.userAgent) ? "firefox" : "safari";
}
function Ef() {
	return "setSinkId" in HTMLMediaElement.prototype;
}
async function Df() {
	let e = {
		microphone: [],
		camera: [],
		speaker: []
	}, t = {
		audioinput: e.microphone,
		videoinput: e.camera,
		audiooutput: e.speaker
	};
	for (let e of await Of()) t[e.kind].push({
		id: e.deviceId,
		label: e.label
	});
	return e;
}
async function Of() {
	return (await navigator.mediaDevices?.enumerateDevices().catch(() => []) ?? []).filter((e) => e.deviceId);
}
async function kf(e) {
	let { width: t = 0, height: n = 0, resizeMode: r } = e.getSettings();
	if (r !== "crop-and-scale" || n > t) return;
	let { width: i, height: a } = e.getCapabilities();
	if ((a?.max ?? 0) <= (i?.max ?? 0)) return;
	let o = {
		...e.getConstraints(),
		width: { ideal: 720 },
		height: { ideal: 1280 }
	};
	await e.applyConstraints(o).catch((e) => D("camera stays cropped", String(e)));
}
// src/lib/meeting/permissions.ts
var Af = {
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
function jf(e) {
	try {
		let t = atob((e.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/")), { iss: n, room: r, name: i, permissions: a } = JSON.parse(new TextDecoder().decode(Uint8Array.from(t, (e) => e.charCodeAt(0))));
		if (typeof n != "string" || !n.startsWith("ak_") || typeof r != "string") return null;
		let o = a ?? Af;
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
}
function Mf({ application: e }, t) {
	if (!e) return !0;
	let { permissions: n } = e;
	return !!(t === "subscribe" || t === "chat" || t === "readChat" ? n[t] : n.publish?.includes(t));
}
// src/lib/meeting/screencodec.ts
var Nf = 4, Pf = () => lf("av1Test") === "passed", Ff = () => Pf() && navigator.hardwareConcurrency >= Nf, If = ({ people: e, recording: t }) => !t.active && e.every((e) => e.decodesAv1), Lf = 5e3, Rf = class {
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
	microphoneReplacedAt = -Infinity;
	session = null;
	ids = /* @__PURE__ */ new Map();
	told = /* @__PURE__ */ new Map();
	chains = /* @__PURE__ */ new Map();
	constructor(e, t, n) {
		this.store = e, this.media = t, this.codec = n.codec, this.scalability = n.scalability, this.failed = n.failed, this.fellBack = n.fellBack, this.refused = n.refused, t.onInterruption = (e) => void this.after(e, () => this.reportInterruption(e)), t.onStall = (t) => void (e.get().own[t].on && this.set(t, !0)), e.subscribe((e) => {
			this.sharesAV1 && !If(e) && (this.sharesAV1 = !1, this.after("screen", () => this.republish("screen")));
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
		return this.media.track("screen") && t.push(this.video("screen")), this.media.track("screen-audio") && t.push({ source: "screen-audio" }), t.filter(({ source: e }) => Mf(this.store.get(), e));
	}
	applyToken(e) {
		let t = jf(e);
		(t || this.store.get().application) && this.store.dispatch({
			type: "application",
			claims: t
		});
		for (let e of [
			"microphone",
			"camera",
			"screen"
		]) Mf(this.store.get(), e) || (this.set(e, !1), this.after(e, async () => this.media.close(e)));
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
		return t && !Mf(this.store.get(), e) ? Promise.resolve() : (this.own(e, t ? {
			on: t,
			problem: ""
		} : { on: t }), this.obey(e), e === "camera" && !t && this.media.giveUp(e), t && e !== "screen" && this.media.isInterrupted(e) && this.reopen(e), this.settle(e));
	}
	async selectDevice(e, t) {
		let n = ff(e);
		pf(e, t), await this.reopen(e, { revert: () => {
			ff(e) === t && pf(e, n);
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
		let t = e === "microphone" && this.store.get().own.microphone.on && performance.now() - this.microphoneReplacedAt > Lf;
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
		this.sharesAV1 = !this.codec && Ff() && If(this.store.get());
		let e = [this.video("screen")];
		this.media.track("screen-audio") && Mf(this.store.get(), "screen-audio") && e.push({ source: "screen-audio" }), await this.publish(e), this.ids.has("screen") || (this.own("screen", { on: !1 }), await this.stopScreen());
	}
	async stopScreen() {
		this.media.close("screen"), this.media.close("screen-audio");
		let e = ["screen", "screen-audio"], t = e.flatMap((e) => this.ids.get(e) ?? []);
		for (let t of e) this.ids.delete(t);
		this.own("screen", { track: "" }), t.length > 0 && await this.session?.unpublish(t).catch((e) => D("unpublish", u(e).code));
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
				this.told.delete(e), this.refused(u(t));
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
			this.session === t && this.refused(u(e));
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
			let n = t instanceof vf ? t.problem : "busy";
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
		let { closings: n } = this.media, r = (this.chains.get(e) ?? Promise.resolve()).then(() => n === this.media.closings ? t() : void 0).catch((t) => D(e, String(t)));
		return this.chains.set(e, r), r;
	}
}, zf = /* @__PURE__ */ new WeakMap(), Bf = {
	width: 1280,
	height: 720
}, Vf = [
	[518400, 3],
	[129600, 2],
	[0, 1]
];
function Hf(e) {
	return e <= 150 ? 8e4 : e <= 200 ? 13e4 : e <= 300 ? 35e4 : e <= 400 ? 5e5 : e <= 600 ? 1e6 : e <= 800 ? 17e5 : 25e5;
}
function Uf(e, t, n, r = t, i = Infinity) {
	if (e === "screen") return Wf(t, r, i);
	let { width: a, height: o } = n.width > 0 && n.height > 0 ? n : Bf, s = Math.min(t, Vf.find(([e]) => a * o >= e)[1]), c = Math.min(a, o);
	return Array.from({ length: t }, (e, t) => {
		let n = 2 ** Math.max(0, s - 1 - t);
		return {
			active: t < Math.min(s, Math.max(r, 1)),
			scaleResolutionDownBy: n,
			maxBitrate: Math.min(Hf(c / n), i),
			...t > 0 && { scalabilityMode: "L1T1" }
		};
	});
}
function Wf(e, t, n) {
	let r = {
		active: !0,
		scaleResolutionDownBy: 1,
		maxBitrate: Math.min(25e5, n)
	};
	if (e === 1) return [r];
	let i = n === Infinity;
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
}
function Gf(e, { rid: t, scaleResolutionDownBy: n = 1 }) {
	let { frameWidth: r, frameHeight: i, qualityLimitationReason: a } = [...e].find((e) => e.type === "outbound-rtp" && e.rid === t) ?? {};
	return a === "cpu" && r && i ? {
		width: r * n,
		height: i * n
	} : void 0;
}
// src/lib/meeting/roomsystems.ts
var Kf = [{
	width: 1920,
	height: 1080
}, {
	width: 1280,
	height: 720
}], qf = 3e5, Jf = .75, Yf = 1e4;
function Xf(e, t) {
	let n = e.flatMap(({ video: e }) => Array.isArray(e?.codecs) ? [{
		maxPixels: 0,
		maxBitrate: 0,
		...e,
		codecs: e.codecs
	}] : []), r = (e) => n.filter((t) => t.codecs.includes(e)).length, i = ["vp8", "h264"].filter((e) => t.includes(e)), a = Math.max(1, ...i.map(r)), o = i.filter((e) => r(e) === a), s = n.filter((e) => e.maxBitrate >= qf && Kf.some((t) => t.width * t.height <= e.maxPixels)), c = Kf.find(({ width: e, height: t }) => s.every((n) => e * t <= n.maxPixels));
	return !c || s.length === 0 || o.length === 0 ? { codecs: o } : {
		codecs: o,
		screen: {
			...c,
			bitrate: Math.round(Jf * Math.min(...s.map((e) => e.maxBitrate)))
		}
	};
}
function Zf() {
	return RTCRtpSender.getCapabilities("video")?.codecs.map(({ mimeType: e }) => e.toLowerCase().replace("video/", "")) ?? [];
}
async function Qf(e, t) {
	zf.set(e, t?.bitrate ?? Infinity);
	let n = {
		...e.getConstraints(),
		width: t ? { max: t.width } : {},
		height: t ? { max: t.height } : {}
	};
	await e.applyConstraints(n).catch((e) => D("screen limit refused", String(e)));
}
function $f(e, t) {
	let n, r = "", i, a = ({ codecs: e, screen: n }) => {
		let r = t.trackFor("screen");
		r && Qf(r, n), t.restrictCodec(e);
	}, o = (e) => {
		if (e.people === n) return;
		n = e.people;
		let o = n.some((e) => e.video?.codecs) && Xf(n, Zf()), s = o ? JSON.stringify([o, t.trackFor("screen")?.id]) : "";
		s !== r && (r = s, clearTimeout(i), o ? a(o) : i = setTimeout(() => a({ codecs: [] }), Yf));
	};
	e.subscribe(o), o(e.get());
}
// src/lib/e2ee/connectors.ts
var ep = 3e4, tp = 12e4, np = class {
	self;
	kind;
	requestedUntil = -Infinity;
	admitted = null;
	constructor(e, t) {
		this.self = e, this.kind = t;
	}
	get isClaimed() {
		return this.admitted !== null;
	}
	grant(e, t = ep) {
		this.requestedUntil = e + t;
	}
	cancel() {
		this.requestedUntil = -Infinity;
	}
	noteLeft(e, t = !1) {
		this.admitted?.participant === e && (this.admitted = null, t && this.grant(performance.now(), tp));
	}
	admit(e, t) {
		return e.connector?.admittedBy !== this.self || e.connector.kind !== this.kind ? !1 : this.admitted?.participant === e.participant ? this.admitted.connector?.key === e.connector.key : t > this.requestedUntil ? !1 : (this.cancel(), this.admitted = e, !0);
	}
}, rp = {
	admit: 6e4,
	dial: 18e4
}, ip = class {
	self;
	consents = /* @__PURE__ */ new Map();
	resumableUntil = /* @__PURE__ */ new Map();
	constructor(e) {
		this.self = e;
	}
	grant(e, t, n, r = "telephone") {
		if (this.consents.has(e)) return;
		let i = new np(this.self, r);
		i.grant(t, n), this.consents.set(e, i);
	}
	cancel(e) {
		this.consents.get(e)?.isClaimed === !1 && this.consents.delete(e);
	}
	noteLeft(e) {
		for (let t of this.consents.values()) t.noteLeft(e);
	}
	noteEpoch(e, t) {
		for (let [e, n] of this.resumableUntil) this.resumableUntil.set(e, Math.min(n, t + rp.admit));
		for (let { connector: t } of e) t?.kind === "telephone" && t.admittedBy === this.self && this.resumableUntil.set(t.key, Infinity);
	}
	admit(e, t) {
		let { connector: n } = e;
		return this.consents.get(n?.admission ?? "")?.admit(e, t) ? !0 : n?.kind === "telephone" && n.admittedBy === this.self && t <= (this.resumableUntil.get(n.key) ?? -Infinity);
	}
};
// src/lib/meeting/admissions.ts
function ap(e, t) {
	return e.type === "dial" ? [[[e.call, "telephone"]], rp.dial] : e.type === "captioner.start" ? [[[e.admission, "captions"]], rp.admit] : e.type !== "admit" || !e.connectors || e.refuse ? [[], 0] : [t.filter((t) => (t.telephone || t.connector) && e.knocks?.includes(t.knock)).map((e) => [e.knock, e.telephone ? "telephone" : "streaming"]), rp.admit];
}
// src/lib/meeting/archive.ts
var op = (e) => e.encryption.pin !== "zero-trust" && !e.breakout && e.people.some((e) => e.archivesSince), sp = v("sotto1"), cp = {
	"": 0,
	required: 1,
	"zero-trust": 3
}, lp = 4096, up = 64, dp = 320, fp = ["viewers"];
function pp({ room: e, pin: t, epochOffset: n }) {
	return y(sp, b(cp[t], 1), b(n, 4), crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(16)), v(e));
}
function mp(e) {
	let t = new E(e), n = t.take(sp.length), r = t.integer(1), i = Object.keys(cp).find((e) => cp[e] === r);
	if (!S(n, sp) || i === void 0) throw Error("e2ee: unknown kind of group");
	let a = t.integer(4);
	return t.take(16), {
		pin: i,
		epochOffset: a,
		room: new TextDecoder().decode(t.take(t.left))
	};
}
function hp(e) {
	let t = JSON.parse(new TextDecoder("utf-8", { fatal: !0 }).decode(e));
	if (typeof t != "object" || !t) throw Error("e2ee: not a JSON object");
	return t;
}
function gp(e) {
	return e.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, "").replace(/(\p{M}{8})\p{M}+/gu, "$1");
}
var _p = (e) => [...gp(e).replace(/[\n\t]/g, " ")].slice(0, up).join("");
function vp({ participant: e, name: t }, n = null) {
	let r = v(JSON.stringify({
		participant: e,
		name: t,
		features: fp,
		...n && { identity: n }
	}));
	return n && r.length > lp ? vp({
		participant: e,
		name: t
	}) : r;
}
function yp(e) {
	if (e.length > lp) throw Error("e2ee: the credential is too large");
	let { participant: t, name: n } = hp(e);
	if (typeof t != "string" || t === "" || typeof n != "string") throw Error("e2ee: malformed credential");
	return {
		participant: t,
		name: _p(n)
	};
}
function bp({ credential: e }, t) {
	let { features: n } = hp(e);
	return Array.isArray(n) && n.includes(t);
}
function xp({ credential: e, signatureKey: t }) {
	let n = yp(e), { connector: r, admittedBy: i, admission: a, destination: o } = hp(e);
	if (r === void 0) return n;
	if (typeof r != "string" || r === "" || typeof i != "string" || i === "") throw Error("e2ee: malformed credential");
	let s = (r === "telephone" || r === "captions" || r === "streaming" && o === void 0) && { admission: typeof a == "string" ? a : "" }, c = (r === "streaming" || r === "captions") && typeof o == "string" && { destination: gp(o).slice(0, dp) };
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
function Sp(e) {
	let t = new E(e);
	return Array.from({ length: 6 }, () => String(t.integer(5) % 1e5).padStart(5, "0")).join(" ");
}
// src/lib/e2ee/plainsession.ts
var Cp = [
	"microphone",
	"camera",
	"screen",
	"screen-audio"
];
function wp(e) {
	let t = { ...e };
	return delete t.sealed, t;
}
var Tp = class {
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
	start(e, t) {
		let n = this.maySend;
		this.consent.onChange(() => {
			if (n !== this.maySend) {
				n = this.maySend;
				for (let e of Cp) t(e).catch((t) => D(e, String(t)));
			}
		}), this.consent.requirePlaintext([e]), this.consent.require("uncertified", []);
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
			lines: n.lines.map(wp)
		} : n;
	}
	receive(e, t) {
		t(e.type === "chat" || e.type === "chatEdited" || e.type === "caption" ? wp(e) : e);
	}
}, Ep = {
	pending: [],
	declined: !1,
	confirming: "",
	adding: null
}, Dp = 3e4, Op = {
	topic: "plaintext",
	id: "",
	name: ""
}, kp = ({ topic: e, id: t }) => `${e} ${t}`, Ap = class {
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
		return this.agreed.has(kp(Op)) && !this.holds;
	}
	onChange(e) {
		this.listener = e;
	}
	require(e, t) {
		this.replaceReasons(e, t), this.publish();
	}
	requirePlaintext(e) {
		this.replaceReasons("plaintext", e ? [Op] : []);
		let t = e?.filter((e) => performance.now() < (this.expected.get(e) ?? 0)) ?? [];
		e && (this.agreedAtJoin || t.length > 0) && this.agreed.add(kp(Op));
		for (let e of t) this.expected.delete(e);
		this.agreedAtJoin = !1, this.publish();
	}
	setAgreedAtJoin(e) {
		this.agreedAtJoin = e;
	}
	agree(e) {
		let { adding: t } = this.store.get().consent, n = new Set([...this.reasons, ...t ? [t] : []].map(kp));
		for (let t of e.map(kp)) n.has(t) && this.agreed.add(t);
		t && this.hasAgreed(t) && this.endAsking(), this.publish();
	}
	hasAgreed(e) {
		return !this.asksUser || this.agreed.has(kp(e));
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
	expectFallback(e, t = Dp) {
		this.expected.set(e, performance.now() + t);
	}
	cancelFallback(e) {
		this.expected.delete(e);
	}
	async confirmFallback(e, t = Dp, n = "") {
		return this.answerConfirmation(!1), !this.asksUser || this.agreed.has(kp(Op)) ? !0 : (this.store.dispatch({
			type: "consent",
			set: {
				confirming: e,
				reason: n
			}
		}), await new Promise((e) => {
			this.answer = e;
		}) ? (this.agree([Op]), this.expectFallback(e, t), !0) : !1);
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
		let n = new Set(this.reasons.map(kp));
		if (n.has(kp(Op)) || this.agreed.delete(kp(Op)), !this.asksUser) for (let e of n) this.agreed.add(e);
	}
	listPending() {
		return this.reasons.filter((e) => !this.agreed.has(kp(e)));
	}
	publish() {
		let { consent: e } = this.store.get(), t = new Set(e.pending.map(kp)), n = this.listPending(), r = n.some((e) => !t.has(kp(e)));
		(r || n.length !== t.size) && this.store.dispatch({
			type: "consent",
			set: {
				pending: n,
				declined: e.declined && !r && n.length > 0
			}
		}), this.listener();
	}
}, jp = ({ state: e }) => e === "dialing" || e === "ringing";
function Mp(e, t, n) {
	return [...e.filter((e) => jp(e) || e.number !== n), {
		call: t,
		number: n,
		state: "dialing"
	}];
}
function Np(e, { call: t, state: n, cause: r = "" }) {
	return e.flatMap((e) => e.call !== t || !jp(e) ? [e] : n === "answered" || n === "canceled" ? [] : [{
		...e,
		state: n,
		cause: r
	}]);
}
// src/lib/e2ee/status.ts
var Pp = [
	"",
	"required",
	"zero-trust"
], Fp = (e, t) => Pp.indexOf(e) < Pp.indexOf(t), Ip = (e, t) => Fp(e, t) ? t : e;
function Lp({ policy: e, zeroTrust: t }) {
	return e === "required" ? t ? "zero-trust" : "required" : "";
}
var Rp = {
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
}, zp = ({ connector: e }) => e?.admission !== void 0 && e.kind === "telephone", Bp = ({ connector: e }) => e?.kind === "recorder", Vp = [
	"recorder",
	"telephone",
	"streaming",
	"captions",
	"viewers"
], Hp = (e) => Vp.find((t) => t === e) ?? "unknown", Up = ({ connector: e }) => e ? Hp(e.kind) : null, Wp = ({ mode: e, policy: t }) => e === "encrypted" || e === "fallback" && t !== "off";
function Gp(e, t) {
	return e?.identity?.state === "verified" ? e.identity.name : t;
}
function Kp(e, t) {
	if ("set" in t) return {
		...e,
		...t.set,
		pin: Ip(e.pin, t.set.pin ?? "")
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
function qp(e) {
	return { set: e ? {
		mode: "unsupported",
		policy: e.policy
	} : {
		mode: "fallback",
		policy: "off",
		causes: [{ kind: "policy" }]
	} };
}
// src/lib/meeting/rows.ts
function Jp(e) {
	return typeof e?.id == "string" && typeof e.name == "string" && Array.isArray(e.tracks) && e.tracks.every((e) => typeof e?.id == "string");
}
var Yp = (e) => Array.isArray(e) ? e.filter(Jp) : [], Xp = (e) => e.replace(/[\p{Default_Ignorable_Code_Point}\p{Z}\p{C}\p{M}\u2800]/gu, ""), Zp = (...e) => e.map(_p).find((e) => Xp(e) !== "")?.trim() ?? "";
function Qp(e, t, n) {
	let { participant: r, name: i, connector: a, presence: o } = e;
	return {
		id: r,
		name: Zp(Gp(n ? e : void 0, t?.name ?? ""), i),
		kind: a ? Hp(a.kind) : "person",
		presence: o,
		keyHolder: e,
		...t && { entry: t }
	};
}
function $p(e) {
	let t = e.broadcast ? "viewers" : e.connector || e.telephone && "telephone";
	return {
		id: e.id,
		name: Zp(e.name),
		kind: t ? Hp(t) : "person",
		presence: "here",
		entry: e
	};
}
var em = /* @__PURE__ */ new WeakMap();
function tm({ people: e, encryption: t }) {
	let { keyHolders: n } = t, r = Wp(t), i = em.get(e);
	if (i?.keyHolders === n && i.hasBadges === r) return i.rows;
	let a = new Map(e.map((e) => [e.id, $p(e)]));
	for (let e of n) a.set(e.participant, Qp(e, a.get(e.participant)?.entry, r));
	let o = [...a.values()];
	return em.set(e, {
		keyHolders: n,
		hasBadges: r,
		rows: o
	}), o;
}
var nm = ({ kind: e }) => e === "person" || e === "telephone", rm = 4, im = {
	on: !1,
	busy: !1,
	problem: "",
	track: ""
}, am = {
	unrecorded: [],
	recorderLost: !1,
	recordingLacksKey: !1
}, om = {
	active: !1,
	since: 0,
	by: ""
}, sm = {
	lobby: !1,
	locked: !1
}, cm = {
	rooms: [],
	endsAt: 0
}, lm = {
	microphone: [],
	camera: [],
	speaker: []
};
function um(e, t, n = af) {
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
		devices: lm,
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
		encryption: Rp,
		consent: Ep,
		application: null,
		recording: om,
		...am,
		canRecord: !1,
		recordingSpaceLow: !1,
		recordingBusy: !1,
		door: sm,
		guard: null,
		knocks: [],
		dialIn: {},
		calls: [],
		own: {
			microphone: im,
			camera: im,
			screen: im
		},
		link: "joining",
		media: "connecting",
		receivers: 0,
		soundBlocked: !1,
		interruptedStream: "",
		breakouts: cm,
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
function dm(e, t) {
	switch (t.type) {
		case "start": return {
			...um(e.name, e.language, e.look),
			needsOwner: e.needsOwner,
			devices: e.devices
		};
		case "preview": return {
			...um(e.name, e.language, e.look),
			screen: "preview",
			room: t.room,
			linkedRoom: t.room,
			when: t.when ?? null,
			devices: e.devices,
			own: {
				...e.own,
				screen: im
			},
			encryption: {
				...Rp,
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
			calls: Mp(e.calls, t.call, t.number)
		};
		case "callDismissed": return {
			...e,
			calls: e.calls.filter((e) => e.call !== t.call)
		};
		case "messages": return {
			...um(e.name, e.language, e.look),
			screen: "messages",
			devices: e.devices,
			notices: e.notices
		};
		case "account": return {
			...um(e.name, e.language),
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
			...um(e.name, e.language, e.look),
			screen: "over",
			over: t.over,
			problem: t.code ?? "",
			room: e.room,
			linkedRoom: e.linkedRoom,
			devices: e.devices,
			own: {
				...e.own,
				screen: im
			},
			needsOwner: e.needsOwner,
			encryption: {
				...Rp,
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
		case "joined": return hm(e, t.reply);
		case "event": return gm(e, t.event);
		case "encryption": {
			let n = Kp(e.encryption, t.update);
			return n.mode === "encrypted" && e.encryption.mode !== "encrypted" ? {
				...mm(e),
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
		case "panel": return t.panel === "chat" && !Mf(e, "readChat") ? e : t.panel === "chat" ? {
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
			chat: vm(e.chat, t.lines)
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
			notices: fm(e.notices, t.notice)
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
function fm(e, t) {
	if (e.some((e) => e.id === t.id)) return e.map((e) => e.id === t.id ? t : e);
	let n = e.length < rm ? void 0 : e.find((e) => e.tone !== "member") ?? (t.tone === "member" ? e[0] : void 0);
	return [...e.filter((e) => e !== n), t];
}
var pm = (e) => Array.isArray(e?.rooms) ? e : cm;
function mm(e) {
	return {
		...e,
		captions: e.captions.filter((e) => e.sealed),
		notices: e.notices.filter((e) => e.tone !== "chat")
	};
}
function hm(e, t) {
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
		people: Yp(t.roster),
		slots: [],
		droppedSlots: [],
		speaker: "",
		spoke: "",
		quality: {},
		own: r,
		recording: t.recording ?? om,
		...am,
		canRecord: t.canRecord ?? !1,
		recordingSpaceLow: t.recordingSpaceLow ?? !1,
		hasWhiteboard: !!t.limits?.whiteboardBytes,
		recordingBusy: !1,
		door: t.door ?? sm,
		guard: t.guard ?? null,
		knocks: t.knocks ?? [],
		breakouts: pm(t.breakouts),
		breakout: "",
		calls: [],
		reactions: [],
		captions: [],
		mine: [...e.mine, t.participant],
		encryption: {
			...Rp,
			pin: e.encryption.pin,
			log: e.encryption.log,
			alarms: e.encryption.alarms,
			alarmCounts: e.encryption.alarmCounts
		}
	};
}
function gm(e, t) {
	switch (t.type) {
		case "joined": return Jp(t.participant) ? bm({
			...e,
			people: [...e.people.filter((e) => e.id !== t.participant.id), t.participant]
		}, t.resumed ? void 0 : t.participant, !0) : e;
		case "updated": return Jp(t.participant) ? {
			...e,
			people: e.people.map((e) => e.id === t.participant.id ? t.participant : e)
		} : e;
		case "left": return {
			...bm(e, t.resuming ? void 0 : e.people.find((e) => e.id === t.participant), !1),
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
		case "trackAdded": return typeof t.track?.id == "string" ? xm(e, t.participant, (e) => [...e.filter((e) => e.id !== t.track.id), t.track]) : e;
		case "trackRemoved": return {
			...xm(e, t.participant, (e) => e.filter((e) => e.id !== t.track)),
			slots: e.slots.map((e) => e.track === t.track ? {
				...e,
				track: "",
				participant: ""
			} : e)
		};
		case "trackMuted": return xm(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
			...e,
			muted: t.muted
		} : e));
		case "trackLive": return xm(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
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
			calls: Np(e.calls, t)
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
			let { type: n, ...r } = t, i = vm(e.chat, [r]);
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
				...e.editing === t.id ? _m(e) : e,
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
		case "breakouts": return {
			...e,
			breakouts: pm(t.breakouts)
		};
		case "moved": return {
			..._m(e),
			breakout: t.room,
			people: Yp(t.roster),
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
function _m(e) {
	return e.editing ? {
		...e,
		editing: "",
		draft: "",
		draftStatus: ""
	} : e;
}
function vm(e, t) {
	return [...new Map([...e, ...t].map((e) => [e.id, e])).values()].sort((e, t) => ym(e.id) - ym(t.id)).slice(-500);
}
var ym = (e) => Number(e.slice(1));
function bm(e, t, n) {
	if (!t || !Sm(t)) return e;
	let r = {
		id: t.id,
		name: t.name,
		came: n,
		at: Date.now()
	};
	return {
		...e,
		passages: [...e.passages, r].slice(-100)
	};
}
function xm(e, t, n) {
	return {
		...e,
		people: e.people.map((e) => e.id === t ? {
			...e,
			tracks: n(e.tracks)
		} : e)
	};
}
var Sm = (e) => !e.broadcast && (!e.connector || e.connector === "telephone");
function Cm(e) {
	return e.people.filter(Sm);
}
function wm(e) {
	return Mf(e, "subscribe") ? e.people.filter((t) => t.id !== e.me).flatMap((e) => e.tracks.map((e) => e.id)) : [];
}
function Tm(e, ...t) {
	let n = t.map((t) => e.quality[t?.id ?? ""]);
	return n.find((e) => e === "poor") ?? n.find((e) => e === "fair") ?? "good";
}
function Em(e) {
	let t = (t) => e.slots.find((e) => e.track === t)?.mid ?? "", n = [], r = [];
	for (let i of tm(e).filter(({ kind: e, presence: t }) => e !== "viewers" && t !== "elsewhere")) {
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
			...i.kind !== "person" && !nm(i) && { connector: i.kind },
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
			quality: d ? "good" : Tm(e, l)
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
			quality: d ? "good" : Tm(e, u, c)
		};
		o ? r.unshift(h) : r.push(h);
	}
	return [...n, ...r];
}
// src/lib/e2ee/alarms.ts
var Dm = 3e4, Om = class {
	request;
	reportedAt = /* @__PURE__ */ new Map();
	constructor(e) {
		this.request = e;
	}
	report(e, t) {
		t - (this.reportedAt.get(e) ?? -Infinity) < Dm || (this.reportedAt.set(e, t), this.request("e2ee.alarm", { alarm: e }).catch(() => void 0));
	}
}, km = 16, Am = 12, jm = 1024, Mm = /* @__PURE__ */ new Uint8Array();
async function Nm(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(Am));
	return y(r, await _d.encrypt(e, r, t, n));
}
function Pm(e) {
	let t = [];
	for (let n = new E(e); n.left > 0;) t.push([n.integer(4), n.take(km)]);
	return t;
}
var Fm = class {
	keys = /* @__PURE__ */ new Map();
	earlier = /* @__PURE__ */ new Map();
	restore(e, t) {
		let n = Pm(e);
		n.every(([e]) => e <= t) && (this.earlier = new Map(n));
	}
	serialize() {
		return y(...[...new Map([...this.earlier, ...this.keys])].slice(-1024).flatMap(([e, t]) => [b(e, 4), t]));
	}
	add(e, t) {
		if (this.keys.has(e) || this.keys.set(e, t), this.keys.size <= jm) return;
		let n = Math.min(...this.keys.keys());
		this.keys.get(n)?.fill(0), this.keys.delete(n);
	}
	async wrap(e) {
		let t = this.serialize(), n = await Nm(e, Mm, t);
		return t.fill(0), C(n);
	}
	async unwrap(e, t, n) {
		let r = new E(w(t)), i = await _d.decrypt(e, r.take(Am), Mm, r.take(r.left));
		for (let [e, t] of Pm(i)) e < n && this.add(e, t);
		i.fill(0);
	}
	async seal(e, t, n) {
		let r = this.keys.get(e);
		if (!r) throw Error("e2ee: no chat key");
		let i = b(e, 4);
		return C(y(i, await Nm(r, y(i, v(t)), v(JSON.stringify(n)))));
	}
	async open(e, t) {
		let n = new E(w(t)), r = n.integer(4), i = n.take(Am), a = this.keys.get(r) ?? this.earlier.get(r);
		return a ? {
			fields: hp(await _d.decrypt(a, i, y(b(r, 4), v(e)), n.take(n.left))),
			nonce: ee(i)
		} : null;
	}
	erase() {
		for (let e of [this.keys, this.earlier]) {
			for (let t of e.values()) t.fill(0);
			e.clear();
		}
	}
}, Y = {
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
function Im(e) {
	let t = [];
	for (let n = 0; n < e.length;) {
		let r = n, i = e[n++], a = e[n++] ?? 128;
		if (a >= 128) {
			let t = a & 127;
			if (t < 1 || t > 3) throw T();
			for (a = 0; t > 0; t--) a = a * 256 + (e[n++] ?? 0);
		}
		if (n + a > e.length) throw T();
		t.push({
			tag: i,
			whole: e.slice(r, n + a),
			content: e.slice(n, n + a)
		}), n += a;
	}
	return t;
}
function X(e, t) {
	return Im(Lm(e, t));
}
function Lm(e, t) {
	if (e?.tag !== t) throw T();
	return e.content;
}
function Rm(e) {
	let t = [], n = 0;
	for (let r of Lm(e, Y.oid)) n = n * 128 + (r & 127), r < 128 && (t.length === 0 ? t.push(Math.min(2, Math.floor(n / 40)), n - 40 * Math.min(2, Math.floor(n / 40))) : t.push(n), n = 0);
	return t.join(".");
}
var zm = (e) => String.fromCharCode(...e);
function Bm(e) {
	let t = zm(Lm(e, e?.tag === Y.time ? Y.time : Y.utcTime)), n = e?.tag === Y.time ? t : (Number(t.slice(0, 2)) < 50 ? "20" : "19") + t, r = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(n)?.slice(1).map(Number);
	if (!r) throw T();
	let [i = 0, a = 0, o, s, c, l] = r;
	return Date.UTC(i, a - 1, o, s, c, l);
}
function Vm(e) {
	if (e.length === 0 || e[0] >= 128) throw T();
	return e.reduce((e, t) => e * 256 + t, 0);
}
// src/lib/account/constraints.ts
var Hm = [
	Y.email,
	Y.dns,
	Y.uri,
	Y.address
];
function Um(e, t) {
	let n = e.filter((e) => e.base.tag === t.tag);
	if (n.length === 0) return !0;
	let r = n.filter((e) => e.permitted);
	return t.tag !== Y.address && !Wm(t) ? !1 : (r.length === 0 || r.some((e) => Gm(t, e))) && !n.some((e) => !e.permitted && Gm(t, e));
}
function Wm(e) {
	let t = zm(e.content).toLowerCase(), n = e.tag === Y.uri ? /^[a-z][a-z0-9+.-]*:\/\/(?:[^/?#]*@)?([\w.-]+)(?::\d*)?(?:[/?#]|$)/.exec(t)?.[1] : e.tag === Y.email ? /^.+@([^@]+)$/.exec(t)?.[1] : t, r = e.tag === Y.uri && /^[\d.]+$/.test(n ?? "");
	return n?.split(".").every((e) => /^[!-~]+$/.test(e)) && !r ? n : "";
}
function Gm(e, { permitted: t, base: n }) {
	if (e.tag === Y.address) {
		let { length: t } = e.content;
		return n.content.length === 2 * t && e.content.every((e, r) => ((e ^ n.content[r]) & n.content[t + r]) === 0);
	}
	let r = Wm(e), i = zm(n.content), a = i.lastIndexOf("@"), o = i.slice(e.tag === Y.email ? a + 1 : 0).toLowerCase();
	if (e.tag === Y.email && a >= 0) return r === o && zm(e.content).slice(0, -r.length) === i.slice(0, a + 1);
	let s = (e) => e.replace(/^[^.]*/, "");
	return !t && r.startsWith("*") && s(r) !== "" && s(r) === s(o) ? !0 : o === "" || r === o || r.endsWith(o.startsWith(".") ? o : `.${o}`);
}
var Km = "2.5.29.32.0";
function qm(e) {
	let [t, n, r] = [
		Infinity,
		Infinity,
		Infinity
	], i = [Km];
	for (let a = e.length - 1; a >= 0; a--) {
		let { policies: o, selfIssued: s } = e[a], c = o.asserted.filter((e) => e !== Km && (i.includes(e) || i.includes(Km)));
		if (o.asserted.includes(Km) && (r > 0 || a > 0 && s) && c.push(...i), a === 0) return c.length > 0 || t > 1 && o.requireExplicit > 0;
		if (t <= 0 && c.length === 0 || o.mappings.some((e) => e.issuer === Km || e.subject === Km)) return !1;
		let l = o.mappings.filter((e) => n > 0 && (c.includes(e.issuer) || c.includes(Km)));
		i = [.../* @__PURE__ */ new Set([...c.filter((e) => !o.mappings.some((t) => t.issuer === e)), ...l.map((e) => e.subject)])];
		let u = +!s;
		t = Math.min(t - u, o.requireExplicit), n = Math.min(n - u, o.inhibitMapping), r = Math.min(r - u, o.inhibitAny);
	}
	return !0;
}
// src/lib/account/signature.ts
var { subtle: Jm } = crypto, Ym = 1024, Xm = {
	"1.2.840.10045.3.1.7": "P-256",
	"1.3.132.0.34": "P-384",
	"1.3.132.0.35": "P-521"
}, Zm = {
	"P-256": 32,
	"P-384": 48,
	"P-521": 66
}, Qm = {
	"2.16.840.1.101.3.4.2.1": "SHA-256",
	"2.16.840.1.101.3.4.2.2": "SHA-384",
	"2.16.840.1.101.3.4.2.3": "SHA-512"
}, $m = {
	"SHA-256": 32,
	"SHA-384": 48,
	"SHA-512": 64
}, eh = {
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
function th(e) {
	if (!e) throw T();
	let [t, n] = X(e, Y.sequence), [r, i] = X(t, Y.sequence), a;
	switch (Rm(r)) {
		case "1.2.840.10045.2.1":
			a = Xm[Rm(i)];
			break;
		case "1.3.101.112":
			a = "Ed25519";
			break;
		case "1.2.840.113549.1.1.1": {
			let [e] = X(Im(Lm(n, Y.bits).slice(1))[0], Y.sequence);
			nh(Lm(e, Y.integer)) >= Ym && (a = "RSA");
		}
	}
	return a ? {
		spki: e.whole,
		kind: a
	} : null;
}
function nh(e) {
	let t = e.findIndex((e) => e !== 0);
	return t < 0 ? 0 : (e.length - t - 1) * 8 + 32 - Math.clz32(e[t]);
}
function rh(e) {
	let [t, n] = X(e, Y.sequence);
	return Rm(t) === "1.2.840.113549.1.1.10" ? ih(n) : eh[Rm(t)] ?? null;
}
function ih(e) {
	let [t, n, r, i] = [
		160,
		161,
		162,
		163
	].map((t) => {
		let n = X(e, Y.sequence).find((e) => e.tag === t);
		return n && Im(n.content)[0];
	});
	if (!t || !n || !r || i) return null;
	let a = (e) => Qm[Rm(X(e, Y.sequence)[0])], [o, s] = X(n, Y.sequence), c = a(t);
	return !c || Rm(o) !== "1.2.840.113549.1.1.8" || a(s) !== c ? null : Vm(Lm(r, Y.integer)) === $m[c] ? {
		name: "RSA-PSS",
		hash: c
	} : null;
}
function ah(e, t) {
	let n = new Uint8Array(2 * t);
	return X(Im(e)[0], Y.sequence).forEach((e, r) => {
		let i = Lm(e, Y.integer), a = i.slice(+(i[0] === 0));
		if (r > 1 || a.length > t) throw T();
		n.set(a, (r + 1) * t - a.length);
	}), n;
}
async function oh({ spki: e, kind: t }, n, r, i) {
	let a = (t) => Jm.importKey("spki", e, t, !1, ["verify"]);
	switch (n.name) {
		case "Ed25519": return t === "Ed25519" && e.length === 44 && Su(e.slice(12), r, i);
		case "ECDSA": return t !== "Ed25519" && t !== "RSA" && Jm.verify(n, await a({
			name: "ECDSA",
			namedCurve: t
		}), ah(i, Zm[t]), r);
		default: return t === "RSA" && Jm.verify({
			name: n.name,
			saltLength: $m[n.hash]
		}, await a(n), i, r);
	}
}
// src/lib/account/certificate.ts
var sh = 100;
function ch(e, t, n) {
	switch (e) {
		case "2.5.29.15": {
			let e = Lm(t, Y.bits).slice(1);
			return n.signsCertificates = e.every((e) => e === 0) || !!(e[0] & 4), !0;
		}
		case "2.5.29.17": return n.altNames = X(t, Y.sequence).filter((e) => Hm.includes(e.tag)), n.altNames.length > 0;
		case "2.5.29.19":
			for (let e of X(t, Y.sequence)) e.tag === Y.boolean ? n.isCA = e.content[0] !== 0 : n.maxPathLength = Vm(Lm(e, Y.integer));
			return !0;
		case "2.5.29.30": {
			let e = X(t, Y.sequence).flatMap((e) => Im(e.content).map((t) => {
				let [n] = X(t, Y.sequence);
				if (!n || e.tag !== Y.permitted && e.tag !== Y.excluded) throw T();
				return {
					permitted: e.tag === Y.permitted,
					base: n
				};
			}));
			return n.subtrees = e, e.every((e) => Hm.includes(e.base.tag));
		}
		case "2.5.29.31": return !0;
		case "2.5.29.32": return n.policies.asserted = X(t, Y.sequence).map((e) => Rm(X(e, Y.sequence)[0])), !0;
		case "2.5.29.33": return n.policies.mappings = X(t, Y.sequence).map((e) => {
			let [t, n] = X(e, Y.sequence);
			return {
				issuer: Rm(t),
				subject: Rm(n)
			};
		}), !0;
		case "2.5.29.36":
			for (let e of X(t, Y.sequence)) n.policies[e.tag === 128 ? "requireExplicit" : "inhibitMapping"] = Vm(e.content);
			return !0;
		case "2.5.29.37": return n.allowsServerAuth = X(t, Y.sequence).some((e) => ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"].includes(Rm(e))), !0;
		case "2.5.29.54": return n.policies.inhibitAny = Vm(Lm(t, Y.integer)), !0;
		default: return !1;
	}
}
function lh(e) {
	let t = {
		altNames: [],
		subtrees: [],
		isCA: !1,
		maxPathLength: Infinity,
		signsCertificates: !0,
		allowsServerAuth: !0,
		understood: !0,
		policies: {
			asserted: [],
			mappings: [],
			requireExplicit: Infinity,
			inhibitMapping: Infinity,
			inhibitAny: Infinity
		}
	}, n = /* @__PURE__ */ new Set();
	for (let r of e ? X(X(e, Y.extensions)[0], Y.sequence) : []) {
		let [e, ...i] = X(r, Y.sequence), a = Rm(e);
		if (n.has(a)) throw T();
		n.add(a);
		let o = i[0]?.tag === Y.boolean && i[0].content[0] !== 0, s = Lm(i.at(-1), Y.octets), c = a.startsWith("2.5.29.") && ch(a, Im(s)[0], t);
		o && !c && (t.understood = !1);
	}
	return t;
}
function uh(e) {
	let t = Im(e), [n, r, i] = X(t[0], Y.sequence), a = X(n, Y.sequence), o = a[0]?.tag === Y.version ? Vm(Lm(X(a.shift(), Y.version)[0], Y.integer)) + 1 : 1, [s, c, l, u, d, f, ...p] = a;
	if (t.length !== 1 || !n || o > 3 || !l || !d || !S(Lm(r, Y.sequence), Lm(c, Y.sequence))) throw T();
	Vm(Lm(s, Y.integer));
	let [m, h] = X(u, Y.sequence), g = lh(o === 3 ? p.find((e) => e.tag === Y.extensions) : void 0);
	return {
		...g,
		der: e,
		version: o,
		names: g.altNames.filter((e) => e.tag === Y.dns).map((e) => zm(e.content)),
		from: Bm(m),
		until: Bm(h),
		publicKey: th(f),
		issuer: l.whole,
		subject: d.whole,
		selfIssued: S(l.whole, d.whole),
		signed: n.whole,
		scheme: rh(r),
		signature: Lm(i, Y.bits).slice(1)
	};
}
var dh = {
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
async function fh({ publicKey: e }, t, n) {
	let r = e && dh[e.kind];
	return e && r ? oh(e, r, t, n) : !1;
}
function ph(e, t) {
	return e.understood && e.allowsServerAuth && t >= e.from && t <= e.until;
}
function mh(e, t, n) {
	return (t.isCA || n && t.version < 3) && t.signsCertificates && t.maxPathLength >= e.length - 1 && !e.some((e) => S(e.der, t.der)) && e.every((e) => e.altNames.every((e) => Um(t.subtrees, e))) && (!n || qm(e));
}
async function hh(e, t, n) {
	let [r, ...i] = e.map(uh);
	if (!r || !ph(r, n)) return null;
	if (t.some((e) => S(e, r.der))) return r;
	let a = t.flatMap((e) => {
		try {
			return [uh(e)];
		} catch {
			return [];
		}
	}), o = [...a, ...i].filter((e) => ph(e, n)), s = 0, c = async (e) => {
		let { issuer: t, scheme: n, signed: r, signature: i } = e.at(-1);
		for (let l of o) {
			let o = a.includes(l);
			if (!(!n || !l.publicKey || !S(l.subject, t) || ++s > sh || !mh(e, l, o)) && await oh(l.publicKey, n, r, i).catch(() => !1) && (o || await c([...e, l]))) return !0;
		}
		return !1;
	};
	return await c([r]) ? r : null;
}
// src/lib/account/hpke.ts
var gh = new Tu(), _h = new Eu();
async function vh(e, t, n, r) {
	let { enc: i, secret: a } = await e.encapsulate(n), o = await xh(e, t, a, i).createSenderContext({
		recipientPublicKey: bh,
		info: r
	});
	return a.fill(0), {
		enc: i,
		context: Sh(o)
	};
}
async function yh(e, t, n, r, i) {
	let a = await n.decapsulate(r), o = await xh(e, t, a, r).createRecipientContext({
		recipientKey: bh,
		enc: r,
		info: i
	});
	return a.fill(0), Sh(o);
}
var bh = {};
function xh({ id: e }, t, n, r) {
	return new ed({
		kem: {
			id: e,
			encap: async () => ({
				sharedSecret: n.buffer,
				enc: r.buffer
			}),
			decap: async () => n.buffer
		},
		kdf: new nd(),
		aead: t
	});
}
function Sh(e) {
	return {
		seal: async (t) => new Uint8Array(await e.seal(t)),
		open: async (t) => new Uint8Array(await e.open(t)),
		export: async (t, n) => new Uint8Array(await e.export(v(t), n))
	};
}
// node_modules/@noble/hashes/_u64.js
var Ch = /* @__PURE__ */ BigInt(2 ** 32 - 1), wh = /* @__PURE__ */ BigInt(32);
function Th(e, t = !1) {
	return t ? {
		h: Number(e & Ch),
		l: Number(e >> wh & Ch)
	} : {
		h: Number(e >> wh & Ch) | 0,
		l: Number(e & Ch) | 0
	};
}
function Eh(e, t = !1) {
	let n = e.length, r = new Uint32Array(n), i = new Uint32Array(n);
	for (let a = 0; a < n; a++) {
		let { h: n, l: o } = Th(e[a], t);
		[r[a], i[a]] = [n, o];
	}
	return [r, i];
}
var Dh = (e, t, n) => e << n | t >>> 32 - n, Oh = (e, t, n) => t << n | e >>> 32 - n, kh = (e, t, n) => t << n - 32 | e >>> 64 - n, Ah = (e, t, n) => e << n - 32 | t >>> 64 - n;
// node_modules/@noble/hashes/utils.js
function jh(e) {
	return e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array";
}
function Mh(e, t = "") {
	if (!Number.isSafeInteger(e) || e < 0) {
		let n = t && `"${t}" `;
		throw Error(`${n}expected integer >= 0, got ${e}`);
	}
}
function Nh(e, t, n = "") {
	let r = jh(e), i = e?.length, a = t !== void 0;
	if (!r || a && i !== t) {
		let o = n && `"${n}" `, s = a ? ` of length ${t}` : "", c = r ? `length=${i}` : `type=${typeof e}`;
		throw Error(o + "expected Uint8Array" + s + ", got " + c);
	}
	return e;
}
function Ph(e) {
	if (typeof e != "function" || typeof e.create != "function") throw Error("Hash must wrapped by utils.createHasher");
	Mh(e.outputLen), Mh(e.blockLen);
}
function Fh(e, t = !0) {
	if (e.destroyed) throw Error("Hash instance has been destroyed");
	if (t && e.finished) throw Error("Hash#digest() has already been called");
}
function Ih(e, t) {
	Nh(e, void 0, "digestInto() output");
	let n = t.outputLen;
	if (e.length < n) throw Error("\"digestInto() output\" expected to be of length >=" + n);
}
function Lh(e) {
	return new Uint32Array(e.buffer, e.byteOffset, Math.floor(e.byteLength / 4));
}
function Rh(...e) {
	for (let t = 0; t < e.length; t++) e[t].fill(0);
}
function zh(e) {
	return new DataView(e.buffer, e.byteOffset, e.byteLength);
}
function Bh(e, t) {
	return e << 32 - t | e >>> t;
}
var Vh = new Uint8Array(new Uint32Array([287454020]).buffer)[0] === 68;
function Hh(e) {
	return e << 24 & 4278190080 | e << 8 & 16711680 | e >>> 8 & 65280 | e >>> 24 & 255;
}
function Uh(e) {
	for (let t = 0; t < e.length; t++) e[t] = Hh(e[t]);
	return e;
}
var Wh = Vh ? (e) => e : Uh;
function Gh(e, t = {}) {
	let n = (t, n) => e(n).update(t).digest(), r = e(void 0);
	return n.outputLen = r.outputLen, n.blockLen = r.blockLen, n.create = (t) => e(t), Object.assign(n, t), Object.freeze(n);
}
var Kh = (e) => ({ oid: Uint8Array.from([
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
	e
]) }), qh = BigInt(0), Jh = BigInt(1), Yh = BigInt(2), Xh = BigInt(7), Zh = BigInt(256), Qh = BigInt(113), $h = [], eg = [], tg = [];
for (let e = 0, t = Jh, n = 1, r = 0; e < 24; e++) {
	[n, r] = [r, (2 * n + 3 * r) % 5], $h.push(2 * (5 * r + n)), eg.push((e + 1) * (e + 2) / 2 % 64);
	let i = qh;
	for (let e = 0; e < 7; e++) t = (t << Jh ^ (t >> Xh) * Qh) % Zh, t & Yh && (i ^= Jh << (Jh << BigInt(e)) - Jh);
	tg.push(i);
}
var ng = Eh(tg, !0), rg = ng[0], ig = ng[1], ag = (e, t, n) => n > 32 ? kh(e, t, n) : Dh(e, t, n), og = (e, t, n) => n > 32 ? Ah(e, t, n) : Oh(e, t, n);
function sg(e, t = 24) {
	let n = /* @__PURE__ */ new Uint32Array(10);
	for (let r = 24 - t; r < 24; r++) {
		for (let t = 0; t < 10; t++) n[t] = e[t] ^ e[t + 10] ^ e[t + 20] ^ e[t + 30] ^ e[t + 40];
		for (let t = 0; t < 10; t += 2) {
			let r = (t + 8) % 10, i = (t + 2) % 10, a = n[i], o = n[i + 1], s = ag(a, o, 1) ^ n[r], c = og(a, o, 1) ^ n[r + 1];
			for (let n = 0; n < 50; n += 10) e[t + n] ^= s, e[t + n + 1] ^= c;
		}
		let t = e[2], i = e[3];
		for (let n = 0; n < 24; n++) {
			let r = eg[n], a = ag(t, i, r), o = og(t, i, r), s = $h[n];
			t = e[s], i = e[s + 1], e[s] = a, e[s + 1] = o;
		}
		for (let t = 0; t < 50; t += 10) {
			for (let r = 0; r < 10; r++) n[r] = e[t + r];
			for (let r = 0; r < 10; r++) e[t + r] ^= ~n[(r + 2) % 10] & n[(r + 4) % 10];
		}
		e[0] ^= rg[r], e[1] ^= ig[r];
	}
	Rh(n);
}
var cg = class e {
	state;
	pos = 0;
	posOut = 0;
	finished = !1;
	state32;
	destroyed = !1;
	blockLen;
	suffix;
	outputLen;
	enableXOF = !1;
	rounds;
	constructor(e, t, n, r = !1, i = 24) {
		if (this.blockLen = e, this.suffix = t, this.outputLen = n, this.enableXOF = r, this.rounds = i, Mh(n, "outputLen"), !(0 < e && e < 200)) throw Error("only keccak-f1600 function is supported");
		this.state = /* @__PURE__ */ new Uint8Array(200), this.state32 = Lh(this.state);
	}
	clone() {
		return this._cloneInto();
	}
	keccak() {
		Wh(this.state32), sg(this.state32, this.rounds), Wh(this.state32), this.posOut = 0, this.pos = 0;
	}
	update(e) {
		Fh(this), Nh(e);
		let { blockLen: t, state: n } = this, r = e.length;
		for (let i = 0; i < r;) {
			let a = Math.min(t - this.pos, r - i);
			for (let t = 0; t < a; t++) n[this.pos++] ^= e[i++];
			this.pos === t && this.keccak();
		}
		return this;
	}
	finish() {
		if (this.finished) return;
		this.finished = !0;
		let { state: e, suffix: t, pos: n, blockLen: r } = this;
		e[n] ^= t, t & 128 && n === r - 1 && this.keccak(), e[r - 1] ^= 128, this.keccak();
	}
	writeInto(e) {
		Fh(this, !1), Nh(e), this.finish();
		let t = this.state, { blockLen: n } = this;
		for (let r = 0, i = e.length; r < i;) {
			this.posOut >= n && this.keccak();
			let a = Math.min(n - this.posOut, i - r);
			e.set(t.subarray(this.posOut, this.posOut + a), r), this.posOut += a, r += a;
		}
		return e;
	}
	xofInto(e) {
		if (!this.enableXOF) throw Error("XOF is not possible for this instance");
		return this.writeInto(e);
	}
	xof(e) {
		return Mh(e), this.xofInto(new Uint8Array(e));
	}
	digestInto(e) {
		if (Ih(e, this), this.finished) throw Error("digest() was already called");
		return this.writeInto(e), this.destroy(), e;
	}
	digest() {
		return this.digestInto(new Uint8Array(this.outputLen));
	}
	destroy() {
		this.destroyed = !0, Rh(this.state);
	}
	_cloneInto(t) {
		let { blockLen: n, suffix: r, outputLen: i, rounds: a, enableXOF: o } = this;
		return t ||= new e(n, r, i, o, a), t.state32.set(this.state32), t.pos = this.pos, t.posOut = this.posOut, t.finished = this.finished, t.rounds = a, t.suffix = r, t.outputLen = i, t.enableXOF = o, t.destroyed = this.destroyed, t;
	}
}, lg = /* @__PURE__ */ ((e, t, n, r = {}) => Gh(() => new cg(t, e, n), r))(6, 136, 32, /* @__PURE__ */ Kh(8)), { subtle: ug } = crypto, dg = ug, fg = { name: "ML-KEM-768" }, pg = "raw-public", mg = async (e, t) => new Uint8Array(await ug.deriveBits({
	name: "X25519",
	public: t
}, e, 256)), hg = async (e, t = "raw") => new Uint8Array(await ug.exportKey(t, e)), gg = new td(), _g = {
	id: 16,
	async generate() {
		let e = await ug.generateKey({
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, ["deriveBits"]);
		return vg(e.privateKey, await hg(e.publicKey));
	},
	async encapsulate(e) {
		let { enc: t, sharedSecret: n } = await gg.encap({ recipientPublicKey: await yg(e) });
		return {
			enc: new Uint8Array(t),
			secret: new Uint8Array(n)
		};
	}
};
function vg(e, t) {
	return {
		publicKey: t,
		async decapsulate(n) {
			let r = {
				privateKey: e,
				publicKey: await yg(t)
			};
			return new Uint8Array(await gg.decap({
				enc: n,
				recipientKey: r
			}).catch(() => {
				throw T();
			}));
		}
	};
}
var yg = (e) => gg.deserializePublicKey(e).catch(() => {
	throw T();
}), bg = 1184, xg = 1088, Sg = {
	id: 25722,
	async generate() {
		let [e, t] = await Promise.all([ug.generateKey(fg, !1, ["encapsulateBits", "decapsulateBits"]), ug.generateKey("X25519", !1, ["deriveBits"])]);
		return Cg(async (t) => new Uint8Array(await dg.decapsulateBits("ML-KEM-768", e.privateKey, t)), t.privateKey, y(await hg(e.publicKey, pg), await hg(t.publicKey)));
	},
	async encapsulate(e) {
		if (e.length !== 1216) throw T();
		let t = e.slice(bg), [n, r, i] = await Promise.all([
			ug.importKey(pg, e.slice(0, bg), fg, !0, ["encapsulateBits"]).catch(() => {
				throw T();
			}),
			ug.importKey("raw", t, "X25519", !0, []),
			ug.generateKey("X25519", !1, ["deriveBits"])
		]), { sharedKey: a, ciphertext: o } = await dg.encapsulateBits("ML-KEM-768", n), s = await hg(i.publicKey), c = wg(new Uint8Array(a), await mg(i.privateKey, r), s, t);
		return {
			enc: y(new Uint8Array(o), s),
			secret: c
		};
	}
};
function Cg(e, t, n) {
	return {
		publicKey: n,
		async decapsulate(r) {
			if (r.length !== 1120) throw T();
			let i = r.slice(xg), a = await ug.importKey("raw", i, "X25519", !0, []);
			return wg(await e(r.slice(0, xg)), await mg(t, a), i, n.slice(bg));
		}
	};
}
function wg(e, t, n, r) {
	let i = y(e, t, n, r, v("\\.//^\\")), a = lg(i);
	for (let n of [
		e,
		t,
		i
	]) n.fill(0);
	return a;
}
var Tg;
function Eg() {
	return Tg ??= Sg.generate().then(() => !0, () => !1), Tg;
}
// src/lib/e2ee/connectorcert.ts
var Dg = 2400, Og = 5, kg = 2 ** 40, Ag = 8192, jg = 3e5, Mg = 864e5, Ng = [
	"recorder",
	"telephone",
	"streaming",
	"captions"
], Pg = (e, ...t) => y(v(`${e}\0`), ...t.map(x));
function Fg(e) {
	let t = new E(e), [n, r] = [t.bytes16(), t.bytes16()], i = Array.from({ length: t.integer(1) }, () => t.bytes16());
	t.end();
	let a = new E(n), o = a.integer(1), s = () => String.fromCharCode(...a.take(a.integer(1) + 1)), [c, l, u] = [
		s(),
		s(),
		s()
	], [d, f, p] = [
		a.take(32),
		a.integer(8),
		a.integer(8)
	];
	a.end();
	let m = f < p && p < kg && (p - f) * 1e3 <= Mg;
	if (o !== 1 || !m || i.length > Og || e.length > Dg) throw Error("e2ee: malformed connector certificate");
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
async function Ig(e, t) {
	try {
		let n = w(e), r = new E(n), [i, a, o] = [
			Fg(r.bytes16()),
			r.bytes16(),
			r.take(64)
		];
		if (r.end(), C(n) !== e || i.type !== t.kind || !Ng.includes(t.kind) || a.length !== 65) return null;
		await crypto.subtle.importKey("raw", a, {
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, []);
		let s = Pg("sotto connector 1 leaf", v(t.room), v(t.participant), t.signatureKey, a);
		return await Su(i.key, s, o) ? {
			subject: t,
			encryptionKey: a,
			certificate: i
		} : null;
	} catch {
		return null;
	}
}
async function Lg({ statement: e, signature: t, from: n }, r, { domain: i, roots: a }) {
	try {
		let o = await hh(r, a, n);
		return o !== null && o.names.includes(i) && await fh(o, y(v("sotto kms 1 connector\0"), e), t);
	} catch {
		return !1;
	}
}
async function Rg({ certificate: e }, t, n, r) {
	let i = e.chain.length > 0;
	return e.domain === t.domain ? await Lg(e, i ? e.chain : t.chain, t) ? !(n >= e.from - jg) || !r && n > e.until + jg ? "invalid" : n > e.until + Mg ? "uncertified" : "certified" : i ? "invalid" : "uncertified" : "invalid";
}
async function zg({ subject: e, encryptionKey: t }, n, r, i) {
	if (r.length > Ag) throw new l("too_large");
	let a = Pg(`sotto connector 1 ${i ? "" : "unsigned "}secret`, v(e.room), v(e.participant), v(n), t), o = y(a, r), s = i ? y(await i(o), r) : y(r);
	try {
		let { enc: e, context: n } = await vh(_g, gh, t, a);
		return y(e, await n.seal(s));
	} finally {
		for (let e of [o, s]) e.fill(0);
	}
}
// src/lib/e2ee/certifications.ts
var Bg = 5e3, Vg = 6e4, Hg = 6e4, Ug = 1e3, Wg = 15e3, Gg = 3e4, Kg = 3e3, qg = ({ connector: e }) => e !== void 0 && e.kind !== "viewers", Jg = ({ participant: e, connector: t }) => JSON.stringify([e, t?.key]), Yg = class {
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
		this.fetchTrust(performance.now() - Gg, !1);
	}
	async verify(e, t) {
		await Promise.all(e.map((e) => this.startCheck(e, t)));
	}
	describe(e) {
		return !e.connector || !qg(e) ? e : {
			...e,
			connector: {
				...e.connector,
				certification: this.checks.get(Jg(e))?.result ?? { state: "checking" }
			}
		};
	}
	findProof(e) {
		let t = this.checks.get(Jg(e));
		return t?.result.state === "certified" ? t.proof : null;
	}
	isUnverified(e) {
		let t = this.checks.get(Jg(e));
		return t?.result.state === "uncertified" && t.proof !== null;
	}
	retain(e) {
		let t = new Set(e.filter(qg).map(Jg));
		for (let e of this.checks.keys()) t.has(e) || this.checks.delete(e);
	}
	close() {
		this.closed = !0, clearTimeout(this.retryTimer);
	}
	startCheck(e, t) {
		let n = xp(e);
		if (!n.connector || !qg(n)) return null;
		let r = this.checks.get(Jg(n));
		if (r && (r.result.state === "invalid" || S(r.credential, e.credential))) return r.done;
		let i = {
			credential: e.credential,
			seenAt: performance.now(),
			wasPresent: t,
			proof: null,
			result: { state: "uncertified" },
			done: Promise.resolve()
		};
		this.checks.set(Jg(n), i);
		let { kind: a } = n.connector, { certificate: o } = hp(e.credential);
		return typeof o != "string" || o === "" || !Ng.includes(a) ? null : (i.result = r?.result ?? { state: "checking" }, i.done = Ig(o, {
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
			let i = await Rg(t, e, e.clockAtZero + n, r);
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
		if (c?.state !== "certified" && (c = await s(n - Hg)), c?.state !== "certified" && (c = await s(c ? n : n - Wg) ?? c), !c && e.result !== i) return;
		e.result = c ?? { state: "uncertified" };
		let l = !c && performance.now() - n < Gg ? Kg : Gg;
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
			}, Bg);
			Promise.resolve(this.provider.fetchKmsTrust?.(t)).then((r) => {
				let a = r ? {
					...r,
					clockAtZero: Date.now() + r.clockOffsetMs - performance.now()
				} : null;
				e(a), !a || !i || this.closed || performance.now() - n > Vg || (this.request = {
					at: n,
					withChain: t,
					trust: Promise.resolve(a)
				}, this.settleUnverified());
			}).catch((t) => {
				D("KMS roots unavailable", u(t).code), this.request?.trust === r && performance.now() - n < Ug && (this.request = null), e(null);
			}).finally(() => clearTimeout(a));
		});
		return this.request = {
			at: n,
			withChain: t,
			trust: r
		}, r;
	}
}, Xg = 6e4, Zg = 2e4, Qg = (e) => e.connector?.certification?.state, $g = (e) => ({
	topic: "uncertified",
	id: Up(e) ?? "",
	name: e.name
}), e_ = class {
	certifications;
	self;
	hooks;
	waiting = /* @__PURE__ */ new Map();
	unverifiedSince = /* @__PURE__ */ new Map();
	declined = /* @__PURE__ */ new Set();
	forged = /* @__PURE__ */ new Set();
	requiredKinds = null;
	constructor(e, t, n) {
		this.self = t, this.hooks = n, this.certifications = new Yg(n.identity, e, n.changed);
	}
	async mayAdd(e, t) {
		await this.certifications.verify([t], !1);
		let { participant: n, name: r } = e, i = Qg(this.certifications.describe(e));
		if (i === "invalid" && this.hooks.alarm({
			kind: "certificate",
			name: r
		}), i === "invalid" || this.declined.has(n)) return this.stopWaiting(n), !1;
		if (i !== "uncertified" || this.hooks.sendConsent.hasAgreed($g(e))) return this.stopWaiting(n), !0;
		if (this.certifications.isUnverified(e)) {
			let e = this.unverifiedSince.get(n) ?? performance.now();
			if (this.unverifiedSince.set(n, e), performance.now() - e < Zg) return !1;
		}
		return this.waiting.has(n) || this.waiting.set(n, setTimeout(() => this.decline(n), Xg)), this.hooks.sendConsent.askToAdd($g(e), () => [...this.waiting.keys()].forEach((e) => this.decline(e))), !1;
	}
	isDeferred(e) {
		return this.waiting.has(e) || this.unverifiedSince.has(e);
	}
	stopWaiting(e) {
		this.unverifiedSince.delete(e), clearTimeout(this.waiting.get(e)), this.waiting.delete(e) && this.waiting.size === 0 && this.hooks.sendConsent.endAsking();
	}
	review(e) {
		let t = e.filter((e) => Qg(e) === "invalid"), n = this.forged;
		this.forged = new Set(t.map((e) => e.participant));
		for (let { participant: e, name: r } of t) n.has(e) || this.hooks.alarm({
			kind: "certificate",
			name: r
		});
		let r = new Map(e.filter((e) => Qg(e) === "uncertified").map($g).map((e) => [e.id, e])), i = [...r.keys()].join();
		return i !== this.requiredKinds && (this.requiredKinds = i, this.hooks.sendConsent.require("uncertified", [...r.values()])), t.length > 0;
	}
	seal(e, t, n) {
		return this.hooks.withEpoch(async ({ members: r, mls: i }) => {
			let a = [...r.values()].find((t) => t.participant === e && t.connector?.admittedBy === this.self), o = a && this.certifications.findProof(a);
			if (!o) throw new l("connector_uncertified");
			return zg(o, t, n, (e) => i.sign(e));
		});
	}
	close() {
		this.certifications.close();
		for (let e of this.waiting.keys()) this.stopWaiting(e);
	}
	decline(e) {
		this.stopWaiting(e), this.declined.add(e), this.hooks.remove(e);
	}
}, t_ = 10, n_ = 3, r_ = 10, i_ = 3, a_ = 60, o_ = 3, s_ = 30;
function c_({ slots: e, people: t }) {
	let n = new Set(e.map((e) => e.track));
	return t.flatMap(({ id: t, tracks: r, connected: i }) => r.filter(({ id: e }) => n.has(e)).flatMap(({ id: n, source: r }) => e.filter((e) => e.track === n).map(({ mid: e }) => ({
		mid: e,
		participant: t,
		source: r,
		connected: i
	}))));
}
var l_ = class {
	needsSignalingCheck = !1;
	history = [];
	undecryptable = [];
	suspicions = /* @__PURE__ */ new Map();
	mismatches = [];
	reportsSinceSuspect = Infinity;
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
			let { participant: t } = e.owner, r = this.history.map((t) => t.find((t) => t.report.mid === e.report.mid && ie(t.owner, e.owner))), a = (e) => r.slice(-10).reduce((t, n) => t + (n?.report[e] ?? 0), 0), o = JSON.stringify([
				e.report.mid,
				t,
				e.owner.source
			]), s = i.get(o) ?? n, c = r.length === s_ && r.every((e) => e && u_(e));
			c && this.suspicions.set(o, s);
			let l = c && this.confirmSuspicion(n - s);
			return l && !this.undecryptable.some((t) => ie(t, e.owner)) && this.undecryptable.push(e.owner), [
				["tampered", e.report.forged > 0 && a("forged") >= n_],
				["replayed", e.report.replayed > 0 && a("replayed") >= r_],
				["swapped", f_(e) && this.confirmMismatch(e, n)],
				["undecryptable", l]
			].filter(([, e]) => e).map(([e]) => ({
				kind: e,
				participant: t
			}));
		});
	}
	listDroppedSlots() {
		let [e = [], ...t] = this.history.slice(-2).map((e) => e.filter(d_).map((e) => e.report.mid));
		return e.filter((e) => t.length > 0 && t.every((t) => t.includes(e)));
	}
	takeRecovered() {
		let e = this.undecryptable;
		return this.undecryptable = e.filter((e) => !this.history.at(-1)?.some((t) => ie(t.owner, e) && t.report.decrypted > 0)), e.map((e) => e.participant).filter((e) => !this.undecryptable.some((t) => t.participant === e));
	}
	confirmSuspicion(e) {
		return this.needsSignalingCheck ||= e < o_, e >= o_;
	}
	ageMismatches(e, t, n) {
		this.mismatches = this.mismatches.filter((t) => t.quietReports++ < t_ && e(t.mid).some((e) => ie(e, t.owner))), ++this.reportsSinceSuspect > a_ && (this.unansweredWhileSuspect = 0), n && this.reportsSinceSuspect <= t_ && t > this.unansweredSeen && this.unansweredWhileSuspect++, this.unansweredSeen = t;
	}
	confirmMismatch({ report: { mid: e }, owner: t }, n) {
		let r = this.mismatches.find((n) => n.mid === e && ie(n.owner, t));
		return r || this.mismatches.push(r = {
			mid: e,
			owner: t,
			reports: 0,
			quietReports: 0
		}), r.quietReports = 0, ++r.reports < i_ ? !1 : (this.reportsSinceSuspect = 0, r.since ??= n, this.confirmSuspicion(Math.max(n - r.since, this.unansweredWhileSuspect)));
	}
}, u_ = ({ report: e, owner: t }) => t.connected && e.undecryptable > 0 && e.decrypted + e.plaintext === 0, d_ = ({ report: e }) => e.undecryptable + e.forged > 0 && e.decrypted + e.plaintext === 0;
function f_({ report: { origin: e }, owner: t }) {
	return e !== null && !ie(e, t);
}
// src/lib/account/device.ts
var { subtle: p_ } = crypto;
async function m_() {
	try {
		return await h_(await p_.generateKey("Ed25519", !1, ["sign", "verify"]));
	} catch {
		return h_(await p_.generateKey({
			name: "ECDSA",
			namedCurve: "P-256"
		}, !1, ["sign", "verify"]));
	}
}
async function h_({ privateKey: e, publicKey: t }) {
	let { x: n = "", y: r = "" } = await p_.exportKey("jwk", t);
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
async function g_({ key: e }, t) {
	return new Uint8Array(await p_.sign(e.algorithm.name === "ECDSA" ? {
		name: "ECDSA",
		hash: "SHA-256"
	} : "Ed25519", e, t));
}
function __(e, t) {
	return g_(e, y(v("sotto kms 1 client"), b(0, 1), t));
}
async function v_(e, { method: t, url: n, token: r, nonce: i }, a = Date.now()) {
	let o = {
		jti: y_(),
		htm: t,
		htu: n.replace(/[?#].*$/, ""),
		iat: Math.floor(a / 1e3)
	};
	r && (o.ath = C(await te(v(r)))), i && (o.nonce = i);
	let s = [{
		typ: "dpop+jwt",
		alg: e.jwk.kty === "EC" ? "ES256" : "EdDSA",
		jwk: e.jwk
	}, o].map((e) => C(v(JSON.stringify(e)))).join(".");
	return `${s}.${C(await g_(e, v(s)))}`;
}
function y_() {
	return C(crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(18)));
}
async function b_(e) {
	let t = /-----BEGIN PRIVATE KEY-----([\s\w+/=]+)-----END/.exec(e)?.[1];
	if (!t) throw TypeError("the key must be in PKCS #8 and PEM");
	let n = Uint8Array.from(atob(t), (e) => e.charCodeAt(0)), r = await p_.importKey("pkcs8", n, "Ed25519", !0, ["sign"]).catch(() => p_.importKey("pkcs8", n, {
		name: "ECDSA",
		namedCurve: "P-256"
	}, !0, ["sign"]));
	return h_({
		privateKey: await p_.importKey("pkcs8", n, r.algorithm, !1, ["sign"]),
		publicKey: r
	});
}
// src/lib/account/attestation.ts
var { subtle: x_ } = crypto, S_ = ({ room: e, participant: t, signatureKey: n }) => y(v("sotto e2ee 1 leaf"), b(0, 1), x(v(e)), x(v(t)), x(n));
async function C_(e, t, n) {
	return {
		attestation: t,
		key: e.jwk,
		signature: C(await g_(e, S_(n)))
	};
}
async function w_(e, t, n) {
	try {
		let { attestation: r, key: i, signature: a } = e, o = await T_(r, n), s = E_(i);
		if (!o || o.jkt !== C(await te(v(JSON.stringify(s))))) return null;
		if (s.kty !== "EC") return await Su(w(s.x), S_(t), w(a)) ? o : null;
		let c = {
			name: "ECDSA",
			namedCurve: "P-256",
			hash: "SHA-256"
		}, l = await x_.importKey("jwk", s, c, !1, ["verify"]);
		return await x_.verify(c, l, w(a), S_(t)) ? o : null;
	} catch {
		return null;
	}
}
async function T_(e, t) {
	let [n, r = "", i = "", ...a] = e.split(".");
	if (n !== "sa1" || a.length > 0) return null;
	for (let e of t) if (await Su(e, v(`${n}.${r}`), w(i))) return JSON.parse(new TextDecoder().decode(w(r)));
	return null;
}
function E_(e) {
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
var D_ = 6e4, O_ = 2e3, k_ = 6e4, A_ = 864e5, j_ = class {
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
	retryMs = O_;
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
			participant: yp(e.credential).participant
		}));
		this.noteJoins("group", t.map((e) => e.participant));
		let n = this.checks;
		this.checks = /* @__PURE__ */ new Map();
		for (let { participant: e, credential: r, signatureKey: i } of t) {
			let t = hp(r).identity;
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
		let n = Date.now() - (this.sources.has(e) ? 0 : A_);
		this.sources.add(e);
		for (let e of t) this.joinTimes.has(e) || this.joinTimes.set(e, n);
	}
	async run() {
		if (!(this.running || this.pending.size === 0)) {
			this.running = !0;
			try {
				for (let e of this.pending) e.result = await this.verify(e), this.pending.delete(e);
				this.retryMs = O_;
			} catch (e) {
				let { code: t } = u(e);
				D("identity service unavailable", t), this.service = t === "identity_changed" || t === "untrusted" ? "mismatch" : "unreachable", this.markPendingUnverified(), this.pending.size > 0 && this.scheduleRetry();
			}
			this.running = !1, this.changed();
		}
	}
	scheduleRetry() {
		this.retryTimer = setTimeout(() => {
			this.retryTimer = void 0, this.run();
		}, this.retryMs), this.retryMs = Math.min(2 * this.retryMs, k_);
	}
	markPendingUnverified() {
		for (let e of this.pending) e.result = { state: "unverified" };
	}
	async verify({ leaf: e, proof: t, seenAt: n }) {
		let r = await this.issuerSince(n - D_), i = await w_(t, e, r.keys);
		i ||= (r = await this.issuerSince(n), await w_(t, e, r.keys));
		let a = (this.joinTimes.get(e.participant) ?? n) + r.clockOffsetMs;
		return !i || !(a < i.exp * 1e3) ? { state: "unverified" } : {
			state: "verified",
			name: _p(i.name),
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
}, M_ = class {
	epochs = [];
	beforeOff = /* @__PURE__ */ new Set();
	enter(e, t) {
		let n = this.epochs.at(-1)?.members ?? /* @__PURE__ */ new Map(), r = new Map([...t].map((e) => [e.participant, e]));
		return this.epochs.push({
			number: e,
			members: r
		}), {
			added: N_(r, n),
			removed: N_(n, r)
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
}, N_ = (e, t) => [...e.values()].filter((e) => !t.has(e.participant));
function P_(e, t, n = !1) {
	let r = t.connector && !zp(t) && {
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
var F_ = 32, I_ = v("sottovl2"), L_ = 32, R_ = 16, z_ = 12, B_ = 16384, V_ = (e) => /^vl_[\w-]{43}$/.test(e), H_ = (e) => crypto.subtle.importKey("raw", e, "AES-GCM", !1, ["encrypt", "decrypt"]).finally(() => e.fill(0));
async function U_(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(z_));
	return y(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: t
	}, e, n)));
}
async function W_(e, t, n) {
	return new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: n.slice(0, z_),
		additionalData: t
	}, e, n.slice(z_)));
}
var G_ = class e {
	token;
	id;
	room;
	wrappingKey;
	constructor(e, t, n, r) {
		this.room = e, this.token = t, this.id = n, this.wrappingKey = r;
	}
	static async parse(t, n) {
		let r = w(n);
		return r.length === 48 ? e.import("", r) : (await K_.parse(t, n)).access;
	}
	static async import(t, n) {
		let r = `vl1.${C(n.slice(0, L_))}`, i = `vl_${C(new Uint8Array(await crypto.subtle.digest("SHA-256", v(r))))}`;
		return new e(t, r, i, await H_(n.slice(L_)));
	}
	async wrap({ epoch: e, baseKey: t, senders: n }) {
		let r = B_, i = y(t, ...[...n].sort(([e], [t]) => e - t).flatMap(([e, t]) => {
			r -= v(t).length;
			let n = v(r < 0 ? "" : t);
			return [
				b(e, 2),
				b(n.length, 2),
				n
			];
		}));
		t.fill(0);
		let a = await U_(this.wrappingKey, this.bindEpoch(e), i);
		return i.fill(0), C(y(b(e, 4), a));
	}
	async unwrap(e) {
		let t = q_(e), n = await W_(this.wrappingKey, this.bindEpoch(t), w(e).slice(4)), r = new E(n), i = r.take(R_), a = /* @__PURE__ */ new Map();
		for (; r.left > 0;) a.set(r.integer(2), _p(new TextDecoder().decode(r.bytes16())));
		return n.fill(0), {
			epoch: t,
			baseKey: i,
			senders: a
		};
	}
	bindEpoch(e) {
		return y(b(e, 4), v(this.id), v(this.room));
	}
}, K_ = class e {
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
		let r = crypto.getRandomValues(new Uint8Array(F_));
		return n === 2 && r.set(I_), e.parse(t, C(r));
	}
	static async parse(t, n) {
		let r = w(n);
		if (r.length !== F_ || C(r) !== n) throw Error("e2ee: the secret of the viewer link is incomplete");
		let i = await crypto.subtle.importKey("raw", r, "HKDF", !1, ["deriveBits"]), a = async (e, n) => new Uint8Array(await crypto.subtle.deriveBits({
			name: "HKDF",
			hash: "SHA-256",
			salt: v(t),
			info: v(e)
		}, i, 8 * n)), o = I_.every((e, t) => r[t] === e), s = y(await a("sotto viewer link 1 token", L_), await a(o ? "sotto viewer link 2 key" : "sotto viewer link 1 key", R_));
		return new e(n, await G_.import(o ? "" : t, s), o ? C(s) : "");
	}
	static async open(t, n, r) {
		return e.parse(t, C(await W_(await H_(n), /* @__PURE__ */ new Uint8Array(), w(r))));
	}
	async seal(e) {
		return C(await U_(await H_(e), /* @__PURE__ */ new Uint8Array(), w(this.text)));
	}
	formatPath(e) {
		let t = `r_${e.replaceAll("-", "").slice(0, 16)}`;
		return this.keyV2 ? `/watch/${t}#key=${this.keyV2}` : `/watch/${e}#key=${this.text}`;
	}
}, q_ = (e) => new E(w(e)).integer(4), J_ = ({ participant: e, connector: t }) => t?.kind === "viewers" || V_(e), Y_ = (e) => bp(e, "viewers") || ["recorder", "viewers"].includes(xp(e).connector?.kind ?? "");
async function X_(e, t, n, r, i) {
	if (!i || n.link !== i) return { active: !1 };
	let a = t.leaves.map((e) => ({
		...e,
		member: xp(e)
	})), o = a.filter(({ index: e, member: r }) => e === t.ownLeaf || n.keep.includes(r.participant));
	if (!o.every(Y_)) return { active: !1 };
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
			member: xp(await e.inspect(c.keyPackage))
		}
	};
}
function Z_(e) {
	let t = e.filter(J_);
	return t.length <= 1 && t.every(({ participant: t, connector: n }) => V_(t) && n?.kind === "viewers" && e.some((e) => e.participant === n.admittedBy && !e.connector));
}
// src/lib/e2ee/membership.ts
var Q_ = 4096, $_ = class extends Error {
	kind;
	member;
	constructor(e, t, n = "") {
		super(t), this.member = n, this.kind = e;
	}
}, ev = class {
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
		return this.leave(), this.applicant = this.lastApplicant = await (this.lastApplicant?.renew() ?? this.mls.newApplicant(async (e) => vp(this.self, await this.hooks.prove(e)))), C(this.applicant.keyPackage);
	}
	async commit(e, t = "") {
		this.checkOrder(e.epoch);
		let n = e.create ? await this.applicant?.createGroup(pp({
			room: this.room,
			pin: this.hooks.pin(),
			epochOffset: e.epoch - 1
		})) : this.entered?.mls;
		if (!n || !e.create && e.epoch !== this.lastEpoch + 1) throw new $_("handshake", "the task does not fit the group");
		let r = nv(n), i = await X_(this.mls, n, e, this.self.participant, t);
		i.added && this.sponsored.set(t, i.added.member.connector?.key ?? "");
		let a = new Set(e.keep), o = (e, t) => J_(t) ? e === i.keptLeaf : e === n.ownLeaf || a.has(t.participant), s = [...r].filter(([e, t]) => !o(e, t)).map(([e]) => e), c = new Set([...r].filter(([e]) => !s.includes(e)).map(([, e]) => e.participant)), l = (e) => n.commit(s, [...i.added ? [i.added.keyPackage] : [], ...e.map((e) => w(e.keyPackage))]), u = [];
		for (let t of e.add) !c.has(t.participant) && await this.isAcceptable(t, i.active) && (u.push(t), c.add(t.participant));
		let d = await l(u).catch(async () => {
			let e = u;
			u = [];
			for (let t of e) await l([...u, t]).then(({ next: e }) => {
				e.erase(), u.push(t);
			}, () => void 0);
			return l(u);
		}).finally(() => e.create && n.erase());
		this.pending?.next.erase(), this.pending = d;
		let f = d.next.leaves.filter(({ index: e }) => !r.has(e) || s.includes(e));
		for (let e of f) this.signatureKeys.set(yp(e.credential).participant, e.signatureKey);
		return {
			...d,
			invited: f.map(xp),
			refused: e.add.filter((e) => !u.includes(e)).map((e) => e.participant)
		};
	}
	async applyCommit(e, t) {
		this.checkOrder(e);
		let { pending: n } = this;
		if (n && C(n.commit) === t) return this.pending = null, this.enter(e, n.next);
		if (!this.entered) throw new $_("handshake", "a commit arrived outside the group");
		return this.enter(e, await this.entered.mls.process(w(t)));
	}
	async applyWelcome(e, t) {
		if (this.checkOrder(e), !this.applicant) throw new $_("handshake", "a Welcome arrived without a KeyPackage");
		return this.enter(e, await this.applicant.join(w(t)));
	}
	leave() {
		this.entered?.mls.erase(), this.pending?.next.erase(), this.applicant?.erase(), this.applicant = this.entered = this.pending = null;
	}
	checkOrder(e) {
		if (e <= this.lastEpoch) throw new $_("rollback", `epoch ${e} does not follow epoch ${this.lastEpoch}`);
	}
	async isAcceptable({ participant: e, keyPackage: t }, n) {
		try {
			let r = await this.mls.inspect(w(t)), i = xp(r);
			return J_(i) || n && !Y_(r) || (this.isImpostor(r) && this.hooks.refusedImpostor(i), i.participant !== e || this.isImpostor(r) || !await this.hooks.mayAdd(i, r)) ? !1 : (i.connector && this.sponsored.set(e, i.connector.key), !0);
		} catch {
			return !1;
		}
	}
	isImpostor({ credential: e, signatureKey: t }) {
		let { participant: n } = yp(e), r = this.signatureKeys.get(n);
		return r !== void 0 && !V_(n) && !S(r, t);
	}
	enter(e, t) {
		try {
			return this.checkAndEnter(e, t);
		} catch (e) {
			throw t.erase(), e;
		}
	}
	checkAndEnter(e, t) {
		let { room: n, pin: r, epochOffset: i } = mp(t.groupId);
		if (Fp(r, this.hooks.pin())) throw new $_("downgrade", "the group is weaker than the meeting requires");
		if (this.checkOrder(i + t.epoch), n !== this.room || r !== this.hooks.pin() || e !== i + t.epoch) throw new $_("handshake", "the group is of another room, policy or epoch");
		let a = t.leaves.find((e) => this.isImpostor(e));
		if (a) throw new $_("impostor", "a participant has another signature key", yp(a.credential).name);
		let o = {
			number: e,
			mls: t,
			members: nv(t)
		};
		if (tv(this.entered, o, r), !Z_([...o.members.values()])) throw new $_("connector", "the leaf of a viewer link is invalid");
		for (let { participant: e, connector: t } of o.members.values()) if (t?.admittedBy === this.self.participant && this.sponsored.get(e) !== t.key) throw new $_("connector", "a connector names this client, which did not add it");
		for (let e of t.leaves) this.signatureKeys.set(yp(e.credential).participant, e.signatureKey);
		return this.leave(), this.entered = o, this.lastEpoch = e, o;
	}
};
function tv(e, { mls: t, members: n }, r) {
	let i = t.committer === null ? void 0 : n.get(t.committer);
	for (let [t, { participant: a, connector: o }] of n) {
		if (!o) continue;
		if (r === "zero-trust") throw new $_("downgrade", "a Zero-Trust group has a connector");
		let n = e?.members.get(t), s = n?.participant !== a || n.connector?.key !== o.key;
		if (i && (i.connector || s && i.participant !== o.admittedBy)) throw new $_("connector", "a connector commits, or was added by another member than its host");
	}
}
function nv({ leaves: e }) {
	let t = new Map(e.map((e) => [e.index, xp(e)]));
	if (new Set([...t.values()].map((e) => e.participant)).size < t.size) throw new $_("hidden", "two leaves name one participant");
	if (e.some((e) => e.index >= Q_)) throw new $_("handshake", "the group is too large");
	return t;
}
// src/lib/wire.ts
var rv = "sotto.v1", iv = {
	frameBytes: 65536,
	chatBytes: 2048,
	nameChars: 64,
	publications: 8,
	tracksPerRequest: 64,
	viewPixels: 16384
}, av = {
	normal: 1e3,
	goingAway: 1001,
	violation: 1008,
	tooBig: 1009,
	takenOver: 4001,
	slow: 4002,
	removed: 4003,
	expired: 4004,
	moved: 4005
}, ov = 4096, sv = class {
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
			name: _p(String(n.name ?? ""))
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
		if (v(t).length > iv.chatBytes) throw new l("too_large");
		if (gp(t) !== t || t.trim() === "") throw new l("bad_request", "the text is empty or has control characters");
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
		}), null) : (this.nonces.set(a.nonce, n ?? ""), this.nonces.size > ov && this.nonces.delete(this.nonces.keys().next().value ?? ""), {
			...a.fields,
			text: gp(o.slice(0, iv.chatBytes))
		});
	}
}, cv = 15e3, lv = 2e3, uv = .25, dv = 5e3, fv = ({ connector: e }) => e?.kind !== "viewers", pv = class {
	listed = /* @__PURE__ */ new Set();
	accounts = /* @__PURE__ */ new Map();
	services = /* @__PURE__ */ new Set();
	breakoutsOpen = !1;
	breakoutsSeenAt = -Infinity;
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
		return !!t && !this.listed.has(e.participant) && this.isCharged(t) && t.graceUsedMs > dv && this.isExcused(e);
	}
	locate(e, t) {
		let { participant: n, connector: r } = e;
		if (!fv(e)) return "here";
		if (!r && this.services.has(n)) return "unlisted";
		if (this.listed.has(n)) return "here";
		this.chargeGrace(t), this.accounts.has(n) || this.accounts.set(n, {
			departed: !1,
			graceUsedMs: t - this.breakoutsSeenAt <= cv ? 0 : Infinity
		});
		let { departed: i, graceUsedMs: a } = this.accounts.get(n);
		return a > cv ? "unlisted" : i ? "leaving" : "elsewhere";
	}
	isExcused({ participant: e, connector: t }) {
		let n = this.accounts.get(e);
		return !n || !t && this.services.has(e) ? !1 : n.graceUsedMs - (n.stalledMs ?? 0) <= cv;
	}
	isCharged({ departed: e }) {
		return !this.sendsNoCiphertext && (e || !this.breakoutsOpen);
	}
	chargeGrace(e) {
		let t = e - this.chargedAt;
		if (this.breakoutsOpen && (this.breakoutsSeenAt = e), t <= 0) return;
		this.chargedAt = e;
		let n = this.signaling === "interrupted" ? 0 : this.isBusy || this.signaling === "late" ? uv : 1;
		for (let [e, r] of this.accounts) this.listed.has(e) ? r.graceUsedMs = Math.max(0, Math.min(r.graceUsedMs, cv) - t) : this.isCharged(r) ? (r.graceUsedMs += t, r.stalledMs = (r.stalledMs ?? 0) + t - Math.min(t, lv) * n) : this.breakoutsOpen && !r.departed && r.graceUsedMs > cv && r.graceUsedMs - (r.stalledMs ?? 0) <= cv && (r.stalledMs = (r.stalledMs ?? 0) - (r.graceUsedMs - cv), r.graceUsedMs = cv);
	}
}, mv = 1e4, hv = class {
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
			setTimeout(() => e(!1), mv), this.request("ping", {}).then(() => e(!0), () => void 0);
		}).then(async (e) => {
			await this.settle(), e || this.unanswered++, this.completed++, this.isRunning = !1;
		}).catch(() => void 0));
	}
}, gv = class {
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
		}).catch((e) => D("message dropped", String(e)));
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
}, _v = 5e3, vv = 1e3, yv = class {
	frames;
	consent;
	changed;
	firstEpoch = Infinity;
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
		r && (clearTimeout(this.drainTimer), this.drainTimer = void 0, this.acceptsPlaintext = !0, this.consent.requirePlaintext(n.map((e) => e.kind)), await this.frames.acceptPlaintext(!0)), this.sendsPlaintext && (this.sendEpoch = Math.max(this.sendEpoch, t)), e === "execute" && (this.sendsPlaintext = r, this.sendEpoch = Math.max(this.sendEpoch, t), !r && this.acceptsPlaintext && (this.drainTimer ??= setTimeout(() => void this.endPlaintext().then(this.changed), vv))), !r && !this.sendsPlaintext && this.consent.requirePlaintext(null), await this.applySendMode();
	}
	async endPlaintext() {
		clearTimeout(this.drainTimer), this.drainTimer = void 0;
		let e = +!!this.acceptsPlaintext;
		this.pendingRefusals += e, this.acceptsPlaintext = this.sendsPlaintext = !1, this.consent.requirePlaintext(null), await Promise.all([this.frames.acceptPlaintext(!1), this.applySendMode()]), this.pendingRefusals -= e;
	}
	entered(e) {
		(e !== this.lastEpoch + 1 || this.firstEpoch === Infinity) && (this.firstEpoch = e), this.lastEpoch = e;
		let t = setTimeout(() => {
			this.switchTimers.delete(t), this.sendEpoch >= e || (this.sendEpoch = e, this.mode === "encrypted" && this.consent.requirePlaintext(null), this.applySendMode().then(this.changed));
		}, _v);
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
}, bv = 75e3, xv = /* @__PURE__ */ new Uint8Array(), Sv = (e) => e.exportSecret("sotto viewer link 1", xv, 16), Cv = (e) => [...e?.members.values() ?? []].find(J_)?.participant, wv = class {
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
	async revoke(e = Cv(this.hooks.currentEpoch()) ?? this.heldId) {
		if (!e) return;
		await this.hooks.request("viewerLink", {
			link: e,
			revoke: !0
		}), this.revoked.add(e), this.secret?.id === e && (this.secret = null);
		let t = () => this.hooks.currentEpoch() !== null && Cv(this.hooks.currentEpoch()) !== e;
		if (await this.hooks.waitFor(t), !t()) throw new l("viewer_link_stays");
	}
	hasRevoked(e) {
		return this.revoked.has(e);
	}
	handle(e) {
		e.type === "left" && V_(e.participant) && (this.endedId = e.participant), e.type === "closing" && (this.isInterrupted = this.keepUntil === Infinity && this.heldId !== this.endedId);
	}
	async wrapKeys(e, t) {
		let { secret: n } = this, r = t.leaves.map((e) => [e.index, xp(e)]);
		if (!n || !r.some(([, e]) => e.participant === n.id)) return {};
		let i = new Map(r.filter(([, e]) => !J_(e)).map(([e, { name: t }]) => [e, t]));
		return {
			viewerKey: await n.access.wrap({
				epoch: e,
				baseKey: await t.exportSecret("SFrame 1.0 Base Key", xv, 16),
				senders: i
			}),
			linkSecret: await n.seal(await Sv(t))
		};
	}
	async enter(e, t, n = "") {
		let r = Cv(e);
		if (r === void 0 || r !== this.secret?.id) {
			if (this.keepUntil === Infinity && (this.keepUntil = t ? 0 : Date.now() + bv), r === void 0 || this.revoked.has(r)) return;
			let i = await K_.open(this.room, await Sv(e.mls), n).catch(() => null);
			if (i?.id !== r) return this.hooks.alarm({
				kind: "key",
				name: ""
			});
			this.secret = i;
		}
		this.keepUntil = Infinity, this.isResumed = !1;
	}
	async restore(e) {
		try {
			let [t = "", n, r] = sessionStorage.getItem(this.storageKey)?.split(" ") ?? [];
			if (sessionStorage.removeItem(this.storageKey), !t || (this.secret = await K_.parse(this.room, t), this.keepUntil = Number(n) || 0, this.isResumed = e && r === "true" && this.heldId !== "", !this.isResumed)) return;
			this.keepUntil = Date.now() + bv, this.hooks.request("viewerLink", { link: this.heldId }).catch(() => this.isResumed = !1);
		} catch {}
	}
	close() {
		let { heldId: e, secret: t, storageKey: n } = this;
		if (this.secret = null, e && t) try {
			let e = `${t.text} ${Math.min(this.keepUntil, Date.now() + bv)} ${this.isInterrupted}`;
			sessionStorage.setItem(n, e), setTimeout(() => sessionStorage.getItem(n) === e && sessionStorage.removeItem(n), bv);
		} catch {}
	}
	get storageKey() {
		return `sotto.viewerLink.${this.room}`;
	}
	async findOrCreate() {
		let { hooks: e } = this, t = () => this.heldId !== "" && Cv(e.currentEpoch()) === this.heldId;
		if (await e.waitFor(() => e.status().mode === "fallback" || e.currentEpoch() !== null), await e.waitFor(() => !this.isResumed || this.heldId === ""), Cv(e.currentEpoch()) === void 0 && (this.checkGroup(), await this.requestLink(), await e.waitFor(() => t() || e.currentEpoch()?.mls.leaves.every(Y_) === !1)), t() && this.secret) return this.secret.formatPath(this.room);
		throw this.heldId && await this.revoke(this.heldId).catch(() => void 0), this.checkGroup(), new l("viewer_link_pending");
	}
	async requestLink() {
		let e = await K_.generate(this.room, this.version);
		Cv(this.hooks.currentEpoch()) === void 0 && (this.secret = e, this.keepUntil = Date.now() + bv, await this.hooks.request("viewerLink", { link: e.id }).catch((t) => {
			if (u(t).code !== "conflict" || this.hooks.status().mode === "fallback") throw this.secret === e && (this.secret = null), t;
		}));
	}
	checkGroup() {
		let { pin: e, mode: t } = this.hooks.status(), n = this.hooks.currentEpoch();
		if (e === "zero-trust") throw new l("viewer_link_zero_trust");
		if (t === "fallback") throw new l("viewer_link_unencrypted");
		if (!n) throw new l("viewer_link_pending");
		if (!n.mls.leaves.every(Y_)) throw new l("viewer_link_outdated");
	}
}, Tv = 6e4, Ev = 15e3, Dv = 5e3, Ov = 1e3, kv = [
	"policy",
	"client",
	"whip",
	"whep",
	"recording",
	"telephone"
], Av = /* @__PURE__ */ new Uint8Array(), jv = (e) => e.exportSecret("sotto chat history 1", Av, 16), Mv = class {
	frames;
	text;
	consent;
	streaming;
	telephones;
	connectors;
	viewerLinks;
	chatKeys = new Fm();
	store;
	hooks;
	membership;
	transitions;
	identities;
	alarmReporter;
	rosterWatch = new pv();
	keyHolders = new M_();
	shownHolders = "[]";
	withholdsCiphertext = !1;
	isCatchingUp = !1;
	frameWatch = new l_();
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
		this.store = t, this.hooks = r, this.alarmReporter = new Om(r.request), this.consent = new np(a, "recorder"), this.streaming = new np(a, "streaming"), this.telephones = new ip(a), this.frames = e.createFrames({
			report: (e) => this.checkFrames(e),
			videoChanged: () => t.dispatch({ type: "receivers" }),
			unencryptable: r.unencryptable,
			failed: r.workerFailed
		}), this.signalingCheck = new hv(r.request, () => this.queue.then(() => this.frames.confirmTransforms())), this.transitions = new yv(this.frames, r.sendConsent, () => this.publish()), r.sendConsent.onChange(() => void this.transitions.applySendMode()), this.identities = new j_(r.identity, i, () => this.enqueue(async () => {})), this.connectors = new e_(i, a, {
			identity: r.identity,
			sendConsent: r.sendConsent,
			alarm: (e) => this.alarm(e),
			changed: () => this.enqueue(async () => {}),
			remove: (e) => this.send(r.request("moderate", {
				action: "remove",
				participant: e
			})),
			withEpoch: (e) => this.withEpoch(e)
		}), this.membership = new ev(e.mls, i, {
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
		}), this.viewerLinks = new wv(n, {
			request: r.request,
			currentEpoch: () => this.membership.current,
			status: () => t.get().encryption,
			waitFor: (e) => this.waitFor(e),
			alarm: (e) => this.alarm(e)
		});
		let s = new sv(this.chatKeys, {
			sendEpoch: (e) => this.chatEpoch(e === "whiteboard" && t.get().encryption.policy !== "off"),
			keysSettled: () => this.waitFor(() => this.membership.current !== null),
			plaintextAllowed: async (e) => (await this.queue, this.pin === "" && (!e || this.transitions.mode === "fallback")),
			alarm: (e) => this.alarm(e)
		});
		this.text = new gv(s, r.request, () => t.get());
	}
	start(e) {
		this.rosterTimer = setInterval(() => {
			this.checkRoster(), this.checkSignaling();
		}, Ov), this.followSlots(), this.noteRoster(), this.enqueue(() => this.follow(e));
		let { role: t, me: n, people: r } = this.store.get();
		this.enqueue(() => this.viewerLinks.restore(t === "host" && !r.some((e) => e.broadcast || e.role === "host" && e.id !== n && Sm(e)))), this.enqueue(() => this.offerKeyPackage());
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
				}), setTimeout(() => this.enqueue(() => this.offerKeyPackage()), Dv);
				return;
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
			D("e2ee failed", String(e)), this.alarm(e instanceof $_ ? {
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
		e.catch((e) => D("e2ee request refused", u(e).code));
	}
	async follow(e) {
		if (await this.raisePin(Lp(e)), e.epoch < (this.state?.epoch ?? 0)) throw new $_("rollback", `the state names epoch ${e.epoch}`);
		(Fp(Lp(e), this.pin) || this.pin !== "" && e.fallback.length > 0) && this.alarm({
			kind: "downgrade",
			name: ""
		}), this.state = this.pin === "" ? {
			...e,
			fallback: Nv(e)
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
		Fp(this.pin, e) && (this.update({ set: { pin: e } }), await this.transitions.endPlaintext());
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
		}).catch((e) => this.closed || this.hooks.failed(`e2ee.key: ${u(e).code}`));
	}
	async commit(e) {
		let { commit: t, welcome: n, next: r, refused: i, invited: a } = await this.membership.commit(e, this.viewerLinks.heldId);
		this.logChanges(this.keyHolders.invite(a), []);
		let o = i.filter((e) => this.connectors.isDeferred(e)), s = {
			commit: C(t),
			welcome: n ? C(n) : "",
			chatKeys: n && !e.omitChatKeys ? await this.chatKeys.wrap(await jv(r)) : ""
		}, c = await this.viewerLinks.wrapKeys(e.epoch, r);
		for (let t = !0; t;) {
			let n = { ...s }, r = Tv - (c.viewerKey?.length ?? 0);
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
			throw t instanceof $_ && t.kind === "rollback" || this.send(this.hooks.request("e2ee.reset", { epoch: e })), t;
		}), { mls: o, members: s } = a;
		this.identities.noteLeaves(o.leaves);
		let c = this.connectors.certifications.verify(o.leaves, this.lastEpoch === 0);
		!i && this.store.get().encryption.log.length > 0 && this.update({ log: [{
			at: Date.now(),
			kind: "restarted",
			name: ""
		}] });
		let { added: l, removed: u } = this.keyHolders.enter(e, s.values());
		this.telephones.noteEpoch(s.values(), performance.now()), this.lastEpoch = e, this.logChanges(l, u), await c, this.connectors.certifications.retain(this.keyHolders.list()), this.checkRoster(), this.chatKeys.add(e, await o.exportSecret("sotto chat 1", Av, 16)), n && await this.chatKeys.unwrap(await jv(o), n, e).catch(() => this.alarm({
			kind: "message",
			name: ""
		})), await this.hooks.entered?.(a, (e) => this.alarm(e)), await this.viewerLinks.enter(a, i, r), await this.frames.addEpoch({
			epoch: e,
			ownLeaf: o.ownLeaf,
			baseKey: await o.exportSecret("SFrame 1.0 Base Key", Av, 16),
			senders: new Map([...s].map(([e, t]) => [e, t.participant]))
		}), D("e2ee epoch", e), await this.transitions.entered(e);
	}
	logChanges(e, t) {
		let n = (e) => ["elsewhere", "unlisted"].includes(this.rosterWatch.locate(e, performance.now()));
		this.update({ log: [...t.map((e) => P_("removed", e)), ...e.map((e) => P_("added", e, n(e)))] }), this.checkRoster();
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
		let t = performance.now() + Ev;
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
			let n = c_(t).filter(({ source: e }) => e === "camera" || e === "screen");
			this.frames.setVideoOwners(new Map(n.map((e) => [e.mid, e])));
		});
	}
	checkFrames(e) {
		let t = this.store.get(), { people: n, link: r } = t, i = c_(t), { completed: a, unanswered: o } = this.signalingCheck, s = this.frameWatch.observe(r === "open" ? e : [], (e) => i.filter((t) => t.mid === e), a, o);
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
			code: e ? Sp(e.mls.authenticator) : "",
			members: [...e?.members.values() ?? []].map((e) => this.describe(e)),
			identityService: this.identities.service
		} });
		for (let e of this.waiting.splice(0)) e();
		this.hasStarted || t === "starting" || this.closed || (this.hasStarted = !0, this.hooks.started());
	}
	alarm(e) {
		D("e2ee alarm", e.kind), this.update({ alarm: e }), this.closed || this.alarmReporter.report(e.kind, performance.now());
	}
	update(e) {
		this.closed || this.store.dispatch({
			type: "encryption",
			update: e
		});
	}
};
function Nv({ fallback: e }) {
	return Array.from(e.slice(0, 16), (e) => ({
		kind: kv.find((t) => t === e?.kind) ?? "policy",
		name: typeof e?.name == "string" ? e.name : ""
	}));
}
// src/lib/e2ee/withholding.ts
function Pv(e, t) {
	let n = !1, r, i = () => {
		let a = e.get().consent.pending.length > 0;
		a !== n && (n = a, t("withhold", { withheld: a }).catch((e) => {
			let { code: t, retryAfterMs: a } = u(e);
			D("withhold refused", t), t === "rate_limited" && (n = null, clearTimeout(r), r = setTimeout(i, a || 1e3));
		}));
	}, a = e.subscribe(i);
	return () => {
		a(), clearTimeout(r);
	};
}
// src/lib/filekey.ts
var Fv = (e) => `recording file key ${e}`, Iv = [rv, "sotto.keepalive"], Lv;
function Rv(e) {
	let t = Lv;
	if (!(t?.socket.url !== e || t.socket.readyState > WebSocket.OPEN)) return Lv = void 0, t;
}
// src/lib/meeting/keepalive.ts
var zv = 200, Bv = 6, Vv = 2e4, Hv = [
	150,
	300,
	1500,
	3500
], Uv = 6e3, Wv = class {
	seen = !1;
	intervalMs = 0;
	openMs = Infinity;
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
		return Math.min((Hv[e] ?? Infinity) + 2 * this.openMs, Uv);
	}
	restart(e) {
		this.stop(), this.keepsSocket = void 0, this.intervalMs <= 0 || (this.seen = !0, this.doublings > 0 && Date.now() - this.changedAt > Vv && this.adjustTolerance(-1), this.timer = setTimeout(() => {
			this.timer = setTimeout(() => {
				D("keepalive overdue"), this.adjustTolerance(1), this.openSpare(0);
			}, zv * 2 ** this.doublings - zv / 2 + e);
		}, this.intervalMs + zv / 2));
	}
	expectFrame(e, t) {
		this.intervalMs > 0 || (this.keepsSocket = t, this.spare || (this.stop(), this.timer = setTimeout(() => this.openSpare(0), e)));
	}
	stop() {
		clearTimeout(this.timer), this.spare?.close(1e3), this.spare = null;
	}
	adjustTolerance(e) {
		this.doublings = Math.min(this.doublings + e, Bv), this.changedAt = Date.now();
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
}, Gv = /* @__PURE__ */ new Map([
	[av.takenOver, "replaced"],
	[av.violation, "refused"],
	[av.removed, "removed"],
	[av.expired, "expired"],
	[av.goingAway, "expired"]
]), Kv = 6e3, qv = 15e3, Jv = 10, Yv = 3, Xv = [1500, 3500], Zv = 3e3, Qv = 200, $v = 2e3, ey = 2e3, ty = 1e3, ny = [0, 100], ry = 5e3, iy = 64, ay = [
	300,
	1e3,
	2e3,
	4e3
], oy = /* @__PURE__ */ new Set([
	"network",
	"internal",
	"rate_limited",
	"too_many",
	"unavailable"
]), sy = [1012, av.moved];
function cy(e, t) {
	let n = ay[Math.min(e, ay.length - 1)] ?? 0;
	return Math.round(n * (.8 + .4 * t()));
}
function ly(e, t) {
	let n = ny[e];
	return n === void 0 ? cy(e - ny.length, t) : Math.round(n * (.5 + t()));
}
function uy(e) {
	return e.retryAfterMs > 0 || oy.has(e.code);
}
var dy = class {
	url;
	handler;
	random;
	state = "idle";
	socket = null;
	replaced = null;
	seat = null;
	lastSeq = 0;
	nextId = 1;
	pending = /* @__PURE__ */ new Map();
	spreadMs = 0;
	awaitingTurn = !1;
	droppedAt = 0;
	resumedAt = -Infinity;
	attempt = 0;
	timeouts = 0;
	roundTripMs = 0;
	received = 0;
	probeDeadline = 0;
	failedProbes = 0;
	overdueTimer;
	retryTimer;
	attemptTimer;
	heartbeatTimer;
	keepalive = new Wv({
		open: () => new WebSocket(this.url, Iv),
		replace: (e) => this.dropped(0, e)
	});
	constructor(e, t, n = Math.random) {
		this.url = e, this.handler = t, this.random = n;
	}
	join(e, t = Kv) {
		return new Promise((n, r) => {
			this.state = "joining";
			let i = (e) => {
				r(e), this.close();
			}, a = this.nextId++, o = {
				body: {
					...e,
					type: "join",
					version: 1
				},
				resolve: (e) => {
					let t = e;
					this.seat = t, this.enter();
					try {
						this.handler.joined(t);
					} catch (e) {
						return r(e instanceof l ? e : new l("media", String(e))), this.leave();
					}
					n(t);
				},
				reject: i
			};
			this.pending.set(a, o), this.connect(t, {
				opened: () => this.send(a, o),
				failed: (e) => i(new l("network", "", sy.includes(e) ? 100 : 0))
			});
		});
	}
	request(e, t) {
		return new Promise((n, r) => {
			if (this.state !== "open" && this.state !== "resuming") {
				r(new l("session_gone"));
				return;
			}
			if (this.pending.size >= iy) {
				r(new l("rate_limited"));
				return;
			}
			let i = {
				body: {
					...t,
					type: e
				},
				resolve: n,
				reject: r
			}, a = this.nextId++;
			this.pending.set(a, i), this.state === "open" && this.send(a, i), this.hurry(), this.watchRequests();
		});
	}
	nudge() {
		if (this.awaitingTurn) return this.hurry();
		this.state === "resuming" ? (clearTimeout(this.retryTimer), this.resume()) : this.probe();
	}
	probe(e = Zv) {
		this.ping(Math.min(this.extendTimeout(e) * 2 ** this.failedProbes, this.heartbeatMs));
	}
	checkPath(e) {
		if (this.state !== "open") return;
		this.probe();
		let t = Math.min(this.roundTripMs, this.keepalive.openMs / Yv);
		this.keepalive.expectFrame(Qv + 2 * t, e && (async () => await e() ? (this.probeDeadline = 0, this.probe(), !0) : !1));
	}
	extendTimeout(e) {
		return Math.max(e, Math.min(Jv * this.roundTripMs, qv));
	}
	get heartbeatMs() {
		return this.seat?.heartbeatMs || 1e4;
	}
	drop() {
		this.state === "open" && this.dropped(0);
	}
	leave(e = !1) {
		this.socket?.readyState === WebSocket.OPEN && this.socket.send(JSON.stringify({
			id: this.nextId++,
			type: "leave",
			...e && { returning: e }
		})), this.close();
	}
	close() {
		this.state = "closed", this.detach(1e3), clearTimeout(this.retryTimer), clearTimeout(this.overdueTimer);
		let e = new l("session_gone"), t = [...this.pending.values()];
		this.pending.clear();
		for (let n of t) n.reject(e);
	}
	connect(e, t, n) {
		n || this.detach(1e3);
		let r = this.state === "joining" ? Rv(this.url) : void 0, i;
		try {
			i = n ?? r?.socket ?? new WebSocket(this.url, Iv);
		} catch {
			t.failed(0);
			return;
		}
		this.socket = i;
		let a = (e, n) => {
			D("ws ended", `${e} ${n}`), this.detach(1e3), this.state === "open" ? this.dropped(n) : t.failed(n);
		}, o = (e) => {
			clearTimeout(this.attemptTimer), this.attemptTimer = setTimeout(() => {
				this.timeouts++, a("timeout", 0);
			}, e);
		}, s = () => {
			o(this.state === "joining" ? qv : this.extendTimeout(Kv)), t.opened(i);
		};
		if (i.onmessage = (e) => {
			let t = this.receive(String(e.data));
			t === "" ? this.socket === i && this.state === "open" && this.keepalive.restart(Math.min(this.spreadMs, ry) * this.random()) : a(t, 0);
		}, i.onclose = (e) => a("closed", e.code), n) return s();
		let c = (e) => {
			this.keepalive.addOpenTime(e), this.roundTripMs = e / Yv, s();
		};
		if (r && i.readyState === WebSocket.OPEN) return c(r.openMs);
		let l = r?.startedAt ?? Date.now();
		i.onopen = () => c(Date.now() - l), o(e);
	}
	getResumeOpenTimeout() {
		if (!this.keepalive.seen) return this.extendTimeout(Xv[this.timeouts] ?? Kv);
		let e = this.keepalive.getOpenTimeout(this.timeouts);
		return this.timeouts < ny.length ? e : this.extendTimeout(e);
	}
	closeReplaced() {
		this.replaced?.close(1e3), this.replaced = null;
	}
	detach(e, t = !1) {
		this.keepalive.stop(), this.keepalive.intervalMs = 0, this.closeReplaced(), clearTimeout(this.attemptTimer), clearTimeout(this.heartbeatTimer);
		let n = this.socket;
		if (this.socket = null, n) {
			n.onopen = n.onmessage = n.onclose = n.onerror = null, t ? this.replaced = n : n.close(e);
			for (let [e, t] of this.pending) t.body === null && this.pending.delete(e);
		}
	}
	enter() {
		clearTimeout(this.attemptTimer), this.closeReplaced(), this.state = "open", this.beat();
	}
	dropped(e, t) {
		this.detach(1e3, !!t);
		let n = Gv.get(e);
		if (n) return this.end(n);
		if (this.state = "resuming", this.droppedAt = Date.now(), this.timeouts = 0, this.droppedAt - this.resumedAt > ty && (this.attempt = 0), t) return this.handler.status("resuming"), this.resume(t);
		if (this.awaitingTurn = !0, this.spreadMs <= 0 || this.pending.size > 0) return this.hurry();
		this.retryTimer = setTimeout(() => this.hurry(), Math.min(this.spreadMs, ry) * (1 + 7 * this.random()) / 8);
	}
	hurry() {
		this.awaitingTurn && this.state === "resuming" && (this.awaitingTurn = !1, this.handler.status("resuming"), this.retryLater());
	}
	retryLater(e = 0) {
		let t = this.seat;
		if (!t || this.state !== "resuming") return;
		let n = Math.max(e, ly(this.attempt++, this.random));
		if (Date.now() + n - this.droppedAt > t.resumeWindowMs) return this.end("expired");
		clearTimeout(this.retryTimer), n === 0 ? this.resume() : this.retryTimer = setTimeout(() => this.resume(), n);
	}
	resume(e) {
		let t = this.seat;
		t && this.state === "resuming" && this.connect(this.getResumeOpenTimeout(), {
			opened: (e) => {
				let n = this.nextId++;
				this.pending.set(n, {
					body: null,
					resolve: (e) => {
						this.enter(), this.resumedAt = Date.now(), D("signaling resumed", `${this.lastSeq} to ${e.seq}`);
						for (let [e, t] of this.pending) this.send(e, t);
						this.handler.status("open"), this.handler.resumed?.(e);
					},
					reject: (e) => {
						D("resume refused", e.code), this.detach(1e3), e.code === "unavailable" && e.retryAfterMs > 0 && e.retryAfterMs < 1e3 && (this.attempt = Math.min(this.attempt, ny.length)), uy(e) ? this.retryLater(e.retryAfterMs) : this.end("expired");
					}
				}), e.send(JSON.stringify({
					id: n,
					type: "resume",
					version: 1,
					session: t.session,
					resumeToken: t.resumeToken,
					lastSeq: this.lastSeq
				}));
			},
			failed: (e) => {
				let t = Gv.get(e);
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
		return t.type === "keepalive" ? (this.keepalive.intervalMs = Number(t.nextMs) || 0, "") : (this.received++, t.re === void 0 ? t.seq === void 0 || this.state !== "open" ? "unexpected frame" : (t.seq === 0 && (t.type === "whiteboard" || t.type === "reaction") && this.handler.event(t), t.seq <= this.lastSeq ? "" : t.seq === this.lastSeq + 1 ? (this.lastSeq = t.seq, this.handler.event(t), "") : "gap") : (this.reply(t.re, t), ""));
	}
	reply(e, t) {
		let n = this.pending.get(e);
		if (n) {
			if (this.pending.delete(e), t.type === "error") {
				let e = t.error;
				n.reject(new l(e?.code ?? "internal", e?.message, e?.retryAfterMs ?? 0, e?.cause));
			} else n.resolve(t);
		}
	}
	send(e, t) {
		this.socket?.send(JSON.stringify({
			...t.body,
			id: e
		}));
	}
	beat() {
		clearTimeout(this.heartbeatTimer), this.probeDeadline = 0, this.heartbeatTimer = setTimeout(() => this.ping(this.heartbeatMs), this.heartbeatMs);
	}
	watchRequests() {
		if (this.overdueTimer !== void 0) return;
		let e = [...this.pending].filter(([, e]) => e.body !== null).map(([e]) => e);
		e.length !== 0 && (this.overdueTimer = setTimeout(() => {
			this.overdueTimer = void 0, e.some((e) => this.pending.has(e)) && this.probe(ey), this.watchRequests();
		}, $v));
	}
	ping(e) {
		let t = this.socket;
		if (this.state !== "open" || !t || this.probeDeadline !== 0 && this.probeDeadline <= Date.now() + e) return;
		let n = this.nextId++, r = Date.now(), i = () => {
			this.roundTripMs = Date.now() - r, this.failedProbes = 0, this.beat();
		};
		this.pending.set(n, {
			body: null,
			resolve: (e) => {
				this.spreadMs = e.resumeSpreadMs ?? 0, i();
			},
			reject: i
		}), t.send(JSON.stringify({
			id: n,
			type: "ping",
			lastSeq: this.lastSeq
		}));
		let a = () => {
			let t = this.received;
			clearTimeout(this.heartbeatTimer), this.probeDeadline = Date.now() + e, this.heartbeatTimer = setTimeout(() => {
				if (this.received !== t) return a();
				this.failedProbes++, this.dropped(0);
			}, e);
		};
		a();
	}
}, fy = 1e4, py = 4e3, my = 100, hy = class {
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
	wait() {
		return this.knock(), this.over;
	}
	skip() {
		this.end("");
	}
	leave() {
		this.end(new l("interrupted"));
	}
	async knock() {
		let e;
		try {
			e = await this.hooks.token();
		} catch (e) {
			return this.again(u(e));
		}
		if (this.ended) return;
		let t = new WebSocket(this.url, rv);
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
		}, t.onmessage = (e) => this.receive(JSON.parse(String(e.data))), t.onclose = () => this.again(new l("network")), this.openTimer = setTimeout(() => this.again(new l("network")), Math.min(py * 2 ** this.tries, qv)), this.heard = !0, this.beat(t, 2);
	}
	beat(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(() => {
			if (!this.heard) return this.again(new l("network"));
			this.heard = !1, e.readyState === WebSocket.OPEN && e.send(JSON.stringify({
				id: t,
				type: "ping"
			})), this.beat(e, t + 1);
		}, fy);
	}
	receive(e) {
		if (this.heard = !0, e.type === "error") return this.again(new l(e.error.code, e.error.message, e.error.retryAfterMs));
		this.tries = 0, e.type === "knock.ok" && (this.resumeToken = e.resumeToken, this.unencrypted = e.mayJoin ? "host" : e.unencrypted ? "guest" : ""), e.type === "lobby" && (D("lobby", e.state), e.state === "waiting" ? this.hooks.waiting(e.hosted, this.unencrypted) : e.state === "admitted" ? this.end(e.pass ?? "") : this.end(new l(e.state === "closed" ? "room_closed" : e.state === "ended" ? "meeting_ended" : "turned_away")));
	}
	again(e) {
		if (!this.ended) {
			if (this.drop(), e.code === "conflict") return this.end("");
			if (!uy(e) || this.tries >= my) return this.end(e);
			this.hooks.disconnected(), this.timer = setTimeout(() => void this.knock(), Math.max(e.retryAfterMs, ly(this.tries++, Math.random)));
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
}, gy = 250, _y = 750, vy = 3, yy = class {
	flow = 0;
	arrivedAt = -Infinity;
	stopped = !1;
	counted = 0;
	get hasStopped() {
		return this.stopped;
	}
	update(e, t) {
		let n = t - this.arrivedAt >= _y;
		return e ? (this.flow = n ? 1 : this.flow + 1, this.arrivedAt = t, this.stopped = !1, !1) : !n || this.flow < vy ? !1 : (this.flow = 0, this.stopped = !0);
	}
	async hasReturned(e) {
		let t = this.counted;
		return await by(e) > t || !this.stopped;
	}
	async watch(e, t) {
		let n = "";
		for (; e.signalingState !== "closed";) {
			let r = [n, this.counted];
			n = e.getReceivers().flatMap((e) => e.getSynchronizationSources?.()[0]?.rtpTimestamp ?? []).join(), this.counted = n === r[0] ? await by(e) : NaN, this.update(n !== r[0] || this.counted > r[1], performance.now()) && t(), await new Promise((e) => setTimeout(e, gy));
		}
	}
};
async function by(e) {
	let t = 0;
	return (await e.getStats().catch(() => void 0))?.forEach((e) => {
		e.type === "candidate-pair" && (t += (e.bytesReceived ?? 0) + (e.responsesReceived ?? 0));
	}), t;
}
// src/lib/e2ee/unsignaled.ts
function xy(e, t) {
	if (navigator.userAgent.includes("Firefox/")) return e;
	let n = t.filter(({ currentDirection: e }) => e === "recvonly").map(({ mid: e }) => `a=mid:${e}`);
	return e.split(/(?<=\n)(?=m=)/).map((e) => {
		let [t = "", ...r] = e.split(/\r?\n/).filter((e) => /^a=mid/i.test(e));
		return n.includes(t) && r.length === 0 ? e : e.replace(/(?<=\n)a=ssrc[^\n]*\n?/gi, "");
	}).join("");
}
// src/lib/serveraddress.ts
var Sy = 1e3, Cy = class {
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
			this.update(t.get(n?.remoteCandidateId ?? "")), await new Promise((e) => setTimeout(e, Sy));
		}
	}
	update(e) {
		if (!e || this.stopped.signal.aborted) return;
		let t = this.current;
		this.current = `${e.address ?? ""}:${e.port ?? 0}`, t !== "" && t !== this.current && (D("server address changed", this.current), this.moved());
	}
}, wy = 2e3, Ty = 1e5, Ey = .3, Dy = 3, Oy = 30, ky = 150, Ay = 1e4, jy = class {
	congested = 0;
	hold = Oy;
	remaining = 0;
	get maxBitrate() {
		return this.remaining > 0 ? Ay : void 0;
	}
	update({ availableOutgoingBitrate: e = Infinity, currentRoundTripTime: t = 0 }) {
		this.remaining > 0 ? this.remaining = e > 2 * Ty ? 0 : this.remaining - 1 : (this.congested = e < Ty && t > Ey ? this.congested + 1 : 0, this.congested < Dy || (this.congested = 0, this.remaining = this.hold, this.hold = Math.min(2 * this.hold, ky)));
	}
	async watch(e, t, n) {
		for (; e.signalingState !== "closed";) {
			let e = this.maxBitrate, r = [...(await t()?.getStats().catch(() => void 0))?.values() ?? []].find((e) => e.availableOutgoingBitrate !== void 0);
			this.update(r ?? {}), this.maxBitrate !== e && n(), await new Promise((e) => setTimeout(e, wy));
		}
	}
}, My = 2e3, Ny = class {
	pc;
	hooks;
	stream = new MediaStream();
	sections = /* @__PURE__ */ new Map();
	wanted = /* @__PURE__ */ new Map();
	serverAddress;
	audioLimit = new jy();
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
			...t.frames && me
		}), this.serverAddress = new Cy(this.pc, () => t.serverMoved()), this.audioLimit.watch(this.pc, () => this.sender("microphone"), () => void this.after(() => this.limitAudio())), this.watchCamera(), this.pc.oniceconnectionstatechange = () => {
			this.pc.iceConnectionState === "connected" && this.serverAddress.start(), D("ice", this.pc.iceConnectionState), t.iceState(this.pc.iceConnectionState);
		}, this.pc.ontrack = ({ receiver: e, transceiver: n }) => t.frames?.attachReceiver(e, n.mid ?? ""), this.pc.onconnectionstatechange = () => {
			D("connection", this.pc.connectionState), this.pc.connectionState === "connected" && t.iceState("connected"), this.pc.getReceivers()[0]?.transport?.state === "failed" && t.failed();
		};
	}
	async answer(e) {
		let t = "";
		return await this.after(async () => {
			e.iceServers && this.setIceServers(e.iceServers);
			let n = this.hooks.frames ? xy(e.sdp, this.pc.getTransceivers()) : e.sdp;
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
	demand(e, t) {
		return this.after(async () => {
			this.wanted.set(e, t);
			for (let [t, n] of this.sections) n.track === e && await this.tune(t);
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
			D("setConfiguration refused", String(e));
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
		e && t && n && n.maxBitrate !== r && (D("audio limit", r ?? "none"), Object.assign(n, { maxBitrate: r }), await e.setParameters(t).catch((e) => D("setParameters refused", String(e))));
	}
	async watchCamera() {
		for (; this.pc.signalingState !== "closed";) {
			let e = this.sender("camera"), [t, n] = e?.track ? e.getParameters().encodings ?? [] : [], r = n && await e?.getStats().catch(() => void 0), i = t && r && Gf(r.values(), t);
			i?.height !== this.reducedCamera?.height && (this.reducedCamera = i, this.after(() => this.tune("camera"))), await new Promise((e) => setTimeout(e, My));
		}
	}
	async tune(e) {
		let t = this.sender(e);
		if (e === "microphone") return this.limitAudio();
		if (!t || e === "screen-audio") return;
		let n = t.getParameters(), r = n.encodings ?? [];
		if (r.length === 0) return;
		let { width: i = 0, height: a = 0 } = this.reducedCamera ?? t.track?.getSettings() ?? {}, o = this.wanted.get(this.sections.get(e)?.track ?? ""), s = Uf(e, r.length, {
			width: i,
			height: a
		}, o, zf.get(t.track));
		r.forEach((e, n) => Object.assign(e, s[n], t.track ? {} : { active: !1 }));
		let c = this.hooks.modeFor(e);
		c && r.length === 1 && Object.assign(r[0], { scalabilityMode: c }), e === "screen" && (n.degradationPreference = "maintain-resolution");
		try {
			await t.setParameters(n);
		} catch (e) {
			D("setParameters refused", String(e));
		}
	}
	after(e) {
		let t = this.chain.then(e);
		return this.chain = t.catch(() => void 0), Promise.race([t, this.ended]);
	}
}, Py = 12e3, Fy = 5e3, Iy = 2e3, Ly = 6, Ry = class {
	hooks;
	connected = !1;
	wasConnected = !1;
	asking = !1;
	asks = 0;
	grantedAt = -Infinity;
	serverState;
	timer;
	stopped = !1;
	constructor(e) {
		this.hooks = e;
	}
	ice(e) {
		if (!this.stopped) switch (e) {
			case "checking":
				this.wasConnected || this.later(Py);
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
		let t = this.grantedAt + Iy - performance.now();
		t > 0 ? setTimeout(() => this.askIf(e), t) : e() && this.ask();
	}
	ask() {
		this.asking || this.stopped || (this.asking = !0, D("ask for ICE restart"), this.hooks.restart().then(() => {
			this.grantedAt = performance.now();
		}, () => void 0).finally(() => {
			this.asking = !1, this.connected || this.later(Fy);
		}));
	}
	later(e) {
		clearTimeout(this.timer), this.stopped || (this.timer = setTimeout(() => {
			this.connected || this.stopped || (++this.asks > Ly ? (this.stop(), this.hooks.rejoin()) : this.lost());
		}, e));
	}
}, zy = 1e3, By = class {
	signaling;
	views;
	select;
	requested = /* @__PURE__ */ new Set();
	standing = null;
	isSupported = !0;
	constructor(e, t, n) {
		this.signaling = e, this.views = t, this.select = n;
	}
	update() {
		let e = this.select();
		if (!e) return;
		let t = e.wantsAll && this.isSupported;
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
		}).then((t) => {
			this.standing !== e || t.standing || (this.isSupported = !1, this.confirmStanding(!1));
		}, (t) => {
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
			for (let e of Vy(t)) await this.signaling.request("unsubscribe", { tracks: e });
		}).catch((e) => {
			this.standing ??= Symbol(), this.retryAfter(e);
		});
	}
	requestTracks(e) {
		for (let t of this.requested) e.has(t) || this.requested.delete(t);
		for (let t of Vy([...e].filter((e) => !this.requested.has(e)))) {
			for (let e of t) this.requested.add(e);
			this.signaling.request("subscribe", { tracks: t }).catch((e) => {
				for (let e of t) this.requested.delete(e);
				this.retryAfter(e);
			});
		}
	}
	retryAfter(e) {
		let { code: t, retryAfterMs: n } = u(e);
		D("subscribe failed", t), (t === "rate_limited" || t === "internal") && setTimeout(() => this.update(), n || zy);
	}
};
function Vy(e) {
	let t = iv.tracksPerRequest;
	return Array.from({ length: Math.ceil(e.length / t) }, (n, r) => e.slice(r * t, (r + 1) * t));
}
// src/lib/meeting/vacancy.ts
var Hy = 12e4;
function Uy(e, { chatKeys: t, recorded: n, sponsors: r, recordingKey: i }) {
	let a = `vacancy.${e}`, o = [
		Date.now() + Hy,
		C(t),
		n,
		r,
		...i ? [i.id, C(i.fileKey)] : []
	].join(" ");
	uf(a, o), setTimeout(() => lf(a) === o && uf(a, ""), Hy);
}
function Wy(e) {
	let t = `vacancy.${e}`, [n, r = "", i, a, o, s = ""] = lf(t).split(" ");
	uf(t, "");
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
}
// src/lib/meeting/views.ts
var Gy = {
	width: 0,
	height: 0,
	pinned: !1
}, Ky = 200, qy = 1e3, Jy = 16;
function Yy(e, t) {
	let n = /* @__PURE__ */ new Map();
	for (let r of e.people) if (r.id !== e.me) for (let e of r.tracks) e.kind === "video" && n.set(e.id, t.get(e.source === "screen" ? `${r.id}/screen` : r.id) ?? Gy);
	return n;
}
var Xy = class {
	send;
	wanted = /* @__PURE__ */ new Map();
	told = /* @__PURE__ */ new Map();
	timer;
	due = Infinity;
	sentAt = -Infinity;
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
		this.schedule(n ? this.sentAt + Ky - performance.now() : Ky);
	}
	setHiddenByDefault(e) {
		this.isHiddenByDefault = e, this.told.clear(), this.schedule(0);
	}
	close() {
		clearTimeout(this.timer), this.wanted = /* @__PURE__ */ new Map();
	}
	findTold(e) {
		return this.told.get(e) ?? (this.isHiddenByDefault ? Zy(e, Gy) : void 0);
	}
	changes() {
		let e = [];
		for (let [t, n] of this.wanted) {
			let r = Zy(t, n), i = this.findTold(t);
			(i?.width !== r.width || i.height !== r.height || i.pinned !== r.pinned) && e.push(r);
		}
		return e;
	}
	schedule(e) {
		let t = performance.now() + Math.max(0, e);
		t >= this.due || (clearTimeout(this.timer), this.due = t, this.timer = setTimeout(() => this.flush(), Math.max(0, e)));
	}
	flush() {
		this.due = Infinity;
		let e = this.changes();
		e.length > 0 && (this.sentAt = performance.now());
		for (let t = 0; t < e.length; t += iv.tracksPerRequest) {
			let n = e.slice(t, t + iv.tracksPerRequest);
			for (let e of n) this.told.set(e.track, e);
			this.send(n).catch((e) => this.failed(n, u(e)));
		}
	}
	failed(e, t) {
		if (D("view failed", t.code), t.code !== "session_gone") {
			for (let t of e) this.told.get(t.track) === t && this.told.set(t.track, {
				...t,
				width: -1
			});
			this.schedule(t.retryAfterMs || qy);
		}
	}
};
function Zy(e, { width: t, height: n, pinned: r }) {
	let i = (e) => Math.min(Math.ceil(e / Jy) * Jy, iv.viewPixels), a = {
		track: e,
		width: i(t),
		height: i(n)
	};
	return r && (a.pinned = !0), a;
}
// src/lib/meeting/room.ts
var Qy = {
	came() {},
	went() {},
	mutedByHost() {},
	wrote() {},
	back() {},
	recordingOver() {},
	raised() {},
	role() {}
}, $y = 1, eb = 4e3, tb = 3e5, nb = 3, rb = /* @__PURE__ */ new Set([
	"bad_request",
	"unsupported_version",
	"unauthorized",
	"forbidden",
	"room_closed",
	"not_found",
	"unsupported_codec",
	"room_locked",
	"turned_away",
	"meeting_ended",
	"misdirected",
	"e2ee_unsupported",
	"e2ee_downgrade",
	"no_webrtc"
]), ib = 6, ab = 2, ob = 5e3, sb = 1500, cb = 500, lb = 600, ub = (e) => new Promise((t) => setTimeout(t, e)), db = ({ code: e, retryAfterMs: t }) => t > 0 && t < 1e3 && e !== "rate_limited", fb = ({ code: e, retryAfterMs: t }) => t >= 1e3 && [
	"unavailable",
	"too_many",
	"network"
].includes(e), pb = ({ message: e }) => e.includes("database is unavailable"), mb = class {
	sendConsent;
	eventListeners = /* @__PURE__ */ new Set();
	recordingKey = null;
	store;
	publishing;
	sinks;
	entry;
	hooks;
	signaling = null;
	lobby = null;
	encrypts = !1;
	acceptsFallback = !1;
	peerNow = null;
	encryption = null;
	plain = null;
	stopReporting = () => {};
	recovery = null;
	packets = null;
	views = null;
	sizes = /* @__PURE__ */ new Map();
	subscriptions = null;
	inVain = 0;
	counts = {
		offers: 0,
		resumes: 0,
		rejoins: 0
	};
	resumeGrace;
	lastPass = "";
	resumedRecording = !1;
	spellings = [];
	automaticStay = -1;
	accountRejoin = -1;
	stay = 0;
	constructor(e, t, n, r, i) {
		this.store = e, this.publishing = t, this.sinks = n, this.entry = r, this.hooks = i, this.sendConsent = new Ap(e, r.asksConsent);
	}
	get peer() {
		return this.peerNow;
	}
	findVideo({ mid: e, participant: t, kind: n }) {
		let r = !this.encryption || ie(this.encryption.frames.findVideoOrigin(e), {
			participant: t,
			source: n === "screen" ? "screen" : "camera"
		});
		return e && r ? this.peerNow?.receiver(e) ?? null : null;
	}
	get stats() {
		return { ...this.counts };
	}
	async enter(e = !1) {
		let t = this.stay, { room: n } = this.store.get(), r;
		for (let i = this.entry.pass(n) || (t === this.automaticStay ? this.lastPass : ""), a = 0, o = 0;;) {
			let n = Date.now();
			try {
				await this.openSession(i, o > 0 ? qv : void 0), r && this.endCountDown(t);
				return;
			} catch (s) {
				if (t !== this.stay) throw new l("interrupted");
				let c = u(s);
				if (e && fb(c) && pb(c) ? r = c : r && c.code !== "network" && (r = void 0, this.endCountDown(t)), r) await this.countDown(r, !0);
				else if (c.code === "lobby") i = await this.knock();
				else if (db(c) && a++ < ib) await ub(Math.max(c.retryAfterMs, ly(a, Math.random)));
				else if (e && fb(c)) await this.countDown(c);
				else if (c.code === "network" && Date.now() - n > ob && o++ < ab) D("join timed out");
				else throw s;
			}
			if (t !== this.stay) throw new l("interrupted");
		}
	}
	async countDown(e, t = !1) {
		let n = this.stay, r = Date.now() + e.retryAfterMs * (1 + .2 * Math.random());
		for (let t = r - Date.now(); t > 0 && n === this.stay; t = r - Date.now()) this.store.dispatch({
			type: "retryIn",
			seconds: Math.ceil(t / 1e3),
			awaitsDatabase: pb(e)
		}), await ub(t % 1e3 || 1e3);
		t || this.endCountDown(n);
	}
	endCountDown(e) {
		e === this.stay && this.store.dispatch({
			type: "retryIn",
			seconds: 0
		});
	}
	async knock() {
		let { room: e, name: t } = this.store.get(), n = new hy(this.entry.socket, t, {
			token: () => this.entry.token(e, t),
			e2ee: this.encrypts ? $y : void 0,
			waiting: (e, t) => this.lobby === n && this.store.dispatch({
				type: "lobby",
				lobby: e ? "hosted" : "waiting",
				unencrypted: t
			}),
			disconnected: () => this.store.dispatch({ type: "lobbyDisconnected" })
		});
		this.lobby = n;
		try {
			return await n.wait();
		} finally {
			this.lobby === n && (this.lobby = null), this.store.dispatch({
				type: "lobby",
				lobby: ""
			});
		}
	}
	joinUnencrypted() {
		this.acceptsFallback = !0, this.sendConsent.setAgreedAtJoin(!0), this.lobby?.skip();
	}
	async openSession(e, t) {
		if (!globalThis.RTCPeerConnection) throw new l("no_webrtc");
		let n = this.stay, { room: r, name: i } = this.store.get(), a = await this.entry.token(r, i);
		n === this.accountRejoin && n === this.stay && this.hooks.isRevoked?.() && this.over("removed", "signed-out"), n === this.stay && this.publishing.applyToken(a);
		let [o, s] = await Promise.all([this.publishing.publications(), Ld()]);
		if (n !== this.stay) throw new l("interrupted");
		if (!s && this.store.get().encryption.pin) throw new l("e2ee_unsupported");
		let c = (e) => this.signaling === d && this.event(e), d = new dy(this.entry.socket, {
			joined: (e) => this.joined(d, e, o, s),
			event: (e) => this.signaling === d && (this.encryption?.text ?? this.plain)?.receive(e, c),
			status: (e) => this.signaling === d && this.status(e),
			resumed: (e) => this.signaling === d && this.subscriptions?.confirmStanding(!!e.standing),
			lost: (e) => this.signaling === d && this.lost(e)
		});
		this.signaling = d, this.encrypts = !!s, await d.join({
			token: a,
			name: i,
			publish: o,
			transientReactions: !0,
			data: this.entry.data,
			...this.acceptsFallback && { unencrypted: !0 },
			client: this.entry.client,
			callMember: this.entry.findCallMember?.(),
			...e && { pass: e },
			...n === this.automaticStay && { rejoin: !0 },
			...s && {
				e2ee: $y,
				features: [
					...fp,
					"call-resumption",
					"recording-resumption",
					"viewers-2",
					...Pf() ? ["av1"] : []
				]
			}
		}, t).catch((e) => {
			throw u(e).problem === "e2ee_required" ? new l("e2ee_unsupported", u(e).message) : e;
		});
	}
	leave(e = !1) {
		this.stay++, this.inVain = 0, this.acceptsFallback = !1, e && this.keepForReturn(), this.signaling?.leave(e), this.tearDown(), this.sendConsent.reset();
	}
	async end() {
		await this.need().request("end", {});
	}
	async ask(e, t) {
		let n = this.encryption?.text ?? this.plain;
		if (!n) throw new l("session_gone");
		if (e === "record.start") return await this.requestRecording(t);
		let r = this.encryption?.telephones, [i, a] = ap({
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
		return this.encryption?.text.messages ?? this.plain?.cipher;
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
		for (let e = 0; e < i.length; e += iv.tracksPerRequest) await this.ask("admit", {
			knocks: i.slice(e, e + iv.tracksPerRequest),
			refuse: t,
			...r && { connectors: r }
		});
	}
	async setDoor(e) {
		await this.need().request("door", e.afterRemoval === !1 ? {
			door: e,
			reopen: !0
		} : { door: e });
	}
	async openBreakouts(e, t) {
		await this.need().request("breakout.open", {
			rooms: e,
			seconds: t
		});
	}
	async closeBreakouts(e) {
		await this.need().request("breakout.close", { seconds: e });
	}
	async move(e, t = "") {
		await this.need().request("breakout.move", {
			...e && { room: e },
			...t && { participant: t }
		});
	}
	async chat(e, t = !1) {
		await this.ask("chat", {
			text: e,
			everywhere: t,
			archivable: op(this.store.get())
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
		await this.need().request("hand", { raised: e });
	}
	async react(e) {
		await this.need().request("react", { emoji: e });
	}
	async rename(e) {
		await this.need().request("rename", { name: e });
	}
	async captions(e) {
		await this.need().request("captions", { language: e });
	}
	async moderate(e, t = "", n = "") {
		await this.need().request("moderate", {
			action: e,
			...t && { participant: t },
			...n && { track: n }
		});
	}
	async startRecording(e) {
		return (await this.requestRecording({ connectorOnly: e })).declined;
	}
	async requestRecording(e) {
		let t = this.encryption?.consent;
		t?.grant(performance.now());
		let n = await this.need().request("record.start", e).catch((e) => {
			throw t?.cancel(), e;
		});
		return n.declined && t?.cancel(), n;
	}
	async sendFileKey(e, t, n) {
		if (!this.encryption) throw new l("e2ee_no_key");
		let r = await this.encryption.connectors.seal(e, Fv(t), n);
		await this.need().request("record.key", {
			connector: e,
			recording: t,
			sealed: C(r)
		}), this.recordingKey = {
			id: t,
			fileKey: new Uint8Array(n)
		};
	}
	async stopRecording() {
		await this.need().request("record.stop", {});
	}
	async restart() {
		await this.need().request("restart", {});
	}
	showing(e) {
		this.sizes = e, this.show();
	}
	checkConnection() {
		this.signaling?.probe();
	}
	networkChanged() {
		this.signaling?.nudge(), this.recovery?.networkChanged();
	}
	dropSocket() {
		this.signaling?.drop();
	}
	need() {
		if (!this.signaling) throw new l("session_gone");
		return this.signaling;
	}
	joined(e, t, n, r) {
		if (this.signaling !== e) return;
		let i = t.encryption;
		if (Fp(i ? Lp(i) : "", this.store.get().encryption.pin)) throw new l("e2ee_downgrade");
		D("joined", t.participant), this.views = new Xy((t) => e.request("view", { views: t })), this.subscriptions = new By(e, this.views, () => this.signaling === e ? this.selectTracks() : null), this.inVain++;
		let a = new Ry({
			restart: () => (e.checkPath(), e.request("restart", {})),
			rejoin: () => {
				this.signaling === e && (this.inVain < nb ? this.rejoin(0) : this.over("failed", "media"));
			},
			media: (e) => {
				e === "connected" && ["new", "connecting"].includes(c.pc.connectionState) || (e === "connected" && (this.inVain = 0), this.store.dispatch({
					type: "media",
					media: e
				}));
			}
		});
		this.encryption = r && i ? this.encrypt(e, r, t) : null;
		let o = this.encryption ? null : new Tp(this.sendConsent, (t, n) => e.request(t, n)), s = (e) => !o || o.maySend ? e : null, c = new Ny(t.iceServers, {
			frames: this.encryption?.frames,
			trackFor: (e) => s(this.publishing.trackFor(e)),
			modeFor: (e) => this.publishing.modeFor(e),
			changed: () => this.receiversChanged(c),
			iceState: (e) => this.peerNow === c && a.ice(e),
			serverMoved: () => e.probe(cb),
			failed: () => a.server("failed")
		});
		this.recovery = a;
		let u = this.packets = new yy();
		u.watch(c.pc, () => e.checkPath(() => u.hasReturned(c.pc))), this.peerNow = c, this.plain = o, this.stopReporting = Pv(this.store, (t, n) => e.request(t, n)), this.spellings = [.../* @__PURE__ */ new Set([
			...this.spellings.includes(t.room) ? this.spellings : [],
			this.store.get().room,
			t.room
		])], this.keepPass(t.pass);
		let d = this.store.get(), f = Wy(t.room), p = this.resumedRecording = f.sponsors && t.recording.active;
		this.recordingKey = p ? f.recordingKey : null, t.roster.some((e) => e.role === "host" && e.id !== t.participant) || this.encryption?.chatKeys.restore(f.chatKeys, i?.epoch ?? 0), (f.recorded || d.screen === "meeting" && d.recording.active) && !t.recording?.active && this.hooks.recordingOver("interrupted", !1), this.store.dispatch({
			type: "joined",
			reply: t
		}), this.encryption && i ? this.encryption.start(i) : this.store.dispatch({
			type: "encryption",
			update: qp(i)
		}), o?.start(i ? "client" : "policy", (e) => c.setTrack(e, s(this.publishing.trackFor(e)))), this.publishing.attach({
			setTrack: (e, t) => c.setTrack(e, s(t)),
			mute: (t, n) => e.request("mute", {
				track: t,
				muted: n
			}),
			publish: (t) => e.request("publish", { publications: t }),
			unpublish: (t) => e.request("unpublish", { tracks: t })
		}, n, t.tracks), this.subscribe(), this.readHistory(e), p && this.requestRecording({ resume: !0 }).catch(() => this.recordingKey = null);
		let { captionsIn: m } = this.store.get();
		m && e.request("captions", { language: m }).catch(() => void 0);
	}
	keepPass(e) {
		this.lastPass = e;
		for (let t of this.spellings) this.entry.keep(t, e);
	}
	keepForReturn() {
		let { room: e, me: t, people: n, recording: r, encryption: i } = this.store.get();
		this.peerNow && !n.some((e) => e.id !== t && Sm(e)) && Uy(e, {
			chatKeys: this.encryption?.chatKeys.serialize() ?? /* @__PURE__ */ new Uint8Array(),
			recorded: r.active,
			recordingKey: this.recordingKey,
			sponsors: r.active && (this.resumedRecording || i.members.some((e) => Bp(e) && e.connector?.admittedBy === t))
		});
	}
	encrypt(e, t, n) {
		return new Mv(t, this.store, n, {
			request: (t, n) => e.request(t, n),
			identity: this.entry.identity,
			sendConsent: this.sendConsent,
			started: () => this.subscribe(),
			entered: this.entry.observeEpochs?.(),
			unencryptable: (e) => this.publishing.stopUnencryptable(e),
			failed: (t) => {
				D("e2ee session failed", t), this.signaling === e && this.rejoin(1e3);
			},
			workerFailed: (t) => {
				if (D("frame worker failed", t), this.signaling === e) {
					this.inVain < nb ? this.rejoin(1e3) : this.over("failed", "e2ee_worker");
					for (let e of [
						"microphone",
						"camera",
						"screen"
					]) this.publishing.stopUnencryptable(e);
				}
			}
		});
	}
	event(e) {
		let t = this.store.get();
		this.store.dispatch({
			type: "event",
			event: e
		}), this.encryption?.handle(e);
		for (let t of this.eventListeners) t(e);
		switch (e.type) {
			case "offer":
				this.counts.offers++, this.answer(e);
				return;
			case "media":
				D("media", e.state), this.recovery?.server(e.state);
				return;
			case "slots":
				this.playSound();
				return;
			case "demand":
				D("demand", `${e.track} ${e.layers}`), this.peerNow?.demand(e.track, e.layers);
				return;
			case "joined":
				Sm(e.participant) && !e.resumed && this.hooks.came(e.participant.name);
				break;
			case "updated":
				e.participant.hand && e.participant.id !== t.me && !t.people.find((t) => t.id === e.participant.id)?.hand && this.hooks.raised(e.participant.name);
				break;
			case "left": {
				let n = t.people.find((t) => t.id === e.participant);
				n && Sm(n) && e.reason !== "moved" && !e.resuming && this.hooks.went(n.name, e.reason === "removed"), this.playSound();
				break;
			}
			case "trackMuted":
				e.participant === t.me && e.muted && e.by !== t.me && this.stopped(e.track);
				return;
			case "trackRemoved":
				e.participant === t.me && this.stopped(e.track), this.playSound();
				break;
			case "reaction": {
				let { id: e } = this.store.get().reactions.slice(-1)[0] ?? { id: 0 };
				setTimeout(() => this.store.dispatch({
					type: "reactionGone",
					id: e
				}), eb);
				return;
			}
			case "moved":
				D("moved", e.room), this.subscriptions?.forgetTracks(), this.signaling && this.readHistory(this.signaling), this.playSound();
				break;
			case "role":
				this.keepPass(e.pass), this.signaling?.probe(), e.role === t.role ? this.hooks.linksReset?.() : this.hooks.role(e.role);
				return;
			case "chat":
				e.from !== t.me && t.panel !== "chat" && this.hooks.wrote(e.name, e.text);
				return;
			case "recording":
				e.recording.active || ([this.recordingKey, this.resumedRecording] = [null, !1]), !e.recording.active && (t.recording.active || e.recording.ended === "failed") && this.hooks.recordingOver(e.recording.ended ?? "", !!e.starterRemoved);
				return;
			case "removed":
				this.removed(e.reason === "room_closed" || e.reason === "ended" ? "ended" : "removed", e.cause);
				return;
			case "closing":
				this.store.dispatch({
					type: "link",
					link: "closing"
				}), this.rejoin(e.retryAfterMs + Math.random() * 500);
				return;
		}
		this.subscribe();
	}
	readHistory(e) {
		Mf(this.store.get(), "readChat") && this.ask("history", {}).then(({ lines: t }) => this.signaling === e && this.store.dispatch({
			type: "history",
			lines: t
		}), (e) => D("no history", u(e).code));
	}
	stopped(e) {
		let t = this.publishing.mutedByOther(e);
		t && this.hooks.mutedByHost(t);
	}
	async answer(e) {
		let { peerNow: t, signaling: n } = this;
		if (t && n) {
			D("offer", e.number);
			try {
				let r = await t.answer(e);
				if (this.peerNow !== t) return;
				await n.request("answer", {
					number: e.number,
					sdp: r
				}), D("answered", e.number);
			} catch (e) {
				if (this.peerNow !== t) return;
				let n = u(e);
				D("answer failed", `${n.code} ${n.message}`), n.code !== "stale_offer" && this.rejoin(1e3);
			}
		}
	}
	show() {
		this.views?.show(Yy(this.store.get(), this.sizes));
	}
	subscribe() {
		this.show(), queueMicrotask(() => this.subscriptions?.update());
	}
	selectTracks() {
		if (this.encryption?.started === !1) return null;
		let e = this.store.get(), t = wm(e);
		return {
			present: t,
			wanted: this.entry.selectTracks?.(e) ?? t,
			wantsAll: Mf(e, "subscribe") && (this.entry.wantsAllTracks?.() ?? !0)
		};
	}
	receiversChanged(e) {
		this.peerNow === e && (this.store.dispatch({ type: "receivers" }), this.playSound());
	}
	playSound() {
		let { slots: e, people: t } = this.store.get(), n = new Set(t.flatMap((e) => e.tracks.filter((e) => e.kind === "audio").map((e) => e.id))), r = /* @__PURE__ */ new Map();
		for (let t of e) {
			let e = n.has(t.track) ? this.peerNow?.receiver(t.mid) : null;
			e && r.set(t.mid, e);
		}
		this.sinks.sync(r);
	}
	status(e) {
		if (clearTimeout(this.resumeGrace), e === "resuming") {
			this.resumeGrace = setTimeout(() => this.store.dispatch({
				type: "link",
				link: "resuming"
			}), sb);
			return;
		}
		this.counts.resumes++;
		let { packets: t, recovery: n } = this;
		setTimeout(() => n?.suspectPath(() => !!t?.hasStopped), lb), this.store.get().link === "resuming" && (this.store.dispatch({
			type: "link",
			link: "open"
		}), this.hooks.back());
	}
	lost(e) {
		switch (D("session lost", e), e) {
			case "expired":
				this.rejoin(0);
				break;
			case "replaced":
				this.over("replaced");
				break;
			case "removed":
				this.over("removed");
				break;
			case "refused": this.over("failed", "rate_limited");
		}
	}
	async rejoin(e) {
		let t = this.automaticStay = ++this.stay, { link: n, media: r, people: i, me: a } = this.store.get();
		i.some((e) => e.id === a && e.domain) && (this.accountRejoin = t), n === "closing" ? this.signaling?.close() : this.signaling?.leave(!0), this.keepForReturn(), this.tearDown(), n !== "closing" && this.store.dispatch({
			type: "link",
			link: "rejoining"
		}), r !== "blocked" && this.store.dispatch({
			type: "media",
			media: "connecting"
		});
		let o = Date.now() + tb;
		await ub(e);
		for (let e = 0;; e++) {
			if (t !== this.stay) return;
			try {
				await this.enter(), this.counts.rejoins++, i.some((e) => e.id === a && e.hand) && this.raiseHand(!0).catch(() => void 0), r !== "blocked" && this.hooks.back();
				return;
			} catch (n) {
				if (t !== this.stay) return;
				let r = u(n);
				if (D("rejoin failed", r.code), r.code === "room_closed" || r.code === "meeting_ended") return this.over("ended");
				if (r.code === "removed") return this.removed("removed", r.detail);
				if (r.detail === "replaced") return this.over("replaced");
				if (rb.has(r.code) || r.problem === "application_token" || Date.now() > o) return this.over("failed", r.problem);
				pb(r) && this.store.dispatch({
					type: "link",
					link: "rejoining"
				}), fb(r) && this.store.get().link !== "closing" ? await this.countDown(r) : await ub(Math.max(r.retryAfterMs, cy(e, Math.random)));
			}
		}
	}
	removed(e, t) {
		this.over(e, t), t && this.hooks.accessEnded?.();
	}
	over(e, t) {
		this.leave(), this.store.dispatch(t ? {
			type: "over",
			over: e,
			code: t
		} : {
			type: "over",
			over: e
		});
	}
	tearDown() {
		clearTimeout(this.resumeGrace), this.store.dispatch({
			type: "retryIn",
			seconds: 0
		}), this.lobby?.leave(), this.lobby = null, this.recovery?.stop(), this.recovery = null, this.views?.close(), this.views = null, this.stopReporting(), this.publishing.detach(), this.peerNow?.close(), this.peerNow = null, this.encryption?.close(), this.encryption = this.plain = null, this.signaling = null, this.sinks.sync(/* @__PURE__ */ new Map());
	}
}, hb = {
	vp9: ["L3T3_KEY", "L1T3"],
	av1: ["L3T3_KEY", "L1T3"]
};
async function gb(e, t) {
	for (let n of (t && hb[e]) ?? []) {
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
// src/lib/pageevents.ts
function _b(e) {
	for (let t of [
		"click",
		"touchend",
		"keydown"
	]) globalThis.addEventListener?.(t, e, { capture: !0 });
}
function vb(e, t) {
	globalThis.document?.addEventListener("visibilitychange", () => document.hidden || e(), { signal: t });
}
// src/lib/delivery.ts
var yb = 5e3;
function bb(e) {
	return new Promise((t, n) => {
		let r = setTimeout(() => n(new l("timeout", "the queued messages were not delivered within 5 seconds")), yb);
		e.finally(() => clearTimeout(r)).then(t, n);
	});
}
// src/lib/store.ts
function xb(e, t) {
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
}
// src/lib/meeting/picture.ts
var Sb = class {
	video;
	live;
	shown = "";
	constructor(e, t) {
		this.video = e, this.live = t, e.muted = !0, e.autoplay = !0, e.playsInline = !0;
	}
	show(e, t) {
		let n = e && t ? `${e} ${t.id}` : "";
		if (n === this.shown || (this.shown = n, this.live(!1), Cb(this.video, null), !n)) return;
		Cb(this.video, t);
		let r = () => this.shown === n && this.live(!0);
		"requestVideoFrameCallback" in this.video ? this.video.requestVideoFrameCallback(r) : this.video.addEventListener("playing", r, { once: !0 });
	}
};
function Cb(e, t) {
	(e.srcObject instanceof MediaStream ? e.srcObject.getVideoTracks()[0] ?? null : null) !== t && (e.srcObject = t ? new MediaStream([t]) : null, t && e.play().catch(() => void 0));
}
// src/lib/meeting/sizes.ts
var wb = class {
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
			let { video: r, inside: i, pinned: a } = n, { width: o, height: s } = Tb(n), c = document.pictureInPictureElement === r || i && !this.covered && document.visibilityState === "visible", l = this.other.key === t ? this.other : {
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
function Tb({ video: e, width: t, height: n }) {
	let { videoWidth: r, videoHeight: i } = e;
	return !r || !i || getComputedStyle(e).objectFit !== "cover" ? {
		width: t,
		height: n
	} : {
		width: Math.max(t, Math.round(n * r / i)),
		height: Math.max(n, Math.round(t * i / r))
	};
}
// src/lib/meeting/wake.ts
var Eb = {
	meeting: !1,
	call: !1
}, Db = !1, Ob = null, kb = !1;
function Ab(e, t = "meeting") {
	Eb[t] !== e && (Eb[t] = e, Db = Eb.meeting || Eb.call, jb());
}
async function jb() {
	kb || (Db ? Ob || document.hidden || !("wakeLock" in navigator) || (kb = !0, Ob = await navigator.wakeLock.request("screen").catch(() => null), kb = !1, Ob?.addEventListener("release", () => {
		Ob = null;
	}), Db || await jb()) : (await Ob?.release().catch(() => void 0), Ob = null));
}
globalThis.document?.addEventListener("visibilitychange", () => void jb());
// src/lib/captions/passages.ts
var Mb = 330;
function Nb(e) {
	return (gp(e).replace(/\s+/g, " ").trim().match(/.{1,200}$|.{100,199}[ \u3001\u3002]|.{200}/gu) ?? []).map((e) => e.trim());
}
var Pb = class {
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
		this.pieces = Nb(e), this.startTimes = this.pieces.map((e, t) => this.startTimes[t] ?? performance.now()), t ? this.finish() : this.throttle === void 0 && this.sendInterim();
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
		this.sent = this.pieces, this.throttle = e.length > 0 ? setTimeout(() => this.sendInterim(), Mb) : void 0;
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
function Fb() {
	let { SpeechRecognition: e } = globalThis;
	return typeof e?.available == "function" && "processLocally" in e.prototype ? e : void 0;
}
async function Ib(e) {
	return await Fb()?.available({
		langs: [e],
		processLocally: !0
	}).catch(() => void 0) ?? "unavailable";
}
async function Lb(e) {
	return await Fb()?.install({
		langs: [e],
		processLocally: !0
	}).catch(() => !1) ?? !1;
}
function Rb(e, t, n, r) {
	let i = Fb();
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
var zb = 500, Bb = 3, Vb = 20, Hb = 6e4, Ub = /* @__PURE__ */ new Set([
	"rate_limited",
	"unavailable",
	"session_gone",
	"e2ee_no_key"
]), Wb = (e) => new Promise((t) => setTimeout(t, e)), Gb = ({ screen: e, link: t }) => e === "meeting" && (t === "open" || t === "resuming");
function Kb({ own: e, consent: t, encryption: n, recording: r, people: i }) {
	return e.microphone.on && t.pending.length === 0 && !n.paused && n.mode !== "starting" && (r.active || i.some((e) => e.readsCaptions));
}
var qb = class {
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
		this.context = e, this.language = t, this.onFailure = n, Ib(t).then((t) => {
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
		Gb(e) && t !== this.announcement.sender && this.announce(t);
		let n = Gb(e) && this.announcement.isAccepted && Kb(e) ? this.context.publishing.trackFor("microphone") : null, r = `${e.me} ${e.breakout} ${e.recording.active}`;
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
			this.announcement === t && Gb(this.context.store.get()) && this.fail(u(e));
		}
	}
	startRecognition(e, t) {
		let n = new AbortController(), r = new Pb((e) => this.sendCaption(e, t));
		return this.keepRecognizing(e, r, n.signal), () => {
			n.abort(), r.finish();
		};
	}
	async keepRecognizing(e, t, n) {
		for (let r = 0; !n.aborted;) {
			let i = Wb(zb << r), a = await Rb(e, this.language, n, (e, n) => {
				r = 0, t.write(e, n);
			});
			if (t.finish(), r = a ? r + 1 : 0, r === Bb) return this.fail(new l("speech_failed", a));
			await i;
		}
	}
	sendCaption(e, t) {
		let { store: n, room: r } = this.context, i = performance.now(), a = 0;
		this.repeatRequest(() => {
			let r = n.get();
			return r.screen === "meeting" && r.room === t.room && r.breakout === t.breakout && (e.final ? performance.now() - i < Hb : a++ === 0);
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
			D("caption dropped", u(e).code), u(e).code === "forbidden" && this.fail(u(e));
		});
	}
	async repeatRequest(e, t) {
		for (let n = 1; !this.isStopped && e(); n++) try {
			await t();
			return;
		} catch (e) {
			let { code: t, retryAfterMs: r } = u(e);
			if (n === Vb || !Ub.has(t)) throw e;
			await Wb(Math.max(r, n * 1e3));
		}
	}
}, Jb = class {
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
		if (await Ib(e) !== "available" && !await Lb(e)) throw new l("speech_unavailable");
		n === this.stops && (this.own = new qb(this.context, e, t));
	}
	stop() {
		this.stops++, this.own?.stop(), this.own = null;
	}
}, Yb = "the client waits for consent, because the meeting is not end-to-end encrypted or has an uncertified connector; handle the event consent and call agree, or join with plaintext: true", Xb = "this page cannot encrypt end to end; use a current browser, allow worker-src blob: in the content security policy, or join with plaintext: true", Zb = "this page cannot encrypt end to end, so it waits until a host admits it without encryption; handle the event lobby to tell the user";
function Qb(e) {
	throw e instanceof l && e.code === "e2ee_consent" ? new l(e.code, Yb) : e;
}
// sdk/src/datacipher.ts
var $b = "sotto data 1", ex = "routed/", tx = 6e4, nx = 3e4, rx = 12, ix = 64, ax = new TextDecoder("utf-8", {
	fatal: !0,
	ignoreBOM: !0
}), ox = ({ mls: e, members: t }, n) => e.leaves.find(({ index: e }) => t.get(e)?.participant === n);
function sx({ mls: e }, { label: t, sender: n }, r) {
	return y(v($b), e.authenticator, x(v(t)), x(v(n)), r);
}
async function cx(e) {
	let t = e ? (await te(v(e))).slice(0, 4) : /* @__PURE__ */ new Uint8Array(4);
	return e && (t[0] |= 128), t;
}
async function lx(e, t, n) {
	let r = n.take(rx), i = new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: r
	}, e.key, n.take(n.left))), [a, o] = [i.subarray(0, ix), i.subarray(ix)];
	if (!await Su(new Uint8Array(ox(e, t.sender)?.signatureKey ?? []), sx(e, t, o), a)) throw Error("invalid signature");
	let s = new E(o), [c, l, u] = [
		s.integer(6),
		s.bytes16(),
		s.bytes16()
	];
	if (l.length > 128 || s.left > 6e4) throw Error("too large");
	if (t.label.startsWith("routed/", t.label.indexOf("/") + 1) && (await cx(ax.decode(u))).some((e, t) => e !== r[t])) throw Error("wrong route");
	return {
		sequence: c,
		topic: ax.decode(l),
		to: ax.decode(u),
		payload: s.take(s.left)
	};
}
var ux = class {
	epochs = /* @__PURE__ */ new Map();
	newest = 0;
	sequence = 0;
	async enter(e, t) {
		let n = await e.mls.exportSecret("sotto application 1", v($b), 32), r = await crypto.subtle.importKey("raw", n, "AES-GCM", !1, ["encrypt", "decrypt"]);
		n.fill(0);
		let i = this.newest;
		setTimeout(() => this.epochs.delete(i), nx), this.epochs.set(e.number, {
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
		return e.length >= 4 && new E(e).integer(4) > this.newest;
	}
	async seal(e, t, { topic: n, to: r, payload: i }) {
		let a = this.epochs.get(e);
		if (!a) throw new l("e2ee_no_key");
		if (r && !ox(a, r)) throw new l("not_found", "the recipient does not have the meeting's keys");
		let o = b(++this.sequence, 6), s = y(o, x(v(n)), x(v(r)), i), c = await a.mls.sign(sx(a, t, s)), u = y(await cx(r), b(a.mls.ownLeaf, 2), o);
		return y(b(e, 4), u, new Uint8Array(await crypto.subtle.encrypt({
			name: "AES-GCM",
			iv: u
		}, a.key, y(c, s))));
	}
	async open(e, t) {
		let n = new E(t), r = n.left >= 4 && this.epochs.get(n.integer(4));
		if (!r) return null;
		let i = `${e.sender}/${e.label}`, a = await lx(r, e, n).catch(() => null);
		if (!a || a.sequence <= (r.received.get(i) ?? 0)) return r.alarm({
			kind: a ? "replayed" : "message",
			name: r.members.get(ox(r, e.sender)?.index ?? -1)?.name ?? ""
		}), null;
		let { sequence: o, ...s } = a;
		return r.received.set(i, o), s;
	}
}, dx = 59e3, fx = 16, px = 16 << 20, mx = 6e4;
async function* hx(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) {
			let t = typeof e.value == "string" ? v(e.value) : new Uint8Array(e.value);
			for (let e = 0; e < t.length; e += dx) yield t.subarray(e, e + dx);
		}
	} finally {
		t.cancel().catch(() => void 0);
	}
}
var gx = class {
	streams = /* @__PURE__ */ new Map();
	open(e, t) {
		let n = e + t, r = this.streams.has(n) || [...this.streams.values()].filter((t) => t.from === e).length >= fx;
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
		}, new ByteLengthQueuingStrategy({ highWaterMark: px }));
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
		return setTimeout(() => this.fail(e, "the stream was idle for a minute"), mx);
	}
	fail(e, t) {
		this.streams.get(e)?.controller.error(new l("interrupted", t)), this.remove(e);
	}
	remove(e) {
		clearTimeout(this.streams.get(e)?.timer), this.streams.delete(e);
	}
}, _x = 8, vx = new TextDecoder("utf-8", { ignoreBOM: !0 }), yx = () => crypto.getRandomValues(new Uint8Array(_x));
function bx(e) {
	let t = v(e);
	if (t.length === 0 || t.length > 128 || e.startsWith("sotto.")) throw new l("bad_request", "a topic has 1 to 128 bytes, and does not start with \"sotto.\"");
	return x(t);
}
function xx(e, t) {
	if (typeof e != "string" && !(e instanceof Uint8Array)) throw TypeError("the payload must be a string or a Uint8Array");
	let n = typeof e == "string" ? v(e) : new Uint8Array(e);
	if (n.length > t) throw new l("too_large", `the payload exceeds ${t} bytes`);
	return n;
}
function Sx(e, t) {
	let [n] = Object.keys(t);
	if (n) throw TypeError(`unknown option ${n}`);
	if (typeof e != "string") throw TypeError("option to: want one participant ID");
}
function Cx(e, t, n) {
	return e.set(t, n), () => {
		e.get(t) === n && e.delete(t);
	};
}
var wx = class {
	channels;
	listeners = /* @__PURE__ */ new Set();
	requestHandlers = /* @__PURE__ */ new Map();
	streamHandlers = /* @__PURE__ */ new Map();
	pending = /* @__PURE__ */ new Map();
	streams = new gx();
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
		Sx(n, i), bx(e), await this.channels.send({
			topic: e,
			to: n,
			payload: xx(t, tx)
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
		let i = yx(), a = y(i, bx(t), xx(n, dx)), o;
		try {
			return await new Promise((n, s) => {
				o = setTimeout(() => s(new l("timeout", `no answer to ${t}`)), r), this.pending.set(e + ee(i), (e, r) => {
					e === "not_found" ? s(new l(e, `the recipient has no handler for ${t}`)) : e ? s(new l("internal", `the recipient's handler for ${t} failed`)) : n(r);
				}), this.channels.send({
					topic: "sotto.request",
					to: e,
					payload: a
				}).catch(s);
			});
		} finally {
			clearTimeout(o), this.pending.delete(e + ee(i));
		}
	}
	onRequest(e, t) {
		return Cx(this.requestHandlers, e, t);
	}
	async sendStream(e, t, { to: n = "", ...r } = {}) {
		Sx(n, r);
		let i = yx(), a = (e, ...t) => this.channels.send({
			topic: `sotto.${e}`,
			to: n,
			payload: y(i, ...t)
		});
		await a("stream", bx(e), xx(t instanceof File ? t.name : "", dx));
		let { interruptions: o } = this.channels, s = 0;
		try {
			for await (let e of hx(t instanceof Blob ? t.stream() : t)) if (await a("chunk", b(s++, 4), e), this.channels.interruptions !== o) break;
			if (this.channels.interruptions !== o) throw new l("interrupted", "a failover or a rejoin interrupted the stream");
		} catch (e) {
			throw a("chunk", b(s + 1, 4)).catch(() => void 0), e;
		}
		await a("chunk", b(s, 4));
	}
	onStream(e, t) {
		return Cx(this.streamHandlers, e, t);
	}
	dispatch(e) {
		let { topic: t, from: n, payload: r } = e;
		if (!t.startsWith("sotto.")) {
			for (let n of this.listeners) n.topic === t && queueMicrotask(() => n.listener(e));
			return;
		}
		let i = new E(r), a = i.take(_x);
		if (t === "sotto.chunk") return this.streams.append(n, ee(a), i.integer(4), i.take(i.left));
		let [o, s] = [vx.decode(i.bytes16()), vx.decode(i.take(i.left))];
		t === "sotto.response" && this.pending.get(n + ee(a))?.(o, s), t === "sotto.request" && this.answerRequest(n, a, o, s);
		let c = t === "sotto.stream" && this.streamHandlers.get(o);
		if (!c) return;
		let l = this.streams.open(n, ee(a));
		queueMicrotask(() => c({
			from: n,
			name: s,
			body: l
		}));
	}
	async answerRequest(e, t, n, r) {
		let i = this.requestHandlers.get(n), a = i ? "" : "not_found", o = /* @__PURE__ */ new Uint8Array();
		try {
			o = xx(await i?.(r, e) ?? "", dx);
		} catch (e) {
			a = "internal", reportError(e);
		}
		await this.channels.send({
			topic: "sotto.response",
			to: e,
			payload: y(t, x(v(a)), o)
		}).catch(() => void 0);
	}
}, Tx = {
	reliable: "sotto.reliable.1/",
	lossy: "sotto.lossy.1/"
}, Ex = 262144, Dx = 16 << 20, Ox = 15e3, kx = 1e4, Ax = 3e4, jx = 2e3, Mx = 20;
function Nx(e) {
	return new Promise((t) => {
		setTimeout(t, Mx), e && (e.onbufferedamountlow = t);
	});
}
var Px = class {
	deliver = () => {};
	endSender = () => {};
	dropped = 0;
	interruptions = 0;
	store;
	room;
	isRequested;
	isAllowed = !1;
	sentAt = -Infinity;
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
		let e = this.cipher = new ux();
		return (t, n) => e.enter(t, n);
	}
	handleAction(e) {
		if (e.type === "joined") this.isAllowed = e.reply.limits.dataBytes > 0, this.channels.clear(), this.received.clear(), this.interruptions++, this.noteLoss(), this.room.peer?.pc.addEventListener("datachannel", ({ channel: e }) => this.receive(e));
		else if (e.type === "over") this.cipher = null;
		else if (e.type === "event" && e.event.type === "dataClosed" && this.isRequested) {
			let { reason: t, label: n, restarted: r } = e.event, i = t === "moved" || t === "evicted";
			i && this.interruptions++, (i || n === this.channels.get(Tx.reliable)?.label) && this.noteLoss(), i && !r && queueMicrotask(() => void this.room.rejoin(0));
			for (let e of this.channels.values()) e.label === n && e.close();
		}
	}
	send(e, t = !1) {
		let n = t ? Tx.lossy : Tx.reliable, r = performance.now() + Ox, i = t ? 0 : performance.now() + kx;
		return t || this.unsent++, this.enqueue(n, async () => {
			for (; !await this.trySend(n, e, performance.now() < i);) {
				if (performance.now() > r) throw new l("network", "the data channel was not writable within 15 seconds");
				await Nx(this.channels.get(n));
			}
		}).finally(() => {
			t || this.unsent--;
		});
	}
	hasUndelivered() {
		return this.unsent > 0 || (this.channels.get(Tx.reliable)?.bufferedAmount ?? 0) > 0 || performance.now() - this.sentAt < Ax;
	}
	flush() {
		return this.enqueue(Tx.reliable, async () => {
			let e = this.channels.get(Tx.reliable), { peer: t } = this.room, n = e && this.sentAt > -Infinity ? await this.requestConfirmation(e) : "flushed";
			n !== "flushed" && this.retireChannel(e), n === "interrupted" && this.noteLoss();
			let { mayHaveLost: r } = this;
			if (this.mayHaveLost = n === "timeout", this.sentAt = -Infinity, e && (!t || this.room.peer !== t)) throw new l("session_gone");
			if (r || n === "lost") throw new l("interrupted", "a failover, a lost connection or a slow receiver may have lost queued data");
			if (n === "timeout") throw new l("network", "the server did not take the queued data within 15 seconds");
		});
	}
	async requestConfirmation(e) {
		let { interruptions: t, room: { peer: n } } = this, r = performance.now(), i = () => !n || this.room.peer !== n || this.interruptions !== t || n.pc.sctp?.state === "closed", a = () => e.readyState === "open", o = async (e, t = Ox) => {
			for (; !e() && !i() && performance.now() - r < t;) await Nx();
		};
		if (await o(() => this.replies.has(e) || !a(), jx), !a() || i()) return "interrupted";
		if (this.replies.has(e)) {
			this.replies.set(e, "pending"), e.send("flush"), await o(() => this.replies.get(e) === "flushed" || this.replies.get(e) === "lost" || !a());
			let t = this.replies.get(e);
			return t === "flushed" || t === "lost" ? t : a() && !i() ? "timeout" : "interrupted";
		}
		return await o(() => e.bufferedAmount === 0), e.bufferedAmount === 0 && e.close(), await o(() => e.readyState === "closed"), i() ? "interrupted" : e.readyState === "closed" ? "flushed" : "timeout";
	}
	retireChannel(e) {
		e?.close(), this.channels.delete(Tx.reliable);
	}
	noteLoss() {
		this.mayHaveLost ||= performance.now() - this.sentAt < Ax;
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
		if (c?.readyState !== "open" || c.bufferedAmount > Ex) return !1;
		let { epoch: u, key: d } = await this.room.exportKey($b).catch(Qb);
		if (d.fill(0), this.store.get().consent.pending.length > 0) throw new l("e2ee_consent", Yb);
		if (n && this.hasJoiningRecipient(s, u, t.to)) return !1;
		let f = await s.seal(u, {
			label: c.label,
			sender: i
		}, t);
		return c.readyState === "open" && (c.send(f), e === Tx.reliable && (this.sentAt = performance.now()), !0);
	}
	obtainChannel(e) {
		let t = this.room.peer?.pc;
		if (t?.connectionState !== "connected") return;
		let n = this.channels.get(e);
		if (!n || n.readyState === "closed") {
			n = t.createDataChannel(e + ex + crypto.randomUUID(), e === Tx.lossy ? { maxRetransmits: 0 } : {}), n.bufferedAmountLowThreshold = Ex / 2;
			let r = n;
			n.onmessage = ({ data: e }) => this.replies.set(r, e), this.channels.set(e, n);
		}
		return n;
	}
	async detectDeparture(e, t) {
		let n = performance.now() + kx, r = () => this.store.get().people.some(({ id: t }) => t === e);
		for (; r() && performance.now() < n;) await Nx();
		this.received.get(e) === t && (this.received.delete(e), r() || this.endSender(e));
	}
	receive(e) {
		let { cipher: t } = this, { label: n, protocol: r } = e;
		if (!t || !Object.values(Tx).some((e) => n.startsWith(e))) return;
		let i = Promise.resolve(), a = 0, o = async (e, i) => {
			for (; t.isEarly(e) && performance.now() < i;) await Nx();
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
		n.startsWith(Tx.reliable) && (this.received.set(r, e), e.onclose = () => void i.then(() => this.detectDeparture(r, e))), e.binaryType = "arraybuffer", e.onmessage = ({ data: e }) => {
			if (typeof e == "string" || a > Dx) {
				this.dropped++;
				return;
			}
			a += e.byteLength;
			let t = performance.now() + Ox;
			i = i.then(() => o(new Uint8Array(e), t)).catch(reportError);
		};
	}
}, Fx = class {
	oHash;
	iHash;
	blockLen;
	outputLen;
	finished = !1;
	destroyed = !1;
	constructor(e, t) {
		if (Ph(e), Nh(t, void 0, "key"), this.iHash = e.create(), typeof this.iHash.update != "function") throw Error("Expected instance of class which extends utils.Hash");
		this.blockLen = this.iHash.blockLen, this.outputLen = this.iHash.outputLen;
		let n = this.blockLen, r = new Uint8Array(n);
		r.set(t.length > n ? e.create().update(t).digest() : t);
		for (let e = 0; e < r.length; e++) r[e] ^= 54;
		this.iHash.update(r), this.oHash = e.create();
		for (let e = 0; e < r.length; e++) r[e] ^= 106;
		this.oHash.update(r), Rh(r);
	}
	update(e) {
		return Fh(this), this.iHash.update(e), this;
	}
	digestInto(e) {
		Fh(this), Nh(e, this.outputLen, "output"), this.finished = !0, this.iHash.digestInto(e), this.oHash.update(e), this.oHash.digestInto(e), this.destroy();
	}
	digest() {
		let e = new Uint8Array(this.oHash.outputLen);
		return this.digestInto(e), e;
	}
	_cloneInto(e) {
		e ||= Object.create(Object.getPrototypeOf(this), {});
		let { oHash: t, iHash: n, finished: r, destroyed: i, blockLen: a, outputLen: o } = this;
		return e = e, e.finished = r, e.destroyed = i, e.blockLen = a, e.outputLen = o, e.oHash = t._cloneInto(e.oHash), e.iHash = n._cloneInto(e.iHash), e;
	}
	clone() {
		return this._cloneInto();
	}
	destroy() {
		this.destroyed = !0, this.oHash.destroy(), this.iHash.destroy();
	}
}, Ix = (e, t, n) => new Fx(e, t).update(n).digest();
Ix.create = (e, t) => new Fx(e, t);
// node_modules/@noble/hashes/hkdf.js
function Lx(e, t, n) {
	return Ph(e), n === void 0 && (n = new Uint8Array(e.outputLen)), Ix(e, n, t);
}
var Rx = /* @__PURE__ */ Uint8Array.of(0), zx = /* @__PURE__ */ Uint8Array.of();
function Bx(e, t, n, r = 32) {
	Ph(e), Mh(r, "length");
	let i = e.outputLen;
	if (r > 255 * i) throw Error("Length must be <= 255*HashLen");
	let a = Math.ceil(r / i);
	n === void 0 ? n = zx : Nh(n, void 0, "info");
	let o = new Uint8Array(a * i), s = Ix.create(e, t), c = s._cloneInto(), l = new Uint8Array(s.outputLen);
	for (let e = 0; e < a; e++) Rx[0] = e + 1, c.update(e === 0 ? zx : l).update(n).update(Rx).digestInto(l), o.set(l, i * e), s._cloneInto(c);
	return s.destroy(), c.destroy(), Rh(l, Rx), o.slice(0, r);
}
// node_modules/@noble/hashes/_md.js
function Vx(e, t, n) {
	return e & t ^ ~e & n;
}
function Hx(e, t, n) {
	return e & t ^ e & n ^ t & n;
}
var Ux = class {
	blockLen;
	outputLen;
	padOffset;
	isLE;
	buffer;
	view;
	finished = !1;
	length = 0;
	pos = 0;
	destroyed = !1;
	constructor(e, t, n, r) {
		this.blockLen = e, this.outputLen = t, this.padOffset = n, this.isLE = r, this.buffer = new Uint8Array(e), this.view = zh(this.buffer);
	}
	update(e) {
		Fh(this), Nh(e);
		let { view: t, buffer: n, blockLen: r } = this, i = e.length;
		for (let a = 0; a < i;) {
			let o = Math.min(r - this.pos, i - a);
			if (o === r) {
				let t = zh(e);
				for (; r <= i - a; a += r) this.process(t, a);
			} else n.set(e.subarray(a, a + o), this.pos), this.pos += o, a += o, this.pos === r && (this.process(t, 0), this.pos = 0);
		}
		return this.length += e.length, this.roundClean(), this;
	}
	digestInto(e) {
		Fh(this), Ih(e, this), this.finished = !0;
		let { buffer: t, view: n, blockLen: r, isLE: i } = this, { pos: a } = this;
		t[a++] = 128, Rh(this.buffer.subarray(a)), this.padOffset > r - a && (this.process(n, 0), a = 0);
		for (let e = a; e < r; e++) t[e] = 0;
		n.setBigUint64(r - 8, BigInt(this.length * 8), i), this.process(n, 0);
		let o = zh(e), s = this.outputLen;
		if (s % 4) throw Error("_sha2: outputLen must be aligned to 32bit");
		let c = s / 4, l = this.get();
		if (c > l.length) throw Error("_sha2: outputLen bigger than state");
		for (let e = 0; e < c; e++) o.setUint32(4 * e, l[e], i);
	}
	digest() {
		let { buffer: e, outputLen: t } = this;
		this.digestInto(e);
		let n = e.slice(0, t);
		return this.destroy(), n;
	}
	_cloneInto(e) {
		e ||= new this.constructor(), e.set(...this.get());
		let { blockLen: t, buffer: n, length: r, finished: i, destroyed: a, pos: o } = this;
		return e.destroyed = a, e.finished = i, e.length = r, e.pos = o, r % t && e.buffer.set(n), e;
	}
	clone() {
		return this._cloneInto();
	}
}, Wx = /* @__PURE__ */ Uint32Array.from([
	1779033703,
	3144134277,
	1013904242,
	2773480762,
	1359893119,
	2600822924,
	528734635,
	1541459225
]), Gx = /* @__PURE__ */ Uint32Array.from([
	1116352408,
	1899447441,
	3049323471,
	3921009573,
	961987163,
	1508970993,
	2453635748,
	2870763221,
	3624381080,
	310598401,
	607225278,
	1426881987,
	1925078388,
	2162078206,
	2614888103,
	3248222580,
	3835390401,
	4022224774,
	264347078,
	604807628,
	770255983,
	1249150122,
	1555081692,
	1996064986,
	2554220882,
	2821834349,
	2952996808,
	3210313671,
	3336571891,
	3584528711,
	113926993,
	338241895,
	666307205,
	773529912,
	1294757372,
	1396182291,
	1695183700,
	1986661051,
	2177026350,
	2456956037,
	2730485921,
	2820302411,
	3259730800,
	3345764771,
	3516065817,
	3600352804,
	4094571909,
	275423344,
	430227734,
	506948616,
	659060556,
	883997877,
	958139571,
	1322822218,
	1537002063,
	1747873779,
	1955562222,
	2024104815,
	2227730452,
	2361852424,
	2428436474,
	2756734187,
	3204031479,
	3329325298
]), Kx = /* @__PURE__ */ new Uint32Array(64), qx = class extends Ux {
	constructor(e) {
		super(64, e, 8, !1);
	}
	get() {
		let { A: e, B: t, C: n, D: r, E: i, F: a, G: o, H: s } = this;
		return [
			e,
			t,
			n,
			r,
			i,
			a,
			o,
			s
		];
	}
	set(e, t, n, r, i, a, o, s) {
		this.A = e | 0, this.B = t | 0, this.C = n | 0, this.D = r | 0, this.E = i | 0, this.F = a | 0, this.G = o | 0, this.H = s | 0;
	}
	process(e, t) {
		for (let n = 0; n < 16; n++, t += 4) Kx[n] = e.getUint32(t, !1);
		for (let e = 16; e < 64; e++) {
			let t = Kx[e - 15], n = Kx[e - 2], r = Bh(t, 7) ^ Bh(t, 18) ^ t >>> 3, i = Bh(n, 17) ^ Bh(n, 19) ^ n >>> 10;
			Kx[e] = i + Kx[e - 7] + r + Kx[e - 16] | 0;
		}
		let { A: n, B: r, C: i, D: a, E: o, F: s, G: c, H: l } = this;
		for (let e = 0; e < 64; e++) {
			let t = Bh(o, 6) ^ Bh(o, 11) ^ Bh(o, 25), u = l + t + Vx(o, s, c) + Gx[e] + Kx[e] | 0, d = (Bh(n, 2) ^ Bh(n, 13) ^ Bh(n, 22)) + Hx(n, r, i) | 0;
			l = c, c = s, s = o, o = a + u | 0, a = i, i = r, r = n, n = u + d | 0;
		}
		n = n + this.A | 0, r = r + this.B | 0, i = i + this.C | 0, a = a + this.D | 0, o = o + this.E | 0, s = s + this.F | 0, c = c + this.G | 0, l = l + this.H | 0, this.set(n, r, i, a, o, s, c, l);
	}
	roundClean() {
		Rh(Kx);
	}
	destroy() {
		this.set(0, 0, 0, 0, 0, 0, 0, 0), Rh(this.buffer);
	}
}, Jx = class extends qx {
	A = Wx[0] | 0;
	B = Wx[1] | 0;
	C = Wx[2] | 0;
	D = Wx[3] | 0;
	E = Wx[4] | 0;
	F = Wx[5] | 0;
	G = Wx[6] | 0;
	H = Wx[7] | 0;
	constructor() {
		super(32);
	}
}, Yx = /* @__PURE__ */ Gh(() => new Jx(), /* @__PURE__ */ Kh(1)), { subtle: Xx } = crypto, Zx = {
	identify: 1,
	identity: 2,
	open: 3,
	accept: 4,
	data: 5,
	reset: 6
}, Qx = {
	unknown: 1,
	identity: 2,
	version: 3,
	refused: 4,
	expired: 5,
	busy: 6
}, $x = 1, eS = 204800, tS = 7948800, nS = 16, rS = 25, iS = 16, aS = (e, t) => v(`sotto ${e} 1 ${t}`), oS = b(0, 1);
async function sS(e, t, n) {
	let r = new E(t);
	if (r.integer(1) !== Zx.identity) throw T();
	let i = r.bytes16(), a = r.integer(1);
	if (a < 1 || a > 5) throw T();
	let o = Array.from({ length: a }, () => r.bytes16()), s = r.bytes16();
	r.end();
	let c = await hh(o, e.roots, n);
	if (!c?.names.includes(e.domain)) throw new l("untrusted", "certificate not trusted for the domain");
	if (!await fh(c, y(aS(e.service, "identity"), oS, i), s)) throw new l("untrusted", "invalid identity signature");
	let u = new E(i);
	if (u.integer(1) !== $x) throw T();
	let d = String.fromCharCode(...u.take(u.integer(1) + 1)), [f, p] = [u.integer(8), u.integer(8)], m = /* @__PURE__ */ new Map();
	for (let e = u.integer(1); e > 0; e--) {
		let e = u.integer(2);
		if (m.has(e)) throw T();
		m.set(e, u.bytes16());
	}
	if (u.end(), d !== e.domain) throw new l("untrusted", "identity is for a different domain");
	if (n < f * 1e3 || n >= p * 1e3 || p - f > tS) throw new l("stale", "identity out of date");
	return {
		service: e.service,
		domain: d,
		hash: await te(i),
		until: p * 1e3,
		keys: m,
		chain: o
	};
}
async function cS(e) {
	if (e.keys.has(1) && await Eg()) return {
		suite: 1,
		kem: Sg
	};
	if (e.keys.has(2)) return {
		suite: 2,
		kem: _g
	};
	throw new l("untrusted", "no common cipher suite");
}
async function lS(e, t, n) {
	let r = await n.generate(), i = y(b(Zx.open, 1), b($x, 1), b(t, 2), e.hash), { enc: a, context: o } = await vh(n, gh, e.keys.get(t), y(aS(e.service, "open"), oS, i)), s = y(i, x(a), x(await o.seal(r.publicKey))), c = await o.export(`sotto ${e.service} 1 static`, 32);
	return {
		frame: s,
		finish: (t) => uS(e.service, n, r, c, s, t)
	};
}
async function uS(e, t, n, r, i, a) {
	let o = new E(a);
	if (o.integer(1) !== Zx.accept) throw T();
	let s = o.take(nS), c = o.bytes16(), u = o.take(32);
	o.end();
	let d = await dS(e, r, await (await yh(t, _h, n, c, y(aS(e, "accept"), oS, await te(i), s))).export(`sotto ${e} 1 ephemeral`, 32), i, a.slice(0, -32));
	if (!S(u, d.confirm)) throw new l("untrusted", "key confirmation failed");
	return new fS(e, s, d.binding, d.toService, d.toClient);
}
async function dS(e, t, n, r, i) {
	let a = [r, i].flatMap((e) => [b(e.length, 4), e]), o = await te(y(aS(e, "transcript"), oS, ...a)), s = Lx(Yx, n, t);
	for (let e of [t, n]) e.fill(0);
	let c = (t, n) => Bx(Yx, s, y(aS(e, t), oS, o), n), l = async (e) => {
		let t = c(`${e} key`, 32), n = await Xx.importKey("raw", t, "AES-GCM", !1, ["encrypt", "decrypt"]);
		return t.fill(0), {
			key: n,
			iv: c(`${e} iv`, 12)
		};
	}, u = {
		confirm: c("confirm", 32),
		binding: c("binding", 32),
		toService: await l("to kms"),
		toClient: await l("to client")
	};
	return s.fill(0), u;
}
var fS = class {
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
		let t = y(b(Zx.data, 1), this.id, b(this.sent++, 8));
		if (t.length + e.length + iS > eS) throw new l("too_large");
		return y(t, new Uint8Array(await Xx.encrypt(this.parameters(1, this.out, t), this.out.key, e)));
	}
	async open(e) {
		let t = e.slice(0, rS);
		if (!S(t, y(b(Zx.data, 1), this.id, b(this.came++, 8)))) throw T();
		try {
			return new Uint8Array(await Xx.decrypt(this.parameters(2, this.in, t), this.in.key, e.slice(rS)));
		} catch {
			throw T();
		}
	}
	parameters(e, t, n) {
		let r = t.iv.slice();
		return n.slice(-8).forEach((e, t) => {
			r[t + 4] ^= e;
		}), {
			name: "AES-GCM",
			iv: r,
			additionalData: y(aS(this.service, "frame"), oS, b(e, 1), n)
		};
	}
};
function pS(e) {
	let t = v(e), n = new Uint8Array(Math.ceil(t.length / 256) * 256).fill(32);
	return n.set(t), n;
}
// src/lib/account/line.ts
var mS = 2e4, hS = 6e4, gS = 33e5, _S = class extends l {
	reason;
	constructor(e) {
		super(e === Qx.busy ? "busy" : e === Qx.version ? "unsupported_version" : "interrupted", `reset ${e}`), this.reason = e;
	}
}, vS = class {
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
		if (t[0] === Zx.reset) throw new _S(t[t.length - 1] ?? 0);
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
}, yS = class {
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
		return !this.over && Date.now() - this.since < gS;
	}
	ask(e) {
		return new Promise((t, n) => {
			if (this.over) return n(this.over);
			this.waiting.set(String(e[this.id]), {
				resolve: t,
				reject: n
			}), clearTimeout(this.idle), this.sending = this.sending.then(async () => this.frames.send(await this.session.seal(pS(JSON.stringify(e))))).catch((e) => this.end(e instanceof l ? e : new l("interrupted", String(e))));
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
				let e = await this.session.open(await this.frames.expect(Zx.data)), t = JSON.parse(new TextDecoder().decode(e)), n = String(t[this.id]);
				this.received++, this.waiting.get(n)?.resolve(t), this.waiting.delete(n), this.waiting.size > 0 || (clearTimeout(this.idle), this.idle = setTimeout(() => this.end(new l("interrupted", "idle")), hS));
			}
		} catch (e) {
			this.end(e instanceof l ? e : new l("sealed", String(e)));
		}
	}
}, bS = class {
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
		let n = Date.now() + mS;
		for (let r = 0;; r++) {
			let i = await SS(n, this.open()), a = i.received;
			try {
				return await SS(n, i.ask(typeof e == "function" ? await e() : e));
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
			if (!(t instanceof _S) || t.reason !== Qx.identity || e > 0) throw t;
			this.peer = null;
		}
	}
	async handshake() {
		let { url: e, protocol: t, trust: n, greet: r, id: i, connect: a = (e, t) => new WebSocket(e, t) } = this.way, o = a(e, t);
		try {
			let e = new vS(o);
			await SS(Date.now() + mS, e.opened()), (!this.peer || Date.now() >= this.peer.until) && (e.send(new Uint8Array([Zx.identify])), this.peer = await sS(n, await e.expect(Zx.identity), Date.now()));
			let { suite: t, kem: a } = await cS(this.peer), s = await lS(this.peer, t, a);
			e.send(s.frame);
			let c = new yS(e, await s.finish(await e.expect(Zx.accept)), i);
			return await r?.(c), c;
		} catch (e) {
			throw o.close(), e;
		}
	}
};
async function xS(e, t, n = (e, t) => new WebSocket(e, t)) {
	let r = new vS(n(e, t));
	try {
		return await SS(Date.now() + mS, r.opened().then(() => (r.send(new Uint8Array([Zx.identify])), r.expect(Zx.identity))));
	} finally {
		r.close();
	}
}
async function SS(e, t) {
	let n, r = new Promise((t, r) => {
		n = setTimeout(() => r(new l("network", "request timed out")), Math.max(0, e - Date.now()));
	});
	try {
		return await Promise.race([t, r]);
	} finally {
		clearTimeout(n);
	}
}
// src/lib/account/identity.ts
function CS(e) {
	return e.startsWith("b_");
}
var wS = class extends l {}, TS = class extends l {}, ES = 6e4, DS = 1500, OS = class {
	domain;
	asking;
	nonce = "";
	constructor(e, t, n) {
		this.domain = e.domain, this.asking = new bS({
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
		for (let r = Date.now() + ES;;) try {
			return await this.attemptRequest(e, t, n);
		} catch (e) {
			if (!(e instanceof TS) || Date.now() >= r) throw e;
			await new Promise((e) => setTimeout(e, DS * (1 + Math.random())));
		}
	}
	async attemptRequest(e, t, n) {
		let { status: r, headers: i, body: a } = await this.send(e, t, n), o = i["dpop-nonce"];
		if (o && (this.nonce = o), r < 400) return a;
		let { code: s } = a ?? {};
		if (s === "use_dpop_nonce" && o && n.device) {
			let r = await this.send(e, t, n);
			if (r.status < 400) return r.body;
			throw kS(r);
		}
		throw kS({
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
	async send(e, t, { body: n, device: r, token: i, once: a = !1 }) {
		let o = {};
		i && (o.authorization = `DPoP ${i}`), i && e === "POST" && (o["idempotency-key"] = y_());
		let s = await this.asking.ask(async () => {
			let a = r && await v_(r, {
				method: e,
				url: `identity://${this.domain}${t}`,
				...i ? { token: i } : {},
				...this.nonce ? { nonce: this.nonce } : {}
			});
			return {
				id: y_(),
				method: e,
				path: t,
				headers: {
					...o,
					...a ? { dpop: a } : {}
				},
				...n ? { body: n } : {}
			};
		}, !a);
		return {
			status: Number(s.status),
			headers: s.headers ?? {},
			body: s.body
		};
	}
};
function kS({ headers: e, body: t }) {
	let { type: n, code: r = "internal", detail: i = "" } = t ?? {};
	return n === "/problems/device-unmanaged" ? new wS(r, i) : n === "/problems/password-queue" ? new TS(r, i) : new l(n === "/problems/sso-address-subject" ? "sso_address_subject" : r, i, 1e3 * (Number(e["retry-after"]) || 0));
}
// src/lib/account/issuer.ts
var AS = 16, jS = ({ domain: e, roots: t }) => Promise.all(t.map(async (t) => C((await te(y(v(e), b(0, 1), t))).subarray(0, AS))));
async function MS(e) {
	return (await jS(e)).join(".");
}
function NS(e) {
	return PS(e, async (e, t) => t);
}
async function PS({ known: e, pinned: t, expected: n, origin: r, connect: i }, a) {
	let o = t ? "account" : n ? "fingerprint" : "server", s = o === "fingerprint" ? await FS(e, n) : e, c = new OS(s, r, i);
	try {
		let [, e = ""] = (await c.request("GET", "/v1/issuer")).split("."), { at: t, keys: n } = JSON.parse(new TextDecoder().decode(w(e))), r = Date.parse(t) - Date.now();
		return await a(c, {
			service: {
				domain: s.domain,
				fingerprint: await MS(s),
				basis: o
			},
			keys: n.map(w),
			clockOffsetMs: r
		});
	} finally {
		c.close();
	}
}
async function FS(e, t) {
	let n = await jS(e), r = e.roots.filter((e, r) => t.split(".").includes(n[r]));
	if (r.length === 0) throw new l("identity_changed", "the identity service does not have the expected fingerprint");
	return {
		domain: e.domain,
		roots: r
	};
}
// src/lib/account/trust.ts
async function IS(e) {
	let t = await LS(e);
	if (t?.pin === "differs") throw new l("identity_changed");
	return t?.service ?? null;
}
async function LS(e) {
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
	return RS(zS(await t.json().catch(() => null)), t.headers.get("sotto-identity-pins"));
}
async function RS(e, t) {
	if (!t || t === "none") return {
		service: e,
		pin: t ? "unset" : "absent",
		pinned: []
	};
	let [, ...n] = await VS(e), r = e.roots.filter((r, i) => t.split(" ").includes(`${e.domain}/${n[i]}`)), i = t.split(/[ /]/);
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
function zS(e) {
	let { domain: t, roots: n } = e ?? {};
	if (typeof t != "string" || !Array.isArray(n) || n.length === 0) throw new l("internal", "no identity");
	return {
		domain: t,
		roots: n.map((e) => w(String(e)))
	};
}
function BS(e, t) {
	return e.domain === t.domain && e.roots.some((e) => t.roots.some((t) => S(e, t)));
}
async function VS({ domain: e, roots: t }) {
	return [e, ...await Promise.all(t.map(async (e) => HS(await te(e))))];
}
function HS(e) {
	return ee(e).toUpperCase().replace(/..(?=.)/g, "$&:");
}
// src/lib/account/kmstrust.ts
async function US(e, t) {
	let n = await PS(e, async (e, { service: t, clockOffsetMs: n }) => {
		let r = `connector@${t.domain}.bot.invalid`, { kms: i } = await e.request("GET", `/v1/bootstrap?email=${encodeURIComponent(r)}`);
		if (!i) throw new l("no_keys");
		return {
			...zS(i),
			service: t,
			clockOffsetMs: n,
			chain: []
		};
	});
	if (!t) return n;
	try {
		let t = await xS(`${e.origin.replace(/^http/, "ws")}/kms/${n.domain}`, "sotto.kms.v1", e.connect);
		return {
			...n,
			chain: (await sS({
				service: "kms",
				domain: n.domain,
				roots: n.roots
			}, t, Date.now() + n.clockOffsetMs)).chain ?? []
		};
	} catch {
		return n;
	}
}
// sdk/src/identity.ts
function WS(e, t) {
	let { origin: n } = new URL(e), r = async () => {
		let e = await IS((e, t) => fetch(n + String(e), t));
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
		fetchIssuer: async () => NS(await r()),
		fetchKmsTrust: async (e) => US(await r(), e)
	};
}
function GS(e, t) {
	if (!(e instanceof MediaStreamTrack) || e.kind !== t || e.readyState !== "live") throw TypeError(`want a live ${t} MediaStreamTrack`);
}
function KS(e, t = e) {
	if (e.readyState === "ended") throw new vf("missing", "the track has ended");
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
var qS = class extends bf {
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
			device: KS(r),
			problem: ""
		} : super.acquireDevice(e, t, n);
	}
	async acquireScreen() {
		let e = this.supplied.get("screen")?.filter(({ kind: e, readyState: t, enabled: n }) => e === "video" || t === "live" && n);
		return e ? new MediaStream(e.map((e) => KS(e))) : super.acquireScreen();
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
				GS(e, t.kind);
				let n = KS(e, t);
				return i.signal.addEventListener("abort", () => n.stop()), {
					track: n,
					stop: () => i.abort()
				};
			} catch (e) {
				throw i.abort(), n.aborted || reportError(e), e;
			}
		}).catch((e) => {
			throw new vf("processor", e);
		});
	}
};
// sdk/src/origin.ts
function JS(e) {
	return (t) => {
		throw globalThis.WebSocket ? !(t instanceof l) || t.code !== "network" || t.retryAfterMs > 0 || !globalThis.location ? t : new l("network", `cannot connect to ${e}: check that its setting server.embedders lists "${location.origin}", that it is reachable, and that this browser trusts its certificate`) : new l("network", "there is no WebSocket: use Node.js 22, or node --experimental-websocket");
	};
}
// src/lib/meeting/speakerpool.ts
var YS = 8, XS = [], ZS = /* @__PURE__ */ new Set(), QS = () => XS.shift() ?? document.createElement("audio");
function $S(e) {
	if (Tf() === "safari" && Ef()) {
		for (; e && XS.length < YS;) XS.push(document.createElement("audio"));
		for (let t of [...ZS, ...XS]) t.sinkId !== e && t.setSinkId(e).catch(() => void 0);
	}
}
_b(() => $S(ff("speaker")));
// src/lib/meeting/audio.ts
var eC = [
	523.25,
	659.25,
	783.99
], tC = 1400, nC = 1e3, rC = class {
	holder;
	sinks = /* @__PURE__ */ new Map();
	tracks = /* @__PURE__ */ new WeakMap();
	blocked;
	muted = !1;
	constructor(e, t) {
		this.holder = e, this.blocked = t;
	}
	sync(e) {
		for (let [t, n] of this.sinks) e.has(t) || (this.tracks.delete(n), ZS.delete(n), n.srcObject = null, n.remove(), this.sinks.delete(t));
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
		$S(e), Ef() && await document.createElement("audio").setSinkId(e), pf("speaker", e), await Promise.all([...this.sinks.values()].map((e) => aC(e)));
	}
	async updateSpeaker() {
		let e = (await Df()).speaker.some((e) => e.id === ff("speaker"));
		await Promise.all([...this.sinks.values()].map((t) => aC(t, e)));
	}
	async chime(e = eC) {
		let t = new AudioContext(), n = t.createMediaStreamDestination(), r = QS();
		await aC(r);
		let i = t.currentTime + .05;
		e.forEach((e, r) => {
			let a = t.createOscillator(), o = t.createGain(), s = i + r * .18;
			a.frequency.value = e, o.gain.setValueAtTime(0, s), o.gain.linearRampToValueAtTime(.22, s + .02), o.gain.exponentialRampToValueAtTime(.001, s + .9), a.connect(o).connect(n), a.start(s), a.stop(s + .9);
		}), r.srcObject = n.stream, await r.play().catch(() => void 0), await new Promise((e) => setTimeout(e, tC)), r.srcObject = null, await t.close();
	}
	add(e) {
		let t = QS();
		return ZS.add(t), t.onpause = () => this.replayLater(t), t.onplaying = () => [...this.sinks.values()].some(({ paused: e }) => e) || this.blocked(!1), t.autoplay = !0, t.muted = this.muted, t.dataset.mid = e, this.holder.append(t), this.sinks.set(e, t), t;
	}
	async attachTrack(e, t) {
		this.tracks.set(e, t), await aC(e), this.tracks.get(e) === t && (e.srcObject = new MediaStream([t]), this.play(e));
	}
	replayLater(e) {
		setTimeout(() => {
			e.paused && this.tracks.get(e)?.readyState === "live" && (document.hidden || this.play(e), e.paused && this.replayLater(e));
		}, nC);
	}
	play(e) {
		e.play().catch((e) => {
			e instanceof DOMException && e.name === "NotAllowedError" && this.blocked(!0);
		});
	}
}, iC = /* @__PURE__ */ new WeakMap();
async function aC(e, t = !0) {
	if (!Ef()) return;
	let n = Promise.resolve(iC.get(e)).then(() => {
		let n = t ? ff("speaker") : "";
		return n === e.sinkId ? void 0 : e.setSinkId(n);
	}).catch(() => void 0);
	iC.set(e, n), await n, iC.get(e) !== n && await iC.get(e);
}
// sdk/src/playback.ts
var oC = (e, t) => `${e}/${t}`, sC = class extends rC {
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
		let { slots: e, people: t } = this.store.get(), n = new Map(t.flatMap(({ id: e, tracks: t }) => t.map((t) => [t.id, oC(e, t.source)])));
		for (let t of this.container.querySelectorAll("audio")) {
			let r = e.find(({ mid: e }) => e === t.dataset.mid)?.track ?? "", i = this.volumes.get(n.get(r) ?? "") ?? 1;
			t.volume = i, t.muted = i === 0;
		}
	}
}, cC = 6e4, lC = 2e3, uC = /* @__PURE__ */ new Set([
	"bad_request",
	"forbidden",
	"not_found",
	"connector_uncertified"
]), dC = {
	off: "the server has no recording connector; it needs the program sotto with recording.enabled",
	unapproved: "the recording connector has not been approved; see `sotto kms approve`",
	unencrypted: "the meeting is not end-to-end encrypted"
};
function fC(e) {
	let [, t, n] = /^rk_([0-9a-f-]{36})\.([\w-]{43})$/.exec(e) ?? [];
	if (!t || !n) throw TypeError("the key must be one from createRecordingKey of the server entry");
	return {
		id: t,
		fileKey: Uint8Array.from(atob(n.replaceAll("-", "+").replaceAll("_", "/")), (e) => e.charCodeAt(0))
	};
}
var pC = class {
	store;
	room;
	attempt = null;
	constructor(e, t) {
		this.store = e, this.room = t, e.subscribe(() => this.followRecorder());
	}
	async start(e) {
		let t = fC(e);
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
			n = setTimeout(() => this.abandon(i, new l("unavailable", "the recording did not start within a minute")), cC), this.room.startRecording(!0).then((e) => {
				e && this.finish(i, new l("unavailable", dC[e] ?? "the recording connector does not respond"));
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
		let o = n.members.find((t) => Bp(t) && t.connector?.admittedBy === e)?.participant ?? "";
		o !== a.connector && (a.connector = o, o && this.deliverKey(a, o));
	}
	async deliverKey(e, t) {
		for (; this.attempt === e && e.connector === t;) try {
			return await this.room.sendFileKey(t, e.id, e.fileKey), e.hasKey = !0, this.followRecorder();
		} catch (t) {
			if (uC.has(u(t).code)) return this.abandon(e, t);
			await new Promise((e) => setTimeout(e, lC));
		}
	}
	abandon(e, t) {
		this.attempt === e && this.room.stopRecording().catch(() => void 0), this.finish(e, t);
	}
	finish(e, t) {
		this.attempt === e && (this.attempt = this.room.recordingKey = null), e.fileKey.fill(0), e.reject(t);
	}
};
// sdk/src/trackstats.ts
function mC(e, t) {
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
}
function hC(e, t) {
	if ([...t.values()].some((e) => e.type === "media-source" && "audioLevel" in e) || !("replaceTrack" in e) || e.track?.kind !== "audio") return null;
	let n = new AudioContext(), r = new AnalyserNode(n, { fftSize: 8192 }), i = n.createMediaStreamSource(new MediaStream([e.track]));
	return i.connect(r), () => {
		let e = new Float32Array(r.fftSize);
		return r.getFloatTimeDomainData(e), i.disconnect(), n.close(), Math.min(1, e.reduce((e, t) => Math.max(e, Math.abs(t)), 0));
	};
}
// sdk/src/tracks.ts
var gC = [
	"microphone",
	"camera",
	"screen"
], _C = 1e3;
function vC(e, t = [...gC, "screen-audio"]) {
	if (!t.includes(e)) throw TypeError(`source ${e}: want one of ${t.join(", ")}`);
}
var yC = class {
	parts;
	subscriptions = /* @__PURE__ */ new Map();
	subscribing = Promise.resolve();
	constructor(e) {
		this.parts = e;
	}
	async publish(e, t, n) {
		let { store: r, media: i, publishing: a } = this.parts;
		vC(e, n ? ["screen"] : gC), GS(t, e === "microphone" ? "audio" : "video"), n && GS(n, "audio");
		for (let t of n ? [e, "screen-audio"] : [e]) if (!Mf(r.get(), t)) throw new l("forbidden", `the token does not allow the source ${t}`);
		let o = n ? [t, n] : [t];
		if (i.supplied.set(e, o), this.closeSource(e), this.followTracks(e, t, o), e !== "screen" && t.enabled || await a.set(e, !1), t.enabled && (i.supplied.get(e) === o && await a.set(e, !0), !r.get().own[e].on)) throw new l("interrupted", `the source ${e} was turned off or refused`);
	}
	async unpublish(e) {
		vC(e, gC), this.parts.media.supplied.delete(e), this.closeSource(e), await this.parts.publishing.set(e, !1);
	}
	async setProcessor(e, t) {
		vC(e, ["microphone", "camera"]), t ? this.parts.media.processors.set(e, t) : this.parts.media.processors.delete(e), await this.parts.publishing.reopen(e);
	}
	async setSubscribed(e, t, n) {
		let { store: r, room: i } = this.parts;
		if (vC(t), n && !Mf(r.get(), "subscribe")) throw new l("forbidden", "the token does not allow subscribing");
		let a = this.subscribing.then(async () => {
			this.subscriptions.set(oC(e, t), n), i.subscribe();
			let r = this.findTrackId(e, t);
			!n && r && i.peer && await i.ask("unsubscribe", { tracks: [r] });
		});
		this.subscribing = a.catch(() => void 0), await a;
	}
	setVolume(e, t, n) {
		if (vC(t, ["microphone", "screen-audio"]), !(n >= 0 && n <= 1)) throw RangeError("the volume must be from 0 to 1");
		this.parts.playback.volumes.set(oC(e, t), n), this.parts.playback.applyVolumes();
	}
	async measure(e, t) {
		vC(t);
		let n = this.findCarrier(e, t);
		if (!n) return null;
		let r = await n.getStats(), i = hC(n, r);
		await new Promise((e) => setTimeout(e, _C));
		let a = i?.(), o = n === this.findCarrier(e, t) ? mC(r, await n.getStats()) : null;
		return o && {
			...o,
			audioLevel: a ?? o.audioLevel
		};
	}
	listSubscribed(e) {
		let t = Mf(e, "subscribe") ? e.people.filter(({ id: t }) => t !== e.me) : [], n = (e, t) => this.subscriptions.get(oC(e, t)) ?? this.parts.autoSubscribe;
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
}, bC = 1e3;
async function xC(e) {
	let t = new SC(e);
	return await t.join(), t;
}
var SC = class {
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
	sizes = null;
	life = new AbortController();
	joining = null;
	leaving = null;
	leaveCalls = 0;
	listeners = /* @__PURE__ */ new Map();
	pictures = /* @__PURE__ */ new Map();
	wished;
	server;
	allowsPlaintext;
	recorder;
	pass;
	constructor({ server: e, token: t, name: n, microphone: r = !1, camera: i = !1, data: a = !1, autoSubscribe: o = !0, codec: s = "", encryption: c, plaintext: l = !1, identityFingerprint: u = "", rejoinToken: d = "" }) {
		this.pass = d, this.wished = {
			microphone: r,
			camera: i
		}, this.server = e, this.allowsPlaintext = l;
		let { get: f, subscribe: p, dispatch: m } = xb(um(n, "en"), dm);
		this.store = {
			get: f,
			subscribe: p,
			dispatch: (e) => this.act(e, m)
		}, m({
			type: "encryption",
			update: { set: { pin: c ?? "" } }
		}), this.media = new qS((e) => void this.tracks.handleEnded(e));
		let h = navigator.mediaCapabilities;
		this.publishing = new Rf(this.store, this.media, {
			codec: s,
			scalability: gb(s, h?.encodingInfo.bind(h)),
			failed: (e, t) => this.emit("problem", {
				source: e,
				problem: t
			}),
			fellBack: (e, t) => this.emit("problem", {
				source: e,
				problem: t
			}),
			refused: (e) => reportError(e)
		}), $f(this.store, this.publishing), this.speakers.hidden = !0, this.sinks = new sC(this.speakers, this.store), this.stay = new mb(this.store, this.publishing, this.sinks, {
			socket: mf(e),
			client: "sdk/1",
			asksConsent: !l,
			identity: WS(e, u),
			token: async () => typeof t == "function" ? t() : t,
			pass: () => this.pass,
			keep: (e, t) => {
				t !== this.pass && this.emit("rejoinToken", this.pass = t);
			},
			selectTracks: (e) => this.tracks.listSubscribed(e),
			wantsAllTracks: () => this.tracks.wantsAll(),
			...a && {
				data: a,
				observeEpochs: () => this.channels.startSession()
			}
		}, {
			...Qy,
			recordingOver: (e) => this.emit("recordingEnded", { reason: e || "stopped" })
		}), this.tracks = new yC({
			store: this.store,
			room: this.stay,
			media: this.media,
			publishing: this.publishing,
			playback: this.sinks,
			autoSubscribe: o
		}), this.captions = new Jb({
			store: this.store,
			room: this.stay,
			publishing: this.publishing
		}), this.recorder = new pC(this.store, this.stay), this.channels = new Px(this.store, this.stay, a), this.data = new wx(this.channels), p((e) => {
			this.draw(e), Ab(e.screen === "meeting"), this.emit("change", this);
		});
	}
	join() {
		let { leaving: e, leaveCalls: t } = this;
		return e ? e.then(() => t === this.leaveCalls ? this.join() : Promise.reject(new l("interrupted"))) : this.joining ??= this.enter();
	}
	async enter() {
		this.sizes = new wb((e) => this.stay.showing(e)), this.life = new AbortController();
		let { signal: e } = this.life;
		vb(() => this.stay.checkConnection(), e), addEventListener("online", () => this.stay.networkChanged(), { signal: e }), addEventListener("pagehide", () => {
			this.stay.leave(!0), this.disconnect();
		}, { signal: e }), navigator.mediaDevices?.addEventListener("devicechange", () => void this.sinks.updateSpeaker(), { signal: e }), document.body.append(this.speakers), this.publishing.applyToken("");
		for (let e of ["microphone", "camera"]) this.wished[e] && this.set(e, !0);
		try {
			let t = !this.allowsPlaintext && !!globalThis.RTCPeerConnection && !await Ld();
			if (e.aborted) throw new l("interrupted");
			if (t) throw new l("e2ee_unsupported", Xb);
			await this.stay.enter().catch(JS(this.server));
		} catch (t) {
			throw e.aborted || this.store.dispatch({
				type: "over",
				over: "failed",
				code: u(t).code
			}), t;
		}
	}
	leave() {
		if (this.leaveCalls++, !this.sizes) return this.releaseDevices();
		if (!this.leaving && !this.channels.hasUndelivered()) return this.disconnect();
		this.releaseDevices(), this.captions.stop(), this.speakers.remove(), this.leaving ??= this.deliverAndDisconnect();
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
		await bb(this.channels.flush()).catch((e) => console.warn("Sotto: data messages may be lost, because the meeting was left", e)), this.leaving = null, e.aborted || this.disconnect();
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
		let n = this.listeners.get(e) ?? /* @__PURE__ */ new Set();
		this.listeners.set(e, n.add(t));
		let r = this.pendingConsent;
		return e === "consent" && r.length > 0 && queueMicrotask(() => n.has(t) && t(r)), () => n.delete(t);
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
		return tm(this.store.get());
	}
	get people() {
		return Cm(this.store.get());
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
		return wC(this.store.get());
	}
	get encryption() {
		return this.store.get().encryption;
	}
	get pendingConsent() {
		let { pending: e, adding: t } = this.store.get().consent;
		return t ? [...e, t] : e;
	}
	get own() {
		return this.store.get().own;
	}
	set(e, t) {
		return t && !Mf(this.store.get(), e) ? Promise.reject(new l("forbidden", `the token does not allow the source ${e}`)) : this.publishing.set(e, t);
	}
	devices() {
		return Df();
	}
	async use(e, { id: t }) {
		e === "speaker" ? await this.sinks.selectSpeaker(t).catch((e) => reportError(e)) : await this.publishing.selectDevice(e, t);
	}
	show(e, t, n = "camera") {
		let r = CC(t, n), i = new Sb(e, (t) => {
			e.style.visibility = t ? "" : "hidden";
		});
		return e.style.visibility = "hidden", this.pictures.get(r)?.show("", null), this.pictures.set(r, i), t !== this.me && this.sizes?.watch(r, e, e, !1), this.draw(this.store.get()), () => {
			i.show("", null), this.pictures.get(r) === i && (this.pictures.delete(r), this.sizes?.forget(r));
		};
	}
	track(e, t = "camera") {
		return this.find(Em(this.store.get()), CC(e, t))?.track ?? null;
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
		return this.stay.ask(e, t).catch(Qb);
	}
	exportKey(e) {
		return this.stay.exportKey(e).catch(Qb);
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
		this.channels.handleAction(e), e.type === "event" && e.event.type !== "lobby" && this.emit(e.event.type, e.event), n.lobby !== r.lobby && this.emit("lobby", r.lobby), (n.link !== r.link || n.media !== r.media) && this.emit("connection", wC(r)), n.soundBlocked !== r.soundBlocked && this.emit("soundBlocked", r.soundBlocked), n.encryption.mode !== r.encryption.mode && r.screen === "meeting" && this.emit("encryptionMode", r.encryption);
		for (let e of r.encryption.alarms) n.encryption.alarms.includes(e) || this.emit("encryptionAlarm", e);
		if (e.type === "consent" && (n.consent.pending !== r.consent.pending || n.consent.adding !== r.consent.adding) && (this.emit("consent", this.pendingConsent), this.pendingConsent.length > 0 && this.warnIfUnheard("consent", () => this.pendingConsent.length > 0, Yb)), this.allowsPlaintext && r.lobby && r.unencryptedWait !== n.unencryptedWait && (r.unencryptedWait === "host" && this.stay.joinUnencrypted(), r.unencryptedWait === "guest" && this.warnIfUnheard("lobby", () => this.store.get().lobby !== "", Zb)), n.encryption.keyHolders !== r.encryption.keyHolders) {
			let e = new Set(n.encryption.keyHolders.map((e) => e.participant));
			for (let t of r.encryption.keyHolders) !e.has(t.participant) && t.participant !== r.me && this.emit("keyHolder", t);
		}
		e.type === "over" && this.end(r);
	}
	warnIfUnheard(e, t, n) {
		setTimeout(() => {
			t() && !this.listeners.get(e)?.size && console.warn(`Sotto: ${n}`);
		}, bC);
	}
	end({ over: e, problem: t }) {
		this.tracks.reset(), this.captions.stop(), this.media.closeAll();
		for (let e of this.pictures.values()) e.show("", null);
		this.pictures.clear(), this.sizes?.close(), this.sizes = this.joining = null, this.life.abort(), this.speakers.remove(), this.emit("over", {
			over: e,
			code: t
		});
	}
	emit(e, t) {
		for (let n of this.listeners.get(e) ?? []) queueMicrotask(() => n(t));
	}
	draw(e) {
		let t = Em(e);
		for (let [e, n] of this.pictures) {
			let r = this.find(t, e);
			n.show(r?.of ?? "", r?.track ?? null);
		}
	}
	find(e, t) {
		let n = e.find((e) => e.key === t);
		if (!n?.video) return null;
		let r = n.self ? this.media.track("camera") : this.stay.findVideo(n);
		return {
			of: n.video,
			track: r
		};
	}
};
for (let [e, { prototype: t }] of Object.entries({
	Meeting: SC,
	Tracks: yC,
	DataExchange: wx,
	Captions: Jb
})) Object.defineProperty(t, Symbol.toStringTag, { value: e });
var CC = (e, t) => t === "screen" ? `${e}/screen` : e, wC = ({ link: e, media: t }) => ({
	signaling: e,
	media: t
});
// sdk/src/links.ts
async function TC({ server: e, room: t, hostToken: n }) {
	return (await p(new URL(`/api/v1/meetings/${encodeURIComponent(t)}/reset-links`, e).href, { hostToken: n }).catch(JS(e))).hostToken;
}
// src/lib/account/accountstate.ts
var EC = {
	service: "unknown",
	user: null,
	device: "",
	fingerprint: "",
	ended: "",
	changed: null
}, DC = 18e5, OC = class {
	last = {
		subject: "",
		at: 0
	};
	async enrollKey(e, t, n = "", r) {
		let i = n + t.jwk.x;
		!n || i === this.last.subject && Date.now() - this.last.at < DC || (await e.request("PUT", "/v1/session/enrollment", {
			body: { token: n },
			device: t
		}).catch((e) => {
			if ([
				"network",
				"interrupted",
				"busy"
			].includes(u(e).code)) throw e;
			u(e).code === "forbidden" && r?.(n);
		}), this.last = {
			subject: i,
			at: Date.now()
		});
	}
}, kC = (e) => Math.min(6e4, 1e3 * e / 3);
function AC(e, t, n = globalThis) {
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
var jC = 100, MC = 20, NC = class {
	prefix;
	sendMany;
	collecting = null;
	active = 0;
	supported = !0;
	constructor(e, t) {
		this.prefix = e, this.sendMany = t;
	}
	async request(e, t) {
		let n = e.startsWith(this.prefix) && /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(e.slice(this.prefix.length));
		try {
			return (this.active++ > 0 && n && this.supported ? await this.joinBatch(e) : null)?.get(e) ?? await t();
		} finally {
			this.active--;
		}
	}
	joinBatch(e) {
		if (!this.collecting || this.collecting.uris.length === jC) {
			let e = [];
			this.collecting = {
				uris: e,
				results: this.sendBatch(e)
			};
		}
		return this.collecting.uris.push(e), this.collecting.results;
	}
	async sendBatch(e) {
		await new Promise((e) => setTimeout(e, MC)), this.collecting?.uris === e && (this.collecting = null);
		try {
			return await this.sendMany(e);
		} catch (e) {
			if (u(e).code !== "bad_request") throw e;
			return this.supported = !1, /* @__PURE__ */ new Map();
		}
	}
};
function PC(e, t) {
	let n = new NC(`kms://${e}/keys/`, async (e) => {
		let n = (await t("/keys", { keyUris: e })).keys;
		return new Map(n?.map((e) => [e.uri, e]));
	});
	return (e) => n.request(e, async () => (await t(e)).key);
}
function FC(e, t) {
	let n = `kms://${e}/resources/`, r = (e) => e.slice(n.length).replaceAll("-", ""), i = new NC(n, async (e) => {
		let { resourceIds: n = "" } = await t("/resources", {
			mark: "direct",
			resourceIds: C(Uint8Array.from(e.map(r).join("").match(/../g) ?? [], (e) => parseInt(e, 16)))
		}), i = new Set(ee(w(String(n))).match(/.{32}/g));
		return new Map(e.filter((e) => i.has(r(e))).map((e) => [e, !0]));
	});
	return (e) => i.request(e, () => t(e, { mark: "direct" }));
}
// src/lib/account/kms.ts
var IC = {
	400: "bad_request",
	401: "unauthorized",
	403: "forbidden",
	404: "not_found",
	409: "conflict",
	428: "unconfirmed",
	429: "busy",
	499: "interrupted",
	503: "busy"
}, LC = class {
	caller;
	asking;
	fetchKey;
	markDirect;
	shown = "";
	refused = "";
	constructor(e, t, n, r) {
		this.caller = n, this.markDirect = FC(e.domain, (e, t) => this.ask("update", e, t)), this.fetchKey = PC(e.domain, (e, t) => this.ask("retrieve", e, t)), this.asking = new bS({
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
		return HC(await this.ask("create", "/keys", {
			count: e,
			...t ? { resourceUri: t } : {}
		}));
	}
	async key(e) {
		return UC((await this.ask("retrieve", e)).key);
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
		return UC((await this.ask("update", e, { resourceUri: t })).key);
	}
	async createResource(e) {
		let t = await this.ask("create", "/resources", { ...e });
		return this.whole(t).catch(() => ({
			...zC(t),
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
			...zC(r),
			changes: r.changes ?? []
		};
	}
	async followGroup(e, t) {
		await this.ask("update", `${e}/group`, t ? { groupId: t } : {});
	}
	async resourceKeys(e, t = {}) {
		return HC(await this.ask("retrieve", `${e}/keys`, t));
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
			requestId: y_(),
			method: "create",
			uri: "/commands",
			command: e
		}, !1), [, n, r] = /^([a-z_]+): (.*)$/s.exec(String(t.reason ?? "")) ?? [];
		if (n) throw new l(n, r);
		return String(RC(t).output);
	}
	close() {
		this.asking.close();
	}
	disableKeepAlive() {
		this.asking.disableKeepAlive();
	}
	async whole(e) {
		let t = zC(e), n = [...t.authorizations];
		for (let { more: r } = e; r && n.length > 0;) {
			let e = await this.ask("retrieve", t.uri, { afterUri: n.at(-1).uri }), i = zC(e).authorizations;
			if (n.push(...i), n.length > BC) throw new l("internal", `more than ${BC} users`);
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
			requestId: y_(),
			...e
		}, n = await this.reach(t);
		return n.status === 499 ? (this.asking.close(), RC(await this.reach(t))) : RC(n);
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
		let { id: t, device: n, token: r } = this.caller, i = await r(this.refused), a = C(await __(n, e.session.binding)), o = await e.ask({
			requestId: y_(),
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
		this.refused = o.status === 401 ? i : "", RC(o), this.shown = i;
	}
};
function RC(e) {
	let t = Number(e.status);
	if (t < 400) return e;
	let n = String(e.reason ?? ""), [r = "", i] = /^(daily_limit|unknown_account|account_gone): /.exec(n) ?? [];
	throw new l(i ?? IC[t] ?? "internal", n.slice(r.length));
}
var zC = (e) => ({
	...VC,
	...e.resource
}), BC = 5e4, VC = {
	keyUris: [],
	authorizations: []
}, HC = (e) => Promise.all((e.keys ?? []).map(UC));
async function UC(e) {
	let { jwk: t, ...n } = e;
	return {
		...n,
		key: t ? await crypto.subtle.importKey("jwk", t, "AES-GCM", !1, ["encrypt", "decrypt"]) : null
	};
}
// src/lib/account/pending.ts
var WC = class {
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
		return this.reserved ??= await m_(), this.reserved;
	}
	async start() {
		this.withheld = null, this.device = this.reserved ?? await m_();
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
			for (let e of Ud) await this.host.vault.delete(e);
			await this.host.openSession(e, t);
		}
	}
}, GC = "/v1/session/wipe", KC = class {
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
		for (let e of t) if (e && (await this.host.request("GET", GC, { device: e })).pending) return !0;
		return !1;
	}
	async wipe() {
		let { vault: e } = this.host;
		await this.host.erase();
		for (let t of [...Ud, "hosts"]) await e.delete(t);
		for (let { device: e } of await this.listRetiredKeys()) await this.host.request("PUT", GC, { device: e });
		await e.delete("retiredKeys"), this.host.finish();
	}
}, qC = 1e4, JC = 2e3, YC = 6e5, XC = 1500, ZC = 6e4, QC = /^\/api\/v1\/(?!messaging\/(?!phone))/, $C = class {
	pendingSignIn;
	confirmationHost;
	with;
	state = EC;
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
	enrollment = new OC();
	learning = null;
	constructor(e) {
		this.with = e, this.wipe = new KC({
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
		}, this.pendingSignIn = new WC({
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
		let n = await m_(), r = {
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
		let n = await m_(), r = {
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
			if (u(e).code !== "interrupted") throw e;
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
			if (u(e).code !== "unauthorized") throw e;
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
		}), { domain: r, roots: i } = await this.learn(), a = (await ew(i)).join(".");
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
		let r = e.split("."), i = await ew(n.roots), a = n.roots.filter((e, t) => r.includes(i[t]));
		a.length === 0 || t && t !== n.domain ? await this.doubt([...t ? [t] : [], ...r.map((e) => HS(w(e)))], n) : a.length < n.roots.length && this.trust({
			domain: n.domain,
			roots: a
		});
	}
	async authorization(e, t, n = null) {
		if (!this.kept) return null;
		let r = n && !n.nonce ? n.authorization.replace("DPoP ", "") : "", { grant: i, device: a } = await (QC.test(t) ? r ? this.refreshTokens(r) : this.refreshIfReachable() : this.fresh(r)), o = (this.with.appliance ?? this.with.origin) + t;
		return {
			authorization: `DPoP ${i.cloudToken}`,
			dpop: await v_(a, {
				method: e,
				url: o,
				token: i.cloudToken,
				...n?.nonce ? { nonce: n.nonce } : {}
			})
		};
	}
	async proveLeaf(e) {
		let { kept: t } = this;
		return !t?.grant.attestation || Date.now() > t.renewAt + YC ? null : C_(t.device, t.grant.attestation, e);
	}
	async fetchIssuer(e) {
		return NS(await this.describeIssuerSource(e));
	}
	async fetchKmsTrust(e, t = !0) {
		return US(await this.describeIssuerSource(e), t);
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
		if (!(Date.now() - this.checked < qC)) {
			if (!this.kept) return this.wipe.check();
			this.checked = Date.now(), await this.checkDevicePolicy().catch(() => this.authorized("GET", "/v1/me")).catch(() => {});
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
		if (!(!this.kept?.grant.idleSeconds || e - this.lastActivity < JC)) {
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
		let r = new LC(zS(n), this.with.origin, t, this.with.connect);
		return this.isStopped && r.disableKeepAlive(), r;
	}
	look(e) {
		this.learn().catch((t) => {
			u(t).code !== "no_accounts" && !this.isStopped && setTimeout(() => this.look(Math.min(2 * e, 6e4)), e);
		});
	}
	learn() {
		return this.known && this.state.service === "there" ? Promise.resolve(this.known) : (this.learning ??= this.ask().finally(() => {
			this.learning = null;
		}), this.learning);
	}
	async ask() {
		let e = await LS(this.with.fetch);
		if (!e) throw this.show({ service: "none" }), new l("no_accounts");
		let { service: t, pin: n, pinned: r } = e;
		if (n === "differs") throw this.show({
			service: "there",
			changed: {
				known: r,
				offered: await VS(t),
				isPinned: !0
			}
		}), new l("identity_changed");
		let i = await this.with.vault.get("trust");
		this.known || this.trust(i ?? t), n === "matches" && i && BS(i, t) && (this.trust(t), await this.with.vault.put("trust", t)), n === "unset" && !i && this.show({ unverifiedService: await VS(this.known) });
		let a = this.known;
		return BS(a, t) || await this.doubt(await VS(a), t), this.show({ service: "there" }), a;
	}
	async doubt(e, t) {
		let n = {
			known: e,
			offered: await VS(t)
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
		return this.identity ??= new OS(r, this.with.origin, this.with.connect), this.identity.request(e, t, n);
	}
	async authorized(e, t, n) {
		let r = ({ grant: r, device: i }) => this.request(e, t, {
			device: i,
			token: r.cloudToken,
			...n ? { body: n } : {}
		}), i = await this.fresh();
		try {
			return await r(i);
		} catch (e) {
			if (u(e).code !== "unauthorized") throw e;
			return r(await this.fresh(i.grant.cloudToken));
		}
	}
	async refreshIfReachable() {
		let e = XC - (this.refreshDueSince && Date.now() - this.refreshDueSince);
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
			if (u(e).code !== "sso_renewal") throw e;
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
				throw u(t).code === "sso_renewal" && await this.keep({
					...e,
					providerDueAt: 0,
					providerRetryAt: Date.now() + ZC
				}), ["unauthorized", "sign_in_failed"].includes(u(t).code) && (await this.end(t instanceof wS ? "unmanaged" : Date.now() >= this.findIdleDeadline(e) ? "idle" : "revoked"), this.wipe.check()), t;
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
			u(e).code === "unauthorized" && await n(await this.renewed(t));
		}).catch(async (e) => {
			u(e).code === "sso_renewal" && await this.request("DELETE", `/v1/session/locks/${t.grant.device.id}`, { device: t.device });
		}).catch(() => {});
	}
	async renewed({ grant: e, device: t, seen: n }) {
		if (CS(e.user.id)) return tw(await this.request("POST", "/v1/session/key", {
			body: { id: e.user.id },
			device: t
		}), t, n);
		let r = e.idleSeconds ? Math.max(n, this.lastActivity) : Date.now(), i = Math.floor((Date.now() - r) / 1e3), a = `/v1/session/refresh${i > 0 ? `?idleSeconds=${i}` : ""}`;
		return tw(await this.request("POST", a, {
			body: { refreshToken: e.refreshToken },
			device: t
		}), t, r);
	}
	async begin(e, t) {
		await this.with.vault.put("trust", this.known), await this.loadFingerprint(), await this.with.vault.delete("lock"), await this.keep(tw(e, t, Date.now()));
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
		return e.idleSeconds ? Math.max(t, this.lastActivity) + 1e3 * e.idleSeconds : Infinity;
	}
	plan() {
		clearTimeout(this.timer);
		let { kept: e } = this, t = e ? this.findIdleDeadline(e) : Infinity, n = t - kC(e?.grant.idleSeconds ?? 0), r = Date.now() >= n;
		if (r !== (this.state.idleWarning ?? !1) && this.show({ idleWarning: r }), !e || this.isStopped) return;
		let i = Math.max(e.renewAt, e.providerRetryAt ?? 0);
		this.timer = setTimeout(() => {
			if (Date.now() >= t) return void this.leave("idle");
			if (Date.now() < i) return this.plan();
			this.timer = setTimeout(() => this.plan(), qC), this.refreshTokens().catch(() => void 0);
		}, Math.max(0, Math.min(i, r ? t : n) - Date.now()));
	}
	async loadFingerprint() {
		let e = await this.with.vault.get("trust");
		e && this.state.unverifiedService && (this.trust(e), this.show({ unverifiedService: null })), this.state = {
			...this.state,
			fingerprint: e ? await MS(e) : ""
		};
	}
	show(e) {
		this.state = {
			...this.state,
			...e
		}, this.with.changed(this.state);
	}
}, ew = (e) => Promise.all(e.map(async (e) => C(await te(e))));
function tw(e, t, n) {
	return {
		grant: e,
		device: t,
		seen: n,
		renewAt: Date.now() + 800 * e.expiresIn,
		providerDueAt: e.providerExpiresIn && Date.now() + 1e3 * e.providerExpiresIn
	};
}
// src/lib/account/confirmationservice.ts
async function nw(e, t, n = {}) {
	return JSON.parse(await e.runCommand({
		name: t,
		bearer: "-",
		input: JSON.stringify(n)
	}));
}
function rw(e) {
	return new TextDecoder().decode(w(e.split(".")[1] ?? "")).includes("\"unc\":");
}
var iw = class {
	host;
	triedCode = "";
	constructor(e) {
		this.host = e;
	}
	async readOwn() {
		let e = await this.host.vault.get("session");
		if (!e || !rw(e.grant.kmsToken)) return null;
		let { code: t, cause: n = "", address: r = "" } = await nw(await this.host.keys(), "get-sign-in");
		if (!t) return null;
		if (t !== this.triedCode) {
			let e = await this.confirm(t).then(() => "", (e) => u(e).code);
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
		if (!await this.useConfirmer((e) => nw(e, "confirm-own-sign-in", { code: t }))) throw new l("wrong_code");
	}
	async useConfirmer(e) {
		for (let t of await this.listDevices()) {
			let n = await this.host.request("POST", "/v1/session/confirmation", { device: t }).catch((e) => {
				if (u(e).code !== "not_found") throw e;
			});
			if (!n) continue;
			let r = await this.host.connectKms(n.email, {
				id: "confirm",
				device: t,
				token: () => Promise.resolve(n.kmsToken)
			});
			try {
				if ((await nw(r, "get-sign-in")).waiting === 0) continue;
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
}, aw = class {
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
}, ow = "/api/v1/messaging", sw = 65536, cw = 1e4, lw = 1e3, uw = (e) => /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(e), dw = (e) => e.slice(e.lastIndexOf("@") + 1), fw = ({ domain: e, id: t }) => `kms://${e}/resources/${t}`, pw = (e, t) => e.includes(t) || e.includes("all@mention.invalid"), mw = 3e3, hw = 5e3, gw = (e, t) => `${e}/${t}`, _w = class {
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
			key: gw(e, t),
			at: Date.now()
		};
		n.key === this.announced.key && n.at - this.announced.at < mw || (this.announced = n, this.socket.send({
			type: "typing",
			space: e,
			thread: t
		}));
	}
	listTyping(e, t = 0) {
		return [...this.typists.get(gw(e, t))?.keys() ?? []];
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
		let i = gw(e, t), a = this.typists.get(i) ?? /* @__PURE__ */ new Map();
		clearTimeout(a.get(n)), r ? a.set(n, setTimeout(() => this.noteTyping(e, t, n, !1), hw)) : a.delete(n), a.size > 0 ? this.typists.set(i, a) : this.typists.delete(i), this.changed();
	}
	reset() {
		this.states.clear();
	}
}, vw = /[\p{Default_Ignorable_Code_Point}\s\u2800\u{1d159}]/gu, yw = new Map(Object.entries({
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
function bw(e) {
	return [...e.normalize("NFKD").replace(vw, "").replace(/[\u0300-\u036f\p{P}]/gu, "")].map((e) => yw.get(e) ?? e).join("").toLowerCase();
}
function xw(e) {
	let t = /\p{sc=Latin}/u.test(e) && /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}]/u.test(e), n = /[\u115f\u1160\u2800\u3164\uffa0\u{1d159}]| {2}|(?:^|[\p{sc=Latin} ])\p{Default_Ignorable_Code_Point}/u.test(e);
	return t || n || /@\S+\.\S/.test(e.normalize("NFKC")) || !bw(e);
}
var Sw = class {
	bearers = /* @__PURE__ */ new Map();
	add(e, t) {
		let n = bw(t);
		this.bearers.set(n, (this.bearers.get(n) ?? /* @__PURE__ */ new Set()).add(e));
	}
	isAmbiguous(e) {
		return (this.bearers.get(bw(e))?.size ?? 0) > 1 || xw(e);
	}
}, Cw = 3e4, ww = 1e3, Tw = 4e3, Ew = 6, Dw = /* @__PURE__ */ new Set([
	"network",
	"interrupted",
	"busy",
	"rate_limited",
	"unavailable",
	"internal",
	"browser_storage",
	"stale_epoch",
	"use_dpop_nonce"
]), Z = (e, t) => u(e).code === t, Ow = (e) => Dw.has(u(e).code);
function kw(e) {
	return Math.min(200 * 2 ** e, Tw) * (.5 + Math.random() / 2);
}
async function Q(e) {
	for (let t = 0;; t++) try {
		return await e();
	} catch (e) {
		if (!Ow(e) || t + 1 === Ew) throw e;
		await new Promise((e) => setTimeout(e, kw(t)));
	}
}
var Aw = class {
	backend;
	nonce = "";
	onOverdue;
	constructor(e) {
		this.backend = e;
	}
	watchRequest(e) {
		let t = setTimeout(() => this.onOverdue?.(), ww);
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
		let i = await this.authorize(e, t, r), a = await fetch(this.backend.origin + ow + t, {
			signal: AbortSignal.timeout(Cw),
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
		let o = await a.json().catch(() => null), s = a.status === 404 ? "no_messaging" : a.status === 413 ? "too_large" : "network";
		throw new l(o?.code ?? s, o?.detail ?? `status ${a.status}`);
	}
	async authorize(e, t, n) {
		n && (this.nonce = n.nonce);
		let r = await this.backend.agent.authorization(e, ow + t, n ?? (this.nonce ? {
			authorization: "",
			nonce: this.nonce
		} : null));
		if (!r) throw new l("unauthorized");
		return {
			authorization: r.authorization ?? "",
			dpop: r.dpop ?? ""
		};
	}
}, jw = "@xmpp.invalid", Mw = 256, Nw = (e) => e.endsWith(jw);
function Pw(e) {
	let t = e.normalize("NFKC").trim().toLowerCase().replace(/^xmpp:|\.?(\/.*)?$/g, "");
	if (!/^[^\s\p{C}"&':<>@]+@[\p{L}\p{M}\d-]+(\.[\p{L}\p{M}\d-]+)*$/u.test(t)) return "";
	let n = `x_${encodeURIComponent(t).replace(/[!()*~]/g, (e) => `%${e.charCodeAt(0).toString(16)}`).toLowerCase().replaceAll("%", ":")}${jw}`;
	return n.length > Mw ? "" : n;
}
function Fw(e) {
	try {
		let t = decodeURIComponent(e.slice(2, -13).replaceAll(":", "%"));
		return Nw(e) && Pw(t) === e ? t : "";
	} catch {
		return "";
	}
}
function Iw(e) {
	let { condition: t, detail: n } = e ?? {};
	return typeof t == "string" && typeof n == "string" ? {
		condition: t,
		detail: n
	} : void 0;
}
// src/lib/messaging/directory.ts
var Lw = 200, Rw = 320, zw = 16, Bw = 5e3, Vw = class {
	services;
	suffix;
	cache = /* @__PURE__ */ new Map();
	restored = /* @__PURE__ */ new Map();
	requested = /* @__PURE__ */ new Set();
	namesakes = new Sw();
	withSharedName = /* @__PURE__ */ new Set();
	batch = [];
	constructor(e) {
		this.services = e, this.suffix = `@${dw(e.backend.account)}`;
	}
	async find(e) {
		return this.remember(await Q(() => this.services.backend.agent.findPeople(e)));
	}
	async findMany(e, t) {
		return this.remember(await this.services.backend.agent.findPeople(e, 100, t));
	}
	async lookUp(...e) {
		let t = e.filter((e) => e.length <= Rw && !Nw(e)).map((e) => e.endsWith(this.suffix) ? e.slice(0, -this.suffix.length) : e), n = e.filter(Fw).map((e) => ({
			account: e,
			name: Fw(e),
			email: ""
		}));
		for (let e of n) this.cache.set(e.account, e);
		for (let e = 0; e < t.length; e += Lw) n.push(...this.remember(await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + Lw)))));
		for (let t of e) this.cache.has(t) || this.cache.set(t, null);
		return this.services.changed(), n;
	}
	get(e) {
		return !this.cache.has(e) && !this.requested.has(e) && (this.requested.add(e), this.batch.push(e) === 1 && queueMicrotask(() => this.lookUpBatch())), (this.cache.has(e) ? this.cache : this.restored).get(e);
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
		for (let e = 0; e < t.length; e += Lw) {
			let r = await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + Lw)));
			for (let e of r) e.removed || n.delete(e.id);
		}
		return [...n].map((e) => e + this.suffix);
	}
	lookUpBatch() {
		let { batch: e } = this;
		this.batch = [];
		let t = [.../* @__PURE__ */ new Set([this.suffix.slice(1), ...e.map(dw)])].slice(0, zw), n = (e) => t.indexOf(dw(e));
		for (let t of new Set(e.map(n))) {
			let r = e.filter((e) => n(e) === t);
			this.lookUp(...r).catch(() => setTimeout(() => {
				for (let e of r) this.requested.delete(e);
				this.services.changed();
			}, Bw));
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
		for (let [n, r] of t.entries()) this.cache.set(r.account, r), this.namesakes.add(r.account, r.name), e[n]?.sharedName && this.withSharedName.add(r.account);
		return t;
	}
}, Hw = 2 ** 31, Uw = 4 << 20, Ww = 12, Gw = 255, Kw = (e) => Math.max(1, Math.ceil(e / Uw));
function qw(e) {
	let [t, n] = [16, 32].map((e) => crypto.getRandomValues(new Uint8Array(e)));
	return {
		id: ee(t),
		key: btoa(String.fromCharCode(...n)),
		size: e
	};
}
function Jw(e = []) {
	return e.flatMap(({ id: e, preview: t }) => t ? [e, t.id] : [e]);
}
function Yw(e) {
	let t = [...e.replace(/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}/\\]/gu, "_").trim()], n = t.length > Gw ? [
		...t.slice(0, 234),
		"…",
		...t.slice(-20)
	] : t;
	return n.every((e) => e === ".") ? "file" : n.join("");
}
var Xw = (e) => typeof e == "object" && e ? e : {}, Zw = (e, t, n) => typeof e == "number" && Number.isInteger(e) && e >= t && e <= n;
function Qw(e) {
	let { id: t, key: n, size: r } = Xw(e);
	return typeof t == "string" && /^[0-9a-f]{32}$/.test(t) && typeof n == "string" && /^[A-Za-z0-9+/]{43}=$/.test(n) && Zw(r, 0, Hw) ? {
		id: t,
		key: n,
		size: r
	} : null;
}
function $w(e) {
	let [t, { width: n, height: r }] = [Qw(e), Xw(e)];
	return t && t.size <= 524288 && Zw(n, 1, 1024) && Zw(r, 1, 1024) ? {
		...t,
		width: n,
		height: r
	} : null;
}
function eT(e) {
	return (Array.isArray(e) ? e : []).slice(0, 10).flatMap((e) => {
		let { name: t, type: n, preview: r } = Xw(e), [i, a] = [Qw(e), $w(r)];
		return !i || typeof t != "string" ? [] : [{
			...i,
			name: Yw(t),
			...typeof n == "string" && n ? { type: n } : {},
			...a ? { preview: a } : {}
		}];
	});
}
function tT({ id: e, size: t }, n) {
	return y(...["sotto messaging 1 file", e].map(v).flatMap((e) => [b(e.length, 4), e]), b(t, 8), b(n, 8));
}
var nT = ({ key: e }, t) => crypto.subtle.importKey("raw", w(e), "AES-GCM", !1, [t]);
async function rT(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(Ww));
	return y(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: tT(e, t)
	}, await nT(e, "encrypt"), n)));
}
async function iT(e, t, n) {
	let r = {
		name: "AES-GCM",
		iv: n.subarray(0, Ww),
		additionalData: tT(e, t)
	}, i = await crypto.subtle.decrypt(r, await nT(e, "decrypt"), n.subarray(Ww)).catch(() => null);
	if (i?.byteLength !== Math.min(4194304, e.size - t * 4194304)) throw new l("file_damaged", `chunk ${t} fails authentication`);
	return new Uint8Array(i);
}
// src/lib/messaging/callcontent.ts
function aT(e) {
	let { kind: t, lines: n, parts: r, id: i, key: a } = e ?? {};
	return t === "card" ? { kind: t } : t === "chat" && Array.isArray(n) ? {
		kind: t,
		lines: n.filter((e) => typeof e == "string")
	} : t === "transcript" && typeof r == "number" ? {
		kind: t,
		parts: r
	} : t !== "recording" || typeof i != "string" || typeof a != "string" ? null : (a === "" ? /^\d{8}T\d{6}Z-[a-z2-7]{16}$/.test(i) : uw(i) && /^[\w-]{43}$/.test(a)) ? {
		kind: t,
		id: i,
		key: a
	} : null;
}
// src/lib/messaging/envelope.ts
var oT = "sotto messaging 1", sT = 128, cT = 12, lT = 16, uT = 64;
function dT({ purpose: e, resource: t, key: n, sender: r, message: i = "", thread: a = 0, revision: o = 0 }) {
	return y(...[
		oT,
		e,
		t,
		n,
		r,
		i
	].map(v).flatMap((e) => [b(e.length, 4), e]), b(a, 8), b(o, 8));
}
function fT(e) {
	let t = {
		name: "HKDF",
		hash: "SHA-256",
		salt: /* @__PURE__ */ new Uint8Array(),
		info: v(`${oT} content`)
	};
	return crypto.subtle.deriveKey(t, e, {
		name: "AES-GCM",
		length: 256
	}, !1, ["encrypt", "decrypt"]);
}
async function pT(e) {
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
function mT(e) {
	let t = v(JSON.stringify(e)), n = new Uint8Array(Math.ceil(t.length / sT) * sT).fill(32);
	return n.set(t), n;
}
function hT(e) {
	return cT + mT(e).length + lT;
}
async function gT(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(cT)), i = await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: dT(t)
	}, e, mT(n));
	return btoa(Array.from(y(r, new Uint8Array(i)), (e) => String.fromCharCode(e)).join(""));
}
function _T(e) {
	let t = new TextDecoder("utf-8", { ignoreBOM: !0 }).decode(e), n;
	try {
		n = JSON.parse(t);
	} catch {
		return null;
	}
	let r = 0;
	for (let e of t.replace(/"(?:[^"\\]|\\.)*"/g, "")) {
		if ("[{".includes(e) && ++r > uT) return null;
		"]}".includes(e) && r--;
	}
	return typeof n == "object" && !Array.isArray(n) ? n : null;
}
async function vT(e, t, n) {
	try {
		let r = w(n), i = {
			name: "AES-GCM",
			iv: r.subarray(0, cT),
			additionalData: dT(t)
		};
		return _T(await crypto.subtle.decrypt(i, e, r.subarray(cT)));
	} catch {
		return null;
	}
}
// src/lib/messaging/quote.ts
var yT = (e) => Number.isSafeInteger(e) && Number(e) >= 0;
function bT(e) {
	let { sequence: t, thread: n = 0, sender: r, id: i } = e ?? {};
	return yT(t) && yT(n) && n < t && typeof r == "string" && typeof i == "string" ? {
		sequence: t,
		thread: n,
		sender: r,
		id: i
	} : void 0;
}
function xT({ sender: e, thread: t, sequence: n }, r, i) {
	return `> \u21a9 <@${e}> ${i}/messages/${r}?${t ? `thread=${t}&` : ""}message=${n}`;
}
function ST(e, t) {
	let { text: n, quote: r } = e;
	if (!r) return e;
	let i = n.slice(n.lastIndexOf("\n") + 1), a = /^> \u21a9 <@[\w.:-]+@[a-z0-9.-]+> (https?:\/\/[\w.:[\]-]{1,260})\//.exec(i)?.[1];
	return !a || i !== xT(r, t, a) ? e : {
		...e,
		text: n.slice(0, -i.length).replace(/\n\n$/, "")
	};
}
// src/lib/messaging/source.ts
var CT = 80, wT = 320, TT = (e = "") => /^src_[a-z2-7]{16}(@|$)/.test(e);
function ET({ sender: e, purpose: t, thread: n, revision: r }, { userId: i }) {
	return TT(i) ? e === i && t === "message" && !n && !r : !TT(e);
}
function DT(e, { userId: t, clientId: n = "" }) {
	if (!e || !TT(t)) return e;
	let { text: r, username: i, files: a } = e, o = n.endsWith(" "), s = typeof i == "string" && i ? { username: Array.from(i).slice(0, o ? wT : CT).join("") } : {};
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
var OT = 32, kT = (e) => Array.isArray(e) ? e.filter((e) => typeof e == "string") : [];
function AT(e) {
	let { text: t = "", mentions: n, meeting: r } = e ?? {};
	if (!e || typeof t != "string") return null;
	let i = aT(e.call), a = eT(e.files), o = bT(e.quote), s = Iw(e.undelivered);
	return {
		text: t,
		mentions: kT(n),
		...i && { call: i },
		...o && { quote: o },
		...s && { undelivered: s },
		...e.whiteboard === !0 && { whiteboard: !0 },
		...a.length > 0 ? { files: a } : {},
		...typeof r == "string" && r ? { meeting: r } : {}
	};
}
function jT(e) {
	if (hT(e) > 65536) throw new l("too_large", `a message has at most ${sw} bytes of ciphertext`);
	if ((e.files?.length ?? 0) > 10) throw new l("too_large", "a message has at most 10 files");
	if ((e.mentions?.length ?? 0) > 100) throw new l("too_large", "a message has at most 100 mentions");
}
function MT(e) {
	return {
		purpose: "reactions",
		message: `${e.sender}/${e.id}`
	};
}
async function NT(e, t, n, { sender: r, content: i }) {
	let a = kT((await e.open({
		...MT(n),
		resource: t,
		sender: r
	}, i))?.emoji);
	return [...new Set(a)].filter((e) => e && e.length <= OT);
}
async function PT(e, t, n) {
	let { sequence: r, version: i, id: a, kind: o, sender: s, thread: c = 0, replies: l = 0, revision: u = 0 } = n, [d, f] = await Promise.all([n.content ? e.open({
		purpose: "message",
		resource: t,
		sender: s,
		message: a,
		thread: c,
		revision: u
	}, n.content) : null, Promise.all((n.reactions ?? []).map(async (r) => ({
		account: r.sender,
		emoji: await NT(e, t, n, r)
	})))]), p = /* @__PURE__ */ new Map();
	for (let { account: e, emoji: t } of f) for (let n of t) p.set(n, [...p.get(n) ?? [], e]);
	let m = AT(d), h = !!n.deletedBy;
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
		...n.omitted ? { omitted: n.omitted } : {},
		...n.reactionsVersion ? { reactionsVersion: n.reactionsVersion } : {},
		created: new Date(n.created),
		unreadable: o === "text" && !h && !m,
		...d && TT(s) && { webhook: d.webhook }
	};
}
// src/lib/messaging/reactions.ts
var FT = 16, IT = class {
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
		return t ? RT(t, e.reactions) : e.reactions;
	}
	async load(e) {
		e.reactionsVersion && await this.enqueue(this.obtainCopy(e));
	}
	async complete(e) {
		if (!e.reactionsVersion) return e;
		let t = this.obtainCopy(e);
		return await this.enqueue(t).catch(LT), {
			...e,
			reactions: RT(t, e.reactions)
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
		return a && (n.message = a), await this.enqueue(n, t).catch(LT), a && {
			...a,
			reactions: RT(n, a.reactions)
		};
	}
	discard(e = 0, t = Infinity) {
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
		return this.copies.size > FT && !this.services.backend.defersReactions && this.copies.delete(a), i;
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
			emoji: n ? await NT(this.services.backend.keyring, this.resource, e.message, {
				sender: t,
				content: n
			}) : []
		}))));
		for (let { sender: t, emoji: n } of i) e.emoji.set(t, n);
		e.version = Math.max(e.version, n), e.isLoaded ||= !r, e.merged = void 0, this.services.changed();
	}
};
function LT(e) {
	if (!Z(e, "not_found")) throw e;
}
function RT(e, t) {
	if (e.merged?.carried === t) return e.merged.all;
	let n = new Map([...t].map(([e, t]) => [e, [...t]])), r = new Set([...t.values()].flat());
	for (let [t, i] of e.emoji) if (!r.has(t)) for (let e of i) n.has(e) || n.set(e, []), n.get(e)?.push(t);
	return e.merged = {
		carried: t,
		all: n
	}, n;
}
// src/lib/messaging/zip.ts
var zT = 65535, BT = 4294967295, VT = 20, HT = 45, UT = 8, WT = 2056, GT;
function KT(e, t) {
	let n = GT ??= Int32Array.from({ length: 256 }, (e, t) => {
		for (let e = 0; e < 8; e++) t = t >>> 1 ^ (t & 1 ? 3988292384 : 0);
		return t;
	}), r = ~e;
	for (let e = 0; e < t.length; e++) r = r >>> 8 ^ n[(r ^ t[e]) & 255];
	return ~r >>> 0;
}
var $ = (e, ...t) => Uint8Array.from(t.flatMap((t) => Array.from({ length: e }, (e, n) => Math.floor(t / 256 ** n) % 256)));
function qT(e) {
	let t = e[Symbol.asyncIterator]();
	return new ReadableStream({
		async pull(e) {
			let n = await t.next();
			n.done ? e.close() : e.enqueue(n.value);
		},
		cancel: () => void t.return?.().catch(() => void 0)
	}, { highWaterMark: 0 });
}
async function* JT(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) yield e.value;
	} finally {
		t.cancel().catch(() => void 0);
	}
}
async function* YT(e, t) {
	let n = $(2, WT, UT, t.getHours() << 11 | t.getMinutes() << 5 | t.getSeconds() >> 1, Math.max(0, t.getFullYear() - 1980) << 9 | t.getMonth() + 1 << 5 | t.getDate()), r = [], i = 0;
	for await (let t of e) {
		let e = v(t.name), a = y($(4, 67324752), $(2, VT), n, $(4, 0, 0, 0), $(2, e.length, 0), e);
		yield a;
		let [o, s, c] = [
			0,
			0,
			0
		], u = async function* () {
			for await (let e of t.content) o = KT(o, e), s += e.length, e.length > 0 && (yield e);
		};
		for await (let e of JT(qT(u()).pipeThrough(new CompressionStream("deflate-raw")))) c += e.length, yield e;
		if (Math.max(s, c) >= BT) throw new l("too_large", "an entry of the archive exceeds 4 GiB");
		let d = $(4, 134695760, o, c, s);
		yield d;
		let f = i >= BT ? y($(2, 1, 8), $(8, i)) : /* @__PURE__ */ new Uint8Array(), p = f.length > 0 ? HT : VT;
		r.push(y($(4, 33639248), $(2, p, p), n, $(4, o, c, s), $(2, e.length, f.length, 0, 0, 0), $(4, 0, Math.min(i, BT)), e, f)), i += a.length + c + d.length;
	}
	yield* r, yield XT(r.length, r.reduce((e, t) => e + t.length, 0), i);
}
function XT(e, t, n) {
	let r = Math.min(e, zT), i = y($(4, 101010256), $(2, 0, 0, r, r), $(4, Math.min(t, BT), Math.min(n, BT)), $(2, 0));
	return e < zT && t < BT && n < BT ? i : y($(4, 101075792), $(8, 44), $(2, HT, HT), $(4, 0, 0), $(8, e, e, t, n), $(4, 117853008, 0), $(8, n + t), $(4, 1), i);
}
// src/lib/messaging/export.ts
var ZT = 1, QT = "the content cannot be decrypted";
function $T(e) {
	return [...e.replaceAll("..", "_")].slice(-50).join("").replace(/[^\p{L}\p{N}\p{M}.-]/gu, "_").replace(/\.+$/, "");
}
var eE = (e) => e.length > 0 ? e : void 0;
async function* tE(e, t = []) {
	e.done || (yield e.value), yield* t;
}
var nE = class {
	services;
	directory;
	started = /* @__PURE__ */ new Date(Math.floor(Date.now() / 1e3) * 1e3);
	accounts = /* @__PURE__ */ new Set();
	gaps = 0;
	constructor(e, t) {
		this.services = e, this.directory = t;
	}
	write(e, t) {
		return qT(YT(this.listEntries(e, t), this.started));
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
					content: tE(a, n)
				});
			}
			t.error && this.gaps++, i.push(t);
		}
		let o = (await this.directory.lookUp(...[...this.accounts.add(n)].sort())).map((e) => ({
			account: e.account,
			name: e.name,
			email: e.email
		})), s = {
			format: ZT,
			account: n,
			exported: this.started.toJSON().replace(".000", ""),
			spaces: i,
			people: o
		};
		yield {
			name: "export.json",
			content: tE({ value: v(`${JSON.stringify(s, null, 2)}\n`) })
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
				error: a ? QT : void 0
			}), t.members = (await e.members.list().catch((e) => {
				if (o && u(e).code === "forbidden") return [];
				throw e;
			})).map(({ account: e }) => e);
			for (let e of t.members) this.accounts.add(e);
			let s = new IT({
				...this.services,
				backend: {
					...this.services.backend,
					defersReactions: !1
				}
			}, `/spaces/${e.id}`, e.resource);
			for (let i = 0, a = !0; a;) {
				let o = await r.call("GET", `/spaces/${e.id}/history?limit=200&after=${i}`), c = await e.decryptMessages(o.messages), l = this.services.backend.defersReactions ? await Promise.all(c.map((e) => s.complete(e))) : c;
				yield v(l.map((t) => `${JSON.stringify(this.convertMessage(e, t, n))}\n`).join("")), t.messages += l.length, i = l.at(-1)?.sequence ?? 0, a = o.more && l.length > 0;
			}
		} catch (e) {
			if (!["forbidden", "not_found"].includes(u(e).code)) throw e;
			t.error = "the account is no longer a member";
		}
	}
	async *readFile(e, t, n) {
		try {
			yield* JT(e.files.open(t));
		} catch (e) {
			let { code: t, message: r } = u(e);
			if (Ow(e) || t === "unauthorized") throw e;
			this.gaps++, n(r);
		}
	}
	convertMessage(e, t, n) {
		let { sequence: r, kind: i, sender: a, created: o, thread: s, revision: c, deleted: u, content: d, accounts: f, changedBy: p, reactions: m } = t;
		if (!Number.isSafeInteger(r)) throw new l("sealed", "malformed sequence number");
		for (let e of [a, ...p ?? []].flat()) e && this.accounts.add(e);
		t.unreadable && this.gaps++;
		let h = (d?.files ?? []).map((t, i) => {
			let a = `spaces/${e.id}/files/${r}-${i + 1}-${$T(t.name)}`;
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
			accounts: eE(f),
			changedBy: p && Object.fromEntries(p),
			reactions: m.size > 0 ? Object.fromEntries(m) : void 0,
			files: eE(h),
			error: t.unreadable ? QT : void 0
		};
	}
}, rE = class {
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
		}, n = Infinity;
		for (; t.more;) {
			t = await this.transport.call("GET", `/spaces/${this.space.id}/changes?limit=200&after=${t.version}`);
			for (let n of t.messages) e.set(n.sequence, n);
			t.reusedFrom && (n = Math.min(n, t.reusedFrom - 1));
		}
		n < Infinity && (this.space.rewind(await this.transport.call("GET", `/spaces/${this.space.id}`)), this.position = {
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
async function iE({ kms: e }, t, n) {
	try {
		return await e.markResource(t, n), !0;
	} catch (e) {
		if (Z(e, "bad_request")) return !1;
		throw n === "direct" && Z(e, "conflict") ? new l("foreign_member", "a third account could be given access to this direct space") : e;
	}
}
// src/lib/messaging/refusal.ts
var aE = [
	[
		"forbidden",
		/a contact rule of /,
		"contact_rule"
	],
	[
		"too_large",
		/members can react/,
		"too_many_reactions"
	],
	[
		"too_large",
		/at most \d+ members$/,
		"too_many_members"
	],
	[
		"too_large",
		/at most \d+ mentions$/,
		"too_many_mentions"
	]
];
function oE(e) {
	let { code: t, message: n } = u(e);
	return aE.find(([e, r]) => t === e && r.test(n))?.[2];
}
// src/lib/messaging/outbox.ts
var sE = /* @__PURE__ */ new Set([
	"unauthorized",
	"identity_changed",
	"sealed",
	"no_messaging"
]), cE = (e) => Ow(e) || sE.has(u(e).code), lE = class {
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
				if (cE(e)) throw e;
				return this.store.setError(t, u(e).code, oE(e));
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
		}, kw(t.failures++));
	}
}, uE = class {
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
}, dE = new Map("髙高 﨑崎 嵜崎 碕崎 𠮷吉 濵浜 濱浜 邊辺 邉辺 齋斉 齊斉 斎斉 嶋島 嶌島 冨富 峯峰 舘館 桒桑 栁柳 槇槙 籔薮 藪薮\n檜桧 曾曽 埜野 淵渕 德徳 瀨瀬 賴頼 黑黒 龍竜 瀧滝 澤沢 廣広 國国 櫻桜 眞真 惠恵 榮栄 條条 萬万 與与 壽寿 豐豊\n藏蔵 龜亀 關関 鹽塩 橫横 淺浅 增増 淸清 靑青 寬寛 來来 彌弥 禮礼 實実 將将 晉晋 亞亜 惡悪 壓圧 圍囲 爲為 醫医\n壹壱 稻稲 飮飲 隱隠 營営 衞衛 驛駅 圓円 緣縁 艷艶 應応 歐欧 毆殴 奧奥 溫温 穩穏 假仮 價価 畫画 會会 繪絵 壞壊\n懷懐 擴拡 殼殻 覺覚 學学 嶽岳 樂楽 渴渇 卷巻 陷陥 勸勧 歡歓 觀観 巖巌 顏顔 氣気 歸帰 僞偽 戲戯 犧犠 舊旧 據拠\n擧挙 虛虚 峽峡 挾挟 狹狭 鄕郷 曉暁 區区 驅駆 勳勲 薰薫 徑径 莖茎 揭掲 溪渓 經経 螢蛍 輕軽 繼継 鷄鶏 藝芸 擊撃\n缺欠 硏研 縣県 儉倹 劍剣 險険 圈圏 檢検 獻献 權権 顯顕 驗験 嚴厳 效効 恆恒 黃黄 鑛鉱 號号 碎砕 濟済 劑剤 雜雑\n參参 棧桟 蠶蚕 慘惨 贊賛 殘残 絲糸 齒歯 兒児 辭辞 濕湿 寫写 舍舎 釋釈 收収 從従 澁渋 獸獣 縱縦 肅粛 處処 緖緒\n敍叙 稱称 涉渉 燒焼 證証 奬奨 狀状 乘乗 淨浄 剩剰 疊畳 繩縄 壤壌 孃嬢 讓譲 釀醸 觸触 囑嘱 寢寝 愼慎 盡尽 圖図\n粹粋 醉酔 穗穂 隨随 髓髄 樞枢 數数 聲声 靜静 竊窃 攝摂 專専 戰戦 踐践 錢銭 潛潜 纖繊 禪禅 雙双 壯壮 爭争 莊荘\n搜捜 插挿 巢巣 裝装 總総 騷騒 臟臓 卽即 屬属 續続 墮堕 對対 體体 帶帯 滯滞 臺台 擇択 擔担 單単 膽胆 團団 斷断\n彈弾 遲遅 癡痴 蟲虫 晝昼 鑄鋳 廳庁 徵徴 聽聴 鎭鎮 遞逓 鐵鉄 點点 轉転 傳伝 燈灯 當当 黨党 盜盗 鬭闘 獨独 讀読\n屆届 貳弐 惱悩 腦脳 霸覇 拜拝 廢廃 賣売 麥麦 發発 髮髪 拔抜 晚晩 蠻蛮 祕秘 甁瓶 拂払 佛仏 倂併 竝並 變変 辨弁\n瓣弁 辯弁 步歩 舖舗 寶宝 沒没 飜翻 每毎 滿満 默黙 譯訳 藥薬 豫予 餘余 譽誉 搖揺 樣様 謠謡 遙遥 亂乱 覽覧 兩両\n獵猟 綠緑 淚涙 壘塁 勵励 戾戻 靈霊 齡齢 曆暦 歷歴 戀恋 鍊錬 爐炉 勞労 郞郎 樓楼 錄録 灣湾 內内 戶戸 吳呉 彥彦\n產産 歲歳 稅税 說説 悅悦 尙尚 聰聡 鷗鴎 凜凛 堯尭 剝剥 頰頬 塡填 𠮟叱\nぁあ ぃい ぅう ぇえ ぉお ゎわ ゕか ゖけ ぢじ づず ゐい ゑえ ςσ ёе øo łl đd ıi ’'\nœoe æae þth ðd ħh əe ɓb ɗd ƙk ƴy ʼ' ʻ' ѐе ѝи ґг\nٱا ىي یي کك ةه ەه ہه\nךכ םמ ןנ ףפ ץצ\nँं ൺണ് ൻന് ർര് ൽല് ൾള്".split(/\s/).map(([e, ...t]) => [e, t.join("")])), fE = "(?![\\u200b\\u200c])[\\p{Cf}\\u055b\\u055c\\u055e]", pE = /(?![\u{e0020}-\u{e007f}])[\p{Cf}\u055b\u055c\u055e\u0640]|\p{Variation_Selector}|\p{Emoji_Modifier}/u;
function mE(e) {
	let t = e.charCodeAt(0), n = (e, n) => t >= e && t <= n;
	return n(2304, 3327) ? t % 128 == 60 || n(2385, 2388) : t < 2304 ? !n(1920, 1983) && /\p{Mn}/u.test(e) : n(4957, 4959) || n(6832, 6911) || n(7616, 7679);
}
function hE(e) {
	let t = 0;
	for (; /\p{Nd}/u.test(String.fromCodePoint(e - t - 1));) t++;
	return String(t % 10);
}
var gE = 96, _E = 4, vE = "(?:[わもがら]?[いきぎしちびみりえけげせてべめれ]|っ)", yE = RegExp(`(\\p{Script=Han})(${vE}?)`, "gu"), bE = "و ف لل ب ك ل ال ו כש ש ב כ ל מ ה".split(" "), xE = "에서는 에서 에게 에는 으로 까지 부터 은 는 을 를 에".split(" "), SE = RegExp(`(?<=..)(?:${xE.join("|")})$`, "u");
function CE(e) {
	if (pE.test(e) || mE(e)) return "";
	if (/\p{Nd}/u.test(e)) return hE(e.codePointAt(0));
	let t = /[\p{sc=Latin}\p{sc=Greek}\p{sc=Arabic}\p{sc=Devanagari}]/u.test(e) ? [...e.normalize("NFD")][0] : e;
	return /[ァ-ヶ]/.test(t) && (t = String.fromCharCode(t.charCodeAt(0) - gE)), dE.get(t) ?? t.replace("ß", "ss");
}
var wE = (e) => e.toLowerCase().replace(/\P{ASCII}/gu, CE);
function TE(e) {
	let t = "", n = "", r = [];
	for (let { 0: i, 1: a, index: o } of e.matchAll(/([ケヶ](?=[月所国年]))|ヴ[ァィェォアイエオ]|[^]/gu)) {
		let e = a ? "か" : wE(i).replace(/ゔ(.?)/, (e, t) => "ばびぶべぼ"["あいうえお".indexOf(t || "う")]);
		for (e === "々" && n || (n = e), t += n; r.length < t.length;) r.push(o);
	}
	return {
		folded: t,
		offsets: [...r, e.length]
	};
}
function EE(e) {
	let t = e.replace(SE, "");
	return t.length >= _E && (t = t.replace(/(?<!^|\p{Script=Han}.?)(\p{Script=Hiragana})ー?/gu, "$1ー?")), (e.match(yE)?.length ?? 0) < 2 ? t : t.replace(yE, (e, n, r, i) => r ? `${n}(?:[わもがら]?${r.at(-1)})?` : i + e.length < t.length ? `${n}${vE}?` : n);
}
// src/lib/messaging/matches.ts
var DE = `${[
	"Han",
	"Hiragana",
	"Katakana",
	"Hangul",
	"Thai",
	"Lao",
	"Khmer",
	"Myanmar"
].map((e) => `\\p{Script=${e}}`).join("")}\\u30fc`, OE = `(?![${DE}])[\\p{L}\\p{Nd}]\\p{M}*`, kE = RegExp(`^${OE}`, "u"), AE = RegExp(`${OE}$`, "u"), jE = /[^][\p{M}\uff9e\uff9f]*/gu, ME = (e) => e.replace(/™/g, " ").normalize("NFKC").toLowerCase().replaceAll("ς", "σ"), NE = (e) => e.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
function PE(e, t) {
	let n = t.map(ME).filter(Boolean).sort((e, t) => t.length - e.length).map((e) => (kE.test(e) ? `(?<!${OE})` : "") + NE(e) + (AE.test(e) ? `(?!\\p{M}|${OE})` : ""));
	if (n.length === 0) return [];
	let r = "", i = [];
	for (let { 0: t, index: n } of e.matchAll(jE)) for (r += ME(t); i.length < r.length;) i.push({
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
var FE = 3, IE = /^(?:[stdm]|ll|re|ve|)$/, LE = /^(?:(?:[cdjlmnst]|\w*qu|(?:a|da|de|ne|su|que)ll|un|quest)'(?=..)|ال(?=...))/u;
function RE(e) {
	let [t = "", ...n] = e.split("'"), r = n.join("'");
	if (n.length > 0) return [
		t.length > 1 && r !== "t" ? t : "",
		r,
		...n
	].filter((e) => !IE.test(e));
	let i = [e];
	for (let e of bE) {
		let t = i.at(-1);
		t.startsWith(e) && t.length > FE && i.push(t.slice(e.length));
	}
	return i.slice(1);
}
function zE(e) {
	let t = e.toLowerCase(), n = t.replace(/[äöüø]/g, "$&e").replace(/å/g, "aa");
	return n === t ? [] : [wE(n)];
}
function BE(e, t) {
	let n = wE(e), r = /^v\d+$/.test(n) && /^\.\d/.test(t) ? n.slice(1) : n.replace(LE, "");
	return zE(e).concat(r === n ? [] : r);
}
// src/lib/messaging/localquery.ts
var VE = 3, HE = 7, UE = 4, WE = 7, GE = `(?:(?![${DE}])[\\p{L}\\p{Nd}]\\p{M}*)`, KE = "\\p{So}[\\p{Variation_Selector}\\p{Emoji_Modifier}\\u{e0020}-\\u{e007f}]*", qE = new RegExp([
	`([${DE}][${DE}\\p{Variation_Selector}\\u200b]*)`,
	"[1-9]\\d{0,2}(?:,\\d{3})+\\b",
	"[A-Za-z](?:\\+\\+|#)",
	`${GE}+(?:(?:['\\u2019]|${fE})+\\p{M}*${GE}+)*`,
	"\\p{Regional_Indicator}{2}",
	`${KE}(?:\\u200d${KE})*`
].join("|"), "gu"), JE = /,|(?<=\p{Nd})(?=[^\p{Nd},])|(?<=[^\p{Nd},])(?=\p{Nd})|(?<!\p{Lu})(?=\p{Lu})|(?=\p{Lu}\p{Ll})(?!.s$)/u, YE = /\[((?:[^[\]]|\[[^[\]]*\])+)\]\(((?:https?:\/\/|mailto:)(?:[^\s()]|\([^\s()]*\))+)\)/g, XE = (e) => [e.replace(YE, "$1"), ...Array.from(e.matchAll(YE), (e) => e[2])].join("\n"), ZE = RegExp(`(?<=[${DE}])(?:[*\`]|~~)+(?=[${DE}])`, "gu"), QE = (e) => XE(e.replace(/<@[^\s<>]+>|™/g, " ").normalize("NFKC")).replace(ZE, ""), $E = (e) => wE(e.replaceAll(",", "")), eD = (e) => e.length >= HE && /^\d*[a-f][\da-f]*$/.test(e);
function tD(e) {
	return [...e.matchAll(qE)].map(({ 0: e, 1: t, index: n }) => ({
		written: e,
		start: n,
		end: n + e.length,
		isRun: !!t
	}));
}
function nD(e, t) {
	let n = 0;
	return t.flatMap(({ end: r, isRun: i }, a) => {
		let o = t[a + 1];
		if (o && !i && !o.isRun && /^[-\u2010\u2212\u05be\u200c\u00b7\u2027\u05f3\u05f4\u2018"]$/.test(e.slice(r, o.start))) return [];
		let s = t.slice(n, a + 1);
		if (n = a + 1, i || s.length > UE) return [];
		let c = s.map((e) => $E(e.written)).join("-"), l = c.replace(/['-]/g, ""), u = /'(?:d|ll)$/.test(c) || /\d-\d/.test(c) && l.length < WE;
		return l === c || u ? [] : [l, ...s.length > 1 ? RE(c.replaceAll("-", "")) : []].map((e) => ({
			written: e,
			start: s[0].start,
			end: r,
			isRun: i
		}));
	});
}
function rD({ written: e, start: t }, n) {
	return !n || n.isRun || n.end !== t ? !1 : xE.includes(e) || /^[이가의와과도로만]$/.test(e) && /[^\d,]/.test(n.written);
}
function iD(e) {
	return e.split("\"").flatMap((e, t) => {
		let n = [], r = tD(e);
		for (let [i, a] of r.entries()) {
			let o = {
				...a,
				exact: t % 2 == 1,
				prefix: e[a.end] === "*",
				substitutes: BE(a.written, e.slice(a.end))
			}, s = r[i - 1];
			s && (o.exact || !s.isRun && !o.isRun && /^[^\s,;、。]+$/.test(e.slice(s.end, o.start))) ? n.at(-1).push(o) : rD(a, s) || n.push([o]);
		}
		let i = nD(e, r);
		return n.map((e) => ({
			terms: e,
			joined: i.find(({ start: t, end: n }) => t === e[0].start && n === e.at(-1).end)?.written
		}));
	});
}
function aD(e, { exact: t, prefix: n }) {
	let r = !t && /^[\p{L}\p{Nd}]/u.test(e) && e.length >= (/^\d+$/.test(e) ? HE : VE), i = (t) => t.startsWith(e) && (n || r && (eD(t) || !/^\d\d/.test(t.slice(e.length - 1))));
	return (n) => {
		let r = $E(n);
		if ([
			r,
			...RE(r),
			...zE(n)
		].some((t) => t === e || i(t))) return !0;
		if (!r.includes(e) || eD(r) && !/^[a-f]+\d+$/.test(r)) return !1;
		let a = n.split(JE).map($E), o = (t) => t === e || t.replace(/^0+(?=[1-9]\d\d)/, "") === e;
		return a.some((e, n) => !t && o(e) || i(a.slice(n).join("")));
	};
}
function oD(e) {
	let t = [$E(e.written), ...e.exact ? [] : e.substitutes].map((t) => aD(t, e));
	return ({ written: e, start: n, end: r, isRun: i }) => !i && t.some((t) => t(e)) ? [[n, r]] : [];
}
function sD({ written: e, exact: t, prefix: n }, r, i) {
	let a = TE(e).folded, o = RegExp((r ? "^" : "") + (t ? a : EE(a)) + (i && !n ? "$" : ""), "gu");
	return (e) => {
		if (!e.isRun) return [];
		let { folded: t, offsets: n } = TE(e.written);
		return [...t.matchAll(o)].map(({ 0: t, index: r }) => [e.start + n[r], e.start + n[r + t.length]]);
	};
}
function cD(e) {
	let t = e.map((t, n) => t.isRun ? sD(t, n > 0, n < e.length - 1) : oD(t));
	return (n, r) => r.slice(e.length - 1).flatMap((e, i) => {
		let a = [];
		for (let [e, o] of t.entries()) {
			let t = o(r[i + e]);
			if (!t[0]) return [];
			e > 0 && /^[ ._/:@-]?$/.test(n.slice(a.at(-1)[1], t[0][0])) ? a.push([a.pop()[0], t[0][1]]) : a.push(...t);
		}
		return a.map((e) => n.slice(...e));
	});
}
function lD({ terms: e, joined: t }, n, r) {
	let i = e[0];
	if (i.exact || !t && e.length > 1) return [];
	let a = t ?? $E(i.written);
	return (t ? [...r, ...n] : r).filter(({ written: e }) => [a, `${a}s`].includes($E(e)));
}
var uD = /(?<=\p{sc=Hebrew})"(?=\p{sc=Hebrew}(?:ים|ות|ית)?(?!\p{sc=Hebrew}))/gu, dD = (e) => /^-[\p{L}\p{So}"@:]/u.test(e);
function fD(e) {
	return QE(e).replace(/[“”„]/g, "\"").replace(uD, "״").match(/(?:"[^"]*"?|[^\s"])+/g) ?? [];
}
var pD = (e, t, n) => e === "AND" && t > 0 && t < n.length - 1;
function mD(e) {
	let t = [[]];
	for (let [n, r] of e.entries()) r === "OR" && t.at(-1).length > 0 && n < e.length - 1 ? t.push([]) : t.at(-1).push(r);
	return t.map((e) => e.join(" "));
}
function hD(e) {
	return e.map((e) => iD(e).map((e) => ({
		...e,
		findMatches: cD(e.terms)
	}))).filter(({ length: e }) => e > 0);
}
function gD(e) {
	let t = fD(e).filter((e, t, n) => !pD(e, t, n)), n = hD(t.filter(dD)), r = hD(mD(t.filter((e) => !dD(e)))), i = r.length === 0 && (n.length > 0 || t.join() === "*");
	return (e) => {
		let t = QE(e), a = tD(t), o = nD(t, a), s = (e) => {
			let n = e.map((e) => e.findMatches(t, a).concat(lD(e, a, o).map(({ start: e, end: n }) => t.slice(e, n))));
			return n.every((e) => e.length > 0) ? n.flat() : [];
		}, c = [...new Set(r.flatMap(s))];
		return (i || c.length > 0) && n.flatMap(s).length === 0 ? c : null;
	};
}
// src/lib/messaging/threadloading.ts
var _D = 20;
async function vD(e) {
	let t = e.flatMap((e) => e.listLoaded().filter(({ replies: e }) => e > 0).map((t) => ({
		space: e,
		message: t
	})));
	t.sort((e, t) => t.message.created.getTime() - e.message.created.getTime());
	let n = [];
	for (let { space: e, message: r } of t) {
		if (n.length === _D) break;
		let t = e.timeline(r.sequence);
		t.loaded || n.push(t.loadOlder());
	}
	await Promise.allSettled(n);
}
// src/lib/messaging/search.ts
var yD = 1024, bD = 50;
async function xD(e, t, n) {
	let { text: r, limit: i = 20 } = n;
	if (new TextEncoder().encode(r).length > yD) throw new l("too_large", `a query has at most ${yD} bytes`);
	if (!Number.isInteger(i) || i < 1 || i > bD) throw new l("bad_request", `limit must be 1 to ${bD}`);
	if (n.before && Number.isNaN(new Date(n.before).getTime())) throw new l("bad_request", "before is not a valid time");
	if (t.some(({ id: e, info: t }) => e === n.space && t.host)) return wD(t, n, i);
	try {
		if ((await e.list()).includes("search")) return await SD(e, t, {
			...n,
			limit: i
		});
	} catch (e) {
		if (!Z(e, "no_consent")) throw e;
	}
	return wD(t, n, i);
}
async function SD(e, t, { text: n, space: r, sender: i, mailFrom: a, before: o, limit: s, aliases: c }) {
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
function CD({ sender: e, mailFrom: t }) {
	if (!t) return (t) => !e || t.sender === e;
	let n = gD(t);
	return ({ sender: t, webhook: r }) => t === e || r?.mail === !0 && n(r.username ?? "") !== null;
}
async function wD(e, t, n) {
	let r = t.before ? new Date(t.before).getTime() : Infinity, i = gD(t.text), a = CD(t), o = [], s = e.filter(({ id: e }) => !t.space || e === t.space);
	await vD(s);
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
var TD = 429e5, ED = {
	assistant: "summarizer",
	caldav: "caldav"
}, DD = class {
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
		let { transport: r, backend: { keyring: i, account: a } } = this.services, o = ED[e], s = this.channels.get(o) ?? this.createChannel(o);
		this.channels.set(o, s);
		let c = () => {
			this.channels.get(o) === s && this.channels.delete(o);
		}, { resource: u, key: d, createdAt: f } = await s.catch((e) => {
			throw c(), e;
		});
		try {
			let o = Date.now() - f;
			if (o < 0 || o > TD) throw new l("stale_channel");
			let s = y_(), c = {
				scope: this.scope,
				resource: u,
				key: d,
				sender: a,
				message: `${e}/${s}`
			}, p = await i.seal({
				...c,
				purpose: "request"
			}, {
				operation: t,
				age: Math.floor(o / 1e3),
				input: n
			}), { data: m } = await r.attempt("POST", `/services/${encodeURIComponent(e)}/requests`, {
				id: s,
				content: p
			}), h = await i.open({
				...c,
				purpose: "response"
			}, {
				key: d,
				data: m
			});
			if (!h) throw new l("sealed", `the response of ${e} fails authentication`);
			if (h.error) throw new l(h.error.code ?? "internal", h.error.detail);
			return h.output;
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
}, OD = "/events", kD = 2e4, AD = 2500, jD = 3e4, MD = class {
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
		this.url = e.replace(/^http/, "ws") + ow + OD, this.transport = t, this.listener = n, t.onOverdue = () => this.checkConnection();
	}
	get connected() {
		return this.ready;
	}
	connect() {
		this.close();
		let e = new WebSocket(this.url, "sotto.messaging.v1");
		this.socket = e, this.lifetime = new AbortController(), vb(() => this.checkConnection(), this.lifetime.signal), e.onopen = () => void this.authenticate(null), e.onclose = () => this.reconnectLater(), e.onmessage = ({ data: e }) => this.handleEvent(JSON.parse(e)), this.schedule(kD, () => this.reconnectLater());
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
		}, Math.min(AD * 2 ** this.failedProbes, kD)), this.authenticate(null));
	}
	cancelProbe() {
		clearTimeout(this.probeTimer), this.probeTimer = void 0;
	}
	schedule(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(t, e);
	}
	reconnectLater() {
		this.close(), this.schedule(kw(this.failures++), () => this.connect()), this.listener.disconnected();
	}
	async authenticate(e) {
		let { socket: t } = this;
		this.schedule(kD, () => this.reconnectLater()), this.askedAt = Date.now();
		let n = await this.transport.authorize("GET", OD, e).catch(() => null);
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
		if (this.cancelProbe(), e.type === "refused") return e.error.code !== "unauthorized" && e.error.code !== "use_dpop_nonce" ? this.reconnectLater() : this.schedule(kw(this.failures++), () => void this.authenticate({
			authorization: this.authorization,
			nonce: e.nonce ?? ""
		}));
		if (e.type !== "ready") return this.listener.received(e);
		if (this.failures = 0, Date.now() - this.askedAt < AD / 2 && (this.failedProbes = 0), this.schedule(jD, () => void this.authenticate(null)), !this.ready) {
			this.ready = !0;
			for (let e of this.standing.values()) this.send(e);
			this.listener.connected();
		}
	}
}, ND = 2e3;
function PD({ floor: e, expired: t, messages: n }, { thread: r, before: i, after: a, limit: o }) {
	let s = n.filter((e) => e.thread === r && e.sequence > a && (!i || e.sequence < i)), c = e <= Math.max(r && t, r, a);
	return a ? c ? {
		messages: s.slice(0, o),
		more: s.length > o
	} : void 0 : c || s.length > 0 ? {
		messages: s.slice(-o),
		more: !c || s.length > o
	} : void 0;
}
function FD(e, t) {
	let n = e.messages.filter((e) => e.sequence === t);
	return n.length > 0 ? {
		messages: n,
		more: !1
	} : void 0;
}
function ID(e, t) {
	let n = (e) => JSON.stringify([
		e.content,
		e.deleted,
		e.replies,
		[...e.reactions]
	]);
	return t?.id === e.id ? t.version > e.version || t.version === e.version && n(t) === n(e) : !1;
}
var LD = class {
	isRestored = !1;
	hasFetched = !1;
	generation = 0;
	space;
	source;
	unverified = /* @__PURE__ */ new Map();
	floor = Infinity;
	constructor(e, t) {
		this.space = e, this.source = t;
	}
	async load(e, t) {
		return this.source ? (this.isRestored || !this.source.isConnected ? await this.readPage(t) : void 0) || (this.hasFetched = !0, new Promise((n, r) => {
			let i = setTimeout(() => void this.readPage(t).then((e) => e && n(e)), ND);
			e().then(n, r).finally(() => clearTimeout(i));
		})) : e();
	}
	async verify(e) {
		if (this.floor === Infinity) return [];
		let { messages: t, more: n } = await e(this.floor), r = new Map(t.map((e) => [e.sequence, e])), i = !n && [...this.unverified.values()].every((e) => ID(e, r.get(e.sequence)));
		return this.unverified.clear(), this.floor = Infinity, i ? t : null;
	}
	async readPage(e) {
		let t = await this.source?.readHistory(this.space), n = t ? e(t) : void 0;
		t && n && (this.floor = Math.min(this.floor, t.floor));
		for (let e of n?.messages ?? []) this.unverified.set(e.sequence, e);
		return n;
	}
};
// src/lib/signals.ts
function RD(e) {
	if (typeof AbortSignal.any == "function") return AbortSignal.any(e);
	let t = new AbortController();
	for (let n of e) n.aborted && t.abort(n.reason), n.addEventListener("abort", () => t.abort(n.reason), { signal: t.signal });
	return t.signal;
}
// src/lib/messaging/chunks.ts
var zD = 6e5;
async function BD({ signal: e, waiting: t }, n) {
	for (let r = 0; !e.aborted; r++) try {
		let r = await n(RD([e, AbortSignal.timeout(zD)]));
		return t?.(!1), r;
	} catch (n) {
		if (e.aborted) break;
		if (!Ow(n)) throw n;
		t?.(!0), await new Promise((e) => setTimeout(e, kw(r)));
	}
	throw new l("cancelled");
}
var VD = class {
	transport;
	path;
	constructor(e, t) {
		this.transport = e, this.path = `/spaces/${t}/files`;
	}
	async store(e, t, n, r) {
		let i = `${this.path}/${e.id}`, { received: a } = await BD(n, () => this.transport.attempt("PUT", i, { size: e.size }));
		for (let o = a;; o++) {
			if (r?.(Math.min(e.size, o * Uw)), o >= Kw(e.size)) return;
			let a = await t.slice(o * Uw, (o + 1) * Uw).arrayBuffer().catch((e) => {
				throw new l("file_unreadable", String(e));
			}), s = await rT(e, o, a);
			await BD(n, (e) => this.transport.fetch("PUT", `${i}/chunks/${o}`, {
				body: s,
				signal: e,
				headers: { "content-type": "application/octet-stream" }
			}));
		}
	}
	async fetch(e, t, n) {
		let r = await BD(n, async (n) => (await this.transport.fetch("GET", `${this.path}/${e.id}/chunks/${t}`, { signal: n })).arrayBuffer().catch((e) => {
			throw new l("network", String(e));
		}));
		return iT(e, t, new Uint8Array(r));
	}
	async discard(e) {
		await this.transport.call("DELETE", `${this.path}/${e.id}`).catch(() => {});
	}
}, HD = "image/jpeg", UD = 640, WD = .8, GD = 50 << 20;
async function KD(e) {
	if (!/^image\/(jpeg|png|gif|webp|avif|bmp|heic)$/.test(e.type) || e.size > GD) return null;
	let t;
	try {
		t = await createImageBitmap(e);
		let n = Math.min(1, UD / Math.max(t.width, t.height)), [r, i] = [Math.max(1, Math.round(t.width * n)), Math.max(1, Math.round(t.height * n))], a = new OffscreenCanvas(r, i), o = a.getContext("2d");
		return o.fillStyle = "#fff", o.fillRect(0, 0, r, i), o.imageSmoothingQuality = "high", o.drawImage(t, 0, 0, r, i), {
			width: r,
			height: i,
			image: await a.convertToBlob({
				type: HD,
				quality: WD
			})
		};
	} catch {
		return null;
	} finally {
		t?.close();
	}
}
function qD(e) {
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
var JD = 3, YD = 20, XD = class extends EventTarget {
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
		let n = await fT(await crypto.subtle.importKey("raw", w(e.key), "HKDF", !1, ["deriveKey"])), r = [];
		for (let t = 1; r.length < Math.min(t, JD);) {
			let { data: i } = await this.transport.call("GET", `/spaces/${this.space}/files/${e.id}/previews/${r.length}`);
			if (!i) return [];
			let a = await vT(n, {
				purpose: "preview",
				resource: "",
				key: "",
				sender: "",
				message: e.id,
				thread: r.length
			}, i), o = w(typeof a?.image == "string" ? a.image : ""), s = qD(o);
			if (!s || Math.max(s.width, s.height) > 1024) throw new l("file_damaged", "the preview is not a small JPEG image");
			r.push(new Blob([o], { type: HD })), t = Number(a?.pages);
		}
		let [i] = this.cache.set(e.id, r).keys();
		return i && this.cache.size > YD && this.cache.delete(i), r;
	}
}, ZD = class {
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
		this.host = e, this.source = t, this.name = Yw(t.name), this.size = t.size, this.result = this.start();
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
			error: u(e).code
		})), e;
	}
	async run(e) {
		let { name: t, source: { type: n } } = this;
		if (this.size > Hw) throw new l("file_too_large", `a file has at most ${Hw} bytes`);
		let r = await this.storeFile(e), i = await KD(this.source);
		return i && i.image.size <= 524288 && (this.preview && await this.host.chunks.discard(this.preview), this.preview = {
			...qw(i.image.size),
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
		return this.file = qw(this.size), await r.add(this.file, t), i(this.file);
	}
}, QD = "sotto.upload ", $D = 1728e5, eO = ({ name: e, size: t, lastModified: n }) => JSON.stringify([
	e,
	t,
	n
]);
function tO() {
	try {
		for (let e of Object.keys(localStorage)) e.startsWith(QD) && localStorage.removeItem(e);
	} catch {}
}
var nO = class {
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
			for (let i of Object.keys(localStorage).filter((e) => e.startsWith(QD))) {
				let a = JSON.parse(localStorage.getItem(i) ?? "{}");
				if (!(Date.now() - a.created < $D)) localStorage.removeItem(i);
				else if (a.resource === t) {
					let i = await n.open({
						purpose: "upload",
						resource: t,
						sender: r
					}, a.sealed), o = i?.source === eO(e) ? Qw(i) : null;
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
					source: eO(t)
				}, async (e) => e)();
				this.active.has(e.id) && localStorage.setItem(QD + e.id, JSON.stringify({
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
			localStorage.removeItem(QD + e);
		} catch {}
	}
}, rO = 50, iO = 3e5, aO = class {
	documents;
	host;
	previews = /* @__PURE__ */ new Map();
	constructor({ backend: e, transport: t, changed: n }, r, i) {
		this.documents = new XD(t, r.id), this.host = {
			changed: n,
			chunks: new VD(t, r.id),
			log: new nO(e, i, fw(r)),
			cachePreview: (e, t) => this.cachePreview(e, t)
		};
	}
	upload(e) {
		return new ZD(this.host, e);
	}
	open(e) {
		let t = new AbortController(), n = 0;
		return new ReadableStream({
			pull: async (r) => {
				r.enqueue(await this.host.chunks.fetch(e, n, t)), ++n === Kw(e.size) && r.close();
			},
			cancel: () => t.abort()
		}, { highWaterMark: 0 });
	}
	async fetchPreview(e) {
		let t = this.previews.get(e.id);
		if (t) return t;
		let n = await this.host.chunks.fetch(e, 0, { signal: AbortSignal.timeout(iO) }), r = qD(n);
		if (!r || Math.max(r.width, r.height) > 1024) throw new l("file_damaged", "the preview is not a small JPEG image");
		let i = new Blob([n], { type: HD });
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
		n && this.previews.size > rO && this.previews.delete(n);
	}
}, oO = 64, sO = 1e6, cO = 6e4, lO = 16, uO = ({ kind: e }) => e === "joined" || e === "left", dO = class e {
	kms;
	resource;
	byAccount = /* @__PURE__ */ new Map();
	suspensions = /* @__PURE__ */ new Map();
	subjects = [];
	restoreDate;
	constructor(e, t) {
		this.kms = e, this.resource = t;
	}
	get count() {
		return this.subjects.length;
	}
	get suspended() {
		return [...this.suspensions.keys()];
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
					this.byAccount.set(e.authId, t), t.push(e), this.suspensions.delete(e.authId), e.suspendedUri && this.suspensions.set(e.authId, this.count), this.subjects.push(e.authId);
				}
				e = n.length === oO && t < sO;
			}
		}
	}
	async findSuspended(t) {
		let n = new e(this.kms, this.resource);
		return await n.refresh(), n.byAccount.get(t)?.find((e) => e.suspendedUri)?.suspendedUri;
	}
	async listSuspended() {
		let e = 0, t = [];
		for (let [n, r] of this.suspensions) {
			r >= e + t.length && ([e, t] = [r, await this.fetchPage(r)]);
			let i = t[r - e];
			i && !i.suspendedUri && this.suspensions.get(n) === r && this.suspensions.delete(n);
		}
		return this.suspended;
	}
	isLeaver(e) {
		let t = this.byAccount.get(e)?.at(-1);
		return t !== void 0 && (!!t.removed || !t.actorId);
	}
	findAdder(e) {
		return this.byAccount.get(e)?.findLast(({ removed: t, actorId: n }) => !t && n && n !== e)?.actorId ?? "";
	}
	async attributeNotices(e, t = !1) {
		let n = e.filter(uO);
		if (n.length === 0) return e;
		let r = t ? await this.fetchLatest([...new Set(n.flatMap(({ accounts: e }) => e))]) : null;
		return r || await this.refresh(), e.map((e) => {
			if (!uO(e)) return e;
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
		for (let n = 0; n < e.length; n += lO) {
			let r = e.slice(n, n + lO), i = await Q(async () => this.kms.queryMembers?.(this.resource, { authIds: r })).catch((e) => {
				if (!Z(e, "bad_request") && !Z(e, "forbidden")) throw e;
			});
			if (!i) return null;
			for (let e of r) t.set(e, i.changes.filter(({ authId: t }) => t === e));
		}
		return t;
	}
	fetchPage(e) {
		return Q(() => this.kms.listChanges(this.resource, e)).catch((e) => {
			if (Z(e, "bad_request") || Z(e, "forbidden")) return [];
			throw e;
		});
	}
	findActor(e, { kind: t, created: n, sender: r }, i) {
		if (e === r && t === "left") return r;
		let a = i.get(e) ?? [], o = ({ date: e }) => Date.parse(e) - n.getTime(), s = a.findLastIndex((e) => o(e) <= 0), c = a.slice(Math.max(s, 0), s + 2).findLast((e) => !!e.removed == (t === "left") && o(e) <= cO);
		return c ? c.actorId ?? e : r.startsWith("unknown@") ? e : r;
	}
}, fO = {
	added: [],
	removed: []
}, pO = 2592e6, mO = ({ restoreDate: e, confirmedBy: t }) => !t && Date.now() - Date.parse(e) < pO;
async function hO(e, { routed: t, authorized: n, changes: r, fetchTimes: i }) {
	let a = new Set(t.members.map(({ account: e }) => e)), o = new Set(n), s = mO(e) ? [...a].filter((e) => !o.has(e)) : [], c = n.filter((e) => !a.has(e) && !t.departed?.includes(e));
	if (s.length + c.length === 0) return fO;
	let { changed: l } = await i(), u = (t) => {
		let n = Date.parse(l[t] ?? "");
		return n > r.findLastChange(t) && n < Date.parse(e.restoreDate);
	}, d = (e) => a.has(r.findAdder(e)) || r.isLeaver(e);
	return {
		added: s.filter(u),
		removed: c.filter((e) => u(e) || !d(e))
	};
}
var gO = 4;
async function _O(e) {
	let t = e.map(({ account: e, moderator: t }) => `${e} ${t ? "moderator" : "participant"}\n`).sort(), n = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(t.join(""))), 0, 16);
	return Array.from(n, (e) => e.toString(16).padStart(2, "0")).join("");
}
async function vO(e, t, n, r = !1) {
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
	if (await _O(c) === a) return {
		members: c,
		digest: a
	};
	let l = await n.queryResource({ count: Math.min(200, c.filter(({ moderator: e }) => e).length + gO) }), u = new Set(l.authorizations.filter(({ role: e }) => e === "moderator").map((e) => n.accountOf(e)));
	return c = c.map((e) => ({
		...e,
		moderator: u.has(e.account)
	})), await _O(c) === a ? {
		members: c,
		digest: a
	} : null;
}
// src/lib/messaging/access.ts
function yO({ uri: e, authorizations: t }, { authIds: n, after: r = 0, count: i = 0 }) {
	return n ? t.filter(({ authId: t }) => n.includes(t) || n.includes(`${t}@${e.split("/")[2]}`)) : t.toSorted((e, t) => e.role.localeCompare(t.role) || Date.parse(e.createDate) - Date.parse(t.createDate)).slice(r, r + i);
}
var bO = class {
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
		let { kms: t } = this.services.backend;
		return this.adoptResource(t.queryMembers(this.uri, e).catch(async (n) => {
			if (!Z(n, "bad_request")) throw n;
			let r = await t.resource(this.uri);
			return {
				...r,
				authorizations: yO(r, e)
			};
		}));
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
}, xO = 1e4;
function SO({ authId: e }, t) {
	return e.includes("@") ? e : `${e}@${t.domain}`;
}
var CO = class {
	access;
	services;
	space;
	repairMembers;
	current = null;
	marked = !1;
	constructor(e, t, n) {
		this.repairMembers = n, this.services = e, this.space = t, this.access = new bO(e, fw(t));
	}
	prepare(e, t, n) {
		let { keyring: r, account: i } = this.services.backend, a;
		return async () => {
			let { uri: o, epoch: s } = await this.fetchSendingKey();
			a?.key !== o && (a = await r.seal({
				...e,
				resource: fw(this.space),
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
		this.space.peer && !this.marked && (this.marked = await iE(this.services.backend, fw(this.space), "direct"));
	}
	forgetKey() {
		this.current = null;
	}
	async fetchSendingKey() {
		let e = Date.now();
		if (this.current && Math.abs(e - this.current.fetchedAt) < xO) return this.current;
		let { space: t, services: { transport: n, backend: r } } = this;
		if (t.peer && ![t.peer, r.account].map(dw).includes(t.domain)) throw new l("foreign_member", "the KMS of a third organization holds the keys of this direct space");
		let { epoch: i, members: a } = await n.attempt("GET", `/spaces/${t.id}`), o = () => t.peer ? this.access.fetchResource() : this.access.queryResource(), s = await o(), c = t.domain === dw(r.account);
		!t.peer && c && (s.memberCount ?? (await this.access.fetchResource()).authorizations.length) > a && (await this.repairMembers(), s = await o());
		let { authorizations: u, currentKeyUri: d = "" } = s;
		if (t.peer && u.some((e) => ![t.peer, r.account].includes(SO(e, t)))) throw new l("foreign_member", "a third account has access to this direct space");
		if (s.services?.includes("xmpp") && !Nw(t.peer ?? "")) throw new l("foreign_member", "the appliance conceals that this space has an XMPP contact");
		return await this.markDirect(), this.current = {
			uri: d,
			epoch: i,
			fetchedAt: e
		}, this.current;
	}
}, wO = 200, TO = class {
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
		for (let n = 0;; n += wO) {
			let { authorizations: r } = await Q(() => this.access.queryResource({
				after: n,
				count: wO
			}));
			for (let n of r) {
				let r = SO(n, this.space);
				if (e || dw(r) !== this.domain) t.push(r);
				else if (n.role !== "moderator") return t;
			}
			if (r.length < wO) return t;
		}
	}
	async select(e) {
		if (e.authIds?.length === 0) return [];
		let { authorizations: t } = await Q(() => this.access.queryResource(e)), n = t.map((e) => ({
			account: SO(e, this.space),
			moderator: e.role === "moderator",
			read: 0,
			addedBy: e.addedBy ?? "",
			suspended: e.suspended === !0
		})), r = new Set(n.map(({ account: e }) => e));
		return this.recent = [...n.filter(({ suspended: e }) => !e), ...this.recent.filter(({ account: e }) => !r.has(e))].slice(0, 200), this.changed(), n;
	}
}, EO = 50, DO = 1e3, OO = class {
	changes;
	pages;
	restored = null;
	disputes = fO;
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
		this.readState = r, this.pages = new TO(t, n.access, e.changed), this.services = e, this.space = t, this.writer = n, this.changes = new dO(e.backend.kms, fw(t)), this.path = `/spaces/${t.id}/members`;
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
		let e = dw(this.services.backend.account);
		return this.listed?.some(({ account: t }) => dw(t) !== e) ?? !1;
	}
	async list() {
		let e = ++this.requests, t = await this.services.transport.call("GET", this.path), n = await this.confirmDepartures(t.departed ?? []), r = await this.completeDepartures(n), i = (await this.fetchAuthorizations()).toSorted((e, t) => Date.parse(e.createDate) - Date.parse(t.createDate));
		this.changes.noteRestore(this.writer.access.recovery?.restoreDate), await this.changes.refresh();
		let a = this.space.peer ? [] : await this.changes.listSuspended(), o = i.map((e) => ({
			account: SO(e, this.space),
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
			for (let e of r) t.add(SO(e, this.space));
		}
		return e.filter((e) => !t.has(e));
	}
	async load(e = !0) {
		if (!this.isPaged) return void (await this.update(e) || await this.list());
		let { memberCount: t, group: n, recovery: r } = await this.pages.refresh(), { role: i, members: a } = this.readState(), o = r?.restoreDate ?? "";
		if (this.disputes.added.length + this.disputes.removed.length > 0) return void await this.list();
		if (i !== "moderator" || this.isGuest || this.checkedRestore === o) return;
		let s = await this.fetchSummary();
		(((t ?? a) !== a || s.group !== n?.id || s.departed) && !this.listed || r && mO(r)) && await this.list(), this.checkedRestore = o;
	}
	async settleDepartures() {
		if (!this.isLarge) return void await this.list();
		let { epoch: e, departed: t } = await this.fetchSummary(), n = await this.completeDepartures((t ?? []).filter((e) => dw(e) !== this.space.domain));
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
	async remove(e) {
		this.checkGroup();
		let t = e === this.services.backend.account, n = (e) => (n) => {
			if (!t || !Z(n, e)) throw n;
		};
		t || this.checkHost(), this.isGuest || (t && await this.appointSuccessor().catch(n("forbidden")), await this.deauthorize(e).catch(n("forbidden"))), await this.change({ remove: [e] }).catch(n("not_found"));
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
		let { count: l, suspended: u } = this.changes, d = await vO(n, this.changes.listChanged(r), {
			queryResource: (e) => Q(() => i.queryResource(e)),
			accountOf: (e) => SO(e, this.space)
		}, a);
		return o === this.requests ? i.recovery?.restoreDate !== s || (c.group ?? "") !== (i.current?.group?.id ?? "") ? !1 : (d && this.adoptList(d.members, this.space.peer ? [] : u, l), this.services.changed(), !d || d.digest !== c.digest && !this.isGuest && !this.space.peer ? t ? (await new Promise((e) => setTimeout(e, DO)), this.update(e, !1)) : !1 : ((c.readSum ?? 0) !== this.version.readSum && (e || n.length <= EO) && (this.adoptPositions(await this.services.transport.call("GET", this.path)), this.services.changed()), !0)) : !0;
	}
	adoptList(e, t, n) {
		[this.listed, this.version.changes] = [e, n], this.absent = t.filter((t) => !e.some((e) => e.account === t));
	}
	adoptPositions({ members: e }) {
		for (let { account: t, read: n = 0 } of e) this.noteRead(t, n);
		this.version.readSum = e.reduce((e, { read: t = 0 }) => e + t, 0);
	}
	get isGuest() {
		return this.space.domain !== dw(this.services.backend.account);
	}
	checkHost() {
		if (this.isGuest) throw new l("forbidden", `only accounts of ${this.space.domain} can change the members of this space`);
	}
	async confirmDepartures(e) {
		let t = (e) => dw(e) === this.space.domain;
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
		return t.fixed && await iE(this.services.backend, t.uri, "group"), t;
	}
	async repair({ epoch: e, members: t, departed: n, group: r = "" }, i, a) {
		let o = this.writer.access.current?.group?.id ?? "";
		if (r !== o) {
			await this.services.transport.attempt("PUT", `/spaces/${this.space.id}/group`, { group: o }).catch(() => void 0);
			return;
		}
		let s = new Map(t.map((e) => [e.account, e.role])), c = new Set(i.map((e) => e.account)), { recovery: l } = this.writer.access, u = l ? await hO(l, {
			routed: {
				epoch: e,
				members: t,
				departed: n
			},
			authorized: [...c],
			changes: this.changes,
			fetchTimes: () => this.services.transport.call("GET", `${this.path}/times`)
		}).catch(() => null) : fO;
		if (!u) return;
		u !== this.disputes && this.services.changed(), this.disputes = u;
		let d = [...n ?? [], ...u.removed], f = [...s.keys()].filter((e) => !c.has(e) && !u.added.includes(e)).concat(a), p = i.filter(({ account: e, role: t }) => s.has(e) ? t === "moderator" && s.get(e) !== t : !d.includes(e));
		f.length > 0 && await this.submitRepair({
			epoch: e,
			remove: f.slice(0, lw)
		}), p.length > 0 && await this.submitRepair({
			epoch: e,
			add: p.slice(0, lw)
		});
	}
	submitRepair(e) {
		return this.services.transport.attempt("PATCH", this.path, e).catch(() => void 0);
	}
	async authorize(e, t) {
		this.checkGroup(), this.checkHost();
		for (let n = 0; n < t.length; n += 200) await this.authorizeBatch(e, t.slice(n, n + 200));
	}
	async authorizeBatch(e, t) {
		let { authorizations: n, memberCount: r = 0 } = await Q(() => this.prepareChange(t)), i = new Set(n.map((e) => SO(e, this.space))), a = t.length - i.size;
		if (a > 0 && r + a > 1e4) throw new l("too_large", `a space has at most ${cw} members`);
		await Q(() => this.services.backend.kms.authorize(fw(this.space), t, e));
		try {
			await this.change({ add: t.map((t) => ({
				account: t,
				role: e
			})) });
		} catch (e) {
			if (!Ow(e)) for (let e of t) i.has(e) || await this.deauthorize(e);
			throw e;
		}
	}
	async deauthorize(e) {
		let { kms: t } = this.services.backend;
		await Q(async () => {
			let { authorizations: n, memberCount: r } = await this.prepareChange([e]), i = n[0]?.uri;
			r || (i ??= await this.changes.findSuspended(e) ?? (await this.prepareChange([e])).authorizations[0]?.uri), i && await t.deauthorize(i);
		});
	}
	change(e) {
		return this.writer.forgetKey(), this.services.transport.call("PATCH", this.path, e);
	}
	async appointSuccessor() {
		let e = await (this.isLarge ? this.pages.select({ count: 200 }) : this.list()), { account: t } = this.services.backend, n = e.filter((e) => e.account !== t && !CS(e.account) && dw(e.account) === this.space.domain);
		n[0] && e.some((e) => e.moderator && e.account === t) && !n.some((e) => e.moderator) && await this.promote(n[0].account);
	}
};
// src/lib/messaging/unread.ts
function kO(e, t) {
	return {
		read: Math.max(t.read, e?.read ?? 0),
		mentions: [.../* @__PURE__ */ new Set([...e?.mentions ?? [], ...t.mentions])].slice(-200),
		latest: e && e.latest.sequence >= t.latest.sequence ? e.latest : t.latest
	};
}
function AO({ unread: e, read: t, sequence: n, mentioned: r }) {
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
function jO(e, t, n) {
	let r = ({ sequence: t, version: r, thread: i }, a) => t === e.sequence + a + 1 && r === e.version + a + 1 && t <= (n.get(i)?.read ?? 0), i = t.at(-1);
	return !i || !e.unread || e.unread.threads.some(({ thread: e }) => n.has(e)) || !t.every(r) ? null : {
		...e,
		sequence: i.sequence,
		version: i.version
	};
}
function MO(e, t, n) {
	let r = AO(e), i = new Map(r.threads.map((e) => [e.thread, e])), a = new Map(r.mentions.map((e) => [e.sequence, e]));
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
}
// src/lib/messaging/reads.ts
var NO = 300, PO = 3e4, FO = 2e3, IO = ({ sequence: e, updated: t }) => ({
	sequence: e,
	createdAt: Date.parse(t)
}), LO = class {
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
		this.services = e, this.state = t, this.path = `/spaces/${t.id}`, this.latest = IO(t), this.marks = new Map(e.backend.marks?.get(t.id)), this.unverified = new Map(this.marks);
	}
	get snapshot() {
		return this.computed ??= MO(this.state, this.arrivals.values(), this.marks), this.computed;
	}
	get isPerThread() {
		return this.state.unread !== void 0;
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
		this.marks.set(e, kO(this.marks.get(e), {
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
		else await this.enqueueWrite(() => this.markSpace(e[0]?.last ?? 0));
		this.held.clear();
	}
	scheduleSync() {
		this.needsFetch = !0, this.enqueueSync();
	}
	noteEvent() {
		return this.awaitedEvents = this.awaitedEvents.filter((e) => Date.now() - e < FO), !this.awaitedEvents.shift() && (this.scheduleSync(), !0);
	}
	enqueueSync() {
		!this.isSyncQueued && this.services.backend.tracksThreads && (this.isSyncQueued = !0, this.queue = this.queue.then(async () => {
			this.isSyncQueued = !1, (this.needsFetch || this.marks.size !== 0) && (clearTimeout(this.retryTimer), await this.synchronize().catch((e) => {
				this.needsFetch = !0, this.unverified = new Map([...this.marks, ...this.unverified]), Ow(e) && (this.retryTimer = setTimeout(() => this.scheduleSync(), PO));
			}), await new Promise((e) => setTimeout(e, NO)));
		}));
	}
	noteMessage({ sequence: e, version: t, thread: n = 0, replies: r, kind: i, sender: a, accounts: o, revision: s, created: c, deletedBy: l }) {
		let { account: u } = this.services.backend;
		if (!this.services.backend.tracksThreads || (e > this.latest.sequence && (this.latest = {
			sequence: e,
			createdAt: Date.parse(c)
		}), a === u && (n > 0 || r === 1) && this.joinThread(n || e, t), t <= (this.arrivals.get(e)?.version ?? this.state.version) || a === u)) return;
		let d = i === "text" && pw(o ?? [], u);
		l && this.findThread(n) && this.scheduleSync(), this.arrivals.set(e, {
			sequence: e,
			version: t,
			thread: n,
			mention: d,
			deleted: !!l
		}), d && s && e <= this.state.sequence && this.findThread(n) && this.scheduleSync(), this.invalidate();
	}
	noteState(e) {
		e.sequence === this.latest.sequence && (this.latest = IO(e)), !this.hasFetched && e.version >= this.state.version && this.adoptState(e), (this.hasFetched && JSON.stringify(AO(e)) !== JSON.stringify(AO(this.state)) || this.marks.size > 0 || this.hasFetched && this.arrivals.size > 0) && this.scheduleSync();
	}
	rewind(e) {
		this.arrivals.clear(), this.joinedThreads.clear(), this.unverified = new Map([...this.marks, ...this.unverified]), this.latest = IO(e), this.adoptState(e), this.marks.size > 0 && this.scheduleSync();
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
		let n = e || this.needsFetch ? null : jO(this.state, [...this.arrivals.values()], new Map(t));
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
		if (!this.isPerThread) return this.markSpace(t);
		this.awaitedEvents.push(Date.now()), await this.services.transport.call("PATCH", `${this.path}/settings/read`, {
			thread: e,
			read: t,
			mentions: n
		}).catch((e) => {
			if (this.awaitedEvents = [], this.needsFetch = !0, !Z(e, "not_found")) throw e;
		});
	}
	markSpace(e) {
		return this.services.transport.call("PATCH", `${this.path}/settings`, { read: e });
	}
	holdRewoundThreads({ unread: e }) {
		let t = this.state.unread?.threads;
		if (t && e) for (let { thread: n, first: r } of e.threads) r < (t.find((e) => e.thread === n)?.first ?? this.state.sequence + 1) && this.held.add(n);
	}
	adoptState(e) {
		let t = this.computed && JSON.stringify([
			this.computed,
			this.isPerThread,
			this.joinedThreads.size
		]);
		this.state = e, e.sequence > this.latest.sequence && (this.latest = IO(e));
		for (let { sequence: t, version: n } of this.arrivals.values()) n <= e.version && this.arrivals.delete(t);
		for (let [t, n] of this.joinedThreads) n <= e.version && this.joinedThreads.delete(t);
		this.computed = null, t && t === JSON.stringify([
			this.snapshot,
			this.isPerThread,
			this.joinedThreads.size
		]) || this.services.changed();
	}
	invalidate() {
		this.computed = null, this.services.changed();
	}
};
// src/lib/messaging/timeline.ts
function RO(e, t) {
	let n = 0;
	for (let r = e.length; n < r;) {
		let i = n + r >> 1;
		e[i].sequence < t ? n = i + 1 : r = i;
	}
	return n;
}
var zO = class {
	fetchPage;
	changed;
	known = [];
	floor = Infinity;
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
		return this.floor !== Infinity;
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
		let t = this.known[RO(this.known, e)];
		return t?.sequence === e ? t : void 0;
	}
	listKnown(e = 0, t = Infinity) {
		return this.known.slice(RO(this.known, e), RO(this.known, t + 1));
	}
	merge(e) {
		if (e.sequence <= this.expired && !e.deleted) return;
		let t = this.find(e.sequence);
		(t?.version ?? 0) >= e.version || (this.known.splice(RO(this.known, e.sequence), +!!t, e), this.sorted = null);
	}
	expire(e) {
		this.expired = Math.max(this.expired, e);
		let t = this.known.splice(0, RO(this.known, e + 1));
		return this.sorted = null, t.filter((e) => e.replies > 0);
	}
	reload() {
		this.reloads++, this.known = [], this.floor = Infinity, this.expired = 0, this.sorted = null, this.loadOlder().catch(() => void 0);
	}
	async loadPage() {
		let { reloads: e } = this, { messages: t, more: n } = await this.fetchPage(this.loaded ? this.floor : 0);
		if (e !== this.reloads) return this.loadPage();
		for (let e of t) this.merge(e);
		this.floor = n ? t[0]?.sequence ?? 0 : 0, this.sorted = null, this.changed();
	}
}, BO = class {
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
		this.services = e, this.state = t, this.id = t.id, this.peer = t.peer ?? "", this.domain = t.domain, this.resource = fw(t), this.path = `/spaces/${t.id}`, this.reads = new LO(e, t), this.reactions = new IT(e, this.path, this.resource), this.offline = new LD(t.id, e.backend.cache), this.writer = new CO(e, t, () => this.members.settleDepartures()), this.members = new OO(e, t, this.writer, () => this.state), this.files = new aO(e, t, this.writer);
	}
	get info() {
		let { peer: e, title: { text: t }, state: { moderated: n, role: r, external: i, members: a, sequence: o, expired: s, read: c, mentioned: l, notify: u } } = this, d = this.domain === dw(this.services.backend.account) ? "" : this.domain;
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
		let t = this.timelines.get(e) ?? new zO((t) => this.history({
			thread: e,
			before: t
		}), this.services.changed);
		return this.timelines.set(e, t), t;
	}
	async history({ thread: e = 0, before: t = 0, after: n = 0, limit: r = 50 } = {}) {
		return this.loadPage(() => this.services.transport.call("GET", `${this.path}/messages?thread=${e}&before=${t}&after=${n}&limit=${r}`), (i) => PD(i, {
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
		}), (t) => FD(t, e))).messages[0];
	}
	async edit(e, t) {
		let n = {
			...t,
			files: e.content?.files ?? []
		};
		jT(n);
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
		return this.absorbOne(await Q(t.length === 0 ? n : this.writer.prepare(MT(e), { emoji: t }, n)));
	}
	setTitle(e) {
		return Q(this.writer.prepare({ purpose: "title" }, { text: e }, (e, t) => this.services.transport.attempt("PUT", `${this.path}/title`, {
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
			files: Jw(n.files)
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
		let { keyring: t, showsQuotes: n, defersReactions: r } = this.services.backend, i = await Promise.all(e.map((e) => Q(() => PT(t, this.resource, e))));
		for (let { sender: e, webhook: t, sequence: n } of i) t && n > (this.webhooks.get(e)?.sequence ?? 0) && this.webhooks.set(e, {
			...t,
			sequence: n
		});
		let a = i.map((e) => n && e.content?.quote ? {
			...e,
			content: ST(e.content, this.id)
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
			}), r === "text" && pw(i, t) && (this.state = {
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
}, VO = 6e4, HO = class {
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
		e.length > 0 && (this.timer = setTimeout(() => this.reportChange(), Math.min(VO, ...e))), this.services.changed();
	}
}, UO = (e) => e.map((e) => ({
	account: e,
	role: "participant"
})), WO = class e {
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
	closed = !1;
	closing;
	constructor(e) {
		let t = () => this.scheduleChange();
		this.account = e.account, this.services = {
			backend: e,
			transport: new Aw(e),
			changed: t
		}, this.channel = new DD(this.services), this.statuses = new HO(this.services), this.push = new uE(this.services.transport), this.directory = new Vw(this.services), this.outbox = new lE(e.outbox, (e) => this.services.transport.watchRequest(this.fetchSpace(e.space).then((t) => t.submit(e))), t), this.socket = new MD(e.origin, this.services.transport, {
			connected: () => this.resync(),
			disconnected: () => {
				this.activity.reset(), t();
			},
			received: (e) => this.handleEvent(e)
		}), this.activity = new _w(this.socket, t);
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
		if (t.length >= 1e4) throw new l("too_large", `a space has at most ${cw} members`);
		let r = t.slice(0, lw - 1), { kms: i, keyring: a } = this.services.backend, { uri: o, currentKeyUri: s = "" } = await Q(() => i.createResource({
			authIds: r,
			moderated: n,
			count: 1
		}));
		n && r.length === 1 && await Q(() => iE(this.services.backend, o, "group"));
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
			members: UO(r)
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
		return await Q(() => iE(this.services.backend, n, "direct")), this.register({
			id: n.slice(-36),
			kind: "direct",
			members: UO([e])
		});
	}
	async send(e, { thread: t = 0, ...n }) {
		jT(n);
		let r = y_();
		return await this.outbox.add({
			id: r,
			space: e.id,
			thread: t,
			content: n,
			error: ""
		}), e.files.noteQueued(n.files), r;
	}
	search(e) {
		return xD(this.channel, this.spaces, e);
	}
	export(e) {
		return new nE(this.services, this.directory).write(() => this.listSpaces().then(() => this.spaces), e);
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
		return this.services.backend.storesOutbox === !1 ? (this.closing = bb(this.outbox.flush().catch(() => void 0).then(() => this.outbox.drain())).finally(e), this.closing.catch((e) => console.warn("Sotto: the client has closed with unsent messages", e))) : e(), this.closing;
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
		if (!uw(e.id)) throw new l("sealed", "malformed space ID");
		let n = new BO(this.services, e), r = new rE(n, this.isListed ? {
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
		!this.closed && this.socket.connected && (this.resyncTimer ??= setTimeout(() => this.resync(), kw(this.resyncFailures++)));
	}
	guard(e, t) {
		return t.catch((t) => {
			Z(t, "not_found") ? this.drop(e) : u(t).code !== "forbidden" && this.resyncLater();
		});
	}
	handleEvent(e) {
		for (let t of this.eventListeners) t(e);
		switch (e.type) {
			case "resync": return this.activity.refreshDetails(), this.resync();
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
}, GO = 4096, KO = class {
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
			data: await gT(n, e, t)
		};
	}
	async open(e, t) {
		let n = {
			...e,
			key: t.key
		}, r = await this.findKey(n);
		return r && DT(await vT(r.key, n, t.data), r.origin);
	}
	async findKey(e) {
		let { key: t, resource: n, scope: r = "" } = e, i = /^(kms:\/\/[a-z0-9.-]+\/)keys\/[0-9a-f-]{36}$/.exec(t)?.[1];
		if (!i || !n.startsWith(i)) return null;
		let a = await this.connect(), o = this.caches.get(a) ?? /* @__PURE__ */ new Map();
		this.caches.set(a, o);
		let s = o.get(r + t);
		s || (o.size >= GO && o.clear(), s = a.derivationKey(t).then(async ({ resourceUri: e, key: t, origin: n = {} }) => ({
			resource: e,
			origin: n,
			key: await fT(r ? await pT(t) : t)
		})), o.set(r + t, s));
		try {
			let t = await s;
			return t.resource === n && ET(e, t.origin) ? t : null;
		} catch (e) {
			if (o.delete(r + t), ["forbidden", "bad_request"].includes(u(e).code)) return null;
			throw e;
		}
	}
}, qO = class {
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
	setError(e, t, n) {
		return this.modify((r) => r.map((r) => r.id === e ? {
			...r,
			error: t,
			reason: n
		} : r));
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
}, JO = 3e3, YO = /* @__PURE__ */ new Map();
async function XO(e, t, n) {
	let r = `sotto ${e}`, i = (e) => (t) => navigator.locks.request(`${r} ${e}`, t), a = (t, n) => fetch(e + String(t), n), o = await Zd(r);
	t && await ek(o, a, t);
	let s = new BroadcastChannel(r), c = {
		state: EC,
		device: "",
		client: null
	}, l = new $C({
		origin: e,
		vault: o,
		deviceName: Vd(navigator.userAgent),
		fetch: a,
		alone: i("account"),
		tell: () => s.postMessage(""),
		eraseSiteData: async () => tO(),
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
async function ZO({ server: e, credentials: t, secondFactorCode: n, showConfirmationCode: r, identityFingerprint: i, enrollmentToken: a }) {
	let { origin: o } = new URL(e), { agent: s, vault: c, lock: l, session: u } = await XO(o, i, a);
	if (await s.check(), !u.state.user) {
		let { email: r, password: i } = await t();
		await (n ? new aw(s.pendingSignIn).signInWithCode(r, i, n) : s.signIn(r, i)).catch(JS(e));
	}
	await QO(s, r), u.device = u.state.device;
	let d = await tk(o, s, c, l("outbox"));
	return u.client = d, addEventListener("online", () => d.reconnect()), AC(() => void s.active()), d;
}
async function QO(e, t) {
	let n = new iw(e.confirmationHost);
	if (!t) return void await n.readOwn().catch(() => null);
	let r = await n.readOwn();
	if (r) {
		t(r.code);
		do
			await new Promise((e) => setTimeout(e, JO));
		while (await n.readOwn().catch(() => r));
	}
}
async function $O({ server: e, code: t }) {
	let { origin: n } = new URL(e), r = YO.get(n) ?? new iw((await XO(n)).agent.confirmationHost);
	YO.set(n, r), await r.confirm(t);
}
async function ek(e, t, n) {
	let r = await e.get("trust") ?? await IS(t);
	if (!r) throw new l("no_accounts");
	await e.put("trust", await FS(r, n));
}
async function tk(e, t, n, r, { storesOutbox: i = !0 } = {}) {
	return WO.start({
		origin: e,
		agent: t,
		storesOutbox: i,
		account: await t.accountName(),
		keyring: new KO(() => t.keys()),
		outbox: new qO(n, r),
		kms: {
			resource: async (e) => (await t.keys()).resource(e),
			queryMembers: async (e, n) => (await t.keys()).queryMembers(e, n),
			createResource: async (e) => (await t.keys()).createResource(e),
			authorize: async (...e) => (await t.keys()).authorize(...e),
			markResource: async (e, n) => (await t.keys()).markResource(e, n),
			listChanges: async (e, n) => (await t.keys()).listChanges(e, n),
			deauthorize: async (e) => (await t.keys()).deauthorize(e)
		}
	});
}
// sdk/src/bot.ts
function nk() {
	let e = Promise.resolve();
	return (t) => {
		let n = e.then(t);
		return e = n.catch(() => void 0), n;
	};
}
async function rk({ server: e, id: t, key: n, identityFingerprint: r }) {
	return ik(e, r, async (e) => e.signInWithKey(t, await b_(n)));
}
async function ik(e, t, n) {
	let { origin: r } = new URL(e), i = (e, t) => fetch(r + String(e), t), a = nf();
	t && await ek(a, i, t);
	let o = null, s = new $C({
		origin: r,
		vault: a,
		deviceName: "",
		fetch: i,
		alone: nk(),
		tell: () => void 0,
		changed({ user: e }) {
			e || o?.close();
		}
	});
	try {
		await s.start(), await n(s).catch(JS(e)), o = await tk(r, s, a, nk(), { storesOutbox: !1 });
	} catch (e) {
		throw s.stop(), e;
	}
	return o.on("close", () => s.stop()), o;
}
// sdk/src/signed.ts
function ak({ server: e, assertion: t, identityFingerprint: n }) {
	return ik(e, n, async (e) => {
		await e.pendingSignIn.start(), await e.pendingSignIn.step("/v1/session/signed", { assertion: t });
		for (let t of ["pointerdown", "keydown"]) globalThis.addEventListener?.(t, () => void e.active(), { passive: !0 });
	});
}
export { l as Failure, SC as Meeting, c as SottoRoom, $O as confirmSignIn, rk as connectBot, ZO as connectMessaging, ak as connectSignedUser, CS as isBot, xC as join, PE as locateMatches, TC as resetLinks };
