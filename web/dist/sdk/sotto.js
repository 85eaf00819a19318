// \0rolldown/runtime.js
var he = Object.defineProperty, e = (e, t) => {
	let n = Object.setPrototypeOf({}, null);
	for (var r in e) he(n, r, {
		get: e[r],
		enumerable: !0
	});
	return t & 1 || he(n, Symbol.toStringTag, { value: "Module" }), t & 2 ? n : Object.preventExtensions(n);
}, ge = /* @__PURE__ */ ((e) => typeof require < "u" ? require : typeof Proxy < "u" ? new Proxy(e, { get: (e, t) => (typeof require < "u" ? require : e)[t] }) : e)(function(e) {
	if (typeof require < "u") return require.apply(this, arguments);
	throw Error("Calling `require` for \"" + e + "\" in an environment that doesn't expose the `require` function. See https://rolldown.rs/in-depth/bundling-cjs#require-external-modules for more details.");
}), 
// src/lib/meeting/frame.ts
_e = "sotto room 1", 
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
			this.port = e, e.onmessage = ({ data: t }) => void this.handleMessage(t, e), a.contentWindow?.postMessage(_e, n.origin, [t]);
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
var c = class extends Error {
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
function l(e) {
	return e instanceof c ? e : new c("internal", String(e));
}
var u = 1e4, d = () => Promise.resolve(null);
async function f(e, t, n, r) {
	if (r) return m(await p(e, t, n, { authorization: `Bearer ${r}` }));
	let i = [];
	for (;;) {
		let r = await d(e, t.split("?")[0], i.at(-1) ?? null), a = await p(e, t, n, r);
		if (a.headers.has("sotto-cut-off")) {
			let r = await p(e, t, n, null);
			if (r.status === 401) throw new c("site_cut_off");
			return m(r);
		}
		let o = a.headers.get("dpop-nonce") ?? "";
		if (a.status !== 401 || !r || i.some((e) => !e.nonce == !o)) return m(a);
		i.push({
			authorization: r.authorization ?? "",
			nonce: o
		});
	}
}
async function p(e, t, n, r) {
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
			signal: AbortSignal.timeout(u)
		});
	} catch (e) {
		throw new c("network", String(e));
	}
}
async function m(e) {
	let t = await e.text().catch(() => ""), n = null;
	try {
		n = JSON.parse(t);
	} catch {}
	if (t.startsWith("BEGIN:VCALENDAR") && (n = t), e.ok && n !== null) return n;
	let r = n?.error, i = r?.retryAfterMs || Number(e.headers.get("retry-after")) * 1e3 || 0;
	throw r?.code ? new c(r.code, r.message, i) : e.status === 401 ? new c("unauthorized") : e.status === 403 ? new c("forbidden") : e.status === 404 ? new c("not_found") : e.status === 429 ? new c("rate_limited", "", i) : new c(e.status >= 502 ? "network" : "internal", `status ${e.status}`, i);
}
// src/lib/account/bytes.ts
var h = new TextEncoder();
function g(e) {
	return h.encode(e);
}
function _(...e) {
	let t = new Uint8Array(e.reduce((e, t) => e + t.length, 0)), n = 0;
	for (let r of e) t.set(r, n), n += r.length;
	return t;
}
function v(e, t) {
	let n = new Uint8Array(t);
	for (let r = t - 1; r >= 0; r--) n[r] = e % 256, e = Math.floor(e / 256);
	return n;
}
function y(e) {
	return _(v(e.length, 2), e);
}
function b(e, t) {
	let n = e.length ^ t.length;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ (t[r] ?? 0);
	return n === 0;
}
function x(e) {
	let t = "";
	for (let n of e) t += String.fromCharCode(n);
	return btoa(t).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}
function S(e) {
	try {
		let t = atob(e.replaceAll("-", "+").replaceAll("_", "/")), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	} catch {
		throw T();
	}
}
function C(e) {
	return [...e].map((e) => e.toString(16).padStart(2, "0")).join("");
}
async function w(e) {
	return new Uint8Array(await crypto.subtle.digest("SHA-256", e));
}
var T = () => new c("sealed", "malformed message"), E = class {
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
}, 
// src/lib/trace.ts
D = 400, O = [];
function k(e, t) {
	O.push(`${(performance.now() / 1e3).toFixed(3)} ${e}${t === void 0 ? "" : " " + String(t)}`), O.length > D && O.splice(0, O.length - D);
}
// src/lib/e2ee/frames.ts
var ee = (e, t) => !!e && e.participant === t?.participant && e.source === t.source, te = (e, t) => (e - t | 0) > 0, 
// src/lib/e2ee/playout.ts
ne = 20, re = 1e4, ie = 1e3;
async function ae(e, t) {
	for (let n = performance.now();;) {
		let r = e?.getSynchronizationSources?.()[0]?.rtpTimestamp, i = performance.now() - n;
		if (r === void 0 ? i >= ie : te(r, t) || i >= re) return;
		await new Promise((e) => setTimeout(e, ne));
	}
}
// src/lib/e2ee/sframe/worker.ts?worker&inline
var oe = "(function(){function x(e){let t=new Uint8Array(e.reduce((e,t)=>e+t.length,0)),n=0;for(let r of e)t.set(r,n),n+=r.length;return t}function w(e,t){let n=new Uint8Array(t);for(let r=t-1;e>0&&r>=0;r--,e=Math.floor(e/256))n[r]=e%256;return n}function j(e){return Uint8Array.from(e.match(/../g)??[],e=>parseInt(e,16))}function r(e){let t=0;for(;e[4*t]===239;)t++;if(e[4*t]!==111||t>32)return null;let n=[],r=4*t+1;for(let i=0;i<t;i++){let t=e[4*i+1]<<16|e[4*i+2]<<8|e[4*i+3],a=r+(t&1023);if(a>e.length)return null;n.push({offset:t>>10,data:e.subarray(r,a)}),r=a}return{redundant:n,primary:e.subarray(r)}}function i({redundant:e,primary:t}){let n=e.filter(({data:e})=>e.length<=1023);return x([n.flatMap(({offset:e,data:t})=>{let n=e<<10|t.length;return[239,n>>16,n>>8&255,n&255]}),[111],...n.map(({data:e})=>e),t])}let a=[`opus`,`red`,`vp8`,`vp9`,`h264`,`av1`],o=e=>a.find(t=>t===e?.toLowerCase())??null;function s(e){return new Map(e.split(/^m=/m).slice(1).map(e=>{let t=e.split(/\\r?\\n/,1)[0].split(` `).slice(3).map(Number).flatMap(t=>{let n=o(RegExp(`^a=rtpmap:${t} (\\\\w+)/`,`m`).exec(e)?.[1]);return n&&(n!==`red`||e.startsWith(`audio`))?[{payloadType:t,codec:n}]:[]});return[/^a=mid:(\\S+)/m.exec(e)?.[1]??``,t]}))}let c=e=>e[3]===157&&e[4]===1&&e[5]===42;var l=class{direction;sendsVP8;constructor(e){this.direction=e}identify({data:e,type:t},{mimeType:n,payloadType:i},a){if(n){let e=n.toLowerCase()===`video/red`?null:o(n.split(`/`)[1]);return e===`opus`&&i===63?`red`:e}return i===void 0?t===`audio`?a.some(({codec:e})=>e===`red`)&&r(e)?`red`:`opus`:this.direction===`receive`?`unlabeled`:(t===`key`&&(this.sendsVP8=c(e)),a.find(({codec:e})=>this.sendsVP8===void 0||this.sendsVP8===(e===`vp8`))?.codec??null):a.find(e=>e.payloadType===i)?.codec??null}};let u=(e,t)=>!!e&&e.participant===t?.participant&&e.source===t.source,d=(e,t)=>(e-t|0)>0;function f(e,t){let n=p(e),r=p(t);return x([[(n?7+n:e)<<4|(r?7+r:t)],w(e,n),w(t,r)])}function p(e){if(e<8)return 0;let t=1;for(;e>=256**t;)t++;return t}function m(e){let t=e[0];if(t===void 0)return null;let n=1,r=t=>{if(t<8)return t;let r=0;for(let i=7;i<t;i++)r=r*256+(e[n++]??NaN);return r},i=r(t>>4),a=r(t&15);return Number.isSafeInteger(i)&&Number.isSafeInteger(a)?{kid:i,counter:a,length:n}:null}function h(e){let t=crypto.subtle.importKey(`raw`,e,`HKDF`,!1,[`deriveKey`,`deriveBits`]);return e.fill(0),t}var g=class e{kid;key;salt;constructor(e,t,n){this.kid=e,this.key=t,this.salt=n}static async derive(t,n){let r=e=>({name:`HKDF`,hash:`SHA-256`,salt:/* @__PURE__ */ new Uint8Array,info:x([new TextEncoder().encode(e),w(n,8),w(4,2)])}),[i,a]=await Promise.all([crypto.subtle.deriveKey(r(`SFrame 1.0 Secret key `),t,{name:`AES-GCM`,length:128},!1,[`encrypt`,`decrypt`]),crypto.subtle.deriveBits(r(`SFrame 1.0 Secret salt `),t,96)]);return new e(n,i,new Uint8Array(a))}async encrypt(e,t,n){let r=f(this.kid,e),i=await crypto.subtle.encrypt(this.buildParameters(e,r,t),this.key,n);return x([r,new Uint8Array(i)])}async decrypt(e,t,n){let r=this.buildParameters(e.counter,n.subarray(0,e.length),t);try{return new Uint8Array(await crypto.subtle.decrypt(r,this.key,n.subarray(e.length)))}catch{return null}}buildParameters(e,t,n){let r=w(e,12);for(let e=0;e<12;e++)r[e]^=this.salt[e];return{name:`AES-GCM`,iv:r,additionalData:x([t,n])}}};let _=4096;var v=class{highest=-1;seen=new Uint8Array(_);arrivals=[];isFresh(e){return e>this.highest||e>this.highest-4096&&!this.seen[e%4096]}accept(e,t){if(!this.isFresh(e))return!1;for(let t=Math.max(this.highest+1,e-_);t<e;t++)this.seen[t%_]=0;return this.highest=Math.max(this.highest,e),this.seen[e%_]=1,e>this.highest-512&&(this.arrivals[e%512]=t),!0}findArrival(e){return e>this.highest-512?this.arrivals[e%512]:void 0}};let y=[`microphone`,`camera`,`screen`,`screen-audio`];function b(e){let t=y[Math.floor(e/2**20)];return t===`camera`||t===`screen`}var e=class{sendMode=`nothing`;acceptsPlaintext=!1;epochs=/* @__PURE__ */ new Map;counters=/* @__PURE__ */ new Map;latest=-1;nextEpoch=null;addEpoch({epoch:e,baseKey:t,ownLeaf:n,senders:r}){e<=this.latest?t.fill(0):(this.latest=e,this.nextEpoch?.notify(),this.nextEpoch=null,this.epochs.set(e%256,{epoch:e,ownLeaf:n,senders:r,baseKey:h(t),contexts:/* @__PURE__ */ new Map}),setTimeout(()=>{for(let[t,n]of this.epochs)n.epoch<e&&this.epochs.delete(t)},1e4))}findContext(e){let t=this.epochs.get(e%256);if(!t)return null;let n=t.contexts.get(e);if(!n){let r=y[Math.floor(e/2**20)],i=t.senders.get(e>>8&4095);if(r===void 0||i===void 0)return null;let a=t.baseKey.then(t=>g.derive(t,e));n={origin:{participant:i,source:r},key:a,window:new v},t.contexts.set(e,n)}return n}async awaitContext(e){let t=e-this.latest&255;if(this.epochs.get(this.latest%256)?.ownLeaf!==-1||t===0||t>8)return null;if(!this.nextEpoch){let e;this.nextEpoch={added:new Promise(t=>{e=t}),notify:e},setTimeout(e,2e3)}return await this.nextEpoch.added,this.findContext(e)}async encrypt(e,t,n){let r=typeof this.sendMode==`number`?this.epochs.get(this.sendMode%256):void 0;if(!r||r.epoch!==this.sendMode||r.ownLeaf>4095)return null;let i=y.indexOf(e)<<20|r.ownLeaf<<8|r.epoch%256,a=this.findContext(i);if(!a)return null;let o=this.counters.get(i)??0;return this.counters.set(i,o+1),(await a.key).encrypt(o,t,n)}};function S(e){let t=[];for(let n=0;n<e.length;){let r=e[n++],i=e.subarray(n,r&4?++n:n),a=e.length-n;if(r&2){a=0;for(let t=0,r=!0;r;t++){let i=e[n++];if(i===void 0||t===4)return[];a|=(i&127)<<7*t,r=i>127}}if(a<0||n+a>e.length)return[];t.push({type:r>>3&15,extension:i,payload:e.subarray(n,n+a)}),n+=a}return t}function C({type:e,extension:t,payload:n}){let r=[e<<3|(t.length?4:0)|2,...t],i=n.length;for(;i>127;i>>=7)r.push(i&127|128);return r.push(i),[r,n]}let t={id:5,split(e){let t=S(e),n=t.at(-1);if(!n)return null;let r=t.find(e=>e.type===1);return{plaintext:e,wrap:e=>x([...r?C(r):[],...C({type:6,extension:n.extension,payload:e})])}},extract:e=>S(e).filter(e=>e.type===6).map(e=>({ciphertext:e.payload}))},T=[0,0,0,1];function E(e,t){for(let n=e.indexOf(1,t+2);n>=0;n=e.indexOf(1,n+1))if(e[n-1]===0&&e[n-2]===0)return n+1;return-1}function D(e){let t=[];for(let n=E(e,0);n>=0;){let r=E(e,n),i=r<0?e.length:r-3;for(;i>n&&e[i-1]===0;)i--;let a=e.subarray(n,i),o=(a[0]??0)&31;if(o===1||o===5)return{parameterSets:t,slice:a};(o===7||o===8)&&t.push(a),n=r}return null}function O(e){let t=0;for(let n=1;n<=4;n++)t=t<<8|(e[n]??0);let n=0;for(let e=0;e<3;e++){if(n>=32)return 0;n+=2*Math.clz32(t<<n)+1}let r=1+Math.ceil(n/8);return n>32||r>e.length?0:r}function k(e){let t=[],n=0;for(let r=e.indexOf(0);r>=0;r=e.indexOf(0,r+1))e[r+1]!==0||(e[r+2]??4)>3||(t.push(e.subarray(n,r+2),Uint8Array.of(3)),n=++r+1);return t.push(e.subarray(n)),t}function A(e){let t=[],n=0;for(let r=e.indexOf(3,2);r>=0;r=e.indexOf(3,r+1))e[r-1]===0&&e[r-2]===0&&(t.push(e.subarray(n,r)),n=r+1);return n===0?e:x([...t,e.subarray(n)])}function n(e){return{id:e,split:e=>({plaintext:e,wrap:e=>e}),extract:e=>[{ciphertext:e}]}}function M(e){let t=(e[0]??0)&1?1:10;return e.length<t?null:e.subarray(0,t)}let N={opus:n(1),vp8:{id:2,split(e){let t=M(e);return t&&{prefix:t,plaintext:e.subarray(t.length),wrap:e=>x([t,e])}},extract(e){let t=M(e);return t?[{prefix:t,ciphertext:e.subarray(t.length)}]:[]}},vp9:n(3),h264:{id:4,split(e){let t=D(e),n=t?O(t.slice):0;return!t||n===0?null:{plaintext:e,wrap:e=>x([...t.parameterSets.flatMap(e=>[T,e]),T,...k(x([t.slice.subarray(0,n),e,[128]]))])}},extract(e){let t=D(e);if(!t)return[];let n=A(t.slice),r=O(n);return r>0&&n.at(-1)===128?[{ciphertext:n.subarray(r,-1)}]:[]}},av1:t};function P(e,t){return x([[e.id],t??[]])}var F=class{request;interrupted=!1;requestedAt=-1/0;constructor(e){this.request=e}noteDropped(e){e.type!==`audio`&&(this.interrupted=!0)}checkDecodable(e){if(e.type!==`delta`&&(this.interrupted=!1),!this.interrupted)return!0;let t=performance.now();return t-this.requestedAt>=500&&(this.requestedAt=t,this.request()),!1}};let I={kind:`forged`},L={kind:`undecryptable`},R=()=>({decrypted:0,plaintext:0,forged:0,replayed:0,undecryptable:0}),z=0;var B=class{ring;mid;slot=z++;recovery;gate;counts=R();origin=null;originLead=0;keyFrameRepeatedAt=-1/0;constructor(e,t,n,r){this.ring=e,this.mid=t,this.gate=r,this.recovery=new F(n)}async process(e){if(e.data.length===0)return null;let t={slot:this.slot,rtpTimestamp:e.rtpTimestamp,time:performance.now()},n=await this.decryptFrame(e,t);if(n.kind===`repeat`)return this.classifyRepeat(e,t,n.first),null;let r=e.data;if(n.kind===`decrypted`){this.counts.decrypted++,this.voteForOrigin(n.origin),r=n.data;let t=await this.gate.admit(e,n.origin);if((!t||this.gate.needsKeyFrame(n.origin))&&this.recovery.noteDropped(e),!t)return null}else if(this.ring.acceptsPlaintext)this.counts.plaintext++;else return this.counts[n.kind]++,this.recovery.noteDropped(e),null;return this.recovery.checkDecodable(e)?(this.gate.notePassed(e,n.kind===`decrypted`?n.origin:null),r):null}takeReport(){if(Object.values(this.counts).every(e=>e===0))return null;let e={mid:this.mid,origin:this.origin,...this.counts};return this.counts=R(),this.origin=null,this.originLead=0,e}voteForOrigin(e){this.originLead===0&&(this.origin=e),this.originLead+=u(this.origin,e)?1:-1}classifyRepeat(e,t,n){if(n?.slot===t.slot&&n.rtpTimestamp===t.rtpTimestamp)return;this.recovery.noteDropped(e);let r=n!==void 0&&t.time-n.time<=2e3;r&&e.type===`key`&&(this.keyFrameRepeatedAt=t.time);let i=t.time-this.keyFrameRepeatedAt<=2e3;(!r||n.slot===t.slot&&!i)&&this.counts.replayed++}async decryptFrame({codec:e,data:t},n){return e===null?L:e===`red`?this.decryptRED(t,n):e===`unlabeled`?this.decryptUnlabeled(t,n):this.decryptUnits(N[e],N[e].extract(t),n)}async decryptUnlabeled(e,t){let n=L;for(let r of[N.vp8,N.vp9,N.av1,N.h264]){let i=r.extract(e),a=i[0]&&m(i[0].ciphertext);if(!a||!b(a.kid))continue;let o=await this.decryptUnits(r,i,t);if(o.kind===`decrypted`||o.kind===`repeat`)return o;o.kind===`forged`&&(n=o)}return n}async decryptUnits(e,t,n){let r=L;for(let i of t){let t=await this.decryptUnit(e,i,n);if(t.kind!==`decrypted`)return t;if(r.kind!==`decrypted`)r=t;else if(u(r.origin,t.origin))r={...t,data:x([r.data,t.data])};else return I}return r}async decryptRED(e,t){let n=r(e);if(!n)return L;let a=await this.decryptUnit(N.opus,{ciphertext:n.primary},t);if(a.kind!==`decrypted`)return a;let o=[];for(let{offset:e,data:r}of n.redundant){let n=m(r),i=n&&this.ring.findContext(n.kid);if(!i||!u(i.origin,a.origin)||!i.window.isFresh(n.counter))continue;let s=await this.decryptUnit(N.opus,{ciphertext:r},{...t,rtpTimestamp:t.rtpTimestamp-e>>>0});s.kind===`decrypted`?o.push({offset:e,data:s.data}):s.kind===`forged`&&this.counts.forged++}return{...a,data:i({redundant:o,primary:a.data})}}async decryptUnit(e,{ciphertext:t,prefix:n},r){let i=m(t),a=i&&(this.ring.findContext(i.kid)??await this.ring.awaitContext(i.kid));if(!a)return L;let o=await(await a.key).decrypt(i,P(e,n),t);return o?a.window.accept(i.counter,r)?{kind:`decrypted`,origin:a.origin,data:n?x([n,o]):o}:{kind:`repeat`,first:a.window.findArrival(i.counter)}:I}};async function V(){let e=new TextEncoder().encode(`IETF SFrame WG`),t=new TextEncoder().encode(`draft-ietf-sframe-enc`),n=j(`9901234567b7412c2513a1b66dbb48841bbaf17f598751176ad847681a69c6d0b091c07018ce4adb34eb`),r=await g.derive(await h(j(`000102030405060708090a0b0c0d0e0f`)),291),i=m(n);return i!==null&&(await r.encrypt(17767,e,t)).join()===n.join()&&(await r.decrypt(i,e,n))?.join()===t.join()&&await r.decrypt(i,t,n)===null}var H=class{ring;recovery;sentBlocks=[];sentPlaintext;paused=!1;resumedAt=null;malformed=0;constructor(e,t){this.ring=e,this.recovery=new F(t)}async process(e,t){if(e.data.length===0)return null;let n=this.ring.sendMode===`plaintext`;if(n&&this.awaitsKeyFrame(e))return null;this.paused=this.ring.sendMode===`nothing`,this.resumedAt=null,this.sentPlaintext===!n&&this.recovery.noteDropped(e),this.sentPlaintext=n;let r=n?e.data:await this.encryptFrame(e,t);return r?this.recovery.checkDecodable(e):this.recovery.noteDropped(e),r}takeFailure(){return this.malformed<50?!1:(this.malformed=0,!0)}awaitsKeyFrame(e){return!this.paused||this.recovery.checkDecodable(e)?!1:(this.resumedAt??=performance.now(),performance.now()-this.resumedAt<2e3)}async encryptFrame(e,t){return e.codec===null||e.codec===`unlabeled`?this.dropMalformed():e.codec===`red`?this.encryptRED(e,t):this.encryptWithLayout(N[e.codec],e.data,t)}dropMalformed(){return this.malformed++,null}async encryptWithLayout(e,t,n){let r=e.split(t);if(!r)return this.dropMalformed();this.malformed=0;let i=await this.ring.encrypt(n,P(e,r.prefix),r.plaintext);return i&&r.wrap(i)}async encryptRED({data:e,rtpTimestamp:t},n){let a=r(e);if(!a)return this.dropMalformed();if(a.primary.length===0)return null;let o=await this.encryptWithLayout(N.opus,a.primary,n);if(!o)return null;let s=a.redundant.flatMap(({offset:e})=>{let n=this.sentBlocks.findLast(n=>n.rtpTimestamp===t-e>>>0);return n?[{offset:e,data:n.data}]:[]});return this.sentBlocks.push({rtpTimestamp:t,data:o})>16&&this.sentBlocks.shift(),i({redundant:s,primary:o})}},U=class{announce;binding=0;owner=null;isAnnounced=!1;decoding=null;newestTimestamp;staleTimestamp;plaintextAudioTimestamp;wake;constructor(e){this.announce=e}resetDecoder(){this.decoding=null,this.newestTimestamp=this.staleTimestamp=void 0}bind(e,t){this.binding=e,this.owner=t,this.isAnnounced=!1,t!==`any`&&(this.newestTimestamp===void 0||u(t,this.decoding))&&this.announceOnce(t),this.wake?.()}async admit({type:e},t){let n=()=>this.owner===`any`||u(t,this.owner);return e===`key`&&!n()&&await new Promise(e=>{this.wake=()=>n()&&e(),setTimeout(e,1e3)}),e===`audio`||n()}needsKeyFrame(e){return this.newestTimestamp!==void 0&&!u(e,this.decoding)}notePassed({type:e,rtpTimestamp:t},n){e===`audio`?n||(this.plaintextAudioTimestamp=W(t,this.plaintextAudioTimestamp)):(u(n,this.decoding)||(this.staleTimestamp=this.newestTimestamp,this.owner===`any`&&(this.isAnnounced=!1)),this.decoding=n,this.newestTimestamp=W(t,this.newestTimestamp),this.announceOnce(this.owner===`any`?n:this.owner))}takePlaintextAudio(){let e=this.plaintextAudioTimestamp;return this.plaintextAudioTimestamp=void 0,e}announceOnce(e){!this.isAnnounced&&e&&(this.isAnnounced=!0,this.announce({binding:this.binding,origin:e,staleTimestamp:this.staleTimestamp}))}};let W=(e,t)=>t===void 0||d(e,t)?e:t,G=self,K=new e,q=/* @__PURE__ */ new Set,J=/* @__PURE__ */ new Map,Y=/* @__PURE__ */ new Map,X=/* @__PURE__ */ new Map;function Z(e){let t=Y.get(e)??new U(t=>G.postMessage({type:`videoStarted`,mid:e,...t}));return Y.set(e,t),t}function Q(e,t,n){let r=e.getMetadata(),i=new Uint8Array(e.data),a=`type`in e?e.type===`key`?`key`:`delta`:`audio`;return{data:i,codec:t.identify({data:i,type:a},r,X.get(n)??[]),type:a,rtpTimestamp:r.rtpTimestamp??e.timestamp}}async function $({options:e,readable:t,writable:n},r){let i=new l(`sender`in e?`send`:`receive`),a=t.getReader(),o=n.getWriter();for(;;){let t=(await a.read().catch(()=>null))?.value;if(!t)return;let n=await r(Q(t,i,e.mid));n&&(n.buffer!==t.data&&(t.data=n.buffer),o.write(t).catch(()=>void 0))}}async function ee(e){let{options:t}=e;if(!(`sender`in t)){Z(t.mid).resetDecoder();let n=new B(K,t.mid,()=>void e.sendKeyFrameRequest?.().catch(()=>void 0),Z(t.mid));q.add(n),await $(e,e=>n.process(e)),q.delete(n);return}let n=new H(K,()=>{let n=()=>G.postMessage({type:`keyFrameNeeded`,sender:t.sender});e.generateKeyFrame?e.generateKeyFrame().catch(n):n()});await $(e,async e=>{let r=J.get(t.sender)??t.source,i=await n.process(e,r);return n.takeFailure()&&G.postMessage({type:`unencryptable`,source:r}),i})}G.onrtctransform=({transformer:e})=>{ee(e).catch(e=>G.postMessage({type:`failed`,reason:String(e)})),G.postMessage({type:`attached`})},G.onmessage=({data:e})=>{switch(e.type){case`addEpoch`:K.addEpoch(e.keys);break;case`setSendMode`:K.sendMode=e.mode;break;case`acceptPlaintext`:K.acceptsPlaintext=e.accept;for(let[t,n]of e.accept?[]:Y){let e=n.takePlaintextAudio();e!==void 0&&G.postMessage({type:`plaintextEnded`,mid:t,rtpTimestamp:e})}break;case`bindSlot`:Z(e.mid).bind(e.binding,e.owner);break;case`setSource`:J.set(e.sender,e.source);break;case`setAnswer`:X=s(e.sdp);break;case`attachStreams`:G.onrtctransform({transformer:e});break;case`selfTest`:V().catch(()=>!1).then(e=>G.postMessage({type:`selfTested`,passed:e}))}G.postMessage({type:`done`})},setInterval(()=>{G.postMessage({type:`report`,slots:[...q].flatMap(e=>e.takeReport()??[])})},1e3)})();", se = typeof self < "u" && self.Blob && new Blob(["(self.URL || self.webkitURL).revokeObjectURL(self.location.href);", oe], { type: "text/javascript;charset=utf-8" });
function ce(e) {
	let t;
	try {
		if (!(t = se && (self.URL || self.webkitURL).createObjectURL(se))) throw "";
		let n = new Worker(t, { name: e?.name });
		return n.addEventListener("error", () => {
			(self.URL || self.webkitURL).revokeObjectURL(t);
		}), n;
	} catch {
		return new Worker("data:text/javascript;charset=utf-8," + encodeURIComponent(oe), { name: e?.name });
	}
}
// src/lib/e2ee/transform.ts
var le = 1e4, ue = { encodedInsertableStreams: !0 };
function de(e) {
	return new pe(e);
}
async function fe() {
	if (typeof RTCRtpScriptTransform != "function" && !("createEncodedStreams" in (globalThis.RTCRtpSender?.prototype ?? {}))) return !1;
	let e;
	try {
		e = new ce();
	} catch {
		return !1;
	}
	let t, n = await new Promise((n) => {
		t = setTimeout(() => n(!0), le), e.onerror = (e) => n(e instanceof ErrorEvent), e.onmessage = ({ data: e }) => {
			e.type === "selfTested" && n(e.passed);
		}, e.postMessage({ type: "selfTest" });
	});
	return clearTimeout(t), e.terminate(), n;
}
var pe = class {
	hooks;
	worker = new ce();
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
			(n === "any" || r === "any" ? n !== r : (n || r) && !ee(n, r)) && this.bindSlot(t, r);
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
		r !== void 0 && await ae(this.receivers.get(e), r), this.closed || this.videoSlots.get(e) !== a || (a.origin = n, this.hooks.videoChanged?.(n));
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
		this.closed || (e.type === "done" ? this.pending.shift()?.() : e.type === "attached" ? this.attaching.shift()?.() : e.type === "videoStarted" ? this.showVideo(e.mid, e) : e.type === "plaintextEnded" ? this.plaintextPlayed = Promise.all([this.plaintextPlayed, ae(this.receivers.get(e.mid), e.rtpTimestamp - 1)]) : e.type === "report" ? this.hooks.report(e.slots) : e.type === "unencryptable" ? this.hooks.unencryptable?.(e.source) : e.type === "failed" ? this.fail(e.reason) : e.type === "keyFrameNeeded" && me(this.senders[e.sender]).catch(() => void 0));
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
async function me(e) {
	let t = e.getParameters();
	await e.setParameters(t, { encodingOptions: t.encodings.map(() => ({ keyFrame: !0 })) });
}
// node_modules/ts-mls/dist/src/codec/tlsDecoder.js
function A(e, t) {
	return (n, r) => {
		let i = e(n, r);
		if (i !== void 0) {
			let [e, n] = i;
			return [t(e), n];
		}
	};
}
function j(e, t) {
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
function ve(e) {
	return () => [e, 0];
}
// node_modules/ts-mls/dist/src/codec/tlsEncoder.js
function M(e) {
	return (t) => {
		let [n, r] = e(t), i = new ArrayBuffer(n);
		return r(0, i), new Uint8Array(i);
	};
}
function N(e, t) {
	return (n) => e(t(n));
}
function P(e, t) {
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
function ye(e) {
	return (t) => P(e, (e) => e)(t);
}
var be = [0, () => {}], 
// node_modules/ts-mls/dist/src/mlsError.js
xe = class extends Error {
	constructor(e) {
		super(e), this.name = "MlsError";
	}
}, F = class extends xe {
	constructor(e) {
		super(e), this.name = "ValidationError";
	}
}, Se = class extends xe {
	constructor(e) {
		super(e), this.name = "CodecError";
	}
}, Ce = class extends xe {
	constructor(e) {
		super(e), this.name = "UsageError";
	}
}, we = class extends xe {
	constructor(e) {
		super(e), this.name = "CryptoVerificationError";
	}
}, Te = class extends xe {
	constructor(e) {
		super(e), this.name = "CryptoError";
	}
}, Ee = class extends xe {
	constructor(e) {
		super(`This error should never occur, if you see this please submit a bug report. Message: ${e}`), this.name = "InternalError";
	}
};
// node_modules/ts-mls/dist/src/util/byteArray.js
function I(e) {
	if (e.buffer instanceof ArrayBuffer) return e.byteOffset === 0 && e.byteLength === e.buffer.byteLength ? e.buffer : e.buffer.slice(e.byteOffset, e.byteOffset + e.byteLength);
	{
		let t = new ArrayBuffer(e.byteLength);
		return new Uint8Array(t).set(e, 0), t;
	}
}
function et(e) {
	if (e.buffer instanceof ArrayBuffer) return e;
	let t = new ArrayBuffer(e.byteLength);
	return new Uint8Array(t).set(e, 0), t;
}
function tt(e) {
	if (typeof Buffer < "u") return Buffer.from(e).toString("base64");
	{
		let t = "";
		return e.forEach((e) => t += String.fromCharCode(e)), globalThis.btoa(t);
	}
}
function nt(e) {
	if (typeof Buffer < "u") return Uint8Array.from(Buffer.from(e, "base64"));
	{
		let t = globalThis.atob(e), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	}
}
function rt(e) {
	crypto.getRandomValues(e);
	for (let t = 0; t < e.length; t++) e[t] ^= e[t];
}
// node_modules/ts-mls/dist/src/codec/number.js
var it = (e) => [1, (t, n) => {
	new DataView(n).setUint8(t, e);
}], at = (e, t) => {
	let n = e.at(t);
	return n === void 0 ? void 0 : [n, 1];
}, ot = (e) => [2, (t, n) => {
	new DataView(n).setUint16(t, e);
}], st = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint16(t), 2];
	} catch {}
}, ct = (e) => [4, (t, n) => {
	new DataView(n).setUint32(t, e);
}], lt = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint32(t), 4];
	} catch {}
}, ut = (e) => [8, (t, n) => {
	new DataView(n).setBigUint64(t, e);
}], dt = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getBigUint64(t), 8];
	} catch {}
}, 
// node_modules/ts-mls/dist/src/codec/variableLength.js
L = (e) => {
	let [t, n] = ft(e.length);
	return [t + e.length, (r, i) => {
		n(r, i), new Uint8Array(i).set(e, r + t);
	}];
};
function ft(e) {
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
	throw new Se("Length too large to encode (max is 2^30 - 1)");
}
function pt(e, t = 0) {
	if (t >= e.length) throw new Se("Offset beyond buffer");
	let n = e[t], r = n >> 6;
	if (r === 0) return {
		length: n & 63,
		lengthFieldSize: 1
	};
	if (r === 1) {
		if (t + 2 > e.length) throw new Se("Incomplete 2-byte length");
		return {
			length: (n & 63) << 8 | e[t + 1],
			lengthFieldSize: 2
		};
	}
	if (r === 2) {
		if (t + 4 > e.length) throw new Se("Incomplete 4-byte length");
		return {
			length: (n & 63) << 24 | e[t + 1] << 16 | e[t + 2] << 8 | e[t + 3],
			lengthFieldSize: 4
		};
	}
	throw new Se("8-byte length not supported in this implementation");
}
var R = (e, t) => {
	if (t >= e.length) throw new Se("Offset beyond buffer");
	let { length: n, lengthFieldSize: r } = pt(e, t), i = r + n;
	if (t + i > e.length) throw new Se("Data length exceeds buffer");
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
		let [i, a] = ft(n);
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
function mt(e, t) {
	return N(z(P([e, t], ([e, t]) => [e, t])), (e) => Object.entries(e).map(([e, t]) => [Number(e), t]));
}
function ht(e, t) {
	return A(B(j([e, t], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}
function gt(e) {
	return N(z(P([ut, e], ([e, t]) => [e, t])), (e) => Array.from(e.entries()));
}
// node_modules/ts-mls/dist/src/crypto/hash.js
function _t(e, t, n) {
	return n.digest(function(e, t) {
		let n = new TextEncoder().encode(e);
		return M(ye([L, L]))([n, t]);
	}(e, t));
}
// node_modules/ts-mls/dist/src/codec/optional.js
function vt(e) {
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
function yt(e) {
	return (t, n) => {
		if (at(t, n)?.[0] == 1) {
			let r = e(t, n + 1);
			return r === void 0 ? void 0 : [r[0], r[1] + 1];
		}
		return [void 0, 1];
	};
}
// node_modules/ts-mls/dist/src/util/enumHelpers.js
function bt(e) {
	return (t) => Object.values(e).includes(t) ? function(e) {
		return Object.entries(e).reduce((e, [t, n]) => ({
			...e,
			[n]: t
		}), {});
	}(e)[t] : void 0;
}
function xt(e) {
	return (t) => {
		let n = bt(e)(t);
		return n === void 0 ? t.toString() : n;
	};
}
function St(e) {
	return (t) => {
		let n = e[t];
		return n === void 0 ? Number(t) : n;
	};
}
// node_modules/ts-mls/dist/src/crypto/ciphersuite.js
var Ct = {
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
}, wt = N(ot, St(Ct)), Tt = t(st, xt(Ct)), 
// node_modules/ts-mls/dist/src/defaultExtensionType.js
Et = {
	application_id: 1,
	ratchet_tree: 2,
	required_capabilities: 3,
	external_pub: 4,
	external_senders: 5
}, en = N(ot, (e) => Et[e]), tn = t(st, bt(Et));
// node_modules/ts-mls/dist/src/util/constantTimeCompare.js
function nn(e, t) {
	if (e.length !== t.length) return !1;
	let n = 0;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ t[r];
	return n === 0;
}
// node_modules/ts-mls/dist/src/extension.js
var rn = (e) => typeof e == "number" ? ot(e) : en(e), an = r(tn, st), on = P([rn, L], (e) => [e.extensionType, e.extensionData]), sn = j([an, R], (e, t) => ({
	extensionType: e,
	extensionData: t
}));
function cn(e, t) {
	return e.filter((e) => !function(e) {
		return typeof e != "number";
	}(e.extensionType)).every((e) => {
		var n;
		return t.extensions.includes(typeof (n = e.extensionType) == "number" ? n : Et[n]);
	});
}
// node_modules/ts-mls/dist/src/crypto/signature.js
async function ln(e, t, n, r) {
	return r.sign(e, M(ye([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
async function un(e, t, n, r, i) {
	return i.verify(e, M(ye([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), r);
}
// node_modules/ts-mls/dist/src/protocolVersion.js
var dn = { mls10: 1 }, fn = N(ot, (e) => dn[e]), pn = t(st, bt(dn)), 
// node_modules/ts-mls/dist/src/credentialType.js
mn = {
	basic: 1,
	x509: 2
}, hn = N(ot, St(mn)), gn = t(st, xt(mn)), 
// node_modules/ts-mls/dist/src/capabilities.js
_n = P([
	z(fn),
	z(wt),
	z(ot),
	z(ot),
	z(hn)
], (e) => [
	e.versions,
	e.ciphersuites,
	e.extensions,
	e.proposals,
	e.credentials
]), vn = j([
	B(pn),
	B(Tt),
	B(st),
	B(st),
	B(gn)
], (e, t, n, r, i) => ({
	versions: e,
	ciphersuites: t,
	extensions: n,
	proposals: r,
	credentials: i
})), 
// node_modules/ts-mls/dist/src/credential.js
yn = P([hn, L], (e) => [e.credentialType, e.identity]), bn = P([hn, z(L)], (e) => [e.credentialType, e.certificates]), xn = P([hn, L], (e) => [e.credentialType, e.data]), Sn = (e) => {
	switch (e.credentialType) {
		case "basic": return yn(e);
		case "x509": return bn(e);
		default: return xn(e);
	}
}, Cn = A(R, (e) => ({
	credentialType: "basic",
	identity: e
})), wn = A(B(R), (e) => ({
	credentialType: "x509",
	certificates: e
})), Tn = n(gn, (e) => {
	switch (e) {
		case "basic": return Cn;
		case "x509": return wn;
	}
}), 
// node_modules/ts-mls/dist/src/leafNodeSource.js
En = {
	key_package: 1,
	update: 2,
	commit: 3
}, er = N(it, (e) => En[e]), tr = t(at, bt(En)), 
// node_modules/ts-mls/dist/src/lifetime.js
nr = P([ut, ut], (e) => [e.notBefore, e.notAfter]), rr = j([dt, dt], (e, t) => ({
	notBefore: e,
	notAfter: t
})), ir = {
	notBefore: 0n,
	notAfter: 9223372036854775807n
}, 
// node_modules/ts-mls/dist/src/leafNode.js
ar = P([
	L,
	L,
	Sn,
	_n
], (e) => [
	e.hpkePublicKey,
	e.signaturePublicKey,
	e.credential,
	e.capabilities
]), or = j([
	R,
	R,
	Tn,
	vn
], (e, t, n, r) => ({
	hpkePublicKey: e,
	signaturePublicKey: t,
	credential: n,
	capabilities: r
})), sr = P([
	er,
	nr,
	z(on)
], (e) => [
	"key_package",
	e.lifetime,
	e.extensions
]), cr = P([er, z(on)], (e) => [e.leafNodeSource, e.extensions]), lr = P([
	er,
	L,
	z(on)
], (e) => [
	e.leafNodeSource,
	e.parentHash,
	e.extensions
]), ur = (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return sr(e);
		case "update": return cr(e);
		case "commit": return lr(e);
	}
}, dr = j([rr, B(sn)], (e, t) => ({
	leafNodeSource: "key_package",
	lifetime: e,
	extensions: t
})), fr = A(B(sn), (e) => ({
	leafNodeSource: "update",
	extensions: e
})), pr = j([R, B(sn)], (e, t) => ({
	leafNodeSource: "commit",
	parentHash: e,
	extensions: t
})), mr = n(tr, (e) => {
	switch (e) {
		case "key_package": return dr;
		case "update": return fr;
		case "commit": return pr;
	}
}), hr = P([
	cr,
	L,
	ct
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), gr = P([
	lr,
	L,
	ct
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), _r = P([ar, (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return sr(e);
		case "update": return hr(e);
		case "commit": return gr(e);
	}
}], (e) => [e, e]), vr = P([
	ar,
	ur,
	L
], (e) => [
	e,
	e,
	e.signature
]), yr = j([
	or,
	mr,
	R
], (e, t, n) => ({
	...e,
	...t,
	signature: n
})), br = t(yr, (e) => e.leafNodeSource === "key_package" ? e : void 0), xr = t(yr, (e) => e.leafNodeSource === "commit" ? e : void 0), Sr = t(yr, (e) => e.leafNodeSource === "update" ? e : void 0);
async function Cr(e, t, n) {
	return {
		...e,
		signature: await ln(t, "LeafNodeTBS", M(_r)(e), n)
	};
}
async function wr(e, t, n) {
	return {
		...e,
		signature: await ln(t, "LeafNodeTBS", M(_r)(e), n)
	};
}
// node_modules/ts-mls/dist/src/keyPackage.js
var Tr = P([
	fn,
	wt,
	L,
	vr,
	z(on)
], (e) => [
	e.version,
	e.cipherSuite,
	e.initKey,
	e.leafNode,
	e.extensions
]), Er = j([
	pn,
	Tt,
	R,
	br,
	B(sn)
], (e, t, n, r, i) => ({
	version: e,
	cipherSuite: t,
	initKey: n,
	leafNode: r,
	extensions: i
})), ei = P([Tr, L], (e) => [e, e.signature]), ti = j([Er, R], (e, t) => ({
	...e,
	signature: t
}));
async function ni(e, t, n) {
	return {
		...e,
		signature: await ln(t, "KeyPackageTBS", M(Tr)(e), n)
	};
}
async function ri(e, t) {
	return un(e.leafNode.signaturePublicKey, "KeyPackageTBS", M(Tr)(e), e.signature, t);
}
function ii(e, t) {
	return _t("MLS 1.0 KeyPackage Reference", M(ei)(e), t);
}
async function ai(e, t, n, r, i, a, o) {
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
		publicPackage: await ni({
			version: "mls10",
			cipherSuite: a.name,
			initKey: await a.hpke.exportPublicKey(s.publicKey),
			leafNode: await wr(u, i.signKey, a.signature),
			extensions: r
		}, i.signKey, a.signature),
		privatePackage: l
	};
}
// node_modules/ts-mls/dist/src/crypto/kdf.js
function oi(e, t, n, r, i) {
	return i.expand(e, M(ye([
		ot,
		L,
		L
	]))([
		r,
		new TextEncoder().encode(`MLS 1.0 ${t}`),
		n
	]), r);
}
async function V(e, t, n) {
	return oi(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n);
}
// node_modules/ts-mls/dist/src/presharedkey.js
var si = {
	external: 1,
	resumption: 2
}, ci = N(it, (e) => si[e]), li = t(at, bt(si)), ui = {
	application: 1,
	reinit: 2,
	branch: 3
}, di = N(it, (e) => ui[e]), fi = t(at, bt(ui)), pi = P([ci, L], (e) => [e.psktype, e.pskId]), mi = P([
	ci,
	di,
	L,
	ut
], (e) => [
	e.psktype,
	e.usage,
	e.pskGroupId,
	e.pskEpoch
]), hi = j([
	fi,
	R,
	dt
], (e, t, n) => ({
	usage: e,
	pskGroupId: t,
	pskEpoch: n
})), gi = (e) => {
	switch (e.psktype) {
		case "external": return pi(e);
		case "resumption": return mi(e);
	}
}, _i = n(li, (e) => {
	switch (e) {
		case "external": return A(R, (t) => ({
			psktype: e,
			pskId: t
		}));
		case "resumption": return A(hi, (t) => ({
			psktype: e,
			...t
		}));
	}
}), vi = P([gi, L], (e) => [e, e.pskNonce]), yi = j([_i, R], (e, t) => ({
	...e,
	pskNonce: t
})), bi = P([
	vi,
	ot,
	ot
], (e) => [
	e.id,
	e.index,
	e.count
]);
async function xi(e, t, n, r, i, a) {
	let o = new Uint8Array(a.kdf.size);
	return a.kdf.extract(await oi(await a.kdf.extract(o, n), "derived psk", M(bi)({
		id: t,
		index: r,
		count: i
	}), a.kdf.size, a.kdf), e);
}
// node_modules/ts-mls/dist/src/defaultProposalType.js
var Si = {
	add: 1,
	update: 2,
	remove: 3,
	psk: 4,
	reinit: 5,
	external_init: 6,
	group_context_extensions: 7
}, Ci = N(ot, (e) => Si[e]), wi = t(st, bt(Si)), 
// node_modules/ts-mls/dist/src/proposal.js
Ti = N(ei, (e) => e.keyPackage), Ei = A(ti, (e) => ({ keyPackage: e })), ea = N(vr, (e) => e.leafNode), ta = A(Sr, (e) => ({ leafNode: e })), na = N(ct, (e) => e.removed), ra = A(lt, (e) => ({ removed: e })), ia = N(vi, (e) => e.preSharedKeyId), aa = A(yi, (e) => ({ preSharedKeyId: e })), oa = P([
	L,
	fn,
	wt,
	z(on)
], (e) => [
	e.groupId,
	e.version,
	e.cipherSuite,
	e.extensions
]), sa = j([
	R,
	pn,
	Tt,
	B(sn)
], (e, t, n, r) => ({
	groupId: e,
	version: t,
	cipherSuite: n,
	extensions: r
})), ca = N(L, (e) => e.kemOutput), la = A(R, (e) => ({ kemOutput: e })), ua = N(z(on), (e) => e.extensions), da = A(B(sn), (e) => ({ extensions: e })), fa = P([Ci, Ti], (e) => [e.proposalType, e.add]), pa = P([Ci, ea], (e) => [e.proposalType, e.update]), ma = P([Ci, na], (e) => [e.proposalType, e.remove]), ha = P([Ci, ia], (e) => [e.proposalType, e.psk]), ga = P([Ci, oa], (e) => [e.proposalType, e.reinit]), _a = P([Ci, ca], (e) => [e.proposalType, e.externalInit]), va = P([Ci, ua], (e) => [e.proposalType, e.groupContextExtensions]), ya = P([ot, L], (e) => [e.proposalType, e.proposalData]), ba = (e) => {
	switch (e.proposalType) {
		case "add": return fa(e);
		case "update": return pa(e);
		case "remove": return ma(e);
		case "psk": return ha(e);
		case "reinit": return ga(e);
		case "external_init": return _a(e);
		case "group_context_extensions": return va(e);
		default: return ya(e);
	}
}, xa = A(Ei, (e) => ({
	proposalType: "add",
	add: e
})), Sa = A(ta, (e) => ({
	proposalType: "update",
	update: e
})), Ca = A(ra, (e) => ({
	proposalType: "remove",
	remove: e
})), wa = A(aa, (e) => ({
	proposalType: "psk",
	psk: e
})), Ta = A(sa, (e) => ({
	proposalType: "reinit",
	reinit: e
})), Ea = A(la, (e) => ({
	proposalType: "external_init",
	externalInit: e
})), eo = A(da, (e) => ({
	proposalType: "group_context_extensions",
	groupContextExtensions: e
})), to = r(n(wi, (e) => {
	switch (e) {
		case "add": return xa;
		case "update": return Sa;
		case "remove": return Ca;
		case "psk": return wa;
		case "reinit": return Ta;
		case "external_init": return Ea;
		case "group_context_extensions": return eo;
	}
}), n(st, (e) => function(e) {
	return A(R, (t) => ({
		proposalType: e,
		proposalData: t
	}));
}(e))), 
// node_modules/ts-mls/dist/src/proposalOrRefType.js
no = {
	proposal: 1,
	reference: 2
}, ro = N(it, (e) => no[e]), io = t(at, bt(no)), ao = P([ro, ba], (e) => [e.proposalOrRefType, e.proposal]), oo = P([ro, L], (e) => [e.proposalOrRefType, e.reference]), so = (e) => {
	switch (e.proposalOrRefType) {
		case "proposal": return ao(e);
		case "reference": return oo(e);
	}
}, co = n(io, (e) => {
	switch (e) {
		case "proposal": return A(to, (t) => ({
			proposalOrRefType: e,
			proposal: t
		}));
		case "reference": return A(R, (t) => ({
			proposalOrRefType: e,
			reference: t
		}));
	}
});
// node_modules/ts-mls/dist/src/crypto/hpke.js
function lo(e, t, n, r, i) {
	return i.seal(e, r, M(ye([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), /* @__PURE__ */ new Uint8Array());
}
function uo(e, t, n, r, i, a) {
	return a.open(e, r, i, M(ye([L, L]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
// node_modules/ts-mls/dist/src/groupContext.js
var fo = P([
	fn,
	wt,
	L,
	ut,
	L,
	L,
	z(on)
], (e) => [
	e.version,
	e.cipherSuite,
	e.groupId,
	e.epoch,
	e.treeHash,
	e.confirmedTranscriptHash,
	e.extensions
]), po = j([
	pn,
	Tt,
	R,
	dt,
	R,
	R,
	B(sn)
], (e, t, n, r, i, a, o) => ({
	version: e,
	cipherSuite: t,
	groupId: n,
	epoch: r,
	treeHash: i,
	confirmedTranscriptHash: a,
	extensions: o
}));
async function mo(e, t, n, r) {
	let i = r === void 0 ? new Uint8Array(n.size) : r;
	return oi(await n.extract(t, i), "epoch", M(fo)(e), n.size, n);
}
async function ho(e, t, n, r) {
	return oi(await r.extract(t, n), "joiner", M(fo)(e), r.size, r);
}
// node_modules/ts-mls/dist/src/nodeType.js
var go = {
	leaf: 1,
	parent: 2
}, _o = N(it, (e) => go[e]), vo = t(at, bt(go)), 
// node_modules/ts-mls/dist/src/parentNode.js
yo = P([
	L,
	L,
	z(ct)
], (e) => [
	e.hpkePublicKey,
	e.parentHash,
	e.unmergedLeaves
]), bo = j([
	R,
	R,
	B(lt)
], (e, t, n) => ({
	hpkePublicKey: e,
	parentHash: t,
	unmergedLeaves: n
}));
// node_modules/ts-mls/dist/src/treemath.js
function H(e) {
	return e;
}
function U(e) {
	return e;
}
function xo(e) {
	if (!(e & 1)) return 0;
	let t = 0;
	for (; (e >> t & 1) == 1;) t++;
	return t;
}
function So(e) {
	return e % 2 == 0;
}
function W(e) {
	return H(e * 2);
}
function Co(e) {
	return U(e / 2);
}
function wo(e) {
	return e == 0 ? 0 : (e - 1) / 2 + 1;
}
function To(e) {
	return H((1 << function(e) {
		if (e === 0) return 0;
		let t = 0;
		for (; e >> t > 0;) t++;
		return t - 1;
	}(e)) - 1);
}
function Eo(e) {
	return To(e === 0 ? 0 : 2 * (e - 1) + 1);
}
function es(e) {
	let t = xo(e);
	if (t === 0) throw new Ee("leaf node has no children");
	return H(e ^ 1 << t - 1);
}
function ts(e) {
	let t = xo(e);
	if (t === 0) throw new Ee("leaf node has no children");
	return H(e ^ 3 << t - 1);
}
function ns(e, t) {
	if (e === Eo(t)) throw new Ee("root node has no parent");
	let n = xo(e), r = e >> n + 1 & 1;
	return H((e | 1 << n) ^ r << n + 1);
}
function rs(e, t) {
	let n = Eo(t);
	if (e === n) return [];
	let r = [];
	for (; e !== n;) e = ns(e, t), r.push(e);
	return r;
}
function is(e, t) {
	if (e === Eo(t)) return [];
	let n = rs(e, t);
	return n.unshift(e), n.pop(), n.map((e) => function(e, t) {
		let n = ns(e, t);
		return e < n ? ts(n) : es(n);
	}(e, t));
}
function as(e, t, n) {
	return rs(e, wo(n)).includes(t);
}
// node_modules/ts-mls/dist/src/ratchetTree.js
var os = (e) => {
	switch (e.nodeType) {
		case "parent": return P([_o, yo], (e) => [e.nodeType, e.parent])(e);
		case "leaf": return P([_o, vr], (e) => [e.nodeType, e.leaf])(e);
	}
}, ss = n(vo, (e) => {
	switch (e) {
		case "parent": return A(bo, (t) => ({
			nodeType: e,
			parent: t
		}));
		case "leaf": return A(yr, (t) => ({
			nodeType: e,
			leaf: t
		}));
	}
});
function cs(e) {
	switch (e.nodeType) {
		case "parent": return e.parent.hpkePublicKey;
		case "leaf": return e.leaf.hpkePublicKey;
	}
}
function ls(e) {
	if (e[e.length - 1] === void 0) throw new Ee("The last node in the ratchet tree must be non-blank.");
	let t = function(e) {
		let t = 0;
		for (; (1 << t + 1) - 1 < e;) t++;
		return (1 << t + 1) - 1;
	}(e.length), n = e.slice();
	for (; n.length < t;) n.push(void 0);
	return n;
}
function us(e) {
	let t = e.length - 1;
	for (; t >= 0 && e[t] === void 0;) t--;
	return e.slice(0, t + 1);
}
var ds = N(z(vt(os)), us), fs = A(B(yt(ss)), ls);
function ps(e) {
	let t = e.findIndex((e, t) => e === void 0 && So(H(t)));
	if (!(t < 0)) return H(t);
}
function ms(e, t) {
	let n = ps(e);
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
	let r = Co(n), i = rs(n, wo(e.length)), a = e.slice();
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
function hs(e) {
	return ls(us(e));
}
function gs(e, t) {
	let n = e[t];
	if (n === void 0) {
		if (So(t)) return [];
		let n = es(t), r = ts(t), i = gs(e, n), a = gs(e, r);
		return [...i, ...a];
	}
	return So(t) ? [t] : [t, ...(n.nodeType === "parent" ? n.parent.unmergedLeaves : []).map((e) => W(U(e)))];
}
function _s(e, t) {
	let n = W(e), r = wo(t.length), i = is(n, r);
	return rs(n, r).reduce((e, n, r) => {
		let a = gs(t, i[r]);
		return a.length === 0 ? e : [...e, {
			nodeIndex: n,
			resolution: a
		}];
	}, []);
}
function vs(e, t) {
	return function(e, t, n) {
		let r = Eo(wo(e.length)), i = W(t);
		for (; i != r;) {
			i = ns(i, wo(e.length));
			let t = e[i];
			if (t !== void 0) {
				if (t.nodeType === "leaf") throw new Ee("Expected parent node");
				let e = n(i, t.parent);
				if (e !== void 0) return [e, i];
			}
		}
	}(e, Co(t), (e, t) => e)?.[0] ?? Eo(wo(e.length));
}
function ys(e, t) {
	let n = e[W(t)];
	if (n === void 0 || n.nodeType === "parent") throw new F("Unable to find leafnode for leafIndex");
	return n.leaf.signaturePublicKey;
}
// node_modules/ts-mls/dist/src/treeHash.js
var bs = P([
	_o,
	ct,
	vt(vr)
], (e) => [
	e.nodeType,
	e.leafIndex,
	e.leafNode
]), xs = P([
	_o,
	vt(yo),
	L,
	L
], (e) => [
	e.nodeType,
	e.parentNode,
	e.leftHash,
	e.rightHash
]);
async function Ss(e, t) {
	return Ts(e, To(e.length), t);
}
var Cs = [];
async function ws(e, t, n, r) {
	let i = [r, ...Object.values(n)], a = Cs[e];
	if (a?.inputs.every((e, t) => e === i[t])) return a.hash;
	let o = await r.digest(M(t)(n));
	return Cs[e] = {
		inputs: i,
		hash: o
	}, o;
}
async function Ts(e, t, n) {
	if (So(t)) {
		let r = e[t];
		if (r?.nodeType === "parent") throw new Ee("Somehow found parent node in leaf position");
		return await ws(t, bs, {
			nodeType: "leaf",
			leafIndex: Co(t),
			leafNode: r?.leaf
		}, n);
	}
	{
		let r = e[t];
		if (r?.nodeType === "leaf") throw new Ee("Somehow found leaf node in parent position");
		let i = await Ts(e, es(t), n), a = await Ts(e, ts(t), n);
		return await ws(t, xs, {
			nodeType: "parent",
			parentNode: r?.parent,
			leftHash: i,
			rightHash: a
		}, n);
	}
}
// node_modules/ts-mls/dist/src/parentHash.js
var Es = P([
	L,
	L,
	L
], (e) => [
	e.encryptionKey,
	e.parentHash,
	e.originalSiblingTreeHash
]);
async function ec(e, t) {
	let n = e.reduce((e, t, n) => t !== void 0 && t.nodeType === "parent" ? [...e, n] : e, []);
	return n.length === 0 || function(e, t) {
		for (let n of e) if ((t[n] ?? 0) !== 1) return !1;
		return !0;
	}(n, await function(e, t) {
		return e.reduce(async (n, r, i) => {
			let a = H(i);
			if (!So(a) || r === void 0 || tc(r) === void 0) return n;
			let o = { ...await n }, s = Eo(wo(e.length));
			for (; a !== s;) {
				let n = e[a];
				if (n === void 0) continue;
				let [r, i] = await nc(e, a, t);
				if (i === void 0) throw new Ee("Reached root before completing parent hash coeverage");
				let s = tc(n);
				if (s !== void 0 && nn(r, s)) {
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
function tc(e) {
	if (e.nodeType === "parent") return e.parent.parentHash;
	if (e.leaf.leafNodeSource === "commit") return e.leaf.parentHash;
}
async function nc(e, t, n) {
	let r = Eo(wo(e.length));
	if (t === r) return [/* @__PURE__ */ new Uint8Array(), void 0];
	let i = vs(e, t), a = e[i];
	if (i === r && a === void 0) return [/* @__PURE__ */ new Uint8Array(), i];
	let o = t < i ? ts(i) : es(i);
	if (a === void 0 || a.nodeType === "leaf") throw new Ee("Expected non-blank parent Node");
	let s = await Ts(a.parent.unmergedLeaves.length === 0 ? e : function(e, t) {
		let n = e.slice();
		function r(e) {
			return t.find((t) => e === t) !== void 0;
		}
		for (let [t, i] of e.entries()) if (i !== void 0) {
			let e = H(t);
			So(e) && r(Co(e)) ? n[t] = void 0 : i.nodeType === "parent" && (n[t] = {
				...i,
				parent: {
					...i.parent,
					unmergedLeaves: i.parent.unmergedLeaves.filter((e) => !r(e))
				}
			});
		}
		return hs(n);
	}(e, a.parent.unmergedLeaves), o, n), c = {
		encryptionKey: a.parent.hpkePublicKey,
		parentHash: a.parent.parentHash,
		originalSiblingTreeHash: s
	};
	return [await n.digest(M(Es)(c)), i];
}
// node_modules/ts-mls/dist/src/hpkeCiphertext.js
var rc = P([L, L], (e) => [e.kemOutput, e.ciphertext]), ic = j([R, R], (e, t) => ({
	kemOutput: e,
	ciphertext: t
})), 
// node_modules/ts-mls/dist/src/updatePath.js
ac = P([L, z(rc)], (e) => [e.hpkePublicKey, e.encryptedPathSecret]), oc = j([R, B(ic)], (e, t) => ({
	hpkePublicKey: e,
	encryptedPathSecret: t
})), sc = P([vr, z(ac)], (e) => [e.leafNode, e.nodes]), cc = j([xr, B(oc)], (e, t) => ({
	leafNode: e,
	nodes: t
}));
async function lc(e, t, n, r, i, a = []) {
	let o = e[W(t)];
	if (o === void 0 || o.nodeType === "parent") throw new Ee("Expected non-blank leaf node");
	let s = i.rng.randomBytes(i.kdf.size), c = await V(s, "node", i.kdf), l = await i.hpke.deriveKeyPair(c), u = _s(t, e), d = e.slice();
	fc(d, t);
	let [f, p] = await dc(u, s, t, d, i, new Set(a)), m = await uc(u, p, i), h = await nc(m, W(t), i.hash), g = await Cr({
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
	m[W(t)] = {
		nodeType: "leaf",
		leaf: g
	};
	let _ = await Ss(m, i.hash), v = {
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
					hpkePublicKey: cs(t[i.nodeIndex]),
					encryptedPathSecret: await Promise.all(i.sendTo.map(async (t) => {
						let { ct: a, enc: o } = await lo(await r.hpke.importPublicKey(cs(e[t])), "UpdatePathNode", M(fo)(n), i.secret, r.hpke);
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
async function uc(e, t, n) {
	for (let r = e.length - 1; r >= 0; r--) {
		let { nodeIndex: i } = e[r], a = await nc(t, i, n.hash), o = t[i];
		if (o === void 0 || o.nodeType === "leaf") throw new Ee("Expected non-blank parent node");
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
async function dc(e, t, n, r, i, a = /* @__PURE__ */ new Set()) {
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
		nodeIndex: W(n),
		sendTo: []
	}], r]));
}
function fc(e, t) {
	for (let n of rs(W(t), wo(e.length))) e[n] = void 0;
}
async function pc(e, t, n, r, i = !1) {
	if (!i) {
		let r = e[W(t)];
		if (r === void 0 || r.nodeType === "parent") throw new Ee("Leaf node not defined or is parent");
		if (nn(r.leaf.hpkePublicKey, n.leafNode.hpkePublicKey)) throw new F("Public key in the LeafNode is the same as the committer's current leaf node");
	}
	if (n.nodes.some((t) => e.some((e) => e?.nodeType === "parent" && nn(e.parent.hpkePublicKey, t.hpkePublicKey)))) throw new F("Public keys in the UpdatePath may not appear in a node of the new ratchet tree");
	let a = e.slice();
	a[W(t)] = {
		nodeType: "leaf",
		leaf: n.leafNode
	};
	let o = function(e, t) {
		let n = W(e), r = Co(H(t.length)), i = is(n, r);
		return rs(n, r).filter((e, n) => gs(t, i[n]).length !== 0);
	}(t, e).reverse();
	fc(a, t);
	let s = n.nodes.slice().reverse();
	if (s.length !== o.length) throw new F("Invalid length of UpdatePath");
	for (let [e, t] of o.entries()) {
		let n = await nc(a, t, r);
		a[t] = {
			nodeType: "parent",
			parent: {
				hpkePublicKey: s[e].hpkePublicKey,
				unmergedLeaves: [],
				parentHash: n[0]
			}
		};
	}
	if (!nn((await nc(a, W(t), r))[0], n.leafNode.parentHash)) throw new F("Parent hash did not match the UpdatePath");
	return a;
}
function mc(e, t, n) {
	let r = _s(n, e);
	for (let { nodeIndex: n } of r) if (as(W(t), n, e.length)) return n;
	throw new F("Could not find common ancestor");
}
// node_modules/ts-mls/dist/src/commit.js
var hc = P([z(so), vt(sc)], (e) => [e.proposals, e.path]), gc = j([B(co), yt(cc)], (e, t) => ({
	proposals: e,
	path: t
})), 
// node_modules/ts-mls/dist/src/contentType.js
_c = {
	application: 1,
	proposal: 2,
	commit: 3
}, vc = N(it, (e) => _c[e]), yc = t(at, bt(_c)), 
// node_modules/ts-mls/dist/src/wireformat.js
bc = {
	mls_public_message: 1,
	mls_private_message: 2,
	mls_welcome: 3,
	mls_group_info: 4,
	mls_key_package: 5
}, xc = (e) => N(ot, (e) => bc[e])(e), Sc = t(st, bt(bc)), 
// node_modules/ts-mls/dist/src/sender.js
Cc = {
	member: 1,
	external: 2,
	new_member_proposal: 3,
	new_member_commit: 4
}, wc = N(it, (e) => Cc[e]), Tc = t(at, bt(Cc)), Ec = (e) => {
	switch (e.senderType) {
		case "member": return P([wc, ct], (e) => [e.senderType, e.leafIndex])(e);
		case "external": return P([wc, ct], (e) => [e.senderType, e.senderIndex])(e);
		case "new_member_proposal":
		case "new_member_commit": return wc(e.senderType);
	}
}, el = n(Tc, (e) => {
	switch (e) {
		case "member": return A(lt, (t) => ({
			senderType: e,
			leafIndex: t
		}));
		case "external": return A(lt, (t) => ({
			senderType: e,
			senderIndex: t
		}));
		case "new_member_proposal":
		case "new_member_commit": return A(() => [void 0, 0], () => ({ senderType: e }));
	}
});
function tl(e) {
	return e.senderType === "member" ? e.leafIndex : void 0;
}
var 
// node_modules/ts-mls/dist/src/framedContent.js
nl = P([vc, L], (e) => [e.contentType, e.applicationData]), rl = P([vc, ba], (e) => [e.contentType, e.proposal]), il = P([vc, hc], (e) => [e.contentType, e.commit]), al = (e) => {
	switch (e.contentType) {
		case "application": return nl(e);
		case "proposal": return rl(e);
		case "commit": return il(e);
	}
}, ol = A(R, (e) => ({
	contentType: "application",
	applicationData: e
})), sl = A(to, (e) => ({
	contentType: "proposal",
	proposal: e
})), cl = A(gc, (e) => ({
	contentType: "commit",
	commit: e
})), ll = n(yc, (e) => {
	switch (e) {
		case "application": return ol;
		case "proposal": return sl;
		case "commit": return cl;
	}
});
function ul(e, t, n) {
	return {
		protocolVersion: n.version,
		wireformat: t,
		content: e,
		senderType: e.sender.senderType,
		context: n
	};
}
var dl = P([
	L,
	ut,
	Ec,
	L,
	al
], (e) => [
	e.groupId,
	e.epoch,
	e.sender,
	e.authenticatedData,
	e
]), fl = j([
	R,
	dt,
	el,
	R,
	ll
], (e, t, n, r, i) => ({
	groupId: e,
	epoch: t,
	sender: n,
	authenticatedData: r,
	...i
})), pl = P([
	fn,
	xc,
	dl,
	(e) => {
		switch (e.senderType) {
			case "member":
			case "new_member_commit": return fo(e.context);
			case "external":
			case "new_member_proposal": return be;
		}
	}
], (e) => [
	e.protocolVersion,
	e.wireformat,
	e.content,
	e
]), ml = (e) => {
	switch (e.contentType) {
		case "commit": return hl(e);
		case "application":
		case "proposal": return be;
	}
}, hl = N(L, (e) => e.confirmationTag), gl = P([L, ml], (e) => [e.signature, e]), _l = A(R, (e) => ({
	contentType: "commit",
	confirmationTag: e
}));
async function vl(e, t, n, r, i, a) {
	return un(e, "FramedContentTBS", M(pl)(ul(n, t, i)), r.signature, a);
}
function yl(e, t, n) {
	return n.mac(e, t);
}
async function bl(e, t, n, r, i, a, o) {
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
	}, c = await ln(a, "FramedContentTBS", M(pl)(s), o);
	return {
		framedContent: s.content,
		signature: c
	};
}
// node_modules/ts-mls/dist/src/authenticatedContent.js
var xl = P([
	xc,
	dl,
	gl
], (e) => [
	e.wireformat,
	e.content,
	e.auth
]), Sl = P([pl, gl], (e) => [e.contentTbs, e.auth]), 
// node_modules/ts-mls/dist/src/groupInfo.js
Cl = P([
	fo,
	z(on),
	L,
	ct
], (e) => [
	e.groupContext,
	e.extensions,
	e.confirmationTag,
	e.signer
]), wl = j([
	po,
	B(sn),
	R,
	lt
], (e, t, n, r) => ({
	groupContext: e,
	extensions: t,
	confirmationTag: n,
	signer: r
})), Tl = P([Cl, L], (e) => [e, e.signature]), El = j([wl, R], (e, t) => ({
	...e,
	signature: t
}));
async function eu(e, t, n) {
	let r = await ln(t, "GroupInfoTBS", M(Cl)(e), n);
	return {
		...e,
		signature: r
	};
}
async function tu(e, t, n, r) {
	let i = await V(await mo(e.groupContext, t, r.kdf, n), "confirm", r.kdf);
	return r.hash.verifyMac(i, e.confirmationTag, e.groupContext.confirmedTranscriptHash);
}
async function nu(e, t, n) {
	return V(await n.extract(e, t), "welcome", n);
}
async function ru(e, t, n, r, i) {
	return oi(await V(e, t, i.kdf), "exported", await i.hash.digest(n), r, i.kdf);
}
async function iu(e, t, n, r) {
	let i = await mo(n, e, r, t), a = await V(i, "encryption", r);
	return [await au(i, r), a];
}
async function au(e, t) {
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
async function ou(e, t, n, r, i) {
	let a = await ho(n, e, t, i), o = await nu(a, r, i), [s, c] = await iu(a, r, n, i);
	return {
		welcomeSecret: o,
		joinerSecret: a,
		encryptionSecret: c,
		keySchedule: s
	};
}
// node_modules/ts-mls/dist/src/secretTree.js
var su = P([
	L,
	ct,
	mt(ct, L)
], (e) => [
	e.secret,
	e.generation,
	e.unusedGenerations
]), cu = j([
	R,
	lt,
	ht(lt, R)
], (e, t, n) => ({
	secret: e,
	generation: t,
	unusedGenerations: n
})), lu = P([su, su], (e) => [e.handshake, e.application]), uu = j([cu, cu], (e, t) => ({
	handshake: e,
	application: t
})), du = z(lu), fu = B(uu);
function pu(e) {
	let t = Array(e.length * 2);
	for (let n of e) {
		t.push(n.application.secret), t.push(n.handshake.secret);
		for (let e of Object.values(n.application.unusedGenerations)) t.push(e);
		for (let e of Object.values(n.handshake.unusedGenerations)) t.push(e);
	}
	return t;
}
async function mu(e, t, n) {
	return await Promise.all([].map(async (e) => {
		let t = await hu(e, "application", n);
		return {
			handshake: await hu(e, "handshake", n),
			application: t
		};
	}));
}
async function hu(e, t, n) {
	return {
		secret: await oi(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n),
		generation: 0,
		unusedGenerations: {}
	};
}
// node_modules/ts-mls/dist/src/transcriptHash.js
var gu = P([
	xc,
	dl,
	L
], (e) => [
	e.wireformat,
	e.content,
	e.signature
]), 
// node_modules/ts-mls/dist/src/groupSecrets.js
_u = P([
	L,
	vt(L),
	z(vi)
], (e) => [
	e.joinerSecret,
	e.pathSecret,
	e.psks
]), vu = j([
	R,
	yt(R),
	B(yi)
], (e, t, n) => ({
	joinerSecret: e,
	pathSecret: t,
	psks: n
})), 
// node_modules/ts-mls/dist/src/welcome.js
yu = P([L, rc], (e) => [e.newMember, e.encryptedGroupSecrets]), bu = j([R, ic], (e, t) => ({
	newMember: e,
	encryptedGroupSecrets: t
})), xu = P([
	wt,
	z(yu),
	L
], (e) => [
	e.cipherSuite,
	e.secrets,
	e.encryptedGroupInfo
]), Su = j([
	Tt,
	B(bu),
	R
], (e, t, n) => ({
	cipherSuite: e,
	secrets: t,
	encryptedGroupInfo: n
}));
function Cu(e, t) {
	return oi(e, "nonce", /* @__PURE__ */ new Uint8Array(), t.hpke.nonceLength, t.kdf);
}
function wu(e, t) {
	return oi(e, "key", /* @__PURE__ */ new Uint8Array(), t.hpke.keyLength, t.kdf);
}
async function Tu(e, t, n) {
	let r = await wu(t, n), i = await Cu(t, n);
	return await n.hpke.encryptAead(r, i, void 0, M(Tl)(e));
}
async function Eu(e, t, n, r) {
	let i = await nu(t, n, r.kdf), a = await wu(i, r), o = await Cu(i, r);
	return El(await r.hpke.decryptAead(a, o, void 0, e.encryptedGroupInfo), 0)?.[0];
}
async function ed(e, t, n, r) {
	let i = n.secrets.find((e) => nn(e.newMember, t));
	if (i === void 0) throw new F("No matching secret found");
	return vu(await uo(e, "Welcome", n.encryptedGroupInfo, i.encryptedGroupSecrets.kemOutput, i.encryptedGroupSecrets.ciphertext, r), 0)?.[0];
}
async function td(e, t, n, r) {
	let i = Eo(wo(e.length)), a = (await nd(e, t, n, r))[i];
	if (a === void 0) throw new Ee("Could not find secret for root");
	return V(a, "path", r);
}
async function nd(e, t, n, r) {
	let i = Eo(wo(e.length)), a = t, o = { [t]: n };
	for (; a != i;) {
		let t = vs(e, a);
		o[t] = e[t] === void 0 ? o[a] : await V(o[a], "path", r), a = t;
	}
	return o;
}
mt(ct, L), ht(lt, R);
function rd(e, t) {
	return {
		...e,
		privateKeys: {
			...e.privateKeys,
			...t.privateKeys
		}
	};
}
async function id(e, t, n) {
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
var ad = P([ba, vt(ct)], (e) => [e.proposal, e.senderLeafIndex]), od = j([to, yt(lt)], (e, t) => ({
	proposal: e,
	senderLeafIndex: t
}));
(function(e) {
	return P([z(P([N(L, nt), e], ([e, t]) => [e, t]))], (e) => [Object.entries(e)]);
})(ad), function(e) {
	return A(B(j([A(R, tt), e], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}(od);
var 
// node_modules/ts-mls/dist/src/pskIndex.js
sd = { findPsk(e) {} };
async function cd(e, t, n, r) {
	return e.reduce(async (r, i, a) => {
		let [o, s] = await r, c = t.findPsk(i);
		if (c === void 0) throw new F("Could not find pskId referenced in proposal");
		return [await xi(o, i, c, a, e.length, n), [...s, i]];
	}, Promise.resolve([r, []]));
}
var ld = j([
	B(st),
	B(st),
	B(gn)
], (e, t, n) => ({
	extensionTypes: e,
	proposalTypes: t,
	credentialTypes: n
})), 
// node_modules/ts-mls/dist/src/clientConfig.js
ud = {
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
			return nn(e.leafNode.signaturePublicKey, t.leafNode.signaturePublicKey);
		},
		compareKeyPackageToLeafNode(e, t) {
			return nn(e.leafNode.signaturePublicKey, t.signaturePublicKey);
		}
	},
	paddingConfig: {
		kind: "padUntilLength",
		padUntilLength: 256
	},
	authService: { async validateCredential(e, t) {
		return !0;
	} }
}, dd = j([R, Tn], (e, t) => ({
	signaturePublicKey: e,
	credential: t
})), 
// node_modules/ts-mls/dist/src/epochReceiverData.js
fd = P([
	L,
	du,
	ds,
	L,
	fo
], (e) => [
	e.resumptionPsk,
	e.secretTree,
	e.ratchetTree,
	e.senderDataSecret,
	e.groupContext
]), pd = j([
	R,
	fu,
	fs,
	R,
	po
], (e, t, n, r, i) => ({
	resumptionPsk: e,
	secretTree: t,
	ratchetTree: n,
	senderDataSecret: r,
	groupContext: i
}));
gt(fd), function(e) {
	return A(B(j([dt, e], (e, t) => [e, t])), (e) => new Map(e));
}(pd), gt(fd);
var md = {
	add: [],
	update: [],
	remove: [],
	psk: [],
	reinit: [],
	external_init: [],
	group_context_extensions: []
};
function hd(e) {
	return e.reduce((e, { proposal: t }) => [...e, ...t.groupContextExtensions.extensions], []);
}
async function gd(e, t, n, r, i, a) {
	if (e.update.some((e) => e.senderLeafIndex !== void 0 && e.senderLeafIndex === t)) return new F("Commit cannot contain an update proposal sent by committer");
	if (e.remove.some((e) => e.proposal.remove.removed === t)) return new F("Commit cannot contain a remove proposal removing committer");
	if (e.update.some(({ senderLeafIndex: t }, n) => e.update.some(({ senderLeafIndex: e }, r) => t === e && n !== r) || e.remove.some((e) => e.proposal.remove.removed === t)) || e.remove.some((t, n) => e.remove.some((e, r) => e.proposal.remove.removed === t.proposal.remove.removed && n !== r) || e.update.some(({ senderLeafIndex: e }) => t.proposal.remove.removed === e))) return new F("Commit cannot contain multiple update and/or remove proposals that apply to the same leaf");
	if (e.add.some(({ proposal: t }, n) => e.add.some(({ proposal: e }, i) => r.compareKeyPackages(t.add.keyPackage, e.add.keyPackage) && n !== i))) return new F("Commit cannot contain multiple Add proposals that contain KeyPackages that represent the same client");
	if (e.add.some(({ proposal: t }) => a.some((n, i) => n !== void 0 && n.nodeType === "leaf" && r.compareKeyPackageToLeafNode(t.add.keyPackage, n.leaf) && e.remove.every((e) => e.proposal.remove.removed !== Co(H(i)))))) return new F("Commit cannot contain an Add proposal for someone already in the group");
	if (!e.add.every(({ proposal: e }) => cn(n.extensions, e.add.keyPackage.leafNode.capabilities))) return new F("Added leaf node that doesn't support extension in GroupContext");
	if (e.psk.some((t, n) => e.psk.some((e, r) => nn(M(vi)(t.proposal.psk.preSharedKeyId), M(vi)(e.proposal.psk.preSharedKeyId)) && n !== r))) return new F("Commit cannot contain PreSharedKey proposals that reference the same PreSharedKeyID");
	if (e.group_context_extensions.length > 1) return new F("Commit cannot contain multiple GroupContextExtensions proposals");
	let o = hd(e.group_context_extensions), s = o.find((e) => e.extensionType === "required_capabilities");
	if (s !== void 0) {
		let t = ld(s.extensionData, 0);
		if (t === void 0) return new Se("Could not decode required_capabilities");
		if (!a.filter((e) => e !== void 0 && e.nodeType === "leaf").every((e) => vd(t[0], e.leaf.capabilities))) return new F("Not all members support required capabilities");
		if (!e.add.every((e) => vd(t[0], e.proposal.add.keyPackage.leafNode.capabilities))) return new F("Commit contains add proposals of member without required capabilities");
	}
	return await _d(o, i);
}
async function _d(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders");
	for (let e of n) {
		let n = dd(e.extensionData, 0);
		if (n === void 0) return new Se("Could not decode external_senders");
		if (!await t.validateCredential(n[0].credential, n[0].signaturePublicKey)) return new F("Could not validate external credential");
	}
}
function vd(e, t) {
	return e.credentialTypes.every((e) => t.credentials.includes(e)) && e.extensionTypes.every((e) => t.extensions.includes(e)) && e.proposalTypes.every((e) => t.proposals.includes(e));
}
async function yd(e, t, n, r, i, a) {
	let o = /* @__PURE__ */ new Set(), s = /* @__PURE__ */ new Set(), c = /* @__PURE__ */ new Set();
	for (let [i, l] of e.entries()) {
		let u = H(i);
		if (l?.nodeType === "leaf") {
			if (!So(u)) return new F("Received Ratchet Tree is not structurally sound");
			let e = tt(l.leaf.hpkePublicKey);
			if (o.has(e)) return new F("hpke keys not unique");
			o.add(e);
			let i = tt(l.leaf.signaturePublicKey);
			if (s.has(i)) return new F("signature keys not unique");
			s.add(i), c.add(l.leaf.credential.credentialType);
			let d = l.leaf.leafNodeSource === "key_package" ? await Cd(l.leaf, t, !1, n, r, a.signature) : await bd(l.leaf, Co(u), t, r, a.signature);
			if (d !== void 0) return d;
		} else if (l?.nodeType === "parent") {
			if (So(u)) return new F("Received Ratchet Tree is not structurally sound");
			let t = tt(l.parent.hpkePublicKey);
			if (o.has(t)) return new F("hpke keys not unique");
			o.add(t);
			for (let t of l.parent.unmergedLeaves) {
				let n = U(t), r = rs(W(n), wo(e.length));
				if (e[W(n)]?.nodeType !== "leaf" || !r.includes(H(i))) return new F("Unmerged leaf did not represent a non-blank descendant leaf node");
				for (let n of r.slice(0, r.indexOf(H(i)))) {
					let r = e[n];
					if (r !== void 0) {
						if (r.nodeType !== "parent") return new Ee("Expected parent node");
						if (!r.parent.unmergedLeaves.includes(t)) return new F("non-blank intermediate node must list leaf node in its unmerged_leaves");
					}
				}
			}
		}
	}
	for (let t of e) if (t?.nodeType === "leaf") {
		for (let e of c) if (!t.leaf.capabilities.credentials.includes(e)) return new F("LeafNode has credential that is not supported by member of the group");
	}
	if (!await ec(e, a.hash)) return new we("Unable to verify parent hash");
	if (!nn(i, await Ss(e, a.hash))) return new F("Unable to verify tree hash");
}
async function bd(e, t, n, r, i) {
	if (!await function(e, t, n, r) {
		return un(e.signaturePublicKey, "LeafNodeTBS", M(_r)(function(e, t, n) {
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
	}(e, n.groupId, t, i)) return new we("Could not verify leaf node signature");
	let a = await Sd(e, n, r);
	if (a !== void 0) return a;
}
function xd(e) {
	if (e !== void 0) throw e;
}
async function Sd(e, t, n) {
	if (!await n.validateCredential(e.credential, e.signaturePublicKey)) return new F("Could not validate credential");
	let r = t.extensions.find((e) => e.extensionType === "required_capabilities");
	if (r !== void 0) {
		let t = ld(r.extensionData, 0);
		if (t === void 0) return new Se("Could not decode required_capabilities");
		if (!vd(t[0], e.capabilities)) return new F("LeafNode does not support required capabilities");
	}
	if (!cn(e.extensions, e.capabilities)) return new F("LeafNode contains extension not listed in capabilities");
}
async function Cd(e, t, n, r, i, a) {
	if (!await un(e.signaturePublicKey, "LeafNodeTBS", M(_r)(e), e.signature, a)) return new we("Could not verify leaf node signature");
	if ((n || r.validateLifetimeOnReceive) && e.leafNodeSource === "key_package") {
		let t = BigInt(Math.floor(Date.now() / 1e3));
		if (e.lifetime.notBefore > t || e.lifetime.notAfter < t) return new F("Current time not within Lifetime");
	}
	let o = await Sd(e, t, i);
	if (o !== void 0) return o;
}
async function wd(e, t, n) {
	let r = /* @__PURE__ */ new Set(), i = /* @__PURE__ */ new Set();
	for (let [a, o] of e.entries()) if (o?.nodeType === "leaf") {
		if (!o.leaf.capabilities.credentials.includes(t.credential.credentialType)) return new F("LeafNode has credential that is not supported by member of the group");
		let e = tt(o.leaf.hpkePublicKey);
		if (r.has(e)) return new F("hpke keys not unique");
		r.add(e);
		let s = tt(o.leaf.signaturePublicKey);
		if (i.has(s) && n !== Co(H(a))) return new F("signature keys not unique");
		i.add(s);
	} else if (o?.nodeType === "parent") {
		let e = tt(o.parent.hpkePublicKey);
		if (r.has(e)) return new F("hpke keys not unique");
		r.add(e);
	}
}
async function Td(e, t, n, r, i, a, o) {
	if (e.cipherSuite !== t.cipherSuite) return new F("Invalid CipherSuite");
	if (e.version !== t.version) return new F("Invalid mls version");
	let s = await wd(n, e.leafNode);
	if (s !== void 0) return s;
	let c = await Cd(e.leafNode, t, r, i, a, o);
	if (c !== void 0) return c;
	if (!await ri(e, o)) return new we("Invalid keypackage signature");
	if (nn(e.initKey, e.leafNode.hpkePublicKey)) return new F("Cannot have identicial init and encryption keys");
}
async function Ed(e, t, n, r, i, a) {
	let o = t.reduce((t, r) => {
		if (r.proposalOrRefType === "proposal") return [...t, {
			proposal: r.proposal,
			senderLeafIndex: n
		}];
		let i = e.unappliedProposals[tt(r.reference)];
		if (i === void 0) throw new F("Could not find proposal with supplied reference");
		return [...t, i];
	}, []), s = o.reduce((e, t) => {
		if (typeof t.proposal.proposalType == "number") return e;
		let n = e[t.proposal.proposalType] ?? [];
		return {
			...e,
			[t.proposal.proposalType]: [...n, t]
		};
	}, md), c = new Uint8Array(a.kdf.size);
	if (s.external_init.length > 0 || s.reinit.length > 0) throw new F("Unsupported proposal");
	{
		xd(await gd(s, n, e.groupContext, e.clientConfig.keyPackageEqualityConfig, e.clientConfig.authService, e.ratchetTree));
		let t = hd(s.group_context_extensions), [l, u] = await af(e.ratchetTree, s, e.groupContext, i, e.clientConfig.authService, e.clientConfig.lifetimeConfig, a.signature), [d, f] = await cd(s.psk.map((e) => e.proposal.psk.preSharedKeyId), r, a, c), p = l[W(U(e.privatePath.leafIndex))] === void 0, m = o.length === 0 || Object.values(s.update).length > 0 || Object.values(s.remove).length > 0;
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
async function ef(e, t, n, r, i, a, o) {
	let s = await function(e, t, n) {
		let [r, i] = gu(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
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
async function tf(e, t, n, r, i, a, o, s = ud) {
	return (await nf(e, t, n, r, i, a, o, s))[0];
}
async function nf(e, t, n, r, i, a, o, s = ud) {
	let c = await ii(t, i.hash), l = await ed(await i.hpke.importPrivateKey(n.initPrivateKey), c, e, i.hpke);
	if (l === void 0) throw new Se("Could not decode group secrets");
	let u = new Uint8Array(i.kdf.size), [d, f] = await cd(l.psks, r, i, u), p = await Eu(e, l.joinerSecret, d, i);
	if (p === void 0) throw new Se("Could not decode group info");
	if (f.find((e) => e.psktype === "resumption") !== void 0) throw new F("No prior state passed for resumption");
	if (!cn(p.groupContext.extensions, t.leafNode.capabilities)) throw new Ce("client does not support every extension in the GroupContext");
	let m = function(e) {
		let t = e.extensions.find((e) => e.extensionType === "ratchet_tree");
		if (t !== void 0) {
			let e = fs(t.extensionData, 0);
			if (e === void 0) throw new Se("Could not decode RatchetTree");
			return e[0];
		}
	}(p) ?? a;
	if (m === void 0) throw new Ce("No RatchetTree passed and no ratchet_tree extension");
	let h = m[W(U(p.signer))];
	if (h === void 0) throw new F("Could not find signer leafNode");
	if (h.nodeType === "parent") throw new F("Expected non blank leaf node");
	if (!await s.authService.validateCredential(h.leaf.credential, h.leaf.signaturePublicKey)) throw new F("Could not validate credential");
	if (!await function(e, t, n) {
		return un(t, "GroupInfoTBS", M(Cl)(e), e.signature, n);
	}(p, h.leaf.signaturePublicKey, i.signature)) throw new we("Could not verify groupInfo signature");
	if (p.groupContext.cipherSuite !== t.cipherSuite) throw new F("cipher suite in the GroupInfo does not match the cipher_suite in the KeyPackage");
	xd(await yd(m, p.groupContext, s.lifetimeConfig, s.authService, p.groupContext.treeHash, i));
	let g = function(e, t) {
		let n = e.findIndex((e, n) => {
			if (So(H(n)) && e !== void 0) {
				if (e.nodeType === "parent") throw new Ee("Found parent node in leaf node position");
				return nn(M(vr)(e.leaf), M(vr)(t));
			}
			return !1;
		});
		return n === -1 ? void 0 : Co(H(n));
	}(m, t.leafNode);
	if (g === void 0) throw new F("Could not find own leaf when processing welcome");
	let _ = {
		leafIndex: g,
		privateKeys: { [W(g)]: n.hpkePrivateKey }
	}, v = mc(m, g, U(p.signer)), y = l.pathSecret === void 0 ? _ : rd(await id(await nd(m, v, l.pathSecret, i.kdf), g, i), _), [b, x] = await iu(l.joinerSecret, d, p.groupContext, i.kdf);
	if (!await tu(p, l.joinerSecret, d, i)) throw new we("Could not verify confirmation tag");
	let S = await mu(wo(m.length), x, i.kdf);
	return rt(x), rt(l.joinerSecret), [{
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
async function rf(e, t, n, r, i, a = ud) {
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
		treeHash: await Ss(o, i.hash),
		groupId: e,
		extensions: r,
		confirmedTranscriptHash: c
	};
	xd(await _d(r, a.authService));
	let u = i.rng.randomBytes(i.kdf.size), d = await au(u, i.kdf), f = await yl(d.confirmationKey, c, i.hash), p = await mu(1, await V(u, "encryption", i.kdf), i.kdf);
	return rt(u), {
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
async function af(e, t, n, r, i, a, o) {
	let s = await t.update.reduce(async (t, { senderLeafIndex: r, proposal: a }) => {
		if (r === void 0) throw new Ee("No sender index found for update proposal");
		return xd(await bd(a.update.leafNode, r, n, i, o)), xd(await wd(e, a.update.leafNode, r)), function(e, t, n) {
			let r = W(n), i = rs(r, wo(e.length)), a = e.slice();
			for (let t of i) e[t] !== void 0 && (a[t] = void 0);
			return a[r] = {
				nodeType: "leaf",
				leaf: t
			}, a;
		}(await t, a.update.leafNode, U(r));
	}, Promise.resolve(e)), c = t.remove.reduce((t, { proposal: n }) => (xd(function(e, t) {
		if (t[W(U(e.removed))] === void 0) return new F("Tried to remove empty leaf node");
	}(n.remove, e)), function(e, t) {
		let n = W(t), r = rs(n, wo(e.length)), i = e.slice();
		for (let t of r) e[t] !== void 0 && (i[t] = void 0);
		return i[n] = void 0, hs(i);
	}(t, U(n.remove.removed))), s), [l, u] = await t.add.reduce(async (t, { proposal: s }) => {
		xd(await Td(s.add.keyPackage, n, e, r, a, i, o));
		let [c, l] = await t, [u, d] = ms(c, s.add.keyPackage.leafNode);
		return [u, [...l, [Co(d), s.add.keyPackage]]];
	}, Promise.resolve([c, []]));
	return [l, u];
}
async function of(e, t, n, r) {
	let i = await _t("MLS 1.0 Proposal Reference", M(xl)(t), r);
	return {
		...e,
		unappliedProposals: function(e, t, n, r) {
			let i = tt(e);
			return {
				...t,
				[i]: {
					proposal: n,
					senderLeafIndex: r
				}
			};
		}(i, e.unappliedProposals, n, tl(t.content.sender))
	};
}
function sf(e) {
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
			t < r ? i.push(...pu(n.secretTree)) : a.set(o, n);
		}
		return [new Map(n.slice(-t).map((t) => [t, e.get(t)])), []];
	}(t, e.clientConfig.keyRetentionConfig.retainKeysForEpochs) : [t, []];
}
var cf = P([
	dl,
	gl,
	(e) => {
		switch (e.senderType) {
			case "member": return L(e.membershipTag);
			case "external":
			case "new_member_proposal":
			case "new_member_commit": return be;
		}
	}
], (e) => [
	e.content,
	e.auth,
	e
]), lf = n(fl, (e) => j([function(e) {
	switch (e) {
		case "commit": return j([R, _l], (e, t) => ({
			signature: e,
			...t
		}));
		case "application":
		case "proposal": return A(R, (t) => ({
			signature: t,
			contentType: e
		}));
	}
}(e.contentType), function(e) {
	switch (e) {
		case "member": return A(R, (t) => ({
			senderType: e,
			membershipTag: t
		}));
		case "external":
		case "new_member_proposal":
		case "new_member_commit": return ve({ senderType: e });
	}
}(e.sender.senderType)], (t, n) => ({
	...n,
	content: e,
	auth: t
})));
function uf(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders")[t];
	if (n !== void 0) {
		let e = dd(n.extensionData, 0);
		if (e === void 0) throw new Se("Could not decode ExternalSender");
		return e[0];
	}
}
// node_modules/ts-mls/dist/src/messageProtectionPublic.js
async function df(e, t, n, r) {
	if (n.content.contentType === "application") throw new Ce("Can't make an application message public");
	if (n.content.sender.senderType == "member") {
		let i = await function(e, t, n) {
			return n.mac(e, M(Sl)(t));
		}(e, {
			contentTbs: ul(n.content, "mls_public_message", t),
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
async function ff(e, t, n, r, i, a) {
	if (r.content.contentType === "application") throw new Ce("Can't make an application message public");
	if (r.senderType === "member" && !await function(e, t, n, r) {
		return r.verifyMac(e, n, M(Sl)(t));
	}(e, {
		contentTbs: ul(r.content, "mls_public_message", t),
		auth: r.auth
	}, r.membershipTag, i.hash)) throw new we("Could not verify membership");
	if (!await vl(a === void 0 ? function(e, t, n) {
		switch (n.sender.senderType) {
			case "member": return ys(e, U(n.sender.leafIndex));
			case "external": {
				let e = uf(t.extensions, n.sender.senderIndex);
				if (e === void 0) throw new F("Received external but no external_sender extension");
				return e.signaturePublicKey;
			}
			case "new_member_proposal":
				if (n.contentType !== "proposal") throw new F("Received new_member_proposal but contentType is not proposal");
				if (n.proposal.proposalType !== "add") throw new F("Received new_member_proposal but proposalType was not add");
				return n.proposal.add.keyPackage.leafNode.signaturePublicKey;
			case "new_member_commit":
				if (n.contentType !== "commit") throw new F("Received new_member_commit but contentType is not commit");
				if (n.commit.path === void 0) throw new F("Commit contains no update path");
				return n.commit.path.leafNode.signaturePublicKey;
		}
	}(n, t, r.content) : a, "mls_public_message", r.content, r.auth, t, i.signature)) throw new we("Signature invalid");
	return {
		wireformat: "mls_public_message",
		content: r.content,
		auth: r.auth
	};
}
// node_modules/ts-mls/dist/src/createCommit.js
var pf = () => {
	throw Error("mls: PrivateMessage is not supported");
};
async function mf(e, t) {
	let { state: n, pskIndex: r = function(e, t) {
		return { findPsk(n) {
			if (n.psktype === "external") return t[tt(n.pskId)];
			if (e !== void 0 && nn(n.pskGroupId, e.groupContext.groupId)) return n.pskEpoch === e.groupContext.epoch ? e.keySchedule.resumptionPsk : e.historicalReceiverData.get(n.pskEpoch)?.resumptionPsk;
		} };
	}(n, {}), cipherSuite: i } = e, { wireAsPublicMessage: a = !1, extraProposals: o = [], ratchetTreeExtension: s = !1, authenticatedData: c = /* @__PURE__ */ new Uint8Array(), groupInfoExtensions: l = [] } = t ?? {};
	{
		let e = n;
		if (e.groupActiveState.kind === "suspendedPendingReinit") throw new Ce("Cannot send messages while Group is suspended pending reinit");
		if (e.groupActiveState.kind === "removedFromGroup") throw new Ce("Cannot send messages after being removed from group");
	}
	let u = a ? "mls_public_message" : "mls_private_message", d = function(e, t) {
		let n = Object.keys(e.unappliedProposals).map((e) => ({
			proposalOrRefType: "reference",
			reference: nt(e)
		})), r = t.map((e) => ({
			proposalOrRefType: "proposal",
			proposal: e
		}));
		return [...n, ...r];
	}(n, o), f = await Ed(n, d, U(n.privatePath.leafIndex), r, !0, i);
	if (f.additionalResult.kind === "externalCommit") throw new Ce("Cannot create externalCommit as a member");
	let p = f.additionalResult.kind === "reinit" ? f.additionalResult.reinit : void 0, m = f.additionalResult.kind === "memberCommit" ? f.additionalResult.addedLeafNodes.map(([e]) => W(e)) : [], [h, g, _, v] = f.needsUpdatePath ? await lc(f.tree, U(n.privatePath.leafIndex), n.groupContext, n.signaturePrivateKey, i, m) : [
		f.tree,
		void 0,
		[],
		void 0
	], y = f.additionalResult.kind === "memberCommit" && f.additionalResult.extensions.length > 0 ? f.additionalResult.extensions : n.groupContext.extensions, b = {
		...n.groupContext,
		extensions: y
	}, x = rd(v === void 0 ? n.privatePath : function(e, t) {
		return {
			...e,
			privateKeys: {
				...e.privateKeys,
				[W(U(e.leafIndex))]: t
			}
		};
	}(n.privatePath, await i.hpke.exportPrivateKey(v)), await id(_.reduce((e, t) => ({
		...e,
		[t.nodeIndex]: t.secret
	}), {}), n.privatePath.leafIndex, i)), S = _.at(-1), C = S === void 0 ? g ? i.rng.randomBytes(i.kdf.size) : new Uint8Array(i.kdf.size) : await td(h, H(S.nodeIndex), S.secret, i.kdf), { signature: w, framedContent: T } = await bl(n.groupContext, u, {
		proposals: d,
		path: g
	}, {
		senderType: "member",
		leafIndex: n.privatePath.leafIndex
	}, c, n.signaturePrivateKey, i.signature), E = await ef(b, u, T, w, await Ss(h, i.hash), n.confirmationTag, i.hash), D = await ou(n.keySchedule.initSecret, C, E, f.pskSecret, i.kdf), O = await yl(D.keySchedule.confirmationKey, E.confirmedTranscriptHash, i.hash), [k, ee, te] = await yf(a, n, c, T, {
		contentType: T.contentType,
		signature: w,
		confirmationTag: O
	}, i), ne = await hf(s, E, O, n, h, i, D, f, _, l), re = f.selfRemoved ? { kind: "removedFromGroup" } : p === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: p
	}, [ie, ae] = sf(n), oe = {
		groupContext: E,
		ratchetTree: h,
		secretTree: await mu(wo(h.length), D.encryptionSecret, i.kdf),
		keySchedule: D.keySchedule,
		privatePath: x,
		unappliedProposals: {},
		historicalReceiverData: ie,
		confirmationTag: O,
		signaturePrivateKey: n.signaturePrivateKey,
		groupActiveState: re,
		clientConfig: n.clientConfig
	};
	return rt(C), rt(D.encryptionSecret), rt(D.joinerSecret), {
		newState: oe,
		welcome: ne,
		commit: k,
		consumed: [
			...te,
			...ae,
			n.keySchedule.initSecret
		]
	};
}
async function hf(e, t, n, r, i, a, o, s, c, l) {
	let u = await Tu(e ? await vf(t, n, r, i, l, a) : await _f(t, n, r, l, a), o.welcomeSecret, a), d = s.additionalResult.kind === "memberCommit" ? await Promise.all(s.additionalResult.addedLeafNodes.map(([e, t]) => gf(i, e, r, c, a, t, u, o, s))) : [];
	return d.length > 0 ? {
		cipherSuite: t.cipherSuite,
		secrets: d,
		encryptedGroupInfo: u
	} : void 0;
}
async function gf(e, t, n, r, i, a, o, s, c) {
	let l = mc(e, t, U(n.privatePath.leafIndex)), u = r.find((e) => e.nodeIndex === l), d = await function(e, t, n, r) {
		return lo(e, "Welcome", t, M(_u)(n), r);
	}(await i.hpke.importPublicKey(a.initKey), o, {
		joinerSecret: s.joinerSecret,
		pathSecret: u?.secret,
		psks: c.pskIds
	}, i.hpke);
	return {
		newMember: await ii(a, i.hash),
		encryptedGroupSecrets: {
			kemOutput: d.enc,
			ciphertext: d.ct
		}
	};
}
async function _f(e, t, n, r, i) {
	return eu({
		groupContext: e,
		extensions: r,
		confirmationTag: t,
		signer: n.privatePath.leafIndex
	}, n.signaturePrivateKey, i.signature);
}
async function vf(e, t, n, r, i, a) {
	let o = M(ds)(r);
	return await _f(e, t, n, [...i, {
		extensionType: "ratchet_tree",
		extensionData: o
	}], a);
}
async function yf(e, t, n, r, i, a) {
	let o = {
		wireformat: e ? "mls_public_message" : "mls_private_message",
		content: r,
		auth: i
	};
	if (e) return [
		{
			version: "mls10",
			wireformat: "mls_public_message",
			publicMessage: await df(t.keySchedule.membershipKey, t.groupContext, o, a)
		},
		t.secretTree,
		[]
	];
	{
		let e = await pf(t.keySchedule.senderDataSecret, n, t.groupContext, t.secretTree, {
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
async function bf(e, t, n, r, i, a, o) {
	let { nodeIndex: s, resolution: c, updateNode: l } = function(e, t, n, r) {
		let i = _s(n, e);
		for (let [n, { nodeIndex: a, resolution: o }] of i.entries()) if (as(W(t), a, e.length)) return {
			nodeIndex: a,
			resolution: o,
			updateNode: r.nodes[n]
		};
		throw new F("Could not find common ancestor");
	}(e, U(t.leafIndex), n, i);
	for (let [e, n] of xf(c, a).entries()) if (t.privateKeys[n] !== void 0) {
		let i = await o.hpke.importPrivateKey(t.privateKeys[n]), a = l.encryptedPathSecret[e];
		return {
			nodeIndex: s,
			pathSecret: await uo(i, "UpdatePathNode", M(fo)(r), a.kemOutput, a.ciphertext, o.hpke)
		};
	}
	throw new Ee("No overlap between provided private keys and update path");
}
function xf(e, t) {
	let n = new Set(t);
	return e.filter((e) => !n.has(e));
}
// node_modules/ts-mls/dist/src/privateMessage.js
var Sf = P([
	L,
	ut,
	vc,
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
]), Cf = j([
	R,
	dt,
	yc,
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
wf = P([xc, cf], (e) => [e.wireformat, e.publicMessage]), Tf = P([xc, xu], (e) => [e.wireformat, e.welcome]), Ef = P([xc, Sf], (e) => [e.wireformat, e.privateMessage]), ep = P([xc, Tl], (e) => [e.wireformat, e.groupInfo]), tp = P([xc, ei], (e) => [e.wireformat, e.keyPackage]), np = (e) => {
	switch (e.wireformat) {
		case "mls_public_message": return wf(e);
		case "mls_welcome": return Tf(e);
		case "mls_private_message": return Ef(e);
		case "mls_group_info": return ep(e);
		case "mls_key_package": return tp(e);
	}
}, rp = n(Sc, (e) => {
	switch (e) {
		case "mls_public_message": return A(lf, (t) => ({
			wireformat: e,
			publicMessage: t
		}));
		case "mls_welcome": return A(Su, (t) => ({
			wireformat: e,
			welcome: t
		}));
		case "mls_private_message": return A(Cf, (t) => ({
			wireformat: e,
			privateMessage: t
		}));
		case "mls_group_info": return A(El, (t) => ({
			wireformat: e,
			groupInfo: t
		}));
		case "mls_key_package": return A(ti, (t) => ({
			wireformat: e,
			keyPackage: t
		}));
	}
}), ip = M(P([fn, np], (e) => [e.version, e])), ap = j([pn, rp], (e, t) => ({
	...t,
	version: e
})), 
// node_modules/ts-mls/dist/src/incomingMessageAction.js
op = () => "accept";
// node_modules/ts-mls/dist/src/processMessages.js
async function sp(e, t, n, r, i = op) {
	if (t.content.epoch < e.groupContext.epoch) throw new F("Cannot process message, epoch too old");
	let a = await ff(e.keySchedule.membershipKey, e.groupContext, e.ratchetTree, t, r);
	if (a.content.contentType === "proposal") {
		let t = i({
			kind: "proposal",
			proposal: {
				proposal: a.content.proposal,
				senderLeafIndex: tl(a.content.sender)
			}
		});
		return t === "reject" ? {
			newState: e,
			actionTaken: t,
			consumed: []
		} : {
			newState: await of(e, a, a.content.proposal, r.hash),
			actionTaken: t,
			consumed: []
		};
	}
	return cp(e, a, "mls_public_message", n, i, r);
}
async function cp(e, t, n, r, i, a) {
	if (t.content.epoch !== e.groupContext.epoch) throw new F("Could not validate epoch");
	let o = t.content.sender.senderType === "member" ? U(t.content.sender.leafIndex) : void 0, s = await Ed(e, t.content.commit.proposals, o, r, !1, a), c = i({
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
		if (n === void 0) throw new F("Cannot verify commit leaf node because no commiter leaf index found");
		xd(await bd(t.content.commit.path.leafNode, n, e.groupContext, e.clientConfig.authService, a.signature)), xd(await wd(s.tree, t.content.commit.path.leafNode, n));
	}
	if (s.needsUpdatePath && t.content.commit.path === void 0) throw new F("Update path is required");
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
	} : e.groupContext, [u, d, f] = await lp(t.content.commit.path, t.content.sender, s.tree, a, e, l, s.additionalResult.kind === "memberCommit" ? s.additionalResult.addedLeafNodes.map((e) => W(U(e[0]))) : [ps(s.tree) ?? H(s.tree.length + 1)], a.kdf), p = await Ss(f, a.hash);
	if (t.auth.contentType !== "commit") throw new F("Received content as commit, but not auth");
	let m = await ef(l, n, t.content, t.auth.signature, p, e.confirmationTag, a.hash), h = s.additionalResult.kind === "externalCommit" ? s.additionalResult.externalInitSecret : e.keySchedule.initSecret, g = await ou(h, d, m, s.pskSecret, a.kdf);
	if (!await function(e, t, n, r) {
		return r.verifyMac(e, t, n);
	}(g.keySchedule.confirmationKey, t.auth.confirmationTag, m.confirmedTranscriptHash, a.hash)) throw new we("Could not verify confirmation tag");
	let _ = await mu(wo(f.length), g.encryptionSecret, a.kdf), v = s.additionalResult.kind === "reinit" ? s.additionalResult.reinit : void 0, y = s.selfRemoved ? { kind: "removedFromGroup" } : v === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: v
	}, [b, x] = sf(e);
	rt(d), rt(g.joinerSecret), rt(g.encryptionSecret);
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
async function lp(e, t, n, r, i, a, o, s) {
	if (e === void 0) return [
		i.privatePath,
		new Uint8Array(s.size),
		n
	];
	if (t.senderType === "member") {
		let s = await pc(n, U(t.leafIndex), e, r.hash), [c, l] = await up(s, i, U(t.leafIndex), {
			...a,
			treeHash: await Ss(s, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			c,
			l,
			s
		];
	}
	{
		let [t, s] = ms(n, e.leafNode), c = Co(s), l = await pc(t, c, e, r.hash, !0), [u, d] = await up(l, i, c, {
			...a,
			treeHash: await Ss(l, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			u,
			d,
			l
		];
	}
}
async function up(e, t, n, r, i, a, o) {
	let s = await bf(e, t.privatePath, n, r, i, a, o), c = await nd(e, H(s.nodeIndex), s.pathSecret, o.kdf), l = rd(t.privatePath, await id(c, t.privatePath.leafIndex, o)), u = c[Eo(wo(e.length))];
	if (u === void 0) throw new Ee("Could not find secret for root");
	return [l, await V(u, "path", o.kdf)];
}
// node_modules/@hpke/common/esm/src/errors.js
var dp = class extends Error {
	constructor(e) {
		let t;
		t = e instanceof Error ? e.message : typeof e == "string" ? e : "", super(t), this.name = this.constructor.name;
	}
}, fp = class extends dp {}, pp = class extends dp {}, mp = class extends dp {}, hp = class extends dp {}, gp = class extends dp {}, _p = class extends dp {}, vp = class extends dp {}, yp = class extends dp {}, bp = class extends dp {}, xp = class extends dp {}, Sp = class extends dp {}, Cp = function(e, t) {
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
async function wp() {
	if (Cp !== void 0 && globalThis.crypto !== void 0) return globalThis.crypto.subtle;
	try {
		let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
		return e.subtle;
	} catch (e) {
		throw new Sp(e);
	}
}
var Tp = class {
	constructor() {
		Object.defineProperty(this, "_api", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		});
	}
	async _setup() {
		this._api === void 0 && (this._api = await wp());
	}
}, 
// node_modules/@hpke/common/esm/src/identifiers.js
Ep = {
	Base: 0,
	Psk: 1,
	Auth: 2,
	AuthPsk: 3
}, em = {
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
}, tm = {
	Aes128Gcm: 1,
	Aes256Gcm: 2,
	Chacha20Poly1305: 3,
	ExportOnly: 65535
}, G = /* @__PURE__ */ new Uint8Array(), nm = 0n, rm = 1n, im = 2n, 
// node_modules/@hpke/common/esm/src/interfaces/kemInterface.js
am = /* @__PURE__ */ new Uint8Array([
	75,
	69,
	77,
	0,
	0
]), 
// __vite-browser-external
om = /* @__PURE__ */ ((e, t) => () => (t || (e((t = { exports: {} }).exports, t, t.exports), e = null), t.exports))(((e, t) => {
	t.exports = {};
})), 
// node_modules/@hpke/common/esm/src/utils/misc.js
sm = (e) => typeof e == "object" && !!e && typeof e.privateKey == "object" && typeof e.publicKey == "object";
function cm(e, t) {
	if (t <= 0) throw Error("i2Osp: too small size");
	if (e >= 256 ** t) throw Error("i2Osp: too large integer");
	let n = new Uint8Array(t);
	for (let r = 0; r < t && e; r++) n[t - (r + 1)] = e % 256, e = Math.floor(e / 256);
	return n;
}
function lm(...e) {
	let t = 0;
	for (let n of e) t += n.length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}
function um(e) {
	let t = e.replace(/-/g, "+").replace(/_/g, "/"), n = atob(t), r = new Uint8Array(n.length);
	for (let e = 0; e < n.length; e++) r[e] = n.charCodeAt(e);
	return r;
}
var dm;
function fm() {
	if (dm) return dm;
	if (Cp !== void 0 && globalThis.crypto !== void 0) return dm = globalThis.crypto;
	try {
		if (typeof ge == "function") {
			let { webcrypto: e } = om();
			return dm = e;
		}
	} catch {}
	throw Error("crypto.getRandomValues must be defined");
}
async function pm() {
	try {
		return fm();
	} catch {
		try {
			let { webcrypto: e } = await Promise.reject(/* @__PURE__ */ Error("no WebCrypto"));
			return dm = e;
		} catch {
			throw Error("failed to load Crypto");
		}
	}
}
// node_modules/@hpke/common/esm/src/kdfs/hkdf.js
var mm = /* @__PURE__ */ new Uint8Array([
	72,
	80,
	75,
	69,
	45,
	118,
	49
]);
function hm(e) {
	return new Uint8Array(K(e));
}
function K(e) {
	return e instanceof ArrayBuffer ? e : ArrayBuffer.isView(e) ? new Uint8Array(e.buffer, e.byteOffset, e.byteLength).slice().buffer : new Uint8Array(e).slice().buffer;
}
var gm = class extends Tp {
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
		return this._checkInit(), lm(mm, this._suiteId, e, t);
	}
	buildLabeledInfo(e, t, n) {
		return this._checkInit(), lm(new Uint8Array([n >> 8, n]), mm, this._suiteId, e, t);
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
		let r = K(e), i = await this._api.importKey("raw", r, this.algHash, !1, ["sign"]), a = new Uint8Array(n), o = G, s = hm(t);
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
}, _m = class extends gm {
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
vm = /* @__PURE__ */ new Uint8Array([
	101,
	97,
	101,
	95,
	112,
	114,
	107
]), ym = /* @__PURE__ */ new Uint8Array([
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
]), bm = class {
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
		let r = new Uint8Array(am);
		r.set(cm(this.id, 2), 3), this._kdf.init(r);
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
		if (t.byteLength > 8192) throw new fp("Too long ikm");
		return await this._prim.deriveKeyPair(t);
	}
	async encap(e) {
		let t;
		t = e.ekm === void 0 ? await this.generateKeyPair() : sm(e.ekm) ? e.ekm : await this.deriveKeyPair(e.ekm);
		let n = await this._prim.serializePublicKey(t.publicKey), r = await this._prim.serializePublicKey(e.recipientPublicKey), i = G, a = G, o = G;
		try {
			i = a = new Uint8Array(await this._prim.dh(t.privateKey, e.recipientPublicKey));
			let s = G;
			if (e.senderKey !== void 0) {
				let t = sm(e.senderKey) ? e.senderKey.privateKey : e.senderKey;
				o = new Uint8Array(await this._prim.dh(t, e.recipientPublicKey)), i = lm(a, o), a.fill(0), o.fill(0);
				let n = sm(e.senderKey) ? e.senderKey.publicKey : await this._prim.derivePublicKey(e.senderKey);
				s = new Uint8Array(await this._prim.serializePublicKey(n));
			}
			let c = lm(new Uint8Array(n), new Uint8Array(r), s);
			return {
				enc: n,
				sharedSecret: await this._generateSharedSecret(i, c)
			};
		} catch (e) {
			throw new hp(e);
		} finally {
			i.fill(0), a.fill(0), o.fill(0);
		}
	}
	async decap(e) {
		let t = K(e.enc), n = await this._prim.deserializePublicKey(t), r = sm(e.recipientKey) ? e.recipientKey.privateKey : e.recipientKey, i = sm(e.recipientKey) ? e.recipientKey.publicKey : await this._prim.derivePublicKey(e.recipientKey), a = await this._prim.serializePublicKey(i), o = G, s = G, c = G;
		try {
			o = s = new Uint8Array(await this._prim.dh(r, n));
			let i = G;
			e.senderPublicKey !== void 0 && (c = new Uint8Array(await this._prim.dh(r, e.senderPublicKey)), o = lm(s, c), s.fill(0), c.fill(0), i = new Uint8Array(await this._prim.serializePublicKey(e.senderPublicKey)));
			let l = lm(new Uint8Array(t), new Uint8Array(a), i);
			return await this._generateSharedSecret(o, l);
		} catch (e) {
			throw new gp(e);
		} finally {
			o.fill(0), s.fill(0), c.fill(0);
		}
	}
	async _generateSharedSecret(e, t) {
		let n = this._kdf.buildLabeledIkm(vm, e);
		try {
			let e = this._kdf.buildLabeledInfo(ym, t, this.secretSize);
			return await this._kdf.extractAndExpand(G, n, e, this.secretSize);
		} finally {
			n.fill(0);
		}
	}
}, 
// node_modules/@hpke/common/esm/src/interfaces/dhkemPrimitives.js
xm = ["deriveBits"], Sm = /* @__PURE__ */ new Uint8Array([
	100,
	107,
	112,
	95,
	112,
	114,
	107
]), Cm = /* @__PURE__ */ new Uint8Array([115, 107]), 
// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/ecDhkemPrimitives.js
wm = /* @__PURE__ */ new Uint8Array([
	99,
	97,
	110,
	100,
	105,
	100,
	97,
	116,
	101
]), Tm = {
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
}, Em = {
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
}, eh = {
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
function th(e, t) {
	let n = new Uint8Array(t), r = e;
	for (let e = t - 1; e >= 0; e--) n[e] = Number(r & 255n), r >>= 8n;
	if (r !== 0n) throw Error("Invalid coordinate length");
	return n;
}
function nh(e, t) {
	for (let n = 0; n < e.length; n++) if (e[n] !== t[n]) return e[n] < t[n];
	return !1;
}
function rh(e) {
	let t = 0;
	for (let n = 0; n < e.length; n++) t |= e[n];
	return t === 0;
}
var ih = class extends Tp {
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
			throw new pp(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !0);
		} catch (e) {
			throw new mp(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return um(t.d).buffer;
		} catch (e) {
			throw new pp(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !1);
		} catch (e) {
			throw new mp(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new mp(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(this._alg, !0, xm);
		} catch (e) {
			throw new Sp(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = K(e), n = await this._hkdf.labeledExtract(G, Sm, new Uint8Array(t)), r = th(this._curve.n, this._nSk), i;
			for (let e = 0; i === void 0; e++) {
				if (e > 255) throw Error("Faild to derive a key pair");
				let t = new Uint8Array(await this._hkdf.labeledExpand(n, wm, cm(e, 1), this._nSk));
				t[0] &= this._curve.bitmask, !rh(t) && nh(t, r) && (i = await this._deserializePkcs8Key(t)), t.fill(0);
			}
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new xp(e);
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
				n = await t.exportKey("jwk", await t.importKey("pkcs8", await t.exportKey("pkcs8", e), this._alg, !0, xm));
			}
			return delete n.d, delete n.key_ops, await t.importKey("jwk", n, this._alg, !0, []);
		} catch (e) {
			throw new mp(e);
		}
	}
	async dh(e, t) {
		try {
			return await this._setup(), await this._api.deriveBits({
				name: "ECDH",
				public: t
			}, e, this._nSk * 8);
		} catch (e) {
			throw new pp(e);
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
		return await this._api.importKey("jwk", e, this._alg, !0, xm);
	}
	async _deserializePkcs8Key(e) {
		let t = this._curve.pkcs8AlgId, n = new Uint8Array(t.length + e.length);
		n.set(t, 0), n.set(e, t.length);
		try {
			return await this._api.importKey("pkcs8", n, this._alg, !0, xm);
		} finally {
			n.fill(0);
		}
	}
}, ah = class extends ih {
	constructor(e, t) {
		super((
		// node_modules/@hpke/common/esm/src/kems/dhkemPrimitives/ec.js
		function(e) {
			switch (e) {
				case em.DhkemP256HkdfSha256: return Tm;
				case em.DhkemP384HkdfSha384: return Em;
				case em.DhkemP521HkdfSha512: return eh;
				default: throw new Sp(`Unsupported KEM ID for Ec: ${e}`);
			}
		})(e), t);
	}
}, 
// node_modules/@hpke/common/esm/src/xCryptoKey.js
oh = class {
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
sh = class {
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
			return Promise.reject(new pp(e));
		}
	}
	async deserializePublicKey(e) {
		try {
			return await this._importRawKey(K(e), !0);
		} catch (e) {
			throw new mp(e);
		}
	}
	serializePrivateKey(e) {
		try {
			return Promise.resolve(e.key.buffer);
		} catch (e) {
			return Promise.reject(new pp(e));
		}
	}
	async deserializePrivateKey(e) {
		try {
			return await this._importRawKey(K(e), !1);
		} catch (e) {
			throw new mp(e);
		}
	}
	async importKey(e, t, n) {
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new mp(e);
		}
	}
	async generateKeyPair() {
		try {
			let e;
			try {
				e = this._curve.utils.randomSecretKey();
			} catch {
				let t = await pm(), n = new Uint8Array(this._nSk);
				t.getRandomValues(n), e = n;
			}
			let t = new oh(this._algName, e, "private", xm), n = this._curve.getPublicKey(e);
			return {
				publicKey: new oh(this._algName, n, "public"),
				privateKey: t
			};
		} catch (e) {
			throw new Sp(e);
		}
	}
	async deriveKeyPair(e) {
		try {
			let t = K(e), n = await this._hkdf.labeledExtract(G.buffer, Sm, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, Cm, G, this._nSk), i = new oh(this._algName, new Uint8Array(r), "private", xm);
			return {
				privateKey: i,
				publicKey: await this.derivePublicKey(i)
			};
		} catch (e) {
			throw new xp(e);
		}
	}
	derivePublicKey(e) {
		try {
			let t = this._curve.getPublicKey(e.key);
			return Promise.resolve(new oh(this._algName, t, "public"));
		} catch (e) {
			return Promise.reject(new mp(e));
		}
	}
	dh(e, t) {
		try {
			return Promise.resolve(this._curve.getSharedSecret(e.key, t.key).buffer);
		} catch (e) {
			return Promise.reject(new pp(e));
		}
	}
	_importRawKey(e, t) {
		return new Promise((n, r) => {
			t && e.byteLength !== this._nPk && r(/* @__PURE__ */ Error("Invalid length of the key")), !t && e.byteLength !== this._nSk && r(/* @__PURE__ */ Error("Invalid length of the key")), n(new oh(this._algName, new Uint8Array(e), t ? "public" : "private", t ? [] : xm));
		});
	}
	_importJWK(e, t) {
		return new Promise((n, r) => {
			e.kty !== "OKP" && r(/* @__PURE__ */ Error(`Invalid kty: ${e.kty}`)), e.crv !== this._algName && r(/* @__PURE__ */ Error(`Invalid crv: ${e.crv}`)), t ? (e.d !== void 0 && r(/* @__PURE__ */ Error("Invalid key: `d` should not be set")), typeof e.x != "string" && r(/* @__PURE__ */ Error("Invalid key: `x` not found")), n(new oh(this._algName, um(e.x), "public"))) : (typeof e.d != "string" && r(/* @__PURE__ */ Error("Invalid key: `d` not found")), n(new oh(this._algName, um(e.d), "private", xm)));
		});
	}
}, 
// node_modules/@hpke/common/esm/src/interfaces/aeadEncryptionContext.js
ch = ["encrypt", "decrypt"];
function lh(e, t = "") {
	if (!Number.isSafeInteger(e) || e < 0) {
		let n = t && `"${t}" `;
		throw Error(`${n}expected integer >0, got ${e}`);
	}
}
function uh(e, t, n = "") {
	let r = e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array", i = e?.length, a = t !== void 0;
	if (!r || a && i !== t) {
		let o = n && `"${n}" `, s = a ? ` of length ${t}` : "", c = r ? `length=${i}` : `type=${typeof e}`;
		throw Error(o + "expected Uint8Array" + s + ", got " + c);
	}
	return e;
}
(/* @__PURE__ */ new Uint8Array((/* @__PURE__ */ new Uint32Array([287454020])).buffer))[0];
function dh(e) {
	uh(e);
	let t = nm;
	for (let n = e.length - 1; n >= 0; n--) t = t << 8n | BigInt(e[n]);
	return t;
}
function fh(e) {
	return typeof e == "bigint" && 0n <= e;
}
function ph(e, t, n, r) {
	if (!(fh(t) && fh(n) && fh(r) && n <= t && t < r)) throw Error("expected valid " + e + ": " + n + " <= n < " + r + ", got " + t);
}
function mh(e = 32) {
	return fm().getRandomValues(new Uint8Array(e));
}
// node_modules/@hpke/common/esm/src/curve/modular.js
function hh(e, t) {
	let n = e % t;
	return n >= 0n ? n : t + n;
}
function gh(e, t, n) {
	let r = e;
	for (; t-- > nm;) r *= r, r %= n;
	return r;
}
// node_modules/@hpke/common/esm/src/curve/montgomery.js
function _h(e, t) {
	return e + t - (t >> rm << rm);
}
// node_modules/@hpke/common/esm/src/curve/x25519.js
var vh = 1n, yh = 2n, bh = 3n, xh = 5n, Sh = 57896044618658097711785492504343953926634992332820282019728792003956564819949n;
function Ch(e) {
	return e[0] &= 248, e[31] &= 127, e[31] |= 64, e;
}
var wh = /* @__PURE__ */ (() => {
	let e = Sh;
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
		let s = a || mh, c = o ? 255 : 448, l = function(e) {
			let t = 6n * e;
			return (n, r, i) => {
				let a = r + i, o = ((t + i - r) * n + r) % e;
				return {
					x_2: o,
					x_3: a - o
				};
			};
		}(t), u = o ? 32 : 56, d = o ? 9n : 5n, f = o ? 121665n : 39081n, p = o ? im ** 254n : im ** 447n, m = p + (o ? 8n * im ** 251n - rm : 4n * im ** 445n - rm) + rm, h = (e) => hh(e, t), g = _(d);
		function _(e) {
			return function(e, t) {
				lh(t);
				let n = BigInt(function(e) {
					if (typeof e == "bigint") {
						if (!fh(e)) throw Error("positive bigint expected, got " + e);
					} else lh(e);
					return e;
				}(e)), r = new Uint8Array(t);
				for (let e = 0; e < t; e++) r[e] = Number(n & 255n), n >>= 8n;
				if (n !== 0n) throw Error("number too large");
				return r;
			}(h(e), u);
		}
		let v = o ? (rm << 255n) - rm : nm;
		function y(e) {
			return dh(r(function(e) {
				return Uint8Array.from(e);
			}(uh(e, u, "scalar"))));
		}
		let b = new Set(o ? [
			nm,
			rm,
			t - rm,
			325606250916557431795983626356110631294008115727848805560023387167927233504n,
			39382357235489614581723060781553021112529911719440698176882885853963445705823n
		] : [
			nm,
			rm,
			t - rm
		]);
		function x(e, t) {
			let n = function(e) {
				uh(e, u, "uCoordinate");
				let t = dh(e);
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
			ph("u", e, nm, t), ph("scalar", n, p, m);
			let r = rm, a = nm, o = e, s = rm, u = n ^ n >> rm;
			for (let n = c - 1; n >= 0; n--) {
				let i = _h(t, u >> BigInt(n));
				({x_2: r, x_3: o} = l(i, r, o)), {x_2: a, x_3: s} = l(i, a, s);
				let c = r + a, d = h(c * c), p = r - a, m = h(p * p), g = d - m, _ = o + s, v = o - s, y = h(v * c), b = h(_ * p), x = y + b, S = y - b;
				o = h(x * x), s = h(e * h(S * S)), r = h(d * m), a = h(g * (d + f * g));
			}
			let d = _h(t, n);
			({x_2: r, x_3: o} = l(d, r, o)), {x_2: a, x_3: s} = l(d, a, s);
			let g = i(a);
			return h(r * g);
		}
		let T = {
			secretKey: u,
			publicKey: u,
			seed: u
		}, E = (e) => (e === void 0 && (e = s(u)), uh(e, T.seed, "seed"), e);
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
				let t = 10n, n = 80n, r = Sh, i = e * e % r * e % r, a = gh(gh(i, yh, r) * i % r, vh, r) * e % r, o = gh(a, xh, r) * a % r, s = gh(o, t, r) * o % r, c = gh(s, 20n, r) * s % r, l = gh(c, 40n, r) * c % r;
				return {
					pow_p_5_8: gh(gh(gh(gh(l, n, r) * l % r, n, r) * l % r, t, r) * o % r, yh, r) * e % r,
					b2: i
				};
			}(t);
			return hh(gh(n, bh, e) * r, e);
		},
		adjustScalarBytes: Ch
	});
})(), 
// src/lib/e2ee/x25519fallback.ts
Th = /* @__PURE__ */ e({
	createKem: () => Eh,
	derivePublicKey: () => eg
});
function Eh() {
	let e = new _m(), t = new bm(em.DhkemX25519HkdfSha256, new sh("X25519", 32, wh, e), e);
	return Object.assign(t, {
		secretSize: 32,
		encSize: 32,
		publicKeySize: 32,
		privateKeySize: 32
	});
}
var eg = async (e) => wh.getPublicKey(e), 
// node_modules/@noble/ed25519/index.js
tg = Object.freeze, ng = 57896044618658097711785492504343953926634992332820282019728792003956564819949n, rg = 7237005577332262213973186563042994240857116359379907606001950938285454250989n, ig = 37095705934669439343138083508754565189542113879843219016388785533085940283555n, ag = 15112221349535400772501151409588531511454012693041857206046113283949847762202n, og = 46316835694926478169428394003475163141307993866256225615783033603165251855960n, sg = ng - 1n, cg = tg({
	p: ng,
	n: rg,
	h: 8n,
	a: sg,
	d: ig,
	Gx: ag,
	Gy: og
}), lg = 32, ug = (e) => e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array" && e.BYTES_PER_ELEMENT === 1, dg = (e, t, n = "") => {
	if (ug(e) && (t === void 0 || e.length === t)) return e;
	let r = ug(e), i = t === void 0 ? "" : ` of length ${t}`, a = r ? `length=${e.length}` : `type=${typeof e}`, o = (n ? `"${n}" ` : "") + "expected Uint8Array" + i + ", got " + a;
	throw r ? RangeError(o) : TypeError(o);
}, fg = (e, t = "", n) => Uint8Array.from(dg(e, n, t)), pg = (e, t) => e.toString(16).padStart(t, "0"), mg = /* @__PURE__ */ Array.from({ length: 256 }, (e, t) => pg(t, 2)), hg = (e) => {
	let t = [], n = "";
	for (let r of dg(e)) t.push(mg[r]), t.length === 4096 && (n += t.join(""), t.length = 0);
	return n + t.join("");
}, gg = (e) => {
	let t = "hex invalid";
	if (typeof e != "string") throw TypeError(t);
	if (e.length % 2 || !/^[\da-f]*$/i.test(e)) throw RangeError(t);
	let n = new Uint8Array(e.length / 2);
	for (let t = 0, r = 0; t < n.length; t++, r += 2) {
		let i = e.charCodeAt(r), a = e.charCodeAt(r + 1);
		n[t] = ((i & 15) + (i >> 6) * 9) * 16 + (a & 15) + (a >> 6) * 9;
	}
	return n;
}, _g = (...e) => {
	let t = 0;
	for (let n of e) t += dg(n).length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}, vg = (e = lg) => {
	if (typeof e != "number") throw TypeError("\"len\" expected number, got " + typeof e);
	if (!Number.isSafeInteger(e) || e < 0) throw RangeError("\"len\" expected non-negative safe integer, got " + e);
	let t = globalThis?.crypto;
	if (typeof t?.getRandomValues != "function") throw Error("crypto.getRandomValues must be defined, consider polyfill");
	return t.getRandomValues(new Uint8Array(e));
}, yg = (e, t, n, r = "bad number: out of range") => {
	if (typeof e != "bigint") throw TypeError(r);
	if (t <= e && e < n) return e;
	throw RangeError(r);
}, bg = (e, t) => {
	if (typeof e != "boolean") throw TypeError(`"${t}" expected boolean, got type=${typeof e}`);
	return e;
}, q = (e, t = ng) => {
	if (typeof e != "bigint" || typeof t != "bigint") throw TypeError("mod: expected bigint");
	return (e %= t) >= 0n ? e : t + e;
}, xg = (1n << 255n) - 1n, J = (e) => {
	if (e < 0n) throw RangeError("negative coordinate");
	let t = (e >> 255n) * 19n + (e & xg);
	return (t = (t >> 255n) * 19n + (t & xg)) % ng;
}, Sg = (e) => q(e, rg), Cg = (e, t) => {
	if (e === 0n) throw Error("invert: expected non-zero number");
	if (t <= 1n) throw Error("invert: expected modulus > 1, got " + t);
	let n = q(e, t), r = t, i = 0n, a = 1n;
	for (; n !== 0n;) {
		let e = r / n, t = r - n * e, o = i - a * e;
		r = n, n = t, i = a, a = o;
	}
	if (r !== 1n) throw Error("invert: does not exist");
	return q(i, t);
}, wg = (e) => {
	let t = S_[e];
	if (typeof t != "function") throw Error("hashes." + e + " not set");
	return t;
}, Tg = async (...e) => dg(await wg("sha512Async")(_g(...e)), 64, "digest"), Eg = (e) => {
	if (e instanceof n_) return e;
	throw TypeError("Point expected");
}, e_ = 2n ** 256n, t_ = 2n * ng, n_ = class e {
	static BASE;
	static ZERO;
	X;
	Y;
	Z;
	T;
	constructor(e, t, n, r) {
		let i = e_;
		if (this.X = yg(e, 0n, i), this.Y = yg(t, 0n, i), this.Z = yg(n, 1n, i), n === ng || n === t_) throw RangeError("bad point: projective Z is zero modulo p");
		this.T = yg(r, 0n, i), tg(this);
	}
	static CURVE() {
		return cg;
	}
	static fromAffine(t) {
		return new e(t.x, t.y, 1n, J(t.x * t.y));
	}
	static fromBytes(t, n = !1) {
		let r = fg(t, "point", lg);
		bg(n, "zip215");
		let i = r[31];
		r[31] = i & -129;
		let a = o_(r);
		n || yg(a, 0n, ng);
		let o = J(a * a), { isValid: s, value: c } = u_(q(o - 1n), J(ig * o + 1n));
		if (!s) throw Error("bad point: y not sqrt");
		let l = !!(i & 128);
		if (!n && c === 0n && l) throw Error("bad point: x==0, isLastByteOdd");
		return l !== !!(c & 1n) && (c = q(-c)), new e(c, a, 1n, J(c * a));
	}
	static fromHex(t, n) {
		return e.fromBytes(gg(t), n);
	}
	get x() {
		return this.toAffine().x;
	}
	get y() {
		return this.toAffine().y;
	}
	assertValidity() {
		let e = sg, t = ig, n = this;
		if (n.is0()) throw Error("bad point: ZERO");
		let { X: r, Y: i, Z: a, T: o } = n, s = J(r * r), c = J(i * i), l = J(a * a), u = J(l * l);
		if (J(l * (J(s * e) + c)) !== q(u + J(t * J(s * c)))) throw Error("bad point: equation left != right (1)");
		if (J(r * i) !== J(a * o)) throw Error("bad point: equation left != right (2)");
		return this;
	}
	equals(e) {
		let { X: t, Y: n, Z: r } = this, { X: i, Y: a, Z: o } = Eg(e);
		return J(t * o) === J(i * r) && J(n * o) === J(a * r);
	}
	is0() {
		return this.equals(i_);
	}
	negate() {
		return new e(q(-this.X), this.Y, this.Z, q(-this.T));
	}
	double() {
		let { X: t, Y: n, Z: r } = this, i = sg, a = J(t * t), o = J(n * n), s = J(2n * r * r), c = J(i * a), l = q(t + n), u = q(J(l * l) - a - o), d = q(c + o), f = q(d - s), p = q(c - o), m = J(u * f), h = J(d * p), g = J(u * p), _ = J(f * d);
		return new e(m, h, _, g);
	}
	add(t) {
		let { X: n, Y: r, Z: i, T: a } = this, { X: o, Y: s, Z: c, T: l } = Eg(t), u = sg, d = ig, f = J(n * o), p = J(r * s), m = J(J(a * d) * l), h = J(i * c), g = q(J(q(n + r) * q(o + s)) - f - p), _ = q(h - m), v = q(h + m), y = q(p - J(u * f)), b = J(g * _), x = J(v * y), S = J(g * y), C = J(_ * v);
		return new e(b, x, C, S);
	}
	subtract(e) {
		return this.add(Eg(e).negate());
	}
	multiply(e, t = !0) {
		if (bg(t, "safe"), !t && e === 0n || (yg(e, 1n, rg), !t && this.is0())) return i_;
		if (e === 1n) return this;
		if (this.equals(r_)) return e1(e).p;
		let n = i_, r = r_, i = this;
		for (let a = 0; t ? a < 256 : e > 0n; a++) e & 1n ? n = n.add(i) : t && (r = r.add(i)), i = i.double(), e >>= 1n;
		return n;
	}
	multiplyUnsafe(e) {
		return this.multiply(e, !1);
	}
	toAffine() {
		let { X: e, Y: t, Z: n } = this;
		if (this.equals(i_)) return {
			x: 0n,
			y: 1n
		};
		let r = Cg(n, ng);
		if (J(n * r) !== 1n) throw Error("invalid inverse");
		return {
			x: J(e * r),
			y: J(t * r)
		};
	}
	toBytes() {
		let { x: e, y: t } = this.toAffine(), n = a_(t);
		return n[31] |= e & 1n ? 128 : 0, n;
	}
	toHex() {
		return hg(this.toBytes());
	}
	clearCofactor() {
		return this.multiply(8n, !1);
	}
	isSmallOrder() {
		return this.clearCofactor().is0();
	}
	isTorsionFree() {
		return this.multiply(rg / 2n, !1).double().add(this).is0();
	}
}, r_ = new n_(ag, og, 1n, q(ag * og)), i_ = new n_(0n, 1n, 1n, 0n);
n_.BASE = r_, n_.ZERO = i_;
var a_ = (e) => gg(pg(yg(e, 0n, e_), 64)).reverse(), o_ = (e) => BigInt("0x" + hg(Uint8Array.from(dg(e)).reverse())), s_ = (e, t) => {
	let n = e;
	for (; t-- > 0;) n = J(n * n);
	return n;
}, c_ = (e) => {
	let t = J(J(e * e) * e), n = J(s_(J(s_(t, 2) * t), 1) * e), r = J(s_(n, 5) * n), i = J(s_(r, 10) * r), a = J(s_(i, 20) * i), o = J(s_(a, 40) * a);
	return J(s_(J(s_(J(s_(J(s_(o, 80) * o), 80) * o), 10) * r), 2) * e);
}, l_ = 19681161376707505956807079304988542015446066515923890162744021073123829784752n, u_ = (e, t) => {
	let n = J(t * J(t * t)), r = J(e * J(n * c_(J(e * J(J(n * n) * t))))), i = J(t * J(r * r)), a = r, o = J(r * l_), s = i === e, c = i === q(-e), l = i === q(-e * l_);
	return s && (r = a), (c || l) && (r = o), (q(r) & 1n) == 1n && (r = q(-r)), {
		isValid: s || c,
		value: r
	};
}, d_ = (e) => Sg(o_(e)), f_ = (e) => {
	let t = fg(e), n = t.slice(0, 32);
	n[0] &= 248, n[31] &= 127, n[31] |= 64;
	let r = t.slice(32), i = d_(n), a = r_.multiply(i);
	return {
		head: n,
		prefix: r,
		scalar: i,
		point: a,
		pointBytes: a.toBytes()
	};
}, p_ = (e) => Tg(dg(e, lg, "secretKey")).then(f_), m_ = async ({ input: e, finish: t }) => t(await Tg(e)), h_ = (e, t, n) => {
	let { pointBytes: r, scalar: i } = e, a = d_(t), o = r_.multiply(a).toBytes();
	return {
		input: _g(o, r, n),
		finish: (e) => {
			let t = Sg(a + d_(e) * i);
			return dg(_g(o, a_(t)), 64);
		}
	};
}, g_ = async (e, t) => {
	let n = fg(e, "message"), r = await p_(t);
	return m_(h_(r, await Tg(r.prefix, n), n));
}, __ = (e, t) => Object.prototype.hasOwnProperty.call(e, t), v_ = (e, t) => {
	if (__(e, t)) return e[t];
	if (t in e) {
		for (let n = Object.getPrototypeOf(e); n !== null; n = Object.getPrototypeOf(n)) if (__(n, t)) {
			if (n === Object.prototype) return;
			throw TypeError(`"${t}" option must be an own property`);
		}
	}
}, y_ = (e) => {
	if (typeof e != "object" || !e || Array.isArray(e) || ArrayBuffer.isView(e) || Object.prototype.toString.call(e) !== "[object Object]") throw TypeError("expected valid options object");
	let t = v_(e, "zip215");
	return t === void 0 || bg(t, "zip215");
}, b_ = (e, t, n, r) => {
	e = fg(e, "signature", 64), t = dg(t, void 0, "message"), n = fg(n, "publicKey", lg);
	let i = y_(r), a = e.subarray(0, lg), o = o_(e.subarray(lg, 64)), s, c, l;
	try {
		s = n_.fromBytes(n, i), c = n_.fromBytes(a, i), l = r_.multiply(o, !1);
	} catch {
		return {
			input: Uint8Array.of(),
			finish: () => !1
		};
	}
	return {
		input: _g(a, n, t),
		finish: (e) => {
			if (!i && s.isSmallOrder()) return !1;
			let t = d_(e);
			return c.add(s.multiply(t, !1)).subtract(l).clearCofactor().is0();
		}
	};
}, x_ = async (e, t, n, r = {}) => m_(b_(e, t, n, r)), S_ = {
	sha512Async: async (e) => {
		let t = globalThis?.crypto?.subtle;
		if (!t) throw Error("crypto.subtle must be defined, consider polyfill");
		return new Uint8Array(await t.digest("SHA-512", _g(e)));
	},
	sha512: void 0
}, C_ = async (e) => {
	let t = dg(e === void 0 ? vg() : e, lg, "seed");
	return {
		secretKey: t,
		publicKey: await ((e) => p_(e).then((e) => e.pointBytes))(t)
	};
}, w_ = () => {
	let e = [], t = r_, n;
	for (let r = 0; r < 33; r++) {
		n = t, e.push(n);
		for (let r = 1; r < 128; r++) n = n.add(t), e.push(n);
		t = n.double();
	}
	return e;
}, T_, E_ = (e, t) => {
	let n = t.negate();
	return e ? n : t;
}, e1 = (e) => {
	let t = T_ ??= w_(), n = i_, r = r_;
	for (let i = 0; i < 33; i++) {
		let a = Number(e & 255n);
		e >>= 8n, a > 128 && (a -= 256, e += 1n);
		let o = i * 128, s = o + Math.abs(a) - 1, c = i % 2 != 0, l = a < 0;
		a === 0 ? r = r.add(E_(c, t[o])) : n = n.add(E_(l, t[s]));
	}
	if (e !== 0n) throw Error("invalid wnaf");
	return {
		p: n,
		f: r
	};
}, 
// src/lib/ed25519fallback.ts
t1 = /* @__PURE__ */ e({ ed25519: () => n1 }), n1 = {
	async keygen() {
		let { publicKey: e, secretKey: t } = await C_();
		return {
			publicKey: e,
			signKey: t
		};
	},
	sign: (e, t) => g_(t, e),
	verify: (e, t, n) => x_(n, t, e, { zip215: !1 })
}, 
// src/lib/ed25519.ts
r1 = (e) => e, i1 = {
	async keygen() {
		let { publicKey: e, privateKey: t } = await crypto.subtle.generateKey("Ed25519", !0, ["sign", "verify"]);
		return {
			publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", e)),
			signKey: new Uint8Array(await crypto.subtle.exportKey("pkcs8", t))
		};
	},
	async sign(e, t) {
		let n = await crypto.subtle.importKey("pkcs8", r1(e), "Ed25519", !1, ["sign"]);
		return new Uint8Array(await crypto.subtle.sign("Ed25519", n, r1(t)));
	},
	async verify(e, t, n) {
		let r = await crypto.subtle.importKey("raw", r1(e), "Ed25519", !1, ["verify"]);
		return crypto.subtle.verify("Ed25519", r, r1(n), r1(t));
	}
}, a1;
async function o1() {
	let { publicKey: e, signKey: t } = await i1.keygen();
	return i1.verify(e, e, await i1.sign(t, e));
}
async function s1() {
	return await (a1 ??= o1().catch(() => !1)) ? i1 : (await t1).ed25519;
}
var c1 = async (...e) => (await s1()).verify(...e), 
// node_modules/@hpke/core/esm/src/aeads/aesGcm.js
l1 = class extends Tp {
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
		return await this._api.importKey("raw", e, { name: "AES-GCM" }, !0, ch);
	}
}, u1 = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: tm.Aes128Gcm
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
		return new l1(e);
	}
}, d1 = class extends u1 {
	constructor() {
		super(...arguments), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: tm.Aes256Gcm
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
f1 = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: tm.ExportOnly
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
		throw new Sp("Export only");
	}
};
// node_modules/@hpke/core/esm/src/utils/emitNotSupported.js
function p1() {
	return new Promise((e, t) => {
		t(new Sp("Not supported"));
	});
}
// node_modules/@hpke/core/esm/src/exporterContext.js
var m1 = new Uint8Array([
	115,
	101,
	99
]), h1 = class {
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
		return await p1();
	}
	async open(e, t) {
		return await p1();
	}
	async export(e, t) {
		let n = K(e);
		if (n.byteLength > 8192) throw new fp("Too long exporter context");
		try {
			return await this._kdf.labeledExpand(this.exporterSecret, m1, new Uint8Array(n), t);
		} catch (e) {
			throw new _p(e);
		}
	}
}, g1 = class extends h1 {}, _1 = class extends h1 {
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
v1 = class extends h1 {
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
		let t = cm(e.seq, e.baseNonce.byteLength);
		return function(e, t) {
			if (e.byteLength !== t.byteLength) throw Error("xor: different length inputs");
			let n = new Uint8Array(e.byteLength);
			for (let r = 0; r < e.byteLength; r++) n[r] = e[r] ^ t[r];
			return n;
		}(e.baseNonce, t).buffer;
	}
	incrementSeq(e) {
		if (e.seq > 2 ** 53 - 1) throw new bp("Message limit reached");
		e.seq += 1;
	}
}, 
// node_modules/@hpke/core/esm/src/mutex.js
y1 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, b1 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, x1, S1 = class {
	constructor() {
		x1.set(this, Promise.resolve());
	}
	async lock() {
		let e, t = new Promise((t) => {
			e = t;
		}), n = y1(this, x1, "f");
		return b1(this, x1, t, "f"), await n, e;
	}
};
x1 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/recipientContext.js
var C1 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, w1 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, T1, E1 = class extends v1 {
	constructor() {
		super(...arguments), T1.set(this, void 0);
	}
	async open(e, t = G.buffer) {
		w1(this, T1, C1(this, T1, "f") ?? new S1(), "f");
		let n = await C1(this, T1, "f").lock(), r;
		try {
			r = await this._ctx.key.open(this.computeNonce(this._ctx), K(e), K(t));
		} catch (e) {
			throw new yp(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
T1 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/senderContext.js
var e0 = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, t0 = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, n0, r0 = class extends v1 {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), n0.set(this, void 0), this.enc = r;
	}
	async seal(e, t = G.buffer) {
		t0(this, n0, e0(this, n0, "f") ?? new S1(), "f");
		let n = await e0(this, n0, "f").lock(), r;
		try {
			r = await this._ctx.key.seal(this.computeNonce(this._ctx), K(e), K(t));
		} catch (e) {
			throw new vp(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
n0 = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/cipherSuiteNative.js
var i0 = new Uint8Array([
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
]), a0 = new Uint8Array([
	101,
	120,
	112
]), o0 = new Uint8Array([
	105,
	110,
	102,
	111,
	95,
	104,
	97,
	115,
	104
]), s0 = new Uint8Array([
	107,
	101,
	121
]), c0 = new Uint8Array([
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
]), l0 = new Uint8Array([
	115,
	101,
	99,
	114,
	101,
	116
]), u0 = new Uint8Array([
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
]), d0 = class extends Tp {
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
		}), typeof e.kem == "number") throw new fp("KemId cannot be used");
		if (this._kem = e.kem, typeof e.kdf == "number") throw new fp("KdfId cannot be used");
		if (this._kdf = e.kdf, typeof e.aead == "number") throw new fp("AeadId cannot be used");
		this._aead = e.aead, this._suiteId = new Uint8Array(u0), this._suiteId.set(cm(this._kem.id, 2), 4), this._suiteId.set(cm(this._kdf.id, 2), 6), this._suiteId.set(cm(this._aead.id, 2), 8), this._kdf.init(this._suiteId);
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
		return n = e.psk === void 0 ? e.senderKey === void 0 ? Ep.Base : Ep.Auth : e.senderKey === void 0 ? Ep.Psk : Ep.AuthPsk, await this._keyScheduleS(n, t.sharedSecret, t.enc, e);
	}
	async createRecipientContext(e) {
		this._validateInputLength(e), await this._setup();
		let t = await this._kem.decap(e), n;
		return n = e.psk === void 0 ? e.senderPublicKey === void 0 ? Ep.Base : Ep.Auth : e.senderPublicKey === void 0 ? Ep.Psk : Ep.AuthPsk, await this._keyScheduleR(n, t, e);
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
		let r = n.psk === void 0 ? G : hm(n.psk.id), i = await this._kdf.labeledExtract(G, c0, r), a = n.info === void 0 ? G : hm(n.info), o = await this._kdf.labeledExtract(G, o0, a), s = new Uint8Array(1 + i.byteLength + o.byteLength);
		s.set(new Uint8Array([e]), 0), s.set(new Uint8Array(i), 1), s.set(new Uint8Array(o), 1 + i.byteLength);
		let c = n.psk === void 0 ? G : hm(n.psk.key), l = this._kdf.buildLabeledIkm(l0, c), u = this._kdf.buildLabeledInfo(a0, s, this._kdf.hashSize), d = await this._kdf.extractAndExpand(t, l, u, this._kdf.hashSize);
		if (this._aead.id === tm.ExportOnly) return {
			aead: this._aead,
			exporterSecret: d
		};
		let f = this._kdf.buildLabeledInfo(s0, s, this._aead.keySize), p = await this._kdf.extractAndExpand(t, l, f, this._aead.keySize), m = this._kdf.buildLabeledInfo(i0, s, this._aead.nonceSize), h = await this._kdf.extractAndExpand(t, l, m, this._aead.nonceSize);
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
		return i.key === void 0 ? new _1(this._api, this._kdf, i.exporterSecret, n) : new r0(this._api, this._kdf, i, n);
	}
	async _keyScheduleR(e, t, n) {
		let r = await this._keySchedule(e, t, n);
		return r.key === void 0 ? new g1(this._api, this._kdf, r.exporterSecret) : new E1(this._api, this._kdf, r);
	}
	_validateInputLength(e) {
		if (e.info !== void 0 && e.info.byteLength > 268435456) throw new fp("Too long info");
		if (e.psk !== void 0) {
			if (e.psk.key.byteLength < 32) throw new fp("PSK must have at least 32 bytes");
			if (e.psk.key.byteLength > 8192) throw new fp("Too long psk.key");
			if (e.psk.id.byteLength > 8192) throw new fp("Too long psk.id");
		}
	}
}, 
// node_modules/@hpke/core/esm/src/kems/dhkemNative.js
f0 = class extends bm {
	constructor() {
		let e = new _m(), t = new ah(em.DhkemP256HkdfSha256, e);
		super(em.DhkemP256HkdfSha256, t, e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: em.DhkemP256HkdfSha256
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
p0 = class extends d0 {}, m0 = class extends f0 {}, h0 = class extends _m {}, 
// node_modules/@hpke/core/esm/src/kems/dhkemPrimitives/x25519.js
g0 = "X25519", _0 = new Uint8Array([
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
]), v0 = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Uint8Array(32);
	return e[0] = 9, e;
})(), y0 = class extends Tp {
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
		}), this._alg = { name: g0 }, this._hkdf = e, this._nPk = 32, this._nSk = 32, this._nDh = 32, this._pkcs8AlgId = _0;
	}
	async serializePublicKey(e) {
		await this._setup();
		try {
			return await this._api.exportKey("raw", e);
		} catch (e) {
			throw new pp(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !0);
		} catch (e) {
			throw new mp(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return um(t.d).buffer;
		} catch (e) {
			throw new pp(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(K(e), !1);
		} catch (e) {
			throw new mp(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new mp(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(g0, !0, xm);
		} catch (e) {
			throw new Sp(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = K(e), n = await this._hkdf.labeledExtract(G, Sm, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, Cm, G, this._nSk), i = new Uint8Array(r), a = await this._deserializePkcs8Key(i);
			return i.fill(0), {
				privateKey: a,
				publicKey: await this.derivePublicKey(a)
			};
		} catch (e) {
			throw new xp(e);
		}
	}
	async derivePublicKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			return delete t.d, delete t.key_ops, await this._api.importKey("jwk", t, this._alg, !0, []);
		} catch {
			try {
				let t = await this._api.importKey("raw", v0.buffer, this._alg, !0, []), n = await this._api.deriveBits({
					name: g0,
					public: t
				}, e, this._nPk * 8);
				return await this._api.importKey("raw", n, this._alg, !0, []);
			} catch (e) {
				throw new mp(e);
			}
		}
	}
	async dh(e, t) {
		await this._setup();
		try {
			return await this._api.deriveBits({
				name: g0,
				public: t
			}, e, this._nDh * 8);
		} catch (e) {
			throw new pp(e);
		}
	}
	async _importRawKey(e, t) {
		if (t && e.byteLength !== this._nPk) throw Error("Invalid public key for the ciphersuite");
		if (!t && e.byteLength !== this._nSk) throw Error("Invalid private key for the ciphersuite");
		return t ? await this._api.importKey("raw", e, this._alg, !0, []) : await this._deserializePkcs8Key(new Uint8Array(e));
	}
	async _importJWK(e, t) {
		if (e.kty === void 0 || e.kty !== "OKP") throw Error(`Invalid kty: ${e.crv}`);
		if (e.crv === void 0 || e.crv !== g0) throw Error(`Invalid crv: ${e.crv}`);
		if (t) {
			if (e.d !== void 0) throw Error("Invalid key: `d` should not be set");
			return await this._api.importKey("jwk", e, this._alg, !0, []);
		}
		if (e.d === void 0) throw Error("Invalid key: `d` not found");
		return await this._api.importKey("jwk", e, this._alg, !0, xm);
	}
	async _deserializePkcs8Key(e) {
		let t = new Uint8Array(this._pkcs8AlgId.length + e.length);
		return t.set(this._pkcs8AlgId, 0), t.set(e, this._pkcs8AlgId.length), await this._api.importKey("pkcs8", t, this._alg, !0, xm);
	}
}, 
// node_modules/@hpke/core/esm/src/kems/dhkemX25519.js
b0 = class extends bm {
	constructor() {
		let e = new _m();
		super(em.DhkemX25519HkdfSha256, new y0(e), e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: em.DhkemX25519HkdfSha256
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
function x0(e, t) {
	return crypto.subtle.importKey("raw", et(e), {
		name: "HMAC",
		hash: { name: t }
	}, !1, ["sign", "verify"]);
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/rng.js
var S0 = { randomBytes(e) {
	return crypto.getRandomValues(new Uint8Array(e));
} };
// node_modules/ts-mls/dist/src/crypto/implementation/hpke.js
async function C0(e, t, n) {
	return {
		async open(e, t, r, i, a) {
			try {
				let o = await n.open({
					recipientKey: e,
					enc: I(t),
					info: I(i)
				}, I(r), a ? I(a) : /* @__PURE__ */ new ArrayBuffer());
				return new Uint8Array(o);
			} catch (e) {
				throw new Te(`${e}`);
			}
		},
		async seal(e, t, r, i) {
			let a = await n.seal({
				recipientPublicKey: e,
				info: I(r)
			}, I(t), i ? I(i) : /* @__PURE__ */ new ArrayBuffer());
			return {
				ct: new Uint8Array(a.ct),
				enc: new Uint8Array(a.enc)
			};
		},
		async exportSecret(e, t, r, i) {
			let a = await n.createSenderContext({
				recipientPublicKey: e,
				info: I(i)
			});
			return {
				enc: new Uint8Array(a.enc),
				secret: new Uint8Array(await a.export(I(t), r))
			};
		},
		async importSecret(e, t, r, i, a) {
			try {
				let o = await n.createRecipientContext({
					recipientKey: e,
					info: I(a),
					enc: I(r)
				});
				return new Uint8Array(await o.export(I(t), i));
			} catch (e) {
				throw new Te(`${e}`);
			}
		},
		async importPrivateKey(t) {
			try {
				let r = e.kem === "DHKEM-P521-HKDF-SHA512" ? w0(t) : t;
				return await n.kem.deserializePrivateKey(I(r));
			} catch (e) {
				throw new Te(`${e}`);
			}
		},
		async importPublicKey(e) {
			try {
				return await n.kem.deserializePublicKey(I(e));
			} catch (e) {
				throw new Te(`${e}`);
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
				throw new Te(`${e}`);
			}
		},
		async deriveKeyPair(e) {
			let t = await n.kem.deriveKeyPair(I(e));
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
function w0(e) {
	let t = 66 - e.byteLength;
	return function(e, t) {
		let n = new Uint8Array(e.length + t.length);
		return n.set(e, 0), n.set(t, e.length), n;
	}(new Uint8Array(t), e);
}
// src/lib/e2ee/suite.ts
var T0 = "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519", E0 = (e) => e, ev = (e) => async (t, n, r, i) => {
	let a = await crypto.subtle.importKey("raw", E0(t), "AES-GCM", !1, [e]), o = {
		name: "AES-GCM",
		iv: E0(n),
		additionalData: E0(r)
	};
	return new Uint8Array(await crypto.subtle[e](o, a, E0(i)));
}, tv = {
	encrypt: ev("encrypt"),
	decrypt: ev("decrypt")
}, nv = _(g("HPKE-v1KEM"), v(32, 2)), rv = {
	createKem: () => new b0(),
	async derivePublicKey(e) {
		let t = new b0(), n = await t.deserializePublicKey(Uint8Array.from({ length: 32 }, (e, t) => t === 0 ? 9 : 0));
		return new Uint8Array(await crypto.subtle.deriveBits({
			name: "X25519",
			public: n
		}, await t.deserializePrivateKey(e), 256));
	}
}, iv;
async function av() {
	let e = rv.createKem(), { privateKey: t, publicKey: n } = await e.generateKeyPair(), r = await rv.derivePublicKey(new Uint8Array(await e.serializePrivateKey(t)));
	return await e.deriveKeyPair(r), r.join() === new Uint8Array(await e.serializePublicKey(n)).join();
}
async function ov() {
	return await (iv ??= av().catch(() => !1)) ? rv : Th;
}
async function sv() {
	let [e, t] = await Promise.all([ov(), s1()]), n = new p0({
		kem: e.createKem(),
		kdf: new h0(),
		aead: new u1()
	});
	return {
		name: T0,
		kdf: (
		// node_modules/ts-mls/dist/src/crypto/implementation/default/makeKdfImpl.js
		function(e) {
			return {
				async extract(t, n) {
					let r = await e.extract(I(t), I(n));
					return new Uint8Array(r);
				},
				async expand(t, n, r) {
					let i = await e.expand(I(t), I(n), r);
					return new Uint8Array(i);
				},
				size: e.hashSize
			};
		})(new h0()),
		hash: (
		// node_modules/ts-mls/dist/src/crypto/implementation/default/makeHashImpl.js
		function(e, t) {
			return {
				async digest(n) {
					let r = await e.digest(t, et(n));
					return new Uint8Array(r);
				},
				async mac(n, r) {
					let i = await e.sign("HMAC", await x0(n, t), et(r));
					return new Uint8Array(i);
				},
				async verifyMac(n, r, i) {
					return e.verify("HMAC", await x0(n, t), et(r), et(i));
				}
			};
		})(crypto.subtle, "SHA-256"),
		hpke: function(e) {
			let t = /* @__PURE__ */ new WeakMap();
			return {
				...e,
				async deriveKeyPair(n) {
					let r = await e.deriveKeyPair(n), i = _(nv, g("dkp_prk"), n);
					return t.set(r.privateKey, await crypto.subtle.importKey("raw", i, "HKDF", !1, ["deriveBits"]).finally(() => i.fill(0))), r;
				},
				async exportPrivateKey(n) {
					let r = t.get(n);
					if (!r) return e.exportPrivateKey(n);
					let i = _(v(32, 2), nv, g("sk"));
					return new Uint8Array(await crypto.subtle.deriveBits({
						name: "HKDF",
						hash: "SHA-256",
						salt: /* @__PURE__ */ new Uint8Array(32),
						info: i
					}, r, 256));
				}
			};
		}(await C0({
			kem: "DHKEM-X25519-HKDF-SHA256",
			kdf: "HKDF-SHA256",
			aead: "AES128GCM"
		}, tv, n)),
		signature: t,
		rng: S0
	};
}
async function cv(e) {
	return (await ov()).derivePublicKey(e);
}
// src/lib/e2ee/tsmls.ts
var lv = (e) => new Uint8Array(ip(e));
function uv(e, t) {
	let [n, r] = ap(e, 0) ?? [];
	if (n?.wireformat !== t || r !== e.length) throw Error(`mls: malformed ${t}`);
	return n;
}
function dv({ credential: e, capabilities: t, signaturePublicKey: n }) {
	if (e.credentialType !== "basic" || !t.credentials.includes("basic")) throw Error("mls: the credential is not basic");
	return {
		credential: e.identity,
		signatureKey: n
	};
}
function fv(e) {
	e instanceof Uint8Array ? e.fill(0) : typeof e == "object" && e && Object.values(e).forEach(fv);
}
var pv = (e) => (e?.nodeType === "leaf" ? e.leaf : e?.parent)?.hpkePublicKey;
async function mv(e, t, n, r = null) {
	let i = Object.entries(e.privatePath.privateKeys), a = Object.fromEntries(i.filter(([t]) => e.ratchetTree[Number(t)]).map(([e, t]) => [e, t.slice()])), o = i.filter(([, e]) => !n.includes(e));
	try {
		for (let [t, n] of o) {
			let r = pv(e.ratchetTree[Number(t)]);
			if (r && !b(await cv(n), r)) throw Error("mls: a path secret does not match the public key of its node");
		}
		return new hv({
			...e,
			privatePath: {
				...e.privatePath,
				privateKeys: a
			},
			historicalReceiverData: /* @__PURE__ */ new Map()
		}, t, r);
	} catch (t) {
		throw fv([
			e.keySchedule,
			e.secretTree,
			a
		]), t;
	} finally {
		fv(o);
	}
}
var hv = class {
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
			...dv(e.leaf)
		}] : []);
		let r = e.ratchetTree.flatMap((e) => e ? [C((e.nodeType === "leaf" ? e.leaf : e.parent).hpkePublicKey)] : []);
		if (new Set(r).size < r.length) throw Error("mls: two nodes have one encryption key");
		this.authenticator = e.keySchedule.epochAuthenticator.slice();
	}
	async exportSecret(e, t, n) {
		return await ru(this.state.keySchedule.exporterSecret, e, t, n, this.suite);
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
			add: { keyPackage: uv(e, "mls_key_package").keyPackage }
		}))], { commit: r, welcome: i, newState: a } = await mf({
			state: this.state,
			cipherSuite: this.suite
		}, {
			extraProposals: n,
			wireAsPublicMessage: !0,
			ratchetTreeExtension: !0
		});
		return {
			commit: lv(r),
			welcome: i ? lv({
				version: "mls10",
				wireformat: "mls_welcome",
				welcome: i
			}) : null,
			next: await mv(a, this.suite, this.privateKeys)
		};
	}
	async process(e) {
		let { publicMessage: t } = uv(e, "mls_public_message"), { content: n } = t;
		if (n.contentType !== "commit" || n.sender.senderType !== "member") throw Error("mls: not a commit of a member");
		if (Number(n.epoch) !== this.epoch || !b(n.groupId, this.groupId)) throw Error("mls: the commit is for another epoch");
		if (!n.commit.proposals.every((e) => e.proposalOrRefType === "proposal" && ["add", "remove"].includes(String(e.proposal.proposalType)))) throw Error("mls: the commit has a proposal other than Add and Remove");
		let { newState: r } = await sp(this.state, t, sd, this.suite);
		if (r.groupActiveState.kind !== "active") throw Error("mls: the commit removes this member");
		let { leafIndex: i } = n.sender, a = await mv(r, this.suite, this.privateKeys, i), [o, s] = [this, a].map((e) => e.leaves.find((e) => e.index === i));
		if (!o || !s || !b(o.credential, s.credential) || !b(o.signatureKey, s.signatureKey)) throw a.erase(), Error("mls: the committer changes its identity");
		return a;
	}
	erase() {
		fv([
			this.state.keySchedule,
			this.state.secretTree,
			this.privateKeys
		]);
	}
	get privateKeys() {
		return Object.values(this.state.privatePath.privateKeys);
	}
};
async function gv(e, t) {
	if (e.cipherSuite !== "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519" || !await ri(e, t.signature)) throw Error("mls: invalid KeyPackage");
	let n = /* @__PURE__ */ new Uint8Array();
	return await t.hpke.seal(await t.hpke.importPublicKey(e.leafNode.hpkePublicKey), n, n), dv(e.leafNode);
}
async function _v(e, t, n) {
	let { publicPackage: r, privatePackage: i } = await ai({
		credentialType: "basic",
		identity: await n(t.publicKey)
	}, {
		versions: ["mls10"],
		ciphersuites: [T0],
		extensions: [],
		proposals: [],
		credentials: ["basic"]
	}, ir, [], t, e), a = [i.initPrivateKey, i.hpkePrivateKey];
	return {
		keyPackage: lv({
			version: "mls10",
			wireformat: "mls_key_package",
			keyPackage: r
		}),
		createGroup: async (t) => mv(await rf(t, r, i, [], e), e, a),
		join: async (t) => mv(await tf(uv(t, "mls_welcome").welcome, r, i, sd, e), e, a),
		erase: () => fv(a),
		renew: () => _v(e, t, n)
	};
}
async function vv() {
	let e = await sv();
	return {
		newApplicant: async (t) => _v(e, await e.signature.keygen(), t),
		inspect: async (t) => gv(uv(t, "mls_key_package").keyPackage, e)
	};
}
// src/lib/e2ee/support.ts
var yv;
function bv() {
	return yv ??= xv().catch((e) => (k("e2ee unsupported", String(e)), yv = void 0, null));
}
async function xv() {
	let [e, t] = await Promise.all([(async () => {
		let e = await vv();
		return await e.inspect((await e.newApplicant(async () => g("self-test"))).keyPackage), e;
	})(), fe()]);
	if (!t) throw Error("no encoded transforms");
	return {
		mls: e,
		createFrames: de
	};
}
// src/lib/account/name.ts
var Sv = [
	[/Edg(A|iOS)?\//, "Edge"],
	[/OPR\//, "Opera"],
	[/Firefox\/|FxiOS\//, "Firefox"],
	[/Chrom(e|ium)\/|CriOS\//, "Chrome"],
	[/Safari\//, "Safari"]
], Cv = [
	[/iPhone/, "iPhone"],
	[/iPad/, "iPad"],
	[/Android/, "Android"],
	[/CrOS/, "ChromeOS"],
	[/Windows/, "Windows"],
	[/Mac OS X/, "macOS"],
	[/Linux/, "Linux"]
], 
// src/lib/account/vaultrecords.ts
wv = [
	"session",
	"outbox",
	"cache",
	"callChats"
], Tv = ["flowKeys", "signIn"], 
// src/lib/account/encryptedvault.ts
Ev = (e) => e === "trust" || e === "lock" || e === "outbox", ey = (e) => `encrypted ${e}`;
async function ty(e, t, n) {
	let r = [], i = JSON.stringify(t, (e, t) => t instanceof CryptoKey ? { $key: r.push(t) - 1 } : t instanceof Uint8Array || t instanceof ArrayBuffer ? { $bytes: x(new Uint8Array(t)) } : t), a = n ?? await crypto.subtle.generateKey({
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
			additionalData: g(e)
		}, a, g(i))
	};
}
async function ny(e, { iv: t, data: n, keys: r }, i) {
	if (!i) return;
	let a = new TextDecoder().decode(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: t,
		additionalData: g(e)
	}, i, n));
	return JSON.parse(a, (e, t) => typeof t?.$key == "number" ? r[t.$key] : typeof t?.$bytes == "string" ? S(t.$bytes) : t);
}
function ry(e, t) {
	let n = async (e) => wv.includes(e) ? t?.() : void 0;
	async function r(t) {
		let r = await n(t), i = await e.get(t);
		if (Ev(t) && !r) return i;
		i !== void 0 && await e.move(t, ey(t), await ty(t, i, r)).catch(() => void 0);
		let a = await e.get(ey(t));
		return a ? ny(t, a, a.key ?? r ?? await n(t)).catch(() => void 0) : i && e.get(t);
	}
	return {
		get: (e) => r(e),
		put: async (t, r) => {
			let i = await n(t);
			return Ev(t) && !i ? e.write(t, r, [ey(t)]) : e.write(ey(t), await ty(t, r, i), [t]);
		},
		delete: (t) => e.write(t, void 0, [t, ey(t)])
	};
}
// src/lib/account/vault.ts
var iy = "account", ay = 1e4;
async function oy(e = "sotto", t) {
	try {
		return uy(ry(ly(await sy(e)), t));
	} catch {
		return dy();
	}
}
function sy(e) {
	let t = indexedDB.open(e, 1);
	return t.onupgradeneeded = () => t.result.createObjectStore(iy), cy(t);
}
function cy(e) {
	return new Promise((t, n) => {
		setTimeout(n, ay, "timeout"), e.onsuccess = () => t(e.result), e.onerror = () => n(e.error);
	});
}
function ly(e) {
	let t = Promise.resolve(e), n = 0, r = (r) => {
		if (Date.now() < n) return Promise.reject(new c("browser_storage", "timeout"));
		let i = t;
		return i.then(r).catch(() => (t === i && (t = i.then((e) => e.close(), () => void 0).then(() => sy(e.name))), t.then(r))).catch((e) => {
			throw e === "timeout" && (n = Date.now() + 3 * ay), new c("browser_storage", String(e));
		});
	}, i = (e) => r((t) => new Promise((n, r) => {
		let i = t.transaction(iy, "readwrite", { durability: "strict" });
		e(i.objectStore(iy)), setTimeout(r, ay, "timeout"), i.oncomplete = () => n(), i.onabort = () => r(i.error);
	}));
	return {
		get: (e) => r((t) => cy(t.transaction(iy).objectStore(iy).get(e))),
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
function uy(e) {
	let t = dy();
	return {
		get: async (n) => await t.get(n) ?? e.get(n),
		put: (n, r) => e.put(n, r).then(() => t.delete(n), () => t.put(n, r)),
		delete: async (n) => {
			await t.delete(n), await e.delete(n);
		}
	};
}
function dy() {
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
function fy(e) {
	try {
		return e();
	} catch {}
}
Promise.resolve();
// src/lib/meeting/look.ts
var py = {
	layout: "auto",
	self: "auto",
	corner: 2
}, 
// src/lib/settings.ts
my = "sotto.";
function hy(e) {
	return fy(() => localStorage.getItem(my + e)) ?? null;
}
function gy(e) {
	return fy(() => sessionStorage.getItem(my + e)) ?? "";
}
function _y(e, t) {
	fy(() => t === "" ? sessionStorage.removeItem(my + e) : sessionStorage.setItem(my + e, t));
}
var vy = /* @__PURE__ */ new Map();
function yy(e) {
	return vy.get(e) ?? hy(e) ?? "";
}
function by(e, t) {
	(function(e, t) {
		fy(() => t === "" ? localStorage.removeItem(my + e) : localStorage.setItem(my + e, t));
	})(e, t), (hy(e) ?? "") === t ? vy.delete(e) : vy.set(e, t);
}
// src/lib/meeting/interruption.ts
var xy = 3e3, Sy = 1e3, 
// src/lib/meeting/media.ts
Cy = class extends Error {
	problem;
	constructor(e, t) {
		super(String(t)), this.name = "MediaFailure", this.problem = e;
	}
}, wy = /* @__PURE__ */ new WeakSet(), Ty = class {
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
		let e = (await i2()).filter((e) => e.kind === "videoinput"), t = e.findIndex((e) => e.deviceId === this.device("camera")), n = this.usesRearCamera() ? "user" : "environment", r = e.find((e) => e.getCapabilities?.().facingMode?.includes(n)) ?? e[(t + 1) % e.length];
		return r && r !== e[t] ? r.deviceId : "";
	}
	async open(e, t = !1) {
		let n = this.begin(e), { device: r, problem: i } = await this.acquireDevice(e, t, n);
		e === "camera" && await a2(r);
		let a = await this.applyEffects(e, r, n);
		return e === "camera" && (a.track.contentHint ||= "motion"), this.keep(e, a, n), !n.aborted && wy.has(r) && this.unwatch.set(e, function(e, t, n) {
			let [r, i] = [-1e400, 1e400], a, o = () => {
				clearTimeout(a), document.hidden ? i = Date.now() : r > i - xy && matchMedia("(pointer: coarse)").matches && (a = setTimeout(() => e.muted && n(), Sy));
			};
			return e.onmute = e.onunmute = () => {
				r = e.muted ? Date.now() : -1e400, t();
			}, globalThis.document?.addEventListener("visibilitychange", o), () => {
				clearTimeout(a), e.onmute = e.onunmute = null, globalThis.document?.removeEventListener("visibilitychange", o);
			};
		}(r, () => this.onInterruption?.(e), () => this.onStall?.(e))), n.aborted ? "" : i;
	}
	async openScreen() {
		let e = this.begin("screen"), t = this.nextScreen ? new MediaStream([this.nextScreen]) : await this.acquireScreen(), [n] = t.getVideoTracks(), [r] = t.getAudioTracks();
		if (!n) throw new Cy("missing", "screen");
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
		this.opened.delete(e), this.unwatch.get(e)?.(), this.unwatch.delete(e), t && Ey(t);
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
		return t2(() => navigator.mediaDevices.getDisplayMedia({
			video: { frameRate: {
				ideal: 15,
				max: 30
			} },
			audio: { restrictOwnAudio: !0 }
		}));
	}
	async applyEffects(e, t, n) {
		let { effects: r } = this;
		return e === "camera" && r && yy("blur") === "on" ? this.awaitEffect(t, n, () => r.hideBackground(t, n)) : {
			track: t,
			device: t,
			...e === "microphone" && await r?.processMicrophone(t, n)
		};
	}
	async acquireDevice(e, t, n) {
		let r = this.device(e), i;
		(t && r === yy(e) || this.isInterrupted(e)) && this.close(e);
		for (let t of /* @__PURE__ */ new Set([
			yy(e),
			r || yy(e),
			""
		])) try {
			return {
				device: await this.requestOrSwapDevice(e, t, n),
				problem: i?.problem ?? ""
			};
		} catch (e) {
			if (!(e instanceof Cy) || n.aborted || e.problem !== "missing" && e.problem !== "busy" && (!r || t === r)) throw e;
			i?.problem !== "busy" && (i = e);
		}
		throw i;
	}
	async requestOrSwapDevice(e, t, n) {
		try {
			return await e2(e, t);
		} catch (r) {
			if (!(r instanceof Cy) || r.problem !== "busy" || !this.opened.has(e) || n.aborted) throw r;
			return this.close(e), e2(e, t);
		}
	}
	begin(e) {
		let t = new AbortController();
		return this.opening.set(e, t), t.signal;
	}
	keep(e, t, n) {
		if (this.opening.delete(e), this.close(e), n.aborted) return Ey(t);
		this.opened.set(e, t);
		let { width: r, height: i } = t.device.getSettings();
		k("opened", `${e} ${r ?? ""}x${i ?? ""}`), t.track.onended = () => {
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
			throw e.stop(), new Cy("blur", t);
		}
	}
};
function Ey({ track: e, device: t, stop: n }) {
	e.onended = null, n?.(), t.stop();
}
async function e2(e, t) {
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
	} }, [i] = (await t2(() => navigator.mediaDevices.getUserMedia(r))).getTracks();
	if (!i) throw new Cy("missing", e);
	return wy.add(i), i;
}
async function t2(e) {
	if (!window.isSecureContext || !navigator.mediaDevices) throw new Cy("insecure", "no secure context");
	try {
		return await e();
	} catch (e) {
		let t = e?.name ?? "";
		throw k("capture refused", t), t === "NotAllowedError" && /system/i.test(String(e)) ? new Cy("system", e) : new Cy(t === "NotAllowedError" || t === "SecurityError" ? "denied" : t === "NotFoundError" || t === "OverconstrainedError" ? "missing" : "busy", e);
	}
}
function n2() {
	return "setSinkId" in HTMLMediaElement.prototype;
}
async function r2() {
	let e = {
		microphone: [],
		camera: [],
		speaker: []
	}, t = {
		audioinput: e.microphone,
		videoinput: e.camera,
		audiooutput: e.speaker
	};
	for (let e of await i2()) t[e.kind].push({
		id: e.deviceId,
		label: e.label
	});
	return e;
}
async function i2() {
	return (await navigator.mediaDevices?.enumerateDevices().catch(() => []) ?? []).filter((e) => e.deviceId);
}
async function a2(e) {
	let { width: t = 0, height: n = 0, resizeMode: r } = e.getSettings();
	if (r !== "crop-and-scale" || n > t) return;
	let { width: i, height: a } = e.getCapabilities();
	if ((a?.max ?? 0) <= (i?.max ?? 0)) return;
	let o = {
		...e.getConstraints(),
		width: { ideal: 720 },
		height: { ideal: 1280 }
	};
	await e.applyConstraints(o).catch((e) => k("camera stays cropped", String(e)));
}
// src/lib/meeting/permissions.ts
var o2 = {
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
function s2({ application: e }, t) {
	if (!e) return !0;
	let { permissions: n } = e;
	return !!(t === "subscribe" || t === "chat" || t === "readChat" ? n[t] : n.publish?.includes(t));
}
// src/lib/meeting/screencodec.ts
var c2 = 4, l2 = () => gy("av1Test") === "passed", u2 = ({ people: e, recording: t }) => !t.active && e.every((e) => e.decodesAv1), 
// src/lib/meeting/publishing.ts
d2 = 5e3, f2 = class {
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
			this.sharesAV1 && !u2(e) && (this.sharesAV1 = !1, this.after("screen", () => this.republish("screen")));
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
		return this.media.track("screen") && t.push(this.video("screen")), this.media.track("screen-audio") && t.push({ source: "screen-audio" }), t.filter(({ source: e }) => s2(this.store.get(), e));
	}
	applyToken(e) {
		let t = function(e) {
			try {
				let t = atob((e.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/")), { iss: n, room: r, name: i, permissions: a } = JSON.parse(new TextDecoder().decode(Uint8Array.from(t, (e) => e.charCodeAt(0))));
				if (typeof n != "string" || !n.startsWith("ak_") || typeof r != "string") return null;
				let o = a ?? o2;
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
		]) s2(this.store.get(), e) || (this.set(e, !1), this.after(e, async () => this.media.close(e)));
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
		return t && !s2(this.store.get(), e) ? Promise.resolve() : (this.own(e, t ? {
			on: t,
			problem: ""
		} : { on: t }), this.obey(e), e === "camera" && !t && this.media.giveUp(e), t && e !== "screen" && this.media.isInterrupted(e) && this.reopen(e), this.settle(e));
	}
	async selectDevice(e, t) {
		let n = yy(e);
		by(e, t), await this.reopen(e, { revert: () => {
			yy(e) === t && by(e, n);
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
		let t = e === "microphone" && this.store.get().own.microphone.on && performance.now() - this.microphoneReplacedAt > d2;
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
		this.sharesAV1 = !this.codec && l2() && navigator.hardwareConcurrency >= c2 && u2(this.store.get());
		let e = [this.video("screen")];
		this.media.track("screen-audio") && s2(this.store.get(), "screen-audio") && e.push({ source: "screen-audio" }), await this.publish(e), this.ids.has("screen") || (this.own("screen", { on: !1 }), await this.stopScreen());
	}
	async stopScreen() {
		this.media.close("screen"), this.media.close("screen-audio");
		let e = ["screen", "screen-audio"], t = e.flatMap((e) => this.ids.get(e) ?? []);
		for (let t of e) this.ids.delete(t);
		this.own("screen", { track: "" }), t.length > 0 && await this.session?.unpublish(t).catch((e) => k("unpublish", l(e).code));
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
				this.told.delete(e), this.refused(l(t));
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
			this.session === t && this.refused(l(e));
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
			let n = t instanceof Cy ? t.problem : "busy";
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
		let { closings: n } = this.media, r = (this.chains.get(e) ?? Promise.resolve()).then(() => n === this.media.closings ? t() : void 0).catch((t) => k(e, String(t)));
		return this.chains.set(e, r), r;
	}
}, 
// src/lib/meeting/encodings.ts
p2 = /* @__PURE__ */ new WeakMap(), m2 = {
	width: 1280,
	height: 720
}, h2 = [
	[518400, 3],
	[129600, 2],
	[0, 1]
];
function g2(e, t, n, r = t, i = 1e400, a = {}) {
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
	let { width: o, height: s } = n.width > 0 && n.height > 0 ? n : m2, c = Math.min(t, h2.find(([e]) => o * s >= e)[1]), l = Math.min(o, s);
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
function _2(e, { rid: t, scaleResolutionDownBy: n = 1 }) {
	let { frameWidth: r, frameHeight: i, qualityLimitationReason: a } = [...e].find((e) => e.type === "outbound-rtp" && e.rid === t) ?? {};
	return a === "cpu" && r && i ? {
		width: r * n,
		height: i * n
	} : void 0;
}
// src/lib/meeting/roomsystems.ts
var v2 = [{
	width: 1920,
	height: 1080
}, {
	width: 1280,
	height: 720
}], y2 = 3e5, b2 = .75, x2 = 1e4;
async function S2(e, t) {
	p2.set(e, t?.bitrate ?? 1e400);
	let n = {
		...e.getConstraints(),
		width: t ? { max: t.width } : {},
		height: t ? { max: t.height } : {}
	};
	await e.applyConstraints(n).catch((e) => k("screen limit refused", String(e)));
}
// src/lib/e2ee/connectors.ts
var C2 = 3e4, w2 = 12e4, T2 = class {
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
	grant(e, t = C2) {
		this.requestedUntil = e + t;
	}
	cancel() {
		this.requestedUntil = -1e400;
	}
	noteLeft(e, t = !1) {
		this.admitted?.participant === e && (this.admitted = null, t && this.grant(performance.now(), w2));
	}
	admit(e, t) {
		return e.connector?.admittedBy !== this.self || e.connector.kind !== this.kind ? !1 : this.admitted?.participant === e.participant ? this.admitted.connector?.key === e.connector.key : t > this.requestedUntil ? !1 : (this.cancel(), this.admitted = e, !0);
	}
}, 
// src/lib/e2ee/telephones.ts
E2 = {
	admit: 6e4,
	dial: 18e4
}, e4 = class {
	self;
	consents = /* @__PURE__ */ new Map();
	resumableUntil = /* @__PURE__ */ new Map();
	constructor(e) {
		this.self = e;
	}
	grant(e, t, n, r = "telephone") {
		if (this.consents.has(e)) return;
		let i = new T2(this.self, r);
		i.grant(t, n), this.consents.set(e, i);
	}
	cancel(e) {
		this.consents.get(e)?.isClaimed === !1 && this.consents.delete(e);
	}
	noteLeft(e) {
		for (let t of this.consents.values()) t.noteLeft(e);
	}
	noteEpoch(e, t) {
		for (let [e, n] of this.resumableUntil) this.resumableUntil.set(e, Math.min(n, t + E2.admit));
		for (let { connector: t } of e) t?.kind === "telephone" && t.admittedBy === this.self && this.resumableUntil.set(t.key, 1e400);
	}
	admit(e, t) {
		let { connector: n } = e;
		return this.consents.get(n?.admission ?? "")?.admit(e, t) ? !0 : n?.kind === "telephone" && n.admittedBy === this.self && t <= (this.resumableUntil.get(n.key) ?? -1e400);
	}
}, 
// src/lib/e2ee/format.ts
t4 = g("sotto1"), n4 = {
	"": 0,
	required: 1,
	"zero-trust": 3
}, r4 = 4096, i4 = 64, a4 = 320, o4 = ["viewers"];
function s4({ room: e, pin: t, epochOffset: n }) {
	return _(t4, v(n4[t], 1), v(n, 4), crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(16)), g(e));
}
function c4(e) {
	let t = JSON.parse(new TextDecoder("utf-8", { fatal: !0 }).decode(e));
	if (typeof t != "object" || !t) throw Error("e2ee: not a JSON object");
	return t;
}
function l4(e) {
	return e.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, "").replace(/(\p{M}{8})\p{M}+/gu, "$1");
}
var u4 = (e) => [...l4(e).replace(/[\n\t]/g, " ")].slice(0, i4).join("");
function d4({ participant: e, name: t }, n = null) {
	let r = g(JSON.stringify({
		participant: e,
		name: t,
		features: o4,
		...n && { identity: n }
	}));
	return n && r.length > r4 ? d4({
		participant: e,
		name: t
	}) : r;
}
function f4(e) {
	if (e.length > r4) throw Error("e2ee: the credential is too large");
	let { participant: t, name: n } = c4(e);
	if (typeof t != "string" || t === "" || typeof n != "string") throw Error("e2ee: malformed credential");
	return {
		participant: t,
		name: u4(n)
	};
}
function p4({ credential: e }, t) {
	let { features: n } = c4(e);
	return Array.isArray(n) && n.includes(t);
}
function m4({ credential: e, signatureKey: t }) {
	let n = f4(e), { connector: r, admittedBy: i, admission: a, destination: o } = c4(e);
	if (r === void 0) return n;
	if (typeof r != "string" || r === "" || typeof i != "string" || i === "") throw Error("e2ee: malformed credential");
	let s = (r === "telephone" || r === "captions" || r === "streaming" && o === void 0) && { admission: typeof a == "string" ? a : "" }, c = (r === "streaming" || r === "captions") && typeof o == "string" && { destination: l4(o).slice(0, a4) };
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
var h4 = [
	"microphone",
	"camera",
	"screen",
	"screen-audio"
];
function g4(e) {
	let t = { ...e };
	return delete t.sealed, t;
}
var _4 = class {
	cipher = {
		sealObject: () => this.maySend ? Promise.resolve("") : Promise.reject(new c("e2ee_consent")),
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
				for (let t of h4) e(t).catch((e) => k(t, String(e)));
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
		].includes(e) && !this.maySend) throw new c("e2ee_consent");
		let n = await this.send(e, t);
		return e === "history" ? {
			...n,
			lines: n.lines.map(g4)
		} : n;
	}
	receive(e, t) {
		t(e.type === "chat" || e.type === "chatEdited" || e.type === "caption" ? g4(e) : e);
	}
}, 
// src/lib/e2ee/sendconsent.ts
v4 = {
	pending: [],
	declined: !1,
	confirming: "",
	adding: null
}, y4 = 3e4, b4 = {
	topic: "plaintext",
	id: "",
	name: ""
}, x4 = ({ topic: e, id: t }) => `${e} ${t}`, S4 = class {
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
		return this.agreed.has(x4(b4)) && !this.holds;
	}
	onChange(e) {
		this.listener = e;
	}
	require(e, t) {
		this.replaceReasons(e, t), this.publish();
	}
	requirePlaintext(e) {
		this.replaceReasons("plaintext", e ? [b4] : []);
		let t = e?.filter((e) => performance.now() < (this.expected.get(e) ?? 0)) ?? [];
		e && (this.agreedAtJoin || t.length > 0) && this.agreed.add(x4(b4));
		for (let e of t) this.expected.delete(e);
		this.agreedAtJoin = !1, this.publish();
	}
	setAgreedAtJoin(e) {
		this.agreedAtJoin = e;
	}
	agree(e) {
		let { adding: t } = this.store.get().consent, n = new Set([...this.reasons, ...t ? [t] : []].map(x4));
		for (let t of e.map(x4)) n.has(t) && this.agreed.add(t);
		t && this.hasAgreed(t) && this.endAsking(), this.publish();
	}
	hasAgreed(e) {
		return !this.asksUser || this.agreed.has(x4(e));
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
	expectFallback(e, t = y4) {
		this.expected.set(e, performance.now() + t);
	}
	cancelFallback(e) {
		this.expected.delete(e);
	}
	async confirmFallback(e, t = y4, n = "") {
		return this.answerConfirmation(!1), !this.asksUser || this.agreed.has(x4(b4)) ? !0 : (this.store.dispatch({
			type: "consent",
			set: {
				confirming: e,
				reason: n
			}
		}), await new Promise((e) => {
			this.answer = e;
		}) ? (this.agree([b4]), this.expectFallback(e, t), !0) : !1);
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
		let n = new Set(this.reasons.map(x4));
		if (n.has(x4(b4)) || this.agreed.delete(x4(b4)), !this.asksUser) for (let e of n) this.agreed.add(e);
	}
	listPending() {
		return this.reasons.filter((e) => !this.agreed.has(x4(e)));
	}
	publish() {
		let { consent: e } = this.store.get(), t = new Set(e.pending.map(x4)), n = this.listPending(), r = n.some((e) => !t.has(x4(e)));
		(r || n.length !== t.size) && this.store.dispatch({
			type: "consent",
			set: {
				pending: n,
				declined: e.declined && !r && n.length > 0
			}
		}), this.listener();
	}
}, 
// src/lib/calls.ts
C4 = ({ state: e }) => e === "dialing" || e === "ringing";
function w4(e, t, n) {
	return [...e.filter((e) => C4(e) || e.number !== n), {
		call: t,
		number: n,
		state: "dialing"
	}];
}
function T4(e, { call: t, state: n, cause: r = "" }) {
	return e.flatMap((e) => e.call !== t || !C4(e) ? [e] : n === "answered" || n === "canceled" ? [] : [{
		...e,
		state: n,
		cause: r
	}]);
}
// src/lib/e2ee/status.ts
var E4 = [
	"",
	"required",
	"zero-trust"
], e3 = (e, t) => E4.indexOf(e) < E4.indexOf(t), t3 = (e, t) => e3(e, t) ? t : e;
function n3({ policy: e, zeroTrust: t }) {
	return e === "required" ? t ? "zero-trust" : "required" : "";
}
var r3 = {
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
}, i3 = ({ connector: e }) => e?.admission !== void 0 && e.kind === "telephone", a3 = ({ connector: e }) => e?.kind === "recorder", o3 = [
	"recorder",
	"telephone",
	"streaming",
	"captions",
	"viewers"
], s3 = (e) => o3.find((t) => t === e) ?? "unknown", c3 = ({ connector: e }) => e ? s3(e.kind) : null, l3 = ({ mode: e, policy: t }) => e === "encrypted" || e === "fallback" && t !== "off";
function u3(e, t) {
	if ("set" in t) return {
		...e,
		...t.set,
		pin: t3(e.pin, t.set.pin ?? "")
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
function d3(e) {
	return typeof e?.id == "string" && typeof e.name == "string" && Array.isArray(e.tracks) && e.tracks.every((e) => typeof e?.id == "string");
}
var f3 = (e) => Array.isArray(e) ? e.filter(d3) : [], p3 = (...e) => e.map(u4).find((e) => e.replace(/[\p{Default_Ignorable_Code_Point}\p{Z}\p{C}\p{M}\u2800]/gu, "") !== "")?.trim() ?? "";
function m3(e, t, n) {
	let { participant: r, name: i, connector: a, presence: o } = e;
	return {
		id: r,
		name: p3(function(e, t) {
			return e?.identity?.state === "verified" ? e.identity.name : t;
		}(n ? e : void 0, t?.name ?? ""), i),
		kind: a ? s3(a.kind) : "person",
		presence: o,
		keyHolder: e,
		...t && { entry: t }
	};
}
var h3 = /* @__PURE__ */ new WeakMap();
function g3({ people: e, encryption: t }) {
	let { keyHolders: n } = t, r = l3(t), i = h3.get(e);
	if (i?.keyHolders === n && i.hasBadges === r) return i.rows;
	let a = new Map(e.map((e) => {
		var t;
		return [e.id, (t = e.broadcast ? "viewers" : e.connector || e.telephone && "telephone", {
			id: e.id,
			name: p3(e.name),
			kind: t ? s3(t) : "person",
			presence: "here",
			entry: e
		})];
	}));
	for (let e of n) a.set(e.participant, m3(e, a.get(e.participant)?.entry, r));
	let o = [...a.values()];
	return h3.set(e, {
		keyHolders: n,
		hasBadges: r,
		rows: o
	}), o;
}
var _3 = ({ kind: e }) => e === "person" || e === "telephone", 
// src/lib/meeting/state.ts
v3 = 4, y3 = {
	on: !1,
	busy: !1,
	problem: "",
	track: ""
}, b3 = {
	unrecorded: [],
	recorderLost: !1,
	recordingLacksKey: !1
}, x3 = {
	active: !1,
	since: 0,
	by: ""
}, S3 = {
	lobby: !1,
	locked: !1
}, C3 = {
	rooms: [],
	endsAt: 0
}, w3 = {
	microphone: [],
	camera: [],
	speaker: []
};
function T3(e, t, n = py) {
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
		devices: w3,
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
		encryption: r3,
		consent: v4,
		application: null,
		recording: x3,
		...b3,
		canRecord: !1,
		recordingSpaceLow: !1,
		recordingBusy: !1,
		door: S3,
		guard: null,
		knocks: [],
		dialIn: {},
		calls: [],
		own: {
			microphone: y3,
			camera: y3,
			screen: y3
		},
		link: "joining",
		media: "connecting",
		receivers: 0,
		soundBlocked: !1,
		interruptedStream: "",
		breakouts: C3,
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
function E3(e, t) {
	switch (t.type) {
		case "start": return {
			...T3(e.name, e.language, e.look),
			needsOwner: e.needsOwner,
			devices: e.devices
		};
		case "preview": return {
			...T3(e.name, e.language, e.look),
			screen: "preview",
			room: t.room,
			linkedRoom: t.room,
			when: t.when ?? null,
			devices: e.devices,
			own: {
				...e.own,
				screen: y3
			},
			encryption: {
				...r3,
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
			calls: w4(e.calls, t.call, t.number)
		};
		case "callDismissed": return {
			...e,
			calls: e.calls.filter((e) => e.call !== t.call)
		};
		case "messages": return {
			...T3(e.name, e.language, e.look),
			screen: "messages",
			devices: e.devices,
			notices: e.notices
		};
		case "account": return {
			...T3(e.name, e.language),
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
			...T3(e.name, e.language, e.look),
			screen: "over",
			over: t.over,
			problem: t.code ?? "",
			room: e.room,
			linkedRoom: e.linkedRoom,
			devices: e.devices,
			own: {
				...e.own,
				screen: y3
			},
			needsOwner: e.needsOwner,
			encryption: {
				...r3,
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
		case "joined": return r6(e, t.reply);
		case "event": return i6(e, t.event);
		case "encryption": {
			let n = u3(e.encryption, t.update);
			return n.mode === "encrypted" && e.encryption.mode !== "encrypted" ? {
				...n6(e),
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
		case "panel": return t.panel === "chat" && !s2(e, "readChat") ? e : t.panel === "chat" ? {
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
			chat: o6(e.chat, t.lines)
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
			notices: e6(e.notices, t.notice)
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
function e6(e, t) {
	if (e.some((e) => e.id === t.id)) return e.map((e) => e.id === t.id ? t : e);
	let n = e.length < v3 ? void 0 : e.find((e) => e.tone !== "member") ?? (t.tone === "member" ? e[0] : void 0);
	return [...e.filter((e) => e !== n), t];
}
var t6 = (e) => Array.isArray(e?.rooms) ? e : C3;
function n6(e) {
	return {
		...e,
		captions: e.captions.filter((e) => e.sealed),
		notices: e.notices.filter((e) => e.tone !== "chat")
	};
}
function r6(e, t) {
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
		people: f3(t.roster),
		slots: [],
		droppedSlots: [],
		speaker: "",
		spoke: "",
		quality: {},
		own: r,
		recording: t.recording ?? x3,
		...b3,
		canRecord: t.canRecord ?? !1,
		recordingSpaceLow: t.recordingSpaceLow ?? !1,
		hasWhiteboard: !!t.limits?.whiteboardBytes,
		recordingBusy: !1,
		door: t.door ?? S3,
		guard: t.guard ?? null,
		knocks: t.knocks ?? [],
		breakouts: t6(t.breakouts),
		breakout: "",
		calls: [],
		reactions: [],
		captions: [],
		mine: [...e.mine, t.participant],
		encryption: {
			...r3,
			pin: e.encryption.pin,
			log: e.encryption.log,
			alarms: e.encryption.alarms,
			alarmCounts: e.encryption.alarmCounts
		}
	};
}
function i6(e, t) {
	switch (t.type) {
		case "joined": return d3(t.participant) ? c6({
			...e,
			people: [...e.people.filter((e) => e.id !== t.participant.id), t.participant]
		}, t.resumed ? void 0 : t.participant, !0) : e;
		case "updated": return d3(t.participant) ? {
			...e,
			people: e.people.map((e) => e.id === t.participant.id ? t.participant : e)
		} : e;
		case "left": return {
			...c6(e, t.resuming ? void 0 : e.people.find((e) => e.id === t.participant), !1),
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
		case "trackAdded": return typeof t.track?.id == "string" ? l6(e, t.participant, (e) => [...e.filter((e) => e.id !== t.track.id), t.track]) : e;
		case "trackRemoved": return {
			...l6(e, t.participant, (e) => e.filter((e) => e.id !== t.track)),
			slots: e.slots.map((e) => e.track === t.track ? {
				...e,
				track: "",
				participant: ""
			} : e)
		};
		case "trackMuted": return l6(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
			...e,
			muted: t.muted
		} : e));
		case "trackLive": return l6(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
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
			calls: T4(e.calls, t)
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
			let { type: n, ...r } = t, i = o6(e.chat, [r]);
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
				...e.editing === t.id ? a6(e) : e,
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
			breakouts: t6(t.breakouts)
		};
		case "moved": return {
			...a6(e),
			breakout: t.room,
			people: f3(t.roster),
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
function a6(e) {
	return e.editing ? {
		...e,
		editing: "",
		draft: "",
		draftStatus: ""
	} : e;
}
function o6(e, t) {
	return [...new Map([...e, ...t].map((e) => [e.id, e])).values()].sort((e, t) => s6(e.id) - s6(t.id)).slice(-500);
}
var s6 = (e) => Number(e.slice(1));
function c6(e, t, n) {
	if (!t || !u6(t)) return e;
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
function l6(e, t, n) {
	return {
		...e,
		people: e.people.map((e) => e.id === t ? {
			...e,
			tracks: n(e.tracks)
		} : e)
	};
}
var u6 = (e) => !e.broadcast && (!e.connector || e.connector === "telephone");
function d6(e, ...t) {
	let n = t.map((t) => e.quality[t?.id ?? ""]);
	return n.find((e) => e === "poor") ?? n.find((e) => e === "fair") ?? "good";
}
function f6(e) {
	let t = (t) => e.slots.find((e) => e.track === t)?.mid ?? "", n = [], r = [];
	for (let i of g3(e).filter(({ kind: e, presence: t }) => e !== "viewers" && t !== "elsewhere")) {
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
			...i.kind !== "person" && !_3(i) && { connector: i.kind },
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
			quality: d ? "good" : d6(e, l)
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
			quality: d ? "good" : d6(e, u, c)
		};
		o ? r.unshift(h) : r.push(h);
	}
	return [...n, ...r];
}
// src/lib/e2ee/alarms.ts
var p6 = 3e4, m6 = class {
	request;
	reportedAt = /* @__PURE__ */ new Map();
	constructor(e) {
		this.request = e;
	}
	report(e, t) {
		t - (this.reportedAt.get(e) ?? -1e400) < p6 || (this.reportedAt.set(e, t), this.request("e2ee.alarm", { alarm: e }).catch(() => void 0));
	}
}, 
// src/lib/e2ee/chatkeys.ts
h6 = 16, g6 = 12, _6 = 1024, v6 = /* @__PURE__ */ new Uint8Array();
async function y6(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(g6));
	return _(r, await tv.encrypt(e, r, t, n));
}
function b6(e) {
	let t = [];
	for (let n = new E(e); n.left > 0;) t.push([n.integer(4), n.take(h6)]);
	return t;
}
var x6 = class {
	keys = /* @__PURE__ */ new Map();
	earlier = /* @__PURE__ */ new Map();
	restore(e, t) {
		let n = b6(e);
		n.every(([e]) => e <= t) && (this.earlier = new Map(n));
	}
	serialize() {
		return _(...[...new Map([...this.earlier, ...this.keys])].slice(-1024).flatMap(([e, t]) => [v(e, 4), t]));
	}
	add(e, t) {
		if (this.keys.has(e) || this.keys.set(e, t), this.keys.size <= _6) return;
		let n = Math.min(...this.keys.keys());
		this.keys.get(n)?.fill(0), this.keys.delete(n);
	}
	async wrap(e) {
		let t = this.serialize(), n = await y6(e, v6, t);
		return t.fill(0), x(n);
	}
	async unwrap(e, t, n) {
		let r = new E(S(t)), i = await tv.decrypt(e, r.take(g6), v6, r.take(r.left));
		for (let [e, t] of b6(i)) e < n && this.add(e, t);
		i.fill(0);
	}
	async seal(e, t, n) {
		let r = this.keys.get(e);
		if (!r) throw Error("e2ee: no chat key");
		let i = v(e, 4);
		return x(_(i, await y6(r, _(i, g(t)), g(JSON.stringify(n)))));
	}
	async open(e, t) {
		let n = new E(S(t)), r = n.integer(4), i = n.take(g6), a = this.keys.get(r) ?? this.earlier.get(r);
		return a ? {
			fields: c4(await tv.decrypt(a, i, _(v(r, 4), g(e)), n.take(n.left))),
			nonce: C(i)
		} : null;
	}
	erase() {
		for (let e of [this.keys, this.earlier]) {
			for (let t of e.values()) t.fill(0);
			e.clear();
		}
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
function S6(e) {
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
	return S6(C6(e, t));
}
function C6(e, t) {
	if (e?.tag !== t) throw T();
	return e.content;
}
function w6(e) {
	let t = [], n = 0;
	for (let r of C6(e, Y.oid)) n = n * 128 + (r & 127), r < 128 && (t.length === 0 ? t.push(Math.min(2, Math.floor(n / 40)), n - 40 * Math.min(2, Math.floor(n / 40))) : t.push(n), n = 0);
	return t.join(".");
}
var T6 = (e) => String.fromCharCode(...e);
function E6(e) {
	let t = T6(C6(e, e?.tag === Y.time ? Y.time : Y.utcTime)), n = e?.tag === Y.time ? t : (Number(t.slice(0, 2)) < 50 ? "20" : "19") + t, r = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(n)?.slice(1).map(Number);
	if (!r) throw T();
	let [i = 0, a = 0, o, s, c, l] = r;
	return Date.UTC(i, a - 1, o, s, c, l);
}
function eb(e) {
	if (e.length === 0 || e[0] >= 128) throw T();
	return e.reduce((e, t) => e * 256 + t, 0);
}
// src/lib/account/constraints.ts
var tb = [
	Y.email,
	Y.dns,
	Y.uri,
	Y.address
];
function nb(e) {
	let t = T6(e.content).toLowerCase(), n = e.tag === Y.uri ? /^[a-z][a-z0-9+.-]*:\/\/(?:[^/?#]*@)?([\w.-]+)(?::\d*)?(?:[/?#]|$)/.exec(t)?.[1] : e.tag === Y.email ? /^.+@([^@]+)$/.exec(t)?.[1] : t, r = e.tag === Y.uri && /^[\d.]+$/.test(n ?? "");
	return n?.split(".").every((e) => /^[!-~]+$/.test(e)) && !r ? n : "";
}
function rb(e, { permitted: t, base: n }) {
	if (e.tag === Y.address) {
		let { length: t } = e.content;
		return n.content.length === 2 * t && e.content.every((e, r) => ((e ^ n.content[r]) & n.content[t + r]) === 0);
	}
	let r = nb(e), i = T6(n.content), a = i.lastIndexOf("@"), o = i.slice(e.tag === Y.email ? a + 1 : 0).toLowerCase();
	if (e.tag === Y.email && a >= 0) return r === o && T6(e.content).slice(0, -r.length) === i.slice(0, a + 1);
	let s = (e) => e.replace(/^[^.]*/, "");
	return !t && r.startsWith("*") && s(r) !== "" && s(r) === s(o) ? !0 : o === "" || r === o || r.endsWith(o.startsWith(".") ? o : `.${o}`);
}
var ib = "2.5.29.32.0", 
// src/lib/account/signature.ts
{ subtle: ab } = crypto, ob = 1024, sb = {
	"1.2.840.10045.3.1.7": "P-256",
	"1.3.132.0.34": "P-384",
	"1.3.132.0.35": "P-521"
}, cb = {
	"P-256": 32,
	"P-384": 48,
	"P-521": 66
}, lb = {
	"2.16.840.1.101.3.4.2.1": "SHA-256",
	"2.16.840.1.101.3.4.2.2": "SHA-384",
	"2.16.840.1.101.3.4.2.3": "SHA-512"
}, ub = {
	"SHA-256": 32,
	"SHA-384": 48,
	"SHA-512": 64
}, db = {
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
function fb(e) {
	let t = e.findIndex((e) => e !== 0);
	return t < 0 ? 0 : (e.length - t - 1) * 8 + 32 - Math.clz32(e[t]);
}
function pb(e, t) {
	let n = new Uint8Array(2 * t);
	return X(S6(e)[0], Y.sequence).forEach((e, r) => {
		let i = C6(e, Y.integer), a = i.slice(+(i[0] === 0));
		if (r > 1 || a.length > t) throw T();
		n.set(a, (r + 1) * t - a.length);
	}), n;
}
async function mb({ spki: e, kind: t }, n, r, i) {
	let a = (t) => ab.importKey("spki", e, t, !1, ["verify"]);
	switch (n.name) {
		case "Ed25519": return t === "Ed25519" && e.length === 44 && c1(e.slice(12), r, i);
		case "ECDSA": return t !== "Ed25519" && t !== "RSA" && ab.verify(n, await a({
			name: "ECDSA",
			namedCurve: t
		}), pb(i, cb[t]), r);
		default: return t === "RSA" && ab.verify({
			name: n.name,
			saltLength: ub[n.hash]
		}, await a(n), i, r);
	}
}
// src/lib/account/certificate.ts
var hb = 100;
function gb(e, t, n) {
	switch (e) {
		case "2.5.29.15": {
			let e = C6(t, Y.bits).slice(1);
			return n.signsCertificates = e.every((e) => e === 0) || !!(e[0] & 4), !0;
		}
		case "2.5.29.17": return n.altNames = X(t, Y.sequence).filter((e) => tb.includes(e.tag)), n.altNames.length > 0;
		case "2.5.29.19":
			for (let e of X(t, Y.sequence)) e.tag === Y.boolean ? n.isCA = e.content[0] !== 0 : n.maxPathLength = eb(C6(e, Y.integer));
			return !0;
		case "2.5.29.30": {
			let e = X(t, Y.sequence).flatMap((e) => S6(e.content).map((t) => {
				let [n] = X(t, Y.sequence);
				if (!n || e.tag !== Y.permitted && e.tag !== Y.excluded) throw T();
				return {
					permitted: e.tag === Y.permitted,
					base: n
				};
			}));
			return n.subtrees = e, e.every((e) => tb.includes(e.base.tag));
		}
		case "2.5.29.31": return !0;
		case "2.5.29.32": return n.policies.asserted = X(t, Y.sequence).map((e) => w6(X(e, Y.sequence)[0])), !0;
		case "2.5.29.33": return n.policies.mappings = X(t, Y.sequence).map((e) => {
			let [t, n] = X(e, Y.sequence);
			return {
				issuer: w6(t),
				subject: w6(n)
			};
		}), !0;
		case "2.5.29.36":
			for (let e of X(t, Y.sequence)) n.policies[e.tag === 128 ? "requireExplicit" : "inhibitMapping"] = eb(e.content);
			return !0;
		case "2.5.29.37": return n.allowsServerAuth = X(t, Y.sequence).some((e) => ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"].includes(w6(e))), !0;
		case "2.5.29.54": return n.policies.inhibitAny = eb(C6(t, Y.integer)), !0;
		default: return !1;
	}
}
function _b(e) {
	let t = S6(e), [n, r, i] = X(t[0], Y.sequence), a = X(n, Y.sequence), o = a[0]?.tag === Y.version ? eb(C6(X(a.shift(), Y.version)[0], Y.integer)) + 1 : 1, [s, c, l, u, d, f, ...p] = a;
	if (t.length !== 1 || !n || o > 3 || !l || !d || !b(C6(r, Y.sequence), C6(c, Y.sequence))) throw T();
	eb(C6(s, Y.integer));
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
			let [e, ...i] = X(r, Y.sequence), a = w6(e);
			if (n.has(a)) throw T();
			n.add(a);
			let o = i[0]?.tag === Y.boolean && i[0].content[0] !== 0, s = C6(i.at(-1), Y.octets), c = a.startsWith("2.5.29.") && gb(a, S6(s)[0], t);
			o && !c && (t.understood = !1);
		}
		return t;
	}(o === 3 ? p.find((e) => e.tag === Y.extensions) : void 0);
	return {
		...g,
		der: e,
		version: o,
		names: g.altNames.filter((e) => e.tag === Y.dns).map((e) => T6(e.content)),
		from: E6(m),
		until: E6(h),
		publicKey: function(e) {
			if (!e) throw T();
			let [t, n] = X(e, Y.sequence), [r, i] = X(t, Y.sequence), a;
			switch (w6(r)) {
				case "1.2.840.10045.2.1":
					a = sb[w6(i)];
					break;
				case "1.3.101.112":
					a = "Ed25519";
					break;
				case "1.2.840.113549.1.1.1": {
					let [e] = X(S6(C6(n, Y.bits).slice(1))[0], Y.sequence);
					fb(C6(e, Y.integer)) >= ob && (a = "RSA");
				}
			}
			return a ? {
				spki: e.whole,
				kind: a
			} : null;
		}(f),
		issuer: l.whole,
		subject: d.whole,
		selfIssued: b(l.whole, d.whole),
		signed: n.whole,
		scheme: function(e) {
			let [t, n] = X(e, Y.sequence);
			return w6(t) === "1.2.840.113549.1.1.10" ? function(e) {
				let [t, n, r, i] = [
					160,
					161,
					162,
					163
				].map((t) => {
					let n = X(e, Y.sequence).find((e) => e.tag === t);
					return n && S6(n.content)[0];
				});
				if (!t || !n || !r || i) return null;
				let a = (e) => lb[w6(X(e, Y.sequence)[0])], [o, s] = X(n, Y.sequence), c = a(t);
				return !c || w6(o) !== "1.2.840.113549.1.1.8" || a(s) !== c ? null : eb(C6(r, Y.integer)) === ub[c] ? {
					name: "RSA-PSS",
					hash: c
				} : null;
			}(n) : db[w6(t)] ?? null;
		}(r),
		signature: C6(i, Y.bits).slice(1)
	};
}
var vb = {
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
async function yb({ publicKey: e }, t, n) {
	let r = e && vb[e.kind];
	return e && r ? mb(e, r, t, n) : !1;
}
function bb(e, t) {
	return e.understood && e.allowsServerAuth && t >= e.from && t <= e.until;
}
function xb(e, t, n) {
	return (t.isCA || n && t.version < 3) && t.signsCertificates && t.maxPathLength >= e.length - 1 && !e.some((e) => b(e.der, t.der)) && e.every((e) => e.altNames.every((e) => function(e, t) {
		let n = e.filter((e) => e.base.tag === t.tag);
		if (n.length === 0) return !0;
		let r = n.filter((e) => e.permitted);
		return t.tag !== Y.address && !nb(t) ? !1 : (r.length === 0 || r.some((e) => rb(t, e))) && !n.some((e) => !e.permitted && rb(t, e));
	}(t.subtrees, e))) && (!n || function(e) {
		let [t, n, r] = [
			1e400,
			1e400,
			1e400
		], i = [ib];
		for (let a = e.length - 1; a >= 0; a--) {
			let { policies: o, selfIssued: s } = e[a], c = o.asserted.filter((e) => e !== ib && (i.includes(e) || i.includes(ib)));
			if (o.asserted.includes(ib) && (r > 0 || a > 0 && s) && c.push(...i), a === 0) return c.length > 0 || t > 1 && o.requireExplicit > 0;
			if (t <= 0 && c.length === 0 || o.mappings.some((e) => e.issuer === ib || e.subject === ib)) return !1;
			let l = o.mappings.filter((e) => n > 0 && (c.includes(e.issuer) || c.includes(ib)));
			i = [.../* @__PURE__ */ new Set([...c.filter((e) => !o.mappings.some((t) => t.issuer === e)), ...l.map((e) => e.subject)])];
			let u = +!s;
			t = Math.min(t - u, o.requireExplicit), n = Math.min(n - u, o.inhibitMapping), r = Math.min(r - u, o.inhibitAny);
		}
		return !0;
	}(e));
}
async function Sb(e, t, n) {
	let [r, ...i] = e.map(_b);
	if (!r || !bb(r, n)) return null;
	if (t.some((e) => b(e, r.der))) return r;
	let a = t.flatMap((e) => {
		try {
			return [_b(e)];
		} catch {
			return [];
		}
	}), o = [...a, ...i].filter((e) => bb(e, n)), s = 0, c = async (e) => {
		let { issuer: t, scheme: n, signed: r, signature: i } = e.at(-1);
		for (let l of o) {
			let o = a.includes(l);
			if (!(!n || !l.publicKey || !b(l.subject, t) || ++s > hb || !xb(e, l, o)) && await mb(l.publicKey, n, r, i).catch(() => !1) && (o || await c([...e, l]))) return !0;
		}
		return !1;
	};
	return await c([r]) ? r : null;
}
// src/lib/account/hpke.ts
var Cb = new d1(), wb = new f1();
async function Tb(e, t, n, r) {
	let { enc: i, secret: a } = await e.encapsulate(n), o = await t8(e, t, a, i).createSenderContext({
		recipientPublicKey: e8,
		info: r
	});
	return a.fill(0), {
		enc: i,
		context: n8(o)
	};
}
async function Eb(e, t, n, r, i) {
	let a = await n.decapsulate(r), o = await t8(e, t, a, r).createRecipientContext({
		recipientKey: e8,
		enc: r,
		info: i
	});
	return a.fill(0), n8(o);
}
var e8 = {};
function t8({ id: e }, t, n, r) {
	return new p0({
		kem: {
			id: e,
			encap: async () => ({
				sharedSecret: n.buffer,
				enc: r.buffer
			}),
			decap: async () => n.buffer
		},
		kdf: new h0(),
		aead: t
	});
}
function n8(e) {
	return {
		seal: async (t) => new Uint8Array(await e.seal(t)),
		open: async (t) => new Uint8Array(await e.open(t)),
		export: async (t, n) => new Uint8Array(await e.export(g(t), n))
	};
}
// node_modules/@noble/hashes/utils.js
function r8(e) {
	return e instanceof Uint8Array || ArrayBuffer.isView(e) && e.constructor.name === "Uint8Array" && "BYTES_PER_ELEMENT" in e && e.BYTES_PER_ELEMENT === 1;
}
var i8 = (e) => e ? `"${e}" ` : "";
function a8(e, t = "") {
	if (typeof e != "number") throw TypeError(i8(t) + "expected number, got " + typeof e);
	if (!Number.isSafeInteger(e) || e < 0) throw RangeError(i8(t) + "expected integer >= 0, got " + e);
	return e;
}
function o8(e, t, n = "") {
	if (r8(e) && (t === void 0 || e.length === t)) return e;
	t !== void 0 && a8(t, "length");
	let r = r8(e), i = t === void 0 ? "" : ` of length ${t}`, a = r ? `length=${e.length}` : `type=${typeof e}`, o = i8(n) + "expected Uint8Array" + i + ", got " + a;
	throw r ? RangeError(o) : TypeError(o);
}
function s8(e, t = !0) {
	if (t !== !0 && t !== !1) throw TypeError("\"checkFinished\" expected boolean, got type=" + typeof t);
	if (e.destroyed) throw Error("hash was destroyed");
	if (t && e.finished) throw Error("digest() was already called");
}
var c8 = new Uint8Array(new Uint32Array([287454020]).buffer)[0] === 68;
function l8(e) {
	return e << 24 & 0xff000000 | e << 8 & 0xff0000 | e >>> 8 & 65280 | e >>> 24 & 255;
}
var u8 = c8 ? (e) => e : function(e) {
	for (let t = 0; t < e.length; t++) e[t] = l8(e[t]);
	return e;
};
function d8(e, t, n, r = !1) {
	let i = Uint8Array.prototype, a = Object.getPrototypeOf, o = ArrayBuffer.isView, s = Object.prototype.hasOwnProperty, c = Object.getOwnPropertyDescriptor(a(i), Symbol.toStringTag).get;
	return Object.freeze(Object.assign((l, u) => r && u !== void 0 || !o(l) || a(l) !== i || c.call(l) !== "Uint8Array" || s.call(l, "length") || s.call(l, "buffer") || s.call(l, "byteOffset") || s.call(l, "byteLength") || l.length > t ? e(l, u) : n(l, l.length), e));
}
// node_modules/@noble/hashes/sha3.js
var f8 = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Int32Array(48);
	for (let t = 0, n = 1; t < 24; t++) for (let r = 0; r < 7; r++) (n = (n << 1 ^ (n >> 7) * 113) & 255) & 2 && (r === 0 ? e[t] ^= 1 : e[t + 24] ^= 1 << (1 << r - 1) - 1);
	return e;
})(), Z = (e, t) => e << t | e >>> 32 - t;
function p8(e, t, n = 24) {
	let r, i, a, o, s, c, l, u, d, f, p, m, h, g, _, v, y, b, x, S, C, w, T, E, D, O;
	i = e[0] ^ e[10] ^ e[20] ^ e[30] ^ e[40], a = e[1] ^ e[11] ^ e[21] ^ e[31] ^ e[41], o = e[2] ^ e[12] ^ e[22] ^ e[32] ^ e[42], s = e[3] ^ e[13] ^ e[23] ^ e[33] ^ e[43], c = e[4] ^ e[14] ^ e[24] ^ e[34] ^ e[44], l = e[5] ^ e[15] ^ e[25] ^ e[35] ^ e[45], u = e[6] ^ e[16] ^ e[26] ^ e[36] ^ e[46], d = e[7] ^ e[17] ^ e[27] ^ e[37] ^ e[47], f = e[8] ^ e[18] ^ e[28] ^ e[38] ^ e[48], p = e[9] ^ e[19] ^ e[29] ^ e[39] ^ e[49];
	let k = 24 - n;
	for (let n = k & -2; n < 24; n++) {
		if (n < k) t.set(e);
		else {
			let k = t;
			m = Z(s, 1) ^ f, h = o ^ p, g = Z(l, 1) ^ i, _ = c ^ a, v = Z(d, 1) ^ o, y = u ^ s, b = Z(p, 1) ^ c, x = f ^ l, S = Z(a, 1) ^ u, C = i ^ d, w = e[0] ^ m, T = Z(e[12] ^ g, 22), E = Z(e[25] ^ y, 22), D = Z(e[37] ^ x, 11), O = Z(e[48] ^ S, 7), r = w ^ T & E ^ f8[n], k[0] = r, i = r, r = T ^ ~E & D, k[2] = r, o = r, r = ~E ^ (D | O), k[4] = r, c = r, r = D ^ O & w, k[6] = r, u = r, r = O ^ (w | T), k[8] = r, f = r, w = Z(e[6] ^ b, 14), T = Z(e[18] ^ S, 10), E = Z(e[21] ^ h, 2), D = Z(e[33] ^ _, 23), O = Z(e[45] ^ y, 31), r = w ^ T & E, k[10] = r, i ^= r, r = T ^ (E | D), k[12] = r, o ^= r, r = E ^ (~D | O), k[14] = r, c ^= r, r = D ^ O & w, k[16] = r, u ^= r, r = O ^ (w | T), k[18] = r, f ^= r, w = Z(e[3] ^ _, 1), T = Z(e[14] ^ v, 3), E = Z(e[27] ^ x, 13), D = Z(e[38] ^ S, 4), O = Z(e[40] ^ m, 9), r = w ^ T & E, k[20] = r, i ^= r, r = T ^ (E | D), k[22] = r, o ^= r, r = E ^ D & O, k[24] = r, c ^= r, r = D ^ (O | ~w), k[26] = r, u ^= r, r = O ^ (w | T), k[28] = r, f ^= r, w = Z(e[9] ^ C, 14), T = Z(e[10] ^ m, 18), E = Z(e[22] ^ g, 5), D = Z(e[35] ^ y, 8), O = Z(e[46] ^ b, 28), r = w ^ (T | E), k[30] = r, i ^= r, r = T ^ E & ~D, k[32] = r, o ^= r, r = E ^ D & O, k[34] = r, c ^= r, r = D ^ (O | w), k[36] = r, u ^= r, r = O ^ w & T, k[38] = r, f ^= r, w = Z(e[4] ^ v, 31), T = Z(e[17] ^ x, 28), E = Z(e[29] ^ C, 20), D = Z(e[31] ^ h, 21), O = Z(e[42] ^ g, 1), r = w ^ T & E, k[40] = r, i ^= r, r = T ^ (E | ~D), k[42] = r, o ^= r, r = E ^ (D | O), k[44] = r, c ^= r, r = D ^ O & w, k[46] = r, u ^= r, r = O ^ (w | T), k[48] = r, f ^= r, w = e[1] ^ h, T = Z(e[13] ^ _, 22), E = Z(e[24] ^ v, 21), D = Z(e[36] ^ b, 10), O = Z(e[49] ^ C, 7), r = w ^ T & E ^ f8[n + 24], k[1] = r, a = r, r = T ^ ~E & D, k[3] = r, s = r, r = ~E ^ (D | O), k[5] = r, l = r, r = D ^ O & w, k[7] = r, d = r, r = O ^ (w | T), k[9] = r, p = r, w = Z(e[7] ^ x, 14), T = Z(e[19] ^ C, 10), E = Z(e[20] ^ m, 1), D = Z(e[32] ^ g, 22), O = Z(e[44] ^ v, 30), r = w ^ T & E, k[11] = r, a ^= r, r = T ^ (E | D), k[13] = r, s ^= r, r = E ^ (~D | O), k[15] = r, l ^= r, r = D ^ O & w, k[17] = r, d ^= r, r = O ^ (w | T), k[19] = r, p ^= r, w = e[2] ^ g, T = Z(e[15] ^ y, 3), E = Z(e[26] ^ b, 12), D = Z(e[39] ^ C, 4), O = Z(e[41] ^ h, 9), r = w ^ T & E, k[21] = r, a ^= r, r = T ^ (E | D), k[23] = r, s ^= r, r = E ^ D & O, k[25] = r, l ^= r, r = D ^ (O | ~w), k[27] = r, d ^= r, r = O ^ (w | T), k[29] = r, p ^= r, w = Z(e[8] ^ S, 13), T = Z(e[11] ^ h, 18), E = Z(e[23] ^ _, 5), D = Z(e[34] ^ v, 7), O = Z(e[47] ^ x, 28), r = w ^ (T | E), k[31] = r, a ^= r, r = T ^ E & ~D, k[33] = r, s ^= r, r = E ^ D & O, k[35] = r, l ^= r, r = D ^ (O | w), k[37] = r, d ^= r, r = O ^ w & T, k[39] = r, p ^= r, w = Z(e[5] ^ y, 31), T = Z(e[16] ^ b, 27), E = Z(e[28] ^ S, 19), D = Z(e[30] ^ m, 20), O = Z(e[43] ^ _, 1), r = w ^ T & E, k[41] = r, a ^= r, r = T ^ (E | ~D), k[43] = r, s ^= r, r = E ^ (D | O), k[45] = r, l ^= r, r = D ^ O & w, k[47] = r, d ^= r, r = O ^ (w | T), k[49] = r, p ^= r;
		}
		n++;
		{
			let k = e;
			m = Z(s, 1) ^ f, h = o ^ p, g = Z(l, 1) ^ i, _ = c ^ a, v = Z(d, 1) ^ o, y = u ^ s, b = Z(p, 1) ^ c, x = f ^ l, S = Z(a, 1) ^ u, C = i ^ d, w = t[0] ^ m, T = Z(t[12] ^ g, 22), E = Z(t[25] ^ y, 22), D = Z(t[37] ^ x, 11), O = Z(t[48] ^ S, 7), r = w ^ T & E ^ f8[n], k[0] = r, i = r, r = T ^ ~E & D, k[2] = r, o = r, r = ~E ^ (D | O), k[4] = r, c = r, r = D ^ O & w, k[6] = r, u = r, r = O ^ (w | T), k[8] = r, f = r, w = Z(t[6] ^ b, 14), T = Z(t[18] ^ S, 10), E = Z(t[21] ^ h, 2), D = Z(t[33] ^ _, 23), O = Z(t[45] ^ y, 31), r = w ^ T & E, k[10] = r, i ^= r, r = T ^ (E | D), k[12] = r, o ^= r, r = E ^ (~D | O), k[14] = r, c ^= r, r = D ^ O & w, k[16] = r, u ^= r, r = O ^ (w | T), k[18] = r, f ^= r, w = Z(t[3] ^ _, 1), T = Z(t[14] ^ v, 3), E = Z(t[27] ^ x, 13), D = Z(t[38] ^ S, 4), O = Z(t[40] ^ m, 9), r = w ^ T & E, k[20] = r, i ^= r, r = T ^ (E | D), k[22] = r, o ^= r, r = E ^ D & O, k[24] = r, c ^= r, r = D ^ (O | ~w), k[26] = r, u ^= r, r = O ^ (w | T), k[28] = r, f ^= r, w = Z(t[9] ^ C, 14), T = Z(t[10] ^ m, 18), E = Z(t[22] ^ g, 5), D = Z(t[35] ^ y, 8), O = Z(t[46] ^ b, 28), r = w ^ (T | E), k[30] = r, i ^= r, r = T ^ E & ~D, k[32] = r, o ^= r, r = E ^ D & O, k[34] = r, c ^= r, r = D ^ (O | w), k[36] = r, u ^= r, r = O ^ w & T, k[38] = r, f ^= r, w = Z(t[4] ^ v, 31), T = Z(t[17] ^ x, 28), E = Z(t[29] ^ C, 20), D = Z(t[31] ^ h, 21), O = Z(t[42] ^ g, 1), r = w ^ T & E, k[40] = r, i ^= r, r = T ^ (E | ~D), k[42] = r, o ^= r, r = E ^ (D | O), k[44] = r, c ^= r, r = D ^ O & w, k[46] = r, u ^= r, r = O ^ (w | T), k[48] = r, f ^= r, w = t[1] ^ h, T = Z(t[13] ^ _, 22), E = Z(t[24] ^ v, 21), D = Z(t[36] ^ b, 10), O = Z(t[49] ^ C, 7), r = w ^ T & E ^ f8[n + 24], k[1] = r, a = r, r = T ^ ~E & D, k[3] = r, s = r, r = ~E ^ (D | O), k[5] = r, l = r, r = D ^ O & w, k[7] = r, d = r, r = O ^ (w | T), k[9] = r, p = r, w = Z(t[7] ^ x, 14), T = Z(t[19] ^ C, 10), E = Z(t[20] ^ m, 1), D = Z(t[32] ^ g, 22), O = Z(t[44] ^ v, 30), r = w ^ T & E, k[11] = r, a ^= r, r = T ^ (E | D), k[13] = r, s ^= r, r = E ^ (~D | O), k[15] = r, l ^= r, r = D ^ O & w, k[17] = r, d ^= r, r = O ^ (w | T), k[19] = r, p ^= r, w = t[2] ^ g, T = Z(t[15] ^ y, 3), E = Z(t[26] ^ b, 12), D = Z(t[39] ^ C, 4), O = Z(t[41] ^ h, 9), r = w ^ T & E, k[21] = r, a ^= r, r = T ^ (E | D), k[23] = r, s ^= r, r = E ^ D & O, k[25] = r, l ^= r, r = D ^ (O | ~w), k[27] = r, d ^= r, r = O ^ (w | T), k[29] = r, p ^= r, w = Z(t[8] ^ S, 13), T = Z(t[11] ^ h, 18), E = Z(t[23] ^ _, 5), D = Z(t[34] ^ v, 7), O = Z(t[47] ^ x, 28), r = w ^ (T | E), k[31] = r, a ^= r, r = T ^ E & ~D, k[33] = r, s ^= r, r = E ^ D & O, k[35] = r, l ^= r, r = D ^ (O | w), k[37] = r, d ^= r, r = O ^ w & T, k[39] = r, p ^= r, w = Z(t[5] ^ y, 31), T = Z(t[16] ^ b, 27), E = Z(t[28] ^ S, 19), D = Z(t[30] ^ m, 20), O = Z(t[43] ^ _, 1), r = w ^ T & E, k[41] = r, a ^= r, r = T ^ (E | ~D), k[43] = r, s ^= r, r = E ^ (D | O), k[45] = r, l ^= r, r = D ^ O & w, k[47] = r, d ^= r, r = O ^ (w | T), k[49] = r, p ^= r;
		}
	}
}
function m8(e) {
	let t = (e ^ e >>> 1) & 572662306;
	return e ^= t ^ t << 1, t = (e ^ e >>> 2) & 0xc0c0c0c, e ^= t ^ t << 2, t = (e ^ e >>> 4) & 0xf000f0, e ^= t ^ t << 4, t = (e ^ e >>> 8) & 65280, e ^ t ^ t << 8;
}
function h8(e) {
	let t = (e ^ e >>> 8) & 65280;
	return e ^= t ^ t << 8, t = (e ^ e >>> 4) & 0xf000f0, e ^= t ^ t << 4, t = (e ^ e >>> 2) & 0xc0c0c0c, e ^= t ^ t << 2, t = (e ^ e >>> 1) & 572662306, e ^ t ^ t << 1;
}
function g8(e, t) {
	for (let n = 0; n < t; n += 2) {
		let t = m8(e[n]), r = m8(e[n + 1]);
		e[n] = t & 65535 | r << 16, e[n + 1] = t >>> 16 | r & 0xffff0000;
	}
}
function _8(e, t) {
	for (let n = 0; n < t; n += 2) {
		let t = e[n], r = e[n + 1];
		e[n] = h8(t & 65535 | r << 16), e[n + 1] = h8(t >>> 16 | r & 0xffff0000);
	}
}
function v8(e) {
	e[2] = ~e[2], e[3] = ~e[3], e[14] = ~e[14], e[15] = ~e[15], e[16] = ~e[16], e[17] = ~e[17], e[28] = ~e[28], e[29] = ~e[29], e[34] = ~e[34], e[35] = ~e[35], e[44] = ~e[44], e[45] = ~e[45];
}
var y8 = /* @__PURE__ */ new Int32Array(50);
function b8() {
	for (let e = 0; e < 50; e++) y8[e] = 0;
}
function x8(e, t, n, r, i, a) {
	g8(e, 50), v8(e);
	for (let o = 0; o < r; o++, n += i) {
		for (let r = 0; r < i; r += 2) {
			let i = m8(t[n + r]), a = m8(t[n + r + 1]);
			e[r] ^= i & 65535 | a << 16, e[r + 1] ^= i >>> 16 | a & 0xffff0000;
		}
		p8(e, y8, a);
	}
	v8(e), _8(e, 50), b8();
}
function S8(e, t, n, r, i, a, o, s) {
	for (let n = 0; n < t; n++) a[n] = e[n];
	a[t] ^= n;
	let c = (t >>> 3) + 1 << 1, l = t >= r - 8;
	l && (a[r - 1] ^= 128), u8(o), g8(s, c), l || (s[(r >>> 2) - 1] = -0x80000000), v8(s), p8(s, y8, 24), v8(s), _8(s, i + 7 >>> 3 << 1), u8(o), b8();
	let u = new Uint8Array(i);
	for (let e = 0; e < i; e++) u[e] = a[e];
	return u;
}
var C8 = class e {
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
		u8(e), function(e, t) {
			g8(e, 50), v8(e), p8(e, y8, t), v8(e), _8(e, 50), b8();
		}(this.stateI32, 24), u8(e), this.posOut = 0, this.pos = 0;
	}
	update(e) {
		s8(this), o8(e);
		let { blockLen: t, state: n, stateI32: r } = this, i = e.length, a = t >>> 2, o = e.byteOffset % 4 == 0 && i >= t ? new Int32Array(e.buffer, e.byteOffset, Math.floor(e.byteLength / 4)) : void 0;
		for (let s = 0; s < i;) {
			if (o !== void 0 && this.pos === 0 && s % 4 == 0 && i - s >= t) {
				let e = Math.floor((i - s) / t);
				if (c8 && e >= 2) {
					x8(r, o, s / 4, e, a, 24), s += e * t, this.posOut = 0;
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
		s8(this), function(e, t) {
			o8(e, void 0, "output");
			let n = t.outputLen;
			if (!(e.length >= n)) throw RangeError("\"output\" expected length >= " + n);
		}(e, this), this.finished = !0;
		let { state: t, suffix: n, pos: r, blockLen: i, outputLen: a } = this;
		t[r] ^= n, t[i - 1] ^= 128, this.keccak();
		for (let n = 0; n < a; n++) e[n] = t[n];
		this.destroy();
	}
	digest() {
		s8(this);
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
}, w8 = /* @__PURE__ */ ((e, t, n, r) => {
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
	}(() => new C8(t, e, n), r), a = /* @__PURE__ */ new ArrayBuffer(200), o = new Uint8Array(a), s = new Uint32Array(a), c = new Int32Array(a), l = !1;
	return d8(i, 135, (r, i) => {
		let u = !l, d = u ? a : /* @__PURE__ */ new ArrayBuffer(200), f = u ? o : new Uint8Array(d), p = u ? s : new Uint32Array(d), m = u ? c : new Int32Array(d);
		u && (l = !0);
		try {
			return S8(r, i, e, t, n, f, p, m);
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
{ subtle: T8 } = crypto, E8 = T8, ex = { name: "ML-KEM-768" }, tx = "raw-public", nx = async (e, t) => new Uint8Array(await T8.deriveBits({
	name: "X25519",
	public: t
}, e, 256)), rx = async (e, t = "raw") => new Uint8Array(await T8.exportKey(t, e)), ix = new m0(), ax = {
	id: 16,
	async generate() {
		let e = await T8.generateKey({
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, ["deriveBits"]);
		return function(e, t) {
			return {
				publicKey: t,
				async decapsulate(n) {
					let r = {
						privateKey: e,
						publicKey: await ox(t)
					};
					return new Uint8Array(await ix.decap({
						enc: n,
						recipientKey: r
					}).catch(() => {
						throw T();
					}));
				}
			};
		}(e.privateKey, await rx(e.publicKey));
	},
	async encapsulate(e) {
		let { enc: t, sharedSecret: n } = await ix.encap({ recipientPublicKey: await ox(e) });
		return {
			enc: new Uint8Array(t),
			secret: new Uint8Array(n)
		};
	}
}, ox = (e) => ix.deserializePublicKey(e).catch(() => {
	throw T();
}), sx = 1184, cx = 1088, lx = {
	id: 25722,
	async generate() {
		let [e, t] = await Promise.all([T8.generateKey(ex, !1, ["encapsulateBits", "decapsulateBits"]), T8.generateKey("X25519", !1, ["deriveBits"])]);
		return function(e, t, n) {
			return {
				publicKey: n,
				async decapsulate(r) {
					if (r.length !== 1120) throw T();
					let i = r.slice(cx), a = await T8.importKey("raw", i, "X25519", !0, []), o = await E8.decapsulateBits("ML-KEM-768", e, r.slice(0, cx));
					return ux(new Uint8Array(o), await nx(t, a), i, n.slice(sx));
				}
			};
		}(e.privateKey, t.privateKey, _(await rx(e.publicKey, tx), await rx(t.publicKey)));
	},
	async encapsulate(e) {
		if (e.length !== 1216) throw T();
		let t = e.slice(sx), [n, r, i] = await Promise.all([
			T8.importKey(tx, e.slice(0, sx), ex, !0, ["encapsulateBits"]).catch(() => {
				throw T();
			}),
			T8.importKey("raw", t, "X25519", !0, []),
			T8.generateKey("X25519", !1, ["deriveBits"])
		]), { sharedKey: a, ciphertext: o } = await E8.encapsulateBits("ML-KEM-768", n), s = await rx(i.publicKey), c = ux(new Uint8Array(a), await nx(i.privateKey, r), s, t);
		return {
			enc: _(new Uint8Array(o), s),
			secret: c
		};
	}
};
function ux(e, t, n, r) {
	let i = _(e, t, n, r, g("\\.//^\\")), a = w8(i);
	for (let n of [
		e,
		t,
		i
	]) n.fill(0);
	return a;
}
var dx, 
// src/lib/e2ee/connectorcert.ts
fx = 2400, px = 5, mx = 2 ** 40, hx = 8192, gx = 3e5, _x = 864e5, vx = [
	"recorder",
	"telephone",
	"streaming",
	"captions"
], yx = (e, ...t) => _(g(`${e}\0`), ...t.map(y));
function bx(e) {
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
	let m = f < p && p < mx && (p - f) * 1e3 <= _x;
	if (o !== 1 || !m || i.length > px || e.length > fx) throw Error("e2ee: malformed connector certificate");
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
async function xx(e, t) {
	try {
		let n = S(e), r = new E(n), [i, a, o] = [
			bx(r.bytes16()),
			r.bytes16(),
			r.take(64)
		];
		if (r.end(), x(n) !== e || i.type !== t.kind || !vx.includes(t.kind) || a.length !== 65) return null;
		await crypto.subtle.importKey("raw", a, {
			name: "ECDH",
			namedCurve: "P-256"
		}, !1, []);
		let s = yx("sotto connector 1 leaf", g(t.room), g(t.participant), t.signatureKey, a);
		return await c1(i.key, s, o) ? {
			subject: t,
			encryptionKey: a,
			certificate: i
		} : null;
	} catch {
		return null;
	}
}
async function Sx({ statement: e, signature: t, from: n }, r, { domain: i, roots: a }) {
	try {
		let o = await Sb(r, a, n);
		return o !== null && o.names.includes(i) && await yb(o, _(g("sotto kms 1 connector\0"), e), t);
	} catch {
		return !1;
	}
}
async function Cx({ certificate: e }, t, n, r) {
	let i = e.chain.length > 0;
	return e.domain === t.domain ? await Sx(e, i ? e.chain : t.chain, t) ? !(n >= e.from - gx) || !r && n > e.until + gx ? "invalid" : n > e.until + _x ? "uncertified" : "certified" : i ? "invalid" : "uncertified" : "invalid";
}
async function wx({ subject: e, encryptionKey: t }, n, r, i) {
	if (r.length > hx) throw new c("too_large");
	let a = yx(`sotto connector 1 ${i ? "" : "unsigned "}secret`, g(e.room), g(e.participant), g(n), t), o = _(a, r), s = i ? _(await i(o), r) : _(r);
	try {
		let { enc: e, context: n } = await Tb(ax, Cb, t, a);
		return _(e, await n.seal(s));
	} finally {
		for (let e of [o, s]) e.fill(0);
	}
}
// src/lib/e2ee/certifications.ts
var Tx = 5e3, Ex = 6e4, e5 = 6e4, t5 = 1e3, n5 = 15e3, r5 = 3e4, i5 = 3e3, a5 = ({ connector: e }) => e !== void 0 && e.kind !== "viewers", o5 = ({ participant: e, connector: t }) => JSON.stringify([e, t?.key]), s5 = class {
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
		let n = m4(e);
		if (!n.connector || !a5(n)) return null;
		let r = this.checks.get(o5(n));
		if (r && (r.result.state === "invalid" || b(r.credential, e.credential))) return r.done;
		let i = {
			credential: e.credential,
			seenAt: performance.now(),
			wasPresent: t,
			proof: null,
			result: { state: "uncertified" },
			done: Promise.resolve()
		};
		this.checks.set(o5(n), i);
		let { kind: a } = n.connector, { certificate: o } = c4(e.credential);
		return typeof o != "string" || o === "" || !vx.includes(a) ? null : (i.result = r?.result ?? { state: "checking" }, i.done = xx(o, {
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
		let a = x(t.certificate.key), o = async (e) => {
			if (!e) return null;
			let i = await Cx(t, e, e.clockAtZero + n, r);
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
				k("KMS roots unavailable", l(t).code), this.request?.trust === r && performance.now() - n < t5 && (this.request = null), e(null);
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
	id: c3(e) ?? "",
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
			if (!o) throw new c("connector_uncertified");
			return wx(o, t, n, (e) => i.sign(e));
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
			let { participant: t } = e.owner, r = this.history.map((t) => t.find((t) => t.report.mid === e.report.mid && ee(t.owner, e.owner))), a = (e) => r.slice(-10).reduce((t, n) => t + (n?.report[e] ?? 0), 0), o = JSON.stringify([
				e.report.mid,
				t,
				e.owner.source
			]), s = i.get(o) ?? n, c = r.length === y5 && r.every((e) => e && S5(e));
			c && this.suspicions.set(o, s);
			let l = c && this.confirmSuspicion(n - s);
			return l && !this.undecryptable.some((t) => ee(t, e.owner)) && this.undecryptable.push(e.owner), [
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
		return this.undecryptable = e.filter((e) => !this.history.at(-1)?.some((t) => ee(t.owner, e) && t.report.decrypted > 0)), e.map((e) => e.participant).filter((e) => !this.undecryptable.some((t) => t.participant === e));
	}
	confirmSuspicion(e) {
		return this.needsSignalingCheck ||= e < v5, e >= v5;
	}
	ageMismatches(e, t, n) {
		this.mismatches = this.mismatches.filter((t) => t.quietReports++ < p5 && e(t.mid).some((e) => ee(e, t.owner))), ++this.reportsSinceSuspect > _5 && (this.unansweredWhileSuspect = 0), n && this.reportsSinceSuspect <= p5 && t > this.unansweredSeen && this.unansweredWhileSuspect++, this.unansweredSeen = t;
	}
	confirmMismatch({ report: { mid: e }, owner: t }, n) {
		let r = this.mismatches.find((n) => n.mid === e && ee(n.owner, t));
		return r || this.mismatches.push(r = {
			mid: e,
			owner: t,
			reports: 0,
			quietReports: 0
		}), r.quietReports = 0, ++r.reports < g5 ? !1 : (this.reportsSinceSuspect = 0, r.since ??= n, this.confirmSuspicion(Math.max(n - r.since, this.unansweredWhileSuspect)));
	}
}, S5 = ({ report: e, owner: t }) => t.connected && e.undecryptable > 0 && e.decrypted + e.plaintext === 0, C5 = ({ report: e }) => e.undecryptable + e.forged > 0 && e.decrypted + e.plaintext === 0;
function w5({ report: { origin: e }, owner: t }) {
	return e !== null && !ee(e, t);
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
	r && (o.ath = x(await w(g(r)))), i && (o.nonce = i);
	let s = [{
		typ: "dpop+jwt",
		alg: e.jwk.kty === "EC" ? "ES256" : "EdDSA",
		jwk: e.jwk
	}, o].map((e) => x(g(JSON.stringify(e)))).join(".");
	return `${s}.${x(await t7(e, g(s)))}`;
}
function r7() {
	return x(crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(18)));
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
var { subtle: a7 } = crypto, o7 = ({ room: e, participant: t, signatureKey: n }) => _(g("sotto e2ee 1 leaf"), v(0, 1), y(g(e)), y(g(t)), y(n));
async function s7(e, t, n) {
	return {
		attestation: t,
		key: e.jwk,
		signature: x(await t7(e, o7(n)))
	};
}
async function c7(e, t, n) {
	try {
		let { attestation: r, key: i, signature: a } = e, o = await l7(r, n), s = u7(i);
		if (!o || o.jkt !== x(await w(g(JSON.stringify(s))))) return null;
		if (s.kty !== "EC") return await c1(S(s.x), o7(t), S(a)) ? o : null;
		let c = {
			name: "ECDSA",
			namedCurve: "P-256",
			hash: "SHA-256"
		}, l = await a7.importKey("jwk", s, c, !1, ["verify"]);
		return await a7.verify(c, l, S(a), o7(t)) ? o : null;
	} catch {
		return null;
	}
}
async function l7(e, t) {
	let [n, r = "", i = "", ...a] = e.split(".");
	if (n !== "sa1" || a.length > 0) return null;
	for (let e of t) if (await c1(e, g(`${n}.${r}`), S(i))) return JSON.parse(new TextDecoder().decode(S(r)));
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
			participant: f4(e.credential).participant
		}));
		this.noteJoins("group", t.map((e) => e.participant));
		let n = this.checks;
		this.checks = /* @__PURE__ */ new Map();
		for (let { participant: e, credential: r, signatureKey: i } of t) {
			let t = c4(r).identity;
			if (t === void 0) continue;
			let a = n.get(e);
			a && b(a.leaf.signatureKey, i) && b(a.credential, r) || (a = {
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
				for (let e of this.pending) e.result = await this.verify(e), this.pending.delete(e);
				this.retryMs = f7;
			} catch (e) {
				let { code: t } = l(e);
				k("identity service unavailable", t), this.service = t === "identity_changed" || t === "untrusted" ? "mismatch" : "unreachable", this.markPendingUnverified(), this.pending.size > 0 && this.scheduleRetry();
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
			name: u4(i.name),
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
		return [...new Map(this.epochs.flatMap(({ members: e }) => [...e])).values()];
	}
	listShown(e) {
		let t = this.list();
		return e && t.every(({ participant: e }) => this.beforeOff.has(e)) ? [] : (this.beforeOff = new Set(e ? [] : t.map(({ participant: e }) => e)), t);
	}
}, _7 = (e, t) => [...e.values()].filter((e) => !t.has(e.participant));
function v7(e, t, n = !1) {
	let r = t.connector && !i3(t) && {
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
var y7 = 32, b7 = g("sottovl2"), x7 = 32, S7 = 16, C7 = 12, w7 = 16384, T7 = (e) => /^vl_[\w-]{43}$/.test(e), E7 = (e) => crypto.subtle.importKey("raw", e, "AES-GCM", !1, ["encrypt", "decrypt"]).finally(() => e.fill(0));
async function e9(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(C7));
	return _(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: t
	}, e, n)));
}
async function t9(e, t, n) {
	return new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: n.slice(0, C7),
		additionalData: t
	}, e, n.slice(C7)));
}
var n9 = class e {
	token;
	id;
	room;
	wrappingKey;
	constructor(e, t, n, r) {
		this.room = e, this.token = t, this.id = n, this.wrappingKey = r;
	}
	static async parse(t, n) {
		let r = S(n);
		return r.length === 48 ? e.import("", r) : (await r9.parse(t, n)).access;
	}
	static async import(t, n) {
		let r = `vl1.${x(n.slice(0, x7))}`, i = `vl_${x(new Uint8Array(await crypto.subtle.digest("SHA-256", g(r))))}`;
		return new e(t, r, i, await E7(n.slice(x7)));
	}
	async wrap({ epoch: e, baseKey: t, senders: n }) {
		let r = w7, i = _(t, ...[...n].sort(([e], [t]) => e - t).flatMap(([e, t]) => {
			r -= g(t).length;
			let n = g(r < 0 ? "" : t);
			return [
				v(e, 2),
				v(n.length, 2),
				n
			];
		}));
		t.fill(0);
		let a = await e9(this.wrappingKey, this.bindEpoch(e), i);
		return i.fill(0), x(_(v(e, 4), a));
	}
	async unwrap(e) {
		let t = i9(e), n = await t9(this.wrappingKey, this.bindEpoch(t), S(e).slice(4)), r = new E(n), i = r.take(S7), a = /* @__PURE__ */ new Map();
		for (; r.left > 0;) a.set(r.integer(2), u4(new TextDecoder().decode(r.bytes16())));
		return n.fill(0), {
			epoch: t,
			baseKey: i,
			senders: a
		};
	}
	bindEpoch(e) {
		return _(v(e, 4), g(this.id), g(this.room));
	}
}, r9 = class e {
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
		let r = crypto.getRandomValues(new Uint8Array(y7));
		return n === 2 && r.set(b7), e.parse(t, x(r));
	}
	static async parse(t, n) {
		let r = S(n);
		if (r.length !== y7 || x(r) !== n) throw Error("e2ee: the secret of the viewer link is incomplete");
		let i = await crypto.subtle.importKey("raw", r, "HKDF", !1, ["deriveBits"]), a = async (e, n) => new Uint8Array(await crypto.subtle.deriveBits({
			name: "HKDF",
			hash: "SHA-256",
			salt: g(t),
			info: g(e)
		}, i, 8 * n)), o = b7.every((e, t) => r[t] === e), s = _(await a("sotto viewer link 1 token", x7), await a(o ? "sotto viewer link 2 key" : "sotto viewer link 1 key", S7));
		return new e(n, await n9.import(o ? "" : t, s), o ? x(s) : "");
	}
	static async open(t, n, r) {
		return e.parse(t, x(await t9(await E7(n), /* @__PURE__ */ new Uint8Array(), S(r))));
	}
	async seal(e) {
		return x(await e9(await E7(e), /* @__PURE__ */ new Uint8Array(), S(this.text)));
	}
	formatPath(e) {
		let t = `r_${e.replaceAll("-", "").slice(0, 16)}`;
		return this.keyV2 ? `/watch/${t}#key=${this.keyV2}` : `/watch/${e}#key=${this.text}`;
	}
}, i9 = (e) => new E(S(e)).integer(4), 
// src/lib/e2ee/viewerleaf.ts
a9 = ({ participant: e, connector: t }) => t?.kind === "viewers" || T7(e), o9 = (e) => p4(e, "viewers") || ["recorder", "viewers"].includes(m4(e).connector?.kind ?? "");
async function s9(e, t, n, r, i) {
	if (!i || n.link !== i) return { active: !1 };
	let a = t.leaves.map((e) => ({
		...e,
		member: m4(e)
	})), o = a.filter(({ index: e, member: r }) => e === t.ownLeaf || n.keep.includes(r.participant));
	if (!o.every(o9)) return { active: !1 };
	let s = a.find(({ member: e }) => e.participant === i && o.some((t) => t.member.participant === e.connector?.admittedBy));
	if (s) return {
		active: !0,
		keptLeaf: s.index
	};
	let c = await e.newApplicant(async () => g(JSON.stringify({
		participant: i,
		name: "Viewers",
		connector: "viewers",
		admittedBy: r
	})));
	return c.erase(), {
		active: !0,
		added: {
			keyPackage: c.keyPackage,
			member: m4(await e.inspect(c.keyPackage))
		}
	};
}
// src/lib/e2ee/membership.ts
var c9 = 4096, l9 = class extends Error {
	kind;
	member;
	constructor(e, t, n = "") {
		super(t), this.member = n, this.kind = e;
	}
}, u9 = class {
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
		return this.leave(), this.applicant = this.lastApplicant = await (this.lastApplicant?.renew() ?? this.mls.newApplicant(async (e) => d4(this.self, await this.hooks.prove(e)))), x(this.applicant.keyPackage);
	}
	async commit(e, t = "") {
		this.checkOrder(e.epoch);
		let n = e.create ? await this.applicant?.createGroup(s4({
			room: this.room,
			pin: this.hooks.pin(),
			epochOffset: e.epoch - 1
		})) : this.entered?.mls;
		if (!n || !e.create && e.epoch !== this.lastEpoch + 1) throw new l9("handshake", "the task does not fit the group");
		let r = f9(n), i = await s9(this.mls, n, e, this.self.participant, t);
		i.added && this.sponsored.set(t, i.added.member.connector?.key ?? "");
		let a = new Set(e.keep), o = [...r].filter(([e, t]) => !(a9(t) ? e === i.keptLeaf : e === n.ownLeaf || a.has(t.participant))).map(([e]) => e), s = new Set([...r].filter(([e]) => !o.includes(e)).map(([, e]) => e.participant)), c = (e) => n.commit(o, [...i.added ? [i.added.keyPackage] : [], ...e.map((e) => S(e.keyPackage))]), l = [];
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
		for (let e of d) this.signatureKeys.set(f4(e.credential).participant, e.signatureKey);
		return {
			...u,
			invited: d.map(m4),
			refused: e.add.filter((e) => !l.includes(e)).map((e) => e.participant)
		};
	}
	async applyCommit(e, t) {
		this.checkOrder(e);
		let { pending: n } = this;
		if (n && x(n.commit) === t) return this.pending = null, this.enter(e, n.next);
		if (!this.entered) throw new l9("handshake", "a commit arrived outside the group");
		return this.enter(e, await this.entered.mls.process(S(t)));
	}
	async applyWelcome(e, t) {
		if (this.checkOrder(e), !this.applicant) throw new l9("handshake", "a Welcome arrived without a KeyPackage");
		return this.enter(e, await this.applicant.join(S(t)));
	}
	leave() {
		this.entered?.mls.erase(), this.pending?.next.erase(), this.applicant?.erase(), this.applicant = this.entered = this.pending = null;
	}
	checkOrder(e) {
		if (e <= this.lastEpoch) throw new l9("rollback", `epoch ${e} does not follow epoch ${this.lastEpoch}`);
	}
	async isAcceptable({ participant: e, keyPackage: t }, n) {
		try {
			let r = await this.mls.inspect(S(t)), i = m4(r);
			return a9(i) || n && !o9(r) || (this.isImpostor(r) && this.hooks.refusedImpostor(i), i.participant !== e || this.isImpostor(r) || !await this.hooks.mayAdd(i, r)) ? !1 : (i.connector && this.sponsored.set(e, i.connector.key), !0);
		} catch {
			return !1;
		}
	}
	isImpostor({ credential: e, signatureKey: t }) {
		let { participant: n } = f4(e), r = this.signatureKeys.get(n);
		return r !== void 0 && !T7(n) && !b(r, t);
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
			let t = new E(e), n = t.take(t4.length), r = t.integer(1), i = Object.keys(n4).find((e) => n4[e] === r);
			if (!b(n, t4) || i === void 0) throw Error("e2ee: unknown kind of group");
			let a = t.integer(4);
			return t.take(16), {
				pin: i,
				epochOffset: a,
				room: new TextDecoder().decode(t.take(t.left))
			};
		}(t.groupId);
		if (e3(r, this.hooks.pin())) throw new l9("downgrade", "the group is weaker than the meeting requires");
		if (this.checkOrder(i + t.epoch), n !== this.room || r !== this.hooks.pin() || e !== i + t.epoch) throw new l9("handshake", "the group is of another room, policy or epoch");
		let a = t.leaves.find((e) => this.isImpostor(e));
		if (a) throw new l9("impostor", "a participant has another signature key", f4(a.credential).name);
		let o = {
			number: e,
			mls: t,
			members: f9(t)
		};
		if (d9(this.entered, o, r), !function(e) {
			let t = e.filter(a9);
			return t.length <= 1 && t.every(({ participant: t, connector: n }) => T7(t) && n?.kind === "viewers" && e.some((e) => e.participant === n.admittedBy && !e.connector));
		}([...o.members.values()])) throw new l9("connector", "the leaf of a viewer link is invalid");
		for (let { participant: e, connector: t } of o.members.values()) if (t?.admittedBy === this.self.participant && this.sponsored.get(e) !== t.key) throw new l9("connector", "a connector names this client, which did not add it");
		for (let e of t.leaves) this.signatureKeys.set(f4(e.credential).participant, e.signatureKey);
		return this.leave(), this.entered = o, this.lastEpoch = e, o;
	}
};
function d9(e, { mls: t, members: n }, r) {
	let i = t.committer === null ? void 0 : n.get(t.committer);
	for (let [t, { participant: a, connector: o }] of n) {
		if (!o) continue;
		if (r === "zero-trust") throw new l9("downgrade", "a Zero-Trust group has a connector");
		let n = e?.members.get(t), s = n?.participant !== a || n.connector?.key !== o.key;
		if (i && (i.connector || s && i.participant !== o.admittedBy)) throw new l9("connector", "a connector commits, or was added by another member than its host");
	}
}
function f9({ leaves: e }) {
	let t = new Map(e.map((e) => [e.index, m4(e)]));
	if (new Set([...t.values()].map((e) => e.participant)).size < t.size) throw new l9("hidden", "two leaves name one participant");
	if (e.some((e) => e.index >= c9)) throw new l9("handshake", "the group is too large");
	return t;
}
// src/lib/wire.ts
var p9 = "sotto.v1", m9 = {
	frameBytes: 65536,
	chatBytes: 2048,
	nameChars: 64,
	publications: 8,
	tracksPerRequest: 64,
	viewPixels: 16384
}, 
// src/lib/e2ee/messages.ts
h9 = 4096, g9 = class {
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
			name: u4(String(n.name ?? ""))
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
		if (await this.hooks.sendEpoch() !== null) throw new c("forbidden", "the meeting is encrypted, and the request has plaintext");
	}
	acceptsPlaintext(e) {
		return this.hooks.plaintextAllowed(e);
	}
	async seal(e, t, n) {
		let r = await this.hooks.sendEpoch();
		if (r === null) return { text: t };
		if (g(t).length > m9.chatBytes) throw new c("too_large");
		if (l4(t) !== t || t.trim() === "") throw new c("bad_request", "the text is empty or has control characters");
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
		}), null) : (this.nonces.set(a.nonce, n ?? ""), this.nonces.size > h9 && this.nonces.delete(this.nonces.keys().next().value ?? ""), {
			...a.fields,
			text: l4(o.slice(0, m9.chatBytes))
		});
	}
}, 
// src/lib/e2ee/rosterwatch.ts
_9 = 15e3, v9 = 2e3, y9 = .25, b9 = 5e3, x9 = ({ connector: e }) => e?.kind !== "viewers", S9 = class {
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
		return !!t && !this.listed.has(e.participant) && this.isCharged(t) && t.graceUsedMs > b9 && this.isExcused(e);
	}
	locate(e, t) {
		let { participant: n, connector: r } = e;
		if (!x9(e)) return "here";
		if (!r && this.services.has(n)) return "unlisted";
		if (this.listed.has(n)) return "here";
		this.chargeGrace(t), this.accounts.has(n) || this.accounts.set(n, {
			departed: !1,
			graceUsedMs: t - this.breakoutsSeenAt <= _9 ? 0 : 1e400
		});
		let { departed: i, graceUsedMs: a } = this.accounts.get(n);
		return a > _9 ? "unlisted" : i ? "leaving" : "elsewhere";
	}
	isExcused({ participant: e, connector: t }) {
		let n = this.accounts.get(e);
		return !n || !t && this.services.has(e) ? !1 : n.graceUsedMs - (n.stalledMs ?? 0) <= _9;
	}
	isCharged({ departed: e }) {
		return !this.sendsNoCiphertext && (e || !this.breakoutsOpen);
	}
	chargeGrace(e) {
		let t = e - this.chargedAt;
		if (this.breakoutsOpen && (this.breakoutsSeenAt = e), t <= 0) return;
		this.chargedAt = e;
		let n = this.signaling === "interrupted" ? 0 : this.isBusy || this.signaling === "late" ? y9 : 1;
		for (let [e, r] of this.accounts) this.listed.has(e) ? r.graceUsedMs = Math.max(0, Math.min(r.graceUsedMs, _9) - t) : this.isCharged(r) ? (r.graceUsedMs += t, r.stalledMs = (r.stalledMs ?? 0) + t - Math.min(t, v9) * n) : this.breakoutsOpen && !r.departed && r.graceUsedMs > _9 && r.graceUsedMs - (r.stalledMs ?? 0) <= _9 && (r.stalledMs = (r.stalledMs ?? 0) - (r.graceUsedMs - _9), r.graceUsedMs = _9);
	}
}, 
// src/lib/e2ee/signalingcheck.ts
C9 = 1e4, w9 = class {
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
			setTimeout(() => e(!1), C9), this.request("ping", {}).then(() => e(!0), () => void 0);
		}).then(async (e) => {
			await this.settle(), e || this.unanswered++, this.completed++, this.isRunning = !1;
		}).catch(() => void 0));
	}
}, 
// src/lib/e2ee/textchannel.ts
T9 = class {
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
		}).catch((e) => k("message dropped", String(e)));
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
				if (!t) throw new c("not_found");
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
E9 = 5e3, eS = 1e3, tS = class {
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
		r && (clearTimeout(this.drainTimer), this.drainTimer = void 0, this.acceptsPlaintext = !0, this.consent.requirePlaintext(n.map((e) => e.kind)), await this.frames.acceptPlaintext(!0)), this.sendsPlaintext && (this.sendEpoch = Math.max(this.sendEpoch, t)), e === "execute" && (this.sendsPlaintext = r, this.sendEpoch = Math.max(this.sendEpoch, t), !r && this.acceptsPlaintext && (this.drainTimer ??= setTimeout(() => void this.endPlaintext().then(this.changed), eS))), !r && !this.sendsPlaintext && this.consent.requirePlaintext(null), await this.applySendMode();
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
		}, E9);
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
nS = 75e3, rS = /* @__PURE__ */ new Uint8Array(), iS = (e) => e.exportSecret("sotto viewer link 1", rS, 16), aS = (e) => [...e?.members.values() ?? []].find(a9)?.participant, oS = class {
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
	async revoke(e = aS(this.hooks.currentEpoch()) ?? this.heldId) {
		if (!e) return;
		await this.hooks.request("viewerLink", {
			link: e,
			revoke: !0
		}), this.revoked.add(e), this.secret?.id === e && (this.secret = null);
		let t = () => this.hooks.currentEpoch() !== null && aS(this.hooks.currentEpoch()) !== e;
		if (await this.hooks.waitFor(t), !t()) throw new c("viewer_link_stays");
	}
	hasRevoked(e) {
		return this.revoked.has(e);
	}
	handle(e) {
		e.type === "left" && T7(e.participant) && (this.endedId = e.participant), e.type === "closing" && (this.isInterrupted = this.keepUntil === 1e400 && this.heldId !== this.endedId);
	}
	async wrapKeys(e, t) {
		let { secret: n } = this, r = t.leaves.map((e) => [e.index, m4(e)]);
		if (!n || !r.some(([, e]) => e.participant === n.id)) return {};
		let i = new Map(r.filter(([, e]) => !a9(e)).map(([e, { name: t }]) => [e, t]));
		return {
			viewerKey: await n.access.wrap({
				epoch: e,
				baseKey: await t.exportSecret("SFrame 1.0 Base Key", rS, 16),
				senders: i
			}),
			linkSecret: await n.seal(await iS(t))
		};
	}
	async enter(e, t, n = "") {
		let r = aS(e);
		if (r === void 0 || r !== this.secret?.id) {
			if (this.keepUntil === 1e400 && (this.keepUntil = t ? 0 : Date.now() + nS), r === void 0 || this.revoked.has(r)) return;
			let i = await r9.open(this.room, await iS(e.mls), n).catch(() => null);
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
			if (sessionStorage.removeItem(this.storageKey), !t || (this.secret = await r9.parse(this.room, t), this.keepUntil = Number(n) || 0, this.isResumed = e && r === "true" && this.heldId !== "", !this.isResumed)) return;
			this.keepUntil = Date.now() + nS, this.hooks.request("viewerLink", { link: this.heldId }).catch(() => this.isResumed = !1);
		} catch {}
	}
	close() {
		let { heldId: e, secret: t, storageKey: n } = this;
		if (this.secret = null, e && t) try {
			let e = `${t.text} ${Math.min(this.keepUntil, Date.now() + nS)} ${this.isInterrupted}`;
			sessionStorage.setItem(n, e), setTimeout(() => sessionStorage.getItem(n) === e && sessionStorage.removeItem(n), nS);
		} catch {}
	}
	get storageKey() {
		return `sotto.viewerLink.${this.room}`;
	}
	async findOrCreate() {
		let { hooks: e } = this, t = () => this.heldId !== "" && aS(e.currentEpoch()) === this.heldId;
		if (await e.waitFor(() => e.status().mode === "fallback" || e.currentEpoch() !== null), await e.waitFor(() => !this.isResumed || this.heldId === ""), aS(e.currentEpoch()) === void 0 && (this.checkGroup(), await this.requestLink(), await e.waitFor(() => t() || e.currentEpoch()?.mls.leaves.every(o9) === !1)), t() && this.secret) return this.secret.formatPath(this.room);
		throw this.heldId && await this.revoke(this.heldId).catch(() => void 0), this.checkGroup(), new c("viewer_link_pending");
	}
	async requestLink() {
		let e = await r9.generate(this.room, this.version);
		aS(this.hooks.currentEpoch()) === void 0 && (this.secret = e, this.keepUntil = Date.now() + nS, await this.hooks.request("viewerLink", { link: e.id }).catch((t) => {
			if (l(t).code !== "conflict" || this.hooks.status().mode === "fallback") throw this.secret === e && (this.secret = null), t;
		}));
	}
	checkGroup() {
		let { pin: e, mode: t } = this.hooks.status(), n = this.hooks.currentEpoch();
		if (e === "zero-trust") throw new c("viewer_link_zero_trust");
		if (t === "fallback") throw new c("viewer_link_unencrypted");
		if (!n) throw new c("viewer_link_pending");
		if (!n.mls.leaves.every(o9)) throw new c("viewer_link_outdated");
	}
}, 
// src/lib/e2ee/session.ts
sS = 6e4, cS = 15e3, lS = 5e3, uS = 1e3, dS = [
	"policy",
	"client",
	"whip",
	"whep",
	"recording",
	"telephone"
], fS = /* @__PURE__ */ new Uint8Array(), pS = (e) => e.exportSecret("sotto chat history 1", fS, 16), mS = class {
	frames;
	text;
	consent;
	streaming;
	telephones;
	connectors;
	viewerLinks;
	chatKeys = new x6();
	store;
	hooks;
	membership;
	transitions;
	identities;
	alarmReporter;
	rosterWatch = new S9();
	keyHolders = new g7();
	shownHolders = "[]";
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
		this.store = t, this.hooks = r, this.alarmReporter = new m6(r.request), this.consent = new T2(a, "recorder"), this.streaming = new T2(a, "streaming"), this.telephones = new e4(a), this.frames = e.createFrames({
			report: (e) => this.checkFrames(e),
			videoChanged: () => t.dispatch({ type: "receivers" }),
			unencryptable: r.unencryptable,
			failed: r.workerFailed
		}), this.signalingCheck = new w9(r.request, () => this.queue.then(() => this.frames.confirmTransforms())), this.transitions = new tS(this.frames, r.sendConsent, () => this.publish()), r.sendConsent.onChange(() => void this.transitions.applySendMode()), this.identities = new h7(r.identity, i, () => this.enqueue(async () => {})), this.connectors = new f5(i, a, {
			identity: r.identity,
			sendConsent: r.sendConsent,
			alarm: (e) => this.alarm(e),
			changed: () => this.enqueue(async () => {}),
			remove: (e) => this.send(r.request("moderate", {
				action: "remove",
				participant: e
			})),
			withEpoch: (e) => this.withEpoch(e)
		}), this.membership = new u9(e.mls, i, {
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
		}), this.viewerLinks = new oS(n, {
			request: r.request,
			currentEpoch: () => this.membership.current,
			status: () => t.get().encryption,
			waitFor: (e) => this.waitFor(e),
			alarm: (e) => this.alarm(e)
		});
		let s = new g9(this.chatKeys, {
			sendEpoch: (e) => this.chatEpoch(e === "whiteboard" && t.get().encryption.policy !== "off"),
			keysSettled: () => this.waitFor(() => this.membership.current !== null),
			plaintextAllowed: async (e) => (await this.queue, this.pin === "" && (!e || this.transitions.mode === "fallback")),
			alarm: (e) => this.alarm(e)
		});
		this.text = new T9(s, r.request, () => t.get());
	}
	start(e) {
		this.rosterTimer = setInterval(() => {
			this.checkRoster(), this.checkSignaling();
		}, uS), this.followSlots(), this.noteRoster(), this.enqueue(() => this.follow(e));
		let { role: t, me: n, people: r } = this.store.get();
		this.enqueue(() => this.viewerLinks.restore(t === "host" && !r.some((e) => e.broadcast || e.role === "host" && e.id !== n && u6(e)))), this.enqueue(() => this.offerKeyPackage());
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
				}), setTimeout(() => this.enqueue(() => this.offerKeyPackage()), lS);
		}
	}
	exportKey(e) {
		return this.withEpoch(async (t) => {
			let { encryption: n, consent: r } = this.store.get();
			if (n.paused || this.isCatchingUp) throw new c("e2ee_no_key");
			if (r.pending.some(({ topic: e }) => e === "uncertified")) throw new c("e2ee_consent");
			return {
				epoch: t.number,
				key: await t.mls.exportSecret("sotto application 1", g(e), 32)
			};
		});
	}
	async withEpoch(e) {
		await this.waitFor(() => this.membership.current !== null);
		let t = this.queue.then(() => {
			let t = this.membership.current;
			if (!t) throw new c("e2ee_no_key");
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
			k("e2ee failed", String(e)), this.alarm(e instanceof l9 ? {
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
		e.catch((e) => k("e2ee request refused", l(e).code));
	}
	async follow(e) {
		if (await this.raisePin(n3(e)), e.epoch < (this.state?.epoch ?? 0)) throw new l9("rollback", `the state names epoch ${e.epoch}`);
		(e3(n3(e), this.pin) || this.pin !== "" && e.fallback.length > 0) && this.alarm({
			kind: "downgrade",
			name: ""
		}), this.state = this.pin === "" ? {
			...e,
			fallback: hS(e)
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
		e3(this.pin, e) && (this.update({ set: { pin: e } }), await this.transitions.endPlaintext());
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
		}).catch((e) => this.closed || this.hooks.failed(`e2ee.key: ${l(e).code}`));
	}
	async commit(e) {
		let { commit: t, welcome: n, next: r, refused: i, invited: a } = await this.membership.commit(e, this.viewerLinks.heldId);
		this.logChanges(this.keyHolders.invite(a), []);
		let o = i.filter((e) => this.connectors.isDeferred(e)), s = {
			commit: x(t),
			welcome: n ? x(n) : "",
			chatKeys: n && !e.omitChatKeys ? await this.chatKeys.wrap(await pS(r)) : ""
		}, c = await this.viewerLinks.wrapKeys(e.epoch, r);
		for (let t = !0; t;) {
			let n = { ...s }, r = sS - (c.viewerKey?.length ?? 0);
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
			throw t instanceof l9 && t.kind === "rollback" || this.send(this.hooks.request("e2ee.reset", { epoch: e })), t;
		}), { mls: o, members: s } = a;
		this.identities.noteLeaves(o.leaves);
		let c = this.connectors.certifications.verify(o.leaves, this.lastEpoch === 0);
		!i && this.store.get().encryption.log.length > 0 && this.update({ log: [{
			at: Date.now(),
			kind: "restarted",
			name: ""
		}] });
		let { added: l, removed: u } = this.keyHolders.enter(e, s.values());
		this.telephones.noteEpoch(s.values(), performance.now()), this.lastEpoch = e, this.logChanges(l, u), await c, this.connectors.certifications.retain(this.keyHolders.list()), this.checkRoster(), this.chatKeys.add(e, await o.exportSecret("sotto chat 1", fS, 16)), n && await this.chatKeys.unwrap(await pS(o), n, e).catch(() => this.alarm({
			kind: "message",
			name: ""
		})), await this.hooks.entered?.(a, (e) => this.alarm(e)), await this.viewerLinks.enter(a, i, r), await this.frames.addEpoch({
			epoch: e,
			ownLeaf: o.ownLeaf,
			baseKey: await o.exportSecret("SFrame 1.0 Base Key", fS, 16),
			senders: new Map([...s].map(([e, t]) => [e, t.participant]))
		}), k("e2ee epoch", e), await this.transitions.entered(e);
	}
	logChanges(e, t) {
		let n = (e) => ["elsewhere", "unlisted"].includes(this.rosterWatch.locate(e, performance.now()));
		this.update({ log: [...t.map((e) => v7("removed", e)), ...e.map((e) => v7("added", e, n(e)))] }), this.checkRoster();
	}
	async chatEpoch(e) {
		await this.waitFor(() => this.inFallback || this.membership.current !== null);
		let { holds: t, allowsPlaintext: n } = this.hooks.sendConsent;
		if (t || this.inFallback && !n) throw new c("e2ee_consent");
		if (this.inFallback && !e) return null;
		this.checkRoster();
		let r = this.membership.current;
		if (!r || this.isCatchingUp || this.store.get().encryption.paused) throw new c("e2ee_no_key");
		return r.number;
	}
	async waitFor(e) {
		let t = performance.now() + cS;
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
			...t !== "fallback" && { causes: [] },
			code: e ? function(e) {
				let t = new E(e);
				return Array.from({ length: 6 }, () => String(t.integer(5) % 1e5).padStart(5, "0")).join(" ");
			}(e.mls.authenticator) : "",
			members: [...e?.members.values() ?? []].map((e) => this.describe(e)),
			identityService: this.identities.service
		} });
		for (let e of this.waiting.splice(0)) e();
		this.hasStarted || t === "starting" || this.closed || (this.hasStarted = !0, this.hooks.started());
	}
	alarm(e) {
		k("e2ee alarm", e.kind), this.update({ alarm: e }), this.closed || this.alarmReporter.report(e.kind, performance.now());
	}
	update(e) {
		this.closed || this.store.dispatch({
			type: "encryption",
			update: e
		});
	}
};
function hS({ fallback: e }) {
	return Array.from(e.slice(0, 16), (e) => ({
		kind: dS.find((t) => t === e?.kind) ?? "policy",
		name: typeof e?.name == "string" ? e.name : ""
	}));
}
// src/lib/meeting/earlysocket.ts
var gS = [p9, "sotto.keepalive"], _S, 
// src/lib/meeting/keepalive.ts
vS = 200, yS = 6, bS = 2e4, xS = [
	150,
	300,
	1500,
	3500
], SS = 6e3, CS = class {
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
		return Math.min((xS[e] ?? 1e400) + 2 * this.openMs, SS);
	}
	restart(e) {
		this.stop(), this.keepsSocket = void 0, this.intervalMs <= 0 || (this.seen = !0, this.doublings > 0 && Date.now() - this.changedAt > bS && this.adjustTolerance(-1), this.timer = setTimeout(() => {
			this.timer = setTimeout(() => {
				k("keepalive overdue"), this.adjustTolerance(1), this.openSpare(0);
			}, vS * 2 ** this.doublings - vS / 2 + e);
		}, this.intervalMs + vS / 2));
	}
	expectFrame(e, t) {
		this.intervalMs > 0 || (this.keepsSocket = t, this.spare || (this.stop(), this.timer = setTimeout(() => this.openSpare(0), e)));
	}
	stop() {
		clearTimeout(this.timer), this.spare?.close(1e3), this.spare = null;
	}
	adjustTolerance(e) {
		this.doublings = Math.min(this.doublings + e, yS), this.changedAt = Date.now();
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
// src/lib/meeting/signaling.ts
wS = /* @__PURE__ */ new Map([
	[4001, "replaced"],
	[1008, "refused"],
	[4003, "removed"],
	[4004, "expired"],
	[1001, "expired"]
]), TS = 6e3, ES = 15e3, eC = 10, tC = 3, nC = [1500, 3500], rC = 3e3, iC = 200, aC = 2e3, oC = 2e3, sC = 1e3, cC = [0, 100], lC = 5e3, uC = 64, dC = [
	300,
	1e3,
	2e3,
	4e3
], fC = /* @__PURE__ */ new Set([
	"network",
	"internal",
	"rate_limited",
	"too_many",
	"unavailable"
]), pC = [1012, 4005];
function mC(e, t) {
	let n = dC[Math.min(e, dC.length - 1)] ?? 0;
	return Math.round(n * (.8 + .4 * t()));
}
function hC(e, t) {
	let n = cC[e];
	return n === void 0 ? mC(e - cC.length, t) : Math.round(n * (.5 + t()));
}
function gC(e) {
	return e.retryAfterMs > 0 || fC.has(e.code);
}
var _C = class {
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
	resumedAt = -1e400;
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
	keepalive = new CS({
		open: () => new WebSocket(this.url, gS),
		replace: (e) => this.dropped(0, e)
	});
	constructor(e, t, n = Math.random) {
		this.url = e, this.handler = t, this.random = n;
	}
	join(e, t = TS) {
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
					this.seat = e, this.enter();
					try {
						this.handler.joined(e);
					} catch (e) {
						return r(e instanceof c ? e : new c("media", String(e))), this.leave();
					}
					n(e);
				},
				reject: i
			};
			this.pending.set(a, o), this.connect(t, {
				opened: () => this.send(a, o),
				failed: (e) => i(new c("network", "", pC.includes(e) ? 100 : 0))
			});
		});
	}
	request(e, t) {
		return new Promise((n, r) => {
			if (this.state !== "open" && this.state !== "resuming") {
				r(new c("session_gone"));
				return;
			}
			if (this.pending.size >= uC) {
				r(new c("rate_limited"));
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
	probe(e = rC) {
		this.ping(Math.min(this.extendTimeout(e) * 2 ** this.failedProbes, this.heartbeatMs));
	}
	checkPath(e) {
		if (this.state !== "open") return;
		this.probe();
		let t = Math.min(this.roundTripMs, this.keepalive.openMs / tC);
		this.keepalive.expectFrame(iC + 2 * t, e && (async () => await e() ? (this.probeDeadline = 0, this.probe(), !0) : !1));
	}
	extendTimeout(e) {
		return Math.max(e, Math.min(eC * this.roundTripMs, ES));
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
		let e = new c("session_gone"), t = [...this.pending.values()];
		this.pending.clear();
		for (let n of t) n.reject(e);
	}
	connect(e, t, n) {
		n || this.detach(1e3);
		let r = this.state === "joining" ? function(e) {
			let t = _S;
			if (!(t?.socket.url !== e || t.socket.readyState > WebSocket.OPEN)) return _S = void 0, t;
		}(this.url) : void 0, i;
		try {
			i = n ?? r?.socket ?? new WebSocket(this.url, gS);
		} catch {
			t.failed(0);
			return;
		}
		this.socket = i;
		let a = (e, n) => {
			k("ws ended", `${e} ${n}`), this.detach(1e3), this.state === "open" ? this.dropped(n) : t.failed(n);
		}, o = (e) => {
			clearTimeout(this.attemptTimer), this.attemptTimer = setTimeout(() => {
				this.timeouts++, a("timeout", 0);
			}, e);
		}, s = () => {
			o(this.state === "joining" ? ES : this.extendTimeout(TS)), t.opened(i);
		};
		if (i.onmessage = (e) => {
			let t = this.receive(String(e.data));
			t === "" ? this.socket === i && this.state === "open" && this.keepalive.restart(Math.min(this.spreadMs, lC) * this.random()) : a(t, 0);
		}, i.onclose = (e) => a("closed", e.code), n) return s();
		let c = (e) => {
			this.keepalive.addOpenTime(e), this.roundTripMs = e / tC, s();
		};
		if (r && i.readyState === WebSocket.OPEN) return c(r.openMs);
		let l = r?.startedAt ?? Date.now();
		i.onopen = () => c(Date.now() - l), o(e);
	}
	getResumeOpenTimeout() {
		if (!this.keepalive.seen) return this.extendTimeout(nC[this.timeouts] ?? TS);
		let e = this.keepalive.getOpenTimeout(this.timeouts);
		return this.timeouts < cC.length ? e : this.extendTimeout(e);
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
		let n = wS.get(e);
		if (n) return this.end(n);
		if (this.state = "resuming", this.droppedAt = Date.now(), this.timeouts = 0, this.droppedAt - this.resumedAt > sC && (this.attempt = 0), t) return this.handler.status("resuming"), this.resume(t);
		if (this.awaitingTurn = !0, this.spreadMs <= 0 || this.pending.size > 0) return this.hurry();
		this.retryTimer = setTimeout(() => this.hurry(), Math.min(this.spreadMs, lC) * (1 + 7 * this.random()) / 8);
	}
	hurry() {
		this.awaitingTurn && this.state === "resuming" && (this.awaitingTurn = !1, this.handler.status("resuming"), this.retryLater());
	}
	retryLater(e = 0) {
		let t = this.seat;
		if (!t || this.state !== "resuming") return;
		let n = Math.max(e, hC(this.attempt++, this.random));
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
						this.enter(), this.resumedAt = Date.now(), k("signaling resumed", `${this.lastSeq} to ${e.seq}`);
						for (let [e, t] of this.pending) this.send(e, t);
						this.handler.status("open"), this.handler.resumed?.(e);
					},
					reject: (e) => {
						k("resume refused", e.code), this.detach(1e3), e.code === "unavailable" && e.retryAfterMs > 0 && e.retryAfterMs < 1e3 && (this.attempt = Math.min(this.attempt, cC.length)), gC(e) ? this.retryLater(e.retryAfterMs) : this.end("expired");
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
				let t = wS.get(e);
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
				n.reject(new c(e?.code ?? "internal", e?.message, e?.retryAfterMs ?? 0, e?.cause));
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
			this.overdueTimer = void 0, e.some((e) => this.pending.has(e)) && this.probe(oC), this.watchRequests();
		}, aC));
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
}, 
// src/lib/meeting/lobby.ts
vC = 1e4, yC = 4e3, bC = 100, xC = class {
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
		this.end(new c("interrupted"));
	}
	async knock() {
		let e;
		try {
			e = await this.hooks.token();
		} catch (e) {
			return this.again(l(e));
		}
		if (this.ended) return;
		let t = new WebSocket(this.url, p9);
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
		}, t.onmessage = (e) => this.receive(JSON.parse(String(e.data))), t.onclose = () => this.again(new c("network")), this.openTimer = setTimeout(() => this.again(new c("network")), Math.min(yC * 2 ** this.tries, ES)), this.heard = !0, this.beat(t, 2);
	}
	beat(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(() => {
			if (!this.heard) return this.again(new c("network"));
			this.heard = !1, e.readyState === WebSocket.OPEN && e.send(JSON.stringify({
				id: t,
				type: "ping"
			})), this.beat(e, t + 1);
		}, vC);
	}
	receive(e) {
		if (this.heard = !0, e.type === "error") return this.again(new c(e.error.code, e.error.message, e.error.retryAfterMs));
		this.tries = 0, e.type === "knock.ok" && (this.resumeToken = e.resumeToken, this.unencrypted = e.mayJoin ? "host" : e.unencrypted ? "guest" : ""), e.type === "lobby" && (k("lobby", e.state), e.state === "waiting" ? this.hooks.waiting(e.hosted, this.unencrypted) : e.state === "admitted" ? this.end(e.pass ?? "") : this.end(new c(e.state === "closed" ? "room_closed" : e.state === "ended" ? "meeting_ended" : "turned_away")));
	}
	again(e) {
		if (!this.ended) {
			if (this.drop(), e.code === "conflict") return this.end("");
			if (!gC(e) || this.tries >= bC) return this.end(e);
			this.hooks.disconnected(), this.timer = setTimeout(() => void this.knock(), Math.max(e.retryAfterMs, hC(this.tries++, Math.random)));
		}
	}
	end(e) {
		this.ended || (this.ended = !0, this.drop(), e instanceof c ? this.settle.reject(e) : this.settle.resolve(e));
	}
	drop() {
		clearTimeout(this.openTimer), clearTimeout(this.timer);
		let e = this.socket;
		this.socket = null, e && (e.onopen = e.onmessage = e.onclose = null, e.close(1e3));
	}
}, 
// src/lib/meeting/packetwatch.ts
SC = 250, CC = 750, wC = 3, TC = class {
	flow = 0;
	arrivedAt = -1e400;
	stopped = !1;
	counted = 0;
	get hasStopped() {
		return this.stopped;
	}
	update(e, t) {
		let n = t - this.arrivedAt >= CC;
		return e ? (this.flow = n ? 1 : this.flow + 1, this.arrivedAt = t, this.stopped = !1, !1) : !n || this.flow < wC ? !1 : (this.flow = 0, this.stopped = !0);
	}
	async hasReturned(e) {
		let t = this.counted;
		return await EC(e) > t || !this.stopped;
	}
	async watch(e, t) {
		let n = "";
		for (; e.signalingState !== "closed";) {
			let r = [n, this.counted];
			n = e.getReceivers().flatMap((e) => e.getSynchronizationSources?.()[0]?.rtpTimestamp ?? []).join(), this.counted = n === r[0] ? await EC(e) : NaN, this.update(n !== r[0] || this.counted > r[1], performance.now()) && t(), await new Promise((e) => setTimeout(e, SC));
		}
	}
};
async function EC(e) {
	let t = 0;
	return (await e.getStats().catch(() => void 0))?.forEach((e) => {
		e.type === "candidate-pair" && (t += (e.bytesReceived ?? 0) + (e.responsesReceived ?? 0));
	}), t;
}
// src/lib/serveraddress.ts
var ew = 1e3, tw = class {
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
			this.update(t.get(n?.remoteCandidateId ?? "")), await new Promise((e) => setTimeout(e, ew));
		}
	}
	update(e) {
		if (!e || this.stopped.signal.aborted) return;
		let t = this.current;
		this.current = `${e.address ?? ""}:${e.port ?? 0}`, t !== "" && t !== this.current && (k("server address changed", this.current), this.moved());
	}
}, 
// src/lib/meeting/uplink.ts
nw = 2e3, rw = 1e5, iw = .3, aw = 3, ow = 150, sw = 1e4, cw = class {
	congested = 0;
	hold = 30;
	remaining = 0;
	get maxBitrate() {
		return this.remaining > 0 ? sw : void 0;
	}
	update({ availableOutgoingBitrate: e = 1e400, currentRoundTripTime: t = 0 }) {
		this.remaining > 0 ? this.remaining = e > 2 * rw ? 0 : this.remaining - 1 : (this.congested = e < rw && t > iw ? this.congested + 1 : 0, this.congested < aw || (this.congested = 0, this.remaining = this.hold, this.hold = Math.min(2 * this.hold, ow)));
	}
	async watch(e, t, n) {
		for (; e.signalingState !== "closed";) {
			let e = this.maxBitrate, r = [...(await t()?.getStats().catch(() => void 0))?.values() ?? []].find((e) => e.availableOutgoingBitrate !== void 0);
			this.update(r ?? {}), this.maxBitrate !== e && n(), await new Promise((e) => setTimeout(e, nw));
		}
	}
}, 
// src/lib/meeting/peer.ts
lw = 2e3, uw = class {
	pc;
	hooks;
	stream = new MediaStream();
	sections = /* @__PURE__ */ new Map();
	wanted = /* @__PURE__ */ new Map();
	serverAddress;
	audioLimit = new cw();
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
			...t.frames && ue
		}), this.serverAddress = new tw(this.pc, () => t.serverMoved()), this.audioLimit.watch(this.pc, () => this.sender("microphone"), () => void this.after(() => this.limitAudio())), this.watchCamera(), this.pc.oniceconnectionstatechange = () => {
			this.pc.iceConnectionState === "connected" && this.serverAddress.start(), k("ice", this.pc.iceConnectionState), t.iceState(this.pc.iceConnectionState);
		}, this.pc.ontrack = ({ receiver: e, transceiver: n }) => t.frames?.attachReceiver(e, n.mid ?? ""), this.pc.onconnectionstatechange = () => {
			k("connection", this.pc.connectionState), this.pc.connectionState === "connected" && t.iceState("connected"), this.pc.getReceivers()[0]?.transport?.state === "failed" && t.failed();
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
			k("setConfiguration refused", String(e));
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
		e && t && n && n.maxBitrate !== r && (k("audio limit", r ?? "none"), Object.assign(n, { maxBitrate: r }), await e.setParameters(t).catch((e) => k("setParameters refused", String(e))));
	}
	async watchCamera() {
		for (; this.pc.signalingState !== "closed";) {
			let e = this.sender("camera"), [t, n] = e?.track ? e.getParameters().encodings ?? [] : [], r = n && await e?.getStats().catch(() => void 0), i = t && r && _2(r.values(), t);
			i?.height !== this.reducedCamera?.height && (this.reducedCamera = i, this.after(() => this.tune("camera"))), await new Promise((e) => setTimeout(e, lw));
		}
	}
	async tune(e) {
		let t = this.sender(e);
		if (e === "microphone") return this.limitAudio();
		if (!t || e === "screen-audio") return;
		let n = t.getParameters(), r = n.encodings ?? [];
		if (r.length === 0) return;
		let { width: i = 0, height: a = 0 } = this.reducedCamera ?? t.track?.getSettings() ?? {}, o = this.wanted.get(this.sections.get(e)?.track ?? ""), s = g2(e, r.length, {
			width: i,
			height: a
		}, o?.layers, p2.get(t.track), o);
		r.forEach((e, n) => Object.assign(e, s[n], t.track ? {} : { active: !1 }));
		let c = this.hooks.modeFor(e);
		c && r.length === 1 && Object.assign(r[0], { scalabilityMode: c }), e === "screen" && (n.degradationPreference = "maintain-resolution");
		try {
			await t.setParameters(n);
		} catch (e) {
			k("setParameters refused", String(e));
		}
	}
	after(e) {
		let t = this.chain.then(e);
		return this.chain = t.catch(() => void 0), Promise.race([t, this.ended]);
	}
}, 
// src/lib/meeting/recovery.ts
dw = 12e3, fw = 5e3, pw = 2e3, mw = 6, hw = class {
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
				this.wasConnected || this.later(dw);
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
		let t = this.grantedAt + pw - performance.now();
		t > 0 ? setTimeout(() => this.askIf(e), t) : e() && this.ask();
	}
	ask() {
		this.asking || this.stopped || (this.asking = !0, k("ask for ICE restart"), this.hooks.restart().then(() => {
			this.grantedAt = performance.now();
		}, () => void 0).finally(() => {
			this.asking = !1, this.connected || this.later(fw);
		}));
	}
	later(e) {
		clearTimeout(this.timer), this.stopped || (this.timer = setTimeout(() => {
			this.connected || this.stopped || (++this.asks > mw ? (this.stop(), this.hooks.rejoin()) : this.lost());
		}, e));
	}
}, 
// src/lib/meeting/subscriptions.ts
gw = 1e3, _w = class {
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
			for (let e of vw(t)) await this.signaling.request("unsubscribe", { tracks: e });
		}).catch((e) => {
			this.standing ??= Symbol(), this.retryAfter(e);
		});
	}
	requestTracks(e) {
		for (let t of this.requested) e.has(t) || this.requested.delete(t);
		for (let t of vw([...e].filter((e) => !this.requested.has(e)))) {
			for (let e of t) this.requested.add(e);
			this.signaling.request("subscribe", { tracks: t }).catch((e) => {
				for (let e of t) this.requested.delete(e);
				this.retryAfter(e);
			});
		}
	}
	retryAfter(e) {
		let { code: t, retryAfterMs: n } = l(e);
		k("subscribe failed", t), (t === "rate_limited" || t === "internal") && setTimeout(() => this.update(), n || gw);
	}
};
function vw(e) {
	let t = m9.tracksPerRequest;
	return Array.from({ length: Math.ceil(e.length / t) }, (n, r) => e.slice(r * t, (r + 1) * t));
}
// src/lib/meeting/vacancy.ts
var yw = 12e4;
function bw(e, { chatKeys: t, recorded: n, sponsors: r, recordingKey: i }) {
	let a = `vacancy.${e}`, o = [
		Date.now() + yw,
		x(t),
		n,
		r,
		...i ? [i.id, x(i.fileKey)] : []
	].join(" ");
	_y(a, o), setTimeout(() => gy(a) === o && _y(a, ""), yw);
}
// src/lib/meeting/views.ts
var xw = {
	width: 0,
	height: 0,
	pinned: !1
}, Sw = 200, Cw = 1e3, ww = 16, Tw = class {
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
		this.schedule(n ? this.sentAt + Sw - performance.now() : Sw);
	}
	setHiddenByDefault(e) {
		this.isHiddenByDefault = e, this.told.clear(), this.schedule(0);
	}
	close() {
		clearTimeout(this.timer), this.wanted = /* @__PURE__ */ new Map();
	}
	findTold(e) {
		return this.told.get(e) ?? (this.isHiddenByDefault ? Ew(e, xw) : void 0);
	}
	changes() {
		let e = [];
		for (let [t, n] of this.wanted) {
			let r = Ew(t, n), i = this.findTold(t);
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
		for (let t = 0; t < e.length; t += m9.tracksPerRequest) {
			let n = e.slice(t, t + m9.tracksPerRequest);
			for (let e of n) this.told.set(e.track, e);
			this.send(n).catch((e) => this.failed(n, l(e)));
		}
	}
	failed(e, t) {
		if (k("view failed", t.code), t.code !== "session_gone") {
			for (let t of e) this.told.get(t.track) === t && this.told.set(t.track, {
				...t,
				width: -1
			});
			this.schedule(t.retryAfterMs || Cw);
		}
	}
};
function Ew(e, { width: t, height: n, pinned: r }) {
	let i = (e) => Math.min(Math.ceil(e / ww) * ww, m9.viewPixels), a = {
		track: e,
		width: i(t),
		height: i(n)
	};
	return r && (a.pinned = !0), a;
}
// src/lib/meeting/room.ts
var eT = {
	came() {},
	went() {},
	mutedByHost() {},
	wrote() {},
	back() {},
	recordingOver() {},
	raised() {},
	role() {}
}, tT = 1, nT = 4e3, rT = 3e5, iT = 3, aT = /* @__PURE__ */ new Set([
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
]), oT = 6, sT = 2, cT = 5e3, lT = 1500, uT = 500, dT = 600, fT = (e) => new Promise((t) => setTimeout(t, e)), pT = ({ code: e, retryAfterMs: t }) => t > 0 && t < 1e3 && e !== "rate_limited", mT = ({ code: e, retryAfterMs: t }) => t >= 1e3 && [
	"unavailable",
	"too_many",
	"network"
].includes(e), hT = ({ message: e }) => e.includes("database is unavailable"), gT = class {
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
		this.store = e, this.publishing = t, this.sinks = n, this.entry = r, this.hooks = i, this.sendConsent = new S4(e, r.asksConsent);
	}
	get peer() {
		return this.peerNow;
	}
	findVideo({ mid: e, participant: t, kind: n }) {
		let r = !this.encryption || ee(this.encryption.frames.findVideoOrigin(e), {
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
				await this.openSession(i, o > 0 ? ES : void 0), r && this.endCountDown(t);
				return;
			} catch (s) {
				if (t !== this.stay) throw new c("interrupted");
				let u = l(s);
				if (e && mT(u) && hT(u) ? r = u : r && u.code !== "network" && (r = void 0, this.endCountDown(t)), r) await this.countDown(r, !0);
				else if (u.code === "lobby") i = await this.knock();
				else if (pT(u) && a++ < oT) await fT(Math.max(u.retryAfterMs, hC(a, Math.random)));
				else if (e && mT(u)) await this.countDown(u);
				else if (u.code === "network" && Date.now() - n > cT && o++ < sT) k("join timed out");
				else throw s;
			}
			if (t !== this.stay) throw new c("interrupted");
		}
	}
	async countDown(e, t = !1) {
		let n = this.stay, r = Date.now() + e.retryAfterMs * (1 + .2 * Math.random());
		for (let t = r - Date.now(); t > 0 && n === this.stay; t = r - Date.now()) this.store.dispatch({
			type: "retryIn",
			seconds: Math.ceil(t / 1e3),
			awaitsDatabase: hT(e)
		}), await fT(t % 1e3 || 1e3);
		t || this.endCountDown(n);
	}
	endCountDown(e) {
		e === this.stay && this.store.dispatch({
			type: "retryIn",
			seconds: 0
		});
	}
	async knock() {
		let { room: e, name: t } = this.store.get(), n = new xC(this.entry.socket, t, {
			token: () => this.entry.token(e, t),
			e2ee: this.encrypts ? tT : void 0,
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
		if (!globalThis.RTCPeerConnection) throw new c("no_webrtc");
		let n = this.stay, { room: r, name: i } = this.store.get(), a = await this.entry.token(r, i);
		n === this.accountRejoin && n === this.stay && this.hooks.isRevoked?.() && this.over("removed", "signed-out"), n === this.stay && this.publishing.applyToken(a);
		let [o, s] = await Promise.all([this.publishing.publications(), bv()]);
		if (n !== this.stay) throw new c("interrupted");
		if (!s && this.store.get().encryption.pin) throw new c("e2ee_unsupported");
		let u = (e) => this.signaling === d && this.event(e), d = new _C(this.entry.socket, {
			joined: (e) => this.joined(d, e, o, s),
			event: (e) => this.signaling === d && (this.encryption?.text ?? this.plain)?.receive(e, u),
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
				e2ee: tT,
				features: [
					...o4,
					"call-resumption",
					"recording-resumption",
					"viewers-2",
					...l2() ? ["av1"] : []
				]
			}
		}, t).catch((e) => {
			throw l(e).problem === "e2ee_required" ? new c("e2ee_unsupported", l(e).message) : e;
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
		if (!n) throw new c("session_gone");
		if (e === "record.start") return await this.requestRecording(t);
		let r = this.encryption?.telephones, [i, a] = (
		// src/lib/meeting/admissions.ts
		function(e, t) {
			return e.type === "dial" ? [[[e.call, "telephone"]], E2.dial] : e.type === "captioner.start" ? [[[e.admission, "captions"]], E2.admit] : e.type !== "admit" || !e.connectors || e.refuse ? [[], 0] : [t.filter((t) => (t.telephone || t.connector) && e.knocks?.includes(t.knock)).map((e) => [e.knock, e.telephone ? "telephone" : "streaming"]), E2.admit];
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
		return this.encryption?.text.messages ?? this.plain?.cipher;
	}
	consentToStreaming(e) {
		e ? this.encryption?.streaming.grant(performance.now()) : this.encryption?.streaming.cancel();
	}
	async sealForConnector(e, t, n) {
		if (!this.encryption) throw new c("e2ee_no_key");
		return this.encryption.connectors.seal(e, t, n);
	}
	get viewerLinks() {
		if (!this.encryption) throw new c("viewer_link_unencrypted");
		return this.encryption.viewerLinks;
	}
	async exportKey(e) {
		if (!this.encryption) throw new c("e2ee_no_key");
		return this.encryption.exportKey(e);
	}
	async admit(e, t) {
		let n = this.store.get().knocks, r = !t && n.some((e) => e.telephone || e.connector), i = e.length === 0 ? n.map((e) => e.knock) : e;
		for (let e = 0; e < i.length; e += m9.tracksPerRequest) await this.ask("admit", {
			knocks: i.slice(e, e + m9.tracksPerRequest),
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
		if (!this.encryption) throw new c("e2ee_no_key");
		let r = await this.encryption.connectors.seal(e, ((e) => `recording file key ${e}`)(t), n);
		await this.need().request("record.key", {
			connector: e,
			recording: t,
			sealed: x(r)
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
		if (!this.signaling) throw new c("session_gone");
		return this.signaling;
	}
	joined(e, t, n, r) {
		if (this.signaling !== e) return;
		if (e3(n3(t.encryption), this.store.get().encryption.pin)) throw new c("e2ee_downgrade");
		k("joined", t.participant), this.views = new Tw((t) => e.request("view", { views: t })), this.subscriptions = new _w(e, this.views, () => this.signaling === e ? this.selectTracks() : null), this.inVain++;
		let i = new hw({
			restart: () => (e.checkPath(), e.request("restart", {})),
			rejoin: () => {
				this.signaling === e && (this.inVain < iT ? this.rejoin(0) : this.over("failed", "media"));
			},
			media: (e) => {
				e === "connected" && ["new", "connecting"].includes(s.pc.connectionState) || (e === "connected" && (this.inVain = 0), this.store.dispatch({
					type: "media",
					media: e
				}));
			}
		});
		this.encryption = r ? this.encrypt(e, r, t) : null;
		let a = this.encryption ? null : new _4(this.sendConsent, (t, n) => e.request(t, n)), o = (e) => !a || a.maySend ? e : null, s = new uw(t.iceServers, {
			frames: this.encryption?.frames,
			trackFor: (e) => o(this.publishing.trackFor(e)),
			modeFor: (e) => this.publishing.modeFor(e),
			changed: () => this.receiversChanged(s),
			iceState: (e) => this.peerNow === s && i.ice(e),
			serverMoved: () => e.probe(uT),
			failed: () => i.server("failed")
		});
		this.recovery = i;
		let u = this.packets = new TC();
		u.watch(s.pc, () => e.checkPath(() => u.hasReturned(s.pc))), this.peerNow = s, this.plain = a, this.stopReporting = (
		// src/lib/e2ee/withholding.ts
		function(e, t) {
			let n = !1, r, i = () => {
				let a = e.get().consent.pending.length > 0;
				a !== n && (n = a, t("withhold", { withheld: a }).catch((e) => {
					let { code: t, retryAfterMs: a } = l(e);
					k("withhold refused", t), t === "rate_limited" && (n = null, clearTimeout(r), r = setTimeout(i, a || 1e3));
				}));
			}, a = e.subscribe(i);
			return () => {
				a(), clearTimeout(r);
			};
		})(this.store, (t, n) => e.request(t, n)), this.spellings = [.../* @__PURE__ */ new Set([
			...this.spellings.includes(t.room) ? this.spellings : [],
			this.store.get().room,
			t.room
		])], this.keepPass(t.pass);
		let d = this.store.get(), f = function(e) {
			let t = `vacancy.${e}`, [n, r = "", i, a, o, s = ""] = gy(t).split(" ");
			_y(t, "");
			let c = Date.now() < Number(n);
			return {
				chatKeys: S(c ? r : ""),
				recorded: i === "true",
				sponsors: c && a === "true",
				recordingKey: c && o ? {
					id: o,
					fileKey: S(s)
				} : null
			};
		}(t.room), p = this.resumedRecording = f.sponsors && t.recording.active;
		this.recordingKey = p ? f.recordingKey : null, t.roster.some((e) => e.role === "host" && e.id !== t.participant) || this.encryption?.chatKeys.restore(f.chatKeys, t.encryption.epoch), (f.recorded || d.screen === "meeting" && d.recording.active) && !t.recording?.active && this.hooks.recordingOver("interrupted", !1), this.store.dispatch({
			type: "joined",
			reply: t
		}), this.encryption ? this.encryption.start(t.encryption) : this.store.dispatch({
			type: "encryption",
			update: { set: {
				mode: "unsupported",
				policy: t.encryption.policy
			} }
		}), a?.start((e) => s.setTrack(e, o(this.publishing.trackFor(e)))), this.publishing.attach({
			setTrack: (e, t) => s.setTrack(e, o(t)),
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
		this.peerNow && !n.some((e) => e.id !== t && u6(e)) && bw(e, {
			chatKeys: this.encryption?.chatKeys.serialize() ?? /* @__PURE__ */ new Uint8Array(),
			recorded: r.active,
			recordingKey: this.recordingKey,
			sponsors: r.active && (this.resumedRecording || i.members.some((e) => a3(e) && e.connector?.admittedBy === t))
		});
	}
	encrypt(e, t, n) {
		return new mS(t, this.store, n, {
			request: (t, n) => e.request(t, n),
			identity: this.entry.identity,
			sendConsent: this.sendConsent,
			started: () => this.subscribe(),
			entered: this.entry.observeEpochs?.(),
			unencryptable: (e) => this.publishing.stopUnencryptable(e),
			failed: (t) => {
				k("e2ee session failed", t), this.signaling === e && this.rejoin(1e3);
			},
			workerFailed: (t) => {
				if (k("frame worker failed", t), this.signaling === e) {
					this.inVain < iT ? this.rejoin(1e3) : this.over("failed", "e2ee_worker");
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
				k("media", e.state), this.recovery?.server(e.state);
				return;
			case "slots":
				this.playSound();
				return;
			case "demand":
				k("demand", `${e.track} ${e.layers} ${e.maxBitrate ?? ""}`), this.peerNow?.demand(e);
				return;
			case "joined":
				u6(e.participant) && !e.resumed && this.hooks.came(e.participant.name);
				break;
			case "updated":
				e.participant.hand && e.participant.id !== t.me && !t.people.find((t) => t.id === e.participant.id)?.hand && this.hooks.raised(e.participant.name);
				break;
			case "left": {
				let n = t.people.find((t) => t.id === e.participant);
				n && u6(n) && e.reason !== "moved" && !e.resuming && this.hooks.went(n.name, e.reason === "removed"), this.playSound();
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
				}), nT);
				return;
			}
			case "moved":
				k("moved", e.room), this.subscriptions?.forgetTracks(), this.signaling && this.readHistory(this.signaling), this.playSound();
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
		s2(this.store.get(), "readChat") && this.ask("history", {}).then(({ lines: t }) => this.signaling === e && this.store.dispatch({
			type: "history",
			lines: t
		}), (e) => k("no history", l(e).code));
	}
	stopped(e) {
		let t = this.publishing.mutedByOther(e);
		t && this.hooks.mutedByHost(t);
	}
	async answer(e) {
		let { peerNow: t, signaling: n } = this;
		if (t && n) {
			k("offer", e.number);
			try {
				let r = await t.answer(e);
				if (this.peerNow !== t) return;
				await n.request("answer", {
					number: e.number,
					sdp: r
				}), k("answered", e.number);
			} catch (e) {
				if (this.peerNow !== t) return;
				let n = l(e);
				k("answer failed", `${n.code} ${n.message}`), n.code !== "stale_offer" && this.rejoin(1e3);
			}
		}
	}
	show() {
		this.views?.show(function(e, t) {
			let n = /* @__PURE__ */ new Map();
			for (let r of e.people) if (r.id !== e.me) for (let e of r.tracks) e.kind === "video" && n.set(e.id, t.get(e.source === "screen" ? `${r.id}/screen` : r.id) ?? xw);
			return n;
		}(this.store.get(), this.sizes));
	}
	subscribe() {
		this.show(), queueMicrotask(() => this.subscriptions?.update());
	}
	selectTracks() {
		if (this.encryption?.started === !1) return null;
		let e = this.store.get(), t = function(e) {
			return s2(e, "subscribe") ? e.people.filter((t) => t.id !== e.me).flatMap((e) => e.tracks.map((e) => e.id)) : [];
		}(e);
		return {
			present: t,
			wanted: this.entry.selectTracks?.(e) ?? t,
			wantsAll: s2(e, "subscribe") && (this.entry.wantsAllTracks?.() ?? !0)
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
			}), lT);
			return;
		}
		this.counts.resumes++;
		let { packets: t, recovery: n } = this;
		setTimeout(() => n?.suspectPath(() => !!t?.hasStopped), dT), this.store.get().link === "resuming" && (this.store.dispatch({
			type: "link",
			link: "open"
		}), this.hooks.back());
	}
	lost(e) {
		switch (k("session lost", e), e) {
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
		let o = Date.now() + rT;
		await fT(e);
		for (let e = 0;; e++) {
			if (t !== this.stay) return;
			try {
				await this.enter(), this.counts.rejoins++, i.some((e) => e.id === a && e.hand) && this.raiseHand(!0).catch(() => void 0), r !== "blocked" && this.hooks.back();
				return;
			} catch (n) {
				if (t !== this.stay) return;
				let r = l(n);
				if (k("rejoin failed", r.code), r.code === "room_closed" || r.code === "meeting_ended") return this.over("ended");
				if (r.code === "removed") return this.removed("removed", r.detail);
				if (r.detail === "replaced") return this.over("replaced");
				if (aT.has(r.code) || r.problem === "application_token" || Date.now() > o) return this.over("failed", r.problem);
				hT(r) && this.store.dispatch({
					type: "link",
					link: "rejoining"
				}), mT(r) && this.store.get().link !== "closing" ? await this.countDown(r) : await fT(Math.max(r.retryAfterMs, mC(e, Math.random)));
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
}, 
// src/lib/meeting/scalability.ts
_T = {
	vp9: ["L3T3_KEY", "L1T3"],
	av1: ["L3T3_KEY", "L1T3"]
};
async function vT(e, t) {
	for (let n of (t && _T[e]) ?? []) {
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
function yT(e, t) {
	globalThis.document?.addEventListener("visibilitychange", () => document.hidden || e(), { signal: t });
}
// src/lib/delivery.ts
var bT = 5e3;
function xT(e) {
	return new Promise((t, n) => {
		let r = setTimeout(() => n(new c("timeout", "the queued messages were not delivered within 5 seconds")), bT);
		e.finally(() => clearTimeout(r)).then(t, n);
	});
}
// src/lib/meeting/picture.ts
var ST = class {
	video;
	live;
	shown = "";
	constructor(e, t) {
		this.video = e, this.live = t, e.muted = !0, e.autoplay = !0, e.playsInline = !0;
	}
	show(e, t) {
		let n = e && t ? `${e} ${t.id}` : "";
		if (n === this.shown || (this.shown = n, this.live(!1), CT(this.video, null), !n)) return;
		CT(this.video, t);
		let r = () => this.shown === n && this.live(!0);
		"requestVideoFrameCallback" in this.video ? this.video.requestVideoFrameCallback(r) : this.video.addEventListener("playing", r, { once: !0 });
	}
};
function CT(e, t) {
	(e.srcObject instanceof MediaStream ? e.srcObject.getVideoTracks()[0] ?? null : null) !== t && (e.srcObject = t ? new MediaStream([t]) : null, t && e.play().catch(() => void 0));
}
// src/lib/meeting/sizes.ts
var wT = class {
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
			let { video: r, inside: i, pinned: a } = n, { width: o, height: s } = TT(n), c = document.pictureInPictureElement === r || i && !this.covered && document.visibilityState === "visible", l = this.other.key === t ? this.other : {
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
function TT({ video: e, width: t, height: n }) {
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
var ET = {
	meeting: !1,
	call: !1
}, eE = !1, tE = null, nE = !1;
function rE(e, t = "meeting") {
	ET[t] !== e && (ET[t] = e, eE = ET.meeting || ET.call, iE());
}
async function iE() {
	nE || (eE ? tE || document.hidden || !("wakeLock" in navigator) || (nE = !0, tE = await navigator.wakeLock.request("screen").catch(() => null), nE = !1, tE?.addEventListener("release", () => {
		tE = null;
	}), eE || await iE()) : (await tE?.release().catch(() => void 0), tE = null));
}
globalThis.document?.addEventListener("visibilitychange", () => void iE());
// src/lib/captions/passages.ts
var aE = 330, oE = class {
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
			return (l4(e).replace(/\s+/g, " ").trim().match(/.{1,200}$|.{100,199}[ \u3001\u3002]|.{200}/gu) ?? []).map((e) => e.trim());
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
		this.sent = this.pieces, this.throttle = e.length > 0 ? setTimeout(() => this.sendInterim(), aE) : void 0;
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
function sE() {
	let { SpeechRecognition: e } = globalThis;
	return typeof e?.available == "function" && "processLocally" in e.prototype ? e : void 0;
}
async function cE(e) {
	return await sE()?.available({
		langs: [e],
		processLocally: !0
	}).catch(() => void 0) ?? "unavailable";
}
async function lE(e) {
	return await sE()?.install({
		langs: [e],
		processLocally: !0
	}).catch(() => !1) ?? !1;
}
function uE(e, t, n, r) {
	let i = sE();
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
var dE = 500, fE = 3, pE = 20, mE = 6e4, hE = /* @__PURE__ */ new Set([
	"rate_limited",
	"unavailable",
	"session_gone",
	"e2ee_no_key"
]), gE = (e) => new Promise((t) => setTimeout(t, e)), _E = ({ screen: e, link: t }) => e === "meeting" && (t === "open" || t === "resuming");
function vE({ own: e, consent: t, encryption: n, recording: r, people: i }) {
	return e.microphone.on && t.pending.length === 0 && !n.paused && n.mode !== "starting" && (r.active || i.some((e) => e.readsCaptions));
}
var yE = class {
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
		this.context = e, this.language = t, this.onFailure = n, cE(t).then((t) => {
			t !== "available" && this.fail(new c("speech_unavailable")), this.isStopped || (this.unsubscribe = e.store.subscribe(() => this.update()), this.update());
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
		_E(e) && t !== this.announcement.sender && this.announce(t);
		let n = _E(e) && this.announcement.isAccepted && vE(e) ? this.context.publishing.trackFor("microphone") : null, r = `${e.me} ${e.breakout} ${e.recording.active}`;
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
			this.announcement === t && _E(this.context.store.get()) && this.fail(l(e));
		}
	}
	startRecognition(e, t) {
		let n = new AbortController(), r = new oE((e) => this.sendCaption(e, t));
		return this.keepRecognizing(e, r, n.signal), () => {
			n.abort(), r.finish();
		};
	}
	async keepRecognizing(e, t, n) {
		for (let r = 0; !n.aborted;) {
			let i = gE(dE << r), a = await uE(e, this.language, n, (e, n) => {
				r = 0, t.write(e, n);
			});
			if (t.finish(), (r = a ? r + 1 : 0) === fE) return this.fail(new c("speech_failed", a));
			await i;
		}
	}
	sendCaption(e, t) {
		let { store: n, room: r } = this.context, i = performance.now(), a = 0;
		this.repeatRequest(() => {
			let r = n.get();
			return r.screen === "meeting" && r.room === t.room && r.breakout === t.breakout && (e.final ? performance.now() - i < mE : a++ === 0);
		}, async () => {
			if (!this.announcement.isAccepted) throw new c("unavailable");
			let t = e.ageMs + Math.round(performance.now() - i);
			await r.ask("caption", {
				...e,
				ageMs: t,
				speaker: n.get().me,
				language: this.language
			});
		}).catch((e) => {
			k("caption dropped", l(e).code), l(e).code === "forbidden" && this.fail(l(e));
		});
	}
	async repeatRequest(e, t) {
		for (let n = 1; !this.isStopped && e(); n++) try {
			await t();
			return;
		} catch (e) {
			let { code: t, retryAfterMs: r } = l(e);
			if (n === pE || !hE.has(t)) throw e;
			await gE(Math.max(r, n * 1e3));
		}
	}
}, 
// sdk/src/captions.ts
bE = class {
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
		if (await cE(e) !== "available" && !await lE(e)) throw new c("speech_unavailable");
		n === this.stops && (this.own = new yE(this.context, e, t));
	}
	stop() {
		this.stops++, this.own?.stop(), this.own = null;
	}
}, 
// sdk/src/consent.ts
xE = "the client waits for consent, because the meeting is not end-to-end encrypted or has an uncertified connector; handle the event consent and call agree, or join with plaintext: true", SE = "this page cannot encrypt end to end; use a current browser, allow worker-src blob: in the content security policy, or join with plaintext: true", CE = "this page cannot encrypt end to end, so it waits until a host admits it without encryption; handle the event lobby to tell the user";
function wE(e) {
	throw e instanceof c && e.code === "e2ee_consent" ? new c(e.code, xE) : e;
}
// sdk/src/datacipher.ts
var TE = "sotto data 1", EE = "routed/", eD = 6e4, tD = 3e4, nD = 12, rD = 64, iD = new TextDecoder("utf-8", {
	fatal: !0,
	ignoreBOM: !0
}), aD = ({ mls: e, members: t }, n) => e.leaves.find(({ index: e }) => t.get(e)?.participant === n);
function oD({ mls: e }, { label: t, sender: n }, r) {
	return _(g(TE), e.authenticator, y(g(t)), y(g(n)), r);
}
async function sD(e) {
	let t = e ? (await w(g(e))).slice(0, 4) : /* @__PURE__ */ new Uint8Array(4);
	return e && (t[0] |= 128), t;
}
async function cD(e, t, n) {
	let r = n.take(nD), i = new Uint8Array(await crypto.subtle.decrypt({
		name: "AES-GCM",
		iv: r
	}, e.key, n.take(n.left))), [a, o] = [i.subarray(0, rD), i.subarray(rD)];
	if (!await c1(new Uint8Array(aD(e, t.sender)?.signatureKey ?? []), oD(e, t, o), a)) throw Error("invalid signature");
	let s = new E(o), [c, l, u] = [
		s.integer(6),
		s.bytes16(),
		s.bytes16()
	];
	if (l.length > 128 || s.left > 6e4) throw Error("too large");
	if (t.label.startsWith("routed/", t.label.indexOf("/") + 1) && (await sD(iD.decode(u))).some((e, t) => e !== r[t])) throw Error("wrong route");
	return {
		sequence: c,
		topic: iD.decode(l),
		to: iD.decode(u),
		payload: s.take(s.left)
	};
}
var lD = class {
	epochs = /* @__PURE__ */ new Map();
	newest = 0;
	sequence = 0;
	async enter(e, t) {
		let n = await e.mls.exportSecret("sotto application 1", g(TE), 32), r = await crypto.subtle.importKey("raw", n, "AES-GCM", !1, ["encrypt", "decrypt"]);
		n.fill(0);
		let i = this.newest;
		setTimeout(() => this.epochs.delete(i), tD), this.epochs.set(e.number, {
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
		if (!a) throw new c("e2ee_no_key");
		if (r && !aD(a, r)) throw new c("not_found", "the recipient does not have the meeting's keys");
		let o = v(++this.sequence, 6), s = _(o, y(g(n)), y(g(r)), i), l = await a.mls.sign(oD(a, t, s)), u = _(await sD(r), v(a.mls.ownLeaf, 2), o);
		return _(v(e, 4), u, new Uint8Array(await crypto.subtle.encrypt({
			name: "AES-GCM",
			iv: u
		}, a.key, _(l, s))));
	}
	async open(e, t) {
		let n = new E(t), r = n.left >= 4 && this.epochs.get(n.integer(4));
		if (!r) return null;
		let i = `${e.sender}/${e.label}`, a = await cD(r, e, n).catch(() => null);
		if (!a || a.sequence <= (r.received.get(i) ?? 0)) return r.alarm({
			kind: a ? "replayed" : "message",
			name: r.members.get(aD(r, e.sender)?.index ?? -1)?.name ?? ""
		}), null;
		let { sequence: o, ...s } = a;
		return r.received.set(i, o), s;
	}
}, 
// sdk/src/datastreams.ts
uD = 59e3, dD = 16, fD = 16 << 20, pD = 6e4;
async function* mD(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) {
			let t = typeof e.value == "string" ? g(e.value) : new Uint8Array(e.value);
			for (let e = 0; e < t.length; e += uD) yield t.subarray(e, e + uD);
		}
	} finally {
		t.cancel().catch(() => void 0);
	}
}
var hD = class {
	streams = /* @__PURE__ */ new Map();
	open(e, t) {
		let n = e + t, r = this.streams.has(n) || [...this.streams.values()].filter((t) => t.from === e).length >= dD;
		return new ReadableStream({
			start: (t) => {
				r ? t.error(new c("interrupted", "the sender has too many open streams")) : this.streams.set(n, {
					from: e,
					controller: t,
					nextIndex: 0,
					timer: this.startTimer(n)
				});
			},
			cancel: () => this.remove(n)
		}, new ByteLengthQueuingStrategy({ highWaterMark: fD }));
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
		return setTimeout(() => this.fail(e, "the stream was idle for a minute"), pD);
	}
	fail(e, t) {
		this.streams.get(e)?.controller.error(new c("interrupted", t)), this.remove(e);
	}
	remove(e) {
		clearTimeout(this.streams.get(e)?.timer), this.streams.delete(e);
	}
}, 
// sdk/src/data.ts
gD = 8, _D = new TextDecoder("utf-8", { ignoreBOM: !0 }), vD = () => crypto.getRandomValues(new Uint8Array(gD));
function yD(e) {
	let t = g(e);
	if (t.length === 0 || t.length > 128 || e.startsWith("sotto.")) throw new c("bad_request", "a topic has 1 to 128 bytes, and does not start with \"sotto.\"");
	return y(t);
}
function bD(e, t) {
	if (typeof e != "string" && !(e instanceof Uint8Array)) throw TypeError("the payload must be a string or a Uint8Array");
	let n = typeof e == "string" ? g(e) : new Uint8Array(e);
	if (n.length > t) throw new c("too_large", `the payload exceeds ${t} bytes`);
	return n;
}
function xD(e, t) {
	let [n] = Object.keys(t);
	if (n) throw TypeError(`unknown option ${n}`);
	if (typeof e != "string") throw TypeError("option to: want one participant ID");
}
function SD(e, t, n) {
	return e.set(t, n), () => {
		e.get(t) === n && e.delete(t);
	};
}
var CD = class {
	channels;
	listeners = /* @__PURE__ */ new Set();
	requestHandlers = /* @__PURE__ */ new Map();
	streamHandlers = /* @__PURE__ */ new Map();
	pending = /* @__PURE__ */ new Map();
	streams = new hD();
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
		xD(n, i), yD(e), await this.channels.send({
			topic: e,
			to: n,
			payload: bD(t, eD)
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
		if (!e) throw new c("bad_request", "a request needs a recipient");
		let i = vD(), a = _(i, yD(t), bD(n, uD)), o;
		try {
			return await new Promise((n, s) => {
				o = setTimeout(() => s(new c("timeout", `no answer to ${t}`)), r), this.pending.set(e + C(i), (e, r) => {
					e === "not_found" ? s(new c(e, `the recipient has no handler for ${t}`)) : e ? s(new c("internal", `the recipient's handler for ${t} failed`)) : n(r);
				}), this.channels.send({
					topic: "sotto.request",
					to: e,
					payload: a
				}).catch(s);
			});
		} finally {
			clearTimeout(o), this.pending.delete(e + C(i));
		}
	}
	onRequest(e, t) {
		return SD(this.requestHandlers, e, t);
	}
	async sendStream(e, t, { to: n = "", ...r } = {}) {
		xD(n, r);
		let i = vD(), a = (e, ...t) => this.channels.send({
			topic: `sotto.${e}`,
			to: n,
			payload: _(i, ...t)
		});
		await a("stream", yD(e), bD(t instanceof File ? t.name : "", uD));
		let { interruptions: o } = this.channels, s = 0;
		try {
			for await (let e of mD(t instanceof Blob ? t.stream() : t)) if (await a("chunk", v(s++, 4), e), this.channels.interruptions !== o) break;
			if (this.channels.interruptions !== o) throw new c("interrupted", "a failover or a rejoin interrupted the stream");
		} catch (e) {
			throw a("chunk", v(s + 1, 4)).catch(() => void 0), e;
		}
		await a("chunk", v(s, 4));
	}
	onStream(e, t) {
		return SD(this.streamHandlers, e, t);
	}
	dispatch(e) {
		let { topic: t, from: n, payload: r } = e;
		if (!t.startsWith("sotto.")) {
			for (let n of this.listeners) n.topic === t && queueMicrotask(() => n.listener(e));
			return;
		}
		let i = new E(r), a = i.take(gD);
		if (t === "sotto.chunk") return this.streams.append(n, C(a), i.integer(4), i.take(i.left));
		let [o, s] = [_D.decode(i.bytes16()), _D.decode(i.take(i.left))];
		t === "sotto.response" && this.pending.get(n + C(a))?.(o, s), t === "sotto.request" && this.answerRequest(n, a, o, s);
		let c = t === "sotto.stream" && this.streamHandlers.get(o);
		if (!c) return;
		let l = this.streams.open(n, C(a));
		queueMicrotask(() => c({
			from: n,
			name: s,
			body: l
		}));
	}
	async answerRequest(e, t, n, r) {
		let i = this.requestHandlers.get(n), a = i ? "" : "not_found", o = /* @__PURE__ */ new Uint8Array();
		try {
			o = bD(await i?.(r, e) ?? "", uD);
		} catch (e) {
			a = "internal", reportError(e);
		}
		await this.channels.send({
			topic: "sotto.response",
			to: e,
			payload: _(t, y(g(a)), o)
		}).catch(() => void 0);
	}
}, 
// sdk/src/datachannels.ts
wD = {
	reliable: "sotto.reliable.1/",
	lossy: "sotto.lossy.1/"
}, TD = 262144, ED = 16 << 20, eO = 15e3, tO = 1e4, nO = 3e4, rO = 2e3, iO = 20;
function aO(e) {
	return new Promise((t) => {
		setTimeout(t, iO), e && (e.onbufferedamountlow = t);
	});
}
var oO = class {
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
		let e = this.cipher = new lD();
		return (t, n) => e.enter(t, n);
	}
	handleAction(e) {
		if (e.type === "joined") this.isAllowed = e.reply.limits.dataBytes > 0, this.channels.clear(), this.received.clear(), this.interruptions++, this.noteLoss(), this.room.peer?.pc.addEventListener("datachannel", ({ channel: e }) => this.receive(e));
		else if (e.type === "over") this.cipher = null;
		else if (e.type === "event" && e.event.type === "dataClosed" && this.isRequested) {
			let { reason: t, label: n, restarted: r } = e.event, i = t === "moved" || t === "evicted";
			i && this.interruptions++, (i || n === this.channels.get(wD.reliable)?.label) && this.noteLoss(), i && !r && queueMicrotask(() => void this.room.rejoin(0));
			for (let e of this.channels.values()) e.label === n && e.close();
		}
	}
	send(e, t = !1) {
		let n = t ? wD.lossy : wD.reliable, r = performance.now() + eO, i = t ? 0 : performance.now() + tO;
		return t || this.unsent++, this.enqueue(n, async () => {
			for (; !await this.trySend(n, e, performance.now() < i);) {
				if (performance.now() > r) throw new c("network", "the data channel was not writable within 15 seconds");
				await aO(this.channels.get(n));
			}
		}).finally(() => {
			t || this.unsent--;
		});
	}
	hasUndelivered() {
		return this.unsent > 0 || (this.channels.get(wD.reliable)?.bufferedAmount ?? 0) > 0 || performance.now() - this.sentAt < nO;
	}
	flush() {
		return this.enqueue(wD.reliable, async () => {
			let e = this.channels.get(wD.reliable), { peer: t } = this.room, n = e && this.sentAt > -1e400 ? await this.requestConfirmation(e) : "flushed";
			n !== "flushed" && this.retireChannel(e), n === "interrupted" && this.noteLoss();
			let { mayHaveLost: r } = this;
			if (this.mayHaveLost = n === "timeout", this.sentAt = -1e400, e && (!t || this.room.peer !== t)) throw new c("session_gone");
			if (r || n === "lost") throw new c("interrupted", "a failover, a lost connection or a slow receiver may have lost queued data");
			if (n === "timeout") throw new c("network", "the server did not take the queued data within 15 seconds");
		});
	}
	async requestConfirmation(e) {
		let { interruptions: t, room: { peer: n } } = this, r = performance.now(), i = () => !n || this.room.peer !== n || this.interruptions !== t || n.pc.sctp?.state === "closed", a = () => e.readyState === "open", o = async (e, t = eO) => {
			for (; !e() && !i() && performance.now() - r < t;) await aO();
		};
		if (await o(() => this.replies.has(e) || !a(), rO), !a() || i()) return "interrupted";
		if (this.replies.has(e)) {
			this.replies.set(e, "pending"), e.send("flush"), await o(() => this.replies.get(e) === "flushed" || this.replies.get(e) === "lost" || !a());
			let t = this.replies.get(e);
			return t === "flushed" || t === "lost" ? t : a() && !i() ? "timeout" : "interrupted";
		}
		return await o(() => e.bufferedAmount === 0), e.bufferedAmount === 0 && e.close(), await o(() => e.readyState === "closed"), i() ? "interrupted" : e.readyState === "closed" ? "flushed" : "timeout";
	}
	retireChannel(e) {
		e?.close(), this.channels.delete(wD.reliable);
	}
	noteLoss() {
		this.mayHaveLost ||= performance.now() - this.sentAt < nO;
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
		if (!this.isRequested) throw new c("bad_request", "data messages need the join option data: true");
		if (r !== "meeting") throw new c("session_gone");
		if (!this.isAllowed) throw new c("forbidden", "the token or the server's setting media.data does not allow data messages");
		if (a.find(({ id: e }) => e === i)?.data === "muted") throw new c("forbidden", "a host has muted your data messages");
		if (o.policy === "off") throw new c("e2ee_no_key", "data messages need keys; create the room with the encryption preferred or required, not off");
		if (!s) throw new c("e2ee_unsupported");
		let l = this.obtainChannel(e);
		if (l?.readyState !== "open" || l.bufferedAmount > TD) return !1;
		let { epoch: u, key: d } = await this.room.exportKey(TE).catch(wE);
		if (d.fill(0), this.store.get().consent.pending.length > 0) throw new c("e2ee_consent", xE);
		if (n && this.hasJoiningRecipient(s, u, t.to)) return !1;
		let f = await s.seal(u, {
			label: l.label,
			sender: i
		}, t);
		return l.readyState === "open" && (l.send(f), e === wD.reliable && (this.sentAt = performance.now()), !0);
	}
	obtainChannel(e) {
		let t = this.room.peer?.pc;
		if (t?.connectionState !== "connected") return;
		let n = this.channels.get(e);
		if (!n || n.readyState === "closed") {
			n = t.createDataChannel(e + EE + crypto.randomUUID(), e === wD.lossy ? { maxRetransmits: 0 } : {}), n.bufferedAmountLowThreshold = TD / 2;
			let r = n;
			n.onmessage = ({ data: e }) => this.replies.set(r, e), this.channels.set(e, n);
		}
		return n;
	}
	async detectDeparture(e, t) {
		let n = performance.now() + tO, r = () => this.store.get().people.some(({ id: t }) => t === e);
		for (; r() && performance.now() < n;) await aO();
		this.received.get(e) === t && (this.received.delete(e), r() || this.endSender(e));
	}
	receive(e) {
		let { cipher: t } = this, { label: n, protocol: r } = e;
		if (!t || !Object.values(wD).some((e) => n.startsWith(e))) return;
		let i = Promise.resolve(), a = 0, o = async (e, i) => {
			for (; t.isEarly(e) && performance.now() < i;) await aO();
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
		n.startsWith(wD.reliable) && (this.received.set(r, e), e.onclose = () => void i.then(() => this.detectDeparture(r, e))), e.binaryType = "arraybuffer", e.onmessage = ({ data: e }) => {
			if (typeof e == "string" || a > ED) {
				this.dropped++;
				return;
			}
			a += e.byteLength;
			let t = performance.now() + eO;
			i = i.then(() => o(new Uint8Array(e), t)).catch(reportError);
		};
	}
}, 
// src/lib/account/channel.ts
{ subtle: sO } = crypto, cO = {
	identify: 1,
	identity: 2,
	open: 3,
	accept: 4,
	data: 5,
	reset: 6
}, lO = {
	unknown: 1,
	identity: 2,
	version: 3,
	refused: 4,
	expired: 5,
	busy: 6
}, uO = 1, dO = 204800, fO = 7948800, pO = 16, mO = 25, hO = 16, gO = (e, t) => g(`sotto ${e} 1 ${t}`), _O = v(0, 1);
async function vO(e, t, n) {
	let r = new E(t);
	if (r.integer(1) !== cO.identity) throw T();
	let i = r.bytes16(), a = r.integer(1);
	if (a < 1 || a > 5) throw T();
	let o = Array.from({ length: a }, () => r.bytes16()), s = r.bytes16();
	r.end();
	let l = await Sb(o, e.roots, n);
	if (!l?.names.includes(e.domain)) throw new c("untrusted", "certificate not trusted for the domain");
	if (!await yb(l, _(gO(e.service, "identity"), _O, i), s)) throw new c("untrusted", "invalid identity signature");
	let u = new E(i);
	if (u.integer(1) !== uO) throw T();
	let d = String.fromCharCode(...u.take(u.integer(1) + 1)), [f, p] = [u.integer(8), u.integer(8)], m = /* @__PURE__ */ new Map();
	for (let e = u.integer(1); e > 0; e--) {
		let e = u.integer(2);
		if (m.has(e)) throw T();
		m.set(e, u.bytes16());
	}
	if (u.end(), d !== e.domain) throw new c("untrusted", "identity is for a different domain");
	if (n < f * 1e3 || n >= p * 1e3 || p - f > fO) throw new c("stale", "identity out of date");
	return {
		service: e.service,
		domain: d,
		hash: await w(i),
		until: p * 1e3,
		keys: m,
		chain: o
	};
}
async function yO(e) {
	if (e.keys.has(1) && await (dx ??= lx.generate().then(() => !0, () => !1))) return {
		suite: 1,
		kem: lx
	};
	if (e.keys.has(2)) return {
		suite: 2,
		kem: ax
	};
	throw new c("untrusted", "no common cipher suite");
}
async function bO(e, t, n) {
	let r = await n.generate(), i = _(v(cO.open, 1), v(uO, 1), v(t, 2), e.hash), { enc: a, context: o } = await Tb(n, Cb, e.keys.get(t), _(gO(e.service, "open"), _O, i)), s = _(i, y(a), y(await o.seal(r.publicKey))), c = await o.export(`sotto ${e.service} 1 static`, 32);
	return {
		frame: s,
		finish: (t) => xO(e.service, n, r, c, s, t)
	};
}
async function xO(e, t, n, r, i, a) {
	let o = new E(a);
	if (o.integer(1) !== cO.accept) throw T();
	let s = o.take(pO), l = o.bytes16(), u = o.take(32);
	o.end();
	let d = await SO(e, r, await (await Eb(t, wb, n, l, _(gO(e, "accept"), _O, await w(i), s))).export(`sotto ${e} 1 ephemeral`, 32), i, a.slice(0, -32));
	if (!b(u, d.confirm)) throw new c("untrusted", "key confirmation failed");
	return new CO(e, s, d.binding, d.toService, d.toClient);
}
async function SO(e, t, n, r, i) {
	let a = [r, i].flatMap((e) => [v(e.length, 4), e]), o = await w(_(gO(e, "transcript"), _O, ...a)), s = await sO.importKey("raw", n, "HKDF", !1, ["deriveBits"]), c = async (n, r) => new Uint8Array(await sO.deriveBits({
		name: "HKDF",
		hash: "SHA-256",
		salt: t,
		info: _(gO(e, n), _O, o)
	}, s, 8 * r)), l = async (e) => {
		let t = await c(`${e} key`, 32), n = await sO.importKey("raw", t, "AES-GCM", !1, ["encrypt", "decrypt"]);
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
var CO = class {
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
		let t = _(v(cO.data, 1), this.id, v(this.sent++, 8));
		if (t.length + e.length + hO > dO) throw new c("too_large");
		return _(t, new Uint8Array(await sO.encrypt(this.parameters(1, this.out, t), this.out.key, e)));
	}
	async open(e) {
		let t = e.slice(0, mO);
		if (!b(t, _(v(cO.data, 1), this.id, v(this.came++, 8)))) throw T();
		try {
			return new Uint8Array(await sO.decrypt(this.parameters(2, this.in, t), this.in.key, e.slice(mO)));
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
			additionalData: _(gO(this.service, "frame"), _O, v(e, 1), n)
		};
	}
}, 
// src/lib/account/line.ts
wO = 2e4, TO = 6e4, EO = 33e5, ek = class extends c {
	reason;
	constructor(e) {
		super(e === lO.busy ? "busy" : e === lO.version ? "unsupported_version" : "interrupted", `reset ${e}`), this.reason = e;
	}
}, tk = class {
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
			this.socket.onopen = () => e(), this.wake = () => t(new c("network"));
		});
	}
	async receive() {
		for (; this.queue.length === 0;) {
			if (this.ended) throw new c("interrupted");
			await new Promise((e) => {
				this.wake = e;
			});
		}
		return this.queue.shift();
	}
	async expect(e) {
		let t = await this.receive();
		if (t[0] === cO.reset) throw new ek(t[t.length - 1] ?? 0);
		if (t[0] !== e) throw new c("sealed", "unexpected frame type");
		return t;
	}
	send(e) {
		if (this.ended) throw new c("interrupted");
		this.socket.send(e);
	}
	close() {
		this.socket.close();
	}
}, nk = class {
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
		return !this.over && Date.now() - this.since < EO;
	}
	ask(e) {
		return new Promise((t, n) => {
			if (this.over) return n(this.over);
			this.waiting.set(String(e[this.id]), {
				resolve: t,
				reject: n
			}), clearTimeout(this.idle), this.sending = this.sending.then(async () => this.frames.send(await this.session.seal(function(e) {
				let t = g(e), n = new Uint8Array(Math.ceil(t.length / 256) * 256).fill(32);
				return n.set(t), n;
			}(JSON.stringify(e))))).catch((e) => this.end(e instanceof c ? e : new c("interrupted", String(e))));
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
				let e = await this.session.open(await this.frames.expect(cO.data)), t = JSON.parse(new TextDecoder().decode(e)), n = String(t[this.id]);
				this.received++, this.waiting.get(n)?.resolve(t), this.waiting.delete(n), this.waiting.size > 0 || (clearTimeout(this.idle), this.idle = setTimeout(() => this.end(new c("interrupted", "idle")), TO));
			}
		} catch (e) {
			this.end(e instanceof c ? e : new c("sealed", String(e)));
		}
	}
}, rk = class {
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
		let n = Date.now() + wO;
		for (let r = 0;; r++) {
			let i = await ak(n, this.open()), a = i.received;
			try {
				return await ak(n, i.ask(typeof e == "function" ? await e() : e));
			} catch (e) {
				if (e instanceof c && e.code === "network" && i.received === a && i.end(new c("interrupted", "no response")), !t || r > 0 || !(e instanceof c) || e.code !== "interrupted") throw e;
			}
		}
	}
	close() {
		this.line?.then((e) => e.end(new c("interrupted", "closed")), () => {}), this.line = null;
	}
	async open() {
		let e = this.line;
		return e && (await e.catch(() => null))?.usable ? e : (this.line === e && (this.line = this.connect()), this.line);
	}
	async connect() {
		for (let e = 0;; e++) try {
			return await this.handshake();
		} catch (t) {
			if (!(t instanceof ek) || t.reason !== lO.identity || e > 0) throw t;
			this.peer = null;
		}
	}
	async handshake() {
		let { url: e, protocol: t, trust: n, greet: r, id: i, connect: a = (e, t) => new WebSocket(e, t) } = this.way, o = a(e, t);
		try {
			let e = new tk(o);
			await ak(Date.now() + wO, e.opened()), (!this.peer || Date.now() >= this.peer.until) && (e.send(new Uint8Array([cO.identify])), this.peer = await vO(n, await e.expect(cO.identity), Date.now()));
			let { suite: t, kem: a } = await yO(this.peer), s = await bO(this.peer, t, a);
			e.send(s.frame);
			let c = new nk(e, await s.finish(await e.expect(cO.accept)), i);
			return await r?.(c), c;
		} catch (e) {
			throw o.close(), e;
		}
	}
};
async function ik(e, t, n = (e, t) => new WebSocket(e, t)) {
	let r = new tk(n(e, t));
	try {
		return await ak(Date.now() + wO, r.opened().then(() => (r.send(new Uint8Array([cO.identify])), r.expect(cO.identity))));
	} finally {
		r.close();
	}
}
async function ak(e, t) {
	let n, r = new Promise((t, r) => {
		n = setTimeout(() => r(new c("network", "request timed out")), Math.max(0, e - Date.now()));
	});
	try {
		return await Promise.race([t, r]);
	} finally {
		clearTimeout(n);
	}
}
// src/lib/account/identity.ts
function ok(e) {
	return e.startsWith("b_");
}
var sk = class extends c {}, ck = class extends c {}, lk = 6e4, uk = 1500, dk = class {
	domain;
	asking;
	nonce = "";
	constructor(e, t, n) {
		this.domain = e.domain, this.asking = new rk({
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
		for (let r = Date.now() + lk;;) try {
			return await this.attemptRequest(e, t, n);
		} catch (e) {
			if (!(e instanceof ck) || Date.now() >= r) throw e;
			await new Promise((e) => setTimeout(e, uk * (1 + Math.random())));
		}
	}
	async attemptRequest(e, t, n) {
		let { status: r, headers: i, body: a } = await this.send(e, t, n), o = i["dpop-nonce"];
		if (o && (this.nonce = o), r < 400) return a;
		let { code: s } = a ?? {};
		if (s === "use_dpop_nonce" && o && n.device) {
			let r = await this.send(e, t, n);
			if (r.status < 400) return r.body;
			throw fk(r);
		}
		throw fk({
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
		i && (o.authorization = `DPoP ${i}`), i && e === "POST" && (o["idempotency-key"] = r7());
		let s = await this.asking.ask(async () => {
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
function fk({ headers: e, body: t }) {
	let { type: n, code: r = "internal", detail: i = "" } = t ?? {};
	return n === "/problems/device-unmanaged" ? new sk(r, i) : n === "/problems/password-queue" ? new ck(r, i) : new c(n === "/problems/sso-address-subject" ? "sso_address_subject" : r, i, 1e3 * (Number(e["retry-after"]) || 0));
}
// src/lib/account/issuer.ts
var pk = 16, mk = ({ domain: e, roots: t }) => Promise.all(t.map(async (t) => x((await w(_(g(e), v(0, 1), t))).subarray(0, pk))));
async function hk(e) {
	return (await mk(e)).join(".");
}
function gk(e) {
	return _k(e, async (e, t) => t);
}
async function _k({ known: e, pinned: t, expected: n, origin: r, connect: i }, a) {
	let o = t ? "account" : n ? "fingerprint" : "server", s = o === "fingerprint" ? await vk(e, n) : e, c = new dk(s, r, i);
	try {
		let [, e = ""] = (await c.request("GET", "/v1/issuer")).split("."), { at: t, keys: n } = JSON.parse(new TextDecoder().decode(S(e))), r = Date.parse(t) - Date.now();
		return await a(c, {
			service: {
				domain: s.domain,
				fingerprint: await hk(s),
				basis: o
			},
			keys: n.map(S),
			clockOffsetMs: r
		});
	} finally {
		c.close();
	}
}
async function vk(e, t) {
	let n = await mk(e), r = e.roots.filter((e, r) => t.split(".").includes(n[r]));
	if (r.length === 0) throw new c("identity_changed", "the identity service does not have the expected fingerprint");
	return {
		domain: e.domain,
		roots: r
	};
}
// src/lib/account/trust.ts
async function yk(e) {
	let t = await bk(e);
	if (t?.pin === "differs") throw new c("identity_changed");
	return t?.service ?? null;
}
async function bk(e) {
	let t;
	try {
		t = await e("/api/v1/identity", {
			credentials: "omit",
			cache: "no-store",
			signal: AbortSignal.timeout(1e4)
		});
	} catch (e) {
		throw new c("network", String(e));
	}
	if (t.status === 404) return null;
	if (!t.ok) throw new c("network", `status ${t.status}`);
	return xk(Sk(await t.json().catch(() => null)), t.headers.get("sotto-identity-pins"));
}
async function xk(e, t) {
	if (!t || t === "none") return {
		service: e,
		pin: t ? "unset" : "absent",
		pinned: []
	};
	let [, ...n] = await wk(e), r = e.roots.filter((r, i) => t.split(" ").includes(`${e.domain}/${n[i]}`)), i = t.split(/[ /]/);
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
function Sk(e) {
	let { domain: t, roots: n } = e ?? {};
	if (typeof t != "string" || !Array.isArray(n) || n.length === 0) throw new c("internal", "no identity");
	return {
		domain: t,
		roots: n.map((e) => S(String(e)))
	};
}
function Ck(e, t) {
	return e.domain === t.domain && e.roots.some((e) => t.roots.some((t) => b(e, t)));
}
async function wk({ domain: e, roots: t }) {
	return [e, ...await Promise.all(t.map(async (e) => Tk(await w(e))))];
}
function Tk(e) {
	return C(e).toUpperCase().replace(/..(?=.)/g, "$&:");
}
// src/lib/account/kmstrust.ts
async function Ek(e, t) {
	let n = await _k(e, async (e, { service: t, clockOffsetMs: n }) => {
		let r = `connector@${t.domain}.bot.invalid`, { kms: i } = await e.request("GET", `/v1/bootstrap?email=${encodeURIComponent(r)}`);
		if (!i) throw new c("no_keys");
		return {
			...Sk(i),
			service: t,
			clockOffsetMs: n,
			chain: []
		};
	});
	if (!t) return n;
	try {
		let t = await ik(`${e.origin.replace(/^http/, "ws")}/kms/${n.domain}`, "sotto.kms.v1", e.connect);
		return {
			...n,
			chain: (await vO({
				service: "kms",
				domain: n.domain,
				roots: n.roots
			}, t, Date.now() + n.clockOffsetMs)).chain ?? []
		};
	} catch {
		return n;
	}
}
function eA(e, t) {
	if (!(e instanceof MediaStreamTrack) || e.kind !== t || e.readyState !== "live") throw TypeError(`want a live ${t} MediaStreamTrack`);
}
function tA(e, t = e) {
	if (e.readyState === "ended") throw new Cy("missing", "the track has ended");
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
var nA = class extends Ty {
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
			device: tA(r),
			problem: ""
		} : super.acquireDevice(e, t, n);
	}
	async acquireScreen() {
		let e = this.supplied.get("screen")?.filter(({ kind: e, readyState: t, enabled: n }) => e === "video" || t === "live" && n);
		return e ? new MediaStream(e.map((e) => tA(e))) : super.acquireScreen();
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
				eA(e, t.kind);
				let n = tA(e, t);
				return i.signal.addEventListener("abort", () => n.stop()), {
					track: n,
					stop: () => i.abort()
				};
			} catch (e) {
				throw i.abort(), n.aborted || reportError(e), e;
			}
		}).catch((e) => {
			throw new Cy("processor", e);
		});
	}
};
// sdk/src/origin.ts
function rA(e) {
	return (t) => {
		throw !(t instanceof c) || t.code !== "network" || t.retryAfterMs > 0 || !globalThis.location ? t : new c("network", `cannot connect to ${e}: check that its setting server.embedders lists "${location.origin}", that it is reachable, and that this browser trusts its certificate`);
	};
}
// src/lib/meeting/speakerpool.ts
var iA = 8, aA = [], oA = /* @__PURE__ */ new Set(), sA = () => aA.shift() ?? document.createElement("audio");
function cA(e) {
	if (("userAgentData" in navigator || /Chrom/.test(navigator.userAgent) ? "chromium" : /Firefox/.test(navigator.userAgent) ? "firefox" : "safari") == "safari" && n2()) {
		for (; e && aA.length < iA;) aA.push(document.createElement("audio"));
		for (let t of [...oA, ...aA]) t.sinkId !== e && t.setSinkId(e).catch(() => void 0);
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
})(() => cA(yy("speaker")));
// src/lib/meeting/audio.ts
var lA = [
	523.25,
	659.25,
	783.99
], uA = 1400, dA = 1e3, fA = class {
	holder;
	sinks = /* @__PURE__ */ new Map();
	tracks = /* @__PURE__ */ new WeakMap();
	blocked;
	muted = !1;
	constructor(e, t) {
		this.holder = e, this.blocked = t;
	}
	sync(e) {
		for (let [t, n] of this.sinks) e.has(t) || (this.tracks.delete(n), oA.delete(n), n.srcObject = null, n.remove(), this.sinks.delete(t));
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
		cA(e), n2() && await document.createElement("audio").setSinkId(e), by("speaker", e), await Promise.all([...this.sinks.values()].map((e) => mA(e)));
	}
	async updateSpeaker() {
		let e = (await r2()).speaker.some((e) => e.id === yy("speaker"));
		await Promise.all([...this.sinks.values()].map((t) => mA(t, e)));
	}
	async chime(e = lA) {
		let t = new AudioContext(), n = t.createMediaStreamDestination(), r = sA();
		await mA(r);
		let i = t.currentTime + .05;
		e.forEach((e, r) => {
			let a = t.createOscillator(), o = t.createGain(), s = i + r * .18;
			a.frequency.value = e, o.gain.setValueAtTime(0, s), o.gain.linearRampToValueAtTime(.22, s + .02), o.gain.exponentialRampToValueAtTime(.001, s + .9), a.connect(o).connect(n), a.start(s), a.stop(s + .9);
		}), r.srcObject = n.stream, await r.play().catch(() => void 0), await new Promise((e) => setTimeout(e, uA)), r.srcObject = null, await t.close();
	}
	add(e) {
		let t = sA();
		return oA.add(t), t.onpause = () => this.replayLater(t), t.onplaying = () => [...this.sinks.values()].some(({ paused: e }) => e) || this.blocked(!1), t.autoplay = !0, t.muted = this.muted, t.dataset.mid = e, this.holder.append(t), this.sinks.set(e, t), t;
	}
	async attachTrack(e, t) {
		this.tracks.set(e, t), await mA(e), this.tracks.get(e) === t && (e.srcObject = new MediaStream([t]), this.play(e));
	}
	replayLater(e) {
		setTimeout(() => {
			e.paused && this.tracks.get(e)?.readyState === "live" && (document.hidden || this.play(e), e.paused && this.replayLater(e));
		}, dA);
	}
	play(e) {
		e.play().catch((e) => {
			e instanceof DOMException && e.name === "NotAllowedError" && this.blocked(!0);
		});
	}
}, pA = /* @__PURE__ */ new WeakMap();
async function mA(e, t = !0) {
	if (!n2()) return;
	let n = Promise.resolve(pA.get(e)).then(() => {
		let n = t ? yy("speaker") : "";
		return n === e.sinkId ? void 0 : e.setSinkId(n);
	}).catch(() => void 0);
	pA.set(e, n), await n, pA.get(e) !== n && await pA.get(e);
}
// sdk/src/playback.ts
var hA = (e, t) => `${e}/${t}`, gA = class extends fA {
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
		let { slots: e, people: t } = this.store.get(), n = new Map(t.flatMap(({ id: e, tracks: t }) => t.map((t) => [t.id, hA(e, t.source)])));
		for (let t of this.container.querySelectorAll("audio")) {
			let r = e.find(({ mid: e }) => e === t.dataset.mid)?.track ?? "", i = this.volumes.get(n.get(r) ?? "") ?? 1;
			t.volume = i, t.muted = i === 0;
		}
	}
}, 
// sdk/src/recording.ts
_A = 6e4, vA = 2e3, yA = /* @__PURE__ */ new Set([
	"bad_request",
	"forbidden",
	"not_found",
	"connector_uncertified"
]), bA = {
	off: "the server has no recording connector; it needs the program sotto with recording.enabled",
	unapproved: "the recording connector has not been approved; see `sotto kms approve`",
	unencrypted: "the meeting is not end-to-end encrypted"
}, xA = class {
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
		if (this.attempt) throw new c("conflict", "this client is already recording");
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
			n = setTimeout(() => this.abandon(i, new c("unavailable", "the recording did not start within a minute")), _A), this.room.startRecording(!0).then((e) => {
				e && this.finish(i, new c("unavailable", bA[e] ?? "the recording connector does not respond"));
			}, (e) => this.finish(i, e));
		}).finally(() => clearTimeout(n));
	}
	async stop() {
		let e = this.attempt;
		await this.room.stopRecording(), e && this.finish(e, new c("interrupted", "the recording was stopped"));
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
		if (t !== "meeting" || a.hasStarted && !r.active) return this.finish(a, new c("interrupted", "the recording has ended"));
		a.hasStarted = r.active, a.hasStarted && a.hasKey && a.resolve();
		let o = n.members.find((t) => a3(t) && t.connector?.admittedBy === e)?.participant ?? "";
		o !== a.connector && (a.connector = o, o && this.deliverKey(a, o));
	}
	async deliverKey(e, t) {
		for (; this.attempt === e && e.connector === t;) try {
			return await this.room.sendFileKey(t, e.id, e.fileKey), e.hasKey = !0, this.followRecorder();
		} catch (t) {
			if (yA.has(l(t).code)) return this.abandon(e, t);
			await new Promise((e) => setTimeout(e, vA));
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
SA = [
	"microphone",
	"camera",
	"screen"
], CA = 1e3;
function wA(e, t = [...SA, "screen-audio"]) {
	if (!t.includes(e)) throw TypeError(`source ${e}: want one of ${t.join(", ")}`);
}
var TA = class {
	parts;
	subscriptions = /* @__PURE__ */ new Map();
	subscribing = Promise.resolve();
	constructor(e) {
		this.parts = e;
	}
	async publish(e, t, n) {
		let { store: r, media: i, publishing: a } = this.parts;
		wA(e, n ? ["screen"] : SA), eA(t, e === "microphone" ? "audio" : "video"), n && eA(n, "audio");
		for (let t of n ? [e, "screen-audio"] : [e]) if (!s2(r.get(), t)) throw new c("forbidden", `the token does not allow the source ${t}`);
		let o = n ? [t, n] : [t];
		if (i.supplied.set(e, o), this.closeSource(e), this.followTracks(e, t, o), e !== "screen" && t.enabled || await a.set(e, !1), t.enabled && (i.supplied.get(e) === o && await a.set(e, !0), !r.get().own[e].on)) throw new c("interrupted", `the source ${e} was turned off or refused`);
	}
	async unpublish(e) {
		wA(e, SA), this.parts.media.supplied.delete(e), this.closeSource(e), await this.parts.publishing.set(e, !1);
	}
	async setProcessor(e, t) {
		wA(e, ["microphone", "camera"]), t ? this.parts.media.processors.set(e, t) : this.parts.media.processors.delete(e), await this.parts.publishing.reopen(e);
	}
	async setSubscribed(e, t, n) {
		let { store: r, room: i } = this.parts;
		if (wA(t), n && !s2(r.get(), "subscribe")) throw new c("forbidden", "the token does not allow subscribing");
		let a = this.subscribing.then(async () => {
			this.subscriptions.set(hA(e, t), n), i.subscribe();
			let r = this.findTrackId(e, t);
			!n && r && i.peer && await i.ask("unsubscribe", { tracks: [r] });
		});
		this.subscribing = a.catch(() => void 0), await a;
	}
	setVolume(e, t, n) {
		if (wA(t, ["microphone", "screen-audio"]), !(n >= 0 && n <= 1)) throw RangeError("the volume must be from 0 to 1");
		this.parts.playback.volumes.set(hA(e, t), n), this.parts.playback.applyVolumes();
	}
	async measure(e, t) {
		wA(t);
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
		await new Promise((e) => setTimeout(e, CA));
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
		let t = s2(e, "subscribe") ? e.people.filter(({ id: t }) => t !== e.me) : [], n = (e, t) => this.subscriptions.get(hA(e, t)) ?? this.parts.autoSubscribe;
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
EA = 1e3;
async function ej(e) {
	let t = new tj(e);
	return await t.join(), t;
}
var tj = class {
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
	constructor({ server: e, token: t, name: n, microphone: r = !1, camera: i = !1, data: a = !1, autoSubscribe: o = !0, codec: s = "", encryption: l, plaintext: u = !1, identityFingerprint: d = "", rejoinToken: f = "" }) {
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
		})(T3(n, "en"), E3);
		this.store = {
			get: p,
			subscribe: m,
			dispatch: (e) => this.act(e, h)
		}, h({
			type: "encryption",
			update: { set: { pin: l ?? "" } }
		}), this.media = new nA((e) => void this.tracks.handleEnded(e));
		let g = navigator.mediaCapabilities;
		this.publishing = new f2(this.store, this.media, {
			codec: s,
			scalability: vT(s, g?.encodingInfo.bind(g)),
			failed: (e, t) => this.emit("problem", {
				source: e,
				problem: t
			}),
			fellBack: (e, t) => this.emit("problem", {
				source: e,
				problem: t
			}),
			refused: (e) => reportError(e)
		}), function(e, t) {
			let n, r = "", i, a = ({ codecs: e, screen: n }) => {
				let r = t.trackFor("screen");
				r && S2(r, n), t.restrictCodec(e);
			}, o = (e) => {
				if (e.people === n) return;
				n = e.people;
				let o = n.some((e) => e.video?.codecs) && function(e, t) {
					let n = e.flatMap(({ video: e }) => Array.isArray(e?.codecs) ? [{
						maxPixels: 0,
						maxBitrate: 0,
						...e,
						codecs: e.codecs
					}] : []), r = (e) => n.filter((t) => t.codecs.includes(e)).length, i = ["vp8", "h264"].filter((e) => t.includes(e)), a = Math.max(1, ...i.map(r)), o = i.filter((e) => r(e) === a), s = n.filter((e) => e.maxBitrate >= y2 && v2.some((t) => t.width * t.height <= e.maxPixels)), c = v2.find(({ width: e, height: t }) => s.every((n) => e * t <= n.maxPixels));
					return !c || s.length === 0 || o.length === 0 ? { codecs: o } : {
						codecs: o,
						screen: {
							...c,
							bitrate: Math.round(b2 * Math.min(...s.map((e) => e.maxBitrate)))
						}
					};
				}(n, RTCRtpSender.getCapabilities("video")?.codecs.map(({ mimeType: e }) => e.toLowerCase().replace("video/", "")) ?? []), s = o ? JSON.stringify([o, t.trackFor("screen")?.id]) : "";
				s !== r && (r = s, clearTimeout(i), o ? a(o) : i = setTimeout(() => a({ codecs: [] }), x2));
			};
			e.subscribe(o), o(e.get());
		}(this.store, this.publishing), this.speakers.hidden = !0, this.sinks = new gA(this.speakers, this.store), this.stay = new gT(this.store, this.publishing, this.sinks, {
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
					let e = await yk((e, t) => fetch(n + String(e), t));
					if (!e) throw new c("no_accounts");
					return {
						known: e,
						pinned: !1,
						expected: t,
						origin: n
					};
				};
				return {
					prove: async () => null,
					fetchIssuer: async () => gk(await r()),
					fetchKmsTrust: async (e) => Ek(await r(), e)
				};
			})(e, d),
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
			...eT,
			recordingOver: (e) => this.emit("recordingEnded", { reason: e || "stopped" })
		}), this.tracks = new TA({
			store: this.store,
			room: this.stay,
			media: this.media,
			publishing: this.publishing,
			playback: this.sinks,
			autoSubscribe: o
		}), this.captions = new bE({
			store: this.store,
			room: this.stay,
			publishing: this.publishing
		}), this.recorder = new xA(this.store, this.stay), this.channels = new oO(this.store, this.stay, a), this.data = new CD(this.channels), m((e) => {
			this.draw(e), rE(e.screen === "meeting"), this.emit("change", this);
		});
	}
	join() {
		let { leaving: e, leaveCalls: t } = this;
		return e ? e.then(() => t === this.leaveCalls ? this.join() : Promise.reject(new c("interrupted"))) : this.joining ??= this.enter();
	}
	async enter() {
		this.sizes = new wT((e) => this.stay.showing(e)), this.life = new AbortController();
		let { signal: e } = this.life;
		yT(() => this.stay.checkConnection(), e), addEventListener("online", () => this.stay.networkChanged(), { signal: e }), addEventListener("pagehide", () => {
			this.stay.leave(!0), this.disconnect();
		}, { signal: e }), navigator.mediaDevices?.addEventListener("devicechange", () => void this.sinks.updateSpeaker(), { signal: e }), document.body.append(this.speakers), this.publishing.applyToken("");
		for (let e of ["microphone", "camera"]) this.wished[e] && this.set(e, !0);
		try {
			let t = !this.allowsPlaintext && !!globalThis.RTCPeerConnection && !await bv();
			if (e.aborted) throw new c("interrupted");
			if (t) throw new c("e2ee_unsupported", SE);
			await this.stay.enter().catch(rA(this.server));
		} catch (t) {
			throw e.aborted || this.store.dispatch({
				type: "over",
				over: "failed",
				code: l(t).code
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
		await xT(this.channels.flush()).catch((e) => console.warn("Sotto: data messages may be lost, because the meeting was left", e)), this.leaving = null, e.aborted || this.disconnect();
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
		return g3(this.store.get());
	}
	get people() {
		return this.store.get().people.filter(u6);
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
		return rj(this.store.get());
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
		return t && !s2(this.store.get(), e) ? Promise.reject(new c("forbidden", `the token does not allow the source ${e}`)) : this.publishing.set(e, t);
	}
	devices() {
		return r2();
	}
	async use(e, { id: t }) {
		e === "speaker" ? await this.sinks.selectSpeaker(t).catch((e) => reportError(e)) : await this.publishing.selectDevice(e, t);
	}
	show(e, t, n = "camera") {
		let r = nj(t, n), i = new ST(e, (t) => {
			e.style.visibility = t ? "" : "hidden";
		});
		return e.style.visibility = "hidden", this.pictures.get(r)?.show("", null), this.pictures.set(r, i), t !== this.me && this.sizes?.watch(r, e, e, !1), this.draw(this.store.get()), () => {
			i.show("", null), this.pictures.get(r) === i && (this.pictures.delete(r), this.sizes?.forget(r));
		};
	}
	track(e, t = "camera") {
		return this.find(f6(this.store.get()), nj(e, t))?.track ?? null;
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
		return this.stay.ask(e, t).catch(wE);
	}
	exportKey(e) {
		return this.stay.exportKey(e).catch(wE);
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
		this.channels.handleAction(e), e.type === "event" && e.event.type !== "lobby" && this.emit(e.event.type, e.event), n.lobby !== r.lobby && this.emit("lobby", r.lobby), (n.link !== r.link || n.media !== r.media) && this.emit("connection", rj(r)), n.soundBlocked !== r.soundBlocked && this.emit("soundBlocked", r.soundBlocked), n.encryption.mode !== r.encryption.mode && r.screen === "meeting" && this.emit("encryptionMode", r.encryption);
		for (let e of r.encryption.alarms) n.encryption.alarms.includes(e) || this.emit("encryptionAlarm", e);
		if (e.type === "consent" && (n.consent.pending !== r.consent.pending || n.consent.adding !== r.consent.adding) && (this.emit("consent", this.pendingConsent), this.pendingConsent.length > 0 && this.warnIfUnheard("consent", () => this.pendingConsent.length > 0, xE)), this.allowsPlaintext && r.lobby && r.unencryptedWait !== n.unencryptedWait && (r.unencryptedWait === "host" && this.stay.joinUnencrypted(), r.unencryptedWait === "guest" && this.warnIfUnheard("lobby", () => this.store.get().lobby !== "", CE)), n.encryption.keyHolders !== r.encryption.keyHolders) {
			let e = new Set(n.encryption.keyHolders.map((e) => e.participant));
			for (let t of r.encryption.keyHolders) !e.has(t.participant) && t.participant !== r.me && this.emit("keyHolder", t);
		}
		e.type === "over" && this.end(r);
	}
	warnIfUnheard(e, t, n) {
		setTimeout(() => {
			t() && !this.listeners.get(e)?.size && console.warn(`Sotto: ${n}`);
		}, EA);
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
		let t = f6(e);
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
	Meeting: tj,
	Tracks: TA,
	DataExchange: CD,
	Captions: bE
})) Object.defineProperty(t, Symbol.toStringTag, { value: e });
var nj = (e, t) => t === "screen" ? `${e}/screen` : e, rj = ({ link: e, media: t }) => ({
	signaling: e,
	media: t
});
// sdk/src/links.ts
async function ij({ server: e, room: t, hostToken: n }) {
	return (await function(e, t, n) {
		return f("POST", e, t, n);
	}(new URL(`/api/v1/meetings/${encodeURIComponent(t)}/reset-links`, e).href, { hostToken: n }).catch(rA(e))).hostToken;
}
// src/lib/account/accountstate.ts
var aj = {
	service: "unknown",
	user: null,
	device: "",
	fingerprint: "",
	ended: "",
	changed: null
}, 
// src/lib/account/enrollment.ts
oj = 18e5, sj = class {
	last = {
		subject: "",
		at: 0
	};
	async enrollKey(e, t, n = "", r) {
		let i = n + t.jwk.x;
		!n || i === this.last.subject && Date.now() - this.last.at < oj || (await e.request("PUT", "/v1/session/enrollment", {
			body: { token: n },
			device: t
		}).catch((e) => {
			if ([
				"network",
				"interrupted",
				"busy"
			].includes(l(e).code)) throw e;
			l(e).code === "forbidden" && r?.(n);
		}), this.last = {
			subject: i,
			at: Date.now()
		});
	}
};
function cj(e, t, n = globalThis) {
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
var lj = 100, uj = 20, dj = class {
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
		if (!this.collecting || this.collecting.uris.length === lj) {
			let e = [];
			this.collecting = {
				uris: e,
				results: this.sendBatch(e)
			};
		}
		return this.collecting.uris.push(e), this.collecting.results;
	}
	async sendBatch(e) {
		return await new Promise((e) => setTimeout(e, uj)), this.collecting?.uris === e && (this.collecting = null), this.sendMany(e);
	}
}, 
// src/lib/account/kms.ts
fj = {
	400: "bad_request",
	401: "unauthorized",
	403: "forbidden",
	404: "not_found",
	409: "conflict",
	428: "unconfirmed",
	429: "busy",
	499: "interrupted",
	503: "busy"
}, pj = class {
	caller;
	asking;
	fetchKey;
	markDirect;
	shown = "";
	refused = "";
	constructor(e, t, n, r) {
		this.caller = n, this.markDirect = function(e, t) {
			let n = `kms://${e}/resources/`, r = (e) => e.slice(n.length).replaceAll("-", ""), i = new dj(n, async (e) => {
				let { resourceIds: n = "" } = await t("/resources", {
					mark: "direct",
					resourceIds: x(Uint8Array.from(e.map(r).join("").match(/../g) ?? [], (e) => parseInt(e, 16)))
				}), i = new Set(C(S(String(n))).match(/.{32}/g));
				return new Map(e.filter((e) => i.has(r(e))).map((e) => [e, !0]));
			});
			return (e) => i.request(e, () => t(e, { mark: "direct" }));
		}(e.domain, (e, t) => this.ask("update", e, t)), this.fetchKey = function(e, t) {
			let n = new dj(`kms://${e}/keys/`, async (e) => {
				let n = (await t("/keys", { keyUris: e })).keys;
				return new Map(n?.map((e) => [e.uri, e]));
			});
			return (e) => n.request(e, async () => (await t(e)).key);
		}(e.domain, (e, t) => this.ask("retrieve", e, t)), this.asking = new rk({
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
		return vj(await this.ask("create", "/keys", {
			count: e,
			...t ? { resourceUri: t } : {}
		}));
	}
	async key(e) {
		return yj((await this.ask("retrieve", e)).key);
	}
	async derivationKey(e) {
		let { jwk: t, resourceUri: n = "", ...r } = await this.fetchKey(e), i = S(t.k ?? ""), a = await crypto.subtle.importKey("raw", i, "HKDF", !1, ["deriveKey"]);
		return i.fill(0), {
			resourceUri: n,
			key: a,
			origin: r
		};
	}
	async bindKey(e, t) {
		return yj((await this.ask("update", e, { resourceUri: t })).key);
	}
	async createResource(e) {
		let t = await this.ask("create", "/resources", { ...e });
		return this.whole(t).catch(() => ({
			...hj(t),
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
			...hj(r),
			changes: r.changes ?? []
		};
	}
	async followGroup(e, t) {
		await this.ask("update", `${e}/group`, t ? { groupId: t } : {});
	}
	async resourceKeys(e, t = {}) {
		return vj(await this.ask("retrieve", `${e}/keys`, t));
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
			requestId: r7(),
			method: "create",
			uri: "/commands",
			command: e
		}, !1), [, n, r] = /^([a-z_]+): (.*)$/s.exec(String(t.reason ?? "")) ?? [];
		if (n) throw new c(n, r);
		return String(mj(t).output);
	}
	close() {
		this.asking.close();
	}
	disableKeepAlive() {
		this.asking.disableKeepAlive();
	}
	async whole(e) {
		let t = hj(e), n = [...t.authorizations];
		for (let { more: r } = e; r && n.length > 0;) {
			let e = await this.ask("retrieve", t.uri, { afterUri: n.at(-1).uri }), i = hj(e).authorizations;
			if (n.push(...i), n.length > gj) throw new c("internal", `more than ${gj} users`);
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
		return n.status === 499 ? (this.asking.close(), mj(await this.reach(t))) : mj(n);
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
		let { id: t, device: n, token: r } = this.caller, i = await r(this.refused), a = x(await function(e, t) {
			return t7(e, _(g("sotto kms 1 client"), v(0, 1), t));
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
		this.refused = o.status === 401 ? i : "", mj(o), this.shown = i;
	}
};
function mj(e) {
	let t = Number(e.status);
	if (t < 400) return e;
	let n = String(e.reason ?? ""), [r = "", i] = /^(daily_limit|unknown_account|account_gone): /.exec(n) ?? [];
	throw new c(i ?? fj[t] ?? "internal", n.slice(r.length));
}
var hj = (e) => ({
	..._j,
	...e.resource
}), gj = 5e4, _j = {
	keyUris: [],
	authorizations: []
}, vj = (e) => Promise.all((e.keys ?? []).map(yj));
async function yj(e) {
	let { jwk: t, ...n } = e;
	return {
		...n,
		key: t ? await crypto.subtle.importKey("jwk", t, "AES-GCM", !1, ["encrypt", "decrypt"]) : null
	};
}
// src/lib/account/pending.ts
var bj = class {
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
		if (!this.device) throw new c("flow_expired");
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
			for (let e of Tv) await this.host.vault.delete(e);
			await this.host.openSession(e, t);
		}
	}
}, 
// src/lib/account/wipe.ts
xj = "/v1/session/wipe", Sj = class {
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
		for (let e of t) if (e && (await this.host.request("GET", xj, { device: e })).pending) return !0;
		return !1;
	}
	async wipe() {
		let { vault: e } = this.host;
		await this.host.erase();
		for (let t of [...Tv, "hosts"]) await e.delete(t);
		for (let { device: e } of await this.listRetiredKeys()) await this.host.request("PUT", xj, { device: e });
		await e.delete("retiredKeys"), this.host.finish();
	}
}, 
// src/lib/account/agent.ts
Cj = 1e4, wj = 2e3, Tj = 6e5, Ej = 1500, eM = 6e4, tM = /^\/api\/v1\/(?!messaging\/(?!phone))/, nM = class {
	pendingSignIn;
	confirmationHost;
	with;
	state = aj;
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
	enrollment = new sj();
	learning = null;
	constructor(e) {
		this.with = e, this.wipe = new Sj({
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
		}, this.pendingSignIn = new bj({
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
			if (l(e).code !== "interrupted") throw e;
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
			if (l(e).code !== "unauthorized") throw e;
		}), await this.end("");
	}
	async devices() {
		return (await this.authorized("GET", "/v1/devices")).devices;
	}
	async signOutDevice(e) {
		await this.authorized("DELETE", `/v1/devices/${encodeURIComponent(e)}`);
	}
	async accountName() {
		if (!this.kept) throw new c("unauthorized");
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
		}), { domain: r, roots: i } = await this.learn(), a = (await rM(i)).join(".");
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
		let r = e.split("."), i = await rM(n.roots), a = n.roots.filter((e, t) => r.includes(i[t]));
		a.length === 0 || t && t !== n.domain ? await this.doubt([...t ? [t] : [], ...r.map((e) => Tk(S(e)))], n) : a.length < n.roots.length && this.trust({
			domain: n.domain,
			roots: a
		});
	}
	async authorization(e, t, n = null) {
		if (!this.kept) return null;
		let r = n && !n.nonce ? n.authorization.replace("DPoP ", "") : "", { grant: i, device: a } = await (tM.test(t) ? r ? this.refreshTokens(r) : this.refreshIfReachable() : this.fresh(r)), o = (this.with.appliance ?? this.with.origin) + t;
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
		return !t?.grant.attestation || Date.now() > t.renewAt + Tj ? null : s7(t.device, t.grant.attestation, e);
	}
	async fetchIssuer(e) {
		return gk(await this.describeIssuerSource(e));
	}
	async fetchKmsTrust(e, t = !0) {
		return Ek(await this.describeIssuerSource(e), t);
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
		if (!(Date.now() - this.checked < Cj)) {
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
		if (!(!this.kept?.grant.idleSeconds || e - this.lastActivity < wj)) {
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
		if (!n) throw new c("no_keys");
		let r = new pj(Sk(n), this.with.origin, t, this.with.connect);
		return this.isStopped && r.disableKeepAlive(), r;
	}
	look(e) {
		this.learn().catch((t) => {
			l(t).code !== "no_accounts" && !this.isStopped && setTimeout(() => this.look(Math.min(2 * e, 6e4)), e);
		});
	}
	learn() {
		return this.known && this.state.service === "there" ? Promise.resolve(this.known) : (this.learning ??= this.ask().finally(() => {
			this.learning = null;
		}), this.learning);
	}
	async ask() {
		let e = await bk(this.with.fetch);
		if (!e) throw this.show({ service: "none" }), new c("no_accounts");
		let { service: t, pin: n, pinned: r } = e;
		if (n === "differs") throw this.show({
			service: "there",
			changed: {
				known: r,
				offered: await wk(t),
				isPinned: !0
			}
		}), new c("identity_changed");
		let i = await this.with.vault.get("trust");
		this.known || this.trust(i ?? t), n === "matches" && i && Ck(i, t) && (this.trust(t), await this.with.vault.put("trust", t)), n === "unset" && !i && this.show({ unverifiedService: await wk(this.known) });
		let a = this.known;
		return Ck(a, t) || await this.doubt(await wk(a), t), this.show({ service: "there" }), a;
	}
	async doubt(e, t) {
		let n = {
			known: e,
			offered: await wk(t)
		};
		this.doubted = t, this.show({ changed: n });
	}
	trust(e) {
		this.known = e, this.identity?.close(), this.identity = null;
	}
	async request(e, t, n = {}) {
		e === "POST" && n.device && !n.token && await this.enrollKey(n.device);
		let r = await this.learn();
		if (this.state.changed || this.state.unverifiedService) throw new c("identity_changed");
		return this.identity ??= new dk(r, this.with.origin, this.with.connect), this.identity.request(e, t, n);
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
			if (l(e).code !== "unauthorized") throw e;
			return r(await this.fresh(i.grant.cloudToken));
		}
	}
	async refreshIfReachable() {
		let e = Ej - (this.refreshDueSince && Date.now() - this.refreshDueSince);
		if (e > 0) {
			let t;
			await Promise.race([this.refreshTokens().catch(() => void 0), new Promise((n) => {
				t = setTimeout(n, e);
			})]), clearTimeout(t);
		}
		if (!this.kept) throw new c("unauthorized");
		return this.kept;
	}
	async finishRenewal() {
		await this.refreshTokens(this.kept?.grant.cloudToken, !0);
	}
	async fresh(e = "") {
		for (;;) try {
			return await this.refreshTokens(e);
		} catch (e) {
			if (l(e).code !== "sso_renewal") throw e;
			this.kept?.providerRetryAt && await new Promise((e) => this.renewalWaiters.push(e));
		}
	}
	async refreshTokens(e = "", t = !1) {
		let n = (t) => t && Date.now() < t.renewAt && t.grant.cloudToken !== e;
		return n(this.kept) ? this.kept : (this.refreshDueSince ||= Date.now(), this.with.alone(async () => {
			let e = await this.with.vault.get("session");
			if (!e) throw this.take(null), new c("unauthorized");
			if (n(e)) return this.take(e), e;
			if (!t && Date.now() < (e.providerRetryAt ?? 0)) throw this.take(e), new c("sso_renewal");
			try {
				return await this.keep(await this.renewed(e));
			} catch (t) {
				throw l(t).code === "sso_renewal" && await this.keep({
					...e,
					providerDueAt: 0,
					providerRetryAt: Date.now() + eM
				}), ["unauthorized", "sign_in_failed"].includes(l(t).code) && (await this.end(t instanceof sk ? "unmanaged" : Date.now() >= this.findIdleDeadline(e) ? "idle" : "revoked"), this.wipe.check()), t;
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
			l(e).code === "unauthorized" && await n(await this.renewed(t));
		}).catch(async (e) => {
			l(e).code === "sso_renewal" && await this.request("DELETE", `/v1/session/locks/${t.grant.device.id}`, { device: t.device });
		}).catch(() => {});
	}
	async renewed({ grant: e, device: t, seen: n }) {
		if (ok(e.user.id)) return iM(await this.request("POST", "/v1/session/key", {
			body: { id: e.user.id },
			device: t
		}), t, n);
		let r = e.idleSeconds ? Math.max(n, this.lastActivity) : Date.now(), i = Math.floor((Date.now() - r) / 1e3), a = `/v1/session/refresh${i > 0 ? `?idleSeconds=${i}` : ""}`;
		return iM(await this.request("POST", a, {
			body: { refreshToken: e.refreshToken },
			device: t
		}), t, r);
	}
	async begin(e, t) {
		await this.with.vault.put("trust", this.known), await this.loadFingerprint(), await this.with.vault.delete("lock"), await this.keep(iM(e, t, Date.now()));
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
			this.timer = setTimeout(() => this.plan(), Cj), this.refreshTokens().catch(() => void 0);
		}, Math.max(0, Math.min(i, r ? t : n) - Date.now()));
	}
	async loadFingerprint() {
		let e = await this.with.vault.get("trust");
		e && this.state.unverifiedService && (this.trust(e), this.show({ unverifiedService: null })), this.state = {
			...this.state,
			fingerprint: e ? await hk(e) : ""
		};
	}
	show(e) {
		this.state = {
			...this.state,
			...e
		}, this.with.changed(this.state);
	}
}, rM = (e) => Promise.all(e.map(async (e) => x(await w(e))));
function iM(e, t, n) {
	return {
		grant: e,
		device: t,
		seen: n,
		renewAt: Date.now() + 800 * e.expiresIn,
		providerDueAt: e.providerExpiresIn && Date.now() + 1e3 * e.providerExpiresIn
	};
}
// src/lib/account/confirmationservice.ts
async function aM(e, t, n = {}) {
	return JSON.parse(await e.runCommand({
		name: t,
		bearer: "-",
		input: JSON.stringify(n)
	}));
}
var oM = class {
	host;
	triedCode = "";
	constructor(e) {
		this.host = e;
	}
	async readOwn() {
		let e = await this.host.vault.get("session");
		if (!e || !function(e) {
			return new TextDecoder().decode(S(e.split(".")[1] ?? "")).includes("\"unc\":");
		}(e.grant.kmsToken)) return null;
		let { code: t, cause: n = "", address: r = "" } = await aM(await this.host.keys(), "get-sign-in");
		if (!t) return null;
		if (t !== this.triedCode) {
			let e = await this.confirm(t).then(() => "", (e) => l(e).code);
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
		if (!await this.useConfirmer((e) => aM(e, "confirm-own-sign-in", { code: t }))) throw new c("wrong_code");
	}
	async useConfirmer(e) {
		for (let t of await this.listDevices()) {
			let n = await this.host.request("POST", "/v1/session/confirmation", { device: t }).catch((e) => {
				if (l(e).code !== "not_found") throw e;
			});
			if (!n) continue;
			let r = await this.host.connectKms(n.email, {
				id: "confirm",
				device: t,
				token: () => Promise.resolve(n.kmsToken)
			});
			try {
				if ((await aM(r, "get-sign-in")).waiting === 0) continue;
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
sM = class {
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
		if (r?.enroll) throw new c("second_factor_required");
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
cM = "/api/v1/messaging", lM = 65536, uM = 1e4, dM = 1e3, fM = (e) => /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(e), pM = (e) => e.slice(e.lastIndexOf("@") + 1), mM = ({ domain: e, id: t }) => `kms://${e}/resources/${t}`, hM = (e, t) => e.includes(t) || e.includes("all@mention.invalid"), 
// src/lib/messaging/activity.ts
gM = 3e3, _M = 5e3, vM = (e, t) => `${e}/${t}`, yM = class {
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
			key: vM(e, t),
			at: Date.now()
		};
		n.key === this.announced.key && n.at - this.announced.at < gM || (this.announced = n, this.socket.send({
			type: "typing",
			space: e,
			thread: t
		}));
	}
	listTyping(e, t = 0) {
		return [...this.typists.get(vM(e, t))?.keys() ?? []];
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
		let i = vM(e, t), a = this.typists.get(i) ?? /* @__PURE__ */ new Map();
		clearTimeout(a.get(n)), r ? a.set(n, setTimeout(() => this.noteTyping(e, t, n, !1), _M)) : a.delete(n), a.size > 0 ? this.typists.set(i, a) : this.typists.delete(i), this.changed();
	}
	reset() {
		this.states.clear();
	}
}, 
// src/lib/namesakes.ts
bM = /[\p{Default_Ignorable_Code_Point}\s\u2800\u{1d159}]/gu, xM = new Map(Object.entries({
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
function SM(e) {
	return [...e.normalize("NFKD").replace(bM, "").replace(/[\u0300-\u036f\p{P}]/gu, "")].map((e) => xM.get(e) ?? e).join("").toLowerCase();
}
var CM = class {
	bearers = /* @__PURE__ */ new Map();
	add(e, t) {
		let n = SM(t);
		this.bearers.set(n, (this.bearers.get(n) ?? /* @__PURE__ */ new Set()).add(e));
	}
	isAmbiguous(e) {
		return (this.bearers.get(SM(e))?.size ?? 0) > 1 || function(e) {
			let t = /\p{sc=Latin}/u.test(e) && /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}]/u.test(e), n = /[\u115f\u1160\u2800\u3164\uffa0\u{1d159}]| {2}|(?:^|[\p{sc=Latin} ])\p{Default_Ignorable_Code_Point}/u.test(e);
			return t || n || /@\S+\.\S/.test(e.normalize("NFKC")) || !SM(e);
		}(e);
	}
}, 
// src/lib/messaging/transport.ts
wM = 3e4, TM = 1e3, EM = 4e3, eN = 6, tN = /* @__PURE__ */ new Set([
	"network",
	"interrupted",
	"busy",
	"rate_limited",
	"unavailable",
	"internal",
	"browser_storage",
	"stale_epoch",
	"use_dpop_nonce"
]), nN = (e, t) => l(e).code === t, rN = (e) => tN.has(l(e).code);
function iN(e) {
	return Math.min(200 * 2 ** e, EM) * (.5 + Math.random() / 2);
}
async function Q(e) {
	for (let t = 0;; t++) try {
		return await e();
	} catch (e) {
		if (!rN(e) || t + 1 === eN) throw e;
		await new Promise((e) => setTimeout(e, iN(t)));
	}
}
var aN = class {
	backend;
	nonce = "";
	onOverdue;
	constructor(e) {
		this.backend = e;
	}
	watchRequest(e) {
		let t = setTimeout(() => this.onOverdue?.(), TM);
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
			throw new c("network", String(e));
		}
	}
	async fetch(e, t, n, r = null) {
		let i = await this.authorize(e, t, r), a = await fetch(this.backend.origin + cM + t, {
			signal: AbortSignal.timeout(wM),
			...n,
			method: e,
			credentials: "omit",
			headers: {
				...n.headers,
				...i
			}
		}).catch((e) => {
			throw new c("network", String(e));
		});
		if (a.ok) return a;
		if (a.status === 401 && !r) return this.fetch(e, t, n, {
			authorization: i.authorization,
			nonce: a.headers.get("dpop-nonce") ?? ""
		});
		a.status === 401 && (this.nonce = "");
		let o = await a.json().catch(() => null), s = a.status === 404 ? "no_messaging" : a.status === 413 ? "too_large" : "network";
		throw new c(o?.code ?? s, o?.detail ?? `status ${a.status}`);
	}
	async authorize(e, t, n) {
		n && (this.nonce = n.nonce);
		let r = await this.backend.agent.authorization(e, cM + t, n ?? (this.nonce ? {
			authorization: "",
			nonce: this.nonce
		} : null));
		if (!r) throw new c("unauthorized");
		return {
			authorization: r.authorization ?? "",
			dpop: r.dpop ?? ""
		};
	}
}, 
// src/lib/messaging/xmpp.ts
oN = "@xmpp.invalid", sN = 256, cN = (e) => e.endsWith(oN);
function lN(e) {
	let t = e.normalize("NFKC").trim().toLowerCase().replace(/^xmpp:|\.?(\/.*)?$/g, "");
	if (!/^[^\s\p{C}"&':<>@]+@[\p{L}\p{M}\d-]+(\.[\p{L}\p{M}\d-]+)*$/u.test(t)) return "";
	let n = `x_${encodeURIComponent(t).replace(/[!()*~]/g, (e) => `%${e.charCodeAt(0).toString(16)}`).toLowerCase().replaceAll("%", ":")}${oN}`;
	return n.length > sN ? "" : n;
}
function uN(e) {
	try {
		let t = decodeURIComponent(e.slice(2, -13).replaceAll(":", "%"));
		return cN(e) && lN(t) === e ? t : "";
	} catch {
		return "";
	}
}
// src/lib/messaging/directory.ts
var dN = 200, fN = 320, pN = 16, mN = 5e3, hN = class {
	services;
	suffix;
	cache = /* @__PURE__ */ new Map();
	restored = /* @__PURE__ */ new Map();
	requested = /* @__PURE__ */ new Set();
	namesakes = new CM();
	withSharedName = /* @__PURE__ */ new Set();
	batch = [];
	constructor(e) {
		this.services = e, this.suffix = `@${pM(e.backend.account)}`;
	}
	async find(e) {
		return this.remember(await Q(() => this.services.backend.agent.findPeople(e)));
	}
	async findMany(e, t) {
		return this.remember(await this.services.backend.agent.findPeople(e, 100, t));
	}
	async lookUp(...e) {
		let t = e.filter((e) => e.length <= fN && !cN(e)).map((e) => e.endsWith(this.suffix) ? e.slice(0, -this.suffix.length) : e), n = e.filter(uN).map((e) => ({
			account: e,
			name: uN(e),
			email: ""
		}));
		for (let e of n) this.cache.set(e.account, e);
		for (let e = 0; e < t.length; e += dN) n.push(...this.remember(await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + dN)))));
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
		for (let e = 0; e < t.length; e += dN) {
			let r = await Q(() => this.services.backend.agent.lookUpPeople(t.slice(e, e + dN)));
			for (let e of r) e.removed || n.delete(e.id);
		}
		return [...n].map((e) => e + this.suffix);
	}
	lookUpBatch() {
		let { batch: e } = this;
		this.batch = [];
		let t = [.../* @__PURE__ */ new Set([this.suffix.slice(1), ...e.map(pM)])].slice(0, pN), n = (e) => t.indexOf(pM(e));
		for (let t of new Set(e.map(n))) {
			let r = e.filter((e) => n(e) === t);
			this.lookUp(...r).catch(() => setTimeout(() => {
				for (let e of r) this.requested.delete(e);
				this.services.changed();
			}, mN));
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
}, 
// src/lib/messaging/attachment.ts
gN = 2 ** 31, _N = 4 << 20, vN = 12, yN = 255, bN = (e) => Math.max(1, Math.ceil(e / _N));
function xN(e) {
	let [t, n] = [16, 32].map((e) => crypto.getRandomValues(new Uint8Array(e)));
	return {
		id: C(t),
		key: btoa(String.fromCharCode(...n)),
		size: e
	};
}
function SN(e = []) {
	return e.flatMap(({ id: e, preview: t }) => t ? [e, t.id] : [e]);
}
function CN(e) {
	let t = [...e.replace(/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}/\\]/gu, "_").trim()], n = t.length > yN ? [
		...t.slice(0, 234),
		"…",
		...t.slice(-20)
	] : t;
	return n.every((e) => e === ".") ? "file" : n.join("");
}
var wN = (e) => typeof e == "object" && e ? e : {}, TN = (e, t, n) => typeof e == "number" && Number.isInteger(e) && e >= t && e <= n;
function EN(e) {
	let { id: t, key: n, size: r } = wN(e);
	return typeof t == "string" && /^[0-9a-f]{32}$/.test(t) && typeof n == "string" && /^[A-Za-z0-9+/]{43}=$/.test(n) && TN(r, 0, gN) ? {
		id: t,
		key: n,
		size: r
	} : null;
}
function eP({ id: e, size: t }, n) {
	return _(...["sotto messaging 1 file", e].map(g).flatMap((e) => [v(e.length, 4), e]), v(t, 8), v(n, 8));
}
var tP = ({ key: e }, t) => crypto.subtle.importKey("raw", S(e), "AES-GCM", !1, [t]);
async function nP(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(vN));
	return _(r, new Uint8Array(await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: eP(e, t)
	}, await tP(e, "encrypt"), n)));
}
async function rP(e, t, n) {
	let r = {
		name: "AES-GCM",
		iv: n.subarray(0, vN),
		additionalData: eP(e, t)
	}, i = await crypto.subtle.decrypt(r, await tP(e, "decrypt"), n.subarray(vN)).catch(() => null);
	if (i?.byteLength !== Math.min(4194304, e.size - t * 4194304)) throw new c("file_damaged", `chunk ${t} fails authentication`);
	return new Uint8Array(i);
}
// src/lib/messaging/envelope.ts
var iP = "sotto messaging 1", aP = 128, oP = 12, sP = 16, cP = 64;
function lP({ purpose: e, resource: t, key: n, sender: r, message: i = "", thread: a = 0, revision: o = 0 }) {
	return _(...[
		iP,
		e,
		t,
		n,
		r,
		i
	].map(g).flatMap((e) => [v(e.length, 4), e]), v(a, 8), v(o, 8));
}
function uP(e) {
	let t = {
		name: "HKDF",
		hash: "SHA-256",
		salt: /* @__PURE__ */ new Uint8Array(),
		info: g(`${iP} content`)
	};
	return crypto.subtle.deriveKey(t, e, {
		name: "AES-GCM",
		length: 256
	}, !1, ["encrypt", "decrypt"]);
}
async function dP(e) {
	let t = {
		name: "HKDF",
		hash: "SHA-256",
		salt: /* @__PURE__ */ new Uint8Array(),
		info: g("sotto agenda 1")
	}, n = await crypto.subtle.deriveKey(t, e, {
		name: "AES-GCM",
		length: 256
	}, !0, ["encrypt"]);
	return crypto.subtle.importKey("raw", await crypto.subtle.exportKey("raw", n), "HKDF", !1, ["deriveKey"]);
}
function fP(e) {
	let t = g(JSON.stringify(e)), n = new Uint8Array(Math.ceil(t.length / aP) * aP).fill(32);
	return n.set(t), n;
}
async function pP(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(oP)), i = await crypto.subtle.encrypt({
		name: "AES-GCM",
		iv: r,
		additionalData: lP(t)
	}, e, fP(n));
	return btoa(Array.from(_(r, new Uint8Array(i)), (e) => String.fromCharCode(e)).join(""));
}
function mP(e) {
	let t = new TextDecoder("utf-8", { ignoreBOM: !0 }).decode(e), n;
	try {
		n = JSON.parse(t);
	} catch {
		return null;
	}
	let r = 0;
	for (let e of t.replace(/"(?:[^"\\]|\\.)*"/g, "")) {
		if ("[{".includes(e) && ++r > cP) return null;
		"]}".includes(e) && r--;
	}
	return typeof n == "object" && !Array.isArray(n) ? n : null;
}
async function hP(e, t, n) {
	try {
		let r = S(n), i = {
			name: "AES-GCM",
			iv: r.subarray(0, oP),
			additionalData: lP(t)
		};
		return mP(await crypto.subtle.decrypt(i, e, r.subarray(oP)));
	} catch {
		return null;
	}
}
// src/lib/messaging/quote.ts
var gP = (e) => Number.isSafeInteger(e) && Number(e) >= 0;
function _P({ sender: e, thread: t, sequence: n }, r, i) {
	return `> ↩ <@${e}> ${i}/messages/${r}?${t ? `thread=${t}&` : ""}message=${n}`;
}
// src/lib/messaging/source.ts
var vP = 80, yP = 320, bP = (e = "") => /^src_[a-z2-7]{16}(@|$)/.test(e);
function xP({ sender: e, purpose: t, thread: n, revision: r }, { userId: i }) {
	return bP(i) ? e === i && t === "message" && !n && !r : !bP(e);
}
function SP(e, { userId: t, clientId: n = "" }) {
	if (!e || !bP(t)) return e;
	let { text: r, username: i, files: a } = e, o = n.endsWith(" "), s = typeof i == "string" && i ? { username: Array.from(i).slice(0, o ? yP : vP).join("") } : {};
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
var CP = 32, wP = (e) => Array.isArray(e) ? e.filter((e) => typeof e == "string") : [];
function TP(e) {
	if (function(e) {
		return oP + fP(e).length + sP;
	}(e) > 65536) throw new c("too_large", `a message has at most ${lM} bytes of ciphertext`);
	if ((e.files?.length ?? 0) > 10) throw new c("too_large", "a message has at most 10 files");
	if ((e.mentions?.length ?? 0) > 100) throw new c("too_large", "a message has at most 100 mentions");
}
function EP(e) {
	return {
		purpose: "reactions",
		message: `${e.sender}/${e.id}`
	};
}
async function eF(e, t, n, { sender: r, content: i }) {
	let a = wP((await e.open({
		...EP(n),
		resource: t,
		sender: r
	}, i))?.emoji);
	return [...new Set(a)].filter((e) => e && e.length <= CP);
}
async function tF(e, t, n) {
	let { sequence: r, version: i, id: a, kind: o, sender: s, thread: c = 0, replies: l = 0, revision: u = 0 } = n, [d, f] = await Promise.all([n.content ? e.open({
		purpose: "message",
		resource: t,
		sender: s,
		message: a,
		thread: c,
		revision: u
	}, n.content) : null, Promise.all((n.reactions ?? []).map(async (r) => ({
		account: r.sender,
		emoji: await eF(e, t, n, r)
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
			} : t !== "recording" || typeof i != "string" || typeof a != "string" ? null : (a === "" ? /^\d{8}T\d{6}Z-[a-z2-7]{16}$/.test(i) : fM(i) && /^[\w-]{43}$/.test(a)) ? {
				kind: t,
				id: i,
				key: a
			} : null;
		})(e.call), o = (t = e.files, (Array.isArray(t) ? t : []).slice(0, 10).flatMap((e) => {
			let { name: t, type: n, preview: r } = wN(e), [i, a] = [EN(e), function(e) {
				let [t, { width: n, height: r }] = [EN(e), wN(e)];
				return t && t.size <= 524288 && TN(n, 1, 1024) && TN(r, 1, 1024) ? {
					...t,
					width: n,
					height: r
				} : null;
			}(r)];
			return !i || typeof t != "string" ? [] : [{
				...i,
				name: CN(t),
				...typeof n == "string" && n ? { type: n } : {},
				...a ? { preview: a } : {}
			}];
		})), s = function(e) {
			let { sequence: t, thread: n = 0, sender: r, id: i } = e ?? {};
			return gP(t) && gP(n) && n < t && typeof r == "string" && typeof i == "string" ? {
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
			mentions: wP(r),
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
		...n.omitted ? { omitted: n.omitted } : {},
		...n.reactionsVersion ? { reactionsVersion: n.reactionsVersion } : {},
		created: new Date(n.created),
		unreadable: o === "text" && !h && !m,
		...d && bP(s) && { webhook: d.webhook }
	};
}
// src/lib/messaging/reactions.ts
var nF = 16, rF = class {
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
		return t ? aF(t, e.reactions) : e.reactions;
	}
	async load(e) {
		e.reactionsVersion && await this.enqueue(this.obtainCopy(e));
	}
	async complete(e) {
		if (!e.reactionsVersion) return e;
		let t = this.obtainCopy(e);
		return await this.enqueue(t).catch(iF), {
			...e,
			reactions: aF(t, e.reactions)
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
		return a && (n.message = a), await this.enqueue(n, t).catch(iF), a && {
			...a,
			reactions: aF(n, a.reactions)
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
		return this.copies.size > nF && !this.services.backend.defersReactions && this.copies.delete(a), i;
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
			emoji: n ? await eF(this.services.backend.keyring, this.resource, e.message, {
				sender: t,
				content: n
			}) : []
		}))));
		for (let { sender: t, emoji: n } of i) e.emoji.set(t, n);
		e.version = Math.max(e.version, n), e.isLoaded ||= !r, e.merged = void 0, this.services.changed();
	}
};
function iF(e) {
	if (!nN(e, "not_found")) throw e;
}
function aF(e, t) {
	if (e.merged?.carried === t) return e.merged.all;
	let n = new Map([...t].map(([e, t]) => [e, [...t]])), r = new Set([...t.values()].flat());
	for (let [t, i] of e.emoji) if (!r.has(t)) for (let e of i) n.has(e) || n.set(e, []), n.get(e)?.push(t);
	return e.merged = {
		carried: t,
		all: n
	}, n;
}
// src/lib/messaging/zip.ts
var oF = 65535, sF = 0xffffffff, cF = 20, lF = 45, uF = 8, dF = 2056, fF;
function pF(e, t) {
	let n = fF ??= Int32Array.from({ length: 256 }, (e, t) => {
		for (let e = 0; e < 8; e++) t = t >>> 1 ^ (t & 1 ? 0xedb88320 : 0);
		return t;
	}), r = ~e;
	for (let e = 0; e < t.length; e++) r = r >>> 8 ^ n[(r ^ t[e]) & 255];
	return ~r >>> 0;
}
var $ = (e, ...t) => Uint8Array.from(t.flatMap((t) => Array.from({ length: e }, (e, n) => Math.floor(t / 256 ** n) % 256)));
function mF(e) {
	let t = e[Symbol.asyncIterator]();
	return new ReadableStream({
		async pull(e) {
			let n = await t.next();
			n.done ? e.close() : e.enqueue(n.value);
		},
		cancel: () => void t.return?.().catch(() => void 0)
	}, { highWaterMark: 0 });
}
async function* hF(e) {
	let t = e.getReader();
	try {
		for (let e = await t.read(); !e.done; e = await t.read()) yield e.value;
	} finally {
		t.cancel().catch(() => void 0);
	}
}
async function* gF(e, t) {
	let n = $(2, dF, uF, t.getHours() << 11 | t.getMinutes() << 5 | t.getSeconds() >> 1, Math.max(0, t.getFullYear() - 1980) << 9 | t.getMonth() + 1 << 5 | t.getDate()), r = [], i = 0;
	for await (let t of e) {
		let e = g(t.name), a = _($(4, 67324752), $(2, cF), n, $(4, 0, 0, 0), $(2, e.length, 0), e);
		yield a;
		let [o, s, l] = [
			0,
			0,
			0
		], u = async function* () {
			for await (let e of t.content) o = pF(o, e), s += e.length, e.length > 0 && (yield e);
		};
		for await (let e of hF(mF(u()).pipeThrough(new CompressionStream("deflate-raw")))) l += e.length, yield e;
		if (Math.max(s, l) >= sF) throw new c("too_large", "an entry of the archive exceeds 4 GiB");
		let d = $(4, 0x8074b50, o, l, s);
		yield d;
		let f = i >= sF ? _($(2, 1, 8), $(8, i)) : /* @__PURE__ */ new Uint8Array(), p = f.length > 0 ? lF : cF;
		r.push(_($(4, 33639248), $(2, p, p), n, $(4, o, l, s), $(2, e.length, f.length, 0, 0, 0), $(4, 0, Math.min(i, sF)), e, f)), i += a.length + l + d.length;
	}
	yield* r, yield function(e, t, n) {
		let r = Math.min(e, oF), i = _($(4, 0x6054b50), $(2, 0, 0, r, r), $(4, Math.min(t, sF), Math.min(n, sF)), $(2, 0));
		return e < oF && t < sF && n < sF ? i : _($(4, 0x6064b50), $(8, 44), $(2, lF, lF), $(4, 0, 0), $(8, e, e, t, n), $(4, 0x7064b50, 0), $(8, n + t), $(4, 1), i);
	}(r.length, r.reduce((e, t) => e + t.length, 0), i);
}
// src/lib/messaging/export.ts
var _F = 1, vF = "the content cannot be decrypted", yF = (e) => e.length > 0 ? e : void 0;
async function* bF(e, t = []) {
	e.done || (yield e.value), yield* t;
}
var xF = class {
	services;
	directory;
	started = /* @__PURE__ */ new Date(Math.floor(Date.now() / 1e3) * 1e3);
	accounts = /* @__PURE__ */ new Set();
	gaps = 0;
	constructor(e, t) {
		this.services = e, this.directory = t;
	}
	write(e, t) {
		return mF(gF(this.listEntries(e, t), this.started));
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
					content: bF(a, n)
				});
			}
			t.error && this.gaps++, i.push(t);
		}
		let o = (await this.directory.lookUp(...[...this.accounts.add(n)].sort())).map((e) => ({
			account: e.account,
			name: e.name,
			email: e.email
		})), s = {
			format: _F,
			account: n,
			exported: this.started.toJSON().replace(".000", ""),
			spaces: i,
			people: o
		};
		yield {
			name: "export.json",
			content: bF({ value: g(`${JSON.stringify(s, null, 2)}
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
				error: a ? vF : void 0
			}), t.members = (await e.members.list().catch((e) => {
				if (o && l(e).code === "forbidden") return [];
				throw e;
			})).map(({ account: e }) => e);
			for (let e of t.members) this.accounts.add(e);
			let s = new rF({
				...this.services,
				backend: {
					...this.services.backend,
					defersReactions: !1
				}
			}, `/spaces/${e.id}`, e.resource);
			for (let i = 0, a = !0; a;) {
				let o = await r.call("GET", `/spaces/${e.id}/history?limit=200&after=${i}`), c = await e.decryptMessages(o.messages), l = this.services.backend.defersReactions ? await Promise.all(c.map((e) => s.complete(e))) : c;
				yield g(l.map((t) => `${JSON.stringify(this.convertMessage(e, t, n))}
`).join("")), t.messages += l.length, i = l.at(-1)?.sequence ?? 0, a = o.more && l.length > 0;
			}
		} catch (e) {
			if (!["forbidden", "not_found"].includes(l(e).code)) throw e;
			t.error = "the account is no longer a member";
		}
	}
	async *readFile(e, t, n) {
		try {
			yield* hF(e.files.open(t));
		} catch (e) {
			let { code: t, message: r } = l(e);
			if (rN(e) || t === "unauthorized") throw e;
			this.gaps++, n(r);
		}
	}
	convertMessage(e, t, n) {
		let { sequence: r, kind: i, sender: a, created: o, thread: s, revision: l, deleted: u, content: d, accounts: f, changedBy: p, reactions: m } = t;
		if (!Number.isSafeInteger(r)) throw new c("sealed", "malformed sequence number");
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
			revision: l || void 0,
			deleted: u || void 0,
			text: d?.text || void 0,
			meeting: d?.meeting,
			quote: d?.quote?.sequence,
			accounts: yF(f),
			changedBy: p && Object.fromEntries(p),
			reactions: m.size > 0 ? Object.fromEntries(m) : void 0,
			files: yF(h),
			error: t.unreadable ? vF : void 0
		};
	}
}, 
// src/lib/messaging/follower.ts
SF = class {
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
async function CF({ kms: e }, t, n) {
	try {
		await e.markResource(t, n);
	} catch (e) {
		throw n === "direct" && nN(e, "conflict") ? new c("foreign_member", "a third account could be given access to this direct space") : e;
	}
}
// src/lib/messaging/refusal.ts
var wF = [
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
function TF(e) {
	let { code: t, message: n } = l(e);
	return wF.find(([e, r]) => t === e && r.test(n))?.[2];
}
// src/lib/messaging/outbox.ts
var EF = /* @__PURE__ */ new Set([
	"unauthorized",
	"identity_changed",
	"sealed",
	"no_messaging"
]), eI = (e) => rN(e) || EF.has(l(e).code), tI = class {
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
			if (this.closed) throw new c("interrupted", "the client has closed with unsent messages");
			await new Promise((e) => this.waiters.push(e));
		}
		if (this.stored[0]) throw new c(this.stored[0].error);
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
				if (eI(e)) throw e;
				return this.store.setError(t, l(e).code, TF(e));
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
		}, iN(t.failures++));
	}
}, 
// src/lib/messaging/push.ts
nI = class {
	transport;
	constructor(e) {
		this.transport = e;
	}
	async subscribe({ pushManager: e }) {
		let { key: t } = await this.transport.call("GET", "/push").catch((e) => {
			throw nN(e, "not_found") ? new c("no_push") : e;
		}), n = S(t), r;
		try {
			let t = await e.getSubscription(), i = new Uint8Array(t?.options.applicationServerKey ?? /* @__PURE__ */ new ArrayBuffer(0));
			t && i.join() !== n.join() && await t.unsubscribe(), r = await e.subscribe({
				userVisibleOnly: !0,
				applicationServerKey: n
			});
		} catch (e) {
			throw new c("push_failed", String(e));
		}
		let { endpoint: i, keys: a } = r.toJSON();
		await this.transport.call("PUT", "/push/subscription", {
			endpoint: i,
			keys: a
		});
	}
	async unsubscribe() {
		await this.transport.call("DELETE", "/push/subscription").catch((e) => {
			if (!nN(e, "not_found")) throw e;
		});
	}
}, rI = new Map("髙高 﨑崎 嵜崎 碕崎 𠮷吉 濵浜 濱浜 邊辺 邉辺 齋斉 齊斉 斎斉 嶋島 嶌島 冨富 峯峰 舘館 桒桑 栁柳 槇槙 籔薮 藪薮\n檜桧 曾曽 埜野 淵渕 德徳 瀨瀬 賴頼 黑黒 龍竜 瀧滝 澤沢 廣広 國国 櫻桜 眞真 惠恵 榮栄 條条 萬万 與与 壽寿 豐豊\n藏蔵 龜亀 關関 鹽塩 橫横 淺浅 增増 淸清 靑青 寬寛 來来 彌弥 禮礼 實実 將将 晉晋 亞亜 惡悪 壓圧 圍囲 爲為 醫医\n壹壱 稻稲 飮飲 隱隠 營営 衞衛 驛駅 圓円 緣縁 艷艶 應応 歐欧 毆殴 奧奥 溫温 穩穏 假仮 價価 畫画 會会 繪絵 壞壊\n懷懐 擴拡 殼殻 覺覚 學学 嶽岳 樂楽 渴渇 卷巻 陷陥 勸勧 歡歓 觀観 巖巌 顏顔 氣気 歸帰 僞偽 戲戯 犧犠 舊旧 據拠\n擧挙 虛虚 峽峡 挾挟 狹狭 鄕郷 曉暁 區区 驅駆 勳勲 薰薫 徑径 莖茎 揭掲 溪渓 經経 螢蛍 輕軽 繼継 鷄鶏 藝芸 擊撃\n缺欠 硏研 縣県 儉倹 劍剣 險険 圈圏 檢検 獻献 權権 顯顕 驗験 嚴厳 效効 恆恒 黃黄 鑛鉱 號号 碎砕 濟済 劑剤 雜雑\n參参 棧桟 蠶蚕 慘惨 贊賛 殘残 絲糸 齒歯 兒児 辭辞 濕湿 寫写 舍舎 釋釈 收収 從従 澁渋 獸獣 縱縦 肅粛 處処 緖緒\n敍叙 稱称 涉渉 燒焼 證証 奬奨 狀状 乘乗 淨浄 剩剰 疊畳 繩縄 壤壌 孃嬢 讓譲 釀醸 觸触 囑嘱 寢寝 愼慎 盡尽 圖図\n粹粋 醉酔 穗穂 隨随 髓髄 樞枢 數数 聲声 靜静 竊窃 攝摂 專専 戰戦 踐践 錢銭 潛潜 纖繊 禪禅 雙双 壯壮 爭争 莊荘\n搜捜 插挿 巢巣 裝装 總総 騷騒 臟臓 卽即 屬属 續続 墮堕 對対 體体 帶帯 滯滞 臺台 擇択 擔担 單単 膽胆 團団 斷断\n彈弾 遲遅 癡痴 蟲虫 晝昼 鑄鋳 廳庁 徵徴 聽聴 鎭鎮 遞逓 鐵鉄 點点 轉転 傳伝 燈灯 當当 黨党 盜盗 鬭闘 獨独 讀読\n屆届 貳弐 惱悩 腦脳 霸覇 拜拝 廢廃 賣売 麥麦 發発 髮髪 拔抜 晚晩 蠻蛮 祕秘 甁瓶 拂払 佛仏 倂併 竝並 變変 辨弁\n瓣弁 辯弁 步歩 舖舗 寶宝 沒没 飜翻 每毎 滿満 默黙 譯訳 藥薬 豫予 餘余 譽誉 搖揺 樣様 謠謡 遙遥 亂乱 覽覧 兩両\n獵猟 綠緑 淚涙 壘塁 勵励 戾戻 靈霊 齡齢 曆暦 歷歴 戀恋 鍊錬 爐炉 勞労 郞郎 樓楼 錄録 灣湾 內内 戶戸 吳呉 彥彦\n產産 歲歳 稅税 說説 悅悦 尙尚 聰聡 鷗鴎 凜凛 堯尭 剝剥 頰頬 塡填 𠮟叱\nぁあ ぃい ぅう ぇえ ぉお ゎわ ゕか ゖけ ぢじ づず ゐい ゑえ ςσ ёе øo łl đd ıi ’'\nœoe æae þth ðd ħh əe ɓb ɗd ƙk ƴy ʼ' ʻ' ѐе ѝи ґг\nٱا ىي یي کك ةه ەه ہه\nךכ םמ ןנ ףפ ץצ\nँं ൺണ് ൻന് ർര് ൽല് ൾള്".split(/\s/).map(([e, ...t]) => [e, t.join("")])), iI = /(?![\u{e0020}-\u{e007f}])[\p{Cf}\u055b\u055c\u055e\u0640]|\p{Variation_Selector}|\p{Emoji_Modifier}/u, aI = 96, oI = 4, sI = "(?:[わもがら]?[いきぎしちびみりえけげせてべめれ]|っ)", cI = RegExp(`(\\p{Script=Han})(${sI}?)`, "gu"), lI = "و ف لل ب ك ل ال ו כש ש ב כ ל מ ה".split(" "), uI = "에서는 에서 에게 에는 으로 까지 부터 은 는 을 를 에".split(" "), dI = RegExp(`(?<=..)(?:${uI.join("|")})$`, "u");
function fI(e) {
	if (iI.test(e) || function(e) {
		let t = e.charCodeAt(0), n = (e, n) => t >= e && t <= n;
		return n(2304, 3327) ? t % 128 == 60 || n(2385, 2388) : t < 2304 ? !n(1920, 1983) && /\p{Mn}/u.test(e) : n(4957, 4959) || n(6832, 6911) || n(7616, 7679);
	}(e)) return "";
	if (/\p{Nd}/u.test(e)) return function(e) {
		let t = 0;
		for (; /\p{Nd}/u.test(String.fromCodePoint(e - t - 1));) t++;
		return String(t % 10);
	}(e.codePointAt(0));
	let t = /[\p{sc=Latin}\p{sc=Greek}\p{sc=Arabic}\p{sc=Devanagari}]/u.test(e) ? [...e.normalize("NFD")][0] : e;
	return /[ァ-ヶ]/.test(t) && (t = String.fromCharCode(t.charCodeAt(0) - aI)), rI.get(t) ?? t.replace("ß", "ss");
}
var pI = (e) => e.toLowerCase().replace(/\P{ASCII}/gu, fI);
function mI(e) {
	let t = "", n = "", r = [];
	for (let { 0: i, 1: a, index: o } of e.matchAll(/([ケヶ](?=[月所国年]))|ヴ[ァィェォアイエオ]|[^]/gu)) {
		let e = a ? "か" : pI(i).replace(/ゔ(.?)/, (e, t) => "ばびぶべぼ"["あいうえお".indexOf(t || "う")]);
		for (e === "々" && n || (n = e), t += n; r.length < t.length;) r.push(o);
	}
	return {
		folded: t,
		offsets: [...r, e.length]
	};
}
// src/lib/messaging/matches.ts
var hI = `${[
	"Han",
	"Hiragana",
	"Katakana",
	"Hangul",
	"Thai",
	"Lao",
	"Khmer",
	"Myanmar"
].map((e) => `\\p{Script=${e}}`).join("")}\\u30fc`, gI = `(?![${hI}])[\\p{L}\\p{Nd}]\\p{M}*`, _I = RegExp(`^${gI}`, "u"), vI = RegExp(`${gI}$`, "u"), yI = /[^][\p{M}\uff9e\uff9f]*/gu, bI = (e) => e.replace(/™/g, " ").normalize("NFKC").toLowerCase().replaceAll("ς", "σ"), xI = (e) => e.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
function SI(e, t) {
	let n = t.map(bI).filter(Boolean).sort((e, t) => t.length - e.length).map((e) => (_I.test(e) ? `(?<!${gI})` : "") + xI(e) + (vI.test(e) ? `(?!\\p{M}|${gI})` : ""));
	if (n.length === 0) return [];
	let r = "", i = [];
	for (let { 0: t, index: n } of e.matchAll(yI)) for (r += bI(t); i.length < r.length;) i.push({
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
var CI = 3, wI = /^(?:[stdm]|ll|re|ve|)$/, TI = /^(?:(?:[cdjlmnst]|\w*qu|(?:a|da|de|ne|su|que)ll|un|quest)'(?=..)|ال(?=...))/u;
function EI(e) {
	let [t = "", ...n] = e.split("'"), r = n.join("'");
	if (n.length > 0) return [
		t.length > 1 && r !== "t" ? t : "",
		r,
		...n
	].filter((e) => !wI.test(e));
	let i = [e];
	for (let e of lI) {
		let t = i.at(-1);
		t.startsWith(e) && t.length > CI && i.push(t.slice(e.length));
	}
	return i.slice(1);
}
function eL(e) {
	let t = e.toLowerCase(), n = t.replace(/[äöüø]/g, "$&e").replace(/å/g, "aa");
	return n === t ? [] : [pI(n)];
}
function tL(e, t) {
	let n = pI(e), r = /^v\d+$/.test(n) && /^\.\d/.test(t) ? n.slice(1) : n.replace(TI, "");
	return eL(e).concat(r === n ? [] : r);
}
// src/lib/messaging/localquery.ts
var nL = 3, rL = 7, iL = 4, aL = 7, oL = `(?:(?![${hI}])[\\p{L}\\p{Nd}]\\p{M}*)`, sL = "\\p{So}[\\p{Variation_Selector}\\p{Emoji_Modifier}\\u{e0020}-\\u{e007f}]*", cL = new RegExp([
	`([${hI}][${hI}\\p{Variation_Selector}\\u200b]*)`,
	"[1-9]\\d{0,2}(?:,\\d{3})+\\b",
	"[A-Za-z](?:\\+\\+|#)",
	`${oL}+(?:(?:['\\u2019]|(?![\\u200b\\u200c])[\\p{Cf}\\u055b\\u055c\\u055e])+\\p{M}*${oL}+)*`,
	"\\p{Regional_Indicator}{2}",
	`${sL}(?:\\u200d${sL})*`
].join("|"), "gu"), lL = /,|(?<=\p{Nd})(?=[^\p{Nd},])|(?<=[^\p{Nd},])(?=\p{Nd})|(?<!\p{Lu})(?=\p{Lu})|(?=\p{Lu}\p{Ll})(?!.s$)/u, uL = /\[((?:[^[\]]|\[[^[\]]*\])+)\]\(((?:https?:\/\/|mailto:)(?:[^\s()]|\([^\s()]*\))+)\)/g, dL = RegExp(`(?<=[${hI}])(?:[*\`]|~~)+(?=[${hI}])`, "gu"), fL = (e) => ((e) => [e.replace(uL, "$1"), ...Array.from(e.matchAll(uL), (e) => e[2])].join("\n"))(e.replace(/<@[^\s<>]+>|™/g, " ").normalize("NFKC")).replace(dL, ""), pL = (e) => pI(e.replaceAll(",", "")), mL = (e) => e.length >= rL && /^\d*[a-f][\da-f]*$/.test(e);
function hL(e) {
	return [...e.matchAll(cL)].map(({ 0: e, 1: t, index: n }) => ({
		written: e,
		start: n,
		end: n + e.length,
		isRun: !!t
	}));
}
function gL(e, t) {
	let n = 0;
	return t.flatMap(({ end: r, isRun: i }, a) => {
		let o = t[a + 1];
		if (o && !i && !o.isRun && /^[-\u2010\u2212\u05be\u200c\u00b7\u2027\u05f3\u05f4\u2018"]$/.test(e.slice(r, o.start))) return [];
		let s = t.slice(n, a + 1);
		if (n = a + 1, i || s.length > iL) return [];
		let c = s.map((e) => pL(e.written)).join("-"), l = c.replace(/['-]/g, ""), u = /'(?:d|ll)$/.test(c) || /\d-\d/.test(c) && l.length < aL;
		return l === c || u ? [] : [l, ...s.length > 1 ? EI(c.replaceAll("-", "")) : []].map((e) => ({
			written: e,
			start: s[0].start,
			end: r,
			isRun: i
		}));
	});
}
function _L({ written: e, start: t }, n) {
	return !n || n.isRun || n.end !== t ? !1 : uI.includes(e) || /^[이가의와과도로만]$/.test(e) && /[^\d,]/.test(n.written);
}
function vL(e, { exact: t, prefix: n }) {
	let r = !t && /^[\p{L}\p{Nd}]/u.test(e) && e.length >= (/^\d+$/.test(e) ? rL : nL), i = (t) => t.startsWith(e) && (n || r && (mL(t) || !/^\d\d/.test(t.slice(e.length - 1))));
	return (n) => {
		let r = pL(n);
		if ([
			r,
			...EI(r),
			...eL(n)
		].some((t) => t === e || i(t))) return !0;
		if (!r.includes(e) || mL(r) && !/^[a-f]+\d+$/.test(r)) return !1;
		let a = n.split(lL).map(pL);
		return a.some((n, r) => !t && (n === e || n.replace(/^0+(?=[1-9]\d\d)/, "") === e) || i(a.slice(r).join("")));
	};
}
function yL({ written: e, exact: t, prefix: n }, r, i) {
	let a = mI(e).folded, o = RegExp((r ? "^" : "") + (t ? a : function(e) {
		let t = e.replace(dI, "");
		return t.length >= oI && (t = t.replace(/(?<!^|\p{Script=Han}.?)(\p{Script=Hiragana})ー?/gu, "$1ー?")), (e.match(cI)?.length ?? 0) < 2 ? t : t.replace(cI, (e, n, r, i) => r ? `${n}(?:[わもがら]?${r.at(-1)})?` : i + e.length < t.length ? `${n}${sI}?` : n);
	}(a)) + (i && !n ? "$" : ""), "gu");
	return (e) => {
		if (!e.isRun) return [];
		let { folded: t, offsets: n } = mI(e.written);
		return [...t.matchAll(o)].map(({ 0: t, index: r }) => [e.start + n[r], e.start + n[r + t.length]]);
	};
}
function bL({ terms: e, joined: t }, n, r) {
	let i = e[0];
	if (i.exact || !t && e.length > 1) return [];
	let a = t ?? pL(i.written);
	return (t ? [...r, ...n] : r).filter(({ written: e }) => [a, `${a}s`].includes(pL(e)));
}
var xL = /(?<=\p{sc=Hebrew})"(?=\p{sc=Hebrew}(?:ים|ות|ית)?(?!\p{sc=Hebrew}))/gu, SL = (e) => /^-[\p{L}\p{So}"@:]/u.test(e), CL = (e, t, n) => e === "AND" && t > 0 && t < n.length - 1;
function wL(e) {
	return e.map((e) => e.split("\"").flatMap((e, t) => {
		let n = [], r = hL(e);
		for (let [i, a] of r.entries()) {
			let o = {
				...a,
				exact: t % 2 == 1,
				prefix: e[a.end] === "*",
				substitutes: tL(a.written, e.slice(a.end))
			}, s = r[i - 1];
			s && (o.exact || !s.isRun && !o.isRun && /^[^\s,;、。]+$/.test(e.slice(s.end, o.start))) ? n.at(-1).push(o) : _L(a, s) || n.push([o]);
		}
		let i = gL(e, r);
		return n.map((e) => ({
			terms: e,
			joined: i.find(({ start: t, end: n }) => t === e[0].start && n === e.at(-1).end)?.written
		}));
	}).map((e) => ({
		...e,
		findMatches: function(e) {
			let t = e.map((t, n) => t.isRun ? yL(t, n > 0, n < e.length - 1) : function(e) {
				let t = [pL(e.written), ...e.exact ? [] : e.substitutes].map((t) => vL(t, e));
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
function TL(e) {
	let t = function(e) {
		return fL(e).replace(/[“”„]/g, "\"").replace(xL, "״").match(/(?:"[^"]*"?|[^\s"])+/g) ?? [];
	}(e).filter((e, t, n) => !CL(e, t, n)), n = wL(t.filter(SL)), r = wL(function(e) {
		let t = [[]];
		for (let [n, r] of e.entries()) r === "OR" && t.at(-1).length > 0 && n < e.length - 1 ? t.push([]) : t.at(-1).push(r);
		return t.map((e) => e.join(" "));
	}(t.filter((e) => !SL(e)))), i = r.length === 0 && (n.length > 0 || t.join() === "*");
	return (e) => {
		let t = fL(e), a = hL(t), o = gL(t, a), s = (e) => {
			let n = e.map((e) => e.findMatches(t, a).concat(bL(e, a, o).map(({ start: e, end: n }) => t.slice(e, n))));
			return n.every((e) => e.length > 0) ? n.flat() : [];
		}, c = [...new Set(r.flatMap(s))];
		return (i || c.length > 0) && n.flatMap(s).length === 0 ? c : null;
	};
}
// src/lib/messaging/threadloading.ts
var EL = 20;
async function eR(e) {
	let t = e.flatMap((e) => e.listLoaded().filter(({ replies: e }) => e > 0).map((t) => ({
		space: e,
		message: t
	})));
	t.sort((e, t) => t.message.created.getTime() - e.message.created.getTime());
	let n = [];
	for (let { space: e, message: r } of t) {
		if (n.length === EL) break;
		let t = e.timeline(r.sequence);
		t.loaded || n.push(t.loadOlder());
	}
	await Promise.allSettled(n);
}
// src/lib/messaging/search.ts
var tR = 1024, nR = 50;
async function rR(e, t, n) {
	let { text: r, limit: i = 20 } = n;
	if (new TextEncoder().encode(r).length > tR) throw new c("too_large", `a query has at most ${tR} bytes`);
	if (!Number.isInteger(i) || i < 1 || i > nR) throw new c("bad_request", `limit must be 1 to ${nR}`);
	if (n.before && Number.isNaN(new Date(n.before).getTime())) throw new c("bad_request", "before is not a valid time");
	if (t.some(({ id: e, info: t }) => e === n.space && t.host)) return oR(t, n, i);
	try {
		if ((await e.list()).includes("search")) return await iR(e, t, {
			...n,
			limit: i
		});
	} catch (e) {
		if (!nN(e, "no_consent")) throw e;
	}
	return oR(t, n, i);
}
async function iR(e, t, { text: n, space: r, sender: i, mailFrom: a, before: o, limit: s, aliases: c }) {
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
function aR({ sender: e, mailFrom: t }) {
	if (!t) return (t) => !e || t.sender === e;
	let n = TL(t);
	return ({ sender: t, webhook: r }) => t === e || r?.mail === !0 && n(r.username ?? "") !== null;
}
async function oR(e, t, n) {
	let r = t.before ? new Date(t.before).getTime() : 1e400, i = TL(t.text), a = aR(t), o = [], s = e.filter(({ id: e }) => !t.space || e === t.space);
	await eR(s);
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
var sR = 429e5, cR = {
	assistant: "summarizer",
	caldav: "caldav"
}, lR = class {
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
		return Q(() => r().catch((e) => nN(e, "stale_channel") ? r() : Promise.reject(e)));
	}
	async attempt(e, t, n) {
		let { transport: r, backend: { keyring: i, account: a } } = this.services, o = cR[e], s = this.channels.get(o) ?? this.createChannel(o);
		this.channels.set(o, s);
		let l = () => {
			this.channels.get(o) === s && this.channels.delete(o);
		}, { resource: u, key: d, createdAt: f } = await s.catch((e) => {
			throw l(), e;
		});
		try {
			let o = Date.now() - f;
			if (o < 0 || o > sR) throw new c("stale_channel");
			let s = r7(), l = {
				scope: this.scope,
				resource: u,
				key: d,
				sender: a,
				message: `${e}/${s}`
			}, p = await i.seal({
				...l,
				purpose: "request"
			}, {
				operation: t,
				age: Math.floor(o / 1e3),
				input: n
			}), { data: m } = await r.attempt("POST", `/services/${encodeURIComponent(e)}/requests`, {
				id: s,
				content: p
			}), h = await i.open({
				...l,
				purpose: "response"
			}, {
				key: d,
				data: m
			});
			if (!h) throw new c("sealed", `the response of ${e} fails authentication`);
			if (h.error) throw new c(h.error.code ?? "internal", h.error.detail);
			return h.output;
		} catch (e) {
			throw nN(e, "stale_channel") && l(), e;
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
uR = "/events", dR = 2e4, fR = 2500, pR = 3e4, mR = class {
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
		this.url = e.replace(/^http/, "ws") + cM + uR, this.transport = t, this.listener = n, t.onOverdue = () => this.checkConnection();
	}
	get connected() {
		return this.ready;
	}
	connect() {
		this.close();
		let e = new WebSocket(this.url, "sotto.messaging.v1");
		this.socket = e, this.lifetime = new AbortController(), yT(() => this.checkConnection(), this.lifetime.signal), e.onopen = () => void this.authenticate(null), e.onclose = () => this.reconnectLater(), e.onmessage = ({ data: e }) => this.handleEvent(JSON.parse(e)), this.schedule(dR, () => this.reconnectLater());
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
		}, Math.min(fR * 2 ** this.failedProbes, dR)), this.authenticate(null));
	}
	cancelProbe() {
		clearTimeout(this.probeTimer), this.probeTimer = void 0;
	}
	schedule(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(t, e);
	}
	reconnectLater() {
		this.close(), this.schedule(iN(this.failures++), () => this.connect()), this.listener.disconnected();
	}
	async authenticate(e) {
		let { socket: t } = this;
		this.schedule(dR, () => this.reconnectLater()), this.askedAt = Date.now();
		let n = await this.transport.authorize("GET", uR, e).catch(() => null);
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
		if (this.cancelProbe(), e.type === "refused") return e.error.code !== "unauthorized" && e.error.code !== "use_dpop_nonce" ? this.reconnectLater() : this.schedule(iN(this.failures++), () => void this.authenticate({
			authorization: this.authorization,
			nonce: e.nonce ?? ""
		}));
		if (e.type !== "ready") return this.listener.received(e);
		if (this.failures = 0, Date.now() - this.askedAt < fR / 2 && (this.failedProbes = 0), this.schedule(pR, () => void this.authenticate(null)), !this.ready) {
			this.ready = !0;
			for (let e of this.standing.values()) this.send(e);
			this.listener.connected();
		}
	}
}, 
// src/lib/messaging/fallback.ts
hR = 2e3;
function gR({ floor: e, expired: t, messages: n }, { thread: r, before: i, after: a, limit: o }) {
	let s = n.filter((e) => e.thread === r && e.sequence > a && (!i || e.sequence < i)), c = e <= Math.max(r && t, r, a);
	return a ? c ? {
		messages: s.slice(0, o),
		more: s.length > o
	} : void 0 : c || s.length > 0 ? {
		messages: s.slice(-o),
		more: !c || s.length > o
	} : void 0;
}
var _R = class {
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
			let i = setTimeout(() => void this.readPage(t).then((e) => e && n(e)), hR);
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
};
// src/lib/signals.ts
function vR(e) {
	if (typeof AbortSignal.any == "function") return AbortSignal.any(e);
	let t = new AbortController();
	for (let n of e) n.aborted && t.abort(n.reason), n.addEventListener("abort", () => t.abort(n.reason), { signal: t.signal });
	return t.signal;
}
// src/lib/messaging/chunks.ts
var yR = 6e5;
async function bR({ signal: e, waiting: t }, n) {
	for (let r = 0; !e.aborted; r++) try {
		let r = await n(vR([e, AbortSignal.timeout(yR)]));
		return t?.(!1), r;
	} catch (n) {
		if (e.aborted) break;
		if (!rN(n)) throw n;
		t?.(!0), await new Promise((e) => setTimeout(e, iN(r)));
	}
	throw new c("cancelled");
}
var xR = class {
	transport;
	path;
	constructor(e, t) {
		this.transport = e, this.path = `/spaces/${t}/files`;
	}
	async store(e, t, n, r) {
		let i = `${this.path}/${e.id}`, { received: a } = await bR(n, () => this.transport.attempt("PUT", i, { size: e.size }));
		for (let o = a;; o++) {
			if (r?.(Math.min(e.size, o * _N)), o >= bN(e.size)) return;
			let a = await t.slice(o * _N, (o + 1) * _N).arrayBuffer().catch((e) => {
				throw new c("file_unreadable", String(e));
			}), s = await nP(e, o, a);
			await bR(n, (e) => this.transport.fetch("PUT", `${i}/chunks/${o}`, {
				body: s,
				signal: e,
				headers: { "content-type": "application/octet-stream" }
			}));
		}
	}
	async fetch(e, t, n) {
		let r = await bR(n, async (n) => (await this.transport.fetch("GET", `${this.path}/${e.id}/chunks/${t}`, { signal: n })).arrayBuffer().catch((e) => {
			throw new c("network", String(e));
		}));
		return rP(e, t, new Uint8Array(r));
	}
	async discard(e) {
		await this.transport.call("DELETE", `${this.path}/${e.id}`).catch(() => {});
	}
}, 
// src/lib/messaging/preview.ts
SR = "image/jpeg", CR = 640, wR = .8, TR = 50 << 20;
async function ER(e) {
	if (!/^image\/(jpeg|png|gif|webp|avif|bmp|heic)$/.test(e.type) || e.size > TR) return null;
	let t;
	try {
		t = await createImageBitmap(e);
		let n = Math.min(1, CR / Math.max(t.width, t.height)), [r, i] = [Math.max(1, Math.round(t.width * n)), Math.max(1, Math.round(t.height * n))], a = new OffscreenCanvas(r, i), o = a.getContext("2d");
		return o.fillStyle = "#fff", o.fillRect(0, 0, r, i), o.imageSmoothingQuality = "high", o.drawImage(t, 0, 0, r, i), {
			width: r,
			height: i,
			image: await a.convertToBlob({
				type: SR,
				quality: wR
			})
		};
	} catch {
		return null;
	} finally {
		t?.close();
	}
}
function ez(e) {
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
var tz = 3, nz = 20, rz = class extends EventTarget {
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
		let n = await uP(await crypto.subtle.importKey("raw", S(e.key), "HKDF", !1, ["deriveKey"])), r = [];
		for (let t = 1; r.length < Math.min(t, tz);) {
			let { data: i } = await this.transport.call("GET", `/spaces/${this.space}/files/${e.id}/previews/${r.length}`);
			if (!i) return [];
			let a = await hP(n, {
				purpose: "preview",
				resource: "",
				key: "",
				sender: "",
				message: e.id,
				thread: r.length
			}, i), o = S(typeof a?.image == "string" ? a.image : ""), s = ez(o);
			if (!s || Math.max(s.width, s.height) > 1024) throw new c("file_damaged", "the preview is not a small JPEG image");
			r.push(new Blob([o], { type: SR })), t = Number(a?.pages);
		}
		let [i] = this.cache.set(e.id, r).keys();
		return i && this.cache.size > nz && this.cache.delete(i), r;
	}
}, 
// src/lib/messaging/upload.ts
iz = class {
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
		this.host = e, this.source = t, this.name = CN(t.name), this.size = t.size, this.result = this.start();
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
			error: l(e).code
		})), e;
	}
	async run(e) {
		let { name: t, source: { type: n } } = this;
		if (this.size > gN) throw new c("file_too_large", `a file has at most ${gN} bytes`);
		let r = await this.storeFile(e), i = await ER(this.source);
		return i && i.image.size <= 524288 && (this.preview && await this.host.chunks.discard(this.preview), this.preview = {
			...xN(i.image.size),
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
			if (!nN(e, "upload_missing")) throw e;
			r.remove(this.file);
		}
		return this.file = xN(this.size), await r.add(this.file, t), i(this.file);
	}
}, 
// src/lib/messaging/uploadlog.ts
az = "sotto.upload ", oz = 1728e5, sz = ({ name: e, size: t, lastModified: n }) => JSON.stringify([
	e,
	t,
	n
]), cz = class {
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
			for (let i of Object.keys(localStorage).filter((e) => e.startsWith(az))) {
				let a = JSON.parse(localStorage.getItem(i) ?? "{}");
				if (!(Date.now() - a.created < oz)) localStorage.removeItem(i);
				else if (a.resource === t) {
					let i = await n.open({
						purpose: "upload",
						resource: t,
						sender: r
					}, a.sealed), o = i?.source === sz(e) ? EN(i) : null;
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
					source: sz(t)
				}, async (e) => e)();
				this.active.has(e.id) && localStorage.setItem(az + e.id, JSON.stringify({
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
			localStorage.removeItem(az + e);
		} catch {}
	}
}, 
// src/lib/messaging/files.ts
lz = 50, uz = 3e5, dz = class {
	documents;
	host;
	previews = /* @__PURE__ */ new Map();
	constructor({ backend: e, transport: t, changed: n }, r, i) {
		this.documents = new rz(t, r.id), this.host = {
			changed: n,
			chunks: new xR(t, r.id),
			log: new cz(e, i, mM(r)),
			cachePreview: (e, t) => this.cachePreview(e, t)
		};
	}
	upload(e) {
		return new iz(this.host, e);
	}
	open(e) {
		let t = new AbortController(), n = 0;
		return new ReadableStream({
			pull: async (r) => {
				r.enqueue(await this.host.chunks.fetch(e, n, t)), ++n === bN(e.size) && r.close();
			},
			cancel: () => t.abort()
		}, { highWaterMark: 0 });
	}
	async fetchPreview(e) {
		let t = this.previews.get(e.id);
		if (t) return t;
		let n = await this.host.chunks.fetch(e, 0, { signal: AbortSignal.timeout(uz) }), r = ez(n);
		if (!r || Math.max(r.width, r.height) > 1024) throw new c("file_damaged", "the preview is not a small JPEG image");
		let i = new Blob([n], { type: SR });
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
		n && this.previews.size > lz && this.previews.delete(n);
	}
}, 
// src/lib/messaging/changelog.ts
fz = 64, pz = 1e6, mz = 6e4, hz = 16, gz = ({ kind: e }) => e === "joined" || e === "left", _z = class e {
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
				e = n.length === fz && t < pz;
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
		let n = e.filter(gz);
		if (n.length === 0) return e;
		let r = t ? await this.fetchLatest([...new Set(n.flatMap(({ accounts: e }) => e))]) : null;
		return r || await this.refresh(), e.map((e) => {
			if (!gz(e)) return e;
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
		for (let n = 0; n < e.length; n += hz) {
			let r = e.slice(n, n + hz), i = await Q(async () => this.kms.queryMembers?.(this.resource, { authIds: r })).catch((e) => {
				if (!nN(e, "bad_request") && !nN(e, "forbidden")) throw e;
			});
			if (!i) return null;
			for (let e of r) t.set(e, i.changes.filter(({ authId: t }) => t === e));
		}
		return t;
	}
	fetchPage(e) {
		return Q(() => this.kms.listChanges(this.resource, e)).catch((e) => {
			if (nN(e, "forbidden")) return [];
			throw e;
		});
	}
	findActor(e, { kind: t, created: n, sender: r }, i) {
		if (e === r && t === "left") return r;
		let a = i.get(e) ?? [], o = ({ date: e }) => Date.parse(e) - n.getTime(), s = a.findLastIndex((e) => o(e) <= 0), c = a.slice(Math.max(s, 0), s + 2).findLast((e) => !!e.removed == (t === "left") && o(e) <= mz);
		return c ? c.actorId ?? e : r.startsWith("unknown@") ? e : r;
	}
}, 
// src/lib/messaging/disputes.ts
vz = {
	added: [],
	removed: []
}, yz = 2592e6, bz = ({ restoreDate: e, confirmedBy: t }) => !t && Date.now() - Date.parse(e) < yz;
async function xz(e, { routed: t, authorized: n, changes: r, fetchTimes: i }) {
	let a = new Set(t.members.map(({ account: e }) => e)), o = new Set(n), s = bz(e) ? [...a].filter((e) => !o.has(e)) : [], c = n.filter((e) => !a.has(e) && !t.departed?.includes(e));
	if (s.length + c.length === 0) return vz;
	let { changed: l } = await i(), u = (t) => {
		let n = Date.parse(l[t] ?? "");
		return n > r.findLastChange(t) && n < Date.parse(e.restoreDate);
	};
	return {
		added: s.filter(u),
		removed: c.filter((e) => u(e) || !(a.has(r.findAdder(e)) || r.isLeaver(e)))
	};
}
var Sz = 4;
async function Cz(e) {
	let t = e.map(({ account: e, moderator: t }) => `${e} ${t ? "moderator" : "participant"}
`).sort(), n = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(t.join(""))), 0, 16);
	return Array.from(n, (e) => e.toString(16).padStart(2, "0")).join("");
}
async function wz(e, t, n, r = !1) {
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
	if (await Cz(c) === a) return {
		members: c,
		digest: a
	};
	let l = await n.queryResource({ count: Math.min(200, c.filter(({ moderator: e }) => e).length + Sz) }), u = new Set(l.authorizations.filter(({ role: e }) => e === "moderator").map((e) => n.accountOf(e)));
	return c = c.map((e) => ({
		...e,
		moderator: u.has(e.account)
	})), await Cz(c) === a ? {
		members: c,
		digest: a
	} : null;
}
// src/lib/messaging/access.ts
var Tz = class {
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
			throw nN(e, "forbidden") && t > this.applied && (this.isRefused = !0, this.services.changed()), e;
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
Ez = 1e4;
function eB({ authId: e }, t) {
	return e.includes("@") ? e : `${e}@${t.domain}`;
}
var tB = class {
	access;
	services;
	space;
	repairMembers;
	current = null;
	marked = !1;
	constructor(e, t, n) {
		this.repairMembers = n, this.services = e, this.space = t, this.access = new Tz(e, mM(t));
	}
	prepare(e, t, n) {
		let { keyring: r, account: i } = this.services.backend, a;
		return async () => {
			let { uri: o, epoch: s } = await this.fetchSendingKey();
			a?.key !== o && (a = await r.seal({
				...e,
				resource: mM(this.space),
				key: o,
				sender: i
			}, t));
			try {
				return await n(a, s);
			} catch (e) {
				throw nN(e, "stale_epoch") && this.forgetKey(), e;
			}
		};
	}
	async markDirect() {
		this.space.peer && !this.marked && (await CF(this.services.backend, mM(this.space), "direct"), this.marked = !0);
	}
	forgetKey() {
		this.current = null;
	}
	async fetchSendingKey() {
		let e = Date.now();
		if (this.current && Math.abs(e - this.current.fetchedAt) < Ez) return this.current;
		let { space: t, services: { transport: n, backend: r } } = this;
		if (t.peer && ![t.peer, r.account].map(pM).includes(t.domain)) throw new c("foreign_member", "the KMS of a third organization holds the keys of this direct space");
		let { epoch: i, members: a } = await n.attempt("GET", `/spaces/${t.id}`), o = () => t.peer ? this.access.fetchResource() : this.access.queryResource(), s = await o(), l = t.domain === pM(r.account);
		!t.peer && l && (s.memberCount ?? 0) > a && (await this.repairMembers(), s = await o());
		let { authorizations: u, currentKeyUri: d = "" } = s;
		if (t.peer && u.some((e) => ![t.peer, r.account].includes(eB(e, t)))) throw new c("foreign_member", "a third account has access to this direct space");
		if (s.services?.includes("xmpp") && !cN(t.peer ?? "")) throw new c("foreign_member", "the appliance conceals that this space has an XMPP contact");
		return await this.markDirect(), this.current = {
			uri: d,
			epoch: i,
			fetchedAt: e
		}, this.current;
	}
}, 
// src/lib/messaging/memberpages.ts
nB = 200, rB = class {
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
		for (let n = 0;; n += nB) {
			let { authorizations: r } = await Q(() => this.access.queryResource({
				after: n,
				count: nB
			}));
			for (let n of r) {
				let r = eB(n, this.space);
				if (e || pM(r) !== this.domain) t.push(r);
				else if (n.role !== "moderator") return t;
			}
			if (r.length < nB) return t;
		}
	}
	async select(e) {
		if (e.authIds?.length === 0) return [];
		let { authorizations: t } = await Q(() => this.access.queryResource(e)), n = t.map((e) => ({
			account: eB(e, this.space),
			moderator: e.role === "moderator",
			read: 0,
			addedBy: e.addedBy ?? "",
			suspended: e.suspended === !0
		})), r = new Set(n.map(({ account: e }) => e));
		return this.recent = [...n.filter(({ suspended: e }) => !e), ...this.recent.filter(({ account: e }) => !r.has(e))].slice(0, 200), this.changed(), n;
	}
}, 
// src/lib/messaging/members.ts
iB = 50, aB = 1e3, oB = class {
	changes;
	pages;
	restored = null;
	disputes = vz;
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
		this.readState = r, this.pages = new rB(t, n.access, e.changed), this.services = e, this.space = t, this.writer = n, this.changes = new _z(e.backend.kms, mM(t)), this.path = `/spaces/${t.id}/members`;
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
		let e = pM(this.services.backend.account);
		return this.listed?.some(({ account: t }) => pM(t) !== e) ?? !1;
	}
	async list() {
		let e = ++this.requests, t = await this.services.transport.call("GET", this.path), n = await this.confirmDepartures(t.departed ?? []), r = await this.completeDepartures(n), i = (await this.fetchAuthorizations()).toSorted((e, t) => Date.parse(e.createDate) - Date.parse(t.createDate));
		this.changes.noteRestore(this.writer.access.recovery?.restoreDate), await this.changes.refresh();
		let a = this.space.peer ? [] : this.changes.suspended, o = i.map((e) => ({
			account: eB(e, this.space),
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
			for (let e of r) t.add(eB(e, this.space));
		}
		return e.filter((e) => !t.has(e));
	}
	async load(e = !0) {
		if (!this.isPaged) return void (await this.update(e) || await this.list());
		let { memberCount: t, group: n, recovery: r } = await this.pages.refresh(), { role: i, members: a } = this.readState(), o = r?.restoreDate ?? "";
		if (this.disputes.added.length + this.disputes.removed.length > 0) return void await this.list();
		if (i !== "moderator" || this.isGuest || this.checkedRestore === o) return;
		let s = await this.fetchSummary();
		((t !== a || s.group !== n?.id || s.departed) && !this.listed || r && bz(r)) && await this.list(), this.checkedRestore = o;
	}
	async settleDepartures() {
		if (!this.isLarge) return void await this.list();
		let { epoch: e, departed: t } = await this.fetchSummary(), n = await this.completeDepartures((t ?? []).filter((e) => pM(e) !== this.space.domain));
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
			if (!t || !nN(n, e)) throw n;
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
		let { count: l, suspended: u } = this.changes, d = await wz(n, this.changes.listChanged(r), {
			queryResource: (e) => Q(() => i.queryResource(e)),
			accountOf: (e) => eB(e, this.space)
		}, a);
		return o === this.requests ? i.recovery?.restoreDate !== s || (c.group ?? "") !== (i.current?.group?.id ?? "") ? !1 : (d && this.adoptList(d.members, this.space.peer ? [] : u, l), this.services.changed(), !d || d.digest !== c.digest && !this.isGuest && !this.space.peer ? t ? (await new Promise((e) => setTimeout(e, aB)), this.update(e, !1)) : !1 : ((c.readSum ?? 0) !== this.version.readSum && (e || n.length <= iB) && (this.adoptPositions(await this.services.transport.call("GET", this.path)), this.services.changed()), !0)) : !0;
	}
	adoptList(e, t, n) {
		[this.listed, this.version.changes] = [e, n], this.absent = t.filter((t) => !e.some((e) => e.account === t));
	}
	adoptPositions({ members: e }) {
		for (let { account: t, read: n = 0 } of e) this.noteRead(t, n);
		this.version.readSum = e.reduce((e, { read: t = 0 }) => e + t, 0);
	}
	get isGuest() {
		return this.space.domain !== pM(this.services.backend.account);
	}
	checkHost() {
		if (this.isGuest) throw new c("forbidden", `only accounts of ${this.space.domain} can change the members of this space`);
	}
	async confirmDepartures(e) {
		let t = (e) => pM(e) === this.space.domain;
		return e.some(t) && await this.changes.refresh(), e.filter((e) => !t(e) || !this.space.peer && e !== this.services.backend.account && this.changes.isLeaver(e));
	}
	async completeDepartures(e) {
		let t = [];
		for (let n of this.isGuest ? [] : e) await this.deauthorize(n).then(() => t.push(n), () => void 0);
		return t;
	}
	checkGroup() {
		if (this.space.peer) throw new c("bad_request", "the members of a direct space cannot change");
	}
	async fetchAuthorizations() {
		return (await Q(() => this.writer.access.fetchResource())).authorizations;
	}
	async prepareChange(e) {
		let t = await this.writer.access.queryResource({ authIds: e });
		return t.fixed && await CF(this.services.backend, t.uri, "group"), t;
	}
	async repair({ epoch: e, members: t, departed: n, group: r = "" }, i, a) {
		let o = this.writer.access.current?.group?.id ?? "";
		if (r !== o) {
			await this.services.transport.attempt("PUT", `/spaces/${this.space.id}/group`, { group: o }).catch(() => void 0);
			return;
		}
		let s = new Map(t.map((e) => [e.account, e.role])), c = new Set(i.map((e) => e.account)), { recovery: l } = this.writer.access, u = l ? await xz(l, {
			routed: {
				epoch: e,
				members: t,
				departed: n
			},
			authorized: [...c],
			changes: this.changes,
			fetchTimes: () => this.services.transport.call("GET", `${this.path}/times`)
		}).catch(() => null) : vz;
		if (!u) return;
		u !== this.disputes && this.services.changed(), this.disputes = u;
		let d = [...n ?? [], ...u.removed], f = [...s.keys()].filter((e) => !c.has(e) && !u.added.includes(e)).concat(a), p = i.filter(({ account: e, role: t }) => s.has(e) ? t === "moderator" && s.get(e) !== t : !d.includes(e));
		f.length > 0 && await this.submitRepair({
			epoch: e,
			remove: f.slice(0, dM)
		}), p.length > 0 && await this.submitRepair({
			epoch: e,
			add: p.slice(0, dM)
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
		let { authorizations: n, memberCount: r = 0 } = await Q(() => this.prepareChange(t)), i = new Set(n.map((e) => eB(e, this.space))), a = t.length - i.size;
		if (a > 0 && r + a > 1e4) throw new c("too_large", `a space has at most ${uM} members`);
		await Q(() => this.services.backend.kms.authorize(mM(this.space), t, e));
		try {
			await this.change({ add: t.map((t) => ({
				account: t,
				role: e
			})) });
		} catch (e) {
			if (!rN(e)) for (let e of t) i.has(e) || await this.deauthorize(e);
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
	change(e) {
		return this.writer.forgetKey(), this.services.transport.call("PATCH", this.path, e);
	}
	async appointSuccessor() {
		let e = await (this.isLarge ? this.pages.select({ count: 200 }) : this.list()), { account: t } = this.services.backend, n = e.filter((e) => e.account !== t && !ok(e.account) && pM(e.account) === this.space.domain);
		n[0] && e.some((e) => e.moderator && e.account === t) && !n.some((e) => e.moderator) && await this.promote(n[0].account);
	}
};
function sB({ unread: e, read: t, sequence: n, mentioned: r }) {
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
var cB = 300, lB = 3e4, uB = 2e3, dB = ({ sequence: e, updated: t }) => ({
	sequence: e,
	createdAt: Date.parse(t)
}), fB = class {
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
		this.services = e, this.state = t, this.path = `/spaces/${t.id}`, this.latest = dB(t), this.marks = new Map(e.backend.marks?.get(t.id)), this.unverified = new Map(this.marks);
	}
	get snapshot() {
		return this.computed ??= function(e, t, n) {
			let r = sB(e), i = new Map(r.threads.map((e) => [e.thread, e])), a = new Map(r.mentions.map((e) => [e.sequence, e]));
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
		return this.awaitedEvents = this.awaitedEvents.filter((e) => Date.now() - e < uB), !this.awaitedEvents.shift() && (this.scheduleSync(), !0);
	}
	enqueueSync() {
		!this.isSyncQueued && this.services.backend.tracksThreads && (this.isSyncQueued = !0, this.queue = this.queue.then(async () => {
			this.isSyncQueued = !1, (this.needsFetch || this.marks.size !== 0) && (clearTimeout(this.retryTimer), await this.synchronize().catch((e) => {
				this.needsFetch = !0, this.unverified = new Map([...this.marks, ...this.unverified]), rN(e) && (this.retryTimer = setTimeout(() => this.scheduleSync(), lB));
			}), await new Promise((e) => setTimeout(e, cB)));
		}));
	}
	noteMessage({ sequence: e, version: t, thread: n = 0, replies: r, kind: i, sender: a, accounts: o, revision: s, created: c, deletedBy: l }) {
		let { account: u } = this.services.backend;
		if (!this.services.backend.tracksThreads || (e > this.latest.sequence && (this.latest = {
			sequence: e,
			createdAt: Date.parse(c)
		}), a === u && (n > 0 || r === 1) && this.joinThread(n || e, t), t <= (this.arrivals.get(e)?.version ?? this.state.version) || a === u)) return;
		let d = i === "text" && hM(o ?? [], u);
		l && this.findThread(n) && this.scheduleSync(), this.arrivals.set(e, {
			sequence: e,
			version: t,
			thread: n,
			mention: d,
			deleted: !!l
		}), d && s && e <= this.state.sequence && this.findThread(n) && this.scheduleSync(), this.invalidate();
	}
	noteState(e) {
		e.sequence === this.latest.sequence && (this.latest = dB(e)), !this.hasFetched && e.version >= this.state.version && this.adoptState(e), (this.hasFetched && JSON.stringify(sB(e)) !== JSON.stringify(sB(this.state)) || this.marks.size > 0 || this.hasFetched && this.arrivals.size > 0) && this.scheduleSync();
	}
	rewind(e) {
		this.arrivals.clear(), this.joinedThreads.clear(), this.unverified = new Map([...this.marks, ...this.unverified]), this.latest = dB(e), this.adoptState(e), this.marks.size > 0 && this.scheduleSync();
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
				if (!nN(e, "not_found")) throw e;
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
			if (this.awaitedEvents = [], this.needsFetch = !0, !nN(e, "not_found")) throw e;
		});
	}
	holdRewoundThreads({ unread: e }) {
		let t = this.state.unread?.threads;
		if (t && e) for (let { thread: n, first: r } of e.threads) r < (t.find((e) => e.thread === n)?.first ?? this.state.sequence + 1) && this.held.add(n);
	}
	adoptState(e) {
		let t = this.computed && JSON.stringify([this.computed, this.joinedThreads.size]);
		this.state = e, e.sequence > this.latest.sequence && (this.latest = dB(e));
		for (let { sequence: t, version: n } of this.arrivals.values()) n <= e.version && this.arrivals.delete(t);
		for (let [t, n] of this.joinedThreads) n <= e.version && this.joinedThreads.delete(t);
		this.computed = null, t && t === JSON.stringify([this.snapshot, this.joinedThreads.size]) || this.services.changed();
	}
	invalidate() {
		this.computed = null, this.services.changed();
	}
};
// src/lib/messaging/timeline.ts
function pB(e, t) {
	let n = 0;
	for (let r = e.length; n < r;) {
		let i = n + r >> 1;
		e[i].sequence < t ? n = i + 1 : r = i;
	}
	return n;
}
var mB = class {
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
		let t = this.known[pB(this.known, e)];
		return t?.sequence === e ? t : void 0;
	}
	listKnown(e = 0, t = 1e400) {
		return this.known.slice(pB(this.known, e), pB(this.known, t + 1));
	}
	merge(e) {
		if (e.sequence <= this.expired && !e.deleted) return;
		let t = this.find(e.sequence);
		(t?.version ?? 0) >= e.version || (this.known.splice(pB(this.known, e.sequence), +!!t, e), this.sorted = null);
	}
	expire(e) {
		this.expired = Math.max(this.expired, e);
		let t = this.known.splice(0, pB(this.known, e + 1));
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
hB = class {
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
		this.services = e, this.state = t, this.id = t.id, this.peer = t.peer ?? "", this.domain = t.domain, this.resource = mM(t), this.path = `/spaces/${t.id}`, this.reads = new fB(e, t), this.reactions = new rF(e, this.path, this.resource), this.offline = new _R(t.id, e.backend.cache), this.writer = new tB(e, t, () => this.members.settleDepartures()), this.members = new oB(e, t, this.writer, () => this.state), this.files = new dz(e, t, this.writer);
	}
	get info() {
		let { peer: e, title: { text: t }, state: { moderated: n, role: r, external: i, members: a, sequence: o, expired: s, read: c, mentioned: l, notify: u } } = this, d = this.domain === pM(this.services.backend.account) ? "" : this.domain;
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
		let t = this.timelines.get(e) ?? new mB((t) => this.history({
			thread: e,
			before: t
		}), this.services.changed);
		return this.timelines.set(e, t), t;
	}
	async history({ thread: e = 0, before: t = 0, after: n = 0, limit: r = 50 } = {}) {
		return this.loadPage(() => this.services.transport.call("GET", `${this.path}/messages?thread=${e}&before=${t}&after=${n}&limit=${r}`), (i) => gR(i, {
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
		TP(n);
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
		return this.absorbOne(await Q(t.length === 0 ? n : this.writer.prepare(EP(e), { emoji: t }, n)));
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
			files: SN(n.files)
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
		let { keyring: t, showsQuotes: n, defersReactions: r } = this.services.backend, i = await Promise.all(e.map((e) => Q(() => tF(t, this.resource, e))));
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
				return !a || i !== _P(r, t, a) ? e : {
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
			}), r === "text" && hM(i, t) && (this.state = {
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
gB = 6e4, _B = class {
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
		e.length > 0 && (this.timer = setTimeout(() => this.reportChange(), Math.min(gB, ...e))), this.services.changed();
	}
}, 
// src/lib/messaging/client.ts
vB = (e) => e.map((e) => ({
	account: e,
	role: "participant"
})), yB = class e {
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
			transport: new aN(e),
			changed: t
		}, this.channel = new lR(this.services), this.statuses = new _B(this.services), this.push = new nI(this.services.transport), this.directory = new hN(this.services), this.outbox = new tI(e.outbox, (e) => this.services.transport.watchRequest(this.fetchSpace(e.space).then((t) => t.submit(e))), t), this.socket = new mR(e.origin, this.services.transport, {
			connected: () => this.resync(),
			disconnected: () => {
				this.activity.reset(), t();
			},
			received: (e) => this.handleEvent(e)
		}), this.activity = new yM(this.socket, t);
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
		if (t.length >= 1e4) throw new c("too_large", `a space has at most ${uM} members`);
		let r = t.slice(0, dM - 1), { kms: i, keyring: a } = this.services.backend, { uri: o, currentKeyUri: s = "" } = await Q(() => i.createResource({
			authIds: r,
			moderated: n,
			count: 1
		}));
		n && r.length === 1 && await Q(() => CF(this.services.backend, o, "group"));
		let l = await Q(() => a.seal({
			purpose: "title",
			resource: o,
			key: s,
			sender: this.account
		}, { text: e })), u = await this.register({
			id: o.slice(-36),
			kind: "group",
			moderated: n,
			title: l,
			members: vB(r)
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
		return await Q(() => CF(this.services.backend, n, "direct")), this.register({
			id: n.slice(-36),
			kind: "direct",
			members: vB([e])
		});
	}
	async send(e, { thread: t = 0, ...n }) {
		TP(n);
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
		return rR(this.channel, this.spaces, e);
	}
	export(e) {
		return new xF(this.services, this.directory).write(() => this.listSpaces().then(() => this.spaces), e);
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
		return this.services.backend.storesOutbox === !1 ? (this.closing = xT(this.outbox.flush().catch(() => void 0).then(() => this.outbox.drain())).finally(e), this.closing.catch((e) => console.warn("Sotto: the client has closed with unsent messages", e))) : e(), this.closing;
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
		if (!(e.kind === "group" ? t.id === e.id : t.peer === e.members?.[0]?.account)) throw new c("sealed", "the appliance returned another space");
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
		if (!fM(e.id)) throw new c("sealed", "malformed space ID");
		let n = new hB(this.services, e), r = new SF(n, this.isListed ? {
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
				throw nN(e, "not_found") ? new c("no_messaging") : e;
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
		!this.closed && this.socket.connected && (this.resyncTimer ??= setTimeout(() => this.resync(), iN(this.resyncFailures++)));
	}
	guard(e, t) {
		return t.catch((t) => {
			nN(t, "not_found") ? this.drop(e) : l(t).code !== "forbidden" && this.resyncLater();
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
}, 
// src/lib/messaging/keyring.ts
bB = 4096, xB = class {
	connect;
	caches = /* @__PURE__ */ new WeakMap();
	constructor(e) {
		this.connect = e;
	}
	async seal(e, t) {
		let n = (await this.findKey(e))?.key;
		if (!n) throw new c("forbidden", "the KMS does not release the key for this space");
		return {
			key: e.key,
			data: await pP(n, e, t)
		};
	}
	async open(e, t) {
		let n = {
			...e,
			key: t.key
		}, r = await this.findKey(n);
		return r && SP(await hP(r.key, n, t.data), r.origin);
	}
	async findKey(e) {
		let { key: t, resource: n, scope: r = "" } = e, i = /^(kms:\/\/[a-z0-9.-]+\/)keys\/[0-9a-f-]{36}$/.exec(t)?.[1];
		if (!i || !n.startsWith(i)) return null;
		let a = await this.connect(), o = this.caches.get(a) ?? /* @__PURE__ */ new Map();
		this.caches.set(a, o);
		let s = o.get(r + t);
		s || (o.size >= bB && o.clear(), s = a.derivationKey(t).then(async ({ resourceUri: e, key: t, origin: n = {} }) => ({
			resource: e,
			origin: n,
			key: await uP(r ? await dP(t) : t)
		})), o.set(r + t, s));
		try {
			let t = await s;
			return t.resource === n && xP(e, t.origin) ? t : null;
		} catch (e) {
			if (o.delete(r + t), ["forbidden", "bad_request"].includes(l(e).code)) return null;
			throw e;
		}
	}
}, SB = class {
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
			if (t.length >= 200) throw new c("outbox_full");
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
		if (!e) throw new c("unauthorized");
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
				}, r, g(JSON.stringify(n)))
			}), n;
		});
	}
}, 
// sdk/src/messaging.ts
CB = 3e3, wB = /* @__PURE__ */ new Map();
async function TB(e, t, n) {
	let r = `sotto ${e}`, i = (e) => (t) => navigator.locks.request(`${r} ${e}`, t), a = (t, n) => fetch(e + String(t), n), o = await oy(r);
	t && await nV(o, a, t);
	let s = new BroadcastChannel(r), c = {
		state: aj,
		device: "",
		client: null
	}, l = new nM({
		origin: e,
		vault: o,
		deviceName: function(e) {
			let t = (t) => t.find(([t]) => t.test(e))?.[1] ?? "";
			return [t(Sv), t(Cv)].filter(Boolean).join(" · ");
		}(navigator.userAgent),
		fetch: a,
		alone: i("account"),
		tell: () => s.postMessage(""),
		eraseSiteData: async () => function() {
			try {
				for (let e of Object.keys(localStorage)) e.startsWith(az) && localStorage.removeItem(e);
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
async function EB({ server: e, credentials: t, secondFactorCode: n, showConfirmationCode: r, identityFingerprint: i, enrollmentToken: a }) {
	let { origin: o } = new URL(e), { agent: s, vault: c, lock: l, session: u } = await TB(o, i, a);
	if (await s.check(), !u.state.user) {
		let { email: r, password: i } = await t();
		await (n ? new sM(s.pendingSignIn).signInWithCode(r, i, n) : s.signIn(r, i)).catch(rA(e));
	}
	await eV(s, r), u.device = u.state.device;
	let d = await rV(o, s, c, l("outbox"));
	return u.client = d, addEventListener("online", () => d.reconnect()), cj(() => void s.active()), d;
}
async function eV(e, t) {
	let n = new oM(e.confirmationHost);
	if (!t) return void await n.readOwn().catch(() => null);
	let r = await n.readOwn();
	if (r) {
		t(r.code);
		do
			await new Promise((e) => setTimeout(e, CB));
		while (await n.readOwn().catch(() => r));
	}
}
async function tV({ server: e, code: t }) {
	let { origin: n } = new URL(e), r = wB.get(n) ?? new oM((await TB(n)).agent.confirmationHost);
	wB.set(n, r), await r.confirm(t);
}
async function nV(e, t, n) {
	let r = await e.get("trust") ?? await yk(t);
	if (!r) throw new c("no_accounts");
	await e.put("trust", await vk(r, n));
}
async function rV(e, t, n, r, { storesOutbox: i = !0 } = {}) {
	return yB.start({
		origin: e,
		agent: t,
		storesOutbox: i,
		account: await t.accountName(),
		keyring: new xB(() => t.keys()),
		outbox: new SB(n, r),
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
function iV() {
	let e = Promise.resolve();
	return (t) => {
		let n = e.then(t);
		return e = n.catch(() => void 0), n;
	};
}
async function aV({ server: e, id: t, key: n, identityFingerprint: r }) {
	return oV(e, r, async (e) => e.signInWithKey(t, await i7(n)));
}
async function oV(e, t, n) {
	let { origin: r } = new URL(e), i = (e, t) => fetch(r + String(e), t), a = dy();
	t && await nV(a, i, t);
	let o = null, s = new nM({
		origin: r,
		vault: a,
		deviceName: "",
		fetch: i,
		alone: iV(),
		tell: () => void 0,
		changed({ user: e }) {
			e || o?.close();
		}
	});
	try {
		await s.start(), await n(s).catch(rA(e)), o = await rV(r, s, a, iV(), { storesOutbox: !1 });
	} catch (e) {
		throw s.stop(), e;
	}
	return o.on("close", () => s.stop()), o;
}
// sdk/src/signed.ts
function sV({ server: e, assertion: t, identityFingerprint: n }) {
	return oV(e, n, async (e) => {
		await e.pendingSignIn.start(), await e.pendingSignIn.step("/v1/session/signed", { assertion: t });
		for (let t of ["pointerdown", "keydown"]) globalThis.addEventListener?.(t, () => void e.active(), { passive: !0 });
	});
}
export { c as Failure, tj as Meeting, s as SottoRoom, tV as confirmSignIn, aV as connectBot, EB as connectMessaging, sV as connectSignedUser, ok as isBot, ej as join, SI as locateMatches, ij as resetLinks };
