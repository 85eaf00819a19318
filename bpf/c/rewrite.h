/* From what came in to what goes out, for every program that relays. */
#pragma once

#include "maps.h"
#include "parse.h"

#define FOUND VERDICTS /* of find alone: there is a flow */

/* A packet on its way: what came in, what goes out, and the lengths of both. */
struct job {
	struct packet in;
	struct flow_out out;
	union {
		struct iphdr v4;
		struct ipv6hdr v6;
	} ip;
	__u32 payload; /* without header and padding */
	__u32 len;     /* of UDP, going out */
	__u64 padding; /* its sum */
	__u16 check;   /* of UDP, going out */
};

/* Reads a byte of a packet, which may lie in pieces. */
typedef long (*byte_of)(void *ctx, __u32 at, __u8 *to);

/* Padding after ChannelData is allowed over UDP, by up to three bytes. */
static __always_inline enum verdict measure(struct job *j, void *ctx, byte_of byte)
{
	__u32 whole = j->in.len - sizeof(struct udphdr), pad, at;
	__u8 b = 0;

	j->payload = whole;
	j->padding = 0;
	j->len = j->in.len + CHANNEL_HEADER;
	if (j->out.channel)
		return j->in.l3 + j->len > j->out.mtu ? ROOM : RELAYED_DOWN;

	j->payload = bpf_ntohs(j->in.word[1]);
	pad = whole - CHANNEL_HEADER - j->payload;
	if (whole < CHANNEL_HEADER || pad > 3 || j->payload == 0)
		return LENGTH;
	j->len = j->payload + sizeof(struct udphdr);
	if (j->in.l3 + j->len > j->out.mtu)
		return ROOM;
	at = LOOKED_AT(j->in.l3) + j->payload;
	for (__u32 i = 0; i < 3 && i < pad; i++) {
		if (byte(ctx, at + i, &b))
			return LENGTH;
		j->padding += (j->payload + i) & 1 ? (__u64)b << 8 : b;
	}
	return RELAYED_UP;
}

/* The UDP checksum of what goes out; 0 means none, which IPv4 allows. */
static __always_inline enum verdict checksum(struct job *j)
{
	const struct udphdr *udp = &j->in.udp;
	__u64 before = sum_pseudo(&j->in.key.remote, &j->in.key.local, udp->len);
	__u64 after = sum_pseudo(&j->out.source, &j->out.dest, bpf_htons(j->len));

	if (!udp->check) {
		j->check = 0;
		return j->in.l3 == sizeof(struct iphdr) ? MISS : CHECKSUM;
	}
	/* The sender left the rest of the sum to a device (CHECKSUM_PARTIAL), which would count from where UDP was. */
	if (udp->check == fold(before))
		return CHECKSUM;
	before += (__u64)udp->source + udp->dest + udp->len;
	after += (__u64)j->out.source_port + j->out.dest_port + bpf_htons(j->len);
	if (j->out.channel)
		after += (__u64)j->out.channel + bpf_htons(j->payload);
	else
		before += (__u64)j->in.word[0] + j->in.word[1] + j->padding;
	j->check = csum_replace(udp->check, before, after);
	if (!j->check)
		j->check = 0xffff;
	return MISS;
}

/* TTL one less; DSCP, ECN, DF and identification as they were (RFC 8656 §15). */
static __always_inline void rewrite_v4(struct job *j)
{
	struct iphdr *ip = &j->ip.v4;
	__be16 *hops = (void *)&ip->ttl;
	__u64 gone = (__u64)ip->saddr + ip->daddr + ip->tot_len + *hops;

	ip->saddr = j->out.source.word[3];
	ip->daddr = j->out.dest.word[3];
	ip->tot_len = bpf_htons(sizeof(*ip) + j->len);
	ip->ttl--;
	ip->check = csum_replace(ip->check, gone, (__u64)ip->saddr + ip->daddr + ip->tot_len + *hops);
}

static __always_inline void rewrite_v6(struct job *j)
{
	struct ipv6hdr *ip = &j->ip.v6;

	__builtin_memcpy(&ip->saddr, &j->out.source, sizeof(struct addr));
	__builtin_memcpy(&ip->daddr, &j->out.dest, sizeof(struct addr));
	ip->payload_len = bpf_htons(j->len);
	ip->hop_limit--;
}

/* Puts the headers where they belong in the resized packet. */
static __always_inline int put(void *data, void *end, const struct job *j, __be16 proto, __u32 l3)
{
	struct ethhdr *eth = data;
	struct udphdr *udp = (void *)(eth + 1) + l3;
	__be16 *channel = (void *)(udp + 1);

	if ((void *)(udp + 1) > end)
		return -1;
	eth->h_proto = proto;
	__builtin_memcpy(eth + 1, &j->ip, l3);
	udp->source = j->out.source_port;
	udp->dest = j->out.dest_port;
	udp->len = bpf_htons(j->len);
	udp->check = j->check;
	if (!j->out.channel)
		return 0;
	if ((void *)(channel + 2) > end)
		return -1;
	channel[0] = j->out.channel;
	channel[1] = bpf_htons(j->payload);
	return 0;
}

/* Finds the flow, and copies what changing the packet would take away. */
static __always_inline enum verdict find(void *data, void *end, __u32 frame, struct job *j)
{
	struct flow_out *out;
	enum verdict v = parse(data, end, &j->in);

	if (v != MISS)
		return v;
	out = bpf_map_lookup_elem(&flows, &j->in.key);
	/* The server also binds the channels up to 0x7fff of RFC 5766 §11, which coturn's clients use. */
	if (!out && bpf_ntohs(j->in.word[0]) >> 14 == 1) {
		j->in.key.channel = j->in.word[0];
		out = bpf_map_lookup_elem(&flows, &j->in.key);
	}
	if (!out)
		return MISS;
	j->out = *out;
	if (frame < sizeof(struct ethhdr) + j->in.l3 + j->in.len)
		return LENGTH;
	if (j->in.l3 == sizeof(struct iphdr)) {
		if (data + sizeof(struct ethhdr) + sizeof(struct iphdr) > end)
			return LENGTH;
		__builtin_memcpy(&j->ip.v4, data + sizeof(struct ethhdr), sizeof(struct iphdr));
	} else {
		if (data + sizeof(struct ethhdr) + sizeof(struct ipv6hdr) > end)
			return LENGTH;
		__builtin_memcpy(&j->ip.v6, data + sizeof(struct ethhdr), sizeof(struct ipv6hdr));
	}
	return FOUND;
}

/* What is left of the frame when padding and whatever follows IP is gone, its
 * header still as it came. */
static __always_inline __u32 trimmed(const struct job *j)
{
	return sizeof(struct ethhdr) + j->in.l3 + (j->out.channel ? j->in.len : j->len + CHANNEL_HEADER);
}
