{{- if include "pando.enabled" . -}}
{{- /* At installation, there is something to do only if some servers join an ensemble. */ -}}
{{- $after := or (gt (int .Values.replicas) (int .Values.initialReplicas)) (ne (include "pando.joins" .) "") | ternary "post-install," "" -}}
{{- range $when, $hooks := dict
      "before" "pre-upgrade,pre-rollback"
      "after" (printf "%spost-upgrade,post-rollback" $after) }}
{{- /* The first synchronisation of Argo CD, and an upgrade that adds a Secret or the service account, create them only after
the first Job. */}}
{{- $context := dict "Values" $.Values "Release" $.Release "optional" (eq $when "before") }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "pando.fullname" $ }}-resize-{{ $when }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ $.Values.resize.timeoutSeconds | int64 }}
  template:
    metadata: {{- include "pando.jobMetadata" (list $ "resize") | nindent 6 }}
    spec:
      {{- include "pando.jobPod" $context | nindent 6 }}
      containers:
        - name: resize
          {{- include "pando.jobContainer" $ | nindent 10 }}
          command: [/bin/sh, -euc]
          args:
            - |
              {{- include "pando.script" (list $ "files/resize.sh" 14) }}
            - resize
            - {{ $when }}
          env:
            - name: REPLICAS
              value: {{ $.Values.replicas | quote }}
            - name: ALLOW_UNAVAILABLE
              value: {{ $.Values.resize.allowUnavailable | quote }}
            - name: ONE_SERVER_PER_NODE
              value: {{ $.Values.oneServerPerNode | default false | quote }}
            {{- with include "pando.joinEnv" $ }}
            {{- . | nindent 12 }}
            # Kubernetes deletes the log of a job that has passed its deadline, so the job gives up earlier.
            - name: JOIN_TIMEOUT_S
              value: {{ div (mul $.Values.resize.timeoutSeconds 3) 4 | quote }}
            - name: JOIN_ADVICE
              value: >-
                Check that join.servers has the peer ports of the ensemble, that its servers and these can reach each other
                (join.from), that both or neither use TLS between servers (tls.enabled is {{ $.Values.tls.enabled }}), and that
                the ids from join.firstId on are free. Without TLS, an administrator must run `pando member add` for each pod.
            {{- end }}
            {{- include "pando.dnsEnv" $ | nindent 12 }}
            # Only the servers that stay: a server that removes itself may stop before it responds.
            - name: PANDO_ENDPOINTS
              value: {{ include "pando.stayingEndpoints" $ }}
            {{- with include "pando.cliEnv" $ | trim }}
            {{- . | nindent 12 }}
            {{- end }}
          {{- with include "pando.cliMounts" $ | trim }}
          volumeMounts: {{- . | nindent 12 }}
          {{- end }}
      {{- with include "pando.cliVolumes" $context | trim }}
      volumes: {{- . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
