/*!
@sapphi-red/web-noise-suppressor

MIT License

Copyright (c) 2022 翠 / green

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.

@shiguredo/rnnoise-wasm, by Shiguredo Inc., is under the Apache License 2.0.

RNNoise

Copyright (c) 2021, Shiguredo Inc.
Copyright (c) 2017, Mozilla
Copyright (c) 2007-2017, Jean-Marc Valin
Copyright (c) 2005-2017, Xiph.Org Foundation
Copyright (c) 2003-2004, Mark Borgerding

Redistribution and use in source and binary forms, with or without
modification, are permitted provided that the following conditions
are met:

- Redistributions of source code must retain the above copyright
notice, this list of conditions and the following disclaimer.

- Redistributions in binary form must reproduce the above copyright
notice, this list of conditions and the following disclaimer in the
documentation and/or other materials provided with the distribution.

- Neither the name of the Xiph.Org Foundation nor the names of its
contributors may be used to endorse or promote products derived from
this software without specific prior written permission.

THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS
``AS IS'' AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT
LIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR
A PARTICULAR PURPOSE ARE DISCLAIMED.  IN NO EVENT SHALL THE FOUNDATION
OR CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL,
SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT
LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR SERVICES; LOSS OF USE,
DATA, OR PROFITS; OR BUSINESS INTERRUPTION) HOWEVER CAUSED AND ON ANY
THEORY OF LIABILITY, WHETHER IN CONTRACT, STRICT LIABILITY, OR TORT
(INCLUDING NEGLIGENCE OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE
OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.
*/
AudioWorkletNode,AudioWorkletNode;var e=`@sapphi-red/web-noise-suppressor/rnnoise`,t=class extends AudioWorkletNode{constructor(t,{maxChannels:n,wasmBinary:r}){super(t,e,{processorOptions:{maxChannels:n,wasmBinary:r}})}destroy(){this.port.postMessage(`destroy`)}};AudioWorkletNode;var n=`/assets/rnnoise_simd-BsE3sPy6.wasm`,r=`/assets/workletProcessor-CTUsFnsu.js`,i=48e3;async function a(e){let t=await(await fetch(n,{signal:e})).arrayBuffer();return await WebAssembly.compile(t),t}async function o(e,n,o){o.throwIfAborted();let s=new AudioContext({sampleRate:i}),c=new MediaStreamAudioDestinationNode(s,{channelCount:1}),l=c.stream.getAudioTracks()[0],u=()=>{l.stop(),s.onstatechange=null,s.close().catch(()=>void 0)};o.addEventListener(`abort`,u);let[d]=await Promise.all([a(o),s.audioWorklet.addModule(r)]),f=new t(s,{wasmBinary:d,maxChannels:1});return f.channelCount=1,f.channelCountMode=`explicit`,f.onprocessorerror=n,s.createMediaStreamSource(new MediaStream([e])).connect(f).connect(c),await s.resume(),s.onstatechange=()=>void s.resume().catch(()=>void 0),e.addEventListener(`ended`,()=>l.dispatchEvent(new Event(`ended`))),{track:l,stop:u}}export{o as suppressNoise};