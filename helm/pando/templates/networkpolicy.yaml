{{- if and (include "pando.enabled" .) .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "pando.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pando.serverLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The servers of the ensemble.
    - from:
        - podSelector:
            matchLabels: {{- include "pando.serverLabels" . | nindent 14 }}
        {{- if include "pando.awaitsTakeOver" . }}
        {{- toYaml .Values.join.from | nindent 8 }}
        {{- end }}
      ports:
        - port: peer
    # Clients, and the servers and jobs of this release.
    - from:
        - podSelector:
            matchLabels: {{- include "pando.selectorLabels" . | nindent 14 }}
        {{- with .Values.networkPolicy.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - port: client
        {{- if .Values.zookeeper.enabled }}
        - port: zookeeper
        {{- end }}
        {{- if .Values.zookeeper.plaintext }}
        - port: 7403
        {{- end }}
        {{- if include "pando.addsZookeeperTlsPort" . }}
        - port: 7404
        {{- end }}
    # Scrapers, and `pando doctor` in the pods of this release.
    {{- $own := dict "podSelector" (dict "matchLabels" (include "pando.selectorLabels" . | fromYaml)) }}
    - from: {{- prepend (.Values.networkPolicy.metrics | default list) $own | toYaml | nindent 8 }}
      ports:
        - port: http
{{- end }}
