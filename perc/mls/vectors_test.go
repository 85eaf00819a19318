package mls

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/framing"
	"github.com/sotto-edge/sotto/perc/mls/internal/group"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/schedule"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A vector is a JSON object of a vector file.
type vector map[string]any

func (v vector) bytes(key string) []byte {
	if v[key] == nil {
		return nil
	}
	return must.GetOrPanic(hex.DecodeString(v[key].(string)))
}

func (v vector) text(key string) string   { return v[key].(string) }
func (v vector) number(key string) uint32 { return uint32(v[key].(float64)) }
func (v vector) object(key string) vector { return v[key].(map[string]any) }
func (v vector) list(key string) []any    { return v[key].([]any) }
func (v vector) suite() ciphersuite.ID    { return ciphersuite.ID(v.number("cipher_suite")) }

func (v vector) objects(key string) (out []vector) {
	for _, element := range v.list(key) {
		out = append(out, element.(map[string]any))
	}
	return out
}

func (v vector) expect(t *testing.T, key string, got []byte) {
	t.Helper()
	if want := v.bytes(key); !bytes.Equal(got, want) {
		t.Fatalf("%s = %x, want %x", key, got, want)
	}
}

// forEachVector runs the vectors of a file. Their verification steps are those of
// github.com/mlswg/mls-implementations.
func forEachVector(t *testing.T, name string, test func(*testing.T, vector)) {
	data, err := os.ReadFile(filepath.Join(suite.RequireShared(t, "vectors/mls"), name+".json"))
	must.Succeed(t, err)
	var vectors []vector
	must.Succeed(t, json.Unmarshal(data, &vectors))
	vectors = slices.DeleteFunc(vectors, func(v vector) bool { return v["cipher_suite"] != nil && v.suite().Check() != nil })
	if len(vectors) == 0 {
		t.Fatal("no vector for a supported cipher suite")
	}
	for i, v := range vectors {
		t.Run(fmt.Sprint(i), func(t *testing.T) { test(t, v) })
	}
}

func TestVectorsTreeMath(t *testing.T) {
	forEachVector(t, "tree-math", func(t *testing.T, v vector) {
		if root := tree.Root(v.number("n_leaves")); uint32(root) != v.number("root") {
			t.Errorf("root = %d", root)
		}
		for name, f := range map[string]func(tree.Index) tree.Index{
			"left": tree.Index.Left, "right": tree.Index.Right, "parent": tree.Index.Parent, "sibling": tree.Index.Sibling,
		} {
			for i, want := range v.list(name) {
				if want != nil && float64(f(tree.Index(i))) != want {
					t.Fatalf("%s(%d) = %d, want %v", name, i, f(tree.Index(i)), want)
				}
			}
		}
	})
}

func TestVectorsDeserialization(t *testing.T) {
	forEachVector(t, "deserialization", func(t *testing.T, v vector) {
		var n int
		length := codec.Func(func(c *codec.Coder) { c.Length(&n) })
		must.Succeed(t, codec.Unmarshal(v.bytes("vlbytes_header"), length))
		if uint32(n) != v.number("length") {
			t.Errorf("length = %d", n)
		}
		v.expect(t, "vlbytes_header", codec.Marshal(length))
	})
}

func TestVectorsCryptoBasics(t *testing.T) {
	forEachVector(t, "crypto-basics", func(t *testing.T, all vector) {
		s := all.suite()
		v := all.object("ref_hash")
		v.expect(t, "out", ciphersuite.RefHash(v.text("label"), v.bytes("value")))
		v = all.object("expand_with_label")
		v.expect(t, "out", ciphersuite.ExpandWithLabel(v.bytes("secret"), v.text("label"), v.bytes("context"), int(v.number("length"))))
		v = all.object("derive_secret")
		v.expect(t, "out", ciphersuite.DeriveSecret(v.bytes("secret"), v.text("label")))
		v = all.object("derive_tree_secret")
		v.expect(t, "out", ciphersuite.DeriveTreeSecret(v.bytes("secret"), v.text("label"), v.number("generation"), int(v.number("length"))))
		v = all.object("sign_with_label")
		for _, signature := range [][]byte{v.bytes("signature"), must.GetOrPanic(s.SignWithLabel(v.bytes("priv"), v.text("label"), v.bytes("content")))} {
			must.Succeed(t, s.VerifyWithLabel(v.bytes("pub"), v.text("label"), v.bytes("content"), signature))
		}
		v = all.object("encrypt_with_label")
		for _, ciphertext := range []ciphersuite.Ciphertext{
			{KEMOutput: v.bytes("kem_output"), Data: v.bytes("ciphertext")},
			must.GetOrPanic(s.EncryptWithLabel(v.bytes("pub"), v.text("label"), v.bytes("context"), v.bytes("plaintext"))),
		} {
			v.expect(t, "plaintext", must.GetOrPanic(s.DecryptWithLabel(v.bytes("priv"), v.text("label"), v.bytes("context"), ciphertext)))
		}
	})
}

func TestVectorsSecretTree(t *testing.T) {
	forEachVector(t, "secret-tree", func(t *testing.T, v vector) {
		sender := v.object("sender_data")
		key := schedule.SenderDataKey(sender.bytes("sender_data_secret"), sender.bytes("ciphertext"))
		sender.expect(t, "key", key.Key[:])
		sender.expect(t, "nonce", key.Nonce[:])
		secrets := schedule.NewSecretTree(v.bytes("encryption_secret"), uint32(len(v.list("leaves"))))
		for leaf, generations := range v.list("leaves") {
			for _, g := range (vector{"": generations}).objects("") {
				for _, kind := range []string{"handshake", "application"} {
					key := must.GetOrPanic(must.GetOrPanic(secrets.Ratchet(uint32(leaf), kind == "handshake")).Key(g.number("generation")))
					g.expect(t, kind+"_key", key.Key[:])
					g.expect(t, kind+"_nonce", key.Nonce[:])
				}
			}
		}
	})
}

func TestVectorsMessageProtection(t *testing.T) {
	forEachVector(t, "message-protection", func(t *testing.T, v vector) {
		newFramer := func() *framing.Framer {
			return &framing.Framer{
				Context: &message.GroupContext{
					Suite: v.suite(), GroupID: v.bytes("group_id"), Epoch: uint64(v.number("epoch")),
					TreeHash: v.bytes("tree_hash"), ConfirmedTranscriptHash: v.bytes("confirmed_transcript_hash"),
				},
				Secrets:      &schedule.Secrets{SenderData: v.bytes("sender_data_secret"), Membership: v.bytes("membership_key")},
				SecretTree:   schedule.NewSecretTree(v.bytes("encryption_secret"), 2),
				SignatureKey: func(uint32) []byte { return v.bytes("signature_pub") },
			}
		}
		for _, name := range []string{"proposal_pub", "proposal_priv", "commit_pub", "commit_priv", "application_priv"} {
			kind, _, _ := strings.Cut(name, "_")
			unprotect := func(data []byte) *message.AuthenticatedContent {
				framer := newFramer()
				content := must.GetOrPanic(framer.Unprotect(data))
				if kind == "application" {
					v.expect(t, kind, content.Application)
				} else {
					v.expect(t, kind, codec.Marshal(codec.Func(content.CodeBody)))
				}
				if _, err := framer.Unprotect(data); err == nil && content.Format == message.FormatPrivate {
					t.Errorf("%s: a replay is accepted", name)
				}
				return content
			}
			content := unprotect(v.bytes(name))
			must.Succeed(t, newFramer().Sign(content, v.bytes("signature_priv")))
			unprotect(must.GetOrPanic(newFramer().Protect(content)))
			content.Format = message.FormatPublic
			if _, err := newFramer().Protect(content); (err != nil) != (kind == "application") {
				t.Errorf("%s as a PublicMessage: %v", kind, err)
			}
		}
	})
}

func TestVectorsKeySchedule(t *testing.T) {
	forEachVector(t, "key-schedule", func(t *testing.T, v vector) {
		initSecret := v.bytes("initial_init_secret")
		for i, e := range v.objects("epochs") {
			context := &message.GroupContext{
				Suite: v.suite(), GroupID: v.bytes("group_id"), Epoch: uint64(i),
				TreeHash: e.bytes("tree_hash"), ConfirmedTranscriptHash: e.bytes("confirmed_transcript_hash"),
			}
			joiner := schedule.JoinerSecret(initSecret, e.bytes("commit_secret"), context)
			s := schedule.Derive(joiner, e.bytes("psk_secret"), context)
			for key, got := range map[string][]byte{
				"group_context": codec.Marshal(context), "joiner_secret": joiner, "init_secret": s.Init,
				"welcome_secret": schedule.WelcomeSecret(joiner, e.bytes("psk_secret")), "sender_data_secret": s.SenderData,
				"encryption_secret": s.Encryption, "exporter_secret": s.Exporter, "epoch_authenticator": s.Authenticator,
				"external_secret": s.External, "confirmation_key": s.Confirmation, "membership_key": s.Membership,
				"resumption_psk": s.Resumption, "external_pub": must.GetOrPanic(v.suite().DeriveKeyPair(s.External)).Public,
			} {
				e.expect(t, key, got)
			}
			x := e.object("exporter")
			x.expect(t, "secret", s.Export(x.text("label"), x.bytes("context"), int(x.number("length"))))
			initSecret = s.Init
		}
	})
}

func TestVectorsPSKSecret(t *testing.T) {
	forEachVector(t, "psk_secret", func(t *testing.T, v vector) {
		var ids []message.PreSharedKeyID
		var keys [][]byte
		for _, psk := range v.objects("psks") {
			ids = append(ids, message.PreSharedKeyID{Type: message.PSKExternal, ID: psk.bytes("psk_id"), Nonce: psk.bytes("psk_nonce")})
			keys = append(keys, psk.bytes("psk"))
		}
		v.expect(t, "psk_secret", schedule.PSKSecret(ids, keys))
	})
}

func TestVectorsTranscriptHashes(t *testing.T) {
	forEachVector(t, "transcript-hashes", func(t *testing.T, v vector) {
		var content message.AuthenticatedContent
		must.Succeed(t, codec.Unmarshal(v.bytes("authenticated_content"), &content))
		confirmed := schedule.ConfirmedHash(v.bytes("interim_transcript_hash_before"), &content)
		v.expect(t, "confirmed_transcript_hash_after", confirmed)
		v.expect(t, "interim_transcript_hash_after", schedule.InterimHash(confirmed, content.ConfirmationTag))
		if !bytes.Equal(content.ConfirmationTag, ciphersuite.MAC(v.bytes("confirmation_key"), confirmed)) {
			t.Error("wrong confirmation tag")
		}
	})
}

func TestVectorsWelcome(t *testing.T) {
	forEachVector(t, "welcome", func(t *testing.T, v vector) {
		a := group.Applicant{KeyPackage: must.GetOrPanic(message.Parse(v.bytes("key_package"), message.FormatKeyPackage)).KeyPackage, InitKey: v.bytes("init_priv")}
		opened := must.GetOrPanic(a.OpenWelcome(must.GetOrPanic(message.Parse(v.bytes("welcome"), message.FormatWelcome)).Welcome))
		must.Succeed(t, opened.Info.Verify(v.bytes("signer_pub")))
		secrets := schedule.Derive(opened.Secrets.JoinerSecret, opened.PSKSecret, &opened.Info.Context)
		if !bytes.Equal(opened.Info.ConfirmationTag, ciphersuite.MAC(secrets.Confirmation, opened.Info.Context.ConfirmedTranscriptHash)) {
			t.Error("wrong confirmation tag")
		}
	})
}

func TestVectorsTreeOperations(t *testing.T) {
	forEachVector(t, "tree-operations", func(t *testing.T, v vector) {
		tr := must.GetOrPanic(tree.Parse(v.bytes("tree_before")))
		v.expect(t, "tree_hash_before", tr.Hash())
		var p message.Proposal
		must.Succeed(t, codec.Unmarshal(v.bytes("proposal"), &p))
		switch p.Type {
		case message.ProposalAdd:
			must.GetOrPanic(tr.Add(&p.KeyPackage.Leaf))
		case message.ProposalUpdate:
			tr.Update(v.number("proposal_sender"), p.Leaf)
		default:
			tr.Remove(p.Removed)
		}
		v.expect(t, "tree_after", tr.Marshal())
		v.expect(t, "tree_hash_after", tr.Hash())
	})
}

func TestVectorsTreeValidation(t *testing.T) {
	forEachVector(t, "tree-validation", func(t *testing.T, v vector) {
		tr := must.GetOrPanic(tree.Parse(v.bytes("tree")))
		must.Succeed(t, tr.Verify(v.suite(), v.bytes("group_id")))
		for i, want := range v.list("resolutions") {
			if got := tr.Resolution(tree.Index(i)); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("resolution of %d = %v, want %v", i, got, want)
			}
			if got := hex.EncodeToString(tr.NodeHash(tree.Index(i))); got != v.list("tree_hashes")[i] {
				t.Errorf("wrong tree hash of %d", i)
			}
		}
	})
}

func TestVectorsTreeKEM(t *testing.T) {
	forEachVector(t, "treekem", func(t *testing.T, v vector) {
		s, groupID, before := v.suite(), v.bytes("group_id"), must.GetOrPanic(tree.Parse(v.bytes("ratchet_tree")))
		members, signatureKeys := map[uint32]*tree.Private{}, map[uint32][]byte{}
		for _, leaf := range v.objects("leaves_private") {
			i := leaf.number("index")
			keys := map[tree.Index]ciphersuite.KeyPair{tree.LeafIndex(i): {Private: leaf.bytes("encryption_priv"), Public: before.Leaf(i).EncryptionKey}}
			for _, n := range leaf.objects("path_secrets") {
				keys[tree.Index(n.number("node"))] = must.GetOrPanic(s.DeriveKeyPair(ciphersuite.DeriveSecret(n.bytes("path_secret"), "node")))
			}
			members[i], signatureKeys[i] = &tree.Private{Suite: s, Leaf: i, Keys: keys}, leaf.bytes("signature_priv")
			if len(members[i].CloneFor(before).Keys) != len(keys) {
				t.Fatalf("the private keys of leaf %d do not match the tree", i)
			}
		}
		contextOf := func(tr *tree.Tree) *message.GroupContext {
			return &message.GroupContext{
				Suite: s, GroupID: groupID, Epoch: uint64(v.number("epoch")),
				TreeHash: tr.Hash(), ConfirmedTranscriptHash: v.bytes("confirmed_transcript_hash"),
			}
		}
		receive := func(sender uint32, path *message.UpdatePath, pathSecrets []any, commitSecret []byte) *tree.Tree {
			after := before.Clone()
			must.Succeed(t, after.MergePath(s, groupID, sender, path))
			for i, member := range members {
				if i == sender {
					continue
				}
				private := member.CloneFor(after)
				secret := must.GetOrPanic(private.DecryptPathSecret(after, sender, path, nil, contextOf(after)))
				if pathSecrets != nil && hex.EncodeToString(secret) != pathSecrets[i] {
					t.Fatalf("leaf %d has the wrong path secret from %d", i, sender)
				}
				if !bytes.Equal(must.GetOrPanic(private.ApplyPathSecret(after, sender, secret)), commitSecret) {
					t.Fatalf("leaf %d has the wrong commit secret from %d", i, sender)
				}
			}
			return after
		}
		for _, u := range v.objects("update_paths") {
			var given message.UpdatePath
			must.Succeed(t, codec.Unmarshal(u.bytes("update_path"), &given))
			sender := u.number("sender")
			u.expect(t, "tree_hash_after", receive(sender, &given, u.list("path_secrets"), u.bytes("commit_secret")).Hash())

			after := before.Clone()
			path := must.GetOrPanic(members[sender].CloneFor(after).NewPath(after, groupID, signatureKeys[sender]))
			must.Succeed(t, path.Encrypt(after, nil, contextOf(after)))
			receive(sender, &path.Update, nil, path.CommitSecret())
		}
	})
}

func TestVectorsMessages(t *testing.T) {
	forEachVector(t, "messages", func(t *testing.T, v vector) {
		roundTrip := func(value codec.Value, data []byte) []byte {
			must.Succeed(t, codec.Unmarshal(data, value))
			return codec.Marshal(value)
		}
		for _, key := range []string{
			"mls_welcome", "mls_group_info", "mls_key_package", "private_message",
			"public_message_application", "public_message_proposal", "public_message_commit",
		} {
			v.expect(t, key, roundTrip(new(message.Message), v.bytes(key)))
		}
		for i, kind := range []string{"add", "update", "remove", "pre_shared_key", "re_init", "external_init", "group_context_extensions"} {
			key := kind + "_proposal"
			v.expect(t, key, roundTrip(new(message.Proposal), append([]byte{0, byte(i + 1)}, v.bytes(key)...))[2:])
		}
		v.expect(t, "group_secrets", roundTrip(new(message.GroupSecrets), v.bytes("group_secrets")))
		v.expect(t, "commit", roundTrip(new(message.Commit), v.bytes("commit")))
		v.expect(t, "ratchet_tree", must.GetOrPanic(tree.Parse(v.bytes("ratchet_tree"))).Marshal())
	})
}

func TestVectorsPassiveClient(t *testing.T) {
	for _, name := range []string{"welcome", "handling-commit", "random"} {
		t.Run(name, func(t *testing.T) { forEachVector(t, "passive-client-"+name, followGroup) })
	}
}

func followGroup(t *testing.T, v vector) {
	resumption := map[uint64][]byte{}
	a := group.Applicant{
		KeyPackage: must.GetOrPanic(message.Parse(v.bytes("key_package"), message.FormatKeyPackage)).KeyPackage,
		InitKey:    v.bytes("init_priv"), EncryptionKey: v.bytes("encryption_priv"), SignatureKey: v.bytes("signature_priv"),
		PSKs: func(id message.PreSharedKeyID) []byte {
			if id.Type == message.PSKResumption {
				return resumption[id.Epoch]
			}
			for _, psk := range v.objects("external_psks") {
				if bytes.Equal(psk.bytes("psk_id"), id.ID) {
					return psk.bytes("psk")
				}
			}
			return nil
		},
	}
	state, err := a.Join(must.GetOrPanic(message.Parse(v.bytes("welcome"), message.FormatWelcome)).Welcome, v.bytes("ratchet_tree"))
	must.Succeed(t, err)
	v.expect(t, "initial_epoch_authenticator", state.Secrets.Authenticator)
	epochs := v.objects("epochs")
	if !suite.Selected(suite.Keys) {
		epochs = epochs[:min(len(epochs), 50)]
	}
	for _, e := range epochs {
		resumption[state.Context.Epoch] = bytes.Clone(state.Secrets.Resumption)
		for _, proposal := range e.list("proposals") {
			must.Succeed(t, state.AddProposal(must.GetOrPanic(hex.DecodeString(proposal.(string)))))
		}
		next, _, err := state.Process(e.bytes("commit"))
		must.Succeed(t, err)
		state.Erase()
		state = next
		e.expect(t, "epoch_authenticator", state.Secrets.Authenticator)
	}
}
