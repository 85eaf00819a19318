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
		if (this.hasAttribute("join") && a.set("autojoin", "1"), this.hasAttribute("encryption") && (i.hash = `e2ee=${this.getAttribute("encryption") === "zero-trust" ? "zero-trust" : "required"}`), this.shadowRoot?.querySelector("iframe")?.src === i.href) return;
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
		if (this.code === "forbidden" && this.message.includes("requires end-to-end encryption")) return "e2ee_required";
		let e = this.code === "misdirected" && /https:\/\/\S+/.exec(this.message)?.[0];
		return e ? `${this.code} ${e}` : this.code;
	}
};
function a(e) {
	return e instanceof i ? e : new i("internal", String(e));
}
// src/e2ee/status.ts
var o = [
	"",
	"required",
	"zero-trust"
], s = (e, t) => o.indexOf(e) < o.indexOf(t), c = (e, t) => s(e, t) ? t : e;
function l({ policy: e, zeroTrust: t }) {
	return e === "required" ? t ? "zero-trust" : "required" : "";
}
var u = {
	mode: "starting",
	policy: "preferred",
	pin: "",
	causes: [],
	epoch: 0,
	code: "",
	members: [],
	paused: !1,
	log: [],
	alarms: []
};
function d(e, t) {
	if ("set" in t) return {
		...e,
		...t.set,
		pin: c(e.pin, t.set.pin ?? "")
	};
	if ("log" in t) return {
		...e,
		log: [...e.log, ...t.log].slice(-200)
	};
	let { alarm: n } = t;
	return e.alarms.some(({ kind: e, name: t }) => e === n.kind && t === n.name) ? e : {
		...e,
		alarms: [...e.alarms, n].slice(-8)
	};
}
function f(e) {
	return { set: e ? {
		mode: "unsupported",
		policy: e.policy
	} : {
		mode: "fallback",
		policy: "off",
		causes: [{ kind: "policy" }]
	} };
}
// src/state.ts
var p = {
	on: !1,
	busy: !1,
	problem: "",
	track: ""
}, m = {
	active: !1,
	since: 0,
	by: ""
}, h = {
	lobby: !1,
	locked: !1
}, g = {
	rooms: [],
	endsAt: 0
}, _ = {
	layout: "auto",
	self: "auto",
	corner: 2
};
function v(e, t, n = _) {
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
		encryption: u,
		recording: m,
		canRecord: !1,
		recordingBusy: !1,
		door: h,
		knocks: [],
		own: {
			microphone: p,
			camera: p,
			screen: p
		},
		link: "joining",
		media: "connecting",
		receivers: 0,
		soundBlocked: !1,
		breakouts: g,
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
function ee(e, t) {
	switch (t.type) {
		case "start": return {
			...v(e.name, e.language, e.look),
			needsOwner: e.needsOwner,
			devices: e.devices
		};
		case "preview": return {
			...v(e.name, e.language, e.look),
			screen: "preview",
			room: t.room,
			when: t.when ?? null,
			devices: e.devices,
			own: {
				...e.own,
				screen: p
			},
			encryption: {
				...u,
				pin: t.pin ?? ""
			}
		};
		case "code": return {
			...e,
			code: t.code
		};
		case "account": return {
			...v(e.name, e.language),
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
			...v(e.name, e.language, e.look),
			screen: "over",
			over: t.over,
			problem: t.code ?? "",
			room: e.room,
			devices: e.devices,
			own: {
				...e.own,
				screen: p
			},
			needsOwner: e.needsOwner,
			encryption: {
				...u,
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
		case "joined": return te(e, t.reply);
		case "event": return ne(e, t.event);
		case "encryption": {
			let n = d(e.encryption, t.update);
			return n === e.encryption ? e : {
				...e,
				encryption: n
			};
		}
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
			chat: ie(e.chat, t.lines)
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
function te(e, t) {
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
		recording: t.recording ?? m,
		canRecord: t.canRecord ?? !1,
		recordingBusy: !1,
		door: t.door ?? h,
		knocks: t.knocks ?? [],
		breakouts: t.breakouts ?? g,
		breakout: "",
		reactions: [],
		captions: [],
		mine: [...e.mine, t.participant],
		encryption: {
			...u,
			pin: e.encryption.pin,
			log: e.encryption.log,
			alarms: e.encryption.alarms
		}
	};
}
function ne(e, t) {
	switch (t.type) {
		case "joined": return oe({
			...e,
			people: [...e.people.filter((e) => e.id !== t.participant.id), t.participant]
		}, t.participant, !0);
		case "updated": return {
			...e,
			people: e.people.map((e) => e.id === t.participant.id ? t.participant : e)
		};
		case "left": return {
			...oe(e, e.people.find((e) => e.id === t.participant), !1),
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
		case "trackAdded": return se(e, t.participant, (e) => [...e.filter((e) => e.id !== t.track.id), t.track]);
		case "trackRemoved": return {
			...se(e, t.participant, (e) => e.filter((e) => e.id !== t.track)),
			slots: e.slots.map((e) => e.track === t.track ? {
				...e,
				track: "",
				participant: ""
			} : e)
		};
		case "trackMuted": return se(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
			...e,
			muted: t.muted
		} : e));
		case "trackLive": return se(e, t.participant, (e) => e.map((e) => e.id === t.track ? {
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
			let { type: n, ...r } = t, i = ie(e.chat, [r]);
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
				...e.editing === t.id ? re(e) : e,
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
			...re(e),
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
function re(e) {
	return e.editing ? {
		...e,
		editing: "",
		draft: ""
	} : e;
}
function ie(e, t) {
	return [...new Map([...e, ...t].map((e) => [e.id, e])).values()].sort((e, t) => ae(e.id) - ae(t.id)).slice(-500);
}
var ae = (e) => Number(e.slice(1));
function oe(e, t, n) {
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
function se(e, t, n) {
	return {
		...e,
		people: e.people.map((e) => e.id === t ? {
			...e,
			tracks: n(e.tracks)
		} : e)
	};
}
function ce(e) {
	return e.people.filter((e) => !e.broadcast);
}
function le(e) {
	return e.people.filter((t) => t.id !== e.me).flatMap((e) => e.tracks.map((e) => e.id));
}
function ue(e, ...t) {
	let n = t.map((t) => e.quality[t?.id ?? ""]);
	return n.find((e) => e === "poor") ?? n.find((e) => e === "fair") ?? "good";
}
function de(e) {
	let t = (t) => e.slots.find((e) => e.track === t)?.mid ?? "", n = [], r = [];
	for (let i of ce(e)) {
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
			quality: ue(e, c)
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
			quality: ue(e, l, s)
		};
		a ? r.unshift(p) : r.push(p);
	}
	return [...n, ...r];
}
// src/settings.ts
var fe = "sotto.";
function pe(e) {
	try {
		return localStorage.getItem(fe + e);
	} catch {
		return null;
	}
}
function me(e, t) {
	try {
		t === "" ? localStorage.removeItem(fe + e) : localStorage.setItem(fe + e, t);
	} catch {}
}
function he(e) {
	return pe(e) ?? "";
}
function ge(e, t) {
	me(e, t);
}
// src/audio.ts
var _e = [
	523.25,
	659.25,
	783.99
], ve = 1400, ye = class {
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
	async chime(e = _e) {
		let t = new AudioContext(), n = t.createMediaStreamDestination(), r = t.currentTime + .05;
		e.forEach((e, i) => {
			let a = t.createOscillator(), o = t.createGain(), s = r + i * .18;
			a.frequency.value = e, o.gain.setValueAtTime(0, s), o.gain.linearRampToValueAtTime(.22, s + .02), o.gain.exponentialRampToValueAtTime(.001, s + .9), a.connect(o).connect(n), a.start(s), a.stop(s + .9);
		});
		let i = document.createElement("audio");
		this.choose(i), i.srcObject = n.stream, await i.play().catch(() => void 0), await new Promise((e) => setTimeout(e, ve)), i.srcObject = null, await t.close();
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
		let n = t ? he("speaker") : "";
		"setSinkId" in e && (n || e.sinkId) && e.setSinkId(n).catch(() => void 0);
	}
};
// src/entry.ts
function be(e) {
	let t = new URL("/ws", e);
	return t.protocol = t.protocol.replace("http", "ws"), t.href;
}
// src/trace.ts
var xe = 400, Se = [];
function y(e, t) {
	Se.push(`${(performance.now() / 1e3).toFixed(3)} ${e}${t === void 0 ? "" : " " + String(t)}`), Se.length > xe && Se.splice(0, Se.length - xe);
}
// src/media.ts
var Ce = class extends Error {
	problem;
	constructor(e, t) {
		super(String(t)), this.name = "MediaFailure", this.problem = e;
	}
}, we = class {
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
		let t = this.begin(e), n = he(e), r = n ? { deviceId: { ideal: n } } : {}, i = e === "microphone" ? { audio: {
			...r,
			echoCancellation: !0,
			noiseSuppression: !0,
			autoGainControl: !0
		} } : { video: {
			...r,
			width: { ideal: 1280 },
			height: { ideal: 720 },
			frameRate: { ideal: 30 }
		} }, a = (await De(() => navigator.mediaDevices.getUserMedia(i))).getTracks()[0];
		if (!a) throw new Ce("missing", e);
		let o = e === "camera" && Ee() ? await this.blur(a, t) : {
			track: a,
			device: a
		};
		e === "camera" && (o.track.contentHint = "motion"), this.keep(e, o, t);
	}
	async openScreen() {
		let e = this.begin("screen"), t = await De(() => navigator.mediaDevices.getDisplayMedia({
			video: { frameRate: {
				ideal: 15,
				max: 30
			} },
			audio: { restrictOwnAudio: !0 }
		})), [n] = t.getVideoTracks(), [r] = t.getAudioTracks();
		if (!n) throw new Ce("missing", "screen");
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
		this.opened.delete(e), t && Te(t);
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
		if (this.opening.delete(e), this.close(e), n.aborted) return Te(t);
		this.opened.set(e, t);
		let { width: r, height: i } = t.device.getSettings();
		y("opened", `${e} ${r ?? ""}x${i ?? ""}`), t.track.onended = () => {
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
			throw e.stop(), new Ce("blur", t);
		}
	}
};
function Te({ track: e, device: t, stop: n }) {
	e.onended = null, n?.(), t.stop();
}
function Ee() {
	return he("blur") === "on";
}
async function De(e) {
	if (!window.isSecureContext || !navigator.mediaDevices) throw new Ce("insecure", "no secure context");
	try {
		return await e();
	} catch (e) {
		let t = e instanceof DOMException ? e.name : "";
		throw y("capture refused", t), t === "NotAllowedError" && /system/i.test(String(e)) ? new Ce("system", e) : t === "NotAllowedError" || t === "SecurityError" ? new Ce("denied", e) : t === "NotFoundError" || t === "OverconstrainedError" ? new Ce("missing", e) : new Ce("busy", e);
	}
}
async function Oe() {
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
var ke = class {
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
		this.own("screen", { track: "" }), t.length > 0 && await this.session?.unpublish(t).catch((e) => y("unpublish", a(e).code));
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
			let n = t instanceof Ce ? t.problem : "busy";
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
		let { closings: n } = this.media, r = (this.chains.get(e) ?? Promise.resolve()).then(() => n === this.media.closings ? t() : void 0).catch((t) => y(e, String(t)));
		return this.chains.set(e, r), r;
	}
}, Ae = new TextEncoder();
function je(e) {
	return Ae.encode(e);
}
function Me(...e) {
	let t = new Uint8Array(e.reduce((e, t) => e + t.length, 0)), n = 0;
	for (let r of e) t.set(r, n), n += r.length;
	return t;
}
function Ne(e, t) {
	let n = new Uint8Array(t);
	for (let r = t - 1; r >= 0; r--) n[r] = e % 256, e = Math.floor(e / 256);
	return n;
}
function Pe(e, t) {
	let n = e.length ^ t.length;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ (t[r] ?? 0);
	return n === 0;
}
function Fe(e) {
	let t = "";
	for (let n of e) t += String.fromCharCode(n);
	return btoa(t).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}
function Ie(e) {
	try {
		return Uint8Array.from(atob(e.replaceAll("-", "+").replaceAll("_", "/")), (e) => e.charCodeAt(0));
	} catch {
		throw Re();
	}
}
function Le(e) {
	return [...e].map((e) => e.toString(16).padStart(2, "0")).join("");
}
var Re = () => new i("sealed", "malformed message"), ze = class {
	bytes;
	at = 0;
	constructor(e) {
		this.bytes = e;
	}
	get left() {
		return this.bytes.length - this.at;
	}
	take(e) {
		if (e > this.left) throw Re();
		return this.at += e, new Uint8Array(this.bytes.subarray(this.at - e, this.at));
	}
	integer(e) {
		let t = this.take(e).reduce((e, t) => e * 256 + t, 0);
		if (!Number.isSafeInteger(t)) throw Re();
		return t;
	}
	bytes16() {
		return this.take(this.integer(2));
	}
	end() {
		if (this.left > 0) throw Re();
	}
}, Be = je("sotto1"), Ve = {
	"": 0,
	required: 1,
	"zero-trust": 3
}, He = 4096, Ue = 64;
function We({ room: e, pin: t, epochOffset: n }) {
	return Me(Be, Ne(Ve[t], 1), Ne(n, 4), crypto.getRandomValues(/* @__PURE__ */ new Uint8Array(16)), je(e));
}
function Ge(e) {
	let t = new ze(e), n = t.take(Be.length), r = t.integer(1), i = Object.keys(Ve).find((e) => Ve[e] === r);
	if (!Pe(n, Be) || i === void 0) throw Error("e2ee: unknown kind of group");
	let a = t.integer(4);
	return t.take(16), {
		pin: i,
		epochOffset: a,
		room: new TextDecoder().decode(t.take(t.left))
	};
}
function Ke(e) {
	let t = JSON.parse(new TextDecoder("utf-8", { fatal: !0 }).decode(e));
	if (typeof t != "object" || !t) throw Error("e2ee: not a JSON object");
	return t;
}
function qe(e) {
	return e.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, "").replace(/(\p{M}{8})\p{M}+/gu, "$1");
}
var Je = (e) => [...qe(e).replace(/[\n\t]/g, " ")].slice(0, Ue).join("");
function Ye({ participant: e, name: t }) {
	return je(JSON.stringify({
		participant: e,
		name: t
	}));
}
function Xe(e) {
	if (e.length > He) throw Error("e2ee: the credential is too large");
	let { participant: t, name: n } = Ke(e);
	if (typeof t != "string" || t === "" || typeof n != "string") throw Error("e2ee: malformed credential");
	return {
		participant: t,
		name: Je(n)
	};
}
function Ze(e) {
	let t = new ze(e);
	return Array.from({ length: 6 }, () => String(t.integer(5) % 1e5).padStart(5, "0")).join(" ");
}
// node_modules/@hpke/common/esm/src/errors.js
var b = class extends Error {
	constructor(e) {
		let t;
		t = e instanceof Error ? e.message : typeof e == "string" ? e : "", super(t), this.name = this.constructor.name;
	}
}, Qe = class extends b {}, $e = class extends b {}, et = class extends b {}, tt = class extends b {}, nt = class extends b {}, rt = class extends b {}, it = class extends b {}, at = class extends b {}, ot = class extends b {}, st = class extends b {}, ct = class extends b {}, lt = ut(globalThis, {});
function ut(e, t) {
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
async function dt() {
	if (lt !== void 0 && globalThis.crypto !== void 0) return globalThis.crypto.subtle;
	try {
		let { webcrypto: e } = await import("crypto");
		return e.subtle;
	} catch (e) {
		throw new ct(e);
	}
}
var ft = class {
	constructor() {
		Object.defineProperty(this, "_api", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		});
	}
	async _setup() {
		this._api === void 0 && (this._api = await dt());
	}
}, pt = {
	Base: 0,
	Psk: 1,
	Auth: 2,
	AuthPsk: 3
}, mt = {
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
}, ht = {
	Aes128Gcm: 1,
	Aes256Gcm: 2,
	Chacha20Poly1305: 3,
	ExportOnly: 65535
}, x = /* @__PURE__ */ new Uint8Array(), gt = /* @__PURE__ */ new Uint8Array([
	75,
	69,
	77,
	0,
	0
]), _t = (e) => typeof e == "object" && !!e && typeof e.privateKey == "object" && typeof e.publicKey == "object";
function vt(e, t) {
	if (t <= 0) throw Error("i2Osp: too small size");
	if (e >= 256 ** t) throw Error("i2Osp: too large integer");
	let n = new Uint8Array(t);
	for (let r = 0; r < t && e; r++) n[t - (r + 1)] = e % 256, e = Math.floor(e / 256);
	return n;
}
function yt(...e) {
	let t = 0;
	for (let n of e) t += n.length;
	let n = new Uint8Array(t), r = 0;
	for (let t of e) n.set(t, r), r += t.length;
	return n;
}
function bt(e) {
	let t = e.replace(/-/g, "+").replace(/_/g, "/"), n = atob(t), r = new Uint8Array(n.length);
	for (let e = 0; e < n.length; e++) r[e] = n.charCodeAt(e);
	return r;
}
function xt(e, t) {
	if (e.byteLength !== t.byteLength) throw Error("xor: different length inputs");
	let n = new Uint8Array(e.byteLength);
	for (let r = 0; r < e.byteLength; r++) n[r] = e[r] ^ t[r];
	return n;
}
// node_modules/@hpke/common/esm/src/kdfs/hkdf.js
var St = /* @__PURE__ */ new Uint8Array([
	72,
	80,
	75,
	69,
	45,
	118,
	49
]);
function Ct(e) {
	return new Uint8Array(S(e));
}
function S(e) {
	return e instanceof ArrayBuffer ? e : ArrayBuffer.isView(e) ? new Uint8Array(e.buffer, e.byteOffset, e.byteLength).slice().buffer : new Uint8Array(e).slice().buffer;
}
var wt = class extends ft {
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
			value: x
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
		return this._checkInit(), yt(St, this._suiteId, e, t);
	}
	buildLabeledInfo(e, t, n) {
		return this._checkInit(), yt(new Uint8Array([n >> 8, n]), St, this._suiteId, e, t);
	}
	async extract(e, t) {
		await this._setup();
		let n = e.byteLength === 0 ? new ArrayBuffer(this.hashSize) : S(e), r = S(t);
		if (n.byteLength !== this.hashSize && this._fallbackExtract !== void 0) return this._fallbackExtract(new Uint8Array(n), new Uint8Array(r)).buffer;
		let i = await this._api.importKey("raw", n, {
			name: this.algHash.name,
			hash: this.algHash.hash
		}, !1, ["sign"]);
		return await this._api.sign("HMAC", i, r);
	}
	async expand(e, t, n) {
		if (await this._setup(), n > 255 * this.hashSize) throw Error("Entropy limit reached");
		let r = S(e), i = await this._api.importKey("raw", r, this.algHash, !1, ["sign"]), a = new Uint8Array(n), o = x, s = Ct(t);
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
		let i = S(t), a = await this._api.importKey("raw", i, "HKDF", !1, ["deriveBits"]);
		return await this._api.deriveBits({
			name: "HKDF",
			hash: this.algHash.hash,
			salt: S(e),
			info: S(n)
		}, a, r * 8);
	}
	async labeledExtract(e, t, n) {
		return await this.extract(e, this.buildLabeledIkm(t, n));
	}
	async labeledExpand(e, t, n, r) {
		return await this.expand(e, this.buildLabeledInfo(t, n, r), r);
	}
	_checkInit() {
		if (this._suiteId === x) throw Error("Not initialized. Call init()");
	}
}, Tt = class extends wt {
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
}, Et = /* @__PURE__ */ new Uint8Array([
	101,
	97,
	101,
	95,
	112,
	114,
	107
]), Dt = /* @__PURE__ */ new Uint8Array([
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
]), Ot = class {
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
		let r = new Uint8Array(gt);
		r.set(vt(this.id, 2), 3), this._kdf.init(r);
	}
	async serializePublicKey(e) {
		return await this._prim.serializePublicKey(e);
	}
	async deserializePublicKey(e) {
		return await this._prim.deserializePublicKey(S(e));
	}
	async serializePrivateKey(e) {
		return await this._prim.serializePrivateKey(e);
	}
	async deserializePrivateKey(e) {
		return await this._prim.deserializePrivateKey(S(e));
	}
	async importKey(e, t, n = !0) {
		return await this._prim.importKey(e, t, n);
	}
	async generateKeyPair() {
		return await this._prim.generateKeyPair();
	}
	async deriveKeyPair(e) {
		let t = S(e);
		if (t.byteLength > 8192) throw new Qe("Too long ikm");
		return await this._prim.deriveKeyPair(t);
	}
	async encap(e) {
		let t;
		t = e.ekm === void 0 ? await this.generateKeyPair() : _t(e.ekm) ? e.ekm : await this.deriveKeyPair(e.ekm);
		let n = await this._prim.serializePublicKey(t.publicKey), r = await this._prim.serializePublicKey(e.recipientPublicKey), i = x, a = x, o = x;
		try {
			a = new Uint8Array(await this._prim.dh(t.privateKey, e.recipientPublicKey)), i = a;
			let s = x;
			if (e.senderKey !== void 0) {
				let t = _t(e.senderKey) ? e.senderKey.privateKey : e.senderKey;
				o = new Uint8Array(await this._prim.dh(t, e.recipientPublicKey)), i = yt(a, o), a.fill(0), o.fill(0);
				let n = _t(e.senderKey) ? e.senderKey.publicKey : await this._prim.derivePublicKey(e.senderKey);
				s = new Uint8Array(await this._prim.serializePublicKey(n));
			}
			let c = yt(new Uint8Array(n), new Uint8Array(r), s);
			return {
				enc: n,
				sharedSecret: await this._generateSharedSecret(i, c)
			};
		} catch (e) {
			throw new tt(e);
		} finally {
			i.fill(0), a.fill(0), o.fill(0);
		}
	}
	async decap(e) {
		let t = S(e.enc), n = await this._prim.deserializePublicKey(t), r = _t(e.recipientKey) ? e.recipientKey.privateKey : e.recipientKey, i = _t(e.recipientKey) ? e.recipientKey.publicKey : await this._prim.derivePublicKey(e.recipientKey), a = await this._prim.serializePublicKey(i), o = x, s = x, c = x;
		try {
			s = new Uint8Array(await this._prim.dh(r, n)), o = s;
			let i = x;
			e.senderPublicKey !== void 0 && (c = new Uint8Array(await this._prim.dh(r, e.senderPublicKey)), o = yt(s, c), s.fill(0), c.fill(0), i = new Uint8Array(await this._prim.serializePublicKey(e.senderPublicKey)));
			let l = yt(new Uint8Array(t), new Uint8Array(a), i);
			return await this._generateSharedSecret(o, l);
		} catch (e) {
			throw new nt(e);
		} finally {
			o.fill(0), s.fill(0), c.fill(0);
		}
	}
	async _generateSharedSecret(e, t) {
		let n = this._kdf.buildLabeledIkm(Et, e);
		try {
			let e = this._kdf.buildLabeledInfo(Dt, t, this.secretSize);
			return await this._kdf.extractAndExpand(x, n, e, this.secretSize);
		} finally {
			n.fill(0);
		}
	}
}, kt = ["deriveBits"], At = /* @__PURE__ */ new Uint8Array([
	100,
	107,
	112,
	95,
	112,
	114,
	107
]), jt = /* @__PURE__ */ new Uint8Array([115, 107]), Mt = ["encrypt", "decrypt"], Nt = class extends ft {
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
		}), this._rawKey = S(e);
	}
	async seal(e, t, n) {
		await this._setupKey();
		let r = {
			name: "AES-GCM",
			iv: S(e),
			additionalData: S(n)
		};
		return await this._api.encrypt(r, this._key, S(t));
	}
	async open(e, t, n) {
		await this._setupKey();
		let r = {
			name: "AES-GCM",
			iv: S(e),
			additionalData: S(n)
		};
		return await this._api.decrypt(r, this._key, S(t));
	}
	async _setupKey() {
		if (this._key !== void 0) return;
		await this._setup();
		let e = await this._importKey(this._rawKey);
		new Uint8Array(this._rawKey).fill(0), this._key = e;
	}
	async _importKey(e) {
		return await this._api.importKey("raw", e, { name: "AES-GCM" }, !0, Mt);
	}
}, Pt = class {
	constructor() {
		Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: ht.Aes128Gcm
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
		return new Nt(e);
	}
};
// node_modules/@hpke/core/esm/src/utils/emitNotSupported.js
function Ft() {
	return new Promise((e, t) => {
		t(new ct("Not supported"));
	});
}
// node_modules/@hpke/core/esm/src/exporterContext.js
var It = new Uint8Array([
	115,
	101,
	99
]), Lt = class {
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
		return await Ft();
	}
	async open(e, t) {
		return await Ft();
	}
	async export(e, t) {
		let n = S(e);
		if (n.byteLength > 8192) throw new Qe("Too long exporter context");
		try {
			return await this._kdf.labeledExpand(this.exporterSecret, It, new Uint8Array(n), t);
		} catch (e) {
			throw new rt(e);
		}
	}
}, Rt = class extends Lt {}, zt = class extends Lt {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), this.enc = r;
	}
}, Bt = class extends Lt {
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
		let t = vt(e.seq, e.baseNonce.byteLength);
		return xt(e.baseNonce, t).buffer;
	}
	incrementSeq(e) {
		if (e.seq > 2 ** 53 - 1) throw new ot("Message limit reached");
		e.seq += 1;
	}
}, Vt = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, Ht = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, Ut, Wt = class {
	constructor() {
		Ut.set(this, Promise.resolve());
	}
	async lock() {
		let e, t = new Promise((t) => {
			e = t;
		}), n = Vt(this, Ut, "f");
		return Ht(this, Ut, t, "f"), await n, e;
	}
};
Ut = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/recipientContext.js
var Gt = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, Kt = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, qt, Jt = class extends Bt {
	constructor() {
		super(...arguments), qt.set(this, void 0);
	}
	async open(e, t = x.buffer) {
		Kt(this, qt, Gt(this, qt, "f") ?? new Wt(), "f");
		let n = await Gt(this, qt, "f").lock(), r;
		try {
			r = await this._ctx.key.open(this.computeNonce(this._ctx), S(e), S(t));
		} catch (e) {
			throw new at(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
qt = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/senderContext.js
var Yt = function(e, t, n, r) {
	if (n === "a" && !r) throw TypeError("Private accessor was defined without a getter");
	if (typeof t == "function" ? e !== t || !r : !t.has(e)) throw TypeError("Cannot read private member from an object whose class did not declare it");
	return n === "m" ? r : n === "a" ? r.call(e) : r ? r.value : t.get(e);
}, Xt = function(e, t, n, r, i) {
	if (r === "m") throw TypeError("Private method is not writable");
	if (r === "a" && !i) throw TypeError("Private accessor was defined without a setter");
	if (typeof t == "function" ? e !== t || !i : !t.has(e)) throw TypeError("Cannot write private member to an object whose class did not declare it");
	return r === "a" ? i.call(e, n) : i ? i.value = n : t.set(e, n), n;
}, Zt, Qt = class extends Bt {
	constructor(e, t, n, r) {
		super(e, t, n), Object.defineProperty(this, "enc", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: void 0
		}), Zt.set(this, void 0), this.enc = r;
	}
	async seal(e, t = x.buffer) {
		Xt(this, Zt, Yt(this, Zt, "f") ?? new Wt(), "f");
		let n = await Yt(this, Zt, "f").lock(), r;
		try {
			r = await this._ctx.key.seal(this.computeNonce(this._ctx), S(e), S(t));
		} catch (e) {
			throw new it(e);
		} finally {
			n();
		}
		return this.incrementSeq(this._ctx), r;
	}
};
Zt = /* @__PURE__ */ new WeakMap();
// node_modules/@hpke/core/esm/src/cipherSuiteNative.js
var $t = new Uint8Array([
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
]), en = new Uint8Array([
	101,
	120,
	112
]), tn = new Uint8Array([
	105,
	110,
	102,
	111,
	95,
	104,
	97,
	115,
	104
]), nn = new Uint8Array([
	107,
	101,
	121
]), rn = new Uint8Array([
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
]), an = new Uint8Array([
	115,
	101,
	99,
	114,
	101,
	116
]), on = new Uint8Array([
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
]), sn = class extends ft {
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
		}), typeof e.kem == "number") throw new Qe("KemId cannot be used");
		if (this._kem = e.kem, typeof e.kdf == "number") throw new Qe("KdfId cannot be used");
		if (this._kdf = e.kdf, typeof e.aead == "number") throw new Qe("AeadId cannot be used");
		this._aead = e.aead, this._suiteId = new Uint8Array(on), this._suiteId.set(vt(this._kem.id, 2), 4), this._suiteId.set(vt(this._kdf.id, 2), 6), this._suiteId.set(vt(this._aead.id, 2), 8), this._kdf.init(this._suiteId);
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
		return n = e.psk === void 0 ? e.senderKey === void 0 ? pt.Base : pt.Auth : e.senderKey === void 0 ? pt.Psk : pt.AuthPsk, await this._keyScheduleS(n, t.sharedSecret, t.enc, e);
	}
	async createRecipientContext(e) {
		this._validateInputLength(e), await this._setup();
		let t = await this._kem.decap(e), n;
		return n = e.psk === void 0 ? e.senderPublicKey === void 0 ? pt.Base : pt.Auth : e.senderPublicKey === void 0 ? pt.Psk : pt.AuthPsk, await this._keyScheduleR(n, t, e);
	}
	async seal(e, t, n = x.buffer) {
		let r = await this.createSenderContext(e);
		return {
			ct: await r.seal(t, n),
			enc: r.enc
		};
	}
	async open(e, t, n = x.buffer) {
		return await (await this.createRecipientContext(e)).open(t, n);
	}
	async _keySchedule(e, t, n) {
		let r = n.psk === void 0 ? x : Ct(n.psk.id), i = await this._kdf.labeledExtract(x, rn, r), a = n.info === void 0 ? x : Ct(n.info), o = await this._kdf.labeledExtract(x, tn, a), s = new Uint8Array(1 + i.byteLength + o.byteLength);
		s.set(new Uint8Array([e]), 0), s.set(new Uint8Array(i), 1), s.set(new Uint8Array(o), 1 + i.byteLength);
		let c = n.psk === void 0 ? x : Ct(n.psk.key), l = this._kdf.buildLabeledIkm(an, c), u = this._kdf.buildLabeledInfo(en, s, this._kdf.hashSize), d = await this._kdf.extractAndExpand(t, l, u, this._kdf.hashSize);
		if (this._aead.id === ht.ExportOnly) return {
			aead: this._aead,
			exporterSecret: d
		};
		let f = this._kdf.buildLabeledInfo(nn, s, this._aead.keySize), p = await this._kdf.extractAndExpand(t, l, f, this._aead.keySize), m = this._kdf.buildLabeledInfo($t, s, this._aead.nonceSize), h = await this._kdf.extractAndExpand(t, l, m, this._aead.nonceSize);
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
		return i.key === void 0 ? new zt(this._api, this._kdf, i.exporterSecret, n) : new Qt(this._api, this._kdf, i, n);
	}
	async _keyScheduleR(e, t, n) {
		let r = await this._keySchedule(e, t, n);
		return r.key === void 0 ? new Rt(this._api, this._kdf, r.exporterSecret) : new Jt(this._api, this._kdf, r);
	}
	_validateInputLength(e) {
		if (e.info !== void 0 && e.info.byteLength > 268435456) throw new Qe("Too long info");
		if (e.psk !== void 0) {
			if (e.psk.key.byteLength < 32) throw new Qe("PSK must have at least 32 bytes");
			if (e.psk.key.byteLength > 8192) throw new Qe("Too long psk.key");
			if (e.psk.id.byteLength > 8192) throw new Qe("Too long psk.id");
		}
	}
}, cn = class extends sn {}, ln = class extends Tt {}, un = "X25519", dn = new Uint8Array([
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
]), fn = /* @__PURE__ */ (() => {
	let e = /* @__PURE__ */ new Uint8Array(32);
	return e[0] = 9, e;
})(), pn = class extends ft {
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
		}), this._alg = { name: un }, this._hkdf = e, this._nPk = 32, this._nSk = 32, this._nDh = 32, this._pkcs8AlgId = dn;
	}
	async serializePublicKey(e) {
		await this._setup();
		try {
			return await this._api.exportKey("raw", e);
		} catch (e) {
			throw new $e(e);
		}
	}
	async deserializePublicKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(S(e), !0);
		} catch (e) {
			throw new et(e);
		}
	}
	async serializePrivateKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			if (!("d" in t)) throw Error("Not private key");
			return bt(t.d).buffer;
		} catch (e) {
			throw new $e(e);
		}
	}
	async deserializePrivateKey(e) {
		await this._setup();
		try {
			return await this._importRawKey(S(e), !1);
		} catch (e) {
			throw new et(e);
		}
	}
	async importKey(e, t, n) {
		await this._setup();
		try {
			if (e === "raw") return await this._importRawKey(t, n);
			if (t instanceof ArrayBuffer) throw Error("Invalid jwk key format");
			return await this._importJWK(t, n);
		} catch (e) {
			throw new et(e);
		}
	}
	async generateKeyPair() {
		await this._setup();
		try {
			return await this._api.generateKey(un, !0, kt);
		} catch (e) {
			throw new ct(e);
		}
	}
	async deriveKeyPair(e) {
		await this._setup();
		try {
			let t = S(e), n = await this._hkdf.labeledExtract(x, At, new Uint8Array(t)), r = await this._hkdf.labeledExpand(n, jt, x, this._nSk), i = new Uint8Array(r), a = await this._deserializePkcs8Key(i);
			return i.fill(0), {
				privateKey: a,
				publicKey: await this.derivePublicKey(a)
			};
		} catch (e) {
			throw new st(e);
		}
	}
	async derivePublicKey(e) {
		await this._setup();
		try {
			let t = await this._api.exportKey("jwk", e);
			return delete t.d, delete t.key_ops, await this._api.importKey("jwk", t, this._alg, !0, []);
		} catch {
			try {
				let t = await this._api.importKey("raw", fn.buffer, this._alg, !0, []), n = await this._api.deriveBits({
					name: un,
					public: t
				}, e, this._nPk * 8);
				return await this._api.importKey("raw", n, this._alg, !0, []);
			} catch (e) {
				throw new et(e);
			}
		}
	}
	async dh(e, t) {
		await this._setup();
		try {
			return await this._api.deriveBits({
				name: un,
				public: t
			}, e, this._nDh * 8);
		} catch (e) {
			throw new $e(e);
		}
	}
	async _importRawKey(e, t) {
		if (t && e.byteLength !== this._nPk) throw Error("Invalid public key for the ciphersuite");
		if (!t && e.byteLength !== this._nSk) throw Error("Invalid private key for the ciphersuite");
		return t ? await this._api.importKey("raw", e, this._alg, !0, []) : await this._deserializePkcs8Key(new Uint8Array(e));
	}
	async _importJWK(e, t) {
		if (e.kty === void 0 || e.kty !== "OKP") throw Error(`Invalid kty: ${e.crv}`);
		if (e.crv === void 0 || e.crv !== un) throw Error(`Invalid crv: ${e.crv}`);
		if (t) {
			if (e.d !== void 0) throw Error("Invalid key: `d` should not be set");
			return await this._api.importKey("jwk", e, this._alg, !0, []);
		}
		if (e.d === void 0) throw Error("Invalid key: `d` not found");
		return await this._api.importKey("jwk", e, this._alg, !0, kt);
	}
	async _deserializePkcs8Key(e) {
		let t = new Uint8Array(this._pkcs8AlgId.length + e.length);
		return t.set(this._pkcs8AlgId, 0), t.set(e, this._pkcs8AlgId.length), await this._api.importKey("pkcs8", t, this._alg, !0, kt);
	}
}, mn = class extends Ot {
	constructor() {
		let e = new Tt();
		super(mt.DhkemX25519HkdfSha256, new pn(e), e), Object.defineProperty(this, "id", {
			enumerable: !0,
			configurable: !0,
			writable: !0,
			value: mt.DhkemX25519HkdfSha256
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
// node_modules/ts-mls/dist/src/util/byteArray.js
function C(e) {
	if (e.buffer instanceof ArrayBuffer) return e.byteOffset === 0 && e.byteLength === e.buffer.byteLength ? e.buffer : e.buffer.slice(e.byteOffset, e.byteOffset + e.byteLength);
	{
		let t = new ArrayBuffer(e.byteLength);
		return new Uint8Array(t).set(e, 0), t;
	}
}
function hn(e) {
	if (e.buffer instanceof ArrayBuffer) return e;
	let t = new ArrayBuffer(e.byteLength);
	return new Uint8Array(t).set(e, 0), t;
}
function gn(e) {
	if (typeof Buffer < "u") return Buffer.from(e).toString("base64");
	{
		let t = "";
		return e.forEach((e) => t += String.fromCharCode(e)), globalThis.btoa(t);
	}
}
function _n(e) {
	if (typeof Buffer < "u") return Uint8Array.from(Buffer.from(e, "base64"));
	{
		let t = globalThis.atob(e), n = new Uint8Array(t.length);
		for (let e = 0; e < t.length; e++) n[e] = t.charCodeAt(e);
		return n;
	}
}
function vn(e, t) {
	let n = new Uint8Array(e.length + t.length);
	return n.set(e, 0), n.set(t, e.length), n;
}
function yn(e) {
	crypto.getRandomValues(e);
	for (let t = 0; t < e.length; t++) e[t] ^= e[t];
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/makeHashImpl.js
function bn(e, t) {
	return {
		async digest(n) {
			let r = await e.digest(t, hn(n));
			return new Uint8Array(r);
		},
		async mac(n, r) {
			let i = await e.sign("HMAC", await xn(n, t), hn(r));
			return new Uint8Array(i);
		},
		async verifyMac(n, r, i) {
			return e.verify("HMAC", await xn(n, t), hn(r), hn(i));
		}
	};
}
function xn(e, t) {
	return crypto.subtle.importKey("raw", hn(e), {
		name: "HMAC",
		hash: { name: t }
	}, !1, ["sign", "verify"]);
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/makeKdfImpl.js
function Sn(e) {
	return {
		async extract(t, n) {
			let r = await e.extract(C(t), C(n));
			return new Uint8Array(r);
		},
		async expand(t, n, r) {
			let i = await e.expand(C(t), C(n), r);
			return new Uint8Array(i);
		},
		size: e.hashSize
	};
}
// node_modules/ts-mls/dist/src/crypto/implementation/default/rng.js
var Cn = { randomBytes(e) {
	return crypto.getRandomValues(new Uint8Array(e));
} }, wn = class extends Error {
	constructor(e) {
		super(e), this.name = "MlsError";
	}
}, w = class extends wn {
	constructor(e) {
		super(e), this.name = "ValidationError";
	}
}, T = class extends wn {
	constructor(e) {
		super(e), this.name = "CodecError";
	}
}, Tn = class extends wn {
	constructor(e) {
		super(e), this.name = "UsageError";
	}
}, En = class extends wn {
	constructor(e) {
		super(e), this.name = "CryptoVerificationError";
	}
}, Dn = class extends wn {
	constructor(e) {
		super(e), this.name = "CryptoError";
	}
}, E = class extends wn {
	constructor(e) {
		super(`This error should never occur, if you see this please submit a bug report. Message: ${e}`), this.name = "InternalError";
	}
};
// node_modules/ts-mls/dist/src/crypto/implementation/hpke.js
async function On(e, t, n) {
	return {
		async open(e, t, r, i, a) {
			try {
				let o = await n.open({
					recipientKey: e,
					enc: C(t),
					info: C(i)
				}, C(r), a ? C(a) : /* @__PURE__ */ new ArrayBuffer());
				return new Uint8Array(o);
			} catch (e) {
				throw new Dn(`${e}`);
			}
		},
		async seal(e, t, r, i) {
			let a = await n.seal({
				recipientPublicKey: e,
				info: C(r)
			}, C(t), i ? C(i) : /* @__PURE__ */ new ArrayBuffer());
			return {
				ct: new Uint8Array(a.ct),
				enc: new Uint8Array(a.enc)
			};
		},
		async exportSecret(e, t, r, i) {
			let a = await n.createSenderContext({
				recipientPublicKey: e,
				info: C(i)
			});
			return {
				enc: new Uint8Array(a.enc),
				secret: new Uint8Array(await a.export(C(t), r))
			};
		},
		async importSecret(e, t, r, i, a) {
			try {
				let o = await n.createRecipientContext({
					recipientKey: e,
					info: C(a),
					enc: C(r)
				});
				return new Uint8Array(await o.export(C(t), i));
			} catch (e) {
				throw new Dn(`${e}`);
			}
		},
		async importPrivateKey(t) {
			try {
				let r = e.kem === "DHKEM-P521-HKDF-SHA512" ? kn(t) : t;
				return await n.kem.deserializePrivateKey(C(r));
			} catch (e) {
				throw new Dn(`${e}`);
			}
		},
		async importPublicKey(e) {
			try {
				return await n.kem.deserializePublicKey(C(e));
			} catch (e) {
				throw new Dn(`${e}`);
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
				throw new Dn(`${e}`);
			}
		},
		async deriveKeyPair(e) {
			let t = await n.kem.deriveKeyPair(C(e));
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
function kn(e) {
	let t = 66 - e.byteLength;
	return vn(new Uint8Array(t), e);
}
// src/e2ee/suite.ts
var An = "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519", jn = (e) => e, Mn = {
	async keygen() {
		let { publicKey: e, privateKey: t } = await crypto.subtle.generateKey("Ed25519", !0, ["sign", "verify"]);
		return {
			publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", e)),
			signKey: new Uint8Array(await crypto.subtle.exportKey("pkcs8", t))
		};
	},
	async sign(e, t) {
		let n = await crypto.subtle.importKey("pkcs8", jn(e), "Ed25519", !1, ["sign"]);
		return new Uint8Array(await crypto.subtle.sign("Ed25519", n, jn(t)));
	},
	async verify(e, t, n) {
		let r = await crypto.subtle.importKey("raw", jn(e), "Ed25519", !1, ["verify"]);
		return crypto.subtle.verify("Ed25519", r, jn(n), jn(t));
	}
}, Nn = (e) => async (t, n, r, i) => {
	let a = await crypto.subtle.importKey("raw", jn(t), "AES-GCM", !1, [e]), o = {
		name: "AES-GCM",
		iv: jn(n),
		additionalData: jn(r)
	};
	return new Uint8Array(await crypto.subtle[e](o, a, jn(i)));
}, Pn = {
	encrypt: Nn("encrypt"),
	decrypt: Nn("decrypt")
};
async function Fn() {
	let e = new cn({
		kem: new mn(),
		kdf: new ln(),
		aead: new Pt()
	});
	return {
		name: An,
		kdf: Sn(new ln()),
		hash: bn(crypto.subtle, "SHA-256"),
		hpke: await On({
			kem: "DHKEM-X25519-HKDF-SHA256",
			kdf: "HKDF-SHA256",
			aead: "AES128GCM"
		}, Pn, e),
		signature: Mn,
		rng: Cn
	};
}
// src/e2ee/chatkeys.ts
var In = 16, Ln = 12, Rn = 1024, zn = /* @__PURE__ */ new Uint8Array();
async function Bn(e, t, n) {
	let r = crypto.getRandomValues(new Uint8Array(Ln));
	return Me(r, await Pn.encrypt(e, r, t, n));
}
var Vn = class {
	keys = /* @__PURE__ */ new Map();
	add(e, t) {
		if (this.keys.has(e) || this.keys.set(e, t), this.keys.size <= Rn) return;
		let n = Math.min(...this.keys.keys());
		this.keys.get(n)?.fill(0), this.keys.delete(n);
	}
	async wrap(e) {
		let t = Me(...[...this.keys].flatMap(([e, t]) => [Ne(e, 4), t])), n = await Bn(e, zn, t);
		return t.fill(0), Fe(n);
	}
	async unwrap(e, t, n) {
		let r = new ze(Ie(t)), i = await Pn.decrypt(e, r.take(Ln), zn, r.take(r.left));
		for (let e = new ze(i); e.left > 0;) {
			let [t, r] = [e.integer(4), e.take(In)];
			t < n && this.add(t, r);
		}
		i.fill(0);
	}
	async seal(e, t, n) {
		let r = this.keys.get(e);
		if (!r) throw Error("e2ee: no chat key");
		let i = Ne(e, 4);
		return Fe(Me(i, await Bn(r, Me(i, je(t)), je(JSON.stringify(n)))));
	}
	async open(e, t) {
		let n = new ze(Ie(t)), r = n.integer(4), i = n.take(Ln), a = this.keys.get(r);
		return a ? {
			fields: Ke(await Pn.decrypt(a, i, Me(Ne(r, 4), je(e)), n.take(n.left))),
			nonce: Le(i)
		} : null;
	}
	erase() {
		for (let e of this.keys.values()) e.fill(0);
		this.keys.clear();
	}
}, Hn = 3, Un = 10, Wn = 3, Gn = 8, Kn = class {
	history = [];
	observe(e, t) {
		let n = e.flatMap((e) => {
			let n = t(e.mid);
			return n ? [{
				report: e,
				owner: n
			}] : [];
		});
		return this.history = [...this.history, n].slice(-10), n.flatMap((e) => {
			let { participant: t } = e.owner, n = this.history.map((n) => n.find((n) => n.report.mid === e.report.mid && n.owner.participant === t)), r = (e) => n.reduce((t, n) => t + (n?.report[e] ?? 0), 0), i = (e, t) => n.length >= e && n.slice(-e).every((e) => e !== void 0 && t(e));
			return [
				["tampered", e.report.forged > 0 && r("forged") >= Hn],
				["replayed", e.report.replayed > 0 && r("replayed") >= Un],
				["swapped", i(Wn, (t) => qn(t) && t.report.origin?.participant === e.report.origin?.participant)],
				["undecryptable", i(Gn, ({ report: e }) => e.undecryptable > 0 && e.decrypted + e.plaintext === 0)]
			].filter(([, e]) => e).map(([e]) => ({
				kind: e,
				participant: t
			}));
		});
	}
};
function qn({ report: { origin: e }, owner: t }) {
	return e !== null && (e.participant !== t.participant || e.source !== t.source);
}
// src/e2ee/membership.ts
var Jn = 4096, D = class extends Error {
	kind;
	constructor(e, t) {
		super(t), this.kind = e;
	}
}, Yn = class {
	mls;
	room;
	self;
	hooks;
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
		return this.leave(), this.applicant = await this.mls.newApplicant(async () => Ye(this.self)), Fe(this.applicant.keyPackage);
	}
	async commit(e) {
		this.checkOrder(e.epoch);
		let t = e.create ? await this.applicant?.createGroup(We({
			room: this.room,
			pin: this.hooks.pin(),
			epochOffset: e.epoch - 1
		})) : this.entered?.mls;
		if (!t || !e.create && e.epoch !== this.lastEpoch + 1) throw new D("handshake", "the task does not fit the group");
		let n = Xn(t), r = [...n].filter(([n, r]) => n !== t.ownLeaf && e.remove.includes(r.participant)).map(([e]) => e), i = new Set([...n].filter(([e]) => !r.includes(e)).map(([, e]) => e.participant)), a = (e) => t.commit(r, e.map((e) => Ie(e.keyPackage))), o = [];
		for (let t of e.add) !i.has(t.participant) && await this.isAcceptable(t) && (o.push(t), i.add(t.participant));
		let s = await a(o).catch(async () => {
			let e = o;
			o = [];
			for (let t of e) await a([...o, t]).then(() => o.push(t), () => void 0);
			return a(o);
		});
		return this.pending?.next.erase(), this.pending = s, {
			...s,
			refused: e.add.filter((e) => !o.includes(e)).map((e) => e.participant)
		};
	}
	async applyCommit(e, t) {
		this.checkOrder(e);
		let { pending: n } = this;
		if (n && Fe(n.commit) === t) return this.pending = null, this.enter(e, n.next);
		if (!this.entered) throw new D("handshake", "a commit arrived outside the group");
		return this.enter(e, await this.entered.mls.process(Ie(t)));
	}
	async applyWelcome(e, t) {
		if (this.checkOrder(e), !this.applicant) throw new D("handshake", "a Welcome arrived without a KeyPackage");
		return this.enter(e, await this.applicant.join(Ie(t)));
	}
	leave() {
		this.entered?.mls.erase(), this.pending?.next.erase(), this.applicant = this.entered = this.pending = null;
	}
	checkOrder(e) {
		if (e <= this.lastEpoch) throw new D("rollback", `epoch ${e} does not follow epoch ${this.lastEpoch}`);
	}
	async isAcceptable({ participant: e, keyPackage: t }) {
		try {
			let n = Xe((await this.mls.inspect(Ie(t))).credential);
			return n.participant === e && this.hooks.mayAdd(n);
		} catch {
			return !1;
		}
	}
	enter(e, t) {
		let { room: n, pin: r, epochOffset: i } = Ge(t.groupId);
		if (s(r, this.hooks.pin())) throw new D("downgrade", "the group is weaker than the meeting requires");
		if (this.checkOrder(i + t.epoch), n !== this.room || e !== i + t.epoch) throw new D("handshake", "the group is of another room or epoch");
		let a = {
			number: e,
			pin: r,
			mls: t,
			members: Xn(t)
		};
		return this.leave(), this.entered = a, this.lastEpoch = e, a;
	}
};
function Xn({ leaves: e }) {
	let t = new Map(e.map((e) => [e.index, Xe(e.credential)]));
	if (new Set([...t.values()].map((e) => e.participant)).size < t.size) throw new D("hidden", "two leaves name one participant");
	if (e.some((e) => e.index >= Jn)) throw new D("handshake", "the group is too large");
	return t;
}
// src/wire.ts
var Zn = "sotto.v1", Qn = {
	frameBytes: 65536,
	chatBytes: 2048,
	nameChars: 64,
	publications: 8,
	tracksPerRequest: 64,
	viewPixels: 16384
}, $n = {
	normal: 1e3,
	goingAway: 1001,
	violation: 1008,
	tooBig: 1009,
	takenOver: 4001,
	slow: 4002,
	removed: 4003,
	expired: 4004
}, er = 4096, tr = class {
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
	async openChat(e) {
		if (!e.sealed) return this.hooks.plaintextAllowed() ? e : null;
		let t = await this.open("chat", e.sealed, e.id, e.name, {
			from: e.from,
			line: e.edited ? e.id : void 0
		});
		return t && {
			...e,
			text: t.text,
			name: Je(String(t.name ?? ""))
		};
	}
	async openEdit(e, t) {
		if (!e.sealed) return this.hooks.plaintextAllowed() ? e : null;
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
		if (!e.sealed) return this.hooks.plaintextAllowed() ? e : null;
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
	async seal(e, t, n) {
		let r = await this.hooks.sendEpoch();
		if (r === null) return { text: t };
		if (je(t).length > Qn.chatBytes) throw new i("too_large");
		if (qe(t) !== t || t.trim() === "") throw new i("bad_request", "the text is empty or has control characters");
		return {
			text: "",
			sealed: await this.keys.seal(r, e, {
				...n,
				text: t
			})
		};
	}
	async open(e, t, n, r, i) {
		await this.hooks.keysSettled();
		let a = await this.keys.open(e, t).catch(() => "forged");
		if (a === null) return null;
		let o = a !== "forged" && a.fields.text;
		return a === "forged" || typeof o != "string" || Object.entries(i).some(([e, t]) => a.fields[e] !== t) ? (this.hooks.alarm({
			kind: "message",
			name: r
		}), null) : this.nonces.has(a.nonce) && this.nonces.get(a.nonce) !== n ? (this.hooks.alarm({
			kind: "replayed",
			name: r
		}), null) : (this.nonces.set(a.nonce, n ?? ""), this.nonces.size > er && this.nonces.delete(this.nonces.keys().next().value ?? ""), {
			...a.fields,
			text: qe(o.slice(0, Qn.chatBytes))
		});
	}
}, nr = 15e3, rr = class {
	present = /* @__PURE__ */ new Set();
	leftAt = /* @__PURE__ */ new Map();
	breakoutsOpen = !1;
	breakoutsClosedAt = -Infinity;
	update(e, t, n) {
		let r = new Set(e);
		for (let e of this.present) r.has(e) || this.leftAt.set(e, n);
		for (let [e, t] of this.leftAt) n - t > nr && this.leftAt.delete(e);
		this.breakoutsOpen && !t && (this.breakoutsClosedAt = n), this.present = r, this.breakoutsOpen = t;
	}
	knows(e, t) {
		return this.breakoutsOpen || this.present.has(e) ? !0 : t - Math.max(this.breakoutsClosedAt, this.leftAt.get(e) ?? -Infinity) <= nr;
	}
}, ir = class {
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
		if (e !== "chat" && e !== "chat.edit" && e !== "caption" && e !== "chat.delete") return this.send(e, t);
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
		}).catch((e) => y("message dropped", String(e)));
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
				if (!t) throw new i("not_found");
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
			case "chat": return this.messages.openChat(e);
			case "chatEdited": return this.messages.openEdit(e, this.state().chat.find((t) => t.id === e.id));
			case "caption": return this.messages.openCaption(e);
			default: return e;
		}
	}
	async openHistory(e, t = !0) {
		let { inbox: n } = this, r = await Promise.all(e.lines.map((e) => this.messages.openChat(e)));
		return t && n !== this.inbox ? this.openHistory(await this.send("history", {}), !1) : {
			...e,
			lines: r.filter((e) => e !== null)
		};
	}
}, ar = 5e3, or = 1e3, sr = class {
	frames;
	changed;
	firstEpoch = Infinity;
	lastEpoch = 0;
	sendEpoch = 0;
	sendsPlaintext = !1;
	acceptsPlaintext = !1;
	paused = !1;
	drainTimer;
	switchTimers = /* @__PURE__ */ new Set();
	constructor(e, t) {
		this.frames = e, this.changed = t;
	}
	get mode() {
		return this.acceptsPlaintext || this.sendsPlaintext ? "fallback" : this.hasSendKey ? "encrypted" : "starting";
	}
	async follow({ phase: e, epoch: t, fallback: n }) {
		let r = n.length > 0;
		r && (clearTimeout(this.drainTimer), this.drainTimer = void 0, this.acceptsPlaintext = !0, await this.frames.acceptPlaintext(!0)), e === "execute" && (this.sendsPlaintext = r, this.sendEpoch = Math.max(this.sendEpoch, t), !r && this.acceptsPlaintext && (this.drainTimer ??= setTimeout(() => void this.endPlaintext().then(this.changed), or)), await this.applySendMode());
	}
	async endPlaintext() {
		clearTimeout(this.drainTimer), this.drainTimer = void 0, this.acceptsPlaintext = this.sendsPlaintext = !1, await Promise.all([this.frames.acceptPlaintext(!1), this.applySendMode()]);
	}
	entered(e) {
		(e !== this.lastEpoch + 1 || this.firstEpoch === Infinity) && (this.firstEpoch = e), this.lastEpoch = e;
		let t = setTimeout(() => {
			this.switchTimers.delete(t), this.sendEpoch >= e || (this.sendEpoch = e, this.applySendMode().then(this.changed));
		}, ar);
		return this.switchTimers.add(t), this.applySendMode();
	}
	pause(e) {
		return this.paused = e, this.applySendMode();
	}
	close() {
		for (let e of [this.drainTimer, ...this.switchTimers]) clearTimeout(e);
	}
	get hasSendKey() {
		return this.firstEpoch <= this.sendEpoch && this.sendEpoch <= this.lastEpoch;
	}
	applySendMode() {
		let e = this.hasSendKey && !this.paused ? this.sendEpoch : "nothing";
		return this.frames.setSendMode(this.sendsPlaintext ? "plaintext" : e);
	}
}, cr = 6e4, lr = 15e3, ur = 5e3, dr = 1e3, fr = /* @__PURE__ */ new Uint8Array(), pr = (e) => e.exportSecret("sotto chat history 1", fr, 16), mr = class {
	frames;
	text;
	store;
	hooks;
	membership;
	transitions;
	chatKeys = new Vn();
	rosterWatch = new rr();
	frameWatch = new Kn();
	rosterTimer;
	queue = Promise.resolve();
	state = null;
	previous = null;
	waiting = [];
	hasStarted = !1;
	closed = !1;
	constructor(e, t, { room: n, participant: r, roster: i }, a) {
		this.store = t, this.hooks = a, this.frames = e.createFrames({
			report: (e) => this.checkFrames(e),
			failed: a.failed
		}), this.transitions = new sr(this.frames, () => this.publish()), this.membership = new Yn(e.mls, n, {
			participant: r,
			name: i.find((e) => e.id === r)?.name ?? ""
		}, {
			pin: () => this.pin,
			mayAdd: (e) => {
				let t = this.rosterWatch.knows(e.participant, performance.now());
				return t || this.alarm({
					kind: "hidden",
					name: e.name
				}), t;
			}
		});
		let o = new tr(this.chatKeys, {
			sendEpoch: () => this.chatEpoch(),
			keysSettled: () => this.waitFor(() => this.membership.current !== null),
			plaintextAllowed: () => this.pin === "",
			alarm: (e) => this.alarm(e)
		});
		this.text = new ir(o, a.request, () => t.get());
	}
	start(e) {
		this.rosterTimer = setInterval(() => this.checkRoster(), dr), this.noteRoster(), this.enqueue(() => this.follow(e)), this.enqueue(() => this.offerKeyPackage());
	}
	get started() {
		return this.hasStarted;
	}
	handle(e) {
		switch (e.type) {
			case "joined":
			case "left":
			case "moved":
			case "breakouts": return this.noteRoster();
			case "encryption": return this.enqueue(async () => {
				await this.follow(e.encryption), this.send(this.hooks.request("e2ee.ready", { step: e.encryption.step }));
			});
			case "e2eeTask": return this.enqueue(() => this.commit(e));
			case "e2eeCommit": return this.enqueue(() => this.advance(e.epoch, this.membership.applyCommit(e.epoch, e.commit), ""));
			case "e2eeWelcome": return this.enqueue(() => this.advance(e.epoch, this.membership.applyWelcome(e.epoch, e.welcome), e.chatKeys));
			case "e2eeReset":
				if (e.reason !== "refused") return this.enqueue(() => this.offerKeyPackage());
				this.alarm({
					kind: "refused",
					name: ""
				}), setTimeout(() => this.enqueue(() => this.offerKeyPackage()), ur);
				return;
		}
	}
	async exportKey(e) {
		await this.waitFor(() => this.membership.current !== null);
		let t = this.queue.then(async () => {
			let t = this.membership.current;
			if (!t) throw new i("e2ee_no_key");
			return {
				epoch: t.number,
				key: await t.mls.exportSecret("sotto application 1", je(e), 32)
			};
		});
		return this.queue = t.catch(() => void 0), t;
	}
	close() {
		this.closed = !0, clearInterval(this.rosterTimer), this.transitions.close(), this.frames.close();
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
		this.queue = this.queue.then(() => this.closed ? void 0 : e()).catch((e) => {
			y("e2ee failed", String(e)), this.alarm({
				kind: e instanceof D ? e.kind : "handshake",
				name: ""
			});
		}).then(() => this.publish());
	}
	send(e) {
		e.catch((e) => y("e2ee request refused", a(e).code));
	}
	async follow(e) {
		if (await this.raisePin(l(e)), e.epoch < (this.state?.epoch ?? 0)) throw new D("rollback", `the state names epoch ${e.epoch}`);
		(s(l(e), this.pin) || this.pin !== "" && e.fallback.length > 0) && this.alarm({
			kind: "downgrade",
			name: ""
		}), this.state = this.pin === "" ? e : {
			...e,
			policy: "required",
			fallback: []
		}, this.inFallback && this.update({ set: {
			mode: "fallback",
			causes: e.fallback,
			policy: e.policy
		} }), await this.transitions.follow(this.state);
	}
	async raisePin(e) {
		s(this.pin, e) && (this.update({ set: { pin: e } }), await this.transitions.endPlaintext());
	}
	async offerKeyPackage() {
		let e = await this.membership.apply();
		this.hooks.request("e2ee.key", { keyPackage: e }).catch((e) => this.closed || this.hooks.failed(`e2ee.key: ${a(e).code}`));
	}
	async commit(e) {
		let { commit: t, welcome: n, next: r, refused: i } = await this.membership.commit(e), a = {
			commit: Fe(t),
			welcome: n ? Fe(n) : "",
			chatKeys: n ? await this.chatKeys.wrap(await pr(r)) : ""
		};
		for (let t = !0; t;) {
			let n = { ...a }, r = cr;
			for (let e of [
				"commit",
				"welcome",
				"chatKeys"
			]) [n[e], a[e]] = [a[e].slice(0, r), a[e].slice(r)], r -= n[e].length;
			t = Object.values(a).some((e) => e !== ""), this.send(this.hooks.request("e2ee.commit", {
				task: e.task,
				...n,
				refused: i,
				more: t
			}));
		}
	}
	async advance(e, t, n) {
		let r = await t.catch((t) => {
			throw t instanceof D && ["rollback", "downgrade"].includes(t.kind) || this.send(this.hooks.request("e2ee.reset", { epoch: e })), t;
		}), { mls: i, members: a } = r;
		await this.raisePin(r.pin), this.chatKeys.add(e, await i.exportSecret("sotto chat 1", fr, 16)), n && await this.chatKeys.unwrap(await pr(i), n, e).catch(() => this.alarm({
			kind: "message",
			name: ""
		})), await this.frames.addEpoch({
			epoch: e,
			ownLeaf: i.ownLeaf,
			baseKey: await i.exportSecret("SFrame 1.0 Base Key", fr, 16),
			senders: new Map([...a].map(([e, t]) => [e, t.participant]))
		}), y("e2ee epoch", e), this.update({ log: hr(this.previous, r) }), this.previous = r, this.checkRoster(), await this.transitions.entered(e);
	}
	async chatEpoch() {
		if (await this.waitFor(() => this.inFallback || this.membership.current !== null), this.inFallback) return null;
		let e = this.membership.current;
		if (!e || this.store.get().encryption.paused) throw new i("e2ee_no_key");
		return e.number;
	}
	async waitFor(e) {
		let t = performance.now() + lr;
		for (await this.queue; !e() && !this.closed && performance.now() < t; await this.queue) await new Promise((e) => {
			this.waiting.push(e), setTimeout(e, t - performance.now());
		});
	}
	noteRoster() {
		let { people: e, breakouts: t } = this.store.get();
		this.rosterWatch.update(e.map((e) => e.id), t.rooms.length > 0, performance.now());
	}
	checkRoster() {
		let e = (this.inFallback ? [] : [...this.previous?.members.values() ?? []]).filter((e) => !this.rosterWatch.knows(e.participant, performance.now()));
		if (this.store.get().encryption.paused !== e.length > 0) {
			for (let { name: t } of e) this.alarm({
				kind: "hidden",
				name: t
			});
			this.update({ set: { paused: e.length > 0 } }), this.transitions.pause(e.length > 0);
		}
	}
	checkFrames(e) {
		let { slots: t, people: n, link: r } = this.store.get(), i = this.frameWatch.observe(r === "open" ? e : [], (e) => {
			let r = t.find((t) => t.mid === e), i = n.find((e) => e.id === r?.participant)?.tracks.find((e) => e.id === r?.track)?.source;
			return r && i ? {
				participant: r.participant,
				source: i
			} : null;
		});
		for (let { kind: e, participant: t } of i) this.alarm({
			kind: e,
			name: n.find((e) => e.id === t)?.name ?? ""
		});
	}
	publish() {
		let e = this.membership.current, { mode: t } = this.transitions;
		this.update({ set: {
			mode: t,
			policy: this.state?.policy ?? "preferred",
			epoch: this.previous?.number ?? 0,
			...t !== "fallback" && { causes: [] },
			code: e ? Ze(e.mls.authenticator) : "",
			members: [...e?.members.values() ?? []]
		} });
		for (let e of this.waiting.splice(0)) e();
		this.hasStarted || t === "starting" || this.closed || (this.hasStarted = !0, this.hooks.started());
	}
	alarm(e) {
		y("e2ee alarm", e.kind), this.update({ alarm: e });
	}
	update(e) {
		this.closed || this.store.dispatch({
			type: "encryption",
			update: e
		});
	}
};
function hr(e, t) {
	let n = Date.now(), r = (e, t) => {
		let n = new Set([...t?.members.values() ?? []].map((e) => e.participant));
		return [...e?.members.values() ?? []].filter((e) => !n.has(e.participant));
	};
	return [
		...e !== null && !Pe(e.mls.groupId, t.mls.groupId) ? [{
			at: n,
			kind: "restarted",
			name: ""
		}] : [],
		...r(e, t).map(({ name: e }) => ({
			at: n,
			kind: "removed",
			name: e
		})),
		...r(t, e).map(({ name: e }) => ({
			at: n,
			kind: "added",
			name: e
		}))
	];
}
// src/e2ee/sframe/worker.ts?worker&inline
var gr = "(function(){function e(e){let t=new Uint8Array(e.reduce((e,t)=>e+t.length,0)),n=0;for(let r of e)t.set(r,n),n+=r.length;return t}function t(e,t){let n=new Uint8Array(t);for(let r=t-1;e>0&&r>=0;r--,e=Math.floor(e/256))n[r]=e%256;return n}function n(e){return Uint8Array.from(e.match(/../g)??[],e=>parseInt(e,16))}function r(n,r){let a=i(n),o=i(r);return e([[(a?7+a:n)<<4|(o?7+o:r)],t(n,a),t(r,o)])}function i(e){if(e<8)return 0;let t=1;for(;e>=256**t;)t++;return t}function a(e){let t=e[0];if(t===void 0)return null;let n=1,r=t=>{if(t<8)return t;let r=0;for(let i=7;i<t;i++)r=r*256+(e[n++]??NaN);return r},i=r(t>>4),a=r(t&15);return Number.isSafeInteger(i)&&Number.isSafeInteger(a)?{kid:i,counter:a,length:n}:null}function o(e){let t=crypto.subtle.importKey(`raw`,e,`HKDF`,!1,[`deriveKey`,`deriveBits`]);return e.fill(0),t}var s=class n{kid;key;salt;constructor(e,t,n){this.kid=e,this.key=t,this.salt=n}static async derive(r,i){let a=n=>({name:`HKDF`,hash:`SHA-256`,salt:/* @__PURE__ */ new Uint8Array,info:e([new TextEncoder().encode(n),t(i,8),t(4,2)])}),[o,s]=await Promise.all([crypto.subtle.deriveKey(a(`SFrame 1.0 Secret key `),r,{name:`AES-GCM`,length:128},!1,[`encrypt`,`decrypt`]),crypto.subtle.deriveBits(a(`SFrame 1.0 Secret salt `),r,96)]);return new n(i,o,new Uint8Array(s))}async encrypt(t,n,i){let a=r(this.kid,t),o=await crypto.subtle.encrypt(this.buildParameters(t,a,n),this.key,i);return e([a,new Uint8Array(o)])}async decrypt(e,t,n){let r=this.buildParameters(e.counter,n.subarray(0,e.length),t);try{return new Uint8Array(await crypto.subtle.decrypt(r,this.key,n.subarray(e.length)))}catch{return null}}buildParameters(n,r,i){let a=t(n,12);for(let e=0;e<12;e++)a[e]^=this.salt[e];return{name:`AES-GCM`,iv:a,additionalData:e([r,i])}}};let c=4096;var l=class{highest=-1;seen=new Uint8Array(c);arrivals=[];isFresh(e){return e>this.highest||e>this.highest-4096&&!this.seen[e%4096]}accept(e,t){if(!this.isFresh(e))return!1;for(let t=Math.max(this.highest+1,e-c);t<e;t++)this.seen[t%c]=0;return this.highest=Math.max(this.highest,e),this.seen[e%c]=1,e>this.highest-512&&(this.arrivals[e%512]=t),!0}findArrival(e){return e>this.highest-512?this.arrivals[e%512]:void 0}};let u=[`microphone`,`camera`,`screen`,`screen-audio`],d=4095;var f=class{sendMode=`nothing`;acceptsPlaintext=!1;epochs=/* @__PURE__ */ new Map;counters=/* @__PURE__ */ new Map;latest=-1;addEpoch({epoch:e,baseKey:t,ownLeaf:n,senders:r}){e<=this.latest?t.fill(0):(this.latest=e,this.epochs.set(e%256,{epoch:e,ownLeaf:n,senders:r,baseKey:o(t),contexts:/* @__PURE__ */ new Map}),setTimeout(()=>{for(let[t,n]of this.epochs)n.epoch<e&&this.epochs.delete(t)},1e4))}findContext(e){let t=this.epochs.get(e%256);if(!t)return null;let n=t.contexts.get(e);if(!n){let r=u[Math.floor(e/2**20)],i=t.senders.get(e>>8&d);if(r===void 0||i===void 0)return null;let a=t.baseKey.then(t=>s.derive(t,e));n={origin:{participant:i,source:r},key:a,window:new l},t.contexts.set(e,n)}return n}async encrypt(e,t,n){let r=typeof this.sendMode==`number`?this.epochs.get(this.sendMode%256):void 0;if(!r||r.epoch!==this.sendMode||r.ownLeaf>d)return null;let i=u.indexOf(e)<<20|r.ownLeaf<<8|r.epoch%256,a=this.findContext(i);if(!a)return null;let o=this.counters.get(i)??0;return this.counters.set(i,o+1),(await a.key).encrypt(o,t,n)}};function p(e){let t=[];for(let n=0;n<e.length;){let r=e[n++],i=e.subarray(n,r&4?++n:n),a=e.length-n;if(r&2){a=0;for(let t=0,r=!0;r;t++){let i=e[n++];if(i===void 0||t===4)return[];a|=(i&127)<<7*t,r=i>127}}if(a<0||n+a>e.length)return[];t.push({type:r>>3&15,extension:i,payload:e.subarray(n,n+a)}),n+=a}return t}function m({type:e,extension:t,payload:n}){let r=[e<<3|(t.length?4:0)|2,...t],i=n.length;for(;i>127;i>>=7)r.push(i&127|128);return r.push(i),[r,n]}let h={id:5,split(t){let n=p(t),r=n.at(-1);if(!r)return null;let i=n.find(e=>e.type===1);return{plaintext:t,wrap:t=>e([...i?m(i):[],...m({type:6,extension:r.extension,payload:t})])}},extract:e=>p(e).filter(e=>e.type===6).map(e=>({ciphertext:e.payload}))},g=[0,0,0,1];function _(e,t){for(let n=e.indexOf(1,t+2);n>=0;n=e.indexOf(1,n+1))if(e[n-1]===0&&e[n-2]===0)return n+1;return-1}function v(e){let t=[];for(let n=_(e,0);n>=0;){let r=_(e,n),i=r<0?e.length:r-3;for(;i>n&&e[i-1]===0;)i--;let a=e.subarray(n,i),o=(a[0]??0)&31;if(o===1||o===5)return{parameterSets:t,slice:a};(o===7||o===8)&&t.push(a),n=r}return null}function y(e){let t=0;for(let n=1;n<=4;n++)t=t<<8|(e[n]??0);let n=0;for(let e=0;e<3;e++){if(n>=32)return 0;n+=2*Math.clz32(t<<n)+1}let r=1+Math.ceil(n/8);return n>32||r>e.length?0:r}function b(e){let t=[],n=0;for(let r=e.indexOf(0);r>=0;r=e.indexOf(0,r+1))e[r+1]!==0||(e[r+2]??4)>3||(t.push(e.subarray(n,r+2),Uint8Array.of(3)),n=++r+1);return t.push(e.subarray(n)),t}function x(t){let n=[],r=0;for(let e=t.indexOf(3,2);e>=0;e=t.indexOf(3,e+1))t[e-1]===0&&t[e-2]===0&&(n.push(t.subarray(r,e)),r=e+1);return r===0?t:e([...n,t.subarray(r)])}let S={id:4,split(t){let n=v(t),r=n?y(n.slice):0;return!n||r===0?null:{plaintext:t,wrap:t=>e([...n.parameterSets.flatMap(e=>[g,e]),g,...b(e([n.slice.subarray(0,r),t,[128]]))])}},extract(e){let t=v(e);if(!t)return[];let n=x(t.slice),r=y(n);return r>0&&n.at(-1)===128?[{ciphertext:n.subarray(r,-1)}]:[]}};function C(e){return{id:e,split:e=>({plaintext:e,wrap:e=>e}),extract:e=>[{ciphertext:e}]}}function w(e){let t=(e[0]??0)&1?1:10;return e.length<t?null:e.subarray(0,t)}let T={opus:C(1),vp8:{id:2,split(t){let n=w(t);return n&&{prefix:n,plaintext:t.subarray(n.length),wrap:t=>e([n,t])}},extract(e){let t=w(e);return t?[{prefix:t,ciphertext:e.subarray(t.length)}]:[]}},vp9:C(3),h264:S,av1:h};function E(t,n){return e([[t.id],n??[]])}let D=/* @__PURE__ */ new Map([[`audio/opus`,`opus`],[`audio/red`,`red`],[`video/vp8`,`vp8`],[`video/vp9`,`vp9`],[`video/h264`,`h264`],[`video/av1`,`av1`]]);function O(e,t){let n=D.get(e?.toLowerCase()??``)??null;return n===`opus`&&t===63?`red`:n}var k=class{request;interrupted=!1;requestedAt=-1/0;constructor(e){this.request=e}noteDropped(e){e.type!==`audio`&&(this.interrupted=!0)}checkDecodable(e){if(e.type!==`delta`&&(this.interrupted=!1),!this.interrupted)return!0;let t=performance.now();return t-this.requestedAt>=500&&(this.requestedAt=t,this.request()),!1}};let A=1023;function j(e){let t=0;for(;e[4*t]===239;)t++;if(e[4*t]!==111||t>32)return null;let n=[],r=4*t+1;for(let i=0;i<t;i++){let t=e[4*i+1]<<16|e[4*i+2]<<8|e[4*i+3],a=r+(t&A);if(a>e.length)return null;n.push({offset:t>>10,data:e.subarray(r,a)}),r=a}return{redundant:n,primary:e.subarray(r)}}function M({redundant:t,primary:n}){let r=t.filter(({data:e})=>e.length<=A);return e([r.flatMap(({offset:e,data:t})=>{let n=e<<10|t.length;return[239,n>>16,n>>8&255,n&255]}),[111],...r.map(({data:e})=>e),n])}let N={kind:`forged`},P={kind:`undecryptable`},F=()=>({decrypted:0,plaintext:0,forged:0,replayed:0,undecryptable:0}),I=(e,t)=>e.participant===t.participant&&e.source===t.source,L=0;var R=class{ring;mid;slot=L++;recovery;counts=F();origin=null;keyFrameRepeatedAt=-1/0;constructor(e,t,n){this.ring=e,this.mid=t,this.recovery=new k(n)}async process(e){if(e.data.length===0)return null;let t={slot:this.slot,rtpTimestamp:e.rtpTimestamp,time:performance.now()},n=await this.decryptFrame(e,t);if(n.kind===`repeat`)return this.classifyRepeat(e,t,n.first),null;let r=e.data;if(n.kind===`decrypted`)this.counts.decrypted++,this.origin=n.origin,r=n.data;else if(this.ring.acceptsPlaintext)this.counts.plaintext++;else return this.counts[n.kind]++,this.recovery.noteDropped(e),null;return this.recovery.checkDecodable(e)?r:null}takeReport(){if(Object.values(this.counts).every(e=>e===0))return null;let e={mid:this.mid,origin:this.origin,...this.counts};return this.counts=F(),this.origin=null,e}classifyRepeat(e,t,n){if(n?.slot===t.slot&&n.rtpTimestamp===t.rtpTimestamp)return;this.recovery.noteDropped(e);let r=n!==void 0&&t.time-n.time<=2e3;r&&e.type===`key`&&(this.keyFrameRepeatedAt=t.time);let i=t.time-this.keyFrameRepeatedAt<=2e3;(!r||n.slot===t.slot&&!i)&&this.counts.replayed++}async decryptFrame({codec:t,data:n},r){if(t===null)return P;if(t===`red`)return this.decryptRED(n,r);let i=T[t],a=P;for(let t of i.extract(n)){let n=await this.decryptUnit(i,t,r);if(n.kind!==`decrypted`)return n;if(a.kind!==`decrypted`)a=n;else if(I(a.origin,n.origin))a={...n,data:e([a.data,n.data])};else return N}return a}async decryptRED(e,t){let n=j(e);if(!n)return P;let r=await this.decryptUnit(T.opus,{ciphertext:n.primary},t);if(r.kind!==`decrypted`)return r;let i=[];for(let{offset:e,data:o}of n.redundant){let n=a(o),s=n&&this.ring.findContext(n.kid);if(!s||!I(s.origin,r.origin)||!s.window.isFresh(n.counter))continue;let c=await this.decryptUnit(T.opus,{ciphertext:o},{...t,rtpTimestamp:t.rtpTimestamp-e>>>0});c.kind===`decrypted`?i.push({offset:e,data:c.data}):c.kind===`forged`&&this.counts.forged++}return{...r,data:M({redundant:i,primary:r.data})}}async decryptUnit(t,{ciphertext:n,prefix:r},i){let o=a(n),s=o&&this.ring.findContext(o.kid);if(!s)return P;let c=await(await s.key).decrypt(o,E(t,r),n);return c?s.window.accept(o.counter,i)?{kind:`decrypted`,origin:s.origin,data:r?e([r,c]):c}:{kind:`repeat`,first:s.window.findArrival(o.counter)}:N}};async function z(){let e=new TextEncoder().encode(`IETF SFrame WG`),t=new TextEncoder().encode(`draft-ietf-sframe-enc`),r=n(`9901234567b7412c2513a1b66dbb48841bbaf17f598751176ad847681a69c6d0b091c07018ce4adb34eb`),i=await s.derive(await o(n(`000102030405060708090a0b0c0d0e0f`)),291),c=a(r);return c!==null&&(await i.encrypt(17767,e,t)).join()===r.join()&&(await i.decrypt(c,e,r))?.join()===t.join()&&await i.decrypt(c,t,r)===null}var B=class{ring;recovery;sentBlocks=[];constructor(e,t){this.ring=e,this.recovery=new k(t)}async process(e,t){if(e.data.length===0)return null;let n=this.ring.sendMode===`plaintext`?e.data:await this.encryptFrame(e,t);return n?this.recovery.checkDecodable(e):this.recovery.noteDropped(e),n}async encryptFrame(e,t){return e.codec===null?null:e.codec===`red`?this.encryptRED(e,t):this.encryptWithLayout(T[e.codec],e.data,t)}async encryptWithLayout(e,t,n){let r=e.split(t);if(!r)return null;let i=await this.ring.encrypt(n,E(e,r.prefix),r.plaintext);return i&&r.wrap(i)}async encryptRED({data:e,rtpTimestamp:t},n){let r=j(e);if(!r?.primary.length)return null;let i=await this.encryptWithLayout(T.opus,r.primary,n);if(!i)return null;let a=r.redundant.flatMap(({offset:e})=>{let n=this.sentBlocks.findLast(n=>n.rtpTimestamp===t-e>>>0);return n?[{offset:e,data:n.data}]:[]});return this.sentBlocks.push({rtpTimestamp:t,data:i})>16&&this.sentBlocks.shift(),M({redundant:a,primary:i})}};let V=self,H=new f,U=/* @__PURE__ */ new Set,W=/* @__PURE__ */ new Map;function G(e){let{mimeType:t,payloadType:n,rtpTimestamp:r}=e.getMetadata();return{data:new Uint8Array(e.data),codec:O(t,n),type:`type`in e?e.type===`key`?`key`:`delta`:`audio`,rtpTimestamp:r??e.timestamp}}async function K({readable:e,writable:t},n){let r=e.getReader(),i=t.getWriter();for(;;){let e=(await r.read().catch(()=>null))?.value;if(!e)return;let t=await n(G(e));t&&(e.data=t.buffer,i.write(e).catch(()=>void 0))}}async function q(e){let{options:t}=e;if(`mid`in t){let n=new R(H,t.mid,()=>void e.sendKeyFrameRequest?.().catch(()=>void 0));U.add(n),await K(e,e=>n.process(e)),U.delete(n);return}let n=new B(H,()=>{let n=()=>V.postMessage({type:`keyFrameNeeded`,sender:t.sender});e.generateKeyFrame?e.generateKeyFrame().catch(n):n()});await K(e,e=>n.process(e,W.get(t.sender)??t.source))}V.onrtctransform=({transformer:e})=>{q(e).catch(e=>V.postMessage({type:`failed`,reason:String(e)}))},V.onmessage=({data:e})=>{switch(e.type){case`addEpoch`:H.addEpoch(e.keys);break;case`setSendMode`:H.sendMode=e.mode;break;case`acceptPlaintext`:H.acceptsPlaintext=e.accept;break;case`setSource`:W.set(e.sender,e.source);break;case`selfTest`:z().catch(()=>!1).then(e=>V.postMessage({type:`selfTested`,passed:e}))}V.postMessage({type:`done`})},setInterval(()=>{V.postMessage({type:`report`,slots:[...U].flatMap(e=>e.takeReport()??[])})},1e3)})();", _r = typeof self < "u" && self.Blob && new Blob(["(self.URL || self.webkitURL).revokeObjectURL(self.location.href);", gr], { type: "text/javascript;charset=utf-8" });
function vr(e) {
	let t;
	try {
		if (t = _r && (self.URL || self.webkitURL).createObjectURL(_r), !t) throw "";
		let n = new Worker(t, { name: e?.name });
		return n.addEventListener("error", () => {
			(self.URL || self.webkitURL).revokeObjectURL(t);
		}), n;
	} catch {
		return new Worker("data:text/javascript;charset=utf-8," + encodeURIComponent(gr), { name: e?.name });
	}
}
// src/e2ee/transform.ts
var yr = 1e4, br = { encodedInsertableStreams: !0 };
function xr(e) {
	return new Cr(e);
}
async function Sr() {
	if (typeof RTCRtpScriptTransform != "function") return !1;
	let e;
	try {
		e = new vr();
	} catch {
		return !1;
	}
	let t, n = await new Promise((n) => {
		t = setTimeout(() => n(!1), yr), e.onerror = () => n(!1), e.onmessage = ({ data: e }) => {
			e.type === "selfTested" && n(e.passed);
		}, e.postMessage({ type: "selfTest" });
	});
	return clearTimeout(t), e.terminate(), n;
}
var Cr = class {
	hooks;
	worker = new vr();
	senders = [];
	receivers = /* @__PURE__ */ new WeakSet();
	pending = [];
	closed = !1;
	constructor(e) {
		this.hooks = e, this.worker.onmessage = ({ data: e }) => this.handleEvent(e), this.worker.onerror = (e) => this.fail(e.message || "the frame worker did not start");
	}
	attachSender(e, t) {
		let n = this.senders.indexOf(e);
		n >= 0 ? this.sendCommand({
			type: "setSource",
			sender: n,
			source: t
		}) : (e.transform = this.createTransform({
			sender: this.senders.length,
			source: t
		}), this.senders.push(e));
	}
	attachReceiver(e, t) {
		this.receivers.has(e) || (e.transform = this.createTransform({ mid: t }), this.receivers.add(e));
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
	acceptPlaintext(e) {
		return this.sendCommand({
			type: "acceptPlaintext",
			accept: e
		});
	}
	close() {
		this.closed = !0, this.worker.terminate();
		for (let e of this.pending.splice(0)) e();
	}
	createTransform(e) {
		return new RTCRtpScriptTransform(this.worker, e);
	}
	sendCommand(e, t = []) {
		return this.closed ? Promise.resolve() : new Promise((n) => {
			this.worker.postMessage(e, t), this.pending.push(n);
		});
	}
	handleEvent(e) {
		this.closed || (e.type === "done" ? this.pending.shift()?.() : e.type === "report" ? this.hooks.report(e.slots) : e.type === "failed" ? this.fail(e.reason) : e.type === "keyFrameNeeded" && wr(this.senders[e.sender]).catch(() => void 0));
	}
	fail(e) {
		this.closed || (this.close(), this.hooks.failed(e));
	}
};
async function wr(e) {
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
function A(e, t) {
	return (n, r) => {
		let i = e(n, r);
		if (i !== void 0) {
			let [e, n] = i, r = t(e);
			return r === void 0 ? void 0 : [r, n];
		}
	};
}
function j(e, t) {
	return Er(e, t, (e, t) => t);
}
function Tr(e, t) {
	return (n, r) => e(n, r) || t(n, r);
}
function Er(e, t, n) {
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
function Dr(e) {
	return () => [e, 0];
}
function Or() {
	return () => void 0;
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
function kr(e) {
	return (t) => P(e, (e) => e)(t);
}
var Ar = [0, () => {}], jr = (e) => [1, (t, n) => {
	new DataView(n).setUint8(t, e);
}], Mr = (e, t) => {
	let n = e.at(t);
	return n === void 0 ? void 0 : [n, 1];
}, F = (e) => [2, (t, n) => {
	new DataView(n).setUint16(t, e);
}], I = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint16(t), 2];
	} catch {
		return;
	}
}, L = (e) => [4, (t, n) => {
	new DataView(n).setUint32(t, e);
}], R = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getUint32(t), 4];
	} catch {
		return;
	}
}, Nr = (e) => [8, (t, n) => {
	new DataView(n).setBigUint64(t, e);
}], Pr = (e, t) => {
	let n = new DataView(e.buffer, e.byteOffset, e.byteLength);
	try {
		return [n.getBigUint64(t), 8];
	} catch {
		return;
	}
}, z = (e) => {
	let [t, n] = Fr(e.length);
	return [t + e.length, (r, i) => {
		n(r, i), new Uint8Array(i).set(e, r + t);
	}];
};
function Fr(e) {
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
	throw new T("Length too large to encode (max is 2^30 - 1)");
}
function Ir(e, t = 0) {
	if (t >= e.length) throw new T("Offset beyond buffer");
	let n = e[t], r = n >> 6;
	if (r === 0) return {
		length: n & 63,
		lengthFieldSize: 1
	};
	if (r === 1) {
		if (t + 2 > e.length) throw new T("Incomplete 2-byte length");
		return {
			length: (n & 63) << 8 | e[t + 1],
			lengthFieldSize: 2
		};
	}
	if (r === 2) {
		if (t + 4 > e.length) throw new T("Incomplete 4-byte length");
		return {
			length: (n & 63) << 24 | e[t + 1] << 16 | e[t + 2] << 8 | e[t + 3],
			lengthFieldSize: 4
		};
	}
	throw new T("8-byte length not supported in this implementation");
}
var B = (e, t) => {
	if (t >= e.length) throw new T("Offset beyond buffer");
	let { length: n, lengthFieldSize: r } = Ir(e, t), i = r + n;
	if (t + i > e.length) throw new T("Data length exceeds buffer");
	return [e.subarray(t + r, t + i), i];
};
function V(e) {
	return (t) => {
		let n = 0, r = (e, t) => {};
		for (let i = 0; i < t.length; i++) {
			let [a, o] = e(t[i]), s = r, c = n;
			r = (e, t) => {
				s(e, t), o(e + c, t);
			}, n += a;
		}
		let [i, a] = Fr(n);
		return [i + n, (e, t) => {
			a(e, t), r(e + i, t);
		}];
	};
}
function H(e) {
	return (t, n) => {
		let r = B(t, n);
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
function Lr(e) {
	return P([V(P([N(z, _n), e], ([e, t]) => [e, t]))], (e) => [Object.entries(e)]);
}
function Rr(e) {
	return O(H(k([O(B, gn), e], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}
function zr(e, t) {
	return N(V(P([e, t], ([e, t]) => [e, t])), (e) => Object.entries(e).map(([e, t]) => [Number(e), t]));
}
function Br(e, t) {
	return O(H(k([e, t], (e, t) => [e, t])), (e) => {
		let t = {};
		for (let [n, r] of e) t[n] = r;
		return t;
	});
}
function Vr(e) {
	return N(V(P([Nr, e], ([e, t]) => [e, t])), (e) => Array.from(e.entries()));
}
function Hr(e) {
	return O(H(k([Pr, e], (e, t) => [e, t])), (e) => new Map(e));
}
// node_modules/ts-mls/dist/src/crypto/hash.js
function Ur(e, t, n) {
	return n.digest(Wr(e, t));
}
function Wr(e, t) {
	let n = new TextEncoder().encode(e);
	return M(kr([z, z]))([n, t]);
}
// node_modules/ts-mls/dist/src/codec/optional.js
function Gr(e) {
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
function Kr(e) {
	return (t, n) => {
		if (Mr(t, n)?.[0] == 1) {
			let r = e(t, n + 1);
			return r === void 0 ? void 0 : [r[0], r[1] + 1];
		}
		return [void 0, 1];
	};
}
// node_modules/ts-mls/dist/src/util/enumHelpers.js
function U(e) {
	return (t) => Object.values(e).includes(t) ? qr(e)[t] : void 0;
}
function qr(e) {
	return Object.entries(e).reduce((e, [t, n]) => ({
		...e,
		[n]: t
	}), {});
}
function Jr(e) {
	return (t) => {
		let n = U(e)(t);
		return n === void 0 ? t.toString() : n;
	};
}
function Yr(e) {
	return (t) => {
		let n = e[t];
		return n === void 0 ? Number(t) : n;
	};
}
// node_modules/ts-mls/dist/src/crypto/ciphersuite.js
var Xr = {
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
}, Zr = N(F, Yr(Xr)), Qr = A(I, Jr(Xr)), $r = {
	application_id: 1,
	ratchet_tree: 2,
	required_capabilities: 3,
	external_pub: 4,
	external_senders: 5
}, ei = N(F, (e) => $r[e]), ti = A(I, U($r));
// node_modules/ts-mls/dist/src/util/constantTimeCompare.js
function W(e, t) {
	if (e.length !== t.length) return !1;
	let n = 0;
	for (let r = 0; r < e.length; r++) n |= e[r] ^ t[r];
	return n === 0;
}
// node_modules/ts-mls/dist/src/extension.js
var ni = (e) => typeof e == "number" ? F(e) : ei(e), ri = Tr(ti, I), ii = P([ni, z], (e) => [e.extensionType, e.extensionData]), ai = k([ri, B], (e, t) => ({
	extensionType: e,
	extensionData: t
}));
function oi(e, t) {
	return e.extensionType === t.extensionType && W(e.extensionData, t.extensionData);
}
function si(e, t) {
	return e.length === t.length && e.every((e, n) => oi(e, t[n]));
}
function ci(e, t) {
	return e.filter((e) => !li(e.extensionType)).every((e) => t.extensions.includes(ui(e.extensionType)));
}
function li(e) {
	return typeof e != "number";
}
function ui(e) {
	return typeof e == "number" ? e : $r[e];
}
// node_modules/ts-mls/dist/src/crypto/signature.js
async function di(e, t, n, r) {
	return r.sign(e, M(kr([z, z]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
async function fi(e, t, n, r, i) {
	return i.verify(e, M(kr([z, z]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), r);
}
// node_modules/ts-mls/dist/src/protocolVersion.js
var pi = { mls10: 1 }, mi = N(F, (e) => pi[e]), hi = A(I, U(pi)), gi = {
	basic: 1,
	x509: 2
}, _i = N(F, Yr(gi)), vi = A(I, Jr(gi)), yi = P([
	V(mi),
	V(Zr),
	V(F),
	V(F),
	V(_i)
], (e) => [
	e.versions,
	e.ciphersuites,
	e.extensions,
	e.proposals,
	e.credentials
]), bi = k([
	H(hi),
	H(Qr),
	H(I),
	H(I),
	H(vi)
], (e, t, n, r, i) => ({
	versions: e,
	ciphersuites: t,
	extensions: n,
	proposals: r,
	credentials: i
})), xi = P([_i, z], (e) => [e.credentialType, e.identity]), Si = P([_i, V(z)], (e) => [e.credentialType, e.certificates]), Ci = P([_i, z], (e) => [e.credentialType, e.data]), wi = (e) => {
	switch (e.credentialType) {
		case "basic": return xi(e);
		case "x509": return Si(e);
		default: return Ci(e);
	}
}, Ti = O(B, (e) => ({
	credentialType: "basic",
	identity: e
})), Ei = O(H(B), (e) => ({
	credentialType: "x509",
	certificates: e
})), Di = j(vi, (e) => {
	switch (e) {
		case "basic": return Ti;
		case "x509": return Ei;
	}
}), Oi = {
	key_package: 1,
	update: 2,
	commit: 3
}, ki = N(jr, (e) => Oi[e]), Ai = A(Mr, U(Oi)), ji = P([Nr, Nr], (e) => [e.notBefore, e.notAfter]), Mi = k([Pr, Pr], (e, t) => ({
	notBefore: e,
	notAfter: t
})), Ni = {
	notBefore: 0n,
	notAfter: 9223372036854775807n
}, Pi = P([
	z,
	z,
	wi,
	yi
], (e) => [
	e.hpkePublicKey,
	e.signaturePublicKey,
	e.credential,
	e.capabilities
]), Fi = k([
	B,
	B,
	Di,
	bi
], (e, t, n, r) => ({
	hpkePublicKey: e,
	signaturePublicKey: t,
	credential: n,
	capabilities: r
})), Ii = P([
	ki,
	ji,
	V(ii)
], (e) => [
	"key_package",
	e.lifetime,
	e.extensions
]), Li = P([ki, V(ii)], (e) => [e.leafNodeSource, e.extensions]), Ri = P([
	ki,
	z,
	V(ii)
], (e) => [
	e.leafNodeSource,
	e.parentHash,
	e.extensions
]), zi = (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return Ii(e);
		case "update": return Li(e);
		case "commit": return Ri(e);
	}
}, Bi = k([Mi, H(ai)], (e, t) => ({
	leafNodeSource: "key_package",
	lifetime: e,
	extensions: t
})), Vi = O(H(ai), (e) => ({
	leafNodeSource: "update",
	extensions: e
})), Hi = k([B, H(ai)], (e, t) => ({
	leafNodeSource: "commit",
	parentHash: e,
	extensions: t
})), Ui = j(Ai, (e) => {
	switch (e) {
		case "key_package": return Bi;
		case "update": return Vi;
		case "commit": return Hi;
	}
}), Wi = P([
	Li,
	z,
	L
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), Gi = P([
	Ri,
	z,
	L
], (e) => [
	e,
	e.groupId,
	e.leafIndex
]), Ki = (e) => {
	switch (e.leafNodeSource) {
		case "key_package": return Ii(e);
		case "update": return Wi(e);
		case "commit": return Gi(e);
	}
}, qi = k([
	Vi,
	B,
	R
], (e, t, n) => ({
	...e,
	groupId: t,
	leafIndex: n
})), Ji = k([
	Hi,
	B,
	R
], (e, t, n) => ({
	...e,
	groupId: t,
	leafIndex: n
}));
j(Ai, (e) => {
	switch (e) {
		case "key_package": return Bi;
		case "update": return qi;
		case "commit": return Ji;
	}
});
var Yi = P([Pi, Ki], (e) => [e, e]), Xi = P([
	Pi,
	zi,
	z
], (e) => [
	e,
	e,
	e.signature
]), Zi = k([
	Fi,
	Ui,
	B
], (e, t, n) => ({
	...e,
	...t,
	signature: n
})), Qi = A(Zi, (e) => e.leafNodeSource === "key_package" ? e : void 0), $i = A(Zi, (e) => e.leafNodeSource === "commit" ? e : void 0), ea = A(Zi, (e) => e.leafNodeSource === "update" ? e : void 0);
function ta(e, t, n) {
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
async function na(e, t, n) {
	return {
		...e,
		signature: await di(t, "LeafNodeTBS", M(Yi)(e), n)
	};
}
async function ra(e, t, n) {
	return {
		...e,
		signature: await di(t, "LeafNodeTBS", M(Yi)(e), n)
	};
}
function ia(e, t, n, r) {
	return fi(e.signaturePublicKey, "LeafNodeTBS", M(Yi)(ta(e, t, n)), e.signature, r);
}
function aa(e, t) {
	return fi(e.signaturePublicKey, "LeafNodeTBS", M(Yi)(e), e.signature, t);
}
// node_modules/ts-mls/dist/src/keyPackage.js
var oa = P([
	mi,
	Zr,
	z,
	Xi,
	V(ii)
], (e) => [
	e.version,
	e.cipherSuite,
	e.initKey,
	e.leafNode,
	e.extensions
]), sa = k([
	hi,
	Qr,
	B,
	Qi,
	H(ai)
], (e, t, n, r, i) => ({
	version: e,
	cipherSuite: t,
	initKey: n,
	leafNode: r,
	extensions: i
})), ca = P([oa, z], (e) => [e, e.signature]), la = k([sa, B], (e, t) => ({
	...e,
	signature: t
}));
async function ua(e, t, n) {
	return {
		...e,
		signature: await di(t, "KeyPackageTBS", M(oa)(e), n)
	};
}
async function da(e, t) {
	return fi(e.leafNode.signaturePublicKey, "KeyPackageTBS", M(oa)(e), e.signature, t);
}
function fa(e, t) {
	return Ur("MLS 1.0 KeyPackage Reference", M(ca)(e), t);
}
async function pa(e, t, n, r, i, a, o) {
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
		publicPackage: await ua({
			version: "mls10",
			cipherSuite: a.name,
			initKey: await a.hpke.exportPublicKey(s.publicKey),
			leafNode: await ra(u, i.signKey, a.signature),
			extensions: r
		}, i.signKey, a.signature),
		privatePackage: l
	};
}
// node_modules/ts-mls/dist/src/crypto/kdf.js
function G(e, t, n, r, i) {
	return i.expand(e, M(kr([
		F,
		z,
		z
	]))([
		r,
		new TextEncoder().encode(`MLS 1.0 ${t}`),
		n
	]), r);
}
async function K(e, t, n) {
	return G(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n);
}
async function ma(e, t, n, r, i) {
	return G(e, t, M(L)(n), r, i);
}
// node_modules/ts-mls/dist/src/presharedkey.js
var ha = {
	external: 1,
	resumption: 2
}, ga = N(jr, (e) => ha[e]), _a = A(Mr, U(ha)), va = {
	application: 1,
	reinit: 2,
	branch: 3
}, ya = N(jr, (e) => va[e]), ba = A(Mr, U(va)), xa = P([ga, z], (e) => [e.psktype, e.pskId]), Sa = P([
	ga,
	ya,
	z,
	Nr
], (e) => [
	e.psktype,
	e.usage,
	e.pskGroupId,
	e.pskEpoch
]), Ca = k([
	ba,
	B,
	Pr
], (e, t, n) => ({
	usage: e,
	pskGroupId: t,
	pskEpoch: n
})), wa = (e) => {
	switch (e.psktype) {
		case "external": return xa(e);
		case "resumption": return Sa(e);
	}
}, Ta = j(_a, (e) => {
	switch (e) {
		case "external": return O(B, (t) => ({
			psktype: e,
			pskId: t
		}));
		case "resumption": return O(Ca, (t) => ({
			psktype: e,
			...t
		}));
	}
}), Ea = P([wa, z], (e) => [e, e.pskNonce]), Da = k([Ta, B], (e, t) => ({
	...e,
	pskNonce: t
})), Oa = P([
	Ea,
	F,
	F
], (e) => [
	e.id,
	e.index,
	e.count
]);
async function ka(e, t, n, r, i, a) {
	let o = new Uint8Array(a.kdf.size);
	return a.kdf.extract(await G(await a.kdf.extract(o, n), "derived psk", M(Oa)({
		id: t,
		index: r,
		count: i
	}), a.kdf.size, a.kdf), e);
}
// node_modules/ts-mls/dist/src/defaultProposalType.js
var Aa = {
	add: 1,
	update: 2,
	remove: 3,
	psk: 4,
	reinit: 5,
	external_init: 6,
	group_context_extensions: 7
}, ja = N(F, (e) => Aa[e]), Ma = A(I, U(Aa)), Na = N(ca, (e) => e.keyPackage), Pa = O(la, (e) => ({ keyPackage: e })), Fa = N(Xi, (e) => e.leafNode), Ia = O(ea, (e) => ({ leafNode: e })), La = N(L, (e) => e.removed), Ra = O(R, (e) => ({ removed: e })), za = N(Ea, (e) => e.preSharedKeyId), Ba = O(Da, (e) => ({ preSharedKeyId: e })), Va = P([
	z,
	mi,
	Zr,
	V(ii)
], (e) => [
	e.groupId,
	e.version,
	e.cipherSuite,
	e.extensions
]), Ha = k([
	B,
	hi,
	Qr,
	H(ai)
], (e, t, n, r) => ({
	groupId: e,
	version: t,
	cipherSuite: n,
	extensions: r
})), Ua = N(z, (e) => e.kemOutput), Wa = O(B, (e) => ({ kemOutput: e })), Ga = N(V(ii), (e) => e.extensions), Ka = O(H(ai), (e) => ({ extensions: e })), qa = P([ja, Na], (e) => [e.proposalType, e.add]), Ja = P([ja, Fa], (e) => [e.proposalType, e.update]), Ya = P([ja, La], (e) => [e.proposalType, e.remove]), Xa = P([ja, za], (e) => [e.proposalType, e.psk]), Za = P([ja, Va], (e) => [e.proposalType, e.reinit]), Qa = P([ja, Ua], (e) => [e.proposalType, e.externalInit]), $a = P([ja, Ga], (e) => [e.proposalType, e.groupContextExtensions]), eo = P([F, z], (e) => [e.proposalType, e.proposalData]), to = (e) => {
	switch (e.proposalType) {
		case "add": return qa(e);
		case "update": return Ja(e);
		case "remove": return Ya(e);
		case "psk": return Xa(e);
		case "reinit": return Za(e);
		case "external_init": return Qa(e);
		case "group_context_extensions": return $a(e);
		default: return eo(e);
	}
}, no = O(Pa, (e) => ({
	proposalType: "add",
	add: e
})), ro = O(Ia, (e) => ({
	proposalType: "update",
	update: e
})), io = O(Ra, (e) => ({
	proposalType: "remove",
	remove: e
})), ao = O(Ba, (e) => ({
	proposalType: "psk",
	psk: e
})), oo = O(Ha, (e) => ({
	proposalType: "reinit",
	reinit: e
})), so = O(Wa, (e) => ({
	proposalType: "external_init",
	externalInit: e
})), co = O(Ka, (e) => ({
	proposalType: "group_context_extensions",
	groupContextExtensions: e
}));
function lo(e) {
	return O(B, (t) => ({
		proposalType: e,
		proposalData: t
	}));
}
var uo = Tr(j(Ma, (e) => {
	switch (e) {
		case "add": return no;
		case "update": return ro;
		case "remove": return io;
		case "psk": return ao;
		case "reinit": return oo;
		case "external_init": return so;
		case "group_context_extensions": return co;
	}
}), j(I, (e) => lo(e))), fo = {
	proposal: 1,
	reference: 2
}, po = N(jr, (e) => fo[e]), mo = A(Mr, U(fo)), ho = P([po, to], (e) => [e.proposalOrRefType, e.proposal]), go = P([po, z], (e) => [e.proposalOrRefType, e.reference]), _o = (e) => {
	switch (e.proposalOrRefType) {
		case "proposal": return ho(e);
		case "reference": return go(e);
	}
}, vo = j(mo, (e) => {
	switch (e) {
		case "proposal": return O(uo, (t) => ({
			proposalOrRefType: e,
			proposal: t
		}));
		case "reference": return O(B, (t) => ({
			proposalOrRefType: e,
			reference: t
		}));
	}
});
// node_modules/ts-mls/dist/src/crypto/hpke.js
function yo(e, t, n, r, i) {
	return i.seal(e, r, M(kr([z, z]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]), /* @__PURE__ */ new Uint8Array());
}
function bo(e, t, n, r, i, a) {
	return a.open(e, r, i, M(kr([z, z]))([new TextEncoder().encode(`MLS 1.0 ${t}`), n]));
}
// node_modules/ts-mls/dist/src/groupContext.js
var xo = P([
	mi,
	Zr,
	z,
	Nr,
	z,
	z,
	V(ii)
], (e) => [
	e.version,
	e.cipherSuite,
	e.groupId,
	e.epoch,
	e.treeHash,
	e.confirmedTranscriptHash,
	e.extensions
]), So = k([
	hi,
	Qr,
	B,
	Pr,
	B,
	B,
	H(ai)
], (e, t, n, r, i, a, o) => ({
	version: e,
	cipherSuite: t,
	groupId: n,
	epoch: r,
	treeHash: i,
	confirmedTranscriptHash: a,
	extensions: o
}));
async function Co(e, t, n, r) {
	let i = r === void 0 ? new Uint8Array(n.size) : r;
	return G(await n.extract(t, i), "epoch", M(xo)(e), n.size, n);
}
async function wo(e, t, n, r) {
	return G(await r.extract(t, n), "joiner", M(xo)(e), r.size, r);
}
// node_modules/ts-mls/dist/src/nodeType.js
var To = {
	leaf: 1,
	parent: 2
}, Eo = N(jr, (e) => To[e]), Do = A(Mr, U(To)), Oo = P([
	z,
	z,
	V(L)
], (e) => [
	e.hpkePublicKey,
	e.parentHash,
	e.unmergedLeaves
]), ko = k([
	B,
	B,
	H(R)
], (e, t, n) => ({
	hpkePublicKey: e,
	parentHash: t,
	unmergedLeaves: n
}));
// node_modules/ts-mls/dist/src/treemath.js
function q(e) {
	return e;
}
function J(e) {
	return e;
}
function Ao(e) {
	if (e === 0) return 0;
	let t = 0;
	for (; e >> t > 0;) t++;
	return t - 1;
}
function jo(e) {
	if (!(e & 1)) return 0;
	let t = 0;
	for (; (e >> t & 1) == 1;) t++;
	return t;
}
function Mo(e) {
	return e % 2 == 0;
}
function Y(e) {
	return q(e * 2);
}
function X(e) {
	return J(e / 2);
}
function Z(e) {
	return e == 0 ? 0 : (e - 1) / 2 + 1;
}
function No(e) {
	return e === 0 ? 0 : 2 * (e - 1) + 1;
}
function Po(e) {
	return q((1 << Ao(e)) - 1);
}
function Q(e) {
	return Po(No(e));
}
function Fo(e) {
	let t = jo(e);
	if (t === 0) throw new E("leaf node has no children");
	return q(e ^ 1 << t - 1);
}
function Io(e) {
	let t = jo(e);
	if (t === 0) throw new E("leaf node has no children");
	return q(e ^ 3 << t - 1);
}
function Lo(e, t) {
	if (e === Q(t)) throw new E("root node has no parent");
	let n = jo(e), r = e >> n + 1 & 1;
	return q((e | 1 << n) ^ r << n + 1);
}
function Ro(e, t) {
	let n = Lo(e, t);
	return e < n ? Io(n) : Fo(n);
}
function zo(e, t) {
	let n = Q(t);
	if (e === n) return [];
	let r = [];
	for (; e !== n;) e = Lo(e, t), r.push(e);
	return r;
}
function Bo(e, t) {
	if (e === Q(t)) return [];
	let n = zo(e, t);
	return n.unshift(e), n.pop(), n.map((e) => Ro(e, t));
}
function Vo(e, t, n) {
	return zo(e, Z(n)).includes(t);
}
// node_modules/ts-mls/dist/src/ratchetTree.js
var Ho = (e) => {
	switch (e.nodeType) {
		case "parent": return P([Eo, Oo], (e) => [e.nodeType, e.parent])(e);
		case "leaf": return P([Eo, Xi], (e) => [e.nodeType, e.leaf])(e);
	}
}, Uo = j(Do, (e) => {
	switch (e) {
		case "parent": return O(ko, (t) => ({
			nodeType: e,
			parent: t
		}));
		case "leaf": return O(Zi, (t) => ({
			nodeType: e,
			leaf: t
		}));
	}
});
function Wo(e) {
	switch (e.nodeType) {
		case "parent": return e.parent.hpkePublicKey;
		case "leaf": return e.leaf.hpkePublicKey;
	}
}
function Go(e) {
	if (e[e.length - 1] === void 0) throw new E("The last node in the ratchet tree must be non-blank.");
	let t = Ko(e.length), n = e.slice();
	for (; n.length < t;) n.push(void 0);
	return n;
}
function Ko(e) {
	let t = 0;
	for (; (1 << t + 1) - 1 < e;) t++;
	return (1 << t + 1) - 1;
}
function qo(e) {
	let t = e.length - 1;
	for (; t >= 0 && e[t] === void 0;) t--;
	return e.slice(0, t + 1);
}
var Jo = N(V(Gr(Ho)), qo), Yo = O(H(Kr(Uo)), Go);
function Xo(e) {
	let t = e.findIndex((e, t) => e === void 0 && Mo(q(t)));
	if (!(t < 0)) return q(t);
}
function Zo(e) {
	let t = Xo(e);
	return t === void 0 ? q(e.length + 1) : t;
}
function Qo(e, t) {
	let n = q(e.length + 1);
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
function $o(e, t) {
	let n = Xo(e);
	if (n === void 0) return Qo(e, t);
	let r = X(n), i = zo(n, Z(e.length)), a = e.slice();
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
function es(e, t, n) {
	let r = Y(n), i = zo(r, Z(e.length)), a = e.slice();
	for (let t of i) e[t] !== void 0 && (a[t] = void 0);
	return a[r] = {
		nodeType: "leaf",
		leaf: t
	}, a;
}
function ts(e, t) {
	let n = Y(t), r = zo(n, Z(e.length)), i = e.slice();
	for (let t of r) e[t] !== void 0 && (i[t] = void 0);
	return i[n] = void 0, ns(i);
}
function ns(e) {
	return Go(qo(e));
}
function rs(e, t) {
	let n = e[t];
	if (n === void 0) {
		if (Mo(t)) return [];
		let n = Fo(t), r = Io(t), i = rs(e, n), a = rs(e, r);
		return [...i, ...a];
	}
	return Mo(t) ? [t] : [t, ...(n.nodeType === "parent" ? n.parent.unmergedLeaves : []).map((e) => Y(J(e)))];
}
function is(e, t) {
	let n = Y(e), r = X(q(t.length)), i = Bo(n, r);
	return zo(n, r).filter((e, n) => rs(t, i[n]).length !== 0);
}
function as(e, t) {
	let n = Y(e), r = Z(t.length), i = Bo(n, r);
	return zo(n, r).reduce((e, n, r) => {
		let a = rs(t, i[r]);
		return a.length === 0 ? e : [...e, {
			nodeIndex: n,
			resolution: a
		}];
	}, []);
}
function os(e, t) {
	let n = e.slice();
	function r(e) {
		return t.find((t) => e === t) !== void 0;
	}
	for (let [t, i] of e.entries()) if (i !== void 0) {
		let e = q(t);
		Mo(e) && r(X(e)) ? n[t] = void 0 : i.nodeType === "parent" && (n[t] = {
			...i,
			parent: {
				...i.parent,
				unmergedLeaves: i.parent.unmergedLeaves.filter((e) => !r(e))
			}
		});
	}
	return ns(n);
}
function ss(e, t, n) {
	let r = Q(Z(e.length)), i = Y(t);
	for (; i != r;) {
		i = Lo(i, Z(e.length));
		let t = e[i];
		if (t !== void 0) {
			if (t.nodeType === "leaf") throw new E("Expected parent node");
			let e = n(i, t.parent);
			if (e !== void 0) return [e, i];
		}
	}
}
function cs(e, t) {
	return ss(e, X(t), (e, t) => e)?.[0] ?? Q(Z(e.length));
}
function ls(e, t) {
	let n = e.findIndex((e, n) => {
		if (Mo(q(n)) && e !== void 0) {
			if (e.nodeType === "parent") throw new E("Found parent node in leaf node position");
			return W(M(Xi)(e.leaf), M(Xi)(t));
		}
		return !1;
	});
	return n === -1 ? void 0 : X(q(n));
}
function us(e, t) {
	let n = e[Y(t)];
	if (n === void 0 || n.nodeType === "parent") throw new w("Unable to find leafnode for leafIndex");
	return n.leaf.signaturePublicKey;
}
// node_modules/ts-mls/dist/src/treeHash.js
var ds = P([
	Eo,
	L,
	Gr(Xi)
], (e) => [
	e.nodeType,
	e.leafIndex,
	e.leafNode
]), fs = k([R, Kr(Zi)], (e, t) => ({
	nodeType: "leaf",
	leafIndex: e,
	leafNode: t
})), ps = P([
	Eo,
	Gr(Oo),
	z,
	z
], (e) => [
	e.nodeType,
	e.parentNode,
	e.leftHash,
	e.rightHash
]), ms = k([
	Kr(ko),
	B,
	B
], (e, t, n) => ({
	nodeType: "parent",
	parentNode: e,
	leftHash: t,
	rightHash: n
}));
j(Do, (e) => {
	switch (e) {
		case "leaf": return fs;
		case "parent": return ms;
	}
});
async function hs(e, t) {
	return gs(e, Po(e.length), t);
}
async function gs(e, t, n) {
	if (Mo(t)) {
		let r = e[t];
		if (r?.nodeType === "parent") throw new E("Somehow found parent node in leaf position");
		let i = M(ds)({
			nodeType: "leaf",
			leafIndex: X(t),
			leafNode: r?.leaf
		});
		return await n.digest(i);
	}
	{
		let r = e[t];
		if (r?.nodeType === "leaf") throw new E("Somehow found leaf node in parent position");
		let i = await gs(e, Fo(t), n), a = await gs(e, Io(t), n), o = {
			nodeType: "parent",
			parentNode: r?.parent,
			leftHash: i,
			rightHash: a
		};
		return await n.digest(M(ps)(o));
	}
}
// node_modules/ts-mls/dist/src/parentHash.js
var _s = P([
	z,
	z,
	z
], (e) => [
	e.encryptionKey,
	e.parentHash,
	e.originalSiblingTreeHash
]);
function vs(e, t) {
	for (let n of e) if ((t[n] ?? 0) !== 1) return !1;
	return !0;
}
async function ys(e, t) {
	let n = e.reduce((e, t, n) => t !== void 0 && t.nodeType === "parent" ? [...e, n] : e, []);
	return n.length === 0 || vs(n, await bs(e, t));
}
function bs(e, t) {
	return e.reduce(async (n, r, i) => {
		let a = q(i);
		if (!Mo(a) || r === void 0) return n;
		let o = { ...await n }, s = Q(Z(e.length));
		for (; a !== s;) {
			let n = e[a];
			if (n === void 0) continue;
			let [r, i] = await Ss(e, a, t);
			if (i === void 0) throw new E("Reached root before completing parent hash coeverage");
			let s = xs(n);
			if (s !== void 0 && W(r, s)) {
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
function xs(e) {
	if (e.nodeType === "parent") return e.parent.parentHash;
	if (e.leaf.leafNodeSource === "commit") return e.leaf.parentHash;
}
async function Ss(e, t, n) {
	let r = Q(Z(e.length));
	if (t === r) return [/* @__PURE__ */ new Uint8Array(), void 0];
	let i = cs(e, t), a = e[i];
	if (i === r && a === void 0) return [/* @__PURE__ */ new Uint8Array(), i];
	let o = t < i ? Io(i) : Fo(i);
	if (a === void 0 || a.nodeType === "leaf") throw new E("Expected non-blank parent Node");
	let s = await gs(os(e, a.parent.unmergedLeaves), o, n), c = {
		encryptionKey: a.parent.hpkePublicKey,
		parentHash: a.parent.parentHash,
		originalSiblingTreeHash: s
	};
	return [await n.digest(M(_s)(c)), i];
}
// node_modules/ts-mls/dist/src/hpkeCiphertext.js
var Cs = P([z, z], (e) => [e.kemOutput, e.ciphertext]), ws = k([B, B], (e, t) => ({
	kemOutput: e,
	ciphertext: t
})), Ts = P([z, V(Cs)], (e) => [e.hpkePublicKey, e.encryptedPathSecret]), Es = k([B, H(ws)], (e, t) => ({
	hpkePublicKey: e,
	encryptedPathSecret: t
})), Ds = P([Xi, V(Ts)], (e) => [e.leafNode, e.nodes]), Os = k([$i, H(Es)], (e, t) => ({
	leafNode: e,
	nodes: t
}));
async function ks(e, t, n, r, i, a = []) {
	let o = e[Y(t)];
	if (o === void 0 || o.nodeType === "parent") throw new E("Expected non-blank leaf node");
	let s = i.rng.randomBytes(i.kdf.size), c = await K(s, "node", i.kdf), l = await i.hpke.deriveKeyPair(c), u = as(t, e), d = e.slice();
	Ns(d, t);
	let [f, p] = await Ms(u, s, t, d, i, new Set(a)), m = await js(u, p, i), h = await Ss(m, Y(t), i.hash), g = await na({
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
	m[Y(t)] = {
		nodeType: "leaf",
		leaf: g
	};
	let _ = await hs(m, i.hash), v = {
		...n,
		treeHash: _,
		epoch: n.epoch + 1n
	}, ee = f.slice(0, f.length - 1).reverse();
	return [
		m,
		{
			leafNode: g,
			nodes: await Promise.all(ee.map(As(e, m, v, i)))
		},
		ee,
		l.privateKey
	];
}
function As(e, t, n, r) {
	return async (i) => ({
		hpkePublicKey: Wo(t[i.nodeIndex]),
		encryptedPathSecret: await Promise.all(i.sendTo.map(async (t) => {
			let { ct: a, enc: o } = await yo(await r.hpke.importPublicKey(Wo(e[t])), "UpdatePathNode", M(xo)(n), i.secret, r.hpke);
			return {
				ciphertext: a,
				kemOutput: o
			};
		}))
	});
}
async function js(e, t, n) {
	for (let r = e.length - 1; r >= 0; r--) {
		let { nodeIndex: i } = e[r], a = await Ss(t, i, n.hash), o = t[i];
		if (o === void 0 || o.nodeType === "leaf") throw new E("Expected non-blank parent node");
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
async function Ms(e, t, n, r, i, a = /* @__PURE__ */ new Set()) {
	return await e.reduce(async (e, { nodeIndex: t, resolution: n }) => {
		let [r, o] = await e, s = r[0], c = await K(s.secret, "path", i.kdf), l = await K(c, "node", i.kdf), { publicKey: u } = await i.hpke.deriveKeyPair(l);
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
		nodeIndex: Y(n),
		sendTo: []
	}], r]));
}
function Ns(e, t) {
	for (let n of zo(Y(t), Z(e.length))) e[n] = void 0;
}
async function Ps(e, t, n, r, i = !1) {
	if (!i) {
		let r = e[Y(t)];
		if (r === void 0 || r.nodeType === "parent") throw new E("Leaf node not defined or is parent");
		if (W(r.leaf.hpkePublicKey, n.leafNode.hpkePublicKey)) throw new w("Public key in the LeafNode is the same as the committer's current leaf node");
	}
	if (n.nodes.some((t) => e.some((e) => e?.nodeType === "parent" && W(e.parent.hpkePublicKey, t.hpkePublicKey)))) throw new w("Public keys in the UpdatePath may not appear in a node of the new ratchet tree");
	let a = e.slice();
	a[Y(t)] = {
		nodeType: "leaf",
		leaf: n.leafNode
	};
	let o = is(t, e).reverse();
	Ns(a, t);
	let s = n.nodes.slice().reverse();
	if (s.length !== o.length) throw new w("Invalid length of UpdatePath");
	for (let [e, t] of o.entries()) {
		let n = await Ss(a, t, r);
		a[t] = {
			nodeType: "parent",
			parent: {
				hpkePublicKey: s[e].hpkePublicKey,
				unmergedLeaves: [],
				parentHash: n[0]
			}
		};
	}
	if (!W((await Ss(a, Y(t), r))[0], n.leafNode.parentHash)) throw new w("Parent hash did not match the UpdatePath");
	return a;
}
function Fs(e, t, n) {
	let r = as(n, e);
	for (let { nodeIndex: n } of r) if (Vo(Y(t), n, e.length)) return n;
	throw new w("Could not find common ancestor");
}
function Is(e, t, n, r) {
	let i = as(n, e);
	for (let [n, { nodeIndex: a, resolution: o }] of i.entries()) if (Vo(Y(t), a, e.length)) return {
		nodeIndex: a,
		resolution: o,
		updateNode: r.nodes[n]
	};
	throw new w("Could not find common ancestor");
}
// node_modules/ts-mls/dist/src/commit.js
var Ls = P([V(_o), Gr(Ds)], (e) => [e.proposals, e.path]), Rs = k([H(vo), Kr(Os)], (e, t) => ({
	proposals: e,
	path: t
})), zs = {
	application: 1,
	proposal: 2,
	commit: 3
}, Bs = N(jr, (e) => zs[e]), Vs = A(Mr, U(zs)), Hs = {
	mls_public_message: 1,
	mls_private_message: 2,
	mls_welcome: 3,
	mls_group_info: 4,
	mls_key_package: 5
}, Us = (e) => N(F, (e) => Hs[e])(e), Ws = A(I, U(Hs)), Gs = {
	member: 1,
	external: 2,
	new_member_proposal: 3,
	new_member_commit: 4
}, Ks = N(jr, (e) => Gs[e]), qs = A(Mr, U(Gs)), Js = (e) => {
	switch (e.senderType) {
		case "member": return P([Ks, L], (e) => [e.senderType, e.leafIndex])(e);
		case "external": return P([Ks, L], (e) => [e.senderType, e.senderIndex])(e);
		case "new_member_proposal":
		case "new_member_commit": return Ks(e.senderType);
	}
}, Ys = j(qs, (e) => {
	switch (e) {
		case "member": return O(R, (t) => ({
			senderType: e,
			leafIndex: t
		}));
		case "external": return O(R, (t) => ({
			senderType: e,
			senderIndex: t
		}));
		case "new_member_proposal": return O(() => [void 0, 0], () => ({ senderType: e }));
		case "new_member_commit": return O(() => [void 0, 0], () => ({ senderType: e }));
	}
});
function Xs(e) {
	return e.senderType === "member" ? e.leafIndex : void 0;
}
var Zs = P([
	L,
	L,
	(e) => [4, (t, n) => {
		new Uint8Array(n, t, 4).set(e, 0);
	}]
], (e) => [
	e.leafIndex,
	e.generation,
	e.reuseGuard
]), Qs = P([
	z,
	Nr,
	Bs
], (e) => [
	e.groupId,
	e.epoch,
	e.contentType
]);
function $s(e, t) {
	return t.length < e.kdf.size ? t : t.subarray(0, e.kdf.size);
}
async function ec(e, t, n) {
	let r = $s(e, n), i = e.hpke.keyLength;
	return await G(t, "key", r, i, e.kdf);
}
async function tc(e, t, n) {
	let r = $s(e, n), i = e.hpke.nonceLength;
	return await G(t, "nonce", r, i, e.kdf);
}
// node_modules/ts-mls/dist/src/framedContent.js
var nc = P([Bs, z], (e) => [e.contentType, e.applicationData]), rc = P([Bs, to], (e) => [e.contentType, e.proposal]), ic = P([Bs, Ls], (e) => [e.contentType, e.commit]), ac = (e) => {
	switch (e.contentType) {
		case "application": return nc(e);
		case "proposal": return rc(e);
		case "commit": return ic(e);
	}
}, oc = O(B, (e) => ({
	contentType: "application",
	applicationData: e
})), sc = O(uo, (e) => ({
	contentType: "proposal",
	proposal: e
})), cc = O(Rs, (e) => ({
	contentType: "commit",
	commit: e
})), lc = j(Vs, (e) => {
	switch (e) {
		case "application": return oc;
		case "proposal": return sc;
		case "commit": return cc;
	}
});
function uc(e, t, n) {
	return {
		protocolVersion: n.version,
		wireformat: t,
		content: e,
		senderType: e.sender.senderType,
		context: n
	};
}
var dc = P([
	z,
	Nr,
	Js,
	z,
	ac
], (e) => [
	e.groupId,
	e.epoch,
	e.sender,
	e.authenticatedData,
	e
]), fc = k([
	B,
	Pr,
	Ys,
	B,
	lc
], (e, t, n, r, i) => ({
	groupId: e,
	epoch: t,
	sender: n,
	authenticatedData: r,
	...i
})), pc = P([
	mi,
	Us,
	dc,
	(e) => {
		switch (e.senderType) {
			case "member":
			case "new_member_commit": return xo(e.context);
			case "external":
			case "new_member_proposal": return Ar;
		}
	}
], (e) => [
	e.protocolVersion,
	e.wireformat,
	e.content,
	e
]), mc = (e) => {
	switch (e.contentType) {
		case "commit": return hc(e);
		case "application":
		case "proposal": return Ar;
	}
}, hc = N(z, (e) => e.confirmationTag), gc = P([z, mc], (e) => [e.signature, e]), _c = O(B, (e) => ({
	contentType: "commit",
	confirmationTag: e
}));
function vc(e) {
	switch (e) {
		case "commit": return k([B, _c], (e, t) => ({
			signature: e,
			...t
		}));
		case "application":
		case "proposal": return O(B, (t) => ({
			signature: t,
			contentType: e
		}));
	}
}
async function yc(e, t, n, r, i, a) {
	return fi(e, "FramedContentTBS", M(pc)(uc(n, t, i)), r.signature, a);
}
function bc(e, t, n) {
	return di(e, "FramedContentTBS", M(pc)(t), n);
}
function xc(e, t, n) {
	return n.mac(e, t);
}
function Sc(e, t, n, r) {
	return r.verifyMac(e, t, n);
}
async function Cc(e, t, n, r, i, a, o) {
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
	}, c = await bc(a, s, o);
	return {
		framedContent: s.content,
		signature: c
	};
}
// node_modules/ts-mls/dist/src/authenticatedContent.js
var wc = P([
	Us,
	dc,
	gc
], (e) => [
	e.wireformat,
	e.content,
	e.auth
]);
j(fc, (e) => O(vc(e.contentType), (t) => ({
	content: e,
	auth: t
})));
var Tc = P([pc, gc], (e) => [e.contentTbs, e.auth]);
function Ec(e, t, n) {
	return n.mac(e, M(Tc)(t));
}
function Dc(e, t, n, r) {
	return r.verifyMac(e, n, M(Tc)(t));
}
function Oc(e, t) {
	return Ur("MLS 1.0 Proposal Reference", M(wc)(e), t);
}
// node_modules/ts-mls/dist/src/groupInfo.js
var kc = P([
	xo,
	V(ii),
	z,
	L
], (e) => [
	e.groupContext,
	e.extensions,
	e.confirmationTag,
	e.signer
]), Ac = k([
	So,
	H(ai),
	B,
	R
], (e, t, n, r) => ({
	groupContext: e,
	extensions: t,
	confirmationTag: n,
	signer: r
})), jc = P([kc, z], (e) => [e, e.signature]), Mc = k([Ac, B], (e, t) => ({
	...e,
	signature: t
}));
function Nc(e) {
	let t = e.extensions.find((e) => e.extensionType === "ratchet_tree");
	if (t !== void 0) {
		let e = Yo(t.extensionData, 0);
		if (e === void 0) throw new T("Could not decode RatchetTree");
		return e[0];
	}
}
async function Pc(e, t, n) {
	let r = await di(t, "GroupInfoTBS", M(kc)(e), n);
	return {
		...e,
		signature: r
	};
}
function Fc(e, t, n) {
	return fi(t, "GroupInfoTBS", M(kc)(e), e.signature, n);
}
async function Ic(e, t, n, r) {
	let i = await K(await Co(e.groupContext, t, r.kdf, n), "confirm", r.kdf);
	return r.hash.verifyMac(i, e.confirmationTag, e.groupContext.confirmedTranscriptHash);
}
async function Lc(e, t, n) {
	return K(await n.extract(e, t), "welcome", n);
}
async function Rc(e, t, n, r, i) {
	return G(await K(e, t, i.kdf), "exported", await i.hash.digest(n), r, i.kdf);
}
async function zc(e, t, n, r) {
	let i = await Co(n, e, r, t), a = await K(i, "encryption", r);
	return [await Bc(i, r), a];
}
async function Bc(e, t) {
	return {
		initSecret: await K(e, "init", t),
		senderDataSecret: await K(e, "sender data", t),
		exporterSecret: await K(e, "exporter", t),
		externalSecret: await K(e, "external", t),
		confirmationKey: await K(e, "confirm", t),
		membershipKey: await K(e, "membership", t),
		resumptionPsk: await K(e, "resumption", t),
		epochAuthenticator: await K(e, "authentication", t)
	};
}
async function Vc(e, t, n, r, i) {
	let a = await wo(n, e, t, i), o = await Lc(a, r, i), [s, c] = await zc(a, r, n, i);
	return {
		welcomeSecret: o,
		joinerSecret: a,
		encryptionSecret: c,
		keySchedule: s
	};
}
// node_modules/ts-mls/dist/src/secretTree.js
var Hc = P([
	z,
	L,
	zr(L, z)
], (e) => [
	e.secret,
	e.generation,
	e.unusedGenerations
]), Uc = k([
	B,
	R,
	Br(R, B)
], (e, t, n) => ({
	secret: e,
	generation: t,
	unusedGenerations: n
})), Wc = P([Hc, Hc], (e) => [e.handshake, e.application]), Gc = k([Uc, Uc], (e, t) => ({
	handshake: e,
	application: t
})), Kc = V(Wc), qc = H(Gc);
function Jc(e) {
	let t = Array(e.length * 2);
	for (let n of e) {
		t.push(n.application.secret), t.push(n.handshake.secret);
		for (let e of Object.values(n.application.unusedGenerations)) t.push(e);
		for (let e of Object.values(n.handshake.unusedGenerations)) t.push(e);
	}
	return t;
}
function Yc(e, t, n) {
	let r = Array(No(e)), i = Q(e);
	return r[i] = t, Zc(r, i, n);
}
async function Xc(e, t, n) {
	let r = await Yc(e, t, n);
	return await Promise.all(r.map(async (e) => {
		let t = await ol(e, "application", n);
		return {
			handshake: await ol(e, "handshake", n),
			application: t
		};
	}));
}
async function Zc(e, t, n) {
	if (Mo(t)) return e;
	let r = Fo(t), i = Io(t), a = e[t];
	if (a === void 0) throw new E("Bad node index for secret tree");
	let o = await G(a, "tree", new TextEncoder().encode("left"), n.size, n), s = await G(a, "tree", new TextEncoder().encode("right"), n.size, n);
	return e[r] = o, e[i] = s, Zc(await Zc(e, r, n), i, n);
}
async function Qc(e, t, n) {
	return await ma(e, "nonce", t, n.hpke.nonceLength, n.kdf);
}
async function $c(e, t, n) {
	return await ma(e, "key", t, n.hpke.keyLength, n.kdf);
}
async function el(e, t, n, r) {
	let i = await Qc(e, t, r);
	if (i.length >= 4 && n.length >= 4) for (let e = 0; e < 4; e++) i[e] ^= n[e];
	else throw new w("Reuse guard or nonce incorrect length");
	return i;
}
async function tl(e, t, n, r) {
	let i = e[t];
	if (i === void 0) throw new E("Bad node index for secret tree");
	return nl(i, t, al(i, n), r.rng.randomBytes(4), e, n, [], r);
}
async function nl(e, t, n, r, i, a, o, s) {
	let c = await ma(n.secret, "secret", n.generation, s.kdf.size, s.kdf), l = {
		...n,
		secret: c,
		generation: n.generation + 1
	};
	return await rl(e, t, n.secret, n.generation, r, i, a, o, s, l);
}
async function rl(e, t, n, r, i, a, o, s, c, l) {
	let { nonce: u, key: d } = await il(n, r, i, c), f = o === "application" ? {
		...e,
		application: l
	} : {
		...e,
		handshake: l
	}, p = a.slice();
	return p[t] = f, {
		generation: r,
		reuseGuard: i,
		nonce: u,
		key: d,
		newTree: p,
		consumed: [
			...s,
			n,
			d
		]
	};
}
async function il(e, t, n, r) {
	let i = await $c(e, t, r);
	return {
		nonce: await el(e, t, n, r),
		key: i
	};
}
function al(e, t) {
	switch (t) {
		case "application": return e.application;
		case "proposal": return e.handshake;
		case "commit": return e.handshake;
	}
}
async function ol(e, t, n) {
	return {
		secret: await G(e, t, /* @__PURE__ */ new Uint8Array(), n.size, n),
		generation: 0,
		unusedGenerations: {}
	};
}
// node_modules/ts-mls/dist/src/transcriptHash.js
var sl = P([
	Us,
	dc,
	z
], (e) => [
	e.wireformat,
	e.content,
	e.signature
]);
function cl(e, t, n) {
	let [r, i] = sl(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
	return o.set(e, 0), i(e.byteLength, a), n.digest(o);
}
function ll(e, t, n) {
	let [r, i] = z(t), a = new ArrayBuffer(e.byteLength + r), o = new Uint8Array(a);
	return o.set(e, 0), i(e.byteLength, a), n.digest(o);
}
// node_modules/ts-mls/dist/src/groupSecrets.js
var ul = P([
	z,
	Gr(z),
	V(Ea)
], (e) => [
	e.joinerSecret,
	e.pathSecret,
	e.psks
]), dl = k([
	B,
	Kr(B),
	H(Da)
], (e, t, n) => ({
	joinerSecret: e,
	pathSecret: t,
	psks: n
})), fl = P([z, Cs], (e) => [e.newMember, e.encryptedGroupSecrets]), pl = k([B, ws], (e, t) => ({
	newMember: e,
	encryptedGroupSecrets: t
})), ml = P([
	Zr,
	V(fl),
	z
], (e) => [
	e.cipherSuite,
	e.secrets,
	e.encryptedGroupInfo
]), hl = k([
	Qr,
	H(pl),
	B
], (e, t, n) => ({
	cipherSuite: e,
	secrets: t,
	encryptedGroupInfo: n
}));
function gl(e, t) {
	return G(e, "nonce", /* @__PURE__ */ new Uint8Array(), t.hpke.nonceLength, t.kdf);
}
function _l(e, t) {
	return G(e, "key", /* @__PURE__ */ new Uint8Array(), t.hpke.keyLength, t.kdf);
}
async function vl(e, t, n) {
	let r = await _l(t, n), i = await gl(t, n);
	return await n.hpke.encryptAead(r, i, void 0, M(jc)(e));
}
async function yl(e, t, n, r) {
	let i = await Lc(t, n, r.kdf), a = await _l(i, r), o = await gl(i, r);
	return Mc(await r.hpke.decryptAead(a, o, void 0, e.encryptedGroupInfo), 0)?.[0];
}
function bl(e, t, n, r) {
	return yo(e, "Welcome", t, M(ul)(n), r);
}
async function xl(e, t, n, r) {
	let i = n.secrets.find((e) => W(e.newMember, t));
	if (i === void 0) throw new w("No matching secret found");
	return dl(await bo(e, "Welcome", n.encryptedGroupInfo, i.encryptedGroupSecrets.kemOutput, i.encryptedGroupSecrets.ciphertext, r), 0)?.[0];
}
// node_modules/ts-mls/dist/src/pathSecrets.js
function Sl(e) {
	return e.reduce((e, t) => ({
		...e,
		[t.nodeIndex]: t.secret
	}), {});
}
async function Cl(e, t, n, r) {
	let i = Q(Z(e.length)), a = (await wl(e, t, n, r))[i];
	if (a === void 0) throw new E("Could not find secret for root");
	return K(a, "path", r);
}
async function wl(e, t, n, r) {
	let i = Q(Z(e.length)), a = t, o = { [t]: n };
	for (; a != i;) {
		let t = cs(e, a);
		o[t] = e[t] === void 0 ? o[a] : await K(o[a], "path", r), a = t;
	}
	return o;
}
zr(L, z), Br(R, B);
function Tl(e, t) {
	return {
		...e,
		privateKeys: {
			...e.privateKeys,
			...t.privateKeys
		}
	};
}
function El(e, t) {
	return {
		...e,
		privateKeys: {
			...e.privateKeys,
			[Y(J(e.leafIndex))]: t
		}
	};
}
async function Dl(e, t, n) {
	let r = await Promise.all(Object.entries(e).map(async ([e, t]) => {
		let r = await K(t, "node", n.kdf), { privateKey: i } = await n.hpke.deriveKeyPair(r);
		return [Number(e), await n.hpke.exportPrivateKey(i)];
	}));
	return {
		leafIndex: t,
		privateKeys: Object.fromEntries(r)
	};
}
// node_modules/ts-mls/dist/src/unappliedProposals.js
var Ol = P([to, Gr(L)], (e) => [e.proposal, e.senderLeafIndex]), kl = k([uo, Kr(R)], (e, t) => ({
	proposal: e,
	senderLeafIndex: t
}));
Lr(Ol), Rr(kl);
function Al(e, t, n, r) {
	let i = gn(e);
	return {
		...t,
		[i]: {
			proposal: n,
			senderLeafIndex: r
		}
	};
}
// node_modules/ts-mls/dist/src/pskIndex.js
var jl = { findPsk(e) {} };
async function Ml(e, t, n, r) {
	return e.reduce(async (r, i, a) => {
		let [o, s] = await r, c = t.findPsk(i);
		if (c === void 0) throw new w("Could not find pskId referenced in proposal");
		return [await ka(o, i, c, a, e.length, n), [...s, i]];
	}, Promise.resolve([r, []]));
}
// node_modules/ts-mls/dist/src/util/addToMap.js
function Nl(e, t, n) {
	let r = new Map(e);
	return r.set(t, n), r;
}
var Pl = k([
	H(I),
	H(I),
	H(vi)
], (e, t, n) => ({
	extensionTypes: e,
	proposalTypes: t,
	credentialTypes: n
})), Fl = { async validateCredential(e, t) {
	return !0;
} }, Il = {
	compareKeyPackages(e, t) {
		return W(e.leafNode.signaturePublicKey, t.leafNode.signaturePublicKey);
	},
	compareKeyPackageToLeafNode(e, t) {
		return W(e.leafNode.signaturePublicKey, t.signaturePublicKey);
	}
}, Ll = {
	retainKeysForGenerations: 10,
	retainKeysForEpochs: 4,
	maximumForwardRatchetSteps: 200
}, Rl = {
	maximumTotalLifetime: 2628000n,
	validateLifetimeOnReceive: !1
}, zl = {
	kind: "padUntilLength",
	padUntilLength: 256
};
function Bl(e, t) {
	return t.kind === "alwaysPad" ? t.paddingLength : e >= t.padUntilLength ? 0 : t.padUntilLength - e;
}
// node_modules/ts-mls/dist/src/clientConfig.js
var Vl = {
	keyRetentionConfig: Ll,
	lifetimeConfig: Rl,
	keyPackageEqualityConfig: Il,
	paddingConfig: zl,
	authService: Fl
}, Hl = k([B, Di], (e, t) => ({
	signaturePublicKey: e,
	credential: t
}));
j(O(B, (e) => new TextDecoder().decode(e)), (e) => {
	switch (e) {
		case "active": return Dr({ kind: "active" });
		case "suspendedPendingReinit": return O(Ha, (e) => ({
			kind: "suspendedPendingReinit",
			reinit: e
		}));
		case "removedFromGroup": return Dr({ kind: "removedFromGroup" });
		default: return Or();
	}
});
var Ul = P([
	z,
	Kc,
	Jo,
	z,
	xo
], (e) => [
	e.resumptionPsk,
	e.secretTree,
	e.ratchetTree,
	e.senderDataSecret,
	e.groupContext
]), Wl = k([
	B,
	qc,
	Yo,
	B,
	So
], (e, t, n, r, i) => ({
	resumptionPsk: e,
	secretTree: t,
	ratchetTree: n,
	senderDataSecret: r,
	groupContext: i
}));
Vr(Ul), Hr(Wl), Vr(Ul);
function Gl(e) {
	if (e.groupActiveState.kind === "suspendedPendingReinit") throw new Tn("Cannot send messages while Group is suspended pending reinit");
	if (e.groupActiveState.kind === "removedFromGroup") throw new Tn("Cannot send messages after being removed from group");
}
var Kl = {
	add: [],
	update: [],
	remove: [],
	psk: [],
	reinit: [],
	external_init: [],
	group_context_extensions: []
};
function ql(e) {
	return e.reduce((e, { proposal: t }) => [...e, ...t.groupContextExtensions.extensions], []);
}
async function Jl(e, t, n, r, i, a) {
	if (e.update.some((e) => e.senderLeafIndex !== void 0 && e.senderLeafIndex === t)) return new w("Commit cannot contain an update proposal sent by committer");
	if (e.remove.some((e) => e.proposal.remove.removed === t)) return new w("Commit cannot contain a remove proposal removing committer");
	if (e.update.some(({ senderLeafIndex: t }, n) => e.update.some(({ senderLeafIndex: e }, r) => t === e && n !== r) || e.remove.some((e) => e.proposal.remove.removed === t)) || e.remove.some((t, n) => e.remove.some((e, r) => e.proposal.remove.removed === t.proposal.remove.removed && n !== r) || e.update.some(({ senderLeafIndex: e }) => t.proposal.remove.removed === e))) return new w("Commit cannot contain multiple update and/or remove proposals that apply to the same leaf");
	if (e.add.some(({ proposal: t }, n) => e.add.some(({ proposal: e }, i) => r.compareKeyPackages(t.add.keyPackage, e.add.keyPackage) && n !== i))) return new w("Commit cannot contain multiple Add proposals that contain KeyPackages that represent the same client");
	if (e.add.some(({ proposal: t }) => a.some((n, i) => n !== void 0 && n.nodeType === "leaf" && r.compareKeyPackageToLeafNode(t.add.keyPackage, n.leaf) && e.remove.every((e) => e.proposal.remove.removed !== X(q(i)))))) return new w("Commit cannot contain an Add proposal for someone already in the group");
	if (!e.add.every(({ proposal: e }) => ci(n.extensions, e.add.keyPackage.leafNode.capabilities))) return new w("Added leaf node that doesn't support extension in GroupContext");
	if (e.psk.some((t, n) => e.psk.some((e, r) => W(M(Ea)(t.proposal.psk.preSharedKeyId), M(Ea)(e.proposal.psk.preSharedKeyId)) && n !== r))) return new w("Commit cannot contain PreSharedKey proposals that reference the same PreSharedKeyID");
	if (e.group_context_extensions.length > 1) return new w("Commit cannot contain multiple GroupContextExtensions proposals");
	let o = ql(e.group_context_extensions), s = o.find((e) => e.extensionType === "required_capabilities");
	if (s !== void 0) {
		let t = Pl(s.extensionData, 0);
		if (t === void 0) return new T("Could not decode required_capabilities");
		if (!a.filter((e) => e !== void 0 && e.nodeType === "leaf").every((e) => Xl(t[0], e.leaf.capabilities))) return new w("Not all members support required capabilities");
		if (!e.add.every((e) => Xl(t[0], e.proposal.add.keyPackage.leafNode.capabilities))) return new w("Commit contains add proposals of member without required capabilities");
	}
	return await Yl(o, i);
}
async function Yl(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders");
	for (let e of n) {
		let n = Hl(e.extensionData, 0);
		if (n === void 0) return new T("Could not decode external_senders");
		if (!await t.validateCredential(n[0].credential, n[0].signaturePublicKey)) return new w("Could not validate external credential");
	}
}
function Xl(e, t) {
	return e.credentialTypes.every((e) => t.credentials.includes(e)) && e.extensionTypes.every((e) => t.extensions.includes(e)) && e.proposalTypes.every((e) => t.proposals.includes(e));
}
async function Zl(e, t, n, r, i, a) {
	let o = /* @__PURE__ */ new Set(), s = /* @__PURE__ */ new Set(), c = /* @__PURE__ */ new Set();
	for (let [i, l] of e.entries()) {
		let u = q(i);
		if (l?.nodeType === "leaf") {
			if (!Mo(u)) return new w("Received Ratchet Tree is not structurally sound");
			let e = gn(l.leaf.hpkePublicKey);
			if (o.has(e)) return new w("hpke keys not unique");
			o.add(e);
			let i = gn(l.leaf.signaturePublicKey);
			if (s.has(i)) return new w("signature keys not unique");
			s.add(i), c.add(l.leaf.credential.credentialType);
			let d = l.leaf.leafNodeSource === "key_package" ? await eu(l.leaf, t, !1, n, r, a.signature) : await Ql(l.leaf, X(u), t, r, a.signature);
			if (d !== void 0) return d;
		} else if (l?.nodeType === "parent") {
			if (Mo(u)) return new w("Received Ratchet Tree is not structurally sound");
			let t = gn(l.parent.hpkePublicKey);
			if (o.has(t)) return new w("hpke keys not unique");
			o.add(t);
			for (let t of l.parent.unmergedLeaves) {
				let n = J(t), r = zo(Y(n), Z(e.length));
				if (e[Y(n)]?.nodeType !== "leaf" || !r.includes(q(i))) return new w("Unmerged leaf did not represent a non-blank descendant leaf node");
				for (let n of r.slice(0, r.indexOf(q(i)))) {
					let r = e[n];
					if (r !== void 0) {
						if (r.nodeType !== "parent") return new E("Expected parent node");
						if (!r.parent.unmergedLeaves.includes(t)) return new w("non-blank intermediate node must list leaf node in its unmerged_leaves");
					}
				}
			}
		}
	}
	for (let t of e) if (t?.nodeType === "leaf") {
		for (let e of c) if (!t.leaf.capabilities.credentials.includes(e)) return new w("LeafNode has credential that is not supported by member of the group");
	}
	if (!await ys(e, a.hash)) return new En("Unable to verify parent hash");
	if (!W(i, await hs(e, a.hash))) return new w("Unable to verify tree hash");
}
async function Ql(e, t, n, r, i) {
	if (!await ia(e, n.groupId, t, i)) return new En("Could not verify leaf node signature");
	let a = await $l(e, n, r);
	if (a !== void 0) return a;
}
function $(e) {
	if (e !== void 0) throw e;
}
async function $l(e, t, n) {
	if (!await n.validateCredential(e.credential, e.signaturePublicKey)) return new w("Could not validate credential");
	let r = t.extensions.find((e) => e.extensionType === "required_capabilities");
	if (r !== void 0) {
		let t = Pl(r.extensionData, 0);
		if (t === void 0) return new T("Could not decode required_capabilities");
		if (!Xl(t[0], e.capabilities)) return new w("LeafNode does not support required capabilities");
	}
	if (!ci(e.extensions, e.capabilities)) return new w("LeafNode contains extension not listed in capabilities");
}
async function eu(e, t, n, r, i, a) {
	if (!await aa(e, a)) return new En("Could not verify leaf node signature");
	if ((n || r.validateLifetimeOnReceive) && e.leafNodeSource === "key_package") {
		let t = BigInt(Math.floor(Date.now() / 1e3));
		if (e.lifetime.notBefore > t || e.lifetime.notAfter < t) return new w("Current time not within Lifetime");
	}
	let o = await $l(e, t, i);
	if (o !== void 0) return o;
}
async function tu(e, t, n) {
	let r = /* @__PURE__ */ new Set(), i = /* @__PURE__ */ new Set();
	for (let [a, o] of e.entries()) if (o?.nodeType === "leaf") {
		if (!o.leaf.capabilities.credentials.includes(t.credential.credentialType)) return new w("LeafNode has credential that is not supported by member of the group");
		let e = gn(o.leaf.hpkePublicKey);
		if (r.has(e)) return new w("hpke keys not unique");
		r.add(e);
		let s = gn(o.leaf.signaturePublicKey);
		if (i.has(s) && n !== X(q(a))) return new w("signature keys not unique");
		i.add(s);
	} else if (o?.nodeType === "parent") {
		let e = gn(o.parent.hpkePublicKey);
		if (r.has(e)) return new w("hpke keys not unique");
		r.add(e);
	}
}
async function nu(e, t, n, r, i, a, o) {
	if (e.cipherSuite !== t.cipherSuite) return new w("Invalid CipherSuite");
	if (e.version !== t.version) return new w("Invalid mls version");
	let s = await tu(n, e.leafNode);
	if (s !== void 0) return s;
	let c = await eu(e.leafNode, t, r, i, a, o);
	if (c !== void 0) return c;
	if (!await da(e, o)) return new En("Invalid keypackage signature");
	if (W(e.initKey, e.leafNode.hpkePublicKey)) return new w("Cannot have identicial init and encryption keys");
}
function ru(e, t, n) {
	if (e.length !== 1) return new w("Reinit proposal needs to be commited by itself");
	if (pi[t.version] < pi[n.version]) return new w("A ReInit proposal cannot use a version less than the version for the current group");
}
function iu(e) {
	if (e.external_init.length > 1) return new w("Cannot contain more than one external_init proposal");
	if (e.remove.length > 1) return new w("Cannot contain more than one remove proposal");
	if (e.add.length > 0 || e.group_context_extensions.length > 0 || e.reinit.length > 0 || e.update.length > 0) return new w("Invalid proposals");
}
function au(e, t) {
	if (t[Y(J(e.removed))] === void 0) return new w("Tried to remove empty leaf node");
}
async function ou(e, t, n, r, i, a) {
	let o = t.reduce((t, r) => {
		if (r.proposalOrRefType === "proposal") return [...t, {
			proposal: r.proposal,
			senderLeafIndex: n
		}];
		let i = e.unappliedProposals[gn(r.reference)];
		if (i === void 0) throw new w("Could not find proposal with supplied reference");
		return [...t, i];
	}, []), s = o.reduce((e, t) => {
		if (typeof t.proposal.proposalType == "number") return e;
		let n = e[t.proposal.proposalType] ?? [];
		return {
			...e,
			[t.proposal.proposalType]: [...n, t]
		};
	}, Kl), c = new Uint8Array(a.kdf.size);
	if (s.external_init.length > 0) {
		$(iu(s));
		let t = s.remove.reduce((e, { proposal: t }) => ts(e, J(t.remove.removed)), e.ratchetTree), n = new Uint8Array(a.kdf.size), [i, c] = await Ml(s.psk.map((e) => e.proposal.psk.preSharedKeyId), r, a, n), l = s.external_init.at(0), u = await a.hpke.deriveKeyPair(e.keySchedule.externalSecret);
		return {
			needsUpdatePath: !0,
			tree: t,
			pskSecret: i,
			pskIds: c,
			additionalResult: {
				kind: "externalCommit",
				externalInitSecret: await fu(await a.hpke.exportPrivateKey(u.privateKey), l.proposal.externalInit.kemOutput, a),
				newMemberLeafIndex: X(Zo(t))
			},
			selfRemoved: !1,
			allProposals: o
		};
	}
	{
		if (s.reinit.length > 0) {
			let t = s.reinit.at(0).proposal.reinit;
			return $(ru(o, t, e.groupContext)), {
				tree: e.ratchetTree,
				pskSecret: c,
				pskIds: [],
				needsUpdatePath: !1,
				additionalResult: {
					kind: "reinit",
					reinit: t
				},
				selfRemoved: !1,
				allProposals: o
			};
		}
		$(await Jl(s, n, e.groupContext, e.clientConfig.keyPackageEqualityConfig, e.clientConfig.authService, e.ratchetTree));
		let t = ql(s.group_context_extensions), [l, u] = await pu(e.ratchetTree, s, e.groupContext, i, e.clientConfig.authService, e.clientConfig.lifetimeConfig, a.signature), [d, f] = await Ml(s.psk.map((e) => e.proposal.psk.preSharedKeyId), r, a, c), p = l[Y(J(e.privatePath.leafIndex))] === void 0, m = o.length === 0 || Object.values(s.update).length > 0 || Object.values(s.remove).length > 0;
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
function su(e, t) {
	return { findPsk(n) {
		if (n.psktype === "external") return t[gn(n.pskId)];
		if (e !== void 0 && W(n.pskGroupId, e.groupContext.groupId)) return n.pskEpoch === e.groupContext.epoch ? e.keySchedule.resumptionPsk : e.historicalReceiverData.get(n.pskEpoch)?.resumptionPsk;
	} };
}
async function cu(e, t, n, r, i, a, o) {
	let s = await cl(await ll(e.confirmedTranscriptHash, a, o), {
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
async function lu(e, t, n, r, i, a, o, s = Vl) {
	return (await uu(e, t, n, r, i, a, o, s))[0];
}
async function uu(e, t, n, r, i, a, o, s = Vl) {
	let c = await fa(t, i.hash), l = await xl(await i.hpke.importPrivateKey(n.initPrivateKey), c, e, i.hpke);
	if (l === void 0) throw new T("Could not decode group secrets");
	let u = new Uint8Array(i.kdf.size), [d, f] = await Ml(l.psks, r, i, u), p = await yl(e, l.joinerSecret, d, i);
	if (p === void 0) throw new T("Could not decode group info");
	let m = f.find((e) => e.psktype === "resumption");
	if (m !== void 0) {
		if (o === void 0) throw new w("No prior state passed for resumption");
		if (m.pskEpoch !== o.groupContext.epoch) throw new w("Epoch mismatch");
		if (!W(m.pskGroupId, o.groupContext.groupId)) throw new w("old groupId mismatch");
		if (p.groupContext.epoch !== 1n) throw new w("Resumption must be started at epoch 1");
		if (m.usage === "reinit") {
			if (o.groupActiveState.kind !== "suspendedPendingReinit") throw new w("Found reinit psk but no old suspended clientState");
			if (!W(o.groupActiveState.reinit.groupId, p.groupContext.groupId)) throw new w("new groupId mismatch");
			if (o.groupActiveState.reinit.version !== p.groupContext.version) throw new w("Version mismatch");
			if (o.groupActiveState.reinit.cipherSuite !== p.groupContext.cipherSuite) throw new w("Ciphersuite mismatch");
			if (!si(o.groupActiveState.reinit.extensions, p.groupContext.extensions)) throw new w("Extensions mismatch");
		}
	}
	if (!ci(p.groupContext.extensions, t.leafNode.capabilities)) throw new Tn("client does not support every extension in the GroupContext");
	let h = Nc(p) ?? a;
	if (h === void 0) throw new Tn("No RatchetTree passed and no ratchet_tree extension");
	let g = h[Y(J(p.signer))];
	if (g === void 0) throw new w("Could not find signer leafNode");
	if (g.nodeType === "parent") throw new w("Expected non blank leaf node");
	if (!await s.authService.validateCredential(g.leaf.credential, g.leaf.signaturePublicKey)) throw new w("Could not validate credential");
	if (!await Fc(p, g.leaf.signaturePublicKey, i.signature)) throw new En("Could not verify groupInfo signature");
	if (p.groupContext.cipherSuite !== t.cipherSuite) throw new w("cipher suite in the GroupInfo does not match the cipher_suite in the KeyPackage");
	$(await Zl(h, p.groupContext, s.lifetimeConfig, s.authService, p.groupContext.treeHash, i));
	let _ = ls(h, t.leafNode);
	if (_ === void 0) throw new w("Could not find own leaf when processing welcome");
	let v = {
		leafIndex: _,
		privateKeys: { [Y(_)]: n.hpkePrivateKey }
	}, ee = Fs(h, _, J(p.signer)), te = l.pathSecret === void 0 ? v : Tl(await Dl(await wl(h, ee, l.pathSecret, i.kdf), _, i), v), [ne, re] = await zc(l.joinerSecret, d, p.groupContext, i.kdf);
	if (!await Ic(p, l.joinerSecret, d, i)) throw new En("Could not verify confirmation tag");
	let ie = await Xc(Z(h.length), re, i.kdf);
	return yn(re), yn(l.joinerSecret), [{
		groupContext: p.groupContext,
		ratchetTree: h,
		privatePath: te,
		signaturePrivateKey: n.signaturePrivateKey,
		confirmationTag: p.confirmationTag,
		unappliedProposals: {},
		keySchedule: ne,
		secretTree: ie,
		historicalReceiverData: /* @__PURE__ */ new Map(),
		groupActiveState: { kind: "active" },
		clientConfig: s
	}, p.extensions];
}
async function du(e, t, n, r, i, a = Vl) {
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
		treeHash: await hs(o, i.hash),
		groupId: e,
		extensions: r,
		confirmedTranscriptHash: c
	};
	$(await Yl(r, a.authService));
	let u = i.rng.randomBytes(i.kdf.size), d = await Bc(u, i.kdf), f = await xc(d.confirmationKey, c, i.hash), p = await Xc(1, await K(u, "encryption", i.kdf), i.kdf);
	return yn(u), {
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
async function fu(e, t, n) {
	return n.hpke.importSecret(await n.hpke.importPrivateKey(e), new TextEncoder().encode("MLS 1.0 external init secret"), t, n.kdf.size, /* @__PURE__ */ new Uint8Array());
}
async function pu(e, t, n, r, i, a, o) {
	let s = await t.update.reduce(async (t, { senderLeafIndex: r, proposal: a }) => {
		if (r === void 0) throw new E("No sender index found for update proposal");
		return $(await Ql(a.update.leafNode, r, n, i, o)), $(await tu(e, a.update.leafNode, r)), es(await t, a.update.leafNode, J(r));
	}, Promise.resolve(e)), c = t.remove.reduce((t, { proposal: n }) => ($(au(n.remove, e)), ts(t, J(n.remove.removed))), s), [l, u] = await t.add.reduce(async (t, { proposal: s }) => {
		$(await nu(s.add.keyPackage, n, e, r, a, i, o));
		let [c, l] = await t, [u, d] = $o(c, s.add.keyPackage.leafNode);
		return [u, [...l, [X(d), s.add.keyPackage]]];
	}, Promise.resolve([c, []]));
	return [l, u];
}
async function mu(e, t, n, r) {
	let i = await Oc(t, r);
	return {
		...e,
		unappliedProposals: Al(i, e.unappliedProposals, n, Xs(t.content.sender))
	};
}
function hu(e) {
	let t = Nl(e.historicalReceiverData, e.groupContext.epoch, {
		secretTree: e.secretTree,
		ratchetTree: e.ratchetTree,
		senderDataSecret: e.keySchedule.senderDataSecret,
		groupContext: e.groupContext,
		resumptionPsk: e.keySchedule.resumptionPsk
	});
	return [...t.keys()].length >= e.clientConfig.keyRetentionConfig.retainKeysForEpochs ? gu(t, e.clientConfig.keyRetentionConfig.retainKeysForEpochs) : [t, []];
}
function gu(e, t) {
	let n = [...e.keys()].sort((e, t) => e < t ? -1 : 1), r = n.length - t, i = [], a = /* @__PURE__ */ new Map();
	for (let [t, o] of n.entries()) {
		let n = e.get(o);
		t < r ? i.push(...Jc(n.secretTree)) : a.set(o, n);
	}
	return [new Map(n.slice(-t).map((t) => [t, e.get(t)])), []];
}
// node_modules/ts-mls/dist/src/privateMessage.js
var _u = P([
	z,
	Nr,
	Bs,
	z,
	z,
	z
], (e) => [
	e.groupId,
	e.epoch,
	e.contentType,
	e.authenticatedData,
	e.encryptedSenderData,
	e.ciphertext
]), vu = k([
	B,
	Pr,
	Vs,
	B,
	B,
	B
], (e, t, n, r, i, a) => ({
	groupId: e,
	epoch: t,
	contentType: n,
	authenticatedData: r,
	encryptedSenderData: i,
	ciphertext: a
})), yu = P([
	z,
	Nr,
	Bs,
	z
], (e) => [
	e.groupId,
	e.epoch,
	e.contentType,
	e.authenticatedData
]);
function bu(e) {
	return (t) => {
		switch (t.contentType) {
			case "application": return Cu(P([z, gc], (e) => [e.applicationData, e.auth]), e)(t);
			case "proposal": return Cu(P([to, gc], (e) => [e.proposal, e.auth]), e)(t);
			case "commit": return Cu(P([Ls, gc], (e) => [e.commit, e.auth]), e)(t);
		}
	};
}
function xu(e) {
	return M(bu(e));
}
async function Su(e, t, n, r, i) {
	let a = await ec(i, e, r), o = await tc(i, e, r);
	return await i.hpke.encryptAead(a, o, M(Qs)(n), M(Zs)(t));
}
function Cu(e, t) {
	return (n) => {
		let [r, i] = e(n);
		return [r + Bl(r, t), (e, t) => {
			i(e, t);
		}];
	};
}
// node_modules/ts-mls/dist/src/messageProtection.js
async function wu(e, t, n, r, i, a, o, s) {
	if (r[Y(J(a))] === void 0) throw new E("Bad node index for secret tree");
	let { newTree: c, generation: l, reuseGuard: u, nonce: d, key: f, consumed: p } = await tl(r, Y(J(a)), i.contentType, s), m = {
		groupId: n.groupId,
		epoch: n.epoch,
		contentType: i.contentType,
		authenticatedData: t
	}, h = await s.hpke.encryptAead(f, d, M(yu)(m), xu(o)(i)), g = await Su(e, {
		leafIndex: a,
		generation: l,
		reuseGuard: u
	}, {
		groupId: n.groupId,
		epoch: n.epoch,
		contentType: i.contentType
	}, h, s);
	return {
		privateMessage: {
			groupId: n.groupId,
			epoch: n.epoch,
			encryptedSenderData: g,
			contentType: i.contentType,
			authenticatedData: t,
			ciphertext: h
		},
		tree: c,
		consumed: p
	};
}
// node_modules/ts-mls/dist/src/publicMessage.js
var Tu = (e) => {
	switch (e.senderType) {
		case "member": return z(e.membershipTag);
		case "external":
		case "new_member_proposal":
		case "new_member_commit": return Ar;
	}
};
function Eu(e) {
	switch (e) {
		case "member": return O(B, (t) => ({
			senderType: e,
			membershipTag: t
		}));
		case "external":
		case "new_member_proposal":
		case "new_member_commit": return Dr({ senderType: e });
	}
}
var Du = P([
	dc,
	gc,
	Tu
], (e) => [
	e.content,
	e.auth,
	e
]), Ou = j(fc, (e) => k([vc(e.contentType), Eu(e.sender.senderType)], (t, n) => ({
	...n,
	content: e,
	auth: t
})));
function ku(e, t, n) {
	switch (n.sender.senderType) {
		case "member": return us(e, J(n.sender.leafIndex));
		case "external": {
			let e = Au(t.extensions, n.sender.senderIndex);
			if (e === void 0) throw new w("Received external but no external_sender extension");
			return e.signaturePublicKey;
		}
		case "new_member_proposal":
			if (n.contentType !== "proposal") throw new w("Received new_member_proposal but contentType is not proposal");
			if (n.proposal.proposalType !== "add") throw new w("Received new_member_proposal but proposalType was not add");
			return n.proposal.add.keyPackage.leafNode.signaturePublicKey;
		case "new_member_commit":
			if (n.contentType !== "commit") throw new w("Received new_member_commit but contentType is not commit");
			if (n.commit.path === void 0) throw new w("Commit contains no update path");
			return n.commit.path.leafNode.signaturePublicKey;
	}
}
function Au(e, t) {
	let n = e.filter((e) => e.extensionType === "external_senders")[t];
	if (n !== void 0) {
		let e = Hl(n.extensionData, 0);
		if (e === void 0) throw new T("Could not decode ExternalSender");
		return e[0];
	}
}
// node_modules/ts-mls/dist/src/messageProtectionPublic.js
async function ju(e, t, n, r) {
	if (n.content.contentType === "application") throw new Tn("Can't make an application message public");
	if (n.content.sender.senderType == "member") {
		let i = await Ec(e, {
			contentTbs: uc(n.content, "mls_public_message", t),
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
async function Mu(e, t, n, r, i, a) {
	if (r.content.contentType === "application") throw new Tn("Can't make an application message public");
	if (r.senderType === "member" && !await Dc(e, {
		contentTbs: uc(r.content, "mls_public_message", t),
		auth: r.auth
	}, r.membershipTag, i.hash)) throw new En("Could not verify membership");
	if (!await yc(a === void 0 ? ku(n, t, r.content) : a, "mls_public_message", r.content, r.auth, t, i.signature)) throw new En("Signature invalid");
	return {
		wireformat: "mls_public_message",
		content: r.content,
		auth: r.auth
	};
}
// node_modules/ts-mls/dist/src/createCommit.js
async function Nu(e, t) {
	let { state: n, pskIndex: r = su(n, {}), cipherSuite: i } = e, { wireAsPublicMessage: a = !1, extraProposals: o = [], ratchetTreeExtension: s = !1, authenticatedData: c = /* @__PURE__ */ new Uint8Array(), groupInfoExtensions: l = [] } = t ?? {};
	Gl(n);
	let u = a ? "mls_public_message" : "mls_private_message", d = Pu(n, o), f = await ou(n, d, J(n.privatePath.leafIndex), r, !0, i);
	if (f.additionalResult.kind === "externalCommit") throw new Tn("Cannot create externalCommit as a member");
	let p = f.additionalResult.kind === "reinit" ? f.additionalResult.reinit : void 0, m = f.additionalResult.kind === "memberCommit" ? f.additionalResult.addedLeafNodes.map(([e]) => Y(e)) : [], [h, g, _, v] = f.needsUpdatePath ? await ks(f.tree, J(n.privatePath.leafIndex), n.groupContext, n.signaturePrivateKey, i, m) : [
		f.tree,
		void 0,
		[],
		void 0
	], ee = f.additionalResult.kind === "memberCommit" && f.additionalResult.extensions.length > 0 ? f.additionalResult.extensions : n.groupContext.extensions, te = {
		...n.groupContext,
		extensions: ee
	}, ne = Tl(v === void 0 ? n.privatePath : El(n.privatePath, await i.hpke.exportPrivateKey(v)), await Dl(Sl(_), n.privatePath.leafIndex, i)), re = _.at(-1), ie = re === void 0 ? g ? i.rng.randomBytes(i.kdf.size) : new Uint8Array(i.kdf.size) : await Cl(h, q(re.nodeIndex), re.secret, i.kdf), { signature: ae, framedContent: oe } = await Cc(n.groupContext, u, {
		proposals: d,
		path: g
	}, {
		senderType: "member",
		leafIndex: n.privatePath.leafIndex
	}, c, n.signaturePrivateKey, i.signature), se = await cu(te, u, oe, ae, await hs(h, i.hash), n.confirmationTag, i.hash), ce = await Vc(n.keySchedule.initSecret, ie, se, f.pskSecret, i.kdf), le = await xc(ce.keySchedule.confirmationKey, se.confirmedTranscriptHash, i.hash), [ue, de, fe] = await zu(a, n, c, oe, {
		contentType: oe.contentType,
		signature: ae,
		confirmationTag: le
	}, i), pe = await Fu(s, se, le, n, h, i, ce, f, _, l), me = f.selfRemoved ? { kind: "removedFromGroup" } : p === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: p
	}, [he, ge] = hu(n), _e = {
		groupContext: se,
		ratchetTree: h,
		secretTree: await Xc(Z(h.length), ce.encryptionSecret, i.kdf),
		keySchedule: ce.keySchedule,
		privatePath: ne,
		unappliedProposals: {},
		historicalReceiverData: he,
		confirmationTag: le,
		signaturePrivateKey: n.signaturePrivateKey,
		groupActiveState: me,
		clientConfig: n.clientConfig
	};
	return yn(ie), yn(ce.encryptionSecret), yn(ce.joinerSecret), {
		newState: _e,
		welcome: pe,
		commit: ue,
		consumed: [
			...fe,
			...ge,
			n.keySchedule.initSecret
		]
	};
}
function Pu(e, t) {
	let n = Object.keys(e.unappliedProposals).map((e) => ({
		proposalOrRefType: "reference",
		reference: _n(e)
	})), r = t.map((e) => ({
		proposalOrRefType: "proposal",
		proposal: e
	}));
	return [...n, ...r];
}
async function Fu(e, t, n, r, i, a, o, s, c, l) {
	let u = await vl(e ? await Ru(t, n, r, i, l, a) : await Lu(t, n, r, l, a), o.welcomeSecret, a), d = s.additionalResult.kind === "memberCommit" ? await Promise.all(s.additionalResult.addedLeafNodes.map(([e, t]) => Iu(i, e, r, c, a, t, u, o, s))) : [];
	return d.length > 0 ? {
		cipherSuite: t.cipherSuite,
		secrets: d,
		encryptedGroupInfo: u
	} : void 0;
}
async function Iu(e, t, n, r, i, a, o, s, c) {
	let l = Fs(e, t, J(n.privatePath.leafIndex)), u = r.find((e) => e.nodeIndex === l), d = await bl(await i.hpke.importPublicKey(a.initKey), o, {
		joinerSecret: s.joinerSecret,
		pathSecret: u?.secret,
		psks: c.pskIds
	}, i.hpke);
	return {
		newMember: await fa(a, i.hash),
		encryptedGroupSecrets: {
			kemOutput: d.enc,
			ciphertext: d.ct
		}
	};
}
async function Lu(e, t, n, r, i) {
	return Pc({
		groupContext: e,
		extensions: r,
		confirmationTag: t,
		signer: n.privatePath.leafIndex
	}, n.signaturePrivateKey, i.signature);
}
async function Ru(e, t, n, r, i, a) {
	let o = M(Jo)(r);
	return await Lu(e, t, n, [...i, {
		extensionType: "ratchet_tree",
		extensionData: o
	}], a);
}
async function zu(e, t, n, r, i, a) {
	let o = {
		wireformat: e ? "mls_public_message" : "mls_private_message",
		content: r,
		auth: i
	};
	if (e) return [
		{
			version: "mls10",
			wireformat: "mls_public_message",
			publicMessage: await ju(t.keySchedule.membershipKey, t.groupContext, o, a)
		},
		t.secretTree,
		[]
	];
	{
		let e = await wu(t.keySchedule.senderDataSecret, n, t.groupContext, t.secretTree, {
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
async function Bu(e, t, n, r, i, a, o) {
	let { nodeIndex: s, resolution: c, updateNode: l } = Is(e, J(t.leafIndex), n, i);
	for (let [e, n] of Vu(c, a).entries()) if (t.privateKeys[n] !== void 0) {
		let i = await o.hpke.importPrivateKey(t.privateKeys[n]), a = l.encryptedPathSecret[e];
		return {
			nodeIndex: s,
			pathSecret: await bo(i, "UpdatePathNode", M(xo)(r), a.kemOutput, a.ciphertext, o.hpke)
		};
	}
	throw new E("No overlap between provided private keys and update path");
}
function Vu(e, t) {
	let n = new Set(t);
	return e.filter((e) => !n.has(e));
}
// node_modules/ts-mls/dist/src/message.js
var Hu = P([Us, Du], (e) => [e.wireformat, e.publicMessage]), Uu = P([Us, ml], (e) => [e.wireformat, e.welcome]), Wu = P([Us, _u], (e) => [e.wireformat, e.privateMessage]), Gu = P([Us, jc], (e) => [e.wireformat, e.groupInfo]), Ku = P([Us, ca], (e) => [e.wireformat, e.keyPackage]), qu = (e) => {
	switch (e.wireformat) {
		case "mls_public_message": return Hu(e);
		case "mls_welcome": return Uu(e);
		case "mls_private_message": return Wu(e);
		case "mls_group_info": return Gu(e);
		case "mls_key_package": return Ku(e);
	}
}, Ju = j(Ws, (e) => {
	switch (e) {
		case "mls_public_message": return O(Ou, (t) => ({
			wireformat: e,
			publicMessage: t
		}));
		case "mls_welcome": return O(hl, (t) => ({
			wireformat: e,
			welcome: t
		}));
		case "mls_private_message": return O(vu, (t) => ({
			wireformat: e,
			privateMessage: t
		}));
		case "mls_group_info": return O(Mc, (t) => ({
			wireformat: e,
			groupInfo: t
		}));
		case "mls_key_package": return O(la, (t) => ({
			wireformat: e,
			keyPackage: t
		}));
	}
}), Yu = M(P([mi, qu], (e) => [e.version, e])), Xu = k([hi, Ju], (e, t) => ({
	...t,
	version: e
})), Zu = () => "accept";
// node_modules/ts-mls/dist/src/processMessages.js
async function Qu(e, t, n, r, i = Zu) {
	if (t.content.epoch < e.groupContext.epoch) throw new w("Cannot process message, epoch too old");
	let a = await Mu(e.keySchedule.membershipKey, e.groupContext, e.ratchetTree, t, r);
	if (a.content.contentType === "proposal") {
		let t = i({
			kind: "proposal",
			proposal: {
				proposal: a.content.proposal,
				senderLeafIndex: Xs(a.content.sender)
			}
		});
		return t === "reject" ? {
			newState: e,
			actionTaken: t,
			consumed: []
		} : {
			newState: await mu(e, a, a.content.proposal, r.hash),
			actionTaken: t,
			consumed: []
		};
	}
	return $u(e, a, "mls_public_message", n, i, r);
}
async function $u(e, t, n, r, i, a) {
	if (t.content.epoch !== e.groupContext.epoch) throw new w("Could not validate epoch");
	let o = t.content.sender.senderType === "member" ? J(t.content.sender.leafIndex) : void 0, s = await ou(e, t.content.commit.proposals, o, r, !1, a), c = i({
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
		if (n === void 0) throw new w("Cannot verify commit leaf node because no commiter leaf index found");
		$(await Ql(t.content.commit.path.leafNode, n, e.groupContext, e.clientConfig.authService, a.signature)), $(await tu(s.tree, t.content.commit.path.leafNode, n));
	}
	if (s.needsUpdatePath && t.content.commit.path === void 0) throw new w("Update path is required");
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
	} : e.groupContext, [u, d, f] = await ed(t.content.commit.path, t.content.sender, s.tree, a, e, l, s.additionalResult.kind === "memberCommit" ? s.additionalResult.addedLeafNodes.map((e) => Y(J(e[0]))) : [Xo(s.tree) ?? q(s.tree.length + 1)], a.kdf), p = await hs(f, a.hash);
	if (t.auth.contentType !== "commit") throw new w("Received content as commit, but not auth");
	let m = await cu(l, n, t.content, t.auth.signature, p, e.confirmationTag, a.hash), h = s.additionalResult.kind === "externalCommit" ? s.additionalResult.externalInitSecret : e.keySchedule.initSecret, g = await Vc(h, d, m, s.pskSecret, a.kdf);
	if (!await Sc(g.keySchedule.confirmationKey, t.auth.confirmationTag, m.confirmedTranscriptHash, a.hash)) throw new En("Could not verify confirmation tag");
	let _ = await Xc(Z(f.length), g.encryptionSecret, a.kdf), v = s.additionalResult.kind === "reinit" ? s.additionalResult.reinit : void 0, ee = s.selfRemoved ? { kind: "removedFromGroup" } : v === void 0 ? { kind: "active" } : {
		kind: "suspendedPendingReinit",
		reinit: v
	}, [te, ne] = hu(e);
	yn(d), yn(g.joinerSecret), yn(g.encryptionSecret);
	let re = [...ne, h];
	return {
		newState: {
			...e,
			secretTree: _,
			ratchetTree: f,
			privatePath: u,
			groupContext: m,
			keySchedule: g.keySchedule,
			confirmationTag: t.auth.confirmationTag,
			historicalReceiverData: te,
			unappliedProposals: {},
			groupActiveState: ee
		},
		actionTaken: c,
		consumed: re
	};
}
async function ed(e, t, n, r, i, a, o, s) {
	if (e === void 0) return [
		i.privatePath,
		new Uint8Array(s.size),
		n
	];
	if (t.senderType === "member") {
		let s = await Ps(n, J(t.leafIndex), e, r.hash), [c, l] = await td(s, i, J(t.leafIndex), {
			...a,
			treeHash: await hs(s, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			c,
			l,
			s
		];
	}
	{
		let [t, s] = $o(n, e.leafNode), c = X(s), l = await Ps(t, c, e, r.hash, !0), [u, d] = await td(l, i, c, {
			...a,
			treeHash: await hs(l, r.hash),
			epoch: a.epoch + 1n
		}, e, o, r);
		return [
			u,
			d,
			l
		];
	}
}
async function td(e, t, n, r, i, a, o) {
	let s = await Bu(e, t.privatePath, n, r, i, a, o), c = await wl(e, q(s.nodeIndex), s.pathSecret, o.kdf), l = Tl(t.privatePath, await Dl(c, t.privatePath.leafIndex, o)), u = c[Q(Z(e.length))];
	if (u === void 0) throw new E("Could not find secret for root");
	return [l, await K(u, "path", o.kdf)];
}
// src/e2ee/tsmls.ts
var nd = (e) => new Uint8Array(Yu(e));
function rd(e, t) {
	let [n, r] = Xu(e, 0) ?? [];
	if (n?.wireformat !== t || r !== e.length) throw Error(`mls: malformed ${t}`);
	return n;
}
function id({ credential: e, signaturePublicKey: t }) {
	if (e.credentialType !== "basic") throw Error("mls: the credential is not basic");
	return {
		credential: e.identity,
		signatureKey: t
	};
}
var ad = class e {
	groupId;
	epoch;
	ownLeaf;
	leaves;
	authenticator;
	state;
	suite;
	constructor(e, t) {
		this.state = {
			...e,
			historicalReceiverData: /* @__PURE__ */ new Map()
		}, this.suite = t, this.groupId = e.groupContext.groupId, this.epoch = Number(e.groupContext.epoch), this.ownLeaf = e.privatePath.leafIndex, this.leaves = e.ratchetTree.flatMap((e, t) => e?.nodeType === "leaf" ? [{
			index: t / 2,
			...id(e.leaf)
		}] : []), this.authenticator = e.keySchedule.epochAuthenticator.slice();
	}
	async exportSecret(e, t, n) {
		return await Rc(this.state.keySchedule.exporterSecret, e, t, n, this.suite);
	}
	async commit(t, n) {
		let r = [...t.map((e) => ({
			proposalType: "remove",
			remove: { removed: e }
		})), ...n.map((e) => ({
			proposalType: "add",
			add: { keyPackage: rd(e, "mls_key_package").keyPackage }
		}))], { commit: i, welcome: a, newState: o } = await Nu({
			state: this.state,
			cipherSuite: this.suite
		}, {
			extraProposals: r,
			wireAsPublicMessage: !0,
			ratchetTreeExtension: !0
		});
		return {
			commit: nd(i),
			welcome: a ? nd({
				version: "mls10",
				wireformat: "mls_welcome",
				welcome: a
			}) : null,
			next: new e(o, this.suite)
		};
	}
	async process(t) {
		let { publicMessage: n } = rd(t, "mls_public_message"), { content: r } = n;
		if (r.contentType !== "commit" || r.sender.senderType !== "member") throw Error("mls: not a commit of a member");
		if (Number(r.epoch) !== this.epoch || !Pe(r.groupId, this.groupId)) throw Error("mls: the commit is for another epoch");
		if (!r.commit.proposals.every((e) => e.proposalOrRefType === "proposal" && ["add", "remove"].includes(String(e.proposal.proposalType)))) throw Error("mls: the commit has a proposal other than Add and Remove");
		let { newState: i } = await Qu(this.state, n, jl, this.suite);
		if (i.groupActiveState.kind !== "active") throw Error("mls: the commit removes this member");
		let a = new e(i, this.suite), { leafIndex: o } = r.sender, [s, c] = [this, a].map((e) => e.leaves.find((e) => e.index === o));
		if (!s || !c || !Pe(s.credential, c.credential) || !Pe(s.signatureKey, c.signatureKey)) throw Error("mls: the committer changes its identity");
		return a;
	}
	erase() {
		for (let e of Object.values(this.state.keySchedule)) e.fill(0);
	}
};
async function od(e, t) {
	if (e.cipherSuite !== "MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519" || !await da(e, t.signature)) throw Error("mls: invalid KeyPackage");
	let n = /* @__PURE__ */ new Uint8Array();
	return await t.hpke.seal(await t.hpke.importPublicKey(e.leafNode.hpkePublicKey), n, n), id(e.leafNode);
}
async function sd() {
	let e = await Fn();
	return {
		async newApplicant(t) {
			let n = await e.signature.keygen(), { publicPackage: r, privatePackage: i } = await pa({
				credentialType: "basic",
				identity: await t(n.publicKey)
			}, {
				versions: ["mls10"],
				ciphersuites: [An],
				extensions: [],
				proposals: [],
				credentials: ["basic"]
			}, Ni, [], n, e);
			return {
				keyPackage: nd({
					version: "mls10",
					wireformat: "mls_key_package",
					keyPackage: r
				}),
				createGroup: async (t) => new ad(await du(t, r, i, [], e), e),
				join: async (t) => new ad(await lu(rd(t, "mls_welcome").welcome, r, i, jl, e), e)
			};
		},
		inspect: async (t) => od(rd(t, "mls_key_package").keyPackage, e)
	};
}
// src/e2ee/support.ts
var cd;
function ld() {
	return cd ??= ud().catch((e) => (y("e2ee unsupported", String(e)), cd = void 0, null)), cd;
}
async function ud() {
	let [e, t] = await Promise.all([(async () => {
		let e = await sd();
		return await e.inspect((await e.newApplicant(async () => je("self-test"))).keyPackage), e;
	})(), Sr()]);
	if (!t) throw Error("no encoded transforms");
	return {
		mls: e,
		createFrames: xr
	};
}
// src/signaling.ts
var dd = /* @__PURE__ */ new Map([
	[$n.takenOver, "replaced"],
	[$n.violation, "refused"],
	[$n.removed, "removed"],
	[$n.expired, "expired"],
	[$n.goingAway, "expired"]
]), fd = 6e3, pd = 3e3, md = 64, hd = [
	300,
	1e3,
	2e3,
	4e3
], gd = /* @__PURE__ */ new Set([
	"internal",
	"rate_limited",
	"too_many"
]);
function _d(e, t) {
	let n = hd[Math.min(e, hd.length - 1)] ?? 0;
	return Math.round(n * (.8 + .4 * t()));
}
var vd = class {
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
						return n(e instanceof i ? e : new i("media", String(e))), this.leave();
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
			if (this.pending.size >= md) {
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
		this.state === "resuming" ? (clearTimeout(this.retryTimer), this.resume()) : this.state === "open" && this.ping(pd);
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
			t = new WebSocket(this.url, Zn);
		} catch {
			e.failed(0);
			return;
		}
		this.socket = t;
		let n = (t, n) => {
			y("ws ended", `${t} ${n}`), this.detach(1e3), this.state === "open" ? this.dropped(n) : e.failed(n);
		};
		this.attemptTimer = setTimeout(() => n("timeout", 0), fd), t.onopen = () => e.opened(t), t.onmessage = (e) => {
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
		let t = dd.get(e);
		if (t) return this.end(t);
		this.state = "resuming", this.droppedAt = Date.now(), this.attempt = 0, this.handler.status("resuming"), this.retryLater();
	}
	retryLater(e = 0) {
		let t = this.seat;
		if (!t || this.state !== "resuming") return;
		let n = Math.max(e, _d(this.attempt++, this.random));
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
						this.enter(), y("signaling resumed", `${this.lastSeq} to ${e.seq}`);
						for (let [e, t] of this.pending) this.send(e, t);
						this.handler.status("open");
					},
					reject: (e) => {
						y("resume refused", e.code), this.detach(1e3), gd.has(e.code) ? this.retryLater(e.retryAfterMs) : this.end("expired");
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
				let t = dd.get(e);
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
}, yd = 1e4, bd = 100, xd = class {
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
		let t = new WebSocket(this.url, Zn);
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
		}, yd);
	}
	receive(e) {
		if (this.heard = !0, e.type === "error") return this.again(new i(e.error.code, e.error.message, e.error.retryAfterMs));
		this.tries = 0, e.type === "lobby" && (y("lobby", e.state), e.state === "waiting" ? this.hooks.waiting(e.hosted) : e.state === "admitted" ? this.end(e.pass ?? "") : this.end(new i(e.state === "closed" ? "room_closed" : "turned_away")));
	}
	again(e) {
		if (!this.ended) {
			if (this.drop(), e.code === "conflict") return this.end("");
			if (e.code !== "network" && e.retryAfterMs === 0 || this.tries >= bd) return this.end(e);
			this.timer = setTimeout(() => void this.knock(), Math.max(e.retryAfterMs, _d(this.tries++, Math.random)));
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
}, Sd = {
	width: 1280,
	height: 720
}, Cd = [
	[518400, 3],
	[129600, 2],
	[0, 1]
];
function wd(e) {
	return e <= 150 ? 8e4 : e <= 200 ? 13e4 : e <= 300 ? 35e4 : e <= 400 ? 5e5 : e <= 600 ? 1e6 : e <= 800 ? 17e5 : 25e5;
}
function Td(e, t, n, r = t) {
	let { width: i, height: a } = n.width > 0 && n.height > 0 ? n : Sd, o = Math.min(t, Cd.find(([e]) => i * a >= e)[1]), s = Math.min(i, a);
	return Array.from({ length: t }, (t, n) => {
		let i = 2 ** Math.max(0, o - 1 - n), a = wd(s / i);
		return {
			active: n < Math.min(o, Math.max(r, 1)),
			scaleResolutionDownBy: i,
			maxBitrate: e === "screen" ? Math.max(a, 25e5) : a,
			...n > 0 && { scalabilityMode: "L1T1" }
		};
	});
}
// src/peer.ts
var Ed = class {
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
			rtcpMuxPolicy: "require",
			...t.frames && br
		}), this.pc.oniceconnectionstatechange = () => {
			y("ice", this.pc.iceConnectionState), t.iceState(this.pc.iceConnectionState);
		}, this.pc.ontrack = ({ receiver: e, transceiver: n }) => t.frames?.attachReceiver(e, n.mid ?? ""), this.pc.onconnectionstatechange = () => y("connection", this.pc.connectionState);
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
				n && (this.sections.set(e, t), this.hooks.frames?.attachSender(n.sender, e), await n.sender.replaceTrack(this.hooks.trackFor(e)), n.direction = "sendonly", n.sender.setStreams?.(this.stream), await this.tune(e));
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
		let { width: i = 0, height: a = 0 } = t.track?.getSettings() ?? {}, o = this.wanted.get(this.sections.get(e)?.track ?? ""), s = Td(e, r.length, {
			width: i,
			height: a
		}, o);
		r.forEach((e, t) => Object.assign(e, s[t]));
		let c = this.hooks.modeFor(e);
		c && r.length === 1 && Object.assign(r[0], { scalabilityMode: c }), e === "screen" && (n.degradationPreference = "maintain-resolution");
		try {
			await t.setParameters(n);
		} catch (e) {
			y("setParameters refused", String(e));
		}
	}
	after(e) {
		let t = this.chain.then(e);
		return this.chain = t.catch(() => void 0), Promise.race([t, this.ended]);
	}
}, Dd = 12e3, Od = 5e3, kd = 6, Ad = class {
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
				this.wasConnected || this.later(Dd);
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
		this.asking || this.stopped || (this.asking = !0, y("ask for ICE restart"), this.hooks.restart().catch(() => void 0).finally(() => {
			this.asking = !1, this.connected || this.later(Od);
		}));
	}
	later(e) {
		clearTimeout(this.timer), this.stopped || (this.timer = setTimeout(() => {
			this.connected || this.stopped || (++this.asks > kd ? (this.stop(), this.hooks.rejoin()) : this.lost());
		}, e));
	}
}, jd = {
	width: 0,
	height: 0,
	pinned: !1
}, Md = 200, Nd = 1e3, Pd = 16;
function Fd(e, t) {
	let n = /* @__PURE__ */ new Map();
	for (let r of e.people) if (r.id !== e.me) for (let e of r.tracks) e.kind === "video" && n.set(e.id, t.get(e.source === "screen" ? `${r.id}/screen` : r.id) ?? jd);
	return n;
}
var Id = class {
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
		this.schedule(n ? this.sentAt + Md - performance.now() : Md);
	}
	close() {
		clearTimeout(this.timer), this.wanted = /* @__PURE__ */ new Map();
	}
	changes() {
		let e = [];
		for (let [t, n] of this.wanted) {
			let r = Ld(t, n), i = this.told.get(t);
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
		for (let t = 0; t < e.length; t += Qn.tracksPerRequest) {
			let n = e.slice(t, t + Qn.tracksPerRequest);
			for (let e of n) this.told.set(e.track, e);
			this.send(n).catch((e) => this.failed(n, a(e)));
		}
	}
	failed(e, t) {
		if (y("view failed", t.code), t.code !== "session_gone") {
			for (let t of e) this.told.get(t.track) === t && this.told.delete(t.track);
			this.schedule(t.retryAfterMs || Nd);
		}
	}
};
function Ld(e, { width: t, height: n, pinned: r }) {
	let i = (e) => Math.min(Math.ceil(e / Pd) * Pd, Qn.viewPixels), a = {
		track: e,
		width: i(t),
		height: i(n)
	};
	return r && (a.pinned = !0), a;
}
// src/room.ts
var Rd = {
	came() {},
	went() {},
	mutedByHost() {},
	wrote() {},
	back() {},
	recordingOver() {},
	raised() {},
	role() {},
	moved() {}
}, zd = 1, Bd = 4e3, Vd = 3e5, Hd = 3, Ud = /* @__PURE__ */ new Set([
	"bad_request",
	"unsupported_version",
	"unauthorized",
	"forbidden",
	"room_closed",
	"not_found",
	"unsupported_codec",
	"room_locked",
	"turned_away",
	"misdirected",
	"e2ee_unsupported",
	"e2ee_downgrade"
]), Wd = class {
	store;
	publishing;
	sinks;
	entry;
	hooks;
	signaling = null;
	lobby = null;
	peerNow = null;
	encryption = null;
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
		let { room: e, name: t } = this.store.get(), n = new xd(this.entry.socket, t, {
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
		let t = this.stay, { room: n, name: r } = this.store.get(), o = await this.entry.token(n, r), [s, c] = await Promise.all([this.publishing.publications(), ld()]);
		if (t !== this.stay) throw new i("interrupted");
		if (!c && this.store.get().encryption.pin) throw new i("e2ee_unsupported");
		let l = (e) => this.signaling === u && this.event(e), u = new vd(this.entry.socket, {
			joined: (e) => this.joined(u, e, s, c),
			event: (e) => this.encryption && this.signaling === u ? this.encryption.text.receive(e, l) : l(e),
			status: (e) => this.signaling === u && this.status(e),
			lost: (e) => this.signaling === u && this.lost(e)
		});
		this.signaling = u, await u.join({
			token: o,
			name: r,
			publish: s,
			client: this.entry.client,
			...e && { pass: e },
			...c && { e2ee: zd }
		}).catch((e) => {
			throw a(e).problem === "e2ee_required" ? new i("e2ee_unsupported", a(e).message) : e;
		});
	}
	leave() {
		this.stay++, this.inVain = 0, this.signaling?.leave(), this.tearDown();
	}
	async ask(e, t) {
		let n = this.need();
		return (this.encryption?.text ?? n).request(e, t);
	}
	async exportKey(e) {
		if (!this.encryption) throw new i("e2ee_no_key");
		return this.encryption.exportKey(e);
	}
	async admit(e, t) {
		let n = 0;
		do
			await this.need().request("admit", {
				knocks: e.slice(n, n + Qn.tracksPerRequest),
				refuse: t
			});
		while ((n += Qn.tracksPerRequest) < e.length);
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
		await this.ask("chat", {
			text: e,
			everywhere: t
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
	joined(e, t, n, r) {
		if (this.signaling !== e) return;
		let a = t.encryption;
		if (s(a ? l(a) : "", this.store.get().encryption.pin)) throw new i("e2ee_downgrade");
		y("joined", t.participant), this.subscribed = /* @__PURE__ */ new Set(), this.views = new Id((t) => e.request("view", { views: t })), this.inVain++;
		let o = new Ad({
			restart: () => e.request("restart", {}),
			rejoin: () => {
				this.signaling === e && (this.inVain < Hd ? this.rejoin(0) : this.over("failed", "media"));
			},
			media: (e) => {
				e === "connected" && (this.inVain = 0), this.store.dispatch({
					type: "media",
					media: e
				});
			}
		});
		this.encryption = r && a ? this.encrypt(e, r, t) : null;
		let c = new Ed(t.iceServers, {
			frames: this.encryption?.frames,
			trackFor: (e) => this.publishing.trackFor(e),
			modeFor: (e) => this.publishing.modeFor(e),
			changed: () => this.receiversChanged(c),
			iceState: (e) => this.peerNow === c && o.ice(e)
		});
		this.recovery = o, this.peerNow = c;
		for (let e of [this.store.get().room, t.room]) this.entry.keep(e, t.pass);
		this.store.dispatch({
			type: "joined",
			reply: t
		}), this.encryption && a ? this.encryption.start(a) : this.store.dispatch({
			type: "encryption",
			update: f(a)
		}), this.publishing.attach({
			setTrack: (e, t) => c.setTrack(e, t),
			mute: (t, n) => e.request("mute", {
				track: t,
				muted: n
			}),
			publish: (t) => e.request("publish", { publications: t }),
			unpublish: (t) => e.request("unpublish", { tracks: t })
		}, n, t.tracks), this.subscribe(), this.readHistory(e);
		let { captionsIn: u } = this.store.get();
		u && e.request("captions", { language: u }).catch(() => void 0);
	}
	encrypt(e, t, n) {
		return new mr(t, this.store, n, {
			request: (t, n) => e.request(t, n),
			started: () => this.subscribe(),
			failed: (t) => {
				y("e2ee session failed", t), this.signaling === e && this.rejoin(1e3);
			}
		});
	}
	event(e) {
		let t = this.store.get();
		switch (this.store.dispatch({
			type: "event",
			event: e
		}), this.encryption?.handle(e), e.type) {
			case "offer":
				this.answer(e);
				return;
			case "media":
				y("media", e.state), this.recovery?.server(e.state);
				return;
			case "slots":
				this.playSound();
				return;
			case "demand":
				y("demand", `${e.track} ${e.layers}`), this.peerNow?.demand(e.track, e.layers);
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
				}), Bd);
				return;
			}
			case "moved":
				y("moved", e.room), this.subscribed = /* @__PURE__ */ new Set(), this.signaling && this.readHistory(this.signaling), this.hooks.moved(e.room), this.playSound();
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
		this.ask("history", {}).then(({ lines: t }) => this.signaling === e && this.store.dispatch({
			type: "history",
			lines: t
		}), (e) => y("no history", a(e).code));
	}
	stopped(e) {
		let t = this.publishing.mutedByOther(e);
		t && this.hooks.mutedByHost(t);
	}
	async answer(e) {
		let { peerNow: t, signaling: n } = this;
		if (t && n) {
			y("offer", e.number);
			try {
				let r = await t.answer(e);
				if (this.peerNow !== t) return;
				await n.request("answer", {
					number: e.number,
					sdp: r
				}), y("answered", e.number);
			} catch (e) {
				if (this.peerNow !== t) return;
				let n = a(e);
				y("answer failed", `${n.code} ${n.message}`), n.code !== "stale_offer" && this.rejoin(1e3);
			}
		}
	}
	show() {
		this.views?.show(Fd(this.store.get(), this.sizes));
	}
	subscribe() {
		this.show(), queueMicrotask(() => {
			let e = this.signaling;
			if (!e || this.encryption?.started === !1) return;
			let t = new Set(le(this.store.get()));
			for (let e of this.subscribed) t.has(e) || this.subscribed.delete(e);
			let n = [...t].filter((e) => !this.subscribed.has(e));
			for (let t = 0; t < n.length; t += Qn.tracksPerRequest) {
				let r = n.slice(t, t + Qn.tracksPerRequest);
				for (let e of r) this.subscribed.add(e);
				e.request("subscribe", { tracks: r }).catch((t) => {
					if (y("subscribe failed", a(t).code), this.signaling !== e) return;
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
		switch (y("session lost", e), e) {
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
		let i = Date.now() + Vd, o = e;
		for (let e = 0;; e++) {
			if (await new Promise((e) => setTimeout(e, o)), t !== this.stay) return;
			try {
				await this.enter(), r !== "blocked" && this.hooks.back();
				return;
			} catch (n) {
				if (t !== this.stay) return;
				let r = a(n);
				if (y("rejoin failed", r.code), r.code === "room_closed") return this.over("ended");
				if (Ud.has(r.code) || Date.now() > i) return this.over("failed", r.problem);
				o = Math.max(r.retryAfterMs, _d(e, Math.random));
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
		this.lobby?.leave(), this.lobby = null, this.recovery?.stop(), this.recovery = null, this.views?.close(), this.views = null, this.publishing.detach(), this.peerNow?.close(), this.peerNow = null, this.encryption?.close(), this.encryption = null, this.signaling = null, this.sinks.sync(/* @__PURE__ */ new Map());
	}
}, Gd = {
	vp9: ["L3T3_KEY", "L1T3"],
	av1: ["L3T3_KEY", "L1T3"]
};
async function Kd(e, t) {
	for (let n of (t && Gd[e]) ?? []) {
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
function qd(e, t) {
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
var Jd = class {
	video;
	live;
	shown = "";
	constructor(e, t) {
		this.video = e, this.live = t, e.muted = !0, e.autoplay = !0, e.playsInline = !0;
	}
	show(e, t) {
		let n = e && t ? `${e} ${t.id}` : "";
		if (n === this.shown || (this.shown = n, this.live(!1), Yd(this.video, null), !n)) return;
		Yd(this.video, t);
		let r = () => this.shown === n && this.live(!0);
		"requestVideoFrameCallback" in this.video ? this.video.requestVideoFrameCallback(r) : this.video.addEventListener("playing", r, { once: !0 });
	}
};
function Yd(e, t) {
	(e.srcObject instanceof MediaStream ? e.srcObject.getVideoTracks()[0] ?? null : null) !== t && (e.srcObject = t ? new MediaStream([t]) : null, t && e.play().catch(() => void 0));
}
// src/ui/sizes.ts
var Xd = class {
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
			let { video: r, inside: i, pinned: a } = n, { width: o, height: s } = Zd(n), c = document.pictureInPictureElement === r || i && !this.covered && document.visibilityState === "visible", l = this.other.key === t ? this.other : {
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
function Zd({ video: e, width: t, height: n }) {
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
var Qd = !1, $d = null, ef = !1;
function tf(e) {
	Qd !== e && (Qd = e, nf());
}
async function nf() {
	ef || (Qd ? $d || document.hidden || !("wakeLock" in navigator) || (ef = !0, $d = await navigator.wakeLock.request("screen").catch(() => null), ef = !1, $d?.addEventListener("release", () => {
		$d = null;
	}), Qd || await nf()) : (await $d?.release().catch(() => void 0), $d = null));
}
document.addEventListener("visibilitychange", () => void nf());
// sdk/src/meeting.ts
async function rf(e) {
	let t = new af(e);
	return await t.join(), t;
}
var af = class {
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
	constructor({ server: e, token: t, name: n, microphone: r = !1, camera: i = !1, codec: a = "", encryption: o }) {
		this.wished = {
			microphone: r,
			camera: i
		};
		let { get: s, subscribe: c, dispatch: l } = qd(v(n, "en"), ee);
		this.store = {
			get: s,
			subscribe: c,
			dispatch: (e) => this.act(e, l)
		}, l({
			type: "encryption",
			update: { set: { pin: o ?? "" } }
		}), this.media = new we((e) => this.publishing.ended(e));
		let u = navigator.mediaCapabilities;
		this.publishing = new ke(this.store, this.media, {
			codec: a,
			scalability: Kd(a, u?.encodingInfo.bind(u)),
			failed: (e, t) => this.emit("problem", {
				source: e,
				problem: t
			}),
			refused: (e) => reportError(e)
		}), this.speakers.hidden = !0, this.sinks = new ye(this.speakers, (e) => this.store.dispatch({
			type: "sound",
			blocked: e
		})), this.stay = new Wd(this.store, this.publishing, this.sinks, {
			socket: be(e),
			client: "sdk/1",
			token: async () => typeof t == "function" ? t() : t,
			pass: () => this.pass,
			keep: (e, t) => {
				this.pass = t;
			}
		}, Rd), c((e) => {
			this.draw(e), tf(e.screen === "meeting"), this.emit("change", this);
		});
	}
	join() {
		return this.joining ??= this.enter();
	}
	async enter() {
		this.sizes = new Xd((e) => this.stay.showing(e)), this.life = new AbortController();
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
		return ce(this.store.get());
	}
	get speaker() {
		return this.store.get().speaker;
	}
	get chat() {
		return this.store.get().chat;
	}
	get connection() {
		return sf(this.store.get());
	}
	get encryption() {
		return this.store.get().encryption;
	}
	get own() {
		return this.store.get().own;
	}
	set(e, t) {
		return this.publishing.set(e, t);
	}
	devices() {
		return Oe();
	}
	async use(e, { id: t }) {
		ge(e, t), e === "speaker" ? this.sinks.route() : await this.publishing.reopen(e);
	}
	show(e, t, n = "camera") {
		let r = of(t, n), i = new Jd(e, (t) => {
			e.style.visibility = t ? "" : "hidden";
		});
		return e.style.visibility = "hidden", this.pictures.get(r)?.show("", null), this.pictures.set(r, i), t !== this.me && this.sizes?.watch(r, e, e, !1), this.draw(this.store.get()), () => {
			i.show("", null), this.pictures.get(r) === i && (this.pictures.delete(r), this.sizes?.forget(r));
		};
	}
	track(e, t = "camera") {
		return this.find(de(this.store.get()), of(e, t))?.track ?? null;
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
	exportKey(e) {
		return this.stay.exportKey(e);
	}
	act(e, t) {
		let n = this.store.get();
		t(e);
		let r = this.store.get();
		e.type === "event" && e.event.type !== "lobby" && this.emit(e.event.type, e.event), n.lobby !== r.lobby && this.emit("lobby", r.lobby), (n.link !== r.link || n.media !== r.media) && this.emit("connection", sf(r)), n.soundBlocked !== r.soundBlocked && this.emit("soundBlocked", r.soundBlocked), n.encryption.mode !== r.encryption.mode && r.screen === "meeting" && this.emit("encryptionMode", r.encryption);
		for (let e of r.encryption.alarms) n.encryption.alarms.includes(e) || this.emit("encryptionAlarm", e);
		e.type === "over" && this.end(r);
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
		let t = de(e);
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
}, of = (e, t) => t === "screen" ? `${e}/screen` : e, sf = ({ link: e, media: t }) => ({
	signaling: e,
	media: t
});
export { i as Failure, af as Meeting, r as SottoRoom, rf as join };
