// src/frame.ts
var e = new URL(import.meta.url), t = /^\/sdk\/v\d+\//.test(e.pathname) ? e.origin : "", n = "camera; microphone; display-capture; speaker-selection; autoplay; fullscreen; picture-in-picture; clipboard-write; screen-wake-lock", r = class extends HTMLElement {
	static observedAttributes = ["server", "room"];
	token = this.token ?? null;
	glimpse = null;
	port = null;
	get state() {
		return this.glimpse;
	}
	leave() {
		this.say({ type: "leave" });
	}
	microphone(e) {
		this.say({
			type: "microphone",
			on: e
		});
	}
	camera(e) {
		this.say({
			type: "camera",
			on: e
		});
	}
	connectedCallback() {
		this.open();
	}
	disconnectedCallback() {
		this.close();
	}
	attributeChangedCallback(e, t, n) {
		this.isConnected && t !== n && this.open();
	}
	open() {
		let e = this.getAttribute("server") ?? t, r = this.getAttribute("room");
		if (!e || !r) return this.close();
		let i = new URL(`/embed/${encodeURIComponent(r)}`, e), a = i.searchParams;
		for (let [e, t] of [
			["name", "name"],
			["microphone", "microphone"],
			["camera", "camera"],
			["language", "lang"],
			["theme", "theme"]
		]) {
			let n = this.getAttribute(e);
			n !== null && a.set(t, n);
		}
		if (this.hasAttribute("join") && a.set("autojoin", "1"), this.shadowRoot?.querySelector("iframe")?.src === i.href) return;
		this.close();
		let o = document.createElement("iframe");
		o.src = i.href, o.allow = n, o.title = "Sotto", o.style.cssText = "display: block; width: 100%; height: 100%; border: 0", o.addEventListener("load", () => {
			let { port1: e, port2: t } = new MessageChannel();
			this.port = e, e.onmessage = ({ data: t }) => void this.heard(t, e), o.contentWindow?.postMessage("sotto room 1", i.origin, [t]);
		});
		let s = this.shadowRoot ?? this.attachShadow({ mode: "open" }), c = new CSSStyleSheet();
		c.replaceSync(":host { display: block; min-height: 20rem }"), s.adoptedStyleSheets = [c], s.replaceChildren(o);
	}
	close() {
		this.port?.close(), this.port = null, this.glimpse = null, this.shadowRoot?.replaceChildren();
	}
	say(e) {
		this.port?.postMessage(e);
	}
	async heard(e, t) {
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
		this.glimpse = e.state, this.dispatchEvent(new Event("change")), n !== e.state.screen && (e.state.screen === "meeting" && this.dispatchEvent(new Event("joined")), e.state.screen === "over" && this.dispatchEvent(new Event("over")));
	}
};
customElements.get("sotto-room") || customElements.define("sotto-room", r);
// src/api.ts
var i = class extends Error {
	code;
	retryAfterMs;
	constructor(e, t = "", n = 0) {
		super(t || e), this.name = "Failure", this.code = e, this.retryAfterMs = n;
	}
	get problem() {
		let e = this.code === "misdirected" && /https:\/\/\S+/.exec(this.message)?.[0];
		return e ? `${this.code} ${e}` : this.code;
	}
};
function a(e) {
	return e instanceof i ? e : new i("internal", String(e));
}
// src/state.ts
var o = {
	on: !1,
	busy: !1,
	problem: "",
	track: ""
}, s = {
	active: !1,
	since: 0,
	by: ""
}, c = {
	lobby: !1,
	locked: !1
}, l = {
	rooms: [],
	endsAt: 0
}, u = {
	layout: "auto",
	self: "auto",
	corner: 2
};
function d(e, t, n = u) {
	return {
		screen: "start",
		page: "mine",
		room: "",
		name: e,
		busy: "",
		problem: "",
		needsOwner: !1,
		over: "left",
		devices: {
			microphone: [],
			camera: [],
			speaker: []
		},
		code: "",
		when: null,
		planned: null,
		lobby: "",
		me: "",
		role: "participant",
		people: [],
		slots: [],
		speaker: "",
		spoke: "",
		recording: s,
		canRecord: !1,
		recordingBusy: !1,
		door: c,
		knocks: [],
		own: {
			microphone: o,
			camera: o,
			screen: o
		},
		link: "joining",
		media: "connecting",
		receivers: 0,
		soundBlocked: !1,
		breakouts: l,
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
		unread: 0,
		unreadFrom: "",
		notices: [],
		language: t
	};
}
function f(e, t) {
	switch (t.type) {
		case "start": return {
			...d(e.name, e.language, e.look),
			needsOwner: e.needsOwner,
			devices: e.devices
		};
		case "preview": return {
			...d(e.name, e.language, e.look),
			screen: "preview",
			room: t.room,
			when: t.when ?? null,
			devices: e.devices,
			own: {
				...e.own,
				screen: o
			}
		};
		case "code": return {
			...e,
			code: t.code
		};
		case "account": return {
			...d(e.name, e.language),
			screen: "account",
			page: t.page,
			devices: e.devices
		};
		case "name": return {
			...e,
			name: t.name,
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
		case "planned": return {
			...e,
			planned: t.plan
		};
		case "over": return {
			...d(e.name, e.language, e.look),
			screen: "over",
			over: t.over,
			problem: t.code ?? "",
			room: e.room,
			devices: e.devices,
			own: {
				...e.own,
				screen: o
			},
			needsOwner: e.needsOwner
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
		case "joined": return p(e, t.reply);
		case "event": return ee(e, t.event);
		case "lobby": return {
			...e,
			lobby: t.lobby
		};
		case "link": return {
			...e,
			link: t.link
		};
		case "media": return e.media === t.media ? e : {
			...e,
			media: t.media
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
		case "panel": return t.panel === "chat" ? {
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
			chat: h(e.chat, t.lines)
		};
		case "edit": return {
			...e,
			editing: t.line,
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
			draft: t.text
		};
		case "notice": return {
			...e,
			notices: [...e.notices, t.notice].slice(-4)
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
function p(e, t) {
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
		people: t.roster,
		slots: [],
		speaker: "",
		spoke: "",
		quality: {},
		own: r,
		recording: t.recording ?? s,
		canRecord: t.canRecord ?? !1,
		recordingBusy: !1,
		door: t.door ?? c,
		knocks: t.knocks ?? [],
		breakouts: t.breakouts ?? l,
		breakout: "",
		reactions: [],
		captions: [],
		mine: [...e.mine, t.participant]
	};
}
function ee(e, t) {
	switch (t.type) {
		case "joined": return _({
			...e,
			people: [...e.people.filter((e) => e.id !== t.participant.id), t.participant]
		}, t.participant, !0);
		case "updated": return {
			...e,
			people: e.people.map((e) => e.id === t.participant.id ? t.participant : e)
		};
		case "left": return {
			..._(e, e.people.find((e) => e.id === t.participant), !1),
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
		case "trackAdded": return v(e, t.participant, (e) => [...e.filter((e) => e.id !== t.track.id), t.track]);
		case "trackRemoved": return {
			...v(e, t.participant, (e) => e.filter((e) => e.id !== t.track)),
			slots: e.slots.map((e) => e.track === t.track ? {
				...e,
				track: "",
				participant: ""
			} : e)
		};
		case "trackMuted": return v(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
			...e,
			muted: t.muted
		} : e));
		case "trackLive": return v(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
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
			recording: t.recording
		};
		case "door": return {
			...e,
			door: t.door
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
			let { type: n, ...r } = t, i = h(e.chat, [r]);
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
				edited: t.edited
			} : e)
		};
		case "chatDeleted": {
			let n = e.chat[e.chat.findIndex((e) => e.id === t.id) + 1]?.id ?? "";
			return {
				...e.editing === t.id ? m(e) : e,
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
			breakouts: t.breakouts
		};
		case "moved": return {
			...m(e),
			breakout: t.room,
			people: t.roster,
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
			knocks: t.role === "host" ? e.knocks : []
		};
		case "caption": {
			let { type: n, ...r } = t, i = (e) => e.from === t.from && e.passage === t.passage, a = e.captions.some(i) ? e.captions.map((e) => i(e) ? r : e) : [...e.captions, r].slice(-6);
			return {
				...e,
				captions: a
			};
		}
		default: return e;
	}
}
function m(e) {
	return e.editing ? {
		...e,
		editing: "",
		draft: ""
	} : e;
}
function h(e, t) {
	return [...new Map([...e, ...t].map((e) => [e.id, e])).values()].sort((e, t) => g(e.id) - g(t.id)).slice(-500);
}
var g = (e) => Number(e.slice(1));
function _(e, t, n) {
	if (!t || t.broadcast) return e;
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
function v(e, t, n) {
	return {
		...e,
		people: e.people.map((e) => e.id === t ? {
			...e,
			tracks: n(e.tracks)
		} : e)
	};
}
function y(e) {
	return e.people.filter((e) => !e.broadcast);
}
function te(e) {
	return e.people.filter((t) => t.id !== e.me).flatMap((e) => e.tracks.map((e) => e.id));
}
function b(e, ...t) {
	let n = t.map((t) => e.quality[t?.id ?? ""]);
	return n.find((e) => e === "poor") ?? n.find((e) => e === "fair") ?? "good";
}
function x(e) {
	let t = (t) => e.slots.find((e) => e.track === t)?.mid ?? "", n = [], r = [];
	for (let i of y(e)) {
		let a = i.id === e.me, o = (e) => i.tracks.find((t) => t.source === e), s = o("camera"), c = o("screen"), l = o("microphone"), u = {
			participant: i.id,
			name: i.name,
			self: a,
			host: i.role === "host",
			connected: i.connected || a,
			hand: !!i.hand
		};
		c && !c.muted && !a && n.push({
			...u,
			key: `${i.id}/screen`,
			kind: "screen",
			mid: t(c.id),
			video: c.id,
			muted: !1,
			speaking: !1,
			spoke: !1,
			pinned: e.pinned === `${i.id}/screen`,
			spotlight: !1,
			quality: b(e, c)
		});
		let d = a ? e.own.camera.on && !e.own.camera.busy : s !== void 0 && !s.muted, f = a ? !e.own.microphone.on : l?.muted ?? !0, p = {
			...u,
			key: i.id,
			kind: "person",
			mid: d && !a ? t(s?.id ?? "") : "",
			video: d ? s?.id || "own" : "",
			muted: f,
			speaking: !f && e.speaker === i.id,
			spoke: e.spoke === i.id,
			pinned: !a && e.pinned === i.id,
			spotlight: i.spotlight ?? !1,
			quality: b(e, l, s)
		};
		a ? r.unshift(p) : r.push(p);
	}
	return [...n, ...r];
}
// src/settings.ts
var S = "sotto.";
function C(e) {
	try {
		return localStorage.getItem(S + e);
	} catch {
		return null;
	}
}
function w(e, t) {
	try {
		t === "" ? localStorage.removeItem(S + e) : localStorage.setItem(S + e, t);
	} catch {}
}
function T(e) {
	return C(e) ?? "";
}
function ne(e, t) {
	w(e, t);
}
// src/audio.ts
var re = [
	523.25,
	659.25,
	783.99
], ie = 1400, ae = class {
	holder;
	sinks = /* @__PURE__ */ new Map();
	blocked;
	muted = !1;
	constructor(e, t) {
		this.holder = e, this.blocked = t;
	}
	sync(e) {
		for (let [t, n] of this.sinks) e.has(t) || (n.srcObject = null, n.remove(), this.sinks.delete(t));
		for (let [t, n] of e) {
			let e = this.sinks.get(t) ?? this.add(t);
			(e.srcObject instanceof MediaStream ? e.srcObject.getTracks()[0] : null) !== n && (e.srcObject = new MediaStream([n]), this.play(e));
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
	route(e = !0) {
		for (let t of this.sinks.values()) this.choose(t, e);
	}
	async chime() {
		let e = new AudioContext(), t = e.createMediaStreamDestination(), n = e.currentTime + .05;
		re.forEach((r, i) => {
			let a = e.createOscillator(), o = e.createGain(), s = n + i * .18;
			a.frequency.value = r, o.gain.setValueAtTime(0, s), o.gain.linearRampToValueAtTime(.22, s + .02), o.gain.exponentialRampToValueAtTime(.001, s + .9), a.connect(o).connect(t), a.start(s), a.stop(s + .9);
		});
		let r = document.createElement("audio");
		this.choose(r), r.srcObject = t.stream, await r.play().catch(() => void 0), await new Promise((e) => setTimeout(e, ie)), r.srcObject = null, await e.close();
	}
	add(e) {
		let t = document.createElement("audio");
		return t.autoplay = !0, t.muted = this.muted, t.dataset.mid = e, this.holder.append(t), this.sinks.set(e, t), this.choose(t), t;
	}
	play(e) {
		e.play().catch((e) => {
			e instanceof DOMException && e.name === "NotAllowedError" && this.blocked(!0);
		});
	}
	choose(e, t = !0) {
		let n = t ? T("speaker") : "";
		"setSinkId" in e && (n || e.sinkId) && e.setSinkId(n).catch(() => void 0);
	}
};
// src/entry.ts
function oe(e) {
	let t = new URL("/ws", e);
	return t.protocol = t.protocol.replace("http", "ws"), t.href;
}
// src/trace.ts
var E = 400, D = [];
function O(e, t) {
	D.push(`${(performance.now() / 1e3).toFixed(3)} ${e}${t === void 0 ? "" : " " + String(t)}`), D.length > E && D.splice(0, D.length - E);
}
// src/media.ts
var k = class extends Error {
	problem;
	constructor(e, t) {
		super(String(t)), this.name = "MediaFailure", this.problem = e;
	}
}, se = class {
	opened = /* @__PURE__ */ new Map();
	opening = /* @__PURE__ */ new Map();
	ended;
	slow;
	closings = 0;
	constructor(e, t = () => {}) {
		this.ended = e, this.slow = t;
	}
	track(e) {
		return this.opened.get(e)?.track ?? null;
	}
	device(e) {
		return this.opened.get(e)?.device.getSettings().deviceId ?? "";
	}
	async open(e) {
		let t = this.begin(e), n = T(e), r = n ? { deviceId: { ideal: n } } : {}, i = e === "microphone" ? { audio: {
			...r,
			echoCancellation: !0,
			noiseSuppression: !0,
			autoGainControl: !0
		} } : { video: {
			...r,
			width: { ideal: 1280 },
			height: { ideal: 720 },
			frameRate: { ideal: 30 }
		} }, a = (await j(() => navigator.mediaDevices.getUserMedia(i))).getTracks()[0];
		if (!a) throw new k("missing", e);
		let o = e === "camera" && ce() ? await this.blur(a, t) : {
			track: a,
			device: a
		};
		e === "camera" && (o.track.contentHint = "motion"), this.keep(e, o, t);
	}
	async openScreen() {
		let e = this.begin("screen"), t = await j(() => navigator.mediaDevices.getDisplayMedia({
			video: { frameRate: {
				ideal: 15,
				max: 30
			} },
			audio: { restrictOwnAudio: !0 }
		})), [n] = t.getVideoTracks(), [r] = t.getAudioTracks();
		if (!n) throw new k("missing", "screen");
		n.contentHint = "detail", this.keep("screen", {
			track: n,
			device: n
		}, e), r && this.keep("screen-audio", {
			track: r,
			device: r
		}, e);
	}
	close(e) {
		let t = this.opened.get(e);
		this.opened.delete(e), t && A(t);
	}
	giveUp(e) {
		this.opening.get(e)?.abort();
	}
	closeAll() {
		this.closings++;
		for (let e of this.opening.keys()) this.giveUp(e);
		for (let e of [...this.opened.keys()]) this.close(e);
	}
	begin(e) {
		let t = new AbortController();
		return this.opening.set(e, t), t.signal;
	}
	keep(e, t, n) {
		if (this.opening.delete(e), this.close(e), n.aborted) return A(t);
		this.opened.set(e, t);
		let { width: r, height: i } = t.device.getSettings();
		O("opened", `${e} ${r ?? ""}x${i ?? ""}`), t.track.onended = () => {
			this.opened.get(e) === t && (this.close(e), this.ended(e));
		};
	}
	async blur(e, t) {
		let n = {
			track: e,
			device: e
		};
		if (t.aborted) return n;
		let r = import("../../src/blur/blur").then(async ({ blur: n }) => ({
			device: e,
			...await n(e, this.slow, t)
		})), i = new Promise((r) => t.addEventListener("abort", () => {
			e.stop(), r(n);
		}));
		try {
			return await Promise.race([r, i]);
		} catch (t) {
			throw e.stop(), new k("blur", t);
		}
	}
};
function A({ track: e, device: t, stop: n }) {
	e.onended = null, n?.(), t.stop();
}
function ce() {
	return T("blur") === "on";
}
async function j(e) {
	if (!window.isSecureContext || !navigator.mediaDevices) throw new k("insecure", "no secure context");
	try {
		return await e();
	} catch (e) {
		let t = e instanceof DOMException ? e.name : "";
		throw O("capture refused", t), t === "NotAllowedError" && /system/i.test(String(e)) ? new k("system", e) : t === "NotAllowedError" || t === "SecurityError" ? new k("denied", e) : t === "NotFoundError" || t === "OverconstrainedError" ? new k("missing", e) : new k("busy", e);
	}
}
async function le() {
	let e = {
		microphone: [],
		camera: [],
		speaker: []
	}, t = {
		audioinput: e.microphone,
		videoinput: e.camera,
		audiooutput: e.speaker
	}, n = await navigator.mediaDevices?.enumerateDevices().catch(() => []) ?? [];
	for (let e of n) e.deviceId && t[e.kind].push({
		id: e.deviceId,
		label: e.label
	});
	return e;
}
// src/publishing.ts
var ue = class {
	store;
	media;
	failed;
	refused;
	codec;
	scalability;
	mode = "";
	session = null;
	ids = /* @__PURE__ */ new Map();
	told = /* @__PURE__ */ new Map();
	chains = /* @__PURE__ */ new Map();
	constructor(e, t, n) {
		this.store = e, this.media = t, this.codec = n.codec, this.scalability = n.scalability, this.failed = n.failed, this.refused = n.refused;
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
		return this.media.track("screen") && t.push(this.video("screen")), this.media.track("screen-audio") && t.push({ source: "screen-audio" }), t;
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
		return e === "camera" ? this.mode : "";
	}
	set(e, t) {
		return this.own(e, t ? {
			on: t,
			problem: ""
		} : { on: t }), this.obey(e), e === "camera" && !t && this.media.giveUp(e), this.settle(e);
	}
	reopen(e) {
		return this.after(e, async () => {
			this.media.track(e) && (await this.open(e) ? await this.session?.setTrack(e, this.media.track(e)) : await this.stop(e));
		});
	}
	ended(e) {
		if (e === "screen-audio") {
			let t = this.ids.get(e);
			this.ids.delete(e), t && this.session?.unpublish([t]).catch(() => void 0);
		} else this.set(e, !1);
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
		t && this.store.get().own[e].on && (await this.session?.setTrack(e, t), await this.tell(e, !1));
	}
	async stop(e) {
		this.obey(e), e === "microphone" || (await this.session?.setTrack(e, null), this.media.close(e)), await this.tell(e, !0);
	}
	async startScreen() {
		if (!this.media.track("screen") && !await this.open("screen") || !this.session || this.ids.has("screen")) return;
		let e = [this.video("screen")];
		this.media.track("screen-audio") && e.push({ source: "screen-audio" }), await this.publish(e), this.ids.has("screen") || (this.own("screen", { on: !1 }), await this.stopScreen());
	}
	async stopScreen() {
		this.media.close("screen"), this.media.close("screen-audio");
		let e = ["screen", "screen-audio"], t = e.flatMap((e) => this.ids.get(e) ?? []);
		for (let t of e) this.ids.delete(t);
		this.own("screen", { track: "" }), t.length > 0 && await this.session?.unpublish(t).catch((e) => O("unpublish", a(e).code));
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
				this.told.delete(e), this.refused(a(t));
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
			this.session === t && this.refused(a(e));
		}
		if (this.session === t) for (let { source: t, track: r } of n) this.ids.set(t, r), this.told.set(t, e.find((e) => e.source === t)?.muted ?? !1), t !== "screen-audio" && this.own(t, { track: r });
	}
	async open(e) {
		this.own(e, {
			busy: !0,
			problem: ""
		});
		try {
			return await (e === "screen" ? this.media.openScreen() : this.media.open(e)), this.own(e, { busy: !1 }), this.obey(e), this.media.track(e) !== null;
		} catch (t) {
			let n = t instanceof k ? t.problem : "busy";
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
			simulcast: e === "camera" && !this.mode
		};
		return this.codec && (t.codec = this.codec), t;
	}
	own(e, t) {
		this.store.dispatch({
			type: "own",
			source: e,
			set: t
		});
	}
	after(e, t) {
		let { closings: n } = this.media, r = (this.chains.get(e) ?? Promise.resolve()).then(() => n === this.media.closings ? t() : void 0).catch((t) => O(e, String(t)));
		return this.chains.set(e, r), r;
	}
}, M = "sotto.v1", N = {
	frameBytes: 65536,
	chatBytes: 2048,
	nameChars: 64,
	publications: 8,
	tracksPerRequest: 64,
	viewPixels: 16384
}, P = {
	normal: 1e3,
	goingAway: 1001,
	violation: 1008,
	tooBig: 1009,
	takenOver: 4001,
	slow: 4002,
	removed: 4003,
	expired: 4004
}, F = /* @__PURE__ */ new Map([
	[P.takenOver, "replaced"],
	[P.violation, "refused"],
	[P.removed, "removed"],
	[P.expired, "expired"],
	[P.goingAway, "expired"]
]), de = 6e3, I = 3e3, L = 64, R = [
	300,
	1e3,
	2e3,
	4e3
], z = /* @__PURE__ */ new Set([
	"internal",
	"rate_limited",
	"too_many"
]);
function B(e, t) {
	let n = R[Math.min(e, R.length - 1)] ?? 0;
	return Math.round(n * (.8 + .4 * t()));
}
var V = class {
	url;
	handler;
	random;
	state = "idle";
	socket = null;
	seat = null;
	lastSeq = 0;
	nextId = 1;
	pending = /* @__PURE__ */ new Map();
	droppedAt = 0;
	attempt = 0;
	retryTimer;
	attemptTimer;
	heartbeatTimer;
	constructor(e, t, n = Math.random) {
		this.url = e, this.handler = t, this.random = n;
	}
	join(e) {
		return new Promise((t, n) => {
			this.state = "joining";
			let r = (e) => {
				n(e), this.close();
			}, a = this.nextId++, o = {
				body: {
					...e,
					type: "join",
					version: 1
				},
				resolve: (e) => {
					let r = e;
					this.seat = r, this.enter();
					try {
						this.handler.joined(r);
					} catch (e) {
						return n(new i("media", String(e))), this.leave();
					}
					t(r);
				},
				reject: r
			};
			this.pending.set(a, o), this.connect({
				opened: () => this.send(a, o),
				failed: () => r(new i("network"))
			});
		});
	}
	request(e, t) {
		return new Promise((n, r) => {
			if (this.state !== "open" && this.state !== "resuming") {
				r(new i("session_gone"));
				return;
			}
			if (this.pending.size >= L) {
				r(new i("rate_limited"));
				return;
			}
			let a = {
				body: {
					...t,
					type: e
				},
				resolve: n,
				reject: r
			}, o = this.nextId++;
			this.pending.set(o, a), this.state === "open" && this.send(o, a);
		});
	}
	nudge() {
		this.state === "resuming" ? (clearTimeout(this.retryTimer), this.resume()) : this.state === "open" && this.ping(I);
	}
	drop() {
		this.state === "open" && this.dropped(0);
	}
	leave() {
		this.socket?.readyState === WebSocket.OPEN && this.socket.send(JSON.stringify({
			id: this.nextId++,
			type: "leave"
		})), this.close();
	}
	close() {
		this.state = "closed", this.detach(1e3), clearTimeout(this.retryTimer);
		let e = new i("session_gone"), t = [...this.pending.values()];
		this.pending.clear();
		for (let n of t) n.reject(e);
	}
	connect(e) {
		this.detach(1e3);
		let t;
		try {
			t = new WebSocket(this.url, M);
		} catch {
			e.failed(0);
			return;
		}
		this.socket = t;
		let n = (t, n) => {
			O("ws ended", `${t} ${n}`), this.detach(1e3), this.state === "open" ? this.dropped(n) : e.failed(n);
		};
		this.attemptTimer = setTimeout(() => n("timeout", 0), de), t.onopen = () => e.opened(t), t.onmessage = (e) => {
			let t = this.receive(String(e.data));
			t !== "" && n(t, 0);
		}, t.onclose = (e) => n("closed", e.code);
	}
	detach(e) {
		clearTimeout(this.attemptTimer), clearTimeout(this.heartbeatTimer);
		let t = this.socket;
		if (this.socket = null, t) {
			t.onopen = t.onmessage = t.onclose = t.onerror = null, t.close(e);
			for (let [e, t] of this.pending) t.body === null && this.pending.delete(e);
		}
	}
	enter() {
		clearTimeout(this.attemptTimer), this.state = "open", this.attempt = 0, this.beat();
	}
	dropped(e) {
		this.detach(1e3);
		let t = F.get(e);
		if (t) return this.end(t);
		this.state = "resuming", this.droppedAt = Date.now(), this.attempt = 0, this.handler.status("resuming"), this.retryLater();
	}
	retryLater(e = 0) {
		let t = this.seat;
		if (!t || this.state !== "resuming") return;
		let n = Math.max(e, B(this.attempt++, this.random));
		if (Date.now() + n - this.droppedAt > t.resumeWindowMs) return this.end("expired");
		clearTimeout(this.retryTimer), this.retryTimer = setTimeout(() => this.resume(), n);
	}
	resume() {
		let e = this.seat;
		e && this.state === "resuming" && this.connect({
			opened: (t) => {
				let n = this.nextId++;
				this.pending.set(n, {
					body: null,
					resolve: (e) => {
						this.enter(), O("signaling resumed", `${this.lastSeq} to ${e.seq}`);
						for (let [e, t] of this.pending) this.send(e, t);
						this.handler.status("open");
					},
					reject: (e) => {
						O("resume refused", e.code), this.detach(1e3), z.has(e.code) ? this.retryLater(e.retryAfterMs) : this.end("expired");
					}
				}), t.send(JSON.stringify({
					id: n,
					type: "resume",
					version: 1,
					session: e.session,
					resumeToken: e.resumeToken,
					lastSeq: this.lastSeq
				}));
			},
			failed: (e) => {
				let t = F.get(e);
				t ? this.end(t) : this.retryLater();
			}
		});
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
		return t.re === void 0 ? t.seq === void 0 || this.state !== "open" ? "unexpected frame" : t.seq <= this.lastSeq ? "" : t.seq === this.lastSeq + 1 ? (this.lastSeq = t.seq, this.handler.event(t), "") : "gap" : (this.reply(t.re, t), "");
	}
	reply(e, t) {
		let n = this.pending.get(e);
		if (n) {
			if (this.pending.delete(e), t.type === "error") {
				let e = t.error;
				n.reject(new i(e?.code ?? "internal", e?.message, e?.retryAfterMs ?? 0));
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
		clearTimeout(this.heartbeatTimer);
		let e = this.seat?.heartbeatMs || 1e4;
		this.heartbeatTimer = setTimeout(() => this.ping(e), e);
	}
	ping(e) {
		if (clearTimeout(this.heartbeatTimer), this.state !== "open" || !this.socket) return;
		let t = this.nextId++, n = this.socket;
		this.pending.set(t, {
			body: null,
			resolve: () => this.beat(),
			reject: () => this.beat()
		}), n.send(JSON.stringify({
			id: t,
			type: "ping",
			lastSeq: this.lastSeq
		})), this.heartbeatTimer = setTimeout(() => {
			this.pending.delete(t), this.socket === n && this.dropped(0);
		}, e);
	}
}, H = 1e4, fe = 100, pe = class {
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
	ended = !1;
	tries = 0;
	heard = !0;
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
	leave() {
		this.end(new i("interrupted"));
	}
	async knock() {
		let e;
		try {
			e = await this.hooks.token();
		} catch (e) {
			return this.again(a(e));
		}
		if (this.ended) return;
		let t = new WebSocket(this.url, M);
		this.socket = t, t.onopen = () => t.send(JSON.stringify({
			id: 1,
			type: "knock",
			version: 1,
			token: e,
			name: this.name
		})), t.onmessage = (e) => this.receive(JSON.parse(String(e.data))), t.onclose = () => this.again(new i("network")), this.heard = !0, this.beat(t, 2);
	}
	beat(e, t) {
		clearTimeout(this.timer), this.timer = setTimeout(() => {
			if (!this.heard) return this.again(new i("network"));
			this.heard = !1, e.readyState === WebSocket.OPEN && e.send(JSON.stringify({
				id: t,
				type: "ping"
			})), this.beat(e, t + 1);
		}, H);
	}
	receive(e) {
		if (this.heard = !0, e.type === "error") return this.again(new i(e.error.code, e.error.message, e.error.retryAfterMs));
		this.tries = 0, e.type === "lobby" && (O("lobby", e.state), e.state === "waiting" ? this.hooks.waiting(e.hosted) : e.state === "admitted" ? this.end(e.pass ?? "") : this.end(new i(e.state === "closed" ? "room_closed" : "turned_away")));
	}
	again(e) {
		if (!this.ended) {
			if (this.drop(), e.code === "conflict") return this.end("");
			if (e.code !== "network" && e.retryAfterMs === 0 || this.tries >= fe) return this.end(e);
			this.timer = setTimeout(() => void this.knock(), Math.max(e.retryAfterMs, B(this.tries++, Math.random)));
		}
	}
	end(e) {
		this.ended || (this.ended = !0, this.drop(), e instanceof i ? this.settle.reject(e) : this.settle.resolve(e));
	}
	drop() {
		clearTimeout(this.timer);
		let e = this.socket;
		this.socket = null, e && (e.onopen = e.onmessage = e.onclose = null, e.close(1e3));
	}
}, me = {
	width: 1280,
	height: 720
}, he = [
	[518400, 3],
	[129600, 2],
	[0, 1]
];
function ge(e) {
	return e <= 150 ? 8e4 : e <= 200 ? 13e4 : e <= 300 ? 35e4 : e <= 400 ? 5e5 : e <= 600 ? 1e6 : e <= 800 ? 17e5 : 25e5;
}
function _e(e, t, n, r = t) {
	let { width: i, height: a } = n.width > 0 && n.height > 0 ? n : me, o = Math.min(t, he.find(([e]) => i * a >= e)[1]), s = Math.min(i, a);
	return Array.from({ length: t }, (t, n) => {
		let i = 2 ** Math.max(0, o - 1 - n), a = ge(s / i);
		return {
			active: n < Math.min(o, Math.max(r, 1)),
			scaleResolutionDownBy: i,
			maxBitrate: e === "screen" ? Math.max(a, 25e5) : a,
			...n > 0 && { scalabilityMode: "L1T1" }
		};
	});
}
// src/peer.ts
var ve = class {
	pc;
	hooks;
	stream = new MediaStream();
	sections = /* @__PURE__ */ new Map();
	wanted = /* @__PURE__ */ new Map();
	chain = Promise.resolve();
	end = () => {};
	ended = new Promise((e) => {
		this.end = e;
	});
	constructor(e, t) {
		this.hooks = t, this.pc = new RTCPeerConnection({
			iceServers: e,
			bundlePolicy: "max-bundle",
			rtcpMuxPolicy: "require"
		}), this.pc.oniceconnectionstatechange = () => {
			O("ice", this.pc.iceConnectionState), t.iceState(this.pc.iceConnectionState);
		}, this.pc.onconnectionstatechange = () => O("connection", this.pc.connectionState);
	}
	async answer(e) {
		let t = "";
		return await this.after(async () => {
			await this.pc.setRemoteDescription({
				type: "offer",
				sdp: e.sdp
			});
			let n = /* @__PURE__ */ new Map();
			for (let { source: t, mid: r, track: i = "" } of e.sections) t && n.set(t, {
				mid: r,
				track: i
			});
			for (let [e, { mid: t }] of this.sections) {
				let r = n.get(e)?.mid === t ? void 0 : this.transceiver(t);
				r && (await r.sender.replaceTrack(null), r.direction = "inactive");
			}
			this.sections.clear();
			for (let [e, t] of n) {
				let n = this.transceiver(t.mid);
				n && (this.sections.set(e, t), await n.sender.replaceTrack(this.hooks.trackFor(e)), n.direction = "sendonly", n.sender.setStreams?.(this.stream), await this.tune(e));
			}
			await this.pc.setLocalDescription(await this.pc.createAnswer()), this.hooks.changed(), t = this.pc.localDescription?.sdp ?? "";
		}), t;
	}
	setTrack(e, t) {
		return this.after(async () => {
			let n = this.sender(e);
			n && (await n.replaceTrack(t), t && await this.tune(e));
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
		this.pc.oniceconnectionstatechange = null, this.pc.onconnectionstatechange = null, this.pc.close(), this.end();
	}
	transceiver(e) {
		return this.pc.getTransceivers().find((t) => t.mid === e);
	}
	sender(e) {
		let t = this.sections.get(e);
		return t && this.transceiver(t.mid)?.sender;
	}
	async tune(e) {
		let t = this.sender(e);
		if (!t || e === "microphone" || e === "screen-audio") return;
		let n = t.getParameters(), r = n.encodings ?? [];
		if (r.length === 0) return;
		let { width: i = 0, height: a = 0 } = t.track?.getSettings() ?? {}, o = this.wanted.get(this.sections.get(e)?.track ?? ""), s = _e(e, r.length, {
			width: i,
			height: a
		}, o);
		r.forEach((e, t) => Object.assign(e, s[t]));
		let c = this.hooks.modeFor(e);
		c && r.length === 1 && Object.assign(r[0], { scalabilityMode: c }), e === "screen" && (n.degradationPreference = "maintain-resolution");
		try {
			await t.setParameters(n);
		} catch (e) {
			O("setParameters refused", String(e));
		}
	}
	after(e) {
		let t = this.chain.then(e);
		return this.chain = t.catch(() => void 0), Promise.race([t, this.ended]);
	}
}, ye = 12e3, be = 5e3, xe = 6, Se = class {
	hooks;
	connected = !1;
	wasConnected = !1;
	asking = !1;
	asks = 0;
	timer;
	stopped = !1;
	constructor(e) {
		this.hooks = e;
	}
	ice(e) {
		if (!this.stopped) switch (e) {
			case "checking":
				this.wasConnected || this.later(ye);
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
		!this.stopped && e === "failed" ? (this.stop(), this.hooks.rejoin()) : !this.stopped && e === "disconnected" && this.wasConnected && this.ask();
	}
	networkChanged() {
		!this.stopped && this.wasConnected && this.ask();
	}
	stop() {
		this.stopped = !0, clearTimeout(this.timer);
	}
	lost() {
		this.connected = !1, this.hooks.media(this.wasConnected ? "interrupted" : "blocked"), this.ask();
	}
	ask() {
		this.asking || this.stopped || (this.asking = !0, O("ask for ICE restart"), this.hooks.restart().catch(() => void 0).finally(() => {
			this.asking = !1, this.connected || this.later(be);
		}));
	}
	later(e) {
		clearTimeout(this.timer), this.stopped || (this.timer = setTimeout(() => {
			this.connected || this.stopped || (++this.asks > xe ? (this.stop(), this.hooks.rejoin()) : this.lost());
		}, e));
	}
}, Ce = {
	width: 0,
	height: 0,
	pinned: !1
}, U = 200, we = 1e3, W = 16;
function Te(e, t) {
	let n = /* @__PURE__ */ new Map();
	for (let r of e.people) if (r.id !== e.me) for (let e of r.tracks) e.kind === "video" && n.set(e.id, t.get(e.source === "screen" ? `${r.id}/screen` : r.id) ?? Ce);
	return n;
}
var Ee = class {
	send;
	wanted = /* @__PURE__ */ new Map();
	told = /* @__PURE__ */ new Map();
	timer;
	due = Infinity;
	sentAt = -Infinity;
	constructor(e) {
		this.send = e;
	}
	show(e) {
		this.wanted = e;
		for (let t of this.told.keys()) e.has(t) || this.told.delete(t);
		let t = this.changes();
		if (t.length === 0) return;
		let n = t.some((e) => e.width > 0 && this.told.get(e.track)?.width === 0);
		this.schedule(n ? this.sentAt + U - performance.now() : U);
	}
	close() {
		clearTimeout(this.timer), this.wanted = /* @__PURE__ */ new Map();
	}
	changes() {
		let e = [];
		for (let [t, n] of this.wanted) {
			let r = De(t, n), i = this.told.get(t);
			(i?.width !== r.width || i.height !== r.height || i.pinned !== r.pinned) && e.push(r);
		}
		return e;
	}
	schedule(e) {
		let t = performance.now() + Math.max(0, e);
		t >= this.due || (clearTimeout(this.timer), this.due = t, this.timer = setTimeout(() => this.flush(), Math.max(0, e)));
	}
	flush() {
		this.due = Infinity, this.sentAt = performance.now();
		let e = this.changes();
		for (let t = 0; t < e.length; t += N.tracksPerRequest) {
			let n = e.slice(t, t + N.tracksPerRequest);
			for (let e of n) this.told.set(e.track, e);
			this.send(n).catch((e) => this.failed(n, a(e)));
		}
	}
	failed(e, t) {
		if (O("view failed", t.code), t.code !== "session_gone") {
			for (let t of e) this.told.get(t.track) === t && this.told.delete(t.track);
			this.schedule(t.retryAfterMs || we);
		}
	}
};
function De(e, { width: t, height: n, pinned: r }) {
	let i = (e) => Math.min(Math.ceil(e / W) * W, N.viewPixels), a = {
		track: e,
		width: i(t),
		height: i(n)
	};
	return r && (a.pinned = !0), a;
}
// src/room.ts
var Oe = {
	came() {},
	went() {},
	mutedByHost() {},
	wrote() {},
	back() {},
	recordingOver() {},
	raised() {},
	role() {},
	moved() {}
}, ke = 4e3, Ae = 3e5, je = 3, Me = /* @__PURE__ */ new Set([
	"bad_request",
	"unsupported_version",
	"unauthorized",
	"forbidden",
	"room_closed",
	"not_found",
	"unsupported_codec",
	"room_locked",
	"turned_away",
	"misdirected"
]), Ne = class {
	store;
	publishing;
	sinks;
	entry;
	hooks;
	signaling = null;
	lobby = null;
	peerNow = null;
	recovery = null;
	views = null;
	sizes = /* @__PURE__ */ new Map();
	subscribed = /* @__PURE__ */ new Set();
	inVain = 0;
	stay = 0;
	constructor(e, t, n, r, i) {
		this.store = e, this.publishing = t, this.sinks = n, this.entry = r, this.hooks = i;
	}
	get peer() {
		return this.peerNow;
	}
	async enter() {
		let e = this.stay, { room: t } = this.store.get();
		for (let n = this.entry.pass(t);;) {
			try {
				return await this.sit(n);
			} catch (t) {
				if (e !== this.stay) throw new i("interrupted");
				if (a(t).code !== "lobby") throw t;
			}
			if (n = await this.knock(), e !== this.stay) throw new i("interrupted");
		}
	}
	async knock() {
		let { room: e, name: t } = this.store.get(), n = new pe(this.entry.socket, t, {
			token: () => this.entry.token(e, t),
			waiting: (e) => this.lobby === n && this.store.dispatch({
				type: "lobby",
				lobby: e ? "hosted" : "waiting"
			})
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
	async sit(e) {
		let t = this.stay, { room: n, name: r } = this.store.get(), a = await this.entry.token(n, r), o = await this.publishing.publications();
		if (t !== this.stay) throw new i("interrupted");
		let s = new V(this.entry.socket, {
			joined: (e) => this.joined(s, e, o),
			event: (e) => this.signaling === s && this.event(e),
			status: (e) => this.signaling === s && this.status(e),
			lost: (e) => this.signaling === s && this.lost(e)
		});
		this.signaling = s, await s.join({
			token: a,
			name: r,
			publish: o,
			client: this.entry.client,
			...e && { pass: e }
		});
	}
	leave() {
		this.stay++, this.inVain = 0, this.signaling?.leave(), this.tearDown();
	}
	async ask(e, t) {
		return this.need().request(e, t);
	}
	async admit(e, t) {
		let n = 0;
		do
			await this.need().request("admit", {
				knocks: e.slice(n, n + N.tracksPerRequest),
				refuse: t
			});
		while ((n += N.tracksPerRequest) < e.length);
	}
	async setDoor(e) {
		await this.need().request("door", { door: e });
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
		await this.need().request("chat", {
			text: e,
			everywhere: t
		});
	}
	async editLine(e, t) {
		await this.need().request("chat.edit", {
			line: e,
			text: t
		});
	}
	async deleteLine(e) {
		await this.need().request("chat.delete", { line: e });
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
	async record(e) {
		await this.need().request(e ? "record.start" : "record.stop", {});
	}
	async restart() {
		await this.need().request("restart", {});
	}
	showing(e) {
		this.sizes = e, this.show();
	}
	networkChanged() {
		this.signaling?.nudge(), this.recovery?.networkChanged();
	}
	dropSocket() {
		this.signaling?.drop();
	}
	need() {
		if (!this.signaling) throw new i("session_gone");
		return this.signaling;
	}
	joined(e, t, n) {
		if (this.signaling !== e) return;
		O("joined", t.participant), this.subscribed = /* @__PURE__ */ new Set(), this.views = new Ee((t) => e.request("view", { views: t })), this.inVain++;
		let r = new Se({
			restart: () => e.request("restart", {}),
			rejoin: () => {
				this.signaling === e && (this.inVain < je ? this.rejoin(0) : this.over("failed", "media"));
			},
			media: (e) => {
				e === "connected" && (this.inVain = 0), this.store.dispatch({
					type: "media",
					media: e
				});
			}
		}), i = new ve(t.iceServers, {
			trackFor: (e) => this.publishing.trackFor(e),
			modeFor: (e) => this.publishing.modeFor(e),
			changed: () => this.receiversChanged(i),
			iceState: (e) => this.peerNow === i && r.ice(e)
		});
		this.recovery = r, this.peerNow = i;
		for (let e of [this.store.get().room, t.room]) this.entry.keep(e, t.pass);
		this.store.dispatch({
			type: "joined",
			reply: t
		}), this.publishing.attach({
			setTrack: (e, t) => i.setTrack(e, t),
			mute: (t, n) => e.request("mute", {
				track: t,
				muted: n
			}),
			publish: (t) => e.request("publish", { publications: t }),
			unpublish: (t) => e.request("unpublish", { tracks: t })
		}, n, t.tracks), this.subscribe(), this.readHistory(e);
		let { captionsIn: a } = this.store.get();
		a && e.request("captions", { language: a }).catch(() => void 0);
	}
	event(e) {
		let t = this.store.get();
		switch (this.store.dispatch({
			type: "event",
			event: e
		}), e.type) {
			case "offer":
				this.answer(e);
				return;
			case "media":
				O("media", e.state), this.recovery?.server(e.state);
				return;
			case "slots":
				this.playSound();
				return;
			case "demand":
				O("demand", `${e.track} ${e.layers}`), this.peerNow?.demand(e.track, e.layers);
				return;
			case "joined":
				e.participant.broadcast || this.hooks.came(e.participant.name);
				break;
			case "updated":
				e.participant.hand && e.participant.id !== t.me && !t.people.find((t) => t.id === e.participant.id)?.hand && this.hooks.raised(e.participant.name);
				break;
			case "left": {
				let n = t.people.find((t) => t.id === e.participant);
				n && !n.broadcast && e.reason !== "moved" && this.hooks.went(n.name, e.reason === "removed"), this.playSound();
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
				}), ke);
				return;
			}
			case "moved":
				O("moved", e.room), this.subscribed = /* @__PURE__ */ new Set(), this.signaling && this.readHistory(this.signaling), this.hooks.moved(e.room), this.playSound();
				break;
			case "role":
				this.entry.keep(t.room, e.pass), this.hooks.role(e.role);
				return;
			case "chat":
				e.from !== t.me && t.panel !== "chat" && this.hooks.wrote(e.name, e.text);
				return;
			case "recording":
				t.recording.active && !e.recording.active && this.hooks.recordingOver(e.recording.ended ?? "");
				return;
			case "removed":
				this.over(e.reason === "room_closed" ? "ended" : "removed");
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
		e.request("history", {}).then(({ lines: t }) => this.signaling === e && this.store.dispatch({
			type: "history",
			lines: t
		}), (e) => O("no history", a(e).code));
	}
	stopped(e) {
		let t = this.publishing.mutedByOther(e);
		t && this.hooks.mutedByHost(t);
	}
	async answer(e) {
		let { peerNow: t, signaling: n } = this;
		if (t && n) {
			O("offer", e.number);
			try {
				let r = await t.answer(e);
				if (this.peerNow !== t) return;
				await n.request("answer", {
					number: e.number,
					sdp: r
				}), O("answered", e.number);
			} catch (e) {
				if (this.peerNow !== t) return;
				let n = a(e);
				O("answer failed", `${n.code} ${n.message}`), n.code !== "stale_offer" && this.rejoin(1e3);
			}
		}
	}
	show() {
		this.views?.show(Te(this.store.get(), this.sizes));
	}
	subscribe() {
		this.show(), queueMicrotask(() => {
			let e = this.signaling;
			if (!e) return;
			let t = new Set(te(this.store.get()));
			for (let e of this.subscribed) t.has(e) || this.subscribed.delete(e);
			let n = [...t].filter((e) => !this.subscribed.has(e));
			for (let t = 0; t < n.length; t += N.tracksPerRequest) {
				let r = n.slice(t, t + N.tracksPerRequest);
				for (let e of r) this.subscribed.add(e);
				e.request("subscribe", { tracks: r }).catch((t) => {
					if (O("subscribe failed", a(t).code), this.signaling !== e) return;
					for (let e of r) this.subscribed.delete(e);
					let { code: n, retryAfterMs: i } = a(t);
					(n === "rate_limited" || n === "internal") && setTimeout(() => this.subscribe(), i || 1e3);
				});
			}
		});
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
		this.store.dispatch({
			type: "link",
			link: e
		}), e === "open" && this.hooks.back();
	}
	lost(e) {
		switch (O("session lost", e), e) {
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
		let t = ++this.stay, { link: n, media: r } = this.store.get();
		n === "closing" ? this.signaling?.close() : this.signaling?.leave(), this.tearDown(), n !== "closing" && this.store.dispatch({
			type: "link",
			link: "rejoining"
		}), r !== "blocked" && this.store.dispatch({
			type: "media",
			media: "connecting"
		});
		let i = Date.now() + Ae, o = e;
		for (let e = 0;; e++) {
			if (await new Promise((e) => setTimeout(e, o)), t !== this.stay) return;
			try {
				await this.enter(), r !== "blocked" && this.hooks.back();
				return;
			} catch (n) {
				if (t !== this.stay) return;
				let r = a(n);
				if (O("rejoin failed", r.code), r.code === "room_closed") return this.over("ended");
				if (Me.has(r.code) || Date.now() > i) return this.over("failed", r.problem);
				o = Math.max(r.retryAfterMs, B(e, Math.random));
			}
		}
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
		this.lobby?.leave(), this.lobby = null, this.recovery?.stop(), this.recovery = null, this.views?.close(), this.views = null, this.publishing.detach(), this.peerNow?.close(), this.peerNow = null, this.signaling = null, this.sinks.sync(/* @__PURE__ */ new Map());
	}
}, Pe = {
	vp9: ["L3T3_KEY", "L1T3"],
	av1: ["L3T3_KEY", "L1T3"]
};
async function Fe(e, t) {
	for (let n of (t && Pe[e]) ?? []) {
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
// src/store.ts
function G(e, t) {
	let n = e, r = e, i = !1, a = /* @__PURE__ */ new Set(), o = () => {
		if (i = !1, n !== r) {
			r = n;
			for (let e of [...a]) e(n);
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
// src/ui/picture.ts
var Ie = class {
	video;
	live;
	shown = "";
	constructor(e, t) {
		this.video = e, this.live = t, e.muted = !0, e.autoplay = !0, e.playsInline = !0;
	}
	show(e, t) {
		let n = e && t ? `${e} ${t.id}` : "";
		if (n === this.shown || (this.shown = n, this.live(!1), K(this.video, null), !n)) return;
		K(this.video, t);
		let r = () => this.shown === n && this.live(!0);
		"requestVideoFrameCallback" in this.video ? this.video.requestVideoFrameCallback(r) : this.video.addEventListener("playing", r, { once: !0 });
	}
};
function K(e, t) {
	(e.srcObject instanceof MediaStream ? e.srcObject.getVideoTracks()[0] ?? null : null) !== t && (e.srcObject = t ? new MediaStream([t]) : null, t && e.play().catch(() => void 0));
}
// src/ui/sizes.ts
var Le = class {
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
			let { video: r, inside: i, pinned: a } = n, { width: o, height: s } = Re(n), c = document.pictureInPictureElement === r || i && !this.covered && document.visibilityState === "visible", l = this.other.key === t ? this.other : {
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
function Re({ video: e, width: t, height: n }) {
	let { videoWidth: r, videoHeight: i } = e;
	return !r || !i || getComputedStyle(e).objectFit !== "cover" ? {
		width: t,
		height: n
	} : {
		width: Math.max(t, Math.round(n * r / i)),
		height: Math.max(n, Math.round(t * i / r))
	};
}
// src/wake.ts
var q = !1, J = null, Y = !1;
function ze(e) {
	q !== e && (q = e, X());
}
async function X() {
	Y || (q ? J || document.hidden || !("wakeLock" in navigator) || (Y = !0, J = await navigator.wakeLock.request("screen").catch(() => null), Y = !1, J?.addEventListener("release", () => {
		J = null;
	}), q || await X()) : (await J?.release().catch(() => void 0), J = null));
}
document.addEventListener("visibilitychange", () => void X());
// sdk/src/meeting.ts
async function Be(e) {
	let t = new Z(e);
	return await t.join(), t;
}
var Z = class {
	store;
	media;
	publishing;
	sinks;
	stay;
	speakers = document.createElement("div");
	sizes = null;
	life = new AbortController();
	joining = null;
	listeners = /* @__PURE__ */ new Map();
	pictures = /* @__PURE__ */ new Map();
	wished;
	pass = "";
	constructor({ server: e, token: t, name: n, microphone: r = !1, camera: i = !1, codec: a = "" }) {
		this.wished = {
			microphone: r,
			camera: i
		};
		let { get: o, subscribe: s, dispatch: c } = G(d(n, "en"), f);
		this.store = {
			get: o,
			subscribe: s,
			dispatch: (e) => this.act(e, c)
		}, this.media = new se((e) => this.publishing.ended(e));
		let l = navigator.mediaCapabilities;
		this.publishing = new ue(this.store, this.media, {
			codec: a,
			scalability: Fe(a, l?.encodingInfo.bind(l)),
			failed: (e, t) => this.emit("problem", {
				source: e,
				problem: t
			}),
			refused: (e) => reportError(e)
		}), this.speakers.hidden = !0, this.sinks = new ae(this.speakers, (e) => this.store.dispatch({
			type: "sound",
			blocked: e
		})), this.stay = new Ne(this.store, this.publishing, this.sinks, {
			socket: oe(e),
			client: "sdk/1",
			token: async () => typeof t == "function" ? t() : t,
			pass: () => this.pass,
			keep: (e, t) => {
				this.pass = t;
			}
		}, Oe), s((e) => {
			this.draw(e), ze(e.screen === "meeting"), this.emit("change", this);
		});
	}
	join() {
		return this.joining ??= this.enter();
	}
	async enter() {
		this.sizes = new Le((e) => this.stay.showing(e)), this.life = new AbortController();
		let { signal: e } = this.life;
		addEventListener("online", () => this.stay.networkChanged(), { signal: e }), addEventListener("pagehide", () => this.leave(), { signal: e }), document.body.append(this.speakers);
		for (let e of ["microphone", "camera"]) this.wished[e] && this.set(e, !0);
		try {
			await this.stay.enter();
		} catch (t) {
			throw e.aborted || this.store.dispatch({
				type: "over",
				over: "failed",
				code: a(t).code
			}), t;
		}
	}
	leave() {
		this.sizes && (this.stay.leave(), this.store.dispatch({
			type: "over",
			over: "left"
		}));
	}
	on(e, t) {
		let n = this.listeners.get(e) ?? /* @__PURE__ */ new Set();
		return this.listeners.set(e, n.add(t)), () => n.delete(t);
	}
	get me() {
		return this.store.get().me;
	}
	get room() {
		return this.store.get().room;
	}
	get role() {
		return this.store.get().role;
	}
	get people() {
		return y(this.store.get());
	}
	get speaker() {
		return this.store.get().speaker;
	}
	get chat() {
		return this.store.get().chat;
	}
	get connection() {
		return $(this.store.get());
	}
	get own() {
		return this.store.get().own;
	}
	set(e, t) {
		return this.publishing.set(e, t);
	}
	devices() {
		return le();
	}
	async use(e, { id: t }) {
		ne(e, t), e === "speaker" ? this.sinks.route() : await this.publishing.reopen(e);
	}
	show(e, t, n = "camera") {
		let r = Q(t, n), i = new Ie(e, (t) => {
			e.style.visibility = t ? "" : "hidden";
		});
		return e.style.visibility = "hidden", this.pictures.get(r)?.show("", null), this.pictures.set(r, i), t !== this.me && this.sizes?.watch(r, e, e, !1), this.draw(this.store.get()), () => {
			i.show("", null), this.pictures.get(r) === i && (this.pictures.delete(r), this.sizes?.forget(r));
		};
	}
	track(e, t = "camera") {
		return this.find(x(this.store.get()), Q(e, t))?.track ?? null;
	}
	soundOn() {
		this.sinks.resume();
	}
	async say(e) {
		await this.ask("chat", { text: e });
	}
	ask(e, t) {
		return this.stay.ask(e, t);
	}
	act(e, t) {
		let n = this.store.get();
		t(e);
		let r = this.store.get();
		e.type === "event" && e.event.type !== "lobby" && this.emit(e.event.type, e.event), n.lobby !== r.lobby && this.emit("lobby", r.lobby), (n.link !== r.link || n.media !== r.media) && this.emit("connection", $(r)), n.soundBlocked !== r.soundBlocked && this.emit("soundBlocked", r.soundBlocked), e.type === "over" && this.end(r);
	}
	end({ over: e, problem: t }) {
		this.media.closeAll();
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
		let t = x(e);
		for (let [e, n] of this.pictures) {
			let r = this.find(t, e);
			n.show(r?.of ?? "", r?.track ?? null);
		}
	}
	find(e, t) {
		let n = e.find((e) => e.key === t);
		if (!n?.video) return null;
		let r = n.self ? this.media.track("camera") : n.mid ? this.stay.peer?.receiver(n.mid) ?? null : null;
		return {
			of: n.video,
			track: r
		};
	}
}, Q = (e, t) => t === "screen" ? `${e}/screen` : e, $ = ({ link: e, media: t }) => ({
	signaling: e,
	media: t
});
export { i as Failure, Z as Meeting, r as SottoRoom, Be as join };
