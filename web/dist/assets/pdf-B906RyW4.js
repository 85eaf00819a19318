/*!
==== pdfjs-dist/LICENSE

                                 Apache License
                           Version 2.0, January 2004
                        http://www.apache.org/licenses/

   TERMS AND CONDITIONS FOR USE, REPRODUCTION, AND DISTRIBUTION

   1. Definitions.

      "License" shall mean the terms and conditions for use, reproduction,
      and distribution as defined by Sections 1 through 9 of this document.

      "Licensor" shall mean the copyright owner or entity authorized by
      the copyright owner that is granting the License.

      "Legal Entity" shall mean the union of the acting entity and all
      other entities that control, are controlled by, or are under common
      control with that entity. For the purposes of this definition,
      "control" means (i) the power, direct or indirect, to cause the
      direction or management of such entity, whether by contract or
      otherwise, or (ii) ownership of fifty percent (50%) or more of the
      outstanding shares, or (iii) beneficial ownership of such entity.

      "You" (or "Your") shall mean an individual or Legal Entity
      exercising permissions granted by this License.

      "Source" form shall mean the preferred form for making modifications,
      including but not limited to software source code, documentation
      source, and configuration files.

      "Object" form shall mean any form resulting from mechanical
      transformation or translation of a Source form, including but
      not limited to compiled object code, generated documentation,
      and conversions to other media types.

      "Work" shall mean the work of authorship, whether in Source or
      Object form, made available under the License, as indicated by a
      copyright notice that is included in or attached to the work
      (an example is provided in the Appendix below).

      "Derivative Works" shall mean any work, whether in Source or Object
      form, that is based on (or derived from) the Work and for which the
      editorial revisions, annotations, elaborations, or other modifications
      represent, as a whole, an original work of authorship. For the purposes
      of this License, Derivative Works shall not include works that remain
      separable from, or merely link (or bind by name) to the interfaces of,
      the Work and Derivative Works thereof.

      "Contribution" shall mean any work of authorship, including
      the original version of the Work and any modifications or additions
      to that Work or Derivative Works thereof, that is intentionally
      submitted to Licensor for inclusion in the Work by the copyright owner
      or by an individual or Legal Entity authorized to submit on behalf of
      the copyright owner. For the purposes of this definition, "submitted"
      means any form of electronic, verbal, or written communication sent
      to the Licensor or its representatives, including but not limited to
      communication on electronic mailing lists, source code control systems,
      and issue tracking systems that are managed by, or on behalf of, the
      Licensor for the purpose of discussing and improving the Work, but
      excluding communication that is conspicuously marked or otherwise
      designated in writing by the copyright owner as "Not a Contribution."

      "Contributor" shall mean Licensor and any individual or Legal Entity
      on behalf of whom a Contribution has been received by Licensor and
      subsequently incorporated within the Work.

   2. Grant of Copyright License. Subject to the terms and conditions of
      this License, each Contributor hereby grants to You a perpetual,
      worldwide, non-exclusive, no-charge, royalty-free, irrevocable
      copyright license to reproduce, prepare Derivative Works of,
      publicly display, publicly perform, sublicense, and distribute the
      Work and such Derivative Works in Source or Object form.

   3. Grant of Patent License. Subject to the terms and conditions of
      this License, each Contributor hereby grants to You a perpetual,
      worldwide, non-exclusive, no-charge, royalty-free, irrevocable
      (except as stated in this section) patent license to make, have made,
      use, offer to sell, sell, import, and otherwise transfer the Work,
      where such license applies only to those patent claims licensable
      by such Contributor that are necessarily infringed by their
      Contribution(s) alone or by combination of their Contribution(s)
      with the Work to which such Contribution(s) was submitted. If You
      institute patent litigation against any entity (including a
      cross-claim or counterclaim in a lawsuit) alleging that the Work
      or a Contribution incorporated within the Work constitutes direct
      or contributory patent infringement, then any patent licenses
      granted to You under this License for that Work shall terminate
      as of the date such litigation is filed.

   4. Redistribution. You may reproduce and distribute copies of the
      Work or Derivative Works thereof in any medium, with or without
      modifications, and in Source or Object form, provided that You
      meet the following conditions:

      (a) You must give any other recipients of the Work or
          Derivative Works a copy of this License; and

      (b) You must cause any modified files to carry prominent notices
          stating that You changed the files; and

      (c) You must retain, in the Source form of any Derivative Works
          that You distribute, all copyright, patent, trademark, and
          attribution notices from the Source form of the Work,
          excluding those notices that do not pertain to any part of
          the Derivative Works; and

      (d) If the Work includes a "NOTICE" text file as part of its
          distribution, then any Derivative Works that You distribute must
          include a readable copy of the attribution notices contained
          within such NOTICE file, excluding those notices that do not
          pertain to any part of the Derivative Works, in at least one
          of the following places: within a NOTICE text file distributed
          as part of the Derivative Works; within the Source form or
          documentation, if provided along with the Derivative Works; or,
          within a display generated by the Derivative Works, if and
          wherever such third-party notices normally appear. The contents
          of the NOTICE file are for informational purposes only and
          do not modify the License. You may add Your own attribution
          notices within Derivative Works that You distribute, alongside
          or as an addendum to the NOTICE text from the Work, provided
          that such additional attribution notices cannot be construed
          as modifying the License.

      You may add Your own copyright statement to Your modifications and
      may provide additional or different license terms and conditions
      for use, reproduction, or distribution of Your modifications, or
      for any such Derivative Works as a whole, provided Your use,
      reproduction, and distribution of the Work otherwise complies with
      the conditions stated in this License.

   5. Submission of Contributions. Unless You explicitly state otherwise,
      any Contribution intentionally submitted for inclusion in the Work
      by You to the Licensor shall be under the terms and conditions of
      this License, without any additional terms or conditions.
      Notwithstanding the above, nothing herein shall supersede or modify
      the terms of any separate license agreement you may have executed
      with Licensor regarding such Contributions.

   6. Trademarks. This License does not grant permission to use the trade
      names, trademarks, service marks, or product names of the Licensor,
      except as required for reasonable and customary use in describing the
      origin of the Work and reproducing the content of the NOTICE file.

   7. Disclaimer of Warranty. Unless required by applicable law or
      agreed to in writing, Licensor provides the Work (and each
      Contributor provides its Contributions) on an "AS IS" BASIS,
      WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or
      implied, including, without limitation, any warranties or conditions
      of TITLE, NON-INFRINGEMENT, MERCHANTABILITY, or FITNESS FOR A
      PARTICULAR PURPOSE. You are solely responsible for determining the
      appropriateness of using or redistributing the Work and assume any
      risks associated with Your exercise of permissions under this License.

   8. Limitation of Liability. In no event and under no legal theory,
      whether in tort (including negligence), contract, or otherwise,
      unless required by applicable law (such as deliberate and grossly
      negligent acts) or agreed to in writing, shall any Contributor be
      liable to You for damages, including any direct, indirect, special,
      incidental, or consequential damages of any character arising as a
      result of this License or out of the use or inability to use the
      Work (including but not limited to damages for loss of goodwill,
      work stoppage, computer failure or malfunction, or any and all
      other commercial damages or losses), even if such Contributor
      has been advised of the possibility of such damages.

   9. Accepting Warranty or Additional Liability. While redistributing
      the Work or Derivative Works thereof, You may choose to offer,
      and charge a fee for, acceptance of support, warranty, indemnity,
      or other liability obligations and/or rights consistent with this
      License. However, in accepting such obligations, You may act only
      on Your own behalf and on Your sole responsibility, not on behalf
      of any other Contributor, and only if You agree to indemnify,
      defend, and hold each Contributor harmless for any liability
      incurred by, or claims asserted against, such Contributor by reason
      of your accepting any such warranty or additional liability.

   END OF TERMS AND CONDITIONS

==== pdfjs-dist/cmaps/LICENSE
%%Copyright: -----------------------------------------------------------
%%Copyright: Copyright 1990-2009 Adobe Systems Incorporated.
%%Copyright: All rights reserved.
%%Copyright:
%%Copyright: Redistribution and use in source and binary forms, with or
%%Copyright: without modification, are permitted provided that the
%%Copyright: following conditions are met:
%%Copyright:
%%Copyright: Redistributions of source code must retain the above
%%Copyright: copyright notice, this list of conditions and the following
%%Copyright: disclaimer.
%%Copyright:
%%Copyright: Redistributions in binary form must reproduce the above
%%Copyright: copyright notice, this list of conditions and the following
%%Copyright: disclaimer in the documentation and/or other materials
%%Copyright: provided with the distribution. 
%%Copyright:
%%Copyright: Neither the name of Adobe Systems Incorporated nor the names
%%Copyright: of its contributors may be used to endorse or promote
%%Copyright: products derived from this software without specific prior
%%Copyright: written permission. 
%%Copyright:
%%Copyright: THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND
%%Copyright: CONTRIBUTORS "AS IS" AND ANY EXPRESS OR IMPLIED WARRANTIES,
%%Copyright: INCLUDING, BUT NOT LIMITED TO, THE IMPLIED WARRANTIES OF
%%Copyright: MERCHANTABILITY AND FITNESS FOR A PARTICULAR PURPOSE ARE
%%Copyright: DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT HOLDER OR
%%Copyright: CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL,
%%Copyright: SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES (INCLUDING, BUT
%%Copyright: NOT LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR SERVICES;
%%Copyright: LOSS OF USE, DATA, OR PROFITS; OR BUSINESS INTERRUPTION)
%%Copyright: HOWEVER CAUSED AND ON ANY THEORY OF LIABILITY, WHETHER IN
%%Copyright: CONTRACT, STRICT LIABILITY, OR TORT (INCLUDING NEGLIGENCE OR
%%Copyright: OTHERWISE) ARISING IN ANY WAY OUT OF THE USE OF THIS
%%Copyright: SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.
%%Copyright: -----------------------------------------------------------

==== pdfjs-dist/standard_fonts/LICENSE_FOXIT
// Copyright 2014 PDFium Authors. All rights reserved.
//
// Redistribution and use in source and binary forms, with or without
// modification, are permitted provided that the following conditions are
// met:
//
//    * Redistributions of source code must retain the above copyright
// notice, this list of conditions and the following disclaimer.
//    * Redistributions in binary form must reproduce the above
// copyright notice, this list of conditions and the following disclaimer
// in the documentation and/or other materials provided with the
// distribution.
//    * Neither the name of Google Inc. nor the names of its
// contributors may be used to endorse or promote products derived from
// this software without specific prior written permission.
//
// THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS
// "AS IS" AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT
// LIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR
// A PARTICULAR PURPOSE ARE DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT
// OWNER OR CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL,
// SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT
// LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR SERVICES; LOSS OF USE,
// DATA, OR PROFITS; OR BUSINESS INTERRUPTION) HOWEVER CAUSED AND ON ANY
// THEORY OF LIABILITY, WHETHER IN CONTRACT, STRICT LIABILITY, OR TORT
// (INCLUDING NEGLIGENCE OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE
// OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.

==== pdfjs-dist/wasm/LICENSE_JBIG2
// Copyright 2014 The PDFium Authors
//
// Redistribution and use in source and binary forms, with or without
// modification, are permitted provided that the following conditions are
// met:
//
//    * Redistributions of source code must retain the above copyright
// notice, this list of conditions and the following disclaimer.
//    * Redistributions in binary form must reproduce the above
// copyright notice, this list of conditions and the following disclaimer
// in the documentation and/or other materials provided with the
// distribution.
//    * Neither the name of Google Inc. nor the names of its
// contributors may be used to endorse or promote products derived from
// this software without specific prior written permission.
//
// THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS
// "AS IS" AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT
// LIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR
// A PARTICULAR PURPOSE ARE DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT
// OWNER OR CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL,
// SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT
// LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR SERVICES; LOSS OF USE,
// DATA, OR PROFITS; OR BUSINESS INTERRUPTION) HOWEVER CAUSED AND ON ANY
// THEORY OF LIABILITY, WHETHER IN CONTRACT, STRICT LIABILITY, OR TORT
// (INCLUDING NEGLIGENCE OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE
// OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.
                                 Apache License
                           Version 2.0, January 2004
                        https://www.apache.org/licenses/
   TERMS AND CONDITIONS FOR USE, REPRODUCTION, AND DISTRIBUTION
   1. Definitions.
      "License" shall mean the terms and conditions for use, reproduction,
      and distribution as defined by Sections 1 through 9 of this document.
      "Licensor" shall mean the copyright owner or entity authorized by
      the copyright owner that is granting the License.
      "Legal Entity" shall mean the union of the acting entity and all
      other entities that control, are controlled by, or are under common
      control with that entity. For the purposes of this definition,
      "control" means (i) the power, direct or indirect, to cause the
      direction or management of such entity, whether by contract or
      otherwise, or (ii) ownership of fifty percent (50%) or more of the
      outstanding shares, or (iii) beneficial ownership of such entity.
      "You" (or "Your") shall mean an individual or Legal Entity
      exercising permissions granted by this License.
      "Source" form shall mean the preferred form for making modifications,
      including but not limited to software source code, documentation
      source, and configuration files.
      "Object" form shall mean any form resulting from mechanical
      transformation or translation of a Source form, including but
      not limited to compiled object code, generated documentation,
      and conversions to other media types.
      "Work" shall mean the work of authorship, whether in Source or
      Object form, made available under the License, as indicated by a
      copyright notice that is included in or attached to the work
      (an example is provided in the Appendix below).
      "Derivative Works" shall mean any work, whether in Source or Object
      form, that is based on (or derived from) the Work and for which the
      editorial revisions, annotations, elaborations, or other modifications
      represent, as a whole, an original work of authorship. For the purposes
      of this License, Derivative Works shall not include works that remain
      separable from, or merely link (or bind by name) to the interfaces of,
      the Work and Derivative Works thereof.
      "Contribution" shall mean any work of authorship, including
      the original version of the Work and any modifications or additions
      to that Work or Derivative Works thereof, that is intentionally
      submitted to Licensor for inclusion in the Work by the copyright owner
      or by an individual or Legal Entity authorized to submit on behalf of
      the copyright owner. For the purposes of this definition, "submitted"
      means any form of electronic, verbal, or written communication sent
      to the Licensor or its representatives, including but not limited to
      communication on electronic mailing lists, source code control systems,
      and issue tracking systems that are managed by, or on behalf of, the
      Licensor for the purpose of discussing and improving the Work, but
      excluding communication that is conspicuously marked or otherwise
      designated in writing by the copyright owner as "Not a Contribution."
      "Contributor" shall mean Licensor and any individual or Legal Entity
      on behalf of whom a Contribution has been received by Licensor and
      subsequently incorporated within the Work.
   2. Grant of Copyright License. Subject to the terms and conditions of
      this License, each Contributor hereby grants to You a perpetual,
      worldwide, non-exclusive, no-charge, royalty-free, irrevocable
      copyright license to reproduce, prepare Derivative Works of,
      publicly display, publicly perform, sublicense, and distribute the
      Work and such Derivative Works in Source or Object form.
   3. Grant of Patent License. Subject to the terms and conditions of
      this License, each Contributor hereby grants to You a perpetual,
      worldwide, non-exclusive, no-charge, royalty-free, irrevocable
      (except as stated in this section) patent license to make, have made,
      use, offer to sell, sell, import, and otherwise transfer the Work,
      where such license applies only to those patent claims licensable
      by such Contributor that are necessarily infringed by their
      Contribution(s) alone or by combination of their Contribution(s)
      with the Work to which such Contribution(s) was submitted. If You
      institute patent litigation against any entity (including a
      cross-claim or counterclaim in a lawsuit) alleging that the Work
      or a Contribution incorporated within the Work constitutes direct
      or contributory patent infringement, then any patent licenses
      granted to You under this License for that Work shall terminate
      as of the date such litigation is filed.
   4. Redistribution. You may reproduce and distribute copies of the
      Work or Derivative Works thereof in any medium, with or without
      modifications, and in Source or Object form, provided that You
      meet the following conditions:
      (a) You must give any other recipients of the Work or
          Derivative Works a copy of this License; and
      (b) You must cause any modified files to carry prominent notices
          stating that You changed the files; and
      (c) You must retain, in the Source form of any Derivative Works
          that You distribute, all copyright, patent, trademark, and
          attribution notices from the Source form of the Work,
          excluding those notices that do not pertain to any part of
          the Derivative Works; and
      (d) If the Work includes a "NOTICE" text file as part of its
          distribution, then any Derivative Works that You distribute must
          include a readable copy of the attribution notices contained
          within such NOTICE file, excluding those notices that do not
          pertain to any part of the Derivative Works, in at least one
          of the following places: within a NOTICE text file distributed
          as part of the Derivative Works; within the Source form or
          documentation, if provided along with the Derivative Works; or,
          within a display generated by the Derivative Works, if and
          wherever such third-party notices normally appear. The contents
          of the NOTICE file are for informational purposes only and
          do not modify the License. You may add Your own attribution
          notices within Derivative Works that You distribute, alongside
          or as an addendum to the NOTICE text from the Work, provided
          that such additional attribution notices cannot be construed
          as modifying the License.
      You may add Your own copyright statement to Your modifications and
      may provide additional or different license terms and conditions
      for use, reproduction, or distribution of Your modifications, or
      for any such Derivative Works as a whole, provided Your use,
      reproduction, and distribution of the Work otherwise complies with
      the conditions stated in this License.
   5. Submission of Contributions. Unless You explicitly state otherwise,
      any Contribution intentionally submitted for inclusion in the Work
      by You to the Licensor shall be under the terms and conditions of
      this License, without any additional terms or conditions.
      Notwithstanding the above, nothing herein shall supersede or modify
      the terms of any separate license agreement you may have executed
      with Licensor regarding such Contributions.
   6. Trademarks. This License does not grant permission to use the trade
      names, trademarks, service marks, or product names of the Licensor,
      except as required for reasonable and customary use in describing the
      origin of the Work and reproducing the content of the NOTICE file.
   7. Disclaimer of Warranty. Unless required by applicable law or
      agreed to in writing, Licensor provides the Work (and each
      Contributor provides its Contributions) on an "AS IS" BASIS,
      WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or
      implied, including, without limitation, any warranties or conditions
      of TITLE, NON-INFRINGEMENT, MERCHANTABILITY, or FITNESS FOR A
      PARTICULAR PURPOSE. You are solely responsible for determining the
      appropriateness of using or redistributing the Work and assume any
      risks associated with Your exercise of permissions under this License.
   8. Limitation of Liability. In no event and under no legal theory,
      whether in tort (including negligence), contract, or otherwise,
      unless required by applicable law (such as deliberate and grossly
      negligent acts) or agreed to in writing, shall any Contributor be
      liable to You for damages, including any direct, indirect, special,
      incidental, or consequential damages of any character arising as a
      result of this License or out of the use or inability to use the
      Work (including but not limited to damages for loss of goodwill,
      work stoppage, computer failure or malfunction, or any and all
      other commercial damages or losses), even if such Contributor
      has been advised of the possibility of such damages.
   9. Accepting Warranty or Additional Liability. While redistributing
      the Work or Derivative Works thereof, You may choose to offer,
      and charge a fee for, acceptance of support, warranty, indemnity,
      or other liability obligations and/or rights consistent with this
      License. However, in accepting such obligations, You may act only
      on Your own behalf and on Your sole responsibility, not on behalf
      of any other Contributor, and only if You agree to indemnify,
      defend, and hold each Contributor harmless for any liability
      incurred by, or claims asserted against, such Contributor by reason
      of your accepting any such warranty or additional liability.
   END OF TERMS AND CONDITIONS
   APPENDIX: How to apply the Apache License to your work.
      To apply the Apache License to your work, attach the following
      boilerplate notice, with the fields enclosed by brackets "[]"
      replaced with your own identifying information. (Don't include
      the brackets!)  The text should be enclosed in the appropriate
      comment syntax for the file format. We also recommend that a
      file or class name and description of purpose be included on the
      same "printed page" as the copyright notice for easier
      identification within third-party archives.
   Copyright [yyyy] [name of copyright owner]
   Licensed under the Apache License, Version 2.0 (the "License");
   you may not use this file except in compliance with the License.
   You may obtain a copy of the License at
       https://www.apache.org/licenses/LICENSE-2.0
   Unless required by applicable law or agreed to in writing, software
   distributed under the License is distributed on an "AS IS" BASIS,
   WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or implied.
   See the License for the specific language governing permissions and
   limitations under the License.

==== pdfjs-dist/wasm/LICENSE_OPENJPEG
 * The copyright in this software is being made available under the 2-clauses 
 * BSD License, included below. This software may be subject to other third 
 * party and contributor rights, including patent rights, and no such rights
 * are granted under this license.
 *
 * Copyright (c) 2002-2014, Universite catholique de Louvain (UCL), Belgium
 * Copyright (c) 2002-2014, Professor Benoit Macq
 * Copyright (c) 2003-2014, Antonin Descampe
 * Copyright (c) 2003-2009, Francois-Olivier Devaux
 * Copyright (c) 2005, Herve Drolon, FreeImage Team
 * Copyright (c) 2002-2003, Yannick Verschueren
 * Copyright (c) 2001-2003, David Janssens
 * Copyright (c) 2011-2012, Centre National d'Etudes Spatiales (CNES), France 
 * Copyright (c) 2012, CS Systemes d'Information, France
 *
 * All rights reserved.
 *
 * Redistribution and use in source and binary forms, with or without
 * modification, are permitted provided that the following conditions
 * are met:
 * 1. Redistributions of source code must retain the above copyright
 *    notice, this list of conditions and the following disclaimer.
 * 2. Redistributions in binary form must reproduce the above copyright
 *    notice, this list of conditions and the following disclaimer in the
 *    documentation and/or other materials provided with the distribution.
 *
 * THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS `AS IS'
 * AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT LIMITED TO, THE
 * IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR A PARTICULAR PURPOSE
 * ARE DISCLAIMED.  IN NO EVENT SHALL THE COPYRIGHT OWNER OR CONTRIBUTORS BE
 * LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL, SPECIAL, EXEMPLARY, OR
 * CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT LIMITED TO, PROCUREMENT OF
 * SUBSTITUTE GOODS OR SERVICES; LOSS OF USE, DATA, OR PROFITS; OR BUSINESS
 * INTERRUPTION) HOWEVER CAUSED AND ON ANY THEORY OF LIABILITY, WHETHER IN
 * CONTRACT, STRICT LIABILITY, OR TORT (INCLUDING NEGLIGENCE OR OTHERWISE)
 * ARISING IN ANY WAY OUT OF THE USE OF THIS SOFTWARE, EVEN IF ADVISED OF THE
 * POSSIBILITY OF SUCH DAMAGE.

==== pdfjs-dist/wasm/LICENSE_PDFJS_JBIG2
Copyright 2026 Mozilla Foundation

Licensed under the Apache License, Version 2.0 (the "License");
you may not use this file except in compliance with the License.
You may obtain a copy of the License at

http://www.apache.org/licenses/LICENSE-2.0

Unless required by applicable law or agreed to in writing, software
distributed under the License is distributed on an "AS IS" BASIS,
WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or implied.
See the License for the specific language governing permissions and
limitations under the License.

==== pdfjs-dist/wasm/LICENSE_PDFJS_OPENJPEG
Copyright (c) 2024, Mozilla Foundation

Redistribution and use in source and binary forms, with or without
modification, are permitted provided that the following conditions are met:

1. Redistributions of source code must retain the above copyright notice, this
   list of conditions and the following disclaimer.

2. Redistributions in binary form must reproduce the above copyright notice,
   this list of conditions and the following disclaimer in the documentation
   and/or other materials provided with the distribution.

THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS "AS IS"
AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT LIMITED TO, THE
IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR A PARTICULAR PURPOSE ARE
DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT HOLDER OR CONTRIBUTORS BE LIABLE
FOR ANY DIRECT, INDIRECT, INCIDENTAL, SPECIAL, EXEMPLARY, OR CONSEQUENTIAL
DAMAGES (INCLUDING, BUT NOT LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR
SERVICES; LOSS OF USE, DATA, OR PROFITS; OR BUSINESS INTERRUPTION) HOWEVER
CAUSED AND ON ANY THEORY OF LIABILITY, WHETHER IN CONTRACT, STRICT LIABILITY,
OR TORT (INCLUDING NEGLIGENCE OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE
OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.

*/
import{Ar as e,Bn as t,Mr as n,Nr as r,er as i}from"./index-C-ax11J3.js";import{t as a}from"./history-DszYVHS2.js";import{r as o}from"./messaging-DBEQV5xT.js";var s=`/assets/78-EUC-H-Uf9aYsyl.bcmap`,c=`/assets/78-EUC-V-ChJxef36.bcmap`,l=`/assets/78-H-CSvm1opZ.bcmap`,u=`/assets/78-RKSJ-H-34XPL1-s.bcmap`,d=`/assets/78-RKSJ-V-CyaguwXf.bcmap`,f=`/assets/78-V-CJGcNX1t.bcmap`,p=`/assets/78ms-RKSJ-H-BuwLY695.bcmap`,ee=`/assets/78ms-RKSJ-V-4hl06FMz.bcmap`,te=`/assets/83pv-RKSJ-H-DNQtuaxs.bcmap`,ne=`/assets/90ms-RKSJ-H-Bhsfh4Ys.bcmap`,re=`/assets/90ms-RKSJ-V-BbstlayK.bcmap`,ie=`/assets/90msp-RKSJ-H-GTsoumJQ.bcmap`,ae=`/assets/90msp-RKSJ-V-BWep_0YK.bcmap`,m=`/assets/90pv-RKSJ-H-DOcWKG7K.bcmap`,h=`/assets/90pv-RKSJ-V-BuoQaCHG.bcmap`,g=`/assets/Add-H-1H-FQZVX.bcmap`,_=`/assets/Add-RKSJ-H-BpPRzomz.bcmap`,v=`/assets/Add-RKSJ-V-C7YDsPzV.bcmap`,y=`/assets/Add-V-CzFvKnCs.bcmap`,b=`/assets/Adobe-CNS1-0-CfVBOElR.bcmap`,x=`/assets/Adobe-CNS1-1-Cs9TI-Yv.bcmap`,S=`/assets/Adobe-CNS1-2-D3SWzMKj.bcmap`,C=`/assets/Adobe-CNS1-3-BNxX-hNa.bcmap`,w=`/assets/Adobe-CNS1-4-uApBOf1n.bcmap`,T=`/assets/Adobe-CNS1-5-BWUfkzOP.bcmap`,E=`/assets/Adobe-CNS1-6-DfjBny4_.bcmap`,D=`/assets/Adobe-CNS1-UCS2-fO900upv.bcmap`,O=`/assets/Adobe-GB1-0-DCLN2jmY.bcmap`,k=`/assets/Adobe-GB1-1-C_oGAEc2.bcmap`,A=`/assets/Adobe-GB1-2-BT5g0uLo.bcmap`,j=`/assets/Adobe-GB1-3-BWe_tZZF.bcmap`,M=`/assets/Adobe-GB1-4-CYF1KDey.bcmap`,N=`/assets/Adobe-GB1-5-B89PBerI.bcmap`,P=`/assets/Adobe-GB1-UCS2-BA083yIo.bcmap`,F=`/assets/Adobe-Japan1-0-7ueYY-cc.bcmap`,I=`/assets/Adobe-Japan1-1-DymoVrld.bcmap`,L=`/assets/Adobe-Japan1-2-WYxwCoVU.bcmap`,R=`/assets/Adobe-Japan1-3-DU7EG9_k.bcmap`,z=`/assets/Adobe-Japan1-4-CPqEnWe7.bcmap`,B=`/assets/Adobe-Japan1-5-CyFviWdc.bcmap`,V=`/assets/Adobe-Japan1-6-8p9YIft8.bcmap`,H=`/assets/Adobe-Japan1-UCS2-BL-4M2vS.bcmap`,U=`/assets/Adobe-Korea1-0-A0Ew6GJu.bcmap`,W=`/assets/Adobe-Korea1-1-DFSgDZ4w.bcmap`,G=`/assets/Adobe-Korea1-2-LZ89XEQ6.bcmap`,K=`/assets/Adobe-Korea1-UCS2-BEQZuOdo.bcmap`,q=`/assets/B5-H-Cw4_8on0.bcmap`,J=`/assets/B5-V-3ShXAXP7.bcmap`,oe=`/assets/B5pc-H-BLVOWhvh.bcmap`,se=`/assets/B5pc-V-1X0fY8mT.bcmap`,ce=`/assets/CNS-EUC-H-C1HifF4e.bcmap`,le=`/assets/CNS-EUC-V-DYWNmJNX.bcmap`,ue=`/assets/CNS1-H-DAbVz1sI.bcmap`,de=`/assets/CNS1-V-BUvSsmpl.bcmap`,fe=`/assets/CNS2-H-COHfjmw4.bcmap`,pe=`/assets/CNS2-V-DgHqi_gL.bcmap`,me=`/assets/ETHK-B5-H-1MLb5v9x.bcmap`,he=`/assets/ETHK-B5-V-DmzBBgI2.bcmap`,ge=`/assets/ETen-B5-H-BUa4x82H.bcmap`,_e=`/assets/ETen-B5-V-CyIout1L.bcmap`,ve=`/assets/ETenms-B5-H-DbS1LlRr.bcmap`,ye=`/assets/ETenms-B5-V-DsL3AkeM.bcmap`,be=`/assets/EUC-H-D0J4HUB1.bcmap`,xe=`/assets/EUC-V-BQ9CW2K_.bcmap`,Se=`/assets/Ext-H-BSOXjlXj.bcmap`,Ce=`/assets/Ext-RKSJ-H-DGTwwnmY.bcmap`,we=`/assets/Ext-RKSJ-V-gySMsgy2.bcmap`,Te=`/assets/Ext-V-ByyLJMVu.bcmap`,Ee=`/assets/GB-EUC-H-OgfW-rVY.bcmap`,De=`/assets/GB-EUC-V-DUJE8ZfE.bcmap`,Oe=`/assets/GB-H-CjAQlF1j.bcmap`,ke=`/assets/GB-V-DQcXdwec.bcmap`,Ae=`/assets/GBK-EUC-H-CAORqCkf.bcmap`,je=`/assets/GBK-EUC-V-bmo5E_xa.bcmap`,Me=`/assets/GBK2K-H-Cv55KPk8.bcmap`,Ne=`/assets/GBK2K-V-VEqjiYVJ.bcmap`,Pe=`/assets/GBKp-EUC-H-CElrnV5g.bcmap`,Fe=`/assets/GBKp-EUC-V-FKuJrjD8.bcmap`,Ie=`/assets/GBT-EUC-H-BTsQIL1M.bcmap`,Le=`/assets/GBT-EUC-V-CCaONgYB.bcmap`,Re=`/assets/GBT-H-DL9h-WkS.bcmap`,ze=`/assets/GBT-V-DVsZ47Yj.bcmap`,Be=`/assets/GBTpc-EUC-H-DnIh5WJ3.bcmap`,Ve=`/assets/GBTpc-EUC-V-D_dpKF5g.bcmap`,He=`/assets/GBpc-EUC-H-4mXfmDQd.bcmap`,Ue=`/assets/GBpc-EUC-V-BNBtOgzw.bcmap`,We=`/assets/H-BJYV6_el.bcmap`,Ge=`/assets/HKdla-B5-H-Bg4tZIUs.bcmap`,Ke=`/assets/HKdla-B5-V-CHovDFKh.bcmap`,qe=`/assets/HKdlb-B5-H-Bf7o2mkD.bcmap`,Je=`/assets/HKdlb-B5-V-CDfiFKye.bcmap`,Ye=`/assets/HKgccs-B5-H-BSg_4Hb2.bcmap`,Xe=`/assets/HKgccs-B5-V-Bb0FD7uo.bcmap`,Ze=`/assets/HKm314-B5-H-CUeI2x46.bcmap`,Qe=`/assets/HKm314-B5-V-BrK5Z_J-.bcmap`,$e=`/assets/HKm471-B5-H-B_3IWC_G.bcmap`,et=`/assets/HKm471-B5-V-B7Ks-vkf.bcmap`,tt=`/assets/HKscs-B5-H-CXbBbq6g.bcmap`,nt=`/assets/HKscs-B5-V-CrljkNDo.bcmap`,rt=`/assets/Hankaku-SMDjWZXJ.bcmap`,it=`/assets/Hiragana-Dy6yEHKG.bcmap`,at=`/assets/KSC-EUC-H-CYoqfsaA.bcmap`,ot=`/assets/KSC-EUC-V-C8-Y2jkl.bcmap`,st=`/assets/KSC-H-CUtFgdXl.bcmap`,ct=`/assets/KSC-Johab-H-CGtV3MPT.bcmap`,lt=`/assets/KSC-Johab-V-CWzqnmVV.bcmap`,ut=`/assets/KSC-V-CDXb0xyy.bcmap`,dt=`/assets/KSCms-UHC-H-i6eA63f9.bcmap`,ft=`/assets/KSCms-UHC-HW-H-lQjjyo98.bcmap`,pt=`/assets/KSCms-UHC-HW-V-DKemUgQi.bcmap`,mt=`/assets/KSCms-UHC-V-DaEePsjg.bcmap`,ht=`/assets/KSCpc-EUC-H-BxNLD7US.bcmap`,gt=`/assets/KSCpc-EUC-V-Bd6pD5ID.bcmap`,_t=`/assets/Katakana-DueN_6wN.bcmap`,vt=`/assets/NWP-H-BSh0nlh5.bcmap`,yt=`/assets/NWP-V-DvbaGBQ0.bcmap`,bt=`/assets/RKSJ-H-CotmKIAY.bcmap`,xt=`/assets/RKSJ-V-CVQ5ujKs.bcmap`,St=`/assets/Roman-CGyUGrKi.bcmap`,Ct=`/assets/UniCNS-UCS2-H-DWzv8UhH.bcmap`,wt=`/assets/UniCNS-UCS2-V-CbsnO1ia.bcmap`,Tt=`/assets/UniCNS-UTF16-H-Bw0JKgCq.bcmap`,Et=`/assets/UniCNS-UTF16-V-DoPO_42D.bcmap`,Dt=`/assets/UniCNS-UTF32-H-IE_GrH2i.bcmap`,Ot=`/assets/UniCNS-UTF32-V-DpuHKqNE.bcmap`,kt=`/assets/UniCNS-UTF8-H-BbLcFh6Q.bcmap`,At=`/assets/UniCNS-UTF8-V-BD4cmnNX.bcmap`,jt=`/assets/UniGB-UCS2-H-D7xzRvZN.bcmap`,Mt=`/assets/UniGB-UCS2-V-COOBrDBb.bcmap`,Nt=`/assets/UniGB-UTF16-H-DKjbEwc0.bcmap`,Pt=`/assets/UniGB-UTF16-V-E1RoE6KW.bcmap`,Ft=`/assets/UniGB-UTF32-H-Behfouj5.bcmap`,It=`/assets/UniGB-UTF32-V-BFm4myiz.bcmap`,Lt=`/assets/UniGB-UTF8-H-EROft1ro.bcmap`,Rt=`/assets/UniGB-UTF8-V-C8SGUjFI.bcmap`,zt=`/assets/UniJIS-UCS2-H-2DbZ0MaQ.bcmap`,Bt=`/assets/UniJIS-UCS2-HW-H-BfJ3t__Z.bcmap`,Vt=`/assets/UniJIS-UCS2-HW-V-BZyQaeYZ.bcmap`,Ht=`/assets/UniJIS-UCS2-V-Cr3xs5m4.bcmap`,Ut=`/assets/UniJIS-UTF16-H-BlDDPdCK.bcmap`,Wt=`/assets/UniJIS-UTF16-V-DfK_Aqy1.bcmap`,Gt=`/assets/UniJIS-UTF32-H-BIQPWkjv.bcmap`,Kt=`/assets/UniJIS-UTF32-V-0rh54ED3.bcmap`,qt=`/assets/UniJIS-UTF8-H-CGusholx.bcmap`,Jt=`/assets/UniJIS-UTF8-V-BGWFHinB.bcmap`,Yt=`/assets/UniJIS2004-UTF16-H-KXixH-HI.bcmap`,Xt=`/assets/UniJIS2004-UTF16-V-BSHgoaRy.bcmap`,Zt=`/assets/UniJIS2004-UTF32-H-CXrD-9YE.bcmap`,Qt=`/assets/UniJIS2004-UTF32-V-CH3k_ouF.bcmap`,$t=`/assets/UniJIS2004-UTF8-H-BkOctZjn.bcmap`,en=`/assets/UniJIS2004-UTF8-V-D8AJhywu.bcmap`,tn=`/assets/UniJISPro-UCS2-HW-V-DLNkNO1x.bcmap`,nn=`/assets/UniJISPro-UCS2-V-BpvX7JBA.bcmap`,rn=`/assets/UniJISPro-UTF8-V-Db5K6XXE.bcmap`,an=`/assets/UniJISX0213-UTF32-H-BavAhZjb.bcmap`,on=`/assets/UniJISX0213-UTF32-V-Cz7JBDr9.bcmap`,sn=`/assets/UniJISX02132004-UTF32-H-DAH-AgUq.bcmap`,cn=`/assets/UniJISX02132004-UTF32-V-BqqDIAe5.bcmap`,ln=`/assets/UniKS-UCS2-H-YeUc7k1L.bcmap`,un=`/assets/UniKS-UCS2-V-ahlksFWQ.bcmap`,dn=`/assets/UniKS-UTF16-H-B0dvB-Td.bcmap`,fn=`/assets/UniKS-UTF16-V-EgvK-6IG.bcmap`,pn=`/assets/UniKS-UTF32-H-olR_LtmR.bcmap`,mn=`/assets/UniKS-UTF32-V-CnOTbPsn.bcmap`,hn=`/assets/UniKS-UTF8-H-CbpebD-y.bcmap`,gn=`/assets/UniKS-UTF8-V-BIFFPWWm.bcmap`,_n=`/assets/V-BJkwLeFB.bcmap`,vn=`/assets/WP-Symbol-C3zzKJnO.bcmap`,yn=`/assets/FoxitDingbats-BaQLufoW.pfb`,bn=`/assets/FoxitSymbol-BVtbc20u.pfb`,xn=`/assets/jbig2-BUnLb-NU.wasm`,Sn=`/assets/openjpeg-HvMz5KIw.wasm`;function Y(e,t,n){t in e||Object.defineProperty(e,t,{value:n,configurable:!0,writable:!0})}Y(Promise,`withResolvers`,()=>{let e={};return Object.assign(e,{promise:new Promise((t,n)=>Object.assign(e,{resolve:t,reject:n}))})}),Y(ArrayBuffer.prototype,`transferToFixedLength`,function(e){return this.slice(0,e)});var X=`/assets/pdf.min-CSmHxz2q.mjs`,Cn=`/assets/pdfworker-Bn58aINj.js`,wn=16e6,Tn=16e3,En=Object.assign({"/node_modules/pdfjs-dist/cmaps/78-EUC-H.bcmap":s,"/node_modules/pdfjs-dist/cmaps/78-EUC-V.bcmap":c,"/node_modules/pdfjs-dist/cmaps/78-H.bcmap":l,"/node_modules/pdfjs-dist/cmaps/78-RKSJ-H.bcmap":u,"/node_modules/pdfjs-dist/cmaps/78-RKSJ-V.bcmap":d,"/node_modules/pdfjs-dist/cmaps/78-V.bcmap":f,"/node_modules/pdfjs-dist/cmaps/78ms-RKSJ-H.bcmap":p,"/node_modules/pdfjs-dist/cmaps/78ms-RKSJ-V.bcmap":ee,"/node_modules/pdfjs-dist/cmaps/83pv-RKSJ-H.bcmap":te,"/node_modules/pdfjs-dist/cmaps/90ms-RKSJ-H.bcmap":ne,"/node_modules/pdfjs-dist/cmaps/90ms-RKSJ-V.bcmap":re,"/node_modules/pdfjs-dist/cmaps/90msp-RKSJ-H.bcmap":ie,"/node_modules/pdfjs-dist/cmaps/90msp-RKSJ-V.bcmap":ae,"/node_modules/pdfjs-dist/cmaps/90pv-RKSJ-H.bcmap":m,"/node_modules/pdfjs-dist/cmaps/90pv-RKSJ-V.bcmap":h,"/node_modules/pdfjs-dist/cmaps/Add-H.bcmap":g,"/node_modules/pdfjs-dist/cmaps/Add-RKSJ-H.bcmap":_,"/node_modules/pdfjs-dist/cmaps/Add-RKSJ-V.bcmap":v,"/node_modules/pdfjs-dist/cmaps/Add-V.bcmap":y,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-0.bcmap":b,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-1.bcmap":x,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-2.bcmap":S,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-3.bcmap":C,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-4.bcmap":w,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-5.bcmap":T,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-6.bcmap":E,"/node_modules/pdfjs-dist/cmaps/Adobe-CNS1-UCS2.bcmap":D,"/node_modules/pdfjs-dist/cmaps/Adobe-GB1-0.bcmap":O,"/node_modules/pdfjs-dist/cmaps/Adobe-GB1-1.bcmap":k,"/node_modules/pdfjs-dist/cmaps/Adobe-GB1-2.bcmap":A,"/node_modules/pdfjs-dist/cmaps/Adobe-GB1-3.bcmap":j,"/node_modules/pdfjs-dist/cmaps/Adobe-GB1-4.bcmap":M,"/node_modules/pdfjs-dist/cmaps/Adobe-GB1-5.bcmap":N,"/node_modules/pdfjs-dist/cmaps/Adobe-GB1-UCS2.bcmap":P,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-0.bcmap":F,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-1.bcmap":I,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-2.bcmap":L,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-3.bcmap":R,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-4.bcmap":z,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-5.bcmap":B,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-6.bcmap":V,"/node_modules/pdfjs-dist/cmaps/Adobe-Japan1-UCS2.bcmap":H,"/node_modules/pdfjs-dist/cmaps/Adobe-Korea1-0.bcmap":U,"/node_modules/pdfjs-dist/cmaps/Adobe-Korea1-1.bcmap":W,"/node_modules/pdfjs-dist/cmaps/Adobe-Korea1-2.bcmap":G,"/node_modules/pdfjs-dist/cmaps/Adobe-Korea1-UCS2.bcmap":K,"/node_modules/pdfjs-dist/cmaps/B5-H.bcmap":q,"/node_modules/pdfjs-dist/cmaps/B5-V.bcmap":J,"/node_modules/pdfjs-dist/cmaps/B5pc-H.bcmap":oe,"/node_modules/pdfjs-dist/cmaps/B5pc-V.bcmap":se,"/node_modules/pdfjs-dist/cmaps/CNS-EUC-H.bcmap":ce,"/node_modules/pdfjs-dist/cmaps/CNS-EUC-V.bcmap":le,"/node_modules/pdfjs-dist/cmaps/CNS1-H.bcmap":ue,"/node_modules/pdfjs-dist/cmaps/CNS1-V.bcmap":de,"/node_modules/pdfjs-dist/cmaps/CNS2-H.bcmap":fe,"/node_modules/pdfjs-dist/cmaps/CNS2-V.bcmap":pe,"/node_modules/pdfjs-dist/cmaps/ETHK-B5-H.bcmap":me,"/node_modules/pdfjs-dist/cmaps/ETHK-B5-V.bcmap":he,"/node_modules/pdfjs-dist/cmaps/ETen-B5-H.bcmap":ge,"/node_modules/pdfjs-dist/cmaps/ETen-B5-V.bcmap":_e,"/node_modules/pdfjs-dist/cmaps/ETenms-B5-H.bcmap":ve,"/node_modules/pdfjs-dist/cmaps/ETenms-B5-V.bcmap":ye,"/node_modules/pdfjs-dist/cmaps/EUC-H.bcmap":be,"/node_modules/pdfjs-dist/cmaps/EUC-V.bcmap":xe,"/node_modules/pdfjs-dist/cmaps/Ext-H.bcmap":Se,"/node_modules/pdfjs-dist/cmaps/Ext-RKSJ-H.bcmap":Ce,"/node_modules/pdfjs-dist/cmaps/Ext-RKSJ-V.bcmap":we,"/node_modules/pdfjs-dist/cmaps/Ext-V.bcmap":Te,"/node_modules/pdfjs-dist/cmaps/GB-EUC-H.bcmap":Ee,"/node_modules/pdfjs-dist/cmaps/GB-EUC-V.bcmap":De,"/node_modules/pdfjs-dist/cmaps/GB-H.bcmap":Oe,"/node_modules/pdfjs-dist/cmaps/GB-V.bcmap":ke,"/node_modules/pdfjs-dist/cmaps/GBK-EUC-H.bcmap":Ae,"/node_modules/pdfjs-dist/cmaps/GBK-EUC-V.bcmap":je,"/node_modules/pdfjs-dist/cmaps/GBK2K-H.bcmap":Me,"/node_modules/pdfjs-dist/cmaps/GBK2K-V.bcmap":Ne,"/node_modules/pdfjs-dist/cmaps/GBKp-EUC-H.bcmap":Pe,"/node_modules/pdfjs-dist/cmaps/GBKp-EUC-V.bcmap":Fe,"/node_modules/pdfjs-dist/cmaps/GBT-EUC-H.bcmap":Ie,"/node_modules/pdfjs-dist/cmaps/GBT-EUC-V.bcmap":Le,"/node_modules/pdfjs-dist/cmaps/GBT-H.bcmap":Re,"/node_modules/pdfjs-dist/cmaps/GBT-V.bcmap":ze,"/node_modules/pdfjs-dist/cmaps/GBTpc-EUC-H.bcmap":Be,"/node_modules/pdfjs-dist/cmaps/GBTpc-EUC-V.bcmap":Ve,"/node_modules/pdfjs-dist/cmaps/GBpc-EUC-H.bcmap":He,"/node_modules/pdfjs-dist/cmaps/GBpc-EUC-V.bcmap":Ue,"/node_modules/pdfjs-dist/cmaps/H.bcmap":We,"/node_modules/pdfjs-dist/cmaps/HKdla-B5-H.bcmap":Ge,"/node_modules/pdfjs-dist/cmaps/HKdla-B5-V.bcmap":Ke,"/node_modules/pdfjs-dist/cmaps/HKdlb-B5-H.bcmap":qe,"/node_modules/pdfjs-dist/cmaps/HKdlb-B5-V.bcmap":Je,"/node_modules/pdfjs-dist/cmaps/HKgccs-B5-H.bcmap":Ye,"/node_modules/pdfjs-dist/cmaps/HKgccs-B5-V.bcmap":Xe,"/node_modules/pdfjs-dist/cmaps/HKm314-B5-H.bcmap":Ze,"/node_modules/pdfjs-dist/cmaps/HKm314-B5-V.bcmap":Qe,"/node_modules/pdfjs-dist/cmaps/HKm471-B5-H.bcmap":$e,"/node_modules/pdfjs-dist/cmaps/HKm471-B5-V.bcmap":et,"/node_modules/pdfjs-dist/cmaps/HKscs-B5-H.bcmap":tt,"/node_modules/pdfjs-dist/cmaps/HKscs-B5-V.bcmap":nt,"/node_modules/pdfjs-dist/cmaps/Hankaku.bcmap":rt,"/node_modules/pdfjs-dist/cmaps/Hiragana.bcmap":it,"/node_modules/pdfjs-dist/cmaps/KSC-EUC-H.bcmap":at,"/node_modules/pdfjs-dist/cmaps/KSC-EUC-V.bcmap":ot,"/node_modules/pdfjs-dist/cmaps/KSC-H.bcmap":st,"/node_modules/pdfjs-dist/cmaps/KSC-Johab-H.bcmap":ct,"/node_modules/pdfjs-dist/cmaps/KSC-Johab-V.bcmap":lt,"/node_modules/pdfjs-dist/cmaps/KSC-V.bcmap":ut,"/node_modules/pdfjs-dist/cmaps/KSCms-UHC-H.bcmap":dt,"/node_modules/pdfjs-dist/cmaps/KSCms-UHC-HW-H.bcmap":ft,"/node_modules/pdfjs-dist/cmaps/KSCms-UHC-HW-V.bcmap":pt,"/node_modules/pdfjs-dist/cmaps/KSCms-UHC-V.bcmap":mt,"/node_modules/pdfjs-dist/cmaps/KSCpc-EUC-H.bcmap":ht,"/node_modules/pdfjs-dist/cmaps/KSCpc-EUC-V.bcmap":gt,"/node_modules/pdfjs-dist/cmaps/Katakana.bcmap":_t,"/node_modules/pdfjs-dist/cmaps/NWP-H.bcmap":vt,"/node_modules/pdfjs-dist/cmaps/NWP-V.bcmap":yt,"/node_modules/pdfjs-dist/cmaps/RKSJ-H.bcmap":bt,"/node_modules/pdfjs-dist/cmaps/RKSJ-V.bcmap":xt,"/node_modules/pdfjs-dist/cmaps/Roman.bcmap":St,"/node_modules/pdfjs-dist/cmaps/UniCNS-UCS2-H.bcmap":Ct,"/node_modules/pdfjs-dist/cmaps/UniCNS-UCS2-V.bcmap":wt,"/node_modules/pdfjs-dist/cmaps/UniCNS-UTF16-H.bcmap":Tt,"/node_modules/pdfjs-dist/cmaps/UniCNS-UTF16-V.bcmap":Et,"/node_modules/pdfjs-dist/cmaps/UniCNS-UTF32-H.bcmap":Dt,"/node_modules/pdfjs-dist/cmaps/UniCNS-UTF32-V.bcmap":Ot,"/node_modules/pdfjs-dist/cmaps/UniCNS-UTF8-H.bcmap":kt,"/node_modules/pdfjs-dist/cmaps/UniCNS-UTF8-V.bcmap":At,"/node_modules/pdfjs-dist/cmaps/UniGB-UCS2-H.bcmap":jt,"/node_modules/pdfjs-dist/cmaps/UniGB-UCS2-V.bcmap":Mt,"/node_modules/pdfjs-dist/cmaps/UniGB-UTF16-H.bcmap":Nt,"/node_modules/pdfjs-dist/cmaps/UniGB-UTF16-V.bcmap":Pt,"/node_modules/pdfjs-dist/cmaps/UniGB-UTF32-H.bcmap":Ft,"/node_modules/pdfjs-dist/cmaps/UniGB-UTF32-V.bcmap":It,"/node_modules/pdfjs-dist/cmaps/UniGB-UTF8-H.bcmap":Lt,"/node_modules/pdfjs-dist/cmaps/UniGB-UTF8-V.bcmap":Rt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UCS2-H.bcmap":zt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UCS2-HW-H.bcmap":Bt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UCS2-HW-V.bcmap":Vt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UCS2-V.bcmap":Ht,"/node_modules/pdfjs-dist/cmaps/UniJIS-UTF16-H.bcmap":Ut,"/node_modules/pdfjs-dist/cmaps/UniJIS-UTF16-V.bcmap":Wt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UTF32-H.bcmap":Gt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UTF32-V.bcmap":Kt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UTF8-H.bcmap":qt,"/node_modules/pdfjs-dist/cmaps/UniJIS-UTF8-V.bcmap":Jt,"/node_modules/pdfjs-dist/cmaps/UniJIS2004-UTF16-H.bcmap":Yt,"/node_modules/pdfjs-dist/cmaps/UniJIS2004-UTF16-V.bcmap":Xt,"/node_modules/pdfjs-dist/cmaps/UniJIS2004-UTF32-H.bcmap":Zt,"/node_modules/pdfjs-dist/cmaps/UniJIS2004-UTF32-V.bcmap":Qt,"/node_modules/pdfjs-dist/cmaps/UniJIS2004-UTF8-H.bcmap":$t,"/node_modules/pdfjs-dist/cmaps/UniJIS2004-UTF8-V.bcmap":en,"/node_modules/pdfjs-dist/cmaps/UniJISPro-UCS2-HW-V.bcmap":tn,"/node_modules/pdfjs-dist/cmaps/UniJISPro-UCS2-V.bcmap":nn,"/node_modules/pdfjs-dist/cmaps/UniJISPro-UTF8-V.bcmap":rn,"/node_modules/pdfjs-dist/cmaps/UniJISX0213-UTF32-H.bcmap":an,"/node_modules/pdfjs-dist/cmaps/UniJISX0213-UTF32-V.bcmap":on,"/node_modules/pdfjs-dist/cmaps/UniJISX02132004-UTF32-H.bcmap":sn,"/node_modules/pdfjs-dist/cmaps/UniJISX02132004-UTF32-V.bcmap":cn,"/node_modules/pdfjs-dist/cmaps/UniKS-UCS2-H.bcmap":ln,"/node_modules/pdfjs-dist/cmaps/UniKS-UCS2-V.bcmap":un,"/node_modules/pdfjs-dist/cmaps/UniKS-UTF16-H.bcmap":dn,"/node_modules/pdfjs-dist/cmaps/UniKS-UTF16-V.bcmap":fn,"/node_modules/pdfjs-dist/cmaps/UniKS-UTF32-H.bcmap":pn,"/node_modules/pdfjs-dist/cmaps/UniKS-UTF32-V.bcmap":mn,"/node_modules/pdfjs-dist/cmaps/UniKS-UTF8-H.bcmap":hn,"/node_modules/pdfjs-dist/cmaps/UniKS-UTF8-V.bcmap":gn,"/node_modules/pdfjs-dist/cmaps/V.bcmap":_n,"/node_modules/pdfjs-dist/cmaps/WP-Symbol.bcmap":vn,"/node_modules/pdfjs-dist/standard_fonts/FoxitDingbats.pfb":yn,"/node_modules/pdfjs-dist/standard_fonts/FoxitSymbol.pfb":bn,"/node_modules/pdfjs-dist/wasm/jbig2.wasm":xn,"/node_modules/pdfjs-dist/wasm/openjpeg.wasm":Sn}),Dn=class{async fetch({filename:e}){let t=Object.entries(En).find(([t])=>t.endsWith(`/${e}`))?.[1],n=t?await fetch(t):null;if(!n?.ok)throw Error(`pdf: load resource ${e}`);return new Uint8Array(await n.arrayBuffer())}},Z=await import(X);Z.GlobalWorkerOptions.workerSrc=Cn;async function On(e,t,n){let r=await e.arrayBuffer();n.throwIfAborted();let i=new Z.PDFWorker,a=Z.getDocument({data:r,password:t,worker:i,BinaryDataFactory:Dn,useWorkerFetch:!1,enableXfa:!1,verbosity:0});return n.addEventListener(`abort`,()=>{a.destroy().catch(()=>void 0),setTimeout(()=>i.destroy(),1e3)}),a.promise}async function kn(e,t,n){n.throwIfAborted();let{width:r,height:i}=e.getViewport({scale:1}),a=t.clientWidth/r,o=Math.min(Math.sqrt(wn/(r*i)),Tn/Math.max(r,i)),s=e.getViewport({scale:Math.min(a*devicePixelRatio,o)}),c=Object.assign(document.createElement(`canvas`),{width:Math.ceil(s.width),height:Math.ceil(s.height)}),l=Object.assign(document.createElement(`div`),{className:`pdf-text`});l.style.setProperty(`--total-scale-factor`,String(a*e.userUnit));let u=e.render({canvas:c,viewport:s}),d=new Z.TextLayer({container:l,textContentSource:e.streamTextContent(),viewport:e.getViewport({scale:a})});n.addEventListener(`abort`,()=>{u.cancel(),d.cancel(),e.cleanup()}),await Promise.all([u.promise,d.render()]),n.aborted||t.replaceChildren(c,l)}var Q=2e3;function $(e){let{width:t,height:n}=e.getViewport({scale:1});return t/n}function An({blob:e,onError:t}){let[s,c]=n(),[l,u]=n(``),[d,f]=n(null);if(r(()=>{let n=new AbortController;return On(e,l,n.signal).then(async e=>c({pdf:e,aspect:$(await e.getPage(1))})).catch(e=>{e.name===`PasswordException`?f(l):n.signal.aborted||t()}),()=>n.abort()},[e,l]),!s)return d===null?i(`p`,{class:`file-status`,children:o(`loading`)}):i(jn,{isWrong:d!==``,onSubmit:u});let{numPages:p}=s.pdf;return i(`div`,{class:`pdf-pages`,children:[Array.from({length:Math.min(p,Q)},(e,t)=>i(Mn,{...s,number:t+1})),p>Q&&i(`p`,{children:a(`viewer.morePages`,{count:Q})})]})}function jn({isWrong:n,onSubmit:o}){let s=e(null);return r(()=>s.current?.focus(),[]),i(`form`,{class:`file-status`,onSubmit:e=>{e.preventDefault(),o(s.current?.value??``)},children:[i(`label`,{children:[a(`viewer.password`),i(`input`,{ref:s,class:`input`,type:`password`,autocomplete:`off`})]}),n&&i(`p`,{role:`alert`,children:a(`viewer.wrongPassword`)}),i(t,{type:`submit`,variant:`primary`,children:a(`viewer.open`)})]})}function Mn({pdf:t,aspect:o,number:s}){let c=e(null),l=Nn(c),[u,d]=n(o);return r(()=>{let e=c.current;if(!l)return e.replaceChildren();let n=new AbortController;return t.getPage(s).then(t=>(d($(t)),kn(t,e,n.signal))).catch(()=>n.signal.aborted||e.replaceChildren(a(`viewer.pageFailed`))),()=>n.abort()},[l]),i(`figure`,{children:[i(`div`,{ref:c,class:`pdf-page`,style:{aspectRatio:String(u)}}),i(`figcaption`,{children:a(`viewer.page`,{number:s,count:t.numPages})})]})}function Nn(e){let[t,i]=n(0);return r(()=>{let t=e.current,n=new ResizeObserver(()=>i(t.clientWidth)),r=new IntersectionObserver(e=>{if(e.at(-1)?.isIntersecting)return n.observe(t);n.disconnect(),i(0)},{root:t.closest(`.file-stage`),rootMargin:`100%`});return r.observe(t),()=>{n.disconnect(),r.disconnect()}},[]),t}export{An as PdfDocument};